//! The steps on the critical path of a request: the chain of messages that its reply has to wait for.
//!
//! Alice and Bob are clients. Servers are named after cities.

mod delays;
mod experiment;

use kvs_explain::path::{RequestPath, Urgency};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::store::invariant::LossReason;
use kvs_process::time::Time;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Input, Recording, Replay, Runner};

const SEED: u64 = 1;

/// Returns a run in which a store has a value, and then gets these statements. They end with the call to follow.
fn record(store: &str, seed: u64, statements: &str) -> Recording {
    let text = format!("zoo {store}; seed {seed}; run 3s; put cart=milk expect ok; run 2s; {statements}");
    let catalog = kvs_core::catalog::built_in().with_plain_names();
    let outcome = Schedule::parse(&text.replace(';', "\n"), &catalog)
        .unwrap()
        .run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome.recording
}

fn follow_last_call(recording: &Recording) -> RequestPath {
    let is_call = |(_, input): &(_, Input)| matches!(input, Input::Call { .. });
    let index = recording.inputs().iter().rposition(is_call).unwrap();
    let mut replay = Replay::new(recording, &mut ());
    while replay.inputs_done() < index || replay.next_input(recording).is_none() {
        replay.step(recording, &mut ());
    }
    RequestPath::find(replay, recording).unwrap()
}

#[test]
fn put_visits_the_nodes_that_its_protocol_prescribes() {
    for (store, hops) in [
        ("local", "Alice Berlin Alice"),
        ("sharded routing=proxy", "Alice proxy Lima proxy Alice"),
        ("primary-backup backups=1", "Alice Berlin Tokyo Berlin Alice"),
        ("primary-backup form=chain backups=2", "Alice Berlin Tokyo Lima Alice"),
    ] {
        let recording = record(store, SEED, "put cart=tea");

        let path = follow_last_call(&recording);

        let names = Names::new(&recording.config);
        let receivers = path.steps_before_reply().map(|step| names.name(step.to).to_lowercase());
        let found: Vec<String> = ["alice".into()].into_iter().chain(receivers).collect();
        assert_eq!(found.join(" "), hops.to_lowercase(), "{store}");
    }
}

#[test]
fn conclusion_tells_a_replica_that_is_down_from_one_that_is_cut_off() {
    let recording = record("replicated", SEED, "isolate Lima; put cart=tea -> Berlin; crash Tokyo");

    let conclusion = follow_last_call(&recording).conclusion.cause;

    assert!(conclusion.contains("Tokyo is down."), "{conclusion}");
    assert!(!conclusion.contains("Lima are down"), "{conclusion}");
}

#[test]
fn path_counts_the_answers_of_each_quorum() {
    for (store, expected) in [
        ("primary-backup backups=2", vec!["2 of 2"]),
        ("raft replicas=5", vec!["3 of 5"]),
        ("linearizable", vec!["2 of 3"]),
        ("abd", vec!["2 of 3", "2 of 3"]),
        ("replicated", vec![]),
    ] {
        let path = follow_last_call(&record(store, SEED, "put cart=tea"));
        let counts: Vec<_> = path
            .steps
            .iter()
            .filter_map(|step| step.answers)
            .map(|count| format!("{} of {}", count.received, count.total))
            .collect();

        assert_eq!(counts, expected, "{store}");
    }
}

fn just_before(time: Time) -> Time {
    Time::from_us(time.as_us() - 1)
}

fn has_tea(recording: &Recording, node: NodeId, at: Time) -> bool {
    let runner = Runner::until(recording.clone(), at);
    let server = runner.world().node(node).as_server().unwrap();
    server.lines().concat().contains("tea")
}

#[test]
fn after_the_reply_the_path_goes_on_until_each_replica_has_the_write() {
    let recording = record("replicated replicas=4", SEED, "put cart=tea");

    let path = follow_last_call(&recording);

    let copies: Vec<_> = path
        .steps
        .iter()
        .filter(|step| step.urgency == Urgency::Background)
        .collect();
    assert_eq!(path.steps_before_reply().count(), 2, "the request and the reply");
    assert_eq!(copies.len(), 3, "one for each other replica: {copies:?}");

    for step in copies {
        assert!(has_tea(&recording, step.to, step.end), "{step:?}");
        assert!(!has_tea(&recording, step.to, just_before(step.end)), "{step:?}");
    }
}

#[test]
fn a_request_without_a_reply_ends_where_it_is_stuck() {
    let put_in_the_minority = "cut Berlin Lima Alice | Tokyo Bob; Bob: put cart=tea";

    let path = follow_last_call(&record("linearizable roles=together", SEED, put_in_the_minority));

    assert_eq!(path.latency(), None);
    assert_eq!(path.steps.last().unwrap().loss, Some(LossReason::Cut));
    assert_eq!(
        path.conclusion.result,
        "Bob gets no reply: the outcome of the write is unknown."
    );
}
