//! The path of a request is tested against the run itself: a message is delayed, and the reply has to move as the path
//! says. The experiment knows nothing of causes.

use kvs_process::store::Names;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::{Span, Time};
use kvs_sim::path::{PathEnd, RequestPath, Urgency};
use kvs_sim::schedule::Schedule;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Recording, Replay, Runner};

/// So short that no other message overtakes the one that is delayed.
const DELAY: Span = Span::from_us(2);
const SEEDS: u64 = 20;

const STORES: [&str; 16] = [
    "local",
    "replicated",
    "sharded routing=sticky",
    "sharded routing=proxy",
    "sharded-replicated",
    "sharded-replicated values=mv-register",
    "sharded-causal",
    "primary-backup backups=2",
    "primary-backup form=chain",
    "abd",
    "raft",
    "sharded-raft",
    "linearizable",
    "linearizable roles=together",
    "smr",
    "versioned",
];

/// Stores with the faults that a put meets.
const FAULTS: [(&str, &str); 7] = [
    ("raft", "crash Berlin"),
    ("linearizable", "crash Proposer1"),
    ("primary-backup backups=2", "crash Berlin"),
    ("abd", "crash Lima"),
    ("versioned", "drop next Response"),
    ("local", "drop next Request"),
    ("smr", "Bob: put cart=eggs; Carol: put cart=rice"),
];

/// Returns a run in which a store has a value, and then gets these statements. They end with the call to follow.
fn run(store: &str, seed: u64, statements: &str) -> Recording {
    let text = format!("zoo {store}; seed {seed}; run 3s; put cart=milk expect ok; run 2s; {statements}");
    let catalog = kvs_core::catalog::built_in().with_plain_names();
    let outcome = Schedule::parse(&text.replace(';', "\n"), &catalog)
        .unwrap()
        .run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome.recording
}

fn follow_last_call(recording: &Recording) -> RequestPath {
    let index = recording.inputs().len() - 1;
    let mut replay = Replay::new(recording, &mut ());
    while replay.inputs_done() < index || replay.next_input(recording).is_none() {
        replay.step(recording, &mut ());
    }
    RequestPath::find(replay, recording).unwrap()
}

/// Returns when the last call of a run ends. `delayed` is a message with the time at which it would arrive.
fn reply_time(recording: &Recording, delayed: Option<(Sequence, Time)>) -> Time {
    let called = recording.inputs().last().unwrap().0.time;
    let mut runner = Runner::until(recording.clone(), called);
    if let Some((id, arrival)) = delayed {
        runner.advance_to(Time::from_us(arrival.as_us() - 1), &mut ());
        runner.act(Input::Message { id, fate: Fate::Hold }, &mut ()).unwrap();
        runner.advance_to(arrival + DELAY, &mut ());
        runner
            .act(
                Input::Message {
                    id,
                    fate: Fate::Deliver,
                },
                &mut (),
            )
            .unwrap();
    }
    loop {
        if let Some(ended) = &runner.history().operations().last().unwrap().ended {
            return ended.at;
        }
        assert!(runner.step(&mut ()));
    }
}

/// Delays each message of the path. Returns how many were critical, and how many had slack.
fn check_against_run(recording: &Recording, case: &str) -> (usize, usize) {
    let path = follow_last_call(recording);
    let reply = reply_time(recording, None);
    assert_eq!(path.ending, PathEnd::Reply(reply), "{case}");

    let mut time = path.called;
    for step in path.steps_before_reply() {
        assert_eq!(step.start, time, "{case}: the steps have a gap");
        time = step.end;
    }
    assert_eq!(time, reply, "{case}: the steps don't add up to the latency");

    let sentences: Vec<_> = path.steps.iter().map(|step| (step.urgency, &step.sentence)).collect();
    let mut critical = 0;
    let mut slack = 0;
    // A message that is lost, or that a server sends to itself, has no flight that could be longer.
    for step in path
        .steps_before_reply()
        .filter(|step| step.loss.is_none() && step.sent < step.end)
    {
        let moved_by = reply_time(recording, Some((step.id, step.end))).since(reply);
        if step.urgency == Urgency::Critical {
            assert_eq!(moved_by, DELAY, "{case}: {} in {sentences:#?}", step.sentence);
            critical += 1;
        } else {
            assert_eq!(moved_by, Span::ZERO, "{case}: {} in {sentences:#?}", step.sentence);
            slack += 1;
        }
    }
    (critical, slack)
}

