//! One exchange of anti-entropy repairs both replicas, and sends only what differs.
//!
//! A replica sends a `Digest` of its store. The peer's `DigestReply` carries the peer's values, and asks for those of
//! the replica, which follow as `MissingData`.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::gossip::Message;

use super::run::Run;

/// Two replicas that talk only when the test fires their timer.
const PAIR: &str = "zoo replicated replicas=2 rumors=off anti-entropy-interval=60s";

/// Returns the keys in the sent messages that match `selector`.
fn keys_in<'a>(run: &'a Run, selector: &str) -> Vec<&'a str> {
    run.messages(selector)
        .into_iter()
        .flat_map(|message| message.get::<Message>().expect("gossip").items())
        .map(|item| item.id.key.as_str())
        .collect()
}

#[test]
fn exchange_pushes_what_the_peer_lacks() {
    for delivery in ["eventual", "causal"] {
        Run::play(&format!(
            "{PAIR} delivery={delivery}
             put x=1 -> R1 expect ok
             fire AntiEntropyTick R1
             run 50ms
             expect R2 x = 1"
        ));
    }
}

#[test]
fn exchange_pulls_what_only_the_peer_has() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery}
             put x=1 -> R2 expect ok
             fire AntiEntropyTick R1
             run 50ms
             expect R1 x = 1"
        ));

        assert_eq!(run.sent("MissingData"), 0, "{delivery}: R1 has nothing to push");
    }
}

#[test]
fn equal_replica_does_not_answer_a_digest() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} direct-mail=on
             put x=1 -> R1 expect ok
             fire AntiEntropyTick R1
             run 50ms"
        ));

        assert_eq!(run.sent("DigestReply"), 0, "{delivery}");
    }
}

/// Direct mail brings `shared` to both replicas, but neither `x` nor `y`.
#[test]
fn exchange_leaves_out_what_both_replicas_have() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} direct-mail=on
             C1: put shared=1 -> R1 expect ok
             run 50ms
             hold Mail
             C1: put x=1 -> R1 expect ok
             C2: put y=1 -> R2 expect ok
             fire AntiEntropyTick R1
             run 50ms"
        ));

        assert_eq!(keys_in(&run, "DigestReply"), ["y"], "{delivery}");
        assert_eq!(keys_in(&run, "MissingData"), ["x"], "{delivery}");
    }
}
