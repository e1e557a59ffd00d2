//! Every scene of the book is well formed. A scene is an interactive example, written as a `.kvs` file.

use super::{line_after, parse_scene, play_as_reader, scenes, scenes_with};
use crate::sweep::sweep;

#[test]
fn every_scene_has_a_title() {
    sweep(scenes(), |name, text| {
        assert_ne!(line_after(&text, "title "), None, "{name} needs a `title`");
    });
}

/// These are the checks that an author runs with `kvs scenes`.
#[test]
fn simulated_reader_plays_every_scene_to_its_end() {
    sweep(scenes(), |_, text| play_as_reader(&text).unwrap());
}

/// A scene in which the reader writes code is sent to a web worker as text.
#[test]
fn text_for_a_worker_parses_to_the_same_scene() {
    sweep(scenes_with("hole"), |_, text| {
        let scene = parse_scene(&text);

        let copy = parse_scene(scene.text.as_ref().unwrap());

        assert_eq!(copy.header, scene.header);
        assert_eq!(copy.puzzle, scene.puzzle);
        assert_eq!(copy.first_run(), scene.first_run());
    });
}
