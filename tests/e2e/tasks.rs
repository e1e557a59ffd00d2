//! Every exercise of the book can be solved with the mouse, at a human pace.

use crate::harness::book::{ALL_SCENES, LAPTOP_PAGE, PHONE_PAGE, solve_tasks};

/// A simulated reader first waits, which must not solve the task. It then follows the author's solution with clicks
/// that are two seconds apart.
#[test]
fn every_task_can_be_solved_by_clicks() {
    let failures = solve_tasks(ALL_SCENES, LAPTOP_PAGE);

    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn every_task_can_be_solved_on_a_phone() {
    let failures = solve_tasks(ALL_SCENES, PHONE_PAGE);

    assert!(failures.is_empty(), "{failures:#?}");
}
