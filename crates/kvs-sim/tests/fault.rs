//! A `FaultStory` describes in sentences what follows from a fault. These tests compare the sentences for random faults
//! with a replay of the run.

use kvs_explain::fault::FaultStory;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Span;
use kvs_sim::{Input, Links, Recording, Replay, Runner};
use proptest::prelude::RngExt;
use proptest::test_runner::{RngAlgorithm, TestRng};

use crate::support::parse_schedule;

const STORES: [&str; 11] = [
    "local",
    "versioned",
    "replicated",
    "primary-backup",
    "primary-backup form=chain",
    "abd",
    "raft",
    "raft replicas=5",
    "paxos",
    "paxos roles=together",
    "rabia",
];
const FAULTS_PER_STORE: usize = 12;

fn first_client(config: &ClusterConfig) -> NodeId {
    NodeId(config.servers)
}

/// Crashes or restarts a server, cuts it off together with the first client, or heals the network.
fn random_fault(run: &Runner, random: &mut TestRng) -> Input {
    let server = NodeId(random.random_range(0..run.config().servers));
    let is_split = run.world().cuts().next().is_some();
    let hits_the_server = random.random_bool(0.5);
    if hits_the_server {
        return if run.world().is_up(server) {
            Input::Crash(server)
        } else {
            Input::Restart(server)
        };
    }
    if is_split {
        return Input::HealAll;
    }
    let client = first_client(run.config());
    let (inside, outside) = run.world().node_ids().partition(|node| [server, client].contains(node));
    Input::Cut(Links::Between([inside, outside].into()))
}

/// Returns runs that each end with a fault, together with the story of that fault.
fn stories() -> Vec<(Recording, FaultStory)> {
    let mut random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut stories = Vec::new();
    for store in STORES {
        let schedule = parse_schedule(&format!(
            "zoo {store}
             run 2s
             put x=1 expect ok"
        ))
        .unwrap();
        let outcome = schedule.run(&mut ());
        let mut run = Runner::until(outcome.recording, outcome.end);

        for _ in 0..FAULTS_PER_STORE {
            run.advance_to(run.now() + Span::from_secs(1), &mut ());
            let before: Replay = run.replay().clone();
            run.act(random_fault(&run, &mut random), &mut ()).unwrap();
            let story = FaultStory::find(before, &[], run.recording()).unwrap();
            stories.push((run.recording().clone(), story));
        }
    }
    stories
}

struct LeadershipChange<'a> {
    server: &'a str,
    leads: bool,
}

/// Parses a sentence such as "S1 becomes the leader" or "S1 steps down".
fn leadership_change(sentence: &str) -> Option<LeadershipChange<'_>> {
    let (server, _) = sentence.split_once(' ')?;
    let leads = sentence.contains("becomes the leader") || sentence.contains("now serves as");
    (leads || sentence.contains("steps down")).then_some(LeadershipChange { server, leads })
}

#[test]
fn leadership_changes_in_a_story_happen_at_the_stated_times() {
    let mut checked = 0;
    for (recording, story) in stories() {
        let names = Names::new(&recording.config);
        let mut run = Runner::new(recording, &mut ());
        for step in &story.steps {
            let Some(change) = leadership_change(&step.sentence) else {
                continue;
            };
            let server = names.node(change.server).unwrap();

            run.advance_to(step.at, &mut ());

            assert_eq!(run.world().node(server).status().leads, change.leads, "{story:#?}");
            checked += 1;
        }
    }
    assert!(checked >= 10, "only {checked} changes of leadership");
}

fn concludes_that_c1_can_write(story: &FaultStory) -> bool {
    let claim = story
        .conclusion
        .result
        .split(". ")
        .find(|claim| claim.starts_with("C1"));
    let claim = claim.unwrap_or_else(|| panic!("the conclusion doesn't mention C1: {story:#?}"));
    claim.contains("and write") || claim.contains("can write")
}

#[test]
fn later_write_succeeds_exactly_if_the_story_concludes_that_its_client_can_write() {
    let mut successes = Vec::new();
    for (recording, story) in stories() {
        let client = first_client(&recording.config);
        let mut run = Runner::until(recording, story.steps.last().unwrap().at + Span::from_secs(5));
        let put = KVSOperation::Put(Key::abridged("y"), Value::abridged("2"));

        if story.conclusion.cause.contains("After a timeout, C1 switches") {
            let first = run.call(client, put.clone(), Span::from_secs(30), &mut ()).unwrap();
            assert!(!first.is_success(), "{story:#?}");
        }
        let outcome = run.call(client, put, Span::from_secs(30), &mut ()).unwrap();

        assert_eq!(outcome.is_success(), concludes_that_c1_can_write(&story), "{story:#?}");
        successes.push(outcome.is_success());
    }
    assert!(successes.contains(&true), "no write has succeeded");
    assert!(successes.contains(&false), "no write has failed");
}

/// Returns the steps of the story of the last input of a schedule.
fn story_of_last_fault(text: &str) -> String {
    let recording = parse_schedule(text).unwrap().run(&mut ()).recording;
    let before_input = |index: usize| {
        let mut replay = Replay::new(&recording, &mut ());
        while replay.inputs_done() < index || replay.next_input(&recording).is_none() {
            replay.step(&recording, &mut ());
        }
        replay
    };
    let last = recording.inputs().len() - 1;
    let crashed = [(NodeId(0), before_input(last - 1))];

    let story = FaultStory::find(before_input(last), &crashed, &recording).unwrap();
    story.steps.into_iter().map(|step| step.sentence).collect()
}

#[test]
fn a_lost_value_is_called_the_last_copy_only_if_no_peer_has_it() {
    let story_with = |isolated: &str| {
        story_of_last_fault(&format!(
            "zoo replicated
             isolate {isolated}
             put x=1 -> R1 expect ok
             run 6s
             crash R1
             run 1s
             restart R1"
        ))
    };

    assert!(story_with("R1").contains("No running replica has `x = 1`"));
    assert!(!story_with("R3").contains("No running replica has"));
}
