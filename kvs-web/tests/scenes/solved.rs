//! A scene counts as solved after its last exercise: by the reader, or by the author if the solution had to be shown.

use kvs_lesson::playthrough::{SceneAction, Success};
use kvs_player::order::OrderMove;

use super::{QUORUMS, open};

const TWO_QUESTIONS: &str = r#"ask "Well?"
wrong "No": "No."
right "Yes": "Yes."
put x=1 expect ok
ask "Well?"
wrong "No": "No."
right "Yes": "Yes."
put x=1 expect ok
"#;
const WRONG_ANSWER: SceneAction = SceneAction::Answer(0);
const RIGHT_ANSWER: SceneAction = SceneAction::Answer(1);

/// In each game, the reader looks for a linearizable order of the operations. There is none, because the read is stale.
const TWO_GAMES: &str = r#"order linearizable "Find one.": "Stale."
order linearizable "Find one.": "Stale."
isolate R1
put x=1 -> R1 expect ok
run 1s
C2: get x -> R3 expect none
"#;
const WIN_GAME: SceneAction = SceneAction::Order(OrderMove::ClaimNoOrder);
const GIVE_UP_GAME: SceneAction = SceneAction::Order(OrderMove::ShowSolution);

/// Returns who has solved the scene after these actions. Panics if it is solved before the last one.
#[track_caller]
fn solver_after(scene: &str, actions: &[SceneAction]) -> Option<Success> {
    let mut reader = open(scene);
    for action in actions {
        assert_eq!(reader.playthrough().solved_by(), None, "before {action:?}");
        reader.perform(action.clone()).unwrap();
        if reader.playthrough().game().is_none() {
            reader.watch_passages().unwrap();
        }
    }
    reader.playthrough().solved_by()
}

#[test]
fn showing_the_solution_of_a_task_credits_the_author() {
    let solver = solver_after(QUORUMS, &[SceneAction::ShowMe]);

    assert_eq!(solver, Some(Success::Author));
}

#[test]
fn a_right_answer_to_the_last_question_credits_the_reader() {
    let solver = solver_after(TWO_QUESTIONS, &[RIGHT_ANSWER, SceneAction::Next, RIGHT_ANSWER]);

    assert_eq!(solver, Some(Success::Reader));
}

#[test]
fn a_wrong_answer_to_the_last_question_credits_the_author() {
    let solver = solver_after(TWO_QUESTIONS, &[RIGHT_ANSWER, SceneAction::Next, WRONG_ANSWER]);

    assert_eq!(solver, Some(Success::Author));
}

#[test]
fn winning_the_last_game_credits_the_reader() {
    let solver = solver_after(TWO_GAMES, &[WIN_GAME, SceneAction::Next, WIN_GAME]);

    assert_eq!(solver, Some(Success::Reader));
}

#[test]
fn giving_up_the_last_game_credits_the_author() {
    let solver = solver_after(TWO_GAMES, &[WIN_GAME, SceneAction::Next, GIVE_UP_GAME]);

    assert_eq!(solver, Some(Success::Author));
}
