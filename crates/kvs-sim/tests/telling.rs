//! A `Story` describes a failing run in a few numbered steps.

mod readable_data;

use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_search::explore::{Counterexample, first_violation, first_violation_of};
use kvs_sim::Runner;

use crate::helpers::{WITH_INVARIANTS, run};

/// S3 votes for both candidates of one term.
const TWO_VOTES: &str = "zoo raft vote-once=off pre-vote=off
    cut S1 | S2
    fire Election S1
    fire Election S2
    run 1s";

fn counterexample(schedule: &str) -> Counterexample {
    let outcome = run(schedule);
    let broken = first_violation(&outcome.recording, outcome.end, WITH_INVARIANTS);
    broken
        .or_else(|| first_violation_of(Guarantee::Linearizability, &outcome.recording, outcome.end))
        .expect("it fails")
}

/// The invariant notices the second vote. The run goes on until both candidates lead.
fn two_leaders() -> Counterexample {
    let found = counterexample(TWO_VOTES);
    Counterexample {
        at: found.at + Span::from_ms(70),
        ..found
    }
}

#[test]
fn story_points_to_the_disabled_rule_in_one_step() {
    let story = two_leaders().story();

    let with_rule: Vec<_> = story
        .steps
        .iter()
        .filter(|step| step.missed_rule_line.is_some())
        .collect();
    let [step] = with_rule[..] else {
        panic!("expected one step with a rule: {story}")
    };
    let expected = "Without the rule `vote-once`, S3 ignored that it had voted";
    assert!(step.text.contains(expected), "{story}");
    assert!(story.to_string().contains("stores/raft/"), "no source file: {story}");
}

#[test]
fn story_mentions_each_election() {
    let text = two_leaders().story().to_string();

    assert_eq!(text.matches("becomes the leader in term 1").count(), 2, "{text}");
}

#[test]
fn story_leaves_out_heartbeats() {
    let text = two_leaders().story().to_string();

    assert!(!text.contains("Heartbeat"), "{text}");
}

#[test]
fn story_ends_with_the_step_that_breaks_an_invariant() {
    let story = counterexample(TWO_VOTES).story();

    let last = story.steps.last().expect("a step");
    assert!(last.text.contains("sends `VoteReply: yes"), "{story}");
}

#[test]
fn story_of_a_stale_read_has_one_step_per_request() {
    let story = counterexample(
        "zoo replicated
         cut R1 | R2 R3
         put x=1 -> R1 expect ok
         C2: get x -> R3
         run 1s",
    )
    .story();
    let texts: Vec<&str> = story.steps.iter().map(|step| &*step.text).collect();

    let write = "A partition cuts off R1 from R2 and R3. C1 sends `put x=1` to R1. R1 now has `x = 1`, and replies \
                 `ok` to C1. C1 gets `ok`.";
    let read = "C2 sends `get x` to R3. R3 replies to C2 with no value. C2 finds no value.";
    assert_eq!(texts, [write, read]);
}

fn count_leaders(runner: &Runner) -> usize {
    let servers = runner.config().server_ids();
    servers
        .filter(|server| runner.world().node(*server).status().leads)
        .count()
}

#[test]
fn replaying_up_to_a_step_reaches_the_state_that_it_describes() {
    let found = two_leaders();
    let story = found.story();
    let mut runner = Runner::new(found.recording.clone(), &mut ());

    let mut leaders = 0;
    for step in &story.steps {
        while runner.replay().progress() < step.progress {
            runner.step(&mut ());
        }
        leaders += step.text.matches("becomes the leader").count();

        assert_eq!(runner.replay().progress(), step.progress, "{story}");
        assert!(runner.world().moment() <= step.at, "{story}");
        assert_eq!(count_leaders(&runner), leaders, "after {:?}", step.text);
    }
    assert_eq!(story.steps.last().map(|step| step.at.time), Some(found.at));
    assert_eq!(leaders, 2);
}
