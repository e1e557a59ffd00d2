//! The facts at the end of an episode that the audit of its sentences can't check exactly.

use kvs_explain::lesson::{Cost, Ending};
use kvs_process::time::Span;

use super::random_play::{after_rounds, open, stores};

/// Returns the cost of a request, and the time that it takes, if each message takes the given time.
fn measure(store: &str, request: &str, latency_ms: u64) -> (Cost, Span) {
    let latency = format!("links latency-min={latency_ms}ms latency-max={latency_ms}ms");
    let player = open(&format!(
        "zoo {store}\nrun 3s\nput cart=milk  expect ok\n{latency}\nrun 2s\n{request}"
    ));
    let Ending::Request(request) = &player.episode().unwrap().ending else {
        panic!("{store} has no ending for `{request}`");
    };
    let cost = request.reply().unwrap().cost.expect(store);

    let player = after_rounds(&player);
    let operation = player.last_operation_of(request.client).unwrap();
    (cost, operation.ended.as_ref().unwrap().at.since(request.called))
}

#[test]
fn the_messages_and_syncs_of_a_request_add_up_to_its_time_at_any_latency() {
    const SYNC_MS: u64 = 8;
    for store in stores() {
        for request in ["put cart=tea", "get cart"] {
            for latency_ms in [20, 23] {
                let (Cost { messages, syncs }, time) = measure(store, request, latency_ms);

                // A wait for a busy disk takes up to two syncs.
                let least = messages as u64 * latency_ms + syncs as u64 * SYNC_MS;
                let expected = Span::from_ms(least)..=Span::from_ms(least + syncs as u64 * SYNC_MS);
                assert!(
                    expected.contains(&time),
                    "{store}, {request}: {time:?} for {messages} and {syncs}"
                );
            }
        }
    }
}

#[test]
fn a_put_takes_the_messages_that_its_protocol_prescribes() {
    for (store, messages) in [
        ("local", 2),
        ("replicated", 2),
        ("sharded", 4),
        ("primary-backup backups=1", 4),
        ("abd", 6),
        ("linearizable", 7),
    ] {
        assert_eq!(measure(store, "put cart=tea", 20).0.messages, messages, "{store}");
    }
}

#[test]
fn a_lost_value_is_called_the_last_copy_only_if_no_peer_has_it() {
    let restart_with = |isolated: &str| {
        let player = open(&format!(
            "zoo replicated
             isolate {isolated}
             put x=1 -> Berlin  expect ok
             run 6s
             crash Berlin
             run 1s
             restart Berlin"
        ));
        player.episode().unwrap().rounds[0].caption.reason.clone()
    };

    assert!(restart_with("Berlin").contains("No running replica has `x = 1`"));
    assert!(!restart_with("Lima").contains("No running replica has"));
}

#[test]
fn a_round_names_only_the_servers_that_get_its_entry() {
    let player = open("zoo raft replicas=5\nseed 1\nat 3s\nAlice: put cart=milk\nat 6.176033s\nAlice: get cart");

    let rounds = &player.episode().unwrap().rounds;

    // Lima gets the entry once more, and the other followers get an empty heartbeat.
    let headline = &rounds.last().unwrap().caption.headline;
    assert_eq!(headline, "Tokyo sends a read to Lima as entry 3.");
}

#[test]
fn the_rounds_of_a_request_that_no_replica_executes_end_with_that_cause() {
    let player = open(
        "zoo linearizable
         at 3s
         crash Berlin
         crash Tokyo
         crash Lima
         at 9s
         Alice: put cart=tea",
    );

    let last = &player.episode().unwrap().rounds.last().unwrap().caption;

    assert!(
        last.headline.ends_with("holds tea, but the messages are lost."),
        "{last:?}"
    );
    assert_eq!(last.reason, "Berlin, Tokyo and Lima are down.");
}
