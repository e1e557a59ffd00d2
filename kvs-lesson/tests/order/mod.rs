//! In the ordering game, the reader puts the operations of a history into an order that a guarantee allows and that
//! explains each read. An `order` line in a schedule sets up one game.

mod brute_force;
mod oracle;
mod random;

use kvs_lesson::scene::{Moments, Scene, Still, StillKind};
use kvs_player::order::{OrderGame, OrderMove, OrderStatus};
use kvs_process::store::Guarantee;

use crate::support::parse_schedule;

fn scene(text: &str) -> Result<Scene, String> {
    Scene::new(&parse_schedule(text).unwrap(), crate::library()).map_err(|failure| failure.to_string())
}

const STALE_READ: &str = r#"zoo replicated values=lww
order linearizable "Find it.": "None."
order sequentially-consistent "Find it.": "Found."
isolate R3
C1: put x=1 -> R1  expect ok
C2: get x -> R3    expect none
"#;

// The indices of the operations in `STALE_READ`.
const WRITE: usize = 0;
const READ: usize = 1;

fn game(text: &str, guarantee: Guarantee) -> OrderGame {
    let games = scene(text).unwrap().games;
    games
        .into_iter()
        .find(|game| game.task().guarantee == guarantee)
        .unwrap()
}

/// Drags the read to the left end of the axis, and the write to the right end.
fn drag_read_before_write(game: &mut OrderGame) {
    game.play(OrderMove::Drag(READ, 0.0));
    game.play(OrderMove::Drag(WRITE, 1.0));
}

#[test]
fn game_names_the_read_that_the_order_does_not_explain() {
    for guarantee in [Guarantee::Linearizability, Guarantee::SequentialConsistency] {
        let wrong_read = game(STALE_READ, guarantee).describe_wrong_read();

        assert_eq!(
            wrong_read.as_deref(),
            Some("C2 got nothing, but at that point x holds 1."),
            "{guarantee:?}"
        );
    }
}

#[test]
fn linearizability_keeps_a_read_after_a_completed_write() {
    let mut game = game(STALE_READ, Guarantee::Linearizability);

    drag_read_before_write(&mut game);

    assert_eq!(game.status(), OrderStatus::Open);
}

#[test]
fn sequential_consistency_lets_a_read_move_before_a_completed_write() {
    let mut game = game(STALE_READ, Guarantee::SequentialConsistency);

    drag_read_before_write(&mut game);

    assert_eq!(game.status(), OrderStatus::Solved);
}

#[test]
fn moved_operation_pushes_the_others_of_its_client_along() {
    const SECOND_READ: usize = 2;
    let text = format!("{STALE_READ}C2: get y -> R3 expect none");
    let mut game = game(&text, Guarantee::SequentialConsistency);

    game.play(OrderMove::Earlier(SECOND_READ));
    assert_eq!(game.order(), [READ, SECOND_READ, WRITE]);

    game.play(OrderMove::Later(READ));
    assert_eq!(game.order(), [WRITE, READ, SECOND_READ]);
}

#[test]
fn still_picture_has_the_solution_of_the_last_game() {
    let scene = scene(STALE_READ).unwrap();

    let svg = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);

    assert!(
        svg.contains("The order: C2 reads x = nothing. C1 writes x = 1."),
        "{svg}"
    );
}

#[test]
fn history_that_the_game_cannot_show_is_rejected() {
    for (flaw, more) in [
        ("a delete", "delete x expect ok"),
        ("an unanswered read", "C2: get x"),
        ("too many operations", "fill 9\nrun 5s"),
    ] {
        let problem = scene(&format!("{STALE_READ}{more}")).expect_err(flaw);

        assert!(problem.contains("2 to 8 puts"), "{flaw}: {problem}");
    }
}

#[test]
fn printed_schedule_keeps_its_games() {
    let schedule = parse_schedule(STALE_READ).unwrap();

    let reparsed = parse_schedule(&schedule.to_string()).unwrap();

    assert_eq!(reparsed.header, schedule.header);
}

#[test]
fn guarantee_that_is_not_about_order_has_no_game() {
    let text = STALE_READ.replace("linearizable", "durable");

    let error = parse_schedule(&text).unwrap_err().to_string();

    assert!(
        error.contains("linearizable, sequentially-consistent or causal-memory"),
        "{error}"
    );
}
