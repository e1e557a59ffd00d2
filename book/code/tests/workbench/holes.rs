//! What must be true of every hole. A hole is a gap in a store's code that the reader of the book fills in.

use std::collections::BTreeMap;

use kvs_lesson::author::first_different_run;
use kvs_lesson::workbench::{TestVerdict, WorkerTask, scene_name};

use super::{HARMLESS_WRITE, Page};
use crate::effort::effort;
use crate::scenes::{parse_scene, scenes_with, server_scenes_with};
use crate::sweep::sweep;

#[test]
fn editor_shows_none_of_the_authors_markup() {
    sweep(scenes_with("hole"), |name, _| {
        let text = Page::open(name).bench.draft().text();

        for word in ["cx.rule", "by_mistake", "ANCHOR"] {
            assert!(!text.contains(word), "{name} has `{word}`");
        }
    });
}

/// The name identifies a hole in links.
#[test]
fn each_hole_has_a_unique_name() {
    let mut owners = BTreeMap::new();
    sweep(scenes_with("hole"), |name, text| {
        let earlier = owners.insert(scene_name(&parse_scene(&text)), name.to_owned());

        assert_eq!(earlier, None, "{name} has the name of another scene");
    });
}

#[test]
fn books_answer_runs_exactly_like_the_compiled_store() {
    sweep(server_scenes_with("hole"), |name, _| {
        let page = Page::open(name);
        let exercise = page.bench.exercise();
        let runs = effort(2, 8);

        let differing_seed = first_different_run(&exercise.config, exercise, &exercise.with_solution(), runs);

        assert_eq!(differing_seed, Ok(None));
    });
}

#[test]
fn harmless_addition_to_the_books_answer_differs_without_failing() {
    sweep(server_scenes_with("hole"), |name, _| {
        let mut page = Page::open(name);
        let exercise = page.bench.exercise();
        let solution = exercise.hole.suggestions[exercise.solution].code.join("\n");
        page.write(&format!("{HARMLESS_WRITE}\n{solution}"));

        let test = WorkerTask::Test { code: page.bench.begin_test(), attack: Vec::new(), scenes: Vec::new() };
        test.execute(crate::library(), &mut |reply| page.bench.receive(reply)).expect(name);

        let verdict = page.verdict();
        assert!(matches!(verdict, TestVerdict::Differs(_)), "{verdict:?}");
    });
}
