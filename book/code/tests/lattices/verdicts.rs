//! The verdicts on a reader's merge or question, and the runs and figures that show them.

use kvs_lesson::workbench::WorkerTask;

use super::Page;
use crate::claims::assert_says;
use crate::scenes::{check_all, scenes_with, words_in};

#[test]
fn each_failure_shows_in_the_replicas_and_the_books_answer_survives_the_run_that_refutes_its_start() {
    check_all(&scenes_with("break"), &|name, _| {
        let mut page = Page::open(name);
        let exercise = page.bench.exercise();
        let answer = exercise.with_solution();
        let wrong = exercise
            .hole
            .suggestions
            .iter()
            .filter(|suggestion| !suggestion.answer.is_right)
            .map(|suggestion| exercise.with_suggestion(suggestion));

        for draft in wrong.chain([exercise.start.clone()]).collect::<Vec<_>>() {
            page.bench.edit(draft);
            assert!(page.failed().is_some(), "{name} passes: {}", page.bench.draft().code);
            assert!(page.view().violation.is_some(), "{name} shows no violation: {}", page.bench.draft().code);
        }

        page.bench.edit(answer);
        page.view().violation.map_or(Ok(()), Err)
    });
}

#[test]
fn a_mistake_that_no_short_run_has_is_shown_as_a_run_of_the_real_gossip() {
    let mut page = Page::open("merge/counter");
    let right = page.bench.exercise().with_solution().code;
    page.write(&right.replace("count[me] += 1", "count[me] = (count[me] + 1).min(15)"));

    assert_eq!(page.failed(), Some("counts_each"));
    let replay = page.bench.test().unwrap().traced_run().unwrap();
    assert!(replay.headline.contains("shows 15 likes, but has heard of 16"), "{}", replay.headline);
    let task = page.bench.draw_task((640, 380));
    assert!(matches!(task, Some(WorkerTask::Draw { .. })), "{task:?}");
}

#[test]
fn a_scene_that_allows_any_commutative_merge_forgives_only_the_overflow_of_a_result() {
    let mut page = Page::open("merge/swap");
    assert_eq!(page.write("mine * theirs").failed(), None);
    assert_eq!(page.write("mine - theirs").failed(), Some("commutative"));
}

#[test]
fn the_search_misses_the_question_that_the_chapter_says() {
    let question = "cart.milk > 0 && cart.milk < 1_000_000";
    assert_says("calm.md", question);
    assert_eq!(Page::open("calm/gift").write(question).failed(), None);
}

#[test]
fn a_broken_law_has_the_smallest_values_and_its_run_has_them_too() {
    for (scene, words, moves, states) in [
        ("merge/swap", "merge(1, 2) = 2, but merge(2, 1) = 1", 3, "Berlin has 2 bottles. Tokyo has 1 bottle."),
        ("merge/add_up", "merge(1, 1) = 2", 3, "Berlin has 1 bottle. Tokyo has 2 bottles."),
        (
            "merge/average",
            "merge(merge(1, 1), 3) = 2, but merge(1, merge(1, 3)) = 1",
            4,
            "Berlin has 1 bottle. Tokyo has 2 bottles.",
        ),
    ] {
        let mut page = Page::open(scene);
        let found = page.judge().counterexample.unwrap();
        let svg = page.view().svg;

        assert!(found.headline.contains(words), "{found:?}");
        assert_eq!(found.moves.len(), moves, "{found:?}");
        assert!(svg.contains(states), "{scene}: no `{states}` in: {}", words_in(&svg));
    }
}

#[test]
fn the_figure_has_a_line_for_each_step_of_the_readers_order() {
    let mut page = Page::open("merge/climb");
    let lines = |page: &mut Page| page.view().svg.matches("f-faint").count();
    assert_eq!(lines(&mut page), 12, "a grid of 3 by 3");

    page.write("if (theirs.milk, theirs.eggs) > (mine.milk, mine.eggs) { theirs } else { mine }");
    assert_eq!(lines(&mut page), 4, "a chain of 5");
}
