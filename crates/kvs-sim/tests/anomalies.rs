//! Finds the first anomaly of a run: the moment at which clients can notice that the store isn't a single, durable
//! copy.

use kvs_check::Budget;
use kvs_process::store::Guarantee;
use kvs_sim::check::{Anomaly, AnomalyKind};

use crate::helpers::{parse, run};
use crate::known;

// An anomaly names operations by their positions in the history.
const FIRST_OPERATION: usize = 0;
const SECOND_OPERATION: usize = 1;

fn first_anomaly(text: &str) -> Option<Anomaly> {
    let outcome = run(text);
    Anomaly::first(&outcome.recording, outcome.end, Budget::LIVE, &mut ())
}

#[test]
fn stale_read_is_found_when_the_reply_arrives() {
    let text = "zoo replicated
                cut R1 | R2 R3
                C1: put x=1 -> R1 expect ok
                run 2s
                C2: get x -> R3 expect none
                run 5s";

    let anomaly = first_anomaly(text).expect("an anomaly");

    assert_eq!(anomaly.kind, AnomalyKind::WrongAnswer);
    assert_eq!(anomaly.operations, [FIRST_OPERATION, SECOND_OPERATION]);
    assert_eq!(anomaly.subject, SECOND_OPERATION);
    assert_eq!(anomaly.guarantee, Guarantee::Linearizability);
    let soon_after_2s = 2_000_000..2_300_000;
    assert!(soon_after_2s.contains(&anomaly.at.as_us()), "{anomaly:?}");
}

#[test]
fn lost_write_is_found_at_the_crash() {
    let text = "zoo local
                put x=1 expect ok
                run 1s
                crash S1
                restart S1
                run 5s";

    let anomaly = first_anomaly(text).expect("an anomaly");

    assert_eq!(anomaly.kind, AnomalyKind::LostWrite);
    assert_eq!(anomaly.subject, FIRST_OPERATION);
    assert_eq!(anomaly.guarantee, Guarantee::Durability);
    let soon_after_1s = 1_000_000..1_200_000;
    assert!(soon_after_1s.contains(&anomaly.at.as_us()), "{anomaly:?}");
}

#[test]
fn refused_put_does_not_hide_the_loss_of_an_earlier_write() {
    let text = "zoo versioned
                put x=1 @0 expect ok @1
                put x=2 @0 expect refused
                run 1s
                crash S1";

    let anomaly = first_anomaly(text).expect("an anomaly");

    assert_eq!(anomaly.kind, AnomalyKind::LostWrite);
    assert_eq!(anomaly.subject, FIRST_OPERATION);
}

#[test]
fn anomaly_names_the_weakest_broken_guarantee_if_the_store_claims_none_of_them() {
    let text = "zoo sharded-replicated values=mv-register routing=round-robin
                C1: put x=1 expect ok
                C1: get x expect none";

    let anomaly = first_anomaly(text).expect("an anomaly");

    assert_eq!(anomaly.guarantee, Guarantee::ReadYourWrites);
}

#[test]
fn anomaly_names_the_guarantee_that_the_store_claims() {
    // This store claims linearizability, which implies read-your-writes.
    let text = "zoo sharded routing=sticky shards=2 fencing=off
                C1: put x=1 -> S1 expect ok
                C1: get x -> S2 expect none";

    let anomaly = first_anomaly(text).expect("an anomaly");

    assert_eq!(anomaly.guarantee, Guarantee::Linearizability);
}

#[test]
fn crash_with_a_journal_is_no_anomaly() {
    let text = "zoo local journal=on
                put x=1 expect ok
                run 1s
                crash S1
                restart S1
                run 5s";

    assert_eq!(first_anomaly(text), None);
}

#[test]
fn every_schedule_file_that_breaks_a_guarantee_has_a_well_formed_anomaly() {
    /// Keeps the test from passing on too few cases.
    const ANOMALIES_MIN: usize = 47;

    let mut anomalies = 0;
    for (name, text) in known::schedules() {
        let outcome = parse(&text).run(&mut ());
        let breaks_a_guarantee = outcome.verdicts.iter().any(|expected| !expected.holds);

        let Some(anomaly) = Anomaly::first(&outcome.recording, outcome.end, Budget::LIVE, &mut ()) else {
            assert!(!breaks_a_guarantee, "{name} has no anomaly");
            continue;
        };

        assert!(anomaly.operations.contains(&anomaly.subject), "{name}: {anomaly:?}");
        assert!(anomaly.at <= outcome.end, "{name}: {anomaly:?}");
        anomalies += 1;
    }
    assert!(anomalies >= ANOMALIES_MIN, "too few anomalies: {anomalies}");
}
