//! When a replica starts to spread a rumor, and when it stops.

use super::run::Run;

/// Two replicas that share writes only by rumors, in a round every 500 ms.
const PAIR: &str = "zoo replicated replicas=2 anti-entropy=off";

/// Only R1's first contact is no miss.
#[test]
fn rumor_goes_cold_after_the_limit_of_misses() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} counter-limit=3
             put x=1 -> R1
             run 5s"
        ));

        assert_eq!(run.sent("Rumor R1->R2"), 4, "{delivery}");
        assert_eq!(run.sent("Rumor R2->R1"), 3, "{delivery}");
    }
}

/// R1 has had one of its two misses when R2 forgets the value.
#[test]
fn peer_that_needs_a_rumor_resets_its_misses() {
    let run = Run::play(&format!(
        "{PAIR}
         put x=1 -> R1
         deliver RumorAck R2->R1
         deliver RumorAck R2->R1"
    ));

    let later = run.then(
        "crash R2
         restart R2
         run 5s",
    );

    assert_eq!(later.sent("Rumor R1->R2"), 3, "one that R2 needs, and two new misses");
}

#[test]
fn without_feedback_each_contact_is_a_miss() {
    let run = Run::play(
        "zoo replicated anti-entropy=off contacts=blind fanout=2 counter-limit=4
         put x=1 -> R1
         run 5s
         expect R2 x = 1",
    );

    assert_eq!(run.sent("Rumor R1->*"), 4);
    assert_eq!(run.sent("RumorAck"), 0);
}

#[test]
fn round_contacts_no_peer_twice() {
    let run = Run::play(
        "zoo replicated replicas=5 fanout=4 anti-entropy=off cooling=coin tombstone-prob=0%
         put x=1 -> R1 expect ok",
    );

    let ten_rounds = run.then("run 5s");

    for peer in ["R2", "R3", "R4", "R5"] {
        assert_eq!(ten_rounds.sent(&format!("Rumor R1->{peer}")), 10, "{peer}");
    }
}

#[test]
fn rumor_that_no_coin_cools_goes_to_a_random_peer_in_each_round() {
    let run = Run::play(
        "zoo replicated anti-entropy=off cooling=coin tombstone-prob=0%
         put x=1 -> R1 expect ok",
    );

    let twenty_rounds = run.then("run 10s");

    assert_eq!(twenty_rounds.sent("Rumor R1->*"), 20);
    assert_ne!(twenty_rounds.sent("Rumor R1->R2"), 0);
    assert_ne!(twenty_rounds.sent("Rumor R1->R3"), 0);
}

#[test]
fn each_write_of_a_key_starts_a_rumor() {
    Run::play(&format!(
        "{PAIR}
         put x=1 -> R1
         run 3s
         put x=2 -> R1
         run 3s
         put x=3 -> R1
         run 3s
         expect R2 x = 3"
    ));
}

#[test]
fn new_write_replaces_the_rumor_about_its_key() {
    let run = Run::play(&format!(
        "{PAIR}
         put x=1 -> R1 expect ok
         put x=2 -> R1 expect ok"
    ));

    assert_eq!(run.status("R1").spreading, 1);
}

#[test]
fn late_feedback_does_not_cool_a_newer_rumor() {
    Run::play(&format!(
        "{PAIR} counter-limit=1
         put x=1 -> R1
         deliver RumorAck R2->R1
         hold RumorAck R2->R1
         deliver Rumor R1->R2
         put x=2 -> R1 expect ok
         release RumorAck R2->R1
         run 1s
         expect R2 x = 2"
    ));
}

#[test]
fn write_that_changes_nothing_starts_no_rumor() {
    let run = Run::play(&format!(
        "{PAIR} values=set
         add 1 -> R1
         run 3s
         add 1 -> R1 expect ok"
    ));

    assert_eq!(run.status("R1").spreading, 0);
}

#[test]
fn older_value_starts_no_rumor() {
    let run = Run::play(&format!(
        "{PAIR} direct-mail=on
         hold Mail
         put x=1 -> R1
         put x=2 -> R1
         run 3s
         deliver Mail R1->R2"
    ));

    assert_eq!(run.status("R2").spreading, 0);
}

#[test]
fn replicas_keep_no_rumors_if_those_are_off() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} rumors=off direct-mail=on
             put x=1 -> R1
             run 1s"
        ));

        assert_eq!(run.status("R1").spreading, 0, "{delivery}");
        assert_eq!(run.status("R2").spreading, 0, "{delivery}");
    }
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

#[test]
fn restarted_replica_joins_the_common_rounds() {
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

#[test]
fn in_common_rounds_a_rumor_is_new_until_the_round_ends() {
    let run = Run::play(&format!(
        "{PAIR} ticks=together counter-limit=1
         links R1 -> R2 duplication=100%
         put x=1 -> R1
         at 600ms"
    ));

    assert_eq!(run.status("R1").spreading, 1);

    let next_round = run.then("at 1100ms");

    assert_eq!(next_round.status("R1").spreading, 0);
}

#[test]
fn without_common_rounds_a_rumor_is_new_only_once() {
    for delivery in ["eventual", "causal"] {
        let run = Run::play(&format!(
            "{PAIR} delivery={delivery} counter-limit=1
             links R1 -> R2 duplication=100%
             put x=1 -> R1
             deliver Rumor R1->R2
             run 50ms"
        ));

        assert_eq!(run.status("R1").spreading, 0, "{delivery}");
    }
}

#[test]
fn update_that_has_waited_for_its_dependencies_starts_a_rumor() {
    let run = Run::play(&format!(
        "{PAIR} delivery=causal direct-mail=on gossip-interval=60s
         hold Mail
         put x=1 -> R1 expect ok
         put y=1 -> R1 expect ok
         deliver Mail R1->R2 #2"
    ));

    assert_eq!(run.status("R2").spreading, 0);

    let later = run.then("deliver Mail R1->R2");

    assert_eq!(later.status("R2").spreading, 2);
}
