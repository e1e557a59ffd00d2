//! What the statements of a schedule do.
//!
//! `holds` plays a schedule, and fails unless each `expect` in it is met.

use kvs_sim::{Fate, Input};

use super::helpers::holds;
use crate::support::parse_schedule;

#[test]
fn manual_delivery_gives_the_same_result_with_any_seed() {
    for seed in 1..=20 {
        holds(&format!(
            "zoo raft pre-vote=off election-timeout=60s
             seed {seed}
             hold all

             fire Election Berlin
             fire Election Lima
             deliver RequestVote from Lima to Tokyo Berlin
             deliver RequestVote from Berlin to Tokyo
             deliver VoteReply from Berlin Tokyo to Lima
             expect mark \"wins the election\" Lima

             Alice: put x=1 -> Lima
             deliver from Alice
             drop all
             run 200ms
             expect Alice pending
             release all
             settle
             expect Alice ok"
        ));
    }
}

#[test]
fn drop_all_drops_every_message_in_flight() {
    holds(
        "C1: put a=1 -> R1
         C2: put b=1 -> R2
         drop all
         run 200ms
         expect R1 a = none
         expect R2 b = none",
    );
}

#[test]
fn expectations_wait_for_their_own_operation() {
    holds(
        "zoo local
         put k=1
         put k=2
         get k expect 2
         put k=3 expect ok
         C2: get k expect 3
         expect C1 ok",
    );
}

#[test]
fn drop_hits_a_message_in_flight() {
    let recording = holds(
        "zoo local
         put k=1
         drop Request
         run 1s
         expect C1 ok",
    );

    let inputs = recording.inputs();
    let is_drop = |input: &Input| matches!(input, Input::Message { fate: Fate::Drop, .. });
    assert!(inputs.iter().any(|(_, input)| is_drop(input)), "{inputs:?}");
}

#[test]
fn drop_next_ignores_messages_in_flight() {
    let recording = holds(
        "zoo local
         C1: put k=1
         drop next Request
         C2: put k=2
         run 100ms
         expect S1 k = 1
         run 2s
         expect S1 k = 2",
    );

    let inputs = recording.inputs();
    let has_drop_next = inputs.iter().any(|(_, input)| matches!(input, Input::DropNext(_)));
    assert!(has_drop_next, "{inputs:?}");
}

#[test]
fn links_keep_options_that_a_line_does_not_set() {
    const TOTAL_LOSS_PPM: u32 = 1_000_000;

    let recording = holds(
        "links R1->R2 loss=100%
         links R1 | R2 R3 latency-max=80ms
         links latency-min=5ms",
    );

    let mut losses: Vec<u32> = Vec::new();
    for (_, input) in recording.inputs() {
        if let Input::LinksBetween(_, options) | Input::LinksEverywhere(options) = input {
            losses.push(options.loss.as_ppm());
        }
    }
    assert_eq!(
        losses,
        [TOTAL_LOSS_PPM, TOTAL_LOSS_PPM, 0, 0, 0, 0],
        "R1 to R2, then each of four directions, then all"
    );
}

#[test]
fn isolate_cuts_a_server_off_from_other_servers_until_heal() {
    holds(
        "isolate R1
         put k=x -> R1 expect ok
         run 10s
         expect R2 k = none
         expect disagree
         heal
         settle
         expect R2 k = x
         expect agree",
    );
}

#[test]
fn crashed_server_is_down_until_it_is_restarted() {
    holds(
        "crash R2
         expect R2 down
         restart R2
         expect R2 up",
    );
}

#[test]
fn wiped_server_can_be_restarted() {
    holds(
        "wipe R2
         restart R2
         expect R2 up",
    );
}

#[test]
fn server_is_still_up_after_a_pause_and_a_clock_jump() {
    holds(
        "pause R3
         run 1s
         resume R3
         clock R3 -500ms
         expect R3 up",
    );
}

#[test]
fn expect_unknown_matches_a_write_whose_client_gives_up() {
    holds(
        "zoo local retries=1
         crash S1
         put k=x expect unknown
         expect mark \"gives up, because no result has arrived in time\" C1",
    );
}

#[test]
fn example_in_the_language_description_runs() {
    let description = include_str!("../../src/schedule/language.md");
    let (_, from_example) = description.split_once("```text\n").expect("a code block");
    let (example, _) = from_example.split_once("```").expect("the end of the block");

    holds(example);
}

