//! The verdicts on a lattice that the reader has written: which check fails, and with which counterexample.
//!
//! The page first tries all short runs, and then random runs of the gossip store.

use kvs_lesson::workbench::WorkerTask;

use super::{FIGURE_SIZE, Page};
use crate::claims::assert_says;
use crate::scenes::words_in;

/// What the page shows about a merge that breaks a law.
struct Counterexample {
    headline: String,
    moves: usize,
    figure: String,
}

/// Tests the wrong merge with which a scene begins.
fn counterexample_in(scene: &str) -> Counterexample {
    let mut page = Page::open(scene);
    let failure = page.judge().counterexample.expect("a broken law");
    Counterexample { headline: failure.headline, moves: failure.moves.len(), figure: page.view().svg }
}

#[test]
fn merge_that_is_not_commutative_is_refuted_with_the_smallest_values() {
    let Counterexample { headline, moves, figure } = counterexample_in("merge/swap");

    assert!(headline.contains("merge(1, 2) = 2, but merge(2, 1) = 1"), "{headline}");
    assert_eq!(moves, 3);
    assert!(figure.contains("Berlin has 2 bottles. Tokyo has 1 bottle."), "{}", words_in(&figure));
}

#[test]
fn merge_that_is_not_idempotent_is_refuted_with_the_smallest_values() {
    let Counterexample { headline, moves, figure } = counterexample_in("merge/add_up");

    assert!(headline.contains("merge(1, 1) = 2"), "{headline}");
    assert_eq!(moves, 3);
    assert!(figure.contains("Berlin has 1 bottle. Tokyo has 2 bottles."), "{}", words_in(&figure));
}

#[test]
fn merge_that_is_not_associative_is_refuted_with_the_smallest_values() {
    let Counterexample { headline, moves, figure } = counterexample_in("merge/average");

    assert!(headline.contains("merge(merge(1, 1), 3) = 2, but merge(1, merge(1, 3)) = 1"), "{headline}");
    assert_eq!(moves, 4);
    assert!(figure.contains("Berlin has 1 bottle. Tokyo has 2 bottles."), "{}", words_in(&figure));
}

#[test]
fn mistake_that_needs_many_updates_is_refuted_by_a_run_of_the_gossip_store() {
    let mut page = Page::open("merge/counter");
    let counter = page.bench.exercise().with_solution().code;
    let stops_at_15 = counter.replace("count[me] += 1", "count[me] = (count[me] + 1).min(15)");

    page.write(&stops_at_15);

    assert_eq!(page.failed_check(), Some("counts_each"));
    let headline = &page.bench.test().unwrap().traced_run().unwrap().headline;
    assert!(headline.contains("shows 15 likes, but has heard of 16"), "{headline}");
    let task = page.bench.draw_task(FIGURE_SIZE);
    assert!(matches!(task, Some(WorkerTask::Draw { .. })), "the page should draw that run: {task:?}");
}

#[test]
fn multiplication_counts_as_commutative_although_it_can_overflow() {
    let mut page = Page::open("merge/swap");

    page.write("mine * theirs");

    assert_eq!(page.failed_check(), None);
}

#[test]
fn subtraction_does_not_count_as_commutative() {
    let mut page = Page::open("merge/swap");

    page.write("mine - theirs");

    assert_eq!(page.failed_check(), Some("commutative"));
}

/// The chapter quotes this condition as one that the search can't refute.
#[test]
fn condition_that_turns_false_only_at_a_million_passes_as_monotonic() {
    let condition = "cart.milk > 0 && cart.milk < 1_000_000";
    assert_says("calm.md", condition);
    let mut page = Page::open("calm/gift");

    page.write(condition);

    assert_eq!(page.failed_check(), None);
}

/// A right counter whose state grows with each like.
const LIST_OF_LIKES: &str = "
    type Count = Vec<(usize, usize)>;
    const ZERO: Count = Vec::new();
    fn like(count: &mut Count, me: usize) {
        let own = count.iter().filter(|(replica, _)| *replica == me).count();
        count.push((me, own));
        count.sort();
    }
    fn merge(mine: &Count, theirs: &Count) -> Count {
        let mut all = [mine.clone(), theirs.clone()].concat();
        all.sort();
        all.dedup();
        all
    }
    fn total(count: &Count) -> u32 { count.len() as u32 }";

#[test]
fn counter_that_is_too_slow_for_a_long_run_passes_the_shorter_ones() {
    let verdict = Page::open("merge/counter").write(LIST_OF_LIKES).judge();

    assert_eq!(verdict.passed, 6);
    assert!(verdict.is_exhaustive);
    assert!(verdict.is_cut_short);
}

#[test]
fn counter_that_is_too_slow_for_all_short_runs_passes_some_of_them() {
    let slower = LIST_OF_LIKES.replace("all.dedup();", "all.dedup(); for i in 0..50_000 { let _ = i + 1; }");

    let verdict = Page::open("merge/counter").write(&slower).judge();

    assert_eq!(verdict.passed, 6);
    assert!(!verdict.is_exhaustive);
    assert!(verdict.is_cut_short);
}

#[test]
fn books_own_answers_get_the_whole_test() {
    for scene in ["merge/counter", "merge/removal", "calm/gift"] {
        let mut page = Page::open(scene);
        let answer = page.bench.exercise().with_solution().code;

        assert!(!page.write(&answer).judge().is_cut_short, "{scene}");
    }
}
