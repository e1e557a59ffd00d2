//! Plays small scenes as a reader does, frame by frame.

use kvs_lesson::author::{FRAME_MS, Review, SimulatedReader};
use kvs_lesson::playthrough::{Pane, PassageState, SceneAction, Success, reserved_texts_above};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::{Input, Links};
use kvs_web::model::start::Start;

fn open(text: &str) -> SimulatedReader {
    SimulatedReader::new(
        Start::parse([("schedule", text)], crate::library())
            .unwrap()
            .scene
            .unwrap(),
    )
    .unwrap()
}

fn check_scene(text: &str) -> Result<(), String> {
    Review::new(text, crate::library())
        .and_then(|review| review.play())
        .map_err(|mistake| mistake.to_string())
}

const QUORUMS: &str = r#"title "Quorums"
zoo abd read-quorum=1 read-writes-back=off
button C1: put x=2 -> R1
button C2: get x -> R3
setting read-quorum "R" 1 to 3
put x=1 -> R1 expect ok
run 200ms
task "Make C2 read the old value."
goal linearizable broken
done "They don't meet."
note R3 "C2 reads here"
isolate R3
C1: put x=2 -> R1 expect ok
heal
C2: get x -> R3 expect 1
expect linearizable broken
ask "Why?"
right "R is too small": "Yes."
wrong "Luck": "No."
"#;

const STORY: &str = r#"title "Story"
rule "Reads can be stale."
zoo replicated
put x=0 expect ok
settle
say "One."
put x=1 -> R1 expect ok
settle
say "Two."
isolate R1
put x=2 -> R1 expect ok
ask "What does C2 read?"
wrong "2": "No."
right "1": "Yes."
C2: get x -> R3 expect 1
fix replicas=4
say "Three."
run 1s
"#;

