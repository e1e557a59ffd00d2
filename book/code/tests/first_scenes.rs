//! A quick check of the whole book: the first scene (interactive example) of each chapter. `scenes::playing` plays them
//! all.

use crate::pages::{SCENE, chapters};
use crate::scenes::{play_as_reader, text_of};

#[test]
fn the_first_scene_of_each_chapter_plays_to_its_end() {
    let chapters = chapters();
    assert!(!chapters.is_empty(), "the book has no chapters");

    for (file, text) in chapters {
        let (_, rest) = text.split_once(SCENE).unwrap_or_else(|| panic!("{file} has no scene"));
        let (scene, _) = rest.split_once(".kvs").unwrap();

        assert_eq!(play_as_reader(&text_of(scene)), Ok(()), "{scene} in {file}");
    }
}
