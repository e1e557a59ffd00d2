//! A quick check of the whole book: the first scene of each chapter. `scenes::playing` plays all scenes.

use crate::pages::{SCENE, chapters};
use crate::scenes::{check_all, play_as_reader, text_of};

#[test]
fn the_first_scene_of_each_chapter_plays_to_its_end() {
    check_all(&chapters(), &|_, chapter| {
        let (_, rest) = chapter.split_once(SCENE).ok_or("it has no scene")?;
        let (name, _) = rest.split_once(".kvs").unwrap();

        play_as_reader(&text_of(name)).map_err(|problem| format!("{name}: {problem}"))
    });
}
