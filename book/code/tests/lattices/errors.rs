//! The error messages of a scene in which the reader writes a lattice.

use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::{Workbench, WorkerTask};
use kvs_sim::schedule::Schedule;

use super::Page;
use crate::scenes::{Checked, text_of};

#[test]
fn code_that_cannot_finish_gets_an_error_at_the_readers_line() {
    let huge_counter = "const ZERO: Count = Vec::new(); \
                        fn total(_: &Count) -> u32 { 1 } \
                        type Count = Vec<u8>; \
                        fn merge(a: &Count, _: &Count) -> Count { a.clone() } \
                        fn like(count: &mut Count, _: usize) { *count = vec![0; 30_000]; }";

    for (scene, code, expected) in [
        ("merge/average", "mine.larger(theirs)", "no method named `larger`"),
        ("merge/average", "mine - theirs", "overflows"),
        ("merge/average", "(mine as f64 / 2.0) as u32", "doesn't cover floating-point"),
        ("merge/average", "loop {}", "doesn't end"),
        ("merge/average", "merge(theirs, mine)", "recursion"),
        ("calm/gift", "cart.milk / cart.eggs > 1", "divides by zero"),
        ("merge/counter", huge_counter, "such a large value"),
        ("merge/removal", "type Line = u32;", "`change`"),
    ] {
        let mut page = Page::open(scene);
        let task = WorkerTask::Judge(page.write(code).bench.begin_test());
        page.execute(task);

        let error = page.bench.error().expect(code);
        assert_eq!(error.line, page.bench.draft().hole().start, "{code}: {error}");
        assert!(error.message.contains(expected), "{code}: {error}");
    }
}

/// Opens the text of a scene and tests its code. Returns the first error on the way.
fn open_and_judge(text: &str) -> Checked {
    let schedule = Schedule::parse(text, crate::library().catalog()).map_err(|error| error.to_string())?;
    let scene = Scene::new(&schedule, crate::library()).unwrap();
    let mut bench = Workbench::new(&scene).map_err(|error| error.to_string())?;
    WorkerTask::Judge(bench.begin_test()).execute(crate::library(), &mut drop).map_err(|error| error.to_string())
}

#[test]
fn invalid_scene_is_rejected_with_its_reason() {
    for (old, new, expected) in [
        ("search 3", "search 30", "from 0 to 9"),
        ("check commutative", "replica\ncheck commutative", "a server and a client"),
        ("break convergent", "break commutative", "`convergent`, `monotonic` or a method"),
        ("amount.rs", "other.rs", "is missing"),
        ("\"I want 3\"", "\"3 cows\"", "no update `3 cows`"),
        ("check commutative", "", "a `check`"),
    ] {
        let problem = open_and_judge(&text_of("merge/swap").replace(old, new)).expect_err(new);

        assert!(problem.contains(expected), "`{new}` for `{old}`: {problem}");
    }
}
