//! The stories of random faults are read as text, and their claims are compared with a plain replay of the run.

use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::Span;
use kvs_sim::fault::FaultStory;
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

fn random_fault(run: &Runner, random: &mut TestRng) -> Input {
    let server = NodeId(random.random_range(0..run.config().servers));
    let is_split = run.world().cuts().next().is_some();
    match random.random_bool(0.5) {
        true if run.world().is_up(server) => Input::Crash(server),
        true => Input::Restart(server),
        false if is_split => Input::HealAll,
        false => {
            let client = NodeId(run.config().servers);
            let (inside, outside) = run.world().node_ids().partition(|node| [server, client].contains(node));
            Input::Cut(Links::Between([inside, outside].into()))
        }
    }
}

/// Returns runs that each end with a fault, together with the story of that fault.
fn stories() -> Vec<(Recording, FaultStory)> {
    let mut random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut stories = Vec::new();
    for store in STORES {
        let schedule = parse_schedule(&format!("zoo {store}\nrun 2s\nput x=1 expect ok")).unwrap();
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

#[test]
fn a_server_is_told_to_lead_or_to_step_down_when_it_does() {
    let mut checked = 0;
    for (recording, story) in stories() {
        let names = Names::new(&recording.config);
        let mut run = Runner::new(recording, &mut ());
        for step in &story.steps {
            let is_elected = step.sentence.contains("becomes the leader") || step.sentence.contains("now serves as");
            if !is_elected && !step.sentence.contains("steps down") {
                continue;
            }
            let subject = names.node(step.sentence.split(' ').next().unwrap()).unwrap();

            run.advance_to(step.at, &mut ());

            assert_eq!(run.world().node(subject).status().leads, is_elected, "{story:#?}");
            checked += 1;
        }
    }
    assert!(checked >= 10, "only {checked} changes of leadership");
}

#[test]
fn what_a_client_is_told_to_be_able_to_do_still_holds_later() {
    let mut verdicts = Vec::new();
    for (recording, story) in stories() {
        let client = NodeId(recording.config.servers);
        let claim = story.conclusion.split("**").find(|claim| claim.starts_with("C1"));
        let claim = claim.unwrap_or_else(|| panic!("nothing is said about C1: {story:#?}"));
        let mut run = Runner::until(recording, story.steps.last().unwrap().at + Span::from_secs(5));
        let put = KVSOperation::Put(Key::abridged("y"), Value::abridged("2"));

        let outcome = run.call(client, put, Span::from_secs(30), &mut ()).unwrap();

        assert_eq!(
            outcome.is_success(),
            claim.contains("and write") || claim.contains("can write"),
            "{story:#?}"
        );
        verdicts.push(outcome.is_success());
    }
    assert!(verdicts.contains(&true), "no write has succeeded");
    assert!(verdicts.contains(&false), "no write has failed");
}
