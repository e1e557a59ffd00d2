//! Runs that a chapter tells in words, without a scene.
//!
//! The first line of each file in `stories` names a page and quotes it. The `expect` lines below check those words.

use crate::claims::assert_says;
use crate::scenes::{fixtures, play_as_reader};
use crate::sweep::sweep;

#[test]
fn each_story_ends_as_its_chapter_says() {
    sweep(fixtures("stories"), |_, text| {
        let quote = text.lines().next().and_then(|line| line.strip_prefix("# "));
        let (page, words) = quote.and_then(|quote| quote.split_once(": ")).expect("a line `# PAGE: WORDS`");

        assert_says(page, words);
        assert_eq!(play_as_reader(&text), Ok(()));
    });
}
