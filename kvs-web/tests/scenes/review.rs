//! The review of a scene accepts only tasks that a reader can win with clicks. The lines below a task's `goal` are the
//! author's solution.

use super::{QUORUMS, check_scene};

#[track_caller]
fn assert_rejected(scene: &str, expected: &str) {
    let mistake = check_scene(scene).unwrap_err();
    assert!(mistake.contains(expected), "{mistake}");
}

#[test]
fn a_task_that_a_reader_can_win_is_accepted() {
    assert_eq!(check_scene(QUORUMS), Ok(()));
}

#[test]
fn a_task_that_needs_fast_clicks_is_rejected() {
    let scene = r#"title "Race"
        zoo replicated direct-mail=on latency-min=40ms latency-max=40ms
        button put x=1 -> R1
        button C2: get x -> R2
        task "Miss it."
        goal C2 none
        put x=1 -> R1
        C2: get x -> R2 expect none"#;

    assert_rejected(
        scene,
        "is a race: with two seconds between the clicks, `goal C2 none` doesn't hold",
    );
}

#[test]
fn a_solution_without_a_button_for_its_request_is_rejected() {
    let scene = QUORUMS.replace("button C2: get x -> R3\n", "");

    assert_rejected(&scene, "line 14 of the schedule: a reader can't click");
}

#[test]
fn a_goal_that_holds_from_the_start_is_rejected() {
    let scene = QUORUMS.replace("goal linearizable broken", "goal R1 up");

    assert_rejected(&scene, "doing nothing wins");
}

#[test]
fn a_solution_that_misses_the_goal_is_rejected() {
    let scene = QUORUMS.replace("goal linearizable broken", "goal C2 7");

    assert_rejected(&scene, "never meets all goals");
}
