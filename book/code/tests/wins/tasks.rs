//! Ways to meet a task's goals without doing what it says.

use kvs_lesson::author::{Review, SimulatedReader};
use kvs_lesson::playthrough::SceneAction;
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::{at_task, at_task_of, play, result, two_buttons, words};
use crate::scenes::{scenes_with, text_of};
use crate::sweep::sweep;

#[test]
fn a_read_before_the_crash_does_not_count() {
    let mut reader = at_task("five-stores/new_leader");

    play(&mut reader, "Bob: get seat -> Tokyo; crash Berlin");

    assert!(!reader.has_won());
    assert_eq!(words(&reader).reason, "Now let Bob read.");
    play(&mut reader, "Bob: get seat -> Tokyo");
    assert!(reader.has_won());
    assert!(result(&reader).starts_with("The booking has survived."));
}

#[test]
fn bob_has_to_read_after_all_crashes() {
    let mut reader = at_task("five-stores/sharded_replicated");

    play(&mut reader, "Bob: get pin; crash Berlin; crash Tokyo; crash Lima; crash Oslo; Alice: get cart");

    assert!(!reader.has_won());
    assert!(words(&reader).reason.starts_with("Bob has asked before the crash of Oslo, so that request doesn't count"));
}

#[test]
fn a_write_between_two_faults_counts() {
    let mut reader = at_task("copies/seat_failover");

    play(&mut reader, "cut Berlin | Tokyo Lima; Alice: put seat=booked -> Berlin; crash Berlin; heal");
    reader.wait(10_000).unwrap();
    play(&mut reader, "Bob: get seat -> Tokyo");

    assert!(reader.has_won());
}

#[test]
fn an_election_before_the_crash_does_not_count() {
    let mut reader = at_task("chosen_value_survives");

    play(&mut reader, "crash Oslo");
    reader.wait(20_000).unwrap();
    play(&mut reader, "crash Berlin");

    assert!(!reader.has_won());
}

#[test]
fn servers_do_not_agree_by_being_down() {
    let mut reader = at_task("time/lost_milk");

    play(&mut reader, "cut Berlin | Tokyo; Alice: put cart=milk -> Berlin; Bob: put cart=eggs -> Tokyo; crash Tokyo");

    assert!(!reader.has_won());
}

#[test]
fn a_stale_read_by_alice_does_not_win_a_task_about_bob() {
    let mut reader = at_task("stale_read");

    play(&mut reader, "cut Berlin | Tokyo Lima; Alice: put price=25 -> Berlin; Alice: get price -> Tokyo");

    assert!(!reader.has_won());
    assert!(words(&reader).reason.contains("the goal is to break it for Bob"), "{}", words(&reader).reason);
}

#[test]
fn a_sale_has_to_end() {
    let mut reader = at_task("load/sale");
    let set_rate = |rate: usize| SceneAction::SetControl { control: 0, position: rate / 50 - 1 };

    reader.perform(set_rate(250)).unwrap();
    reader.wait(12_000).unwrap();

    assert!(!reader.has_won());
    assert_eq!(words(&reader).reason, "The slider isn't back at 100.");
    reader.perform(set_rate(100)).unwrap();
    assert!(reader.watch(5_000, &mut SimulatedReader::has_won).unwrap());
}

#[test]
fn a_timeout_through_a_crash_does_not_win_a_task_about_load() {
    let mut reader = at_task("load/almost_full");

    for fault in [Input::Crash(NodeId(0)), Input::Restart(NodeId(0))] {
        reader.act(fault).unwrap();
        reader.wait(1_000).unwrap();
    }

    assert!(!reader.has_won());
    assert_eq!(words(&reader).reason, "You have caused a fault, but the goal is to get there by load alone.");
}

#[test]
fn a_stale_read_after_crashes_does_not_blame_a_cut() {
    let mut reader = at_task("stale_read");

    play(&mut reader, "Alice: put price=25 -> Berlin; crash Berlin; crash Tokyo; crash Lima; restart Tokyo");
    play(&mut reader, "Bob: get price -> Tokyo");

    assert!(reader.has_won());
    let result = result(&reader);
    assert!(result.contains("crash") && !result.contains("cut"), "{result}");
}

