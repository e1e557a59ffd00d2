//! Each scene passes the checks of `kvs scenes`, and reaches a worker unchanged.

use super::{check_all, comment, parse_scene, play_as_reader, scenes, scenes_with};

#[test]
fn every_scene_plays_to_its_end_and_is_no_race() {
    check_all(&scenes(), &|_, text| {
        comment(text, "title ").ok_or("it needs a `title`")?;
        play_as_reader(text)
    });
}

#[test]
fn workers_get_the_same_scene() {
    check_all(&scenes_with("hole"), &|name, text| {
        let scene = parse_scene(text);

        let copy = parse_scene(scene.text.as_ref().unwrap());

        assert_eq!(copy.header, scene.header, "{name}");
        assert_eq!(copy.puzzle, scene.puzzle, "{name}");
        assert_eq!(copy.first_run(), scene.first_run(), "{name}");
        Ok(())
    });
}