#[test]
fn the_stage_is_in_front_until_its_task_is_done_unless_the_reader_chooses() {
    let (mut reader, figure) = (open(QUORUMS), Pane::Figure(Figure::Time));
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
fn the_check_finds_races_and_tasks_that_need_no_reader() {
    assert_eq!(check_scene(QUORUMS), Ok(()));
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

#[test]
fn a_story_stops_before_captions_and_at_questions_and_shows_nothing_early() {
    let mut reader = open(STORY);
    assert!(reader.player.now() > Time::ZERO, "the set-up is over");
    reader.act(Input::Crash(NodeId(0))).unwrap();
    assert_eq!(
        (reader.watch_passages().unwrap(), reader.player.inputs_done()),
        (PassageState::Waiting, 2)
    );
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(
        (
            reader.watch_passages().unwrap(),
            reader.player.recording().inputs().len()
        ),
        (PassageState::Asking, 4)
    );
    let head = reader.playthrough().text_above();
    assert_eq!(
        (head.caption, head.question),
        (Some("Two."), Some("What does C2 read?"))
    );
    reader.perform(SceneAction::Next).unwrap();
    reader.perform(SceneAction::Answer(0)).unwrap();
    reader.perform(SceneAction::Answer(1)).unwrap();
    assert!(
        !reader.playthrough().text_below().shows_explanations,
        "the outcome plays first"
    );
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    let foot = reader.playthrough().text_below();
    assert_eq!(
        (foot.chosen, foot.shows_explanations, foot.conclusion),
        (Some(0), true, None)
    );
    assert!(reserved_texts_above(&reader.scene()).contains(&reader.playthrough().text_above()));
    reader.act(Input::HealAll).unwrap();
    assert!(reader.player.is_playing(), "an action starts the clock");
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(
        (reader.watch_passages().unwrap(), reader.player.config().servers),
        (PassageState::End, 4)
    );
    assert!(reader.playthrough().is_finished() && reader.playthrough().text_below().conclusion.is_some());
}

#[test]
fn a_setting_judges_the_goals_anew_and_again_keeps_it() {
    let mut reader = open(QUORUMS);
    assert!(reader.player.is_playing() && reader.playthrough().stage_options(&reader.player).notes.len() == 1);
    reader
        .act(Input::Cut(Links::Between(vec![
            vec![NodeId(0), NodeId(1)],
            vec![NodeId(2)],
        ])))
        .unwrap();
    for button in [0, 1] {
        reader.perform(SceneAction::Press(button)).unwrap();
        reader.wait(5_000).unwrap();
    }
    assert!(reader.has_won() && reader.player.is_playing() && reader.playthrough().text_below().question.is_some());
    for (position, has_won) in [(1, false), (0, true), (1, false)] {
        reader
            .perform(SceneAction::SetControl { control: 0, position })
            .unwrap();
        reader.wait(FRAME_MS).unwrap();
        assert_eq!(reader.has_won(), has_won);
    }
    reader.perform(SceneAction::Again).unwrap();
    assert_eq!(
        (
            reader.playthrough().control_position(0, &reader.player),
            reader.player.inputs_done()
        ),
        (Some(1), 1)
    );
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    reader.wait(1_000).unwrap();
    assert_eq!(reader.playthrough().success(), Some(Success::Author));
    assert_eq!(reader.playthrough().control_position(0, &reader.player), Some(0));
}

#[test]
fn a_solution_can_move_a_setting_and_a_dial_and_press_a_button_with_several_statements() {
    let text = r#"title "Controls"
zoo abd read-quorum=1 read-writes-back=off
setting read-quorum "R" 1 to 3
dial "Clock" 0 to 200 by 100: clock R2 {}ms
button "Reboot" crash R1; restart R1
isolate R3
put x=1 -> R1 expect ok
heal
C2: get x -> R3 expect none
task "Make C2 find it."
goal C2 1
clock R2 100ms
crash R1
restart R1
set read-quorum=2
expect C2 1"#;
    assert_eq!(check_scene(text), Ok(()));
    let mut reader = open(text);
    assert_eq!(reader.playthrough().control_position(1, &reader.player), Some(0));
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    assert_eq!(
        [0, 1].map(|control| reader.playthrough().control_position(control, &reader.player)),
        [Some(1), Some(1)]
    );
}

#[test]
fn in_the_dare_time_stands_still_and_only_the_cut_wins() {
    for (other, wins) in [(1, true), (2, false)] {
        let mut reader = SimulatedReader::new(kvs_web::model::front::puzzle(crate::library()).scene.unwrap()).unwrap();
        reader.watch_passages().unwrap();
        reader.wait(5_000).unwrap();
        assert!(reader.playthrough().waits_for_action(&reader.player));
        reader.act(Input::Cut(Links::pair(NodeId(0), NodeId(other)))).unwrap();
        reader.perform(SceneAction::Press(0)).unwrap();
        assert_eq!(reader.watch(10_000, &mut SimulatedReader::has_won).unwrap(), wins);
    }
}

#[test]
fn with_reduced_motion_each_action_takes_one_frame() {
    let mut reader = SimulatedReader::new(kvs_web::model::front::puzzle(crate::library()).scene.unwrap()).unwrap();
    reader.wants_reduced_motion = true;
    reader.wait(FRAME_MS).unwrap();
    assert_eq!(reader.playthrough().state(), PassageState::ReadersTurn);
    reader.act(Input::Cut(Links::pair(NodeId(0), NodeId(1)))).unwrap();
    reader.wait(FRAME_MS).unwrap();
    reader.perform(SceneAction::Press(0)).unwrap();
    reader.wait(FRAME_MS).unwrap();
    assert!(reader.has_won() && !reader.player.is_playing());
}

#[test]
fn a_schedule_without_texts_plays_once_from_its_first_input() {
    let mut reader = open("zoo raft\nrun 2s\nput x=1 expect ok");
    assert_eq!(
        (reader.playthrough().state(), reader.player.now()),
        (PassageState::Playing, Time::from_us(2_000_000))
    );
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    assert!(!reader.player.is_playing() && !reader.scene().has_stops());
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
            "the reader hasn't tried yet"
        );
        reader.perform(SceneAction::Press(1)).unwrap();
        reader.wait(5_000).unwrap();
        assert_eq!(reader.playthrough().text_below().miss, Some(words));
        reader.perform(SceneAction::ShowMe).unwrap();
        assert_eq!(reader.playthrough().text_below().miss, None);
    }
}

