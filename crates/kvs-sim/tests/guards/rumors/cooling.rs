//! When a rumor (a recent write) goes *cold*, so that a replica stops spreading it: after `counter-limit` misses. A
//! *miss* is a contact with a peer whose `RumorAck` says that it already knew the rumor.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// Two replicas that share writes only by rumors, in a round every 500 ms.
const PAIR: &str = "zoo replicated replicas=2 anti-entropy=off";

/// R1 sends one more rumor than the limit, because R2 needs the first one.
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
fn duplicate_in_the_same_synchronized_round_is_not_a_miss() {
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
fn duplicate_is_a_miss_if_rounds_are_independent() {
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