#[test]
fn a_cut_that_played_no_part_is_not_blamed() {
    let mut reader = at_task("stale_read");

    play(&mut reader, "cut Berlin | Tokyo; Alice: put price=25 -> Berlin; heal");
    reader.wait(30_000).unwrap();
    play(&mut reader, "crash Berlin; crash Lima; crash Tokyo; restart Tokyo; Bob: get price -> Tokyo");

    assert!(reader.has_won());
    assert!(!result(&reader).contains("cut"), "{}", result(&reader));
}

#[test]
fn the_authors_words_stay_after_a_detour_that_changes_nothing() {
    let mut reader = at_task("stale_read");

    play(&mut reader, "Alice: put price=25 -> Berlin; Bob: get price -> Tokyo; crash Lima; restart Lima");
    play(&mut reader, "cut Tokyo | Berlin Lima; Alice: put price=26 -> Berlin; Bob: get price -> Tokyo");

    assert_eq!(result(&reader), "A **stale read**: the cut kept Alice's write from Tokyo.");
}

#[test]
fn a_result_names_the_readers_own_value() {
    let mut reader = at_task("five-stores/replicated");

    play(&mut reader, "Bob: put cart=3 -> Tokyo; heal");

    assert!(reader.watch(30_000, &mut SimulatedReader::has_won).unwrap());
    let result = result(&reader);
    assert!(result.contains("`3` and `milk`") && !result.contains("eggs"), "{result}");
}

#[test]
fn a_failover_is_not_credited_if_the_whole_shard_is_down() {
    let mut reader = at_task("transactions/replicated");

    play(&mut reader, "Auditor: get bob; crash Tokyo; crash Lima; crash Cairo; Auditor: get bob");

    assert!(!result(&reader).contains("next leader"), "{}", result(&reader));
}

#[test]
fn a_read_before_the_write_has_not_missed_it() {
    let mut reader = at_task_of(&two_buttons(
        r#"task "Make Bob miss Alice's write."
        goal Bob none
        cut Berlin | Tokyo Lima
        Alice: put x=1 -> Berlin  expect ok
        Bob: get x -> Tokyo  expect none"#,
    ));

    play(&mut reader, "Bob: get x -> Tokyo; Alice: put x=1 -> Berlin");

    assert!(!reader.has_won());
    assert!(words(&reader).reason.starts_with("Bob has read before the write"), "{}", words(&reader).reason);
}

#[test]
fn words_about_a_request_that_no_goal_asks_for_are_not_shown_without_it() {
    let text = two_buttons(
        r#"task "Crash Berlin, and let Bob read."
        goal Berlin down
        done "Bob has read while Berlin was down."
        crash Berlin
        Bob: get x -> Tokyo  expect none"#,
    );
    let mut reader = at_task_of(&text);

    play(&mut reader, "crash Berlin");

    assert!(!result(&reader).contains("Bob has read"), "{}", result(&reader));
    assert!(cheap_wins(&text)[0].contains("with fewer steps"));
}

fn cheap_wins(text: &str) -> Vec<String> {
    let review = Review::new(text, crate::library()).unwrap();
    review.cheap_wins().into_iter().map(|warning| warning.message).collect()
}

#[test]
fn no_task_of_the_book_has_a_cheap_win() {
    sweep(scenes_with("task"), |_, text| {
        let found = cheap_wins(&text);
        assert!(found.is_empty(), "{}", found.join("\n"));
    });
}

#[test]
fn a_cheap_win_is_shown_with_a_run_that_wins() {
    let careless = text_of("shards/where_does_it_live").replace("goal Tokyo down\n", "");

    let [warning] = &cheap_wins(&careless)[..] else { panic!("not exactly one warning") };

    let moves: Vec<&str> = warning.lines().skip(1).map(str::trim).filter(|line| !line.starts_with("run")).collect();
    assert!(!moves.contains(&"crash Tokyo"), "{warning}");
    let mut reader = at_task_of(&careless);
    play(&mut reader, &moves.join("; "));
    assert!(reader.has_won(), "{warning}");
}

#[test]
fn a_timeout_that_another_fault_has_caused_does_not_count() {
    let mut reader = at_task("shards/where_does_it_live");
    play(&mut reader, "cut Bob | Tokyo");

    reader.perform(SceneAction::Press(1)).unwrap();
    reader.wait(200).unwrap();
    play(&mut reader, "crash Tokyo; Alice: get photo");

    assert!(!reader.has_won());
}

