//! Tasks for the reader: when they are won, and what a failed attempt is told.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{Pane, PassageState, SceneAction, Success};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_sim::{Input, Links};
use kvs_web::model::front;

use super::{QUORUMS, check_scene, open};

#[test]
fn the_stage_is_in_front_until_its_task_is_done_unless_the_reader_chooses() {
    let mut reader = open(QUORUMS);
    let figure = Pane::Figure(Figure::Time);
    let front = |reader: &SimulatedReader, chosen| {
        let reading = reader.playthrough();
        reading.front_pane(&reading.panes(Some(Figure::Time), false), chosen)
    };
    assert_eq!(
        [front(&reader, None), front(&reader, Some(figure))],
        [Pane::Stage, figure]
    );

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(
        [front(&reader, None), front(&reader, Some(Pane::Stage))],
        [figure, Pane::Stage]
    );
}

#[test]
fn the_check_accepts_a_task_that_a_reader_can_win() {
    assert_eq!(check_scene(QUORUMS), Ok(()));
}

#[test]
fn the_check_rejects_races_and_tasks_that_are_trivial_or_impossible() {
    let race = "title \"Race\"\nzoo replicated direct-mail=on latency-min=40ms latency-max=40ms
button put x=1 -> R1\nbutton C2: get x -> R2\ntask \"Miss it.\"\ngoal C2 none
put x=1 -> R1\nC2: get x -> R2 expect none";
    for (text, words) in [
        (
            race.to_owned(),
            "is a race: with two seconds between the clicks, `goal C2 none` doesn't hold",
        ),
        (
            QUORUMS.replace("button C2: get x -> R3\n", ""),
            "line 14 of the schedule: a reader can't click",
        ),
        (
            QUORUMS.replace("goal linearizable broken", "goal C1 ok"),
            "doing nothing wins",
        ),
        (
            QUORUMS.replace("goal linearizable broken", "goal C2 7"),
            "never meets all goals",
        ),
    ] {
        let problem = check_scene(&text).expect_err(words);
        assert!(problem.contains(words), "{problem}");
    }
}

fn open_front_puzzle() -> SimulatedReader {
    SimulatedReader::new(front::puzzle(crate::library()).scene.unwrap()).unwrap()
}

#[test]
fn in_the_front_puzzle_time_stands_still_and_only_the_cut_wins() {
    for (other, wins) in [(1, true), (2, false)] {
        let mut reader = open_front_puzzle();
        reader.watch_passages().unwrap();
        reader.wait(5_000).unwrap();
        assert!(reader.playthrough().waits_for_action(&reader.player));

        reader.act(Input::Cut(Links::pair(NodeId(0), NodeId(other)))).unwrap();
        reader.perform(SceneAction::Press(0)).unwrap();
        assert_eq!(
            reader.watch(10_000, &mut SimulatedReader::has_won).unwrap(),
            wins,
            "cut to node {other}"
        );
    }
}

#[test]
fn with_reduced_motion_each_action_takes_one_frame() {
    let mut reader = open_front_puzzle();
    reader.wants_reduced_motion = true;
    reader.wait(FRAME_MS).unwrap();
    assert_eq!(reader.playthrough().state(), PassageState::ReadersTurn);

    reader.act(Input::Cut(Links::pair(NodeId(0), NodeId(1)))).unwrap();
    reader.wait(FRAME_MS).unwrap();
    reader.perform(SceneAction::Press(0)).unwrap();
    reader.wait(FRAME_MS).unwrap();
    assert!(reader.has_won());
    assert!(!reader.player.is_playing());
}

#[test]
fn a_try_that_fails_is_told_the_first_goal_that_it_misses() {
    for (goal, words) in [
        ("C1 refused", "C1 hasn't sent a request."),
        ("C2 none", "C2 got “1”, but the goal is a read that returns no value."),
        ("R2 down", "R2 is still running."),
        ("R1 x = 2", "R1 has `x = 1`, but the goal is `x = 2`."),
        (
            "C2 ok",
            "C2's last request was a read, but the goal is to end with a confirmed write.",
        ),
        ("durable broken", "No confirmed write has been lost so far."),
    ] {
        let mut reader = open(&QUORUMS.replace("goal linearizable broken", &format!("goal R1 up\ngoal {goal}")));
        reader.wait(1_000).unwrap();
        assert_eq!(
            reader.playthrough().text_below().miss,
            None,
            "the reader hasn't tried `{goal}` yet"
        );

        reader.perform(SceneAction::Press(1)).unwrap();
        reader.wait(5_000).unwrap();
        assert_eq!(reader.playthrough().text_below().miss, Some(words));

        reader.perform(SceneAction::ShowMe).unwrap();
        assert_eq!(reader.playthrough().text_below().miss, None, "{goal}");
    }
}

#[test]
fn a_scene_is_solved_by_its_task_or_by_its_last_question_or_game() {
    use kvs_draw::order::OrderMove::{ClaimNoOrder, ShowSolution};

    use self::SceneAction::{Answer, Next, Order, ShowMe};

    let question = "ask \"Well?\"\nwrong \"No\": \"No.\"\nright \"Yes\": \"Yes.\"\nput x=1 expect ok\n";
    let questions: &str = &question.repeat(2);
    let stale_read = "isolate R1\nput x=1 -> R1 expect ok\nrun 1s\nC2: get x -> R3 expect none\n";
    let games: &str = &("order linearizable \"Find one.\": \"Stale.\"\n".repeat(2) + stale_read);
    for (text, steps, solver) in [
        (QUORUMS, vec![ShowMe], Success::Author),
        (questions, vec![Answer(1), Next, Answer(1)], Success::Reader),
        (questions, vec![Answer(1), Next, Answer(0)], Success::Author),
        (
            games,
            vec![Order(ClaimNoOrder), Next, Order(ClaimNoOrder)],
            Success::Reader,
        ),
        (
            games,
            vec![Order(ClaimNoOrder), Next, Order(ShowSolution)],
            Success::Author,
        ),
    ] {
        let mut reader = open(text);
        for step in steps {
            assert_eq!(reader.playthrough().solved_by(), None, "before {step:?} in {text}");
            reader.perform(step).unwrap();
            if reader.playthrough().game().is_none() {
                reader.watch_passages().unwrap();
            }
        }

        assert_eq!(reader.playthrough().solved_by(), Some(solver), "{text}");
    }
}
