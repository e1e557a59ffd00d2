//! The statements for scenes: schedules that the book plays, with captions and things for the reader to do.

use kvs_process::time::Time;
use kvs_sim::schedule::Narration;

use super::helpers::{holds, statements};
use crate::helpers::parse_error;
use crate::support::parse_schedule;

#[test]
fn next_expectation_answers_a_question() {
    let text = "ask \"What?\"
                wrong \"x\": \"no\"
                right \"none\": \"yes\"
                run 1s
                get k -> R1 expect none
                expect agree";

    let outcome = parse_schedule(text).expect("a valid schedule").run(&mut ());

    let [(at, Narration::Question { shown: Some(shown), .. })] = &outcome.narration[..] else {
        panic!("{:?}", outcome.narration)
    };
    assert_eq!(*at, Time::ZERO);
    assert_eq!(shown.line, "C1: get k -> R1 expect none");
    assert!(
        shown.at > Time::from_us(1_000_000),
        "the answer must follow `run 1s`, but is at {:?}",
        shown.at
    );
}

/// A scene with most kinds of statement.
const SCENE: &str = "zoo abd read-quorum=1
    names C1=Alice C2=Bob
    show quorums clocks path
    speed 1/2
    button Alice: put x=2 -> R1
    button \"Reboot\" crash R1; restart R1
    setting read-quorum \"R\" 1 to 3
    dial \"Clock\" -200 to 200 by 100 from 0: clock R2 {}ms
    cut R1 R2 | R3
    Alice: put x=1 -> R1 expect ok
    heal
    Bob: get x -> R3 expect none
    task \"Make Bob find it.\"
    goal Bob 1
    goal linearizable holds
    done \"The quorums meet.\"
    note R3 \"lacks it\"
    set read-quorum=2
    expect Bob 1
    ask \"Why?\"
    right \"R + W > N\": \"Yes.\"
    wrong \"Luck\": \"No.\"";

#[test]
fn scenes_round_trip_as_text() {
    let scene = parse_schedule(SCENE).expect("a valid schedule");

    let again = parse_schedule(&scene.to_string()).unwrap_or_else(|error| panic!("{error}\n{scene}"));

    assert_eq!(again.header, scene.header);
    assert_eq!(statements(&again), statements(&scene));
}

#[test]
fn button_can_have_several_statements() {
    let scene = parse_schedule(SCENE).expect("a valid schedule");

    let [_put, reboot] = &scene.header.buttons[..] else {
        panic!("expected two buttons: {:?}", scene.header.buttons)
    };
    assert_eq!(reboot.statements.len(), 2);
}

#[test]
fn setting_and_dial_are_both_controls() {
    let scene = parse_schedule(SCENE).expect("a valid schedule");

    assert_eq!(scene.header.controls.len(), 2);
}

#[test]
fn set_repeats_the_run_with_another_option() {
    let recording = holds(SCENE);

    assert_eq!(recording.config.option("read-quorum").unwrap().to_string(), "2");
}

/// `instead` begins another ending, which replaces everything from the last caption on.
const TWO_ENDINGS: &str = "zoo local
    say \"a\"
    put x=1 expect ok
    say \"b\"
    put x=2 expect ok
    instead
    say \"c\"
    get x expect 1";

#[test]
fn another_ending_goes_on_from_the_last_caption() {
    let schedule = parse_schedule(TWO_ENDINGS).expect("a valid schedule");

    let failures: Vec<_> = schedule.parts().map(|part| part.run(&mut ()).failure).collect();

    assert_eq!(failures, [None, None]);
}

#[test]
fn another_ending_is_printed_without_the_shared_start() {
    let printed = parse_schedule(TWO_ENDINGS).expect("a valid schedule").to_string();

    let ending = ["x=2 expect ok\n", "instead\n", "say \"c\"\n", "C1: get x expect 1\n"];
    assert!(printed.ends_with(&ending.concat()), "{printed}");
}

#[test]
fn fix_cannot_follow_another_ending() {
    let error = parse_error(&format!("{TWO_ENDINGS}\nfix dedupe=off"));

    assert_eq!(
        error,
        "line 9, column 1: a schedule has at most two parts: only one `fix` or `instead`"
    );
}