#[test]
fn doctors_who_have_read_that_nobody_is_on_call_do_not_win() {
    let mut reader = at_task("nobody_on_call");

    for button in [0, 2, 1, 3, 0, 1, 2, 3] {
        reader.perform(SceneAction::Press(button)).unwrap();
        reader.wait(5_000).unwrap();
    }

    assert!(!reader.has_won());
    assert!(words(&reader).reason.starts_with("Ann has read “home”"), "{}", words(&reader).reason);
}

#[test]
fn a_failover_is_not_credited_if_an_earlier_read_has_finished_the_transaction() {
    let mut reader = at_task("transactions/replicated");

    play(&mut reader, "Auditor: get bob; crash Tokyo");
    reader.wait(10_000).unwrap();
    play(&mut reader, "Auditor: get bob");

    assert!(reader.has_won());
    assert!(!result(&reader).contains("next leader"), "{}", result(&reader));
}

#[test]
fn a_question_says_if_it_is_about_another_run() {
    let note_after = |moves| {
        let mut reader = at_task("stale_read");
        play(&mut reader, moves);
        play(&mut reader, "Bob: get price -> Tokyo");
        words(&reader).note
    };

    let by_cut = note_after("cut Berlin | Tokyo Lima; Alice: put price=25 -> Berlin");
    let by_crashes = note_after("crash Berlin; crash Tokyo; crash Lima; restart Tokyo");

    assert_eq!(by_cut, "What would have prevented that?");
    assert_eq!(by_crashes, "About my solution: What would have prevented that?");
}

#[test]
fn a_value_that_looks_like_the_id_of_a_node_stays_in_the_authors_words() {
    let reader = at_task_of(&two_buttons(
        r#"task "Let C2 find the seat C1 on R2."
        goal Bob C1
        Alice: put x=C1 -> Tokyo  expect ok
        Bob: get x -> Tokyo  expect C1"#,
    ));

    assert_eq!(words(&reader).headline, "Let Bob find the seat C1 on Tokyo.");
}

#[test]
fn words_about_a_read_are_not_shown_if_it_has_found_something_else() {
    let mut reader = at_task_of(&two_buttons(
        r#"task "Let Bob read what Alice wrote."
        goal Alice ok
        done "Bob has read it."
        Alice: put x=1 -> Berlin  expect ok
        run 3s
        Bob: get x -> Tokyo  expect 1"#,
    ));

    play(&mut reader, "Bob: get x -> Tokyo; Alice: put x=1 -> Berlin");

    assert!(!result(&reader).contains("Bob has read it"), "{}", result(&reader));
}

#[test]
fn two_notes_of_one_instant_are_both_shown() {
    let reader = at_task_of(&two_buttons(
        r#"task "Let Alice write."
        goal Alice ok
        note Berlin "leads"
        note Berlin "is slow"
        Alice: put x=1 -> Berlin  expect ok"#,
    ));

    let notes = reader.playthrough().stage_options(&reader.player).notes;

    assert_eq!(notes, [(NodeId(0), "leads · is slow".into())]);
}

#[test]
fn an_author_is_warned_of_a_note_at_a_hidden_server() {
    let text = "zoo replicated\nhide R3\nsay \"Look.\"\nnote R1 \"seen\"\nnote R3 \"unseen\"\nrun 1s";

    let warnings = Review::new(text, crate::library()).unwrap().hidden_notes();

    assert_eq!(warnings.iter().map(|warning| warning.line).collect::<Vec<_>>(), [5]);
}

#[test]
fn hidden_notes_before_another_ending_are_reported_once() {
    let lines = [
        "zoo replicated",
        "hide R3",
        r#"note R3 "one""#,
        r#"note R3 "two""#,
        r#"say "Look.""#,
        "run 1s",
        r#"say "The end.""#,
        "run 1s",
        "instead",
        r#"say "Another end.""#,
        "run 2s",
    ];

    let warnings = Review::new(&lines.join("\n"), crate::library()).unwrap().hidden_notes();

    assert_eq!(warnings.iter().map(|warning| warning.line).collect::<Vec<_>>(), [3, 4]);
}
