//! The stories of runs that fail, and the shrinking that keeps them short.

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_sim::Runner;
use kvs_sim::explore::{Counterexample, RandomRuns, first_violation, first_violation_of, shrink, with_readable_data};
use kvs_sim::schedule::{Schedule, Statement};
use kvs_sim::story::Story;

use crate::support::{catalog, parse_schedule};

fn counterexample(schedule: &str) -> Counterexample {
    let outcome = parse_schedule(schedule).expect("a schedule").run(&mut ());
    assert_eq!(outcome.failure, None);
    let broken = first_violation(&outcome.recording, outcome.end, true);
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

const TWO_VOTES: &str = "zoo raft vote-once=off pre-vote=off\ncut S1 | S2\nfire Election S1\nfire Election S2\nrun 1s";

#[test]
fn a_story_tells_elections_and_the_rule_that_is_missing() {
    let story = Story::new(&two_leaders());
    let with_rule: Vec<_> = story
        .steps
        .iter()
        .filter(|step| step.missed_rule_line.is_some())
        .collect();

    let told = "Without the rule `vote-once`, S3 ignored that it had voted";
    assert!(matches!(with_rule[..], [step] if step.text.contains(told)), "{story}");
    let text = story.to_string();
    assert_eq!(text.matches("becomes the leader in term 1").count(), 2, "{story}");
    assert!(text.contains("stores/raft/"), "{story}");
    assert!(!text.contains("Heartbeat"), "{story}");
}

#[test]
fn a_story_ends_with_the_step_that_breaks_an_invariant() {
    let story = Story::new(&counterexample(TWO_VOTES));
    assert!(
        story
            .steps
            .last()
            .is_some_and(|step| step.text.contains("sends `VoteReply: yes")),
        "{story}"
    );
}

#[test]
fn a_story_without_logs_tells_values_and_answers() {
    let story = Story::new(&counterexample(
        "zoo replicated\ncut R1 | R2 R3\nput x=1 -> R1 expect ok\nC2: get x -> R3\nrun 1s",
    ));
    let texts: Vec<&str> = story.steps.iter().map(|step| &*step.text).collect();

    let write = "A partition cuts off R1 from R2 and R3. C1 sends `put x=1` to R1. R1 now has `x = 1`, and replies \
                 `ok` to C1. C1 gets `ok`.";
    let read = "C2 sends `get x` to R3. R3 replies to C2 with no value. C2 finds no value.";
    assert_eq!(texts, [write, read]);
}

#[test]
fn random_keys_and_values_get_plain_names_only_where_the_run_still_fails() {
    let ops = |schedule: &str| {
        let text = Schedule::from_recording(&with_readable_data(&counterexample(schedule), &[]).recording).to_string();
        let words = text.split_whitespace().collect::<Vec<_>>();
        words
            .windows(2)
            .filter(|pair| matches!(pair[0], "put" | "get"))
            .map(|pair| pair.join(" "))
            .collect::<Vec<_>>()
    };
    let stale = |old, new| {
        format!(
            "zoo replicated values=lww\nisolate R3\nput k7={old} -> R3 expect ok\nrun 1ms\n\
             put k7={new} -> R1 expect ok\nrun 1ms\nget k7 -> R3 expect {old}"
        )
    };

    assert_eq!(ops(&stale("w9", "w4")), ["put x=1", "put x=2", "get x"]);
    // With the same value twice, the read would be right.
    assert_eq!(ops(&stale("1", "w4")), ["put k7=1", "put k7=w4", "get k7"]);
}

/// Returns the requests of a schedule, as a scene has them.
fn requests(schedule: &str) -> Vec<(NodeId, KVSOperation)> {
    let lines = parse_schedule(schedule).unwrap().lines;
    let calls = lines.into_iter().filter_map(|line| match line.statement {
        Statement::Call { client, call, .. } => Some((client, call.op.clone())),
        _ => None,
    });
    calls.collect()
}

#[test]
fn a_run_gets_the_keys_and_values_of_its_scene() {
    let story = requests("zoo replicated\nC2: put cart=jam\nC1: put cart=tea");
    let stale = counterexample("zoo replicated\nisolate R1\nput k7=w9 -> R1 expect ok\nC2: get k7 -> R3\nrun 1s");
    let outcome = with_readable_data(&stale, &story).outcome();
    assert!(
        outcome.starts_with("C1's write of cart=tea was confirmed, but"),
        "{outcome}"
    );
}

#[test]
fn steps_end_where_a_replay_shows_them() {
    let found = two_leaders();
    let story = Story::new(&found);
    let mut runner = Runner::new(found.recording.clone(), &mut ());

    let mut leaders = 0;
    for step in &story.steps {
        while runner.replay().progress() < step.progress {
            runner.step(&mut ());
        }
        leaders += step.text.matches("becomes the leader").count();
        assert_eq!(runner.replay().progress(), step.progress, "{story}");
        assert!(runner.world().moment() <= step.at, "{story}");
        assert_eq!(
            (0..3)
                .filter(|server| runner.world().node(NodeId(*server)).status().leads)
                .count(),
            leaders
        );
    }
    assert_eq!(story.steps.last().map(|step| step.at.time), Some(found.at));
    assert_eq!(leaders, 2);
}

#[test]
fn shrinking_removes_time_in_which_nothing_happens() {
    let mut config = catalog().find("raft").expect("a store").config();
    config.set("reads", "local").expect("an option");
    let hunt = RandomRuns {
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(config)
    };
    for found in (1..50).filter_map(|seed| hunt.run(seed)).take(3) {
        let small = shrink(&found, &mut |_| true);
        let story = Story::new(&small);
        let events = Runner::until(small.recording.clone(), small.at).world().events();
        assert!(story.steps.len() <= 8, "{events} events:\n{story}");
        assert!(events <= 100, "{events} events:\n{story}");
    }
}