#[test]
fn delaying_a_message_of_the_path_delays_the_reply() {
    for store in STORES {
        for request in ["put cart=tea", "get cart"] {
            for seed in 1..=SEEDS {
                let case = format!("{store}, seed {seed}, {request}");
                let (critical, _) = check_against_run(&run(store, seed, request), &case);
                assert!(critical >= 2, "{case}: too few critical messages: {critical}");
            }
        }
    }
}

#[test]
fn under_faults_a_timer_takes_up_the_slack() {
    let mut all_slack = 0;
    for (store, fault) in FAULTS {
        for seed in 1..=SEEDS {
            let case = format!("{store}, seed {seed}, {fault}");
            let (critical, slack) = check_against_run(&run(store, seed, &format!("{fault}; put cart=tea")), &case);
            assert!(critical >= 1, "{case}: no message is critical");
            all_slack += slack;
        }
    }
    assert!(all_slack > 0, "no message has slack");
}

#[test]
fn delaying_any_other_message_changes_nothing() {
    let mut delayed = 0;
    for store in STORES {
        let recording = run(store, 1, "put cart=tea");
        let path = follow_last_call(&recording);
        let reply = reply_time(&recording, None);
        let mut runner = Runner::until(recording.clone(), path.called);

        let mut others = Vec::new();
        while runner.has_step_by(reply) {
            for (id, status, _) in runner.world().in_flight() {
                if let MessageStatus::Traveling(arrival) = status
                    && runner.now() < arrival
                    && arrival < reply
                    && path.steps.iter().all(|step| step.id != id)
                    && !others.contains(&(id, arrival))
                {
                    others.push((id, arrival));
                }
            }
            runner.step(&mut ());
        }

        for other in others {
            assert_eq!(reply_time(&recording, Some(other)), reply, "{store}: {other:?}");
            delayed += 1;
        }
    }
    assert!(delayed > 50, "too few delayed messages: {delayed}");
}

#[test]
fn the_stores_have_the_paths_of_their_papers() {
    for (store, hops) in [
        ("local", "Alice Berlin Alice"),
        ("sharded routing=proxy", "Alice proxy Lima proxy Alice"),
        ("primary-backup backups=1", "Alice Berlin Tokyo Berlin Alice"),
        ("primary-backup form=chain backups=2", "Alice Berlin Tokyo Lima Alice"),
    ] {
        let recording = run(store, 1, "put cart=tea");
        let path = follow_last_call(&recording);
        let names = Names::new(&recording.config);
        let receivers = path.steps_before_reply().map(|step| names.name(step.to).to_lowercase());
        let found: Vec<String> = ["alice".into()].into_iter().chain(receivers).collect();
        assert_eq!(found.join(" "), hops.to_lowercase(), "{store}");
    }
}

#[test]
fn a_server_waits_for_its_quorum() {
    for (store, expected) in [
        ("primary-backup backups=2", vec![(2, 2)]),
        ("raft replicas=5", vec![(3, 5)]),
        ("linearizable", vec![(2, 3)]),
        ("abd", vec![(2, 3), (2, 3)]),
        ("replicated", vec![]),
    ] {
        let path = follow_last_call(&run(store, 1, "put cart=tea"));
        let counts: Vec<_> = path
            .steps
            .iter()
            .filter_map(|step| step.answers)
            .map(|count| (count.received, count.total))
            .collect();

        assert_eq!(counts, expected, "{store}");
    }
}

#[test]
fn after_the_reply_the_path_goes_on_until_each_replica_has_the_write() {
    let recording = run("replicated replicas=4", 1, "put cart=tea");
    let path = follow_last_call(&recording);
    let copies: Vec<_> = path
        .steps
        .iter()
        .filter(|step| step.urgency == Urgency::Background)
        .collect();
    assert_eq!(path.steps_before_reply().count(), 2);
    assert_eq!(copies.len(), 3, "{copies:?}");

    let has_tea = |at: Time, node| {
        let runner = Runner::until(recording.clone(), at);
        runner
            .world()
            .node(node)
            .as_server()
            .unwrap()
            .lines()
            .concat()
            .contains("tea")
    };
    for step in copies {
        assert!(has_tea(step.end, step.to), "{step:?}");
        assert!(!has_tea(Time::from_us(step.end.as_us() - 1), step.to), "{step:?}");
    }
}

#[test]
fn a_request_without_a_reply_ends_where_it_is_stuck() {
    let wall = "cut Berlin Lima Alice | Tokyo Bob; Bob: put cart=tea";
    let path = follow_last_call(&run("linearizable roles=together", 1, wall));
    assert_eq!(path.latency(), None);
    assert_eq!(path.steps.last().unwrap().loss, Some(LossReason::Cut));
    assert!(path.conclusion.contains("stuck"), "{}", path.conclusion);
}