#[test]
fn line_far_beyond_the_limit_on_events_is_refused_early() {
    for line in ["step 4000000000", "run 1000000000s"] {
        let schedule = parse_schedule(&format!("zoo raft\n{line}")).unwrap();

        let failure = schedule.run(&mut ()).failure.expect("a refusal").to_string();

        assert!(failure.contains("would take more than 10000000 events"), "{failure}");
    }
}

#[test]
fn run_that_would_overflow_the_clock_is_refused() {
    let schedule = parse_schedule("zoo local\nrun 9000000000000s\nrun 9900000000000s").unwrap();

    let failure = schedule.run(&mut ()).failure.expect("a refusal").to_string();

    assert!(failure.contains("let less time pass"), "{failure}");
}

#[test]
fn time_too_long_to_count_is_refused_for_its_length() {
    let mistake = parse_schedule("run 99999999999999999999s").unwrap_err().to_string();

    assert!(mistake.contains("expected a shorter time"), "{mistake}");
}

#[test]
fn failed_run_is_recorded_up_to_the_failed_line() {
    let schedule = parse_schedule(
        "put k=x -> R1 expect ok
         expect R1 k = y
         put k=z -> R1",
    )
    .expect("a valid schedule");

    let outcome = schedule.run(&mut ());

    assert_eq!(outcome.failure.map(|failure| failure.line), Some(2));
    assert_eq!(outcome.recording.inputs().len(), 1);
    assert_eq!(outcome.history.operations().len(), 1);
}

#[test]
fn a_message_can_be_chosen_by_its_contents() {
    let failure_of = |words: &str| {
        let schedule = parse_schedule(&format!(
            "zoo local clients=2
            hold all
            C1: put x=12
            C2: put x=1
            deliver Request with \"{words}\"
            expect S1 x = 1"
        ));
        let outcome = schedule.unwrap().run(&mut ());
        outcome.failure.map(|failure| failure.to_string())
    };

    assert_eq!(failure_of("x=1"), None);
    let failure = failure_of("x=2").unwrap();
    assert!(failure.contains(r#"Request C1->S1 with "put x=12""#), "{failure}");
}

#[test]
fn a_choice_by_contents_without_any_match_lists_the_other_messages() {
    let schedule = parse_schedule(
        r#"zoo local
        hold all
        put x=1
        deliver Response with "ok""#,
    );

    let failure = schedule.unwrap().run(&mut ()).failure.unwrap().to_string();

    assert!(failure.contains("Request C1->S1"), "{failure}");
}

#[test]
fn one_timeout_starts_an_election_although_a_heartbeat_has_just_arrived() {
    holds(
        r#"zoo linearizable i-am-leader-check=60s
        run 1s
        crash L1
        timeout L2
        run 500ms
        expect mark "wins the election" L2"#,
    );
}

#[test]
fn timeout_of_a_server_without_a_failure_detector_is_an_error() {
    let schedule = parse_schedule("zoo local\ntimeout S1");

    let failure = schedule.unwrap().run(&mut ()).failure.unwrap().to_string();

    assert!(failure.contains("S1 isn't waiting to hear"), "{failure}");
}

#[test]
fn a_promise_can_be_chosen_by_the_value_that_it_reports() {
    holds(
        r#"zoo linearizable i-am-leader-check=60s retry-after=60s
        run 1s
        by-hand
        put x=1
        deliver Request
        deliver P2a from L1 to A2
        timeout L2
        deliver P1a from L2 to A1 A2
        deliver P1b with "x = 1""#,
    );
}

#[test]
fn slips_in_an_authors_choices_are_named() {
    for (lines, message) in [
        ("figure time frist", "expected `first`, `second`, `alone`"),
        ("arrange R1 R2 R1", "`R1` is given twice"),
        (r#"words R1 "waits""#, "expected a client"),
        (r#"words fetch x "look""#, "expected a client, or a request"),
        ("words get x", "expected the words for this request"),
        ("show keys cart cart", "`cart` is given twice"),
        (r#"setting values "V" set lww "Last""#, "expected `:` before a label"),
        (r#"setting values "V" set: "A" lww: "A""#, "`A` is given twice"),
        (r#"setting values "V" set: "" lww"#, "expected a label"),
        (r#"deliver Rumor to R2 wiht "x=1""#, "expected `with`"),
        (r#"deliver Rumor with """#, "expected words of the message"),
        ("task \"T\"\ndone \"D\" when R1 down", "expected `if`"),
        (
            "setting values \"V\" set lww\ntask \"T\"\ndone \"D\" if values=lw",
            "line 3, column 20: expected a value that the `setting` offers (set, lww)",
        ),
    ] {
        let error = parse_schedule(lines).unwrap_err().to_string();

        assert!(error.contains(message), "{lines}: {error}");
    }
}
