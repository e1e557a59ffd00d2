//! The rounds in which a replica sends its rumors (recent writes) to random peers. With `ticks=together`, the rounds of
//! all replicas (R1, R2 and so on) are synchronized.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// Two replicas that share writes only by rumors, in a round every 500 ms.
const PAIR: &str = "zoo replicated replicas=2 anti-entropy=off";
/// Options under which a replica spreads a rumor forever.
const NEVER_COLD: &str = "cooling=coin tombstone-prob=0%";

#[test]
fn round_contacts_no_peer_twice() {
    let run = Run::play(&format!(
        "zoo replicated replicas=5 fanout=4 anti-entropy=off {NEVER_COLD}
         put x=1 -> R1 expect ok"
    ));

    let ten_rounds = run.then("run 5s");

    for peer in ["R2", "R3", "R4", "R5"] {
        assert_eq!(ten_rounds.sent(&format!("Rumor R1->{peer}")), 10, "{peer}");
    }
}

#[test]
fn hot_rumor_goes_to_a_random_peer_in_each_round() {
    let run = Run::play(&format!(
        "zoo replicated anti-entropy=off {NEVER_COLD}
         put x=1 -> R1 expect ok"
    ));

    let twenty_rounds = run.then("run 10s");

    assert_eq!(twenty_rounds.sent("Rumor R1->*"), 20, "one in each round");
    assert_ne!(twenty_rounds.sent("Rumor R1->R2"), 0, "R2 was never chosen");
    assert_ne!(twenty_rounds.sent("Rumor R1->R3"), 0, "R3 was never chosen");
}

#[test]
fn independent_rounds_begin_within_the_first_interval() {
    Run::play(&format!(
        "{PAIR} gossip-interval=60s
         put x=1 -> R1
         at 59.9s
         expect R2 x = 1"
    ));
}

/// The next round begins at 1000 ms, and a message takes 10 ms.
#[test]
fn restarted_replica_rejoins_the_synchronized_rounds() {
    Run::play(&format!(
        "{PAIR} ticks=together
         crash R1
         at 700ms
         restart R1
         put x=1 -> R1
         at 1005ms
         expect R2 x = none
         at 1015ms
         expect R2 x = 1"
    ));
}
