//! Every hole of the book must pass these checks.

use std::collections::BTreeMap;

use kvs_lesson::workbench::{TestVerdict, WorkerTask, scene_slug};

use super::{Page, check_holes};
use crate::scenes::{parse_scene, scenes_with};

#[test]
fn each_hole_is_plain_rust() {
    for (name, _) in scenes_with("hole") {
        let text = Page::open(&name).bench.draft().text();

        for word in ["cx.rule", "by_mistake", "ANCHOR"] {
            assert!(!text.contains(word), "{name} has `{word}`");
        }
    }
}

#[test]
fn each_hole_has_a_slug_of_its_own() {
    let mut owners = BTreeMap::new();
    for (name, text) in scenes_with("hole") {
        let earlier = owners.insert(scene_slug(&parse_scene(&text)), name.clone());

        assert_eq!(earlier, None, "{name} has the slug of another scene");
    }
}

#[test]
fn a_harmless_difference_fails_in_no_hole() {
    check_holes(&|mut page| {
        let exercise = page.bench.exercise();
        let code = exercise.hole.suggestions[exercise.solution].code.join("\n");
        // This differs from the book's answer, but breaks no guarantee.
        let code = page.write(&format!("cx.disk().append(\"notes\", &[0]);\n{code}")).bench.begin_test();
        WorkerTask::Test { code, attack: Vec::new(), scenes: Vec::new() }
            .execute(crate::library(), &mut |reply| page.bench.receive(reply))
            .map_err(|error| error.to_string())?;
        if let TestVerdict::Differs(_) = page.verdict() {
            Ok(())
        } else {
            Err(format!("{:.300}", format!("{:?}", page.verdict())))
        }
    });
}
