//! The waits that the book's stores state are tested by experiment, and a typed store states them like a compiled one.

#[path = "waits/relay.rs"]
mod relay;

use kvs_process::store::ClusterConfig;
use kvs_sim::{Input, Recording, Runner, Trace, TraceEvent};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Need, Wait};
use kvs_zoo::time::Time;

const SETTLED: Time = Time::from_us(2_000_000);

/// Lets a cluster settle, and returns its leader, or else its first server.
fn contact(config: &ClusterConfig) -> NodeId {
    let runner = Runner::until(Recording::new(config.clone(), 1), SETTLED);
    config.server_ids().find(|server| runner.world().node(*server).status().leads).unwrap_or(NodeId(0))
}

/// Returns a run in which a client writes at `contact`, when only this many of the other servers are up.
fn write_with(config: &ClusterConfig, contact: NodeId, others: usize) -> Recording {
    let mut recording = Recording::new(config.clone(), 1);
    for server in config.server_ids().filter(|server| *server != contact).skip(others) {
        recording.record(SETTLED.into(), Input::Crash(server));
    }
    let put = KVSOperation::Put(Key::abridged("x"), Value::abridged("1"));
    recording.record(SETTLED.into(), Input::call(NodeId(config.servers), put, Some(contact)));
    recording
}

/// Returns the waits of a server after one round trip, and before any timeout.
fn waits_in(recording: Recording, server: NodeId) -> Vec<Wait> {
    let runner = Runner::until(recording, SETTLED + Span::from_ms(300));
    runner.world().node(server).as_server().unwrap().waits(server)
}

fn is_confirmed(recording: Recording) -> bool {
    let runner = Runner::until(recording, SETTLED + Span::from_secs(1));
    let ended = runner.history().operations()[0].ended.as_ref();
    ended.is_some_and(|ended| ended.outcome.is_success())
}

#[test]
fn a_write_succeeds_with_the_stated_number_of_servers_and_not_with_one_fewer() {
    let stores: [(&str, &[(&str, &str)]); 9] = [
        ("copies", &[]),
        ("copies", &[("wait-for-all", "off")]),
        ("small-quorums", &[]),
        ("small-quorums", &[("r", "3")]),
        ("small-quorums", &[("r", "1"), ("w", "3")]),
        ("small-paxos", &[]),
        ("small-raft", &[]),
        ("two-phase", &[]),
        ("two-phase", &[("every-vote", "off")]),
    ];
    for (name, options) in stores {
        for size in 3..=5 {
            let mut config = crate::library().catalog().get(name).config();
            config.set("replicas", &size.to_string()).unwrap();
            for (option, value) in options {
                config.set(option, value).unwrap();
            }
            let contact = contact(&config);
            let case = format!("{name} with {size} servers and {options:?}");

            let alone = waits_in(write_with(&config, contact, 0), contact).pop().expect(&case);
            let Need::Answers(needed) = alone.need else { panic!("{case}") };
            let others = needed - usize::from(alone.among.contains(&contact));

            assert!(is_confirmed(write_with(&config, contact, others)), "{case}");
            let too_few = write_with(&config, contact, others - 1);
            assert!(!is_confirmed(too_few.clone()), "{case}");
            assert_eq!(waits_in(too_few, contact)[0].answered.len(), needed - 1, "{case}");
        }
    }
}

/// Returns a write that is stuck, first in the typed store and then in the compiled one.
fn stuck_relays() -> [Recording; 2] {
    let typed = kvs_interpreter::load("relay", include_str!("waits/relay.rs")).unwrap();
    let compiled = relay::server().into_store(StoreInfo::named("relay")).unwrap();
    [typed, compiled].map(|store| write_with(&store.config(), NodeId(0), 1))
}

#[test]
fn a_typed_store_states_the_waits_of_the_compiled_one() {
    let [typed, compiled] = stuck_relays().map(|recording| waits_in(recording, NodeId(0)));

    assert_eq!(compiled[0].missing(), [NodeId(2)]);
    assert_eq!(typed, compiled);
}

#[test]
fn a_store_explains_a_decision_whether_typed_or_compiled() {
    for recording in stuck_relays() {
        let mut trace = Trace::default();
        let mut runner = Runner::new(recording, &mut trace);

        while runner.has_step_by(SETTLED + Span::from_ms(300)) {
            runner.step(&mut trace);
        }

        let mut events = trace.entries().iter().map(|entry| &entry.event);
        assert!(events.any(|event| matches!(event, TraceEvent::Marked { mark, .. } if mark.0 == "asks the others")));
    }
}