#[test]
fn a_setting_that_undoes_a_win_is_not_told_as_a_failure() {
    let mut reader = open(&QUORUMS.replace("goal linearizable broken", "goal C2 1"));
    reader
        .act(Input::Cut(Links::Between(vec![
            vec![NodeId(0), NodeId(1)],
            vec![NodeId(2)],
        ])))
        .unwrap();
    reader.perform(SceneAction::Press(1)).unwrap();
    assert!(reader.watch(5_000, &mut SimulatedReader::has_won).unwrap());
    reader
        .perform(SceneAction::SetControl {
            control: 0,
            position: 1,
        })
        .unwrap();
    let has_given_up = &mut |reader: &SimulatedReader| {
        reader
            .playthrough()
            .text_below()
            .miss
            .is_some_and(|miss| miss.contains("got"))
    };
    reader.watch(60_000, has_given_up).unwrap();
    let foot = reader.playthrough().text_below();
    assert!(foot.was_won);
    assert_eq!(foot.miss, Some("C2 got no answer."));
}

#[test]
fn the_caption_fits_only_the_first_run_of_the_author() {
    let mut reader =
        open("zoo replicated\ntask \"Crash it.\"\ngoal R1 down\ncrash R1\nfix replicas=4\nsay \"More.\"\nrun 1s");
    reader.act(Input::Crash(NodeId(0))).unwrap();
    assert!(
        reader.watch(1_000, &mut SimulatedReader::has_won).unwrap() && !reader.playthrough().may_show_book_caption()
    );
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    assert!(reader.playthrough().may_show_book_caption());
    reader.act(Input::Restart(NodeId(0))).unwrap();
    assert!(!reader.playthrough().may_show_book_caption());
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(
        (
            reader.watch_passages().unwrap(),
            reader.playthrough().may_show_book_caption()
        ),
        (PassageState::End, false)
    );
}

#[test]
fn a_dial_follows_the_clock_that_the_reader_turns_on_the_stage() {
    let dial = "dial \"Behind\" 0 to 3 by 1: clock R2 -{}s\nsetting";
    let mut reader = open(&QUORUMS.replace("setting", dial));
    for (offset_us, position) in [(-1_000_000, 1), (-1_800_000, 2), (500_000, 0)] {
        reader
            .act(Input::Clock {
                node: NodeId(1),
                offset_us,
            })
            .unwrap();
        assert_eq!(reader.playthrough().control_position(0, &reader.player), Some(position));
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

#[test]
fn show_path_follows_the_authors_request_and_not_that_of_the_setup() {
    let text =
        "zoo local\nshow path\nbutton get x\nput x=1 expect ok\ntask \"Read.\"\ngoal C1 1\nget x expect 1\nrun 1s";
    let positions_in_solution = |text: &str| {
        let mut reader = open(text);
        assert!(reader.player.followed().is_none());
        reader.perform(SceneAction::ShowMe).unwrap();
        let mut positions = Vec::new();
        while reader.playthrough().state() == PassageState::Playing {
            reader.wait(FRAME_MS).unwrap();
            positions.extend(reader.player.followed().map(|followed| followed.step_index));
        }
        positions.dedup();
        positions
    };
    // The request, the reply, and the conclusion.
    assert_eq!(positions_in_solution(text), [0, 1, 2]);
    assert!(positions_in_solution(&text.replace("show path\n", "")).is_empty());
}
