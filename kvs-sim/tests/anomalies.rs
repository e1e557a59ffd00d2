//! Finds the first anomaly of a run: in every known run that breaks a guarantee, and at the instant at which it can be
//! observed.

use kvs_check::Budget;
use kvs_process::store::Guarantee;
use kvs_sim::check::{Anomaly, AnomalyKind};

use crate::known;
use crate::support::parse_schedule;

#[test]
fn every_known_run_that_breaks_a_guarantee_has_an_anomaly() {
    let mut found = 0;
    for (name, text) in known::schedules() {
        let run = parse_schedule(&text).expect("a valid schedule").run(&mut ());
        let breaks = run.verdicts.iter().any(|expected| !expected.holds);
        let anomaly = Anomaly::first(&run.recording, run.end, Budget::LIVE);
        assert!(anomaly.is_some() || !breaks, "{name} has no anomaly");
        if let Some(anomaly) = anomaly {
            assert!(anomaly.operations.contains(&anomaly.subject), "{name}: {anomaly:?}");
            assert!(anomaly.at <= run.end, "{name}: {anomaly:?}");
            found += 1;
        }
    }
    assert!(found >= 58, "too few anomalies: {found}");
}

fn first(text: &str) -> Option<Anomaly> {
    let run = parse_schedule(text).expect("a valid schedule").run(&mut ());
    assert_eq!(run.failure, None);
    Anomaly::first(&run.recording, run.end, Budget::LIVE)
}

#[test]
fn stale_read_is_found_when_the_reply_arrives() {
    let text =
        "zoo replicated\ncut R1 | R2 R3\nC1: put x=1 -> R1 expect ok\nrun 2s\nC2: get x -> R3 expect none\nrun 5s";
    let found = first(text).expect("an anomaly");
    assert_eq!(found.kind, AnomalyKind::WrongAnswer);
    assert_eq!(found.operations, [0, 1]);
    assert_eq!(found.subject, 1);
    assert_eq!(found.guarantee, Guarantee::Linearizability);
    assert!((2_000_000..2_300_000).contains(&found.at.as_us()), "{found:?}");
}

#[test]
fn lost_write_is_found_at_the_crash() {
    let found = first("zoo local\nput x=1 expect ok\nrun 1s\ncrash S1\nrestart S1\nrun 5s").expect("an anomaly");
    assert_eq!(found.kind, AnomalyKind::LostWrite);
    assert_eq!(found.subject, 0);
    assert_eq!(found.guarantee, Guarantee::Durability);
    assert!((1_000_000..1_200_000).contains(&found.at.as_us()), "{found:?}");
}

#[test]
fn crash_with_a_journal_is_no_anomaly() {
    assert_eq!(
        first("zoo local journal=on\nput x=1 expect ok\nrun 1s\ncrash S1\nrestart S1\nrun 5s"),
        None
    );
}

#[test]
fn refused_put_replaces_nothing() {
    let text = "zoo versioned\nput x=1 @0 expect ok @1\nput x=2 @0 expect refused\nrun 1s\ncrash S1";

    let found = first(text).expect("an anomaly");

    assert_eq!(found.kind, AnomalyKind::LostWrite);
    assert_eq!(found.subject, 0);
}

const MISSED_OWN_WRITE: &str = "C1: put x=1 expect ok\nC1: get x expect none";

#[test]
fn anomaly_names_the_weakest_guarantee_that_forbids_it() {
    let replicas = first(&format!(
        "zoo sharded-replicated values=mv-register routing=round-robin\n{MISSED_OWN_WRITE}"
    ))
    .expect("an anomaly");
    assert_eq!(replicas.guarantee, Guarantee::ReadYourWrites);
}

#[test]
fn anomaly_names_the_guarantee_that_the_store_claims() {
    // This store guarantees linearizability, which implies read-your-writes.
    let single = first(&format!(
        "zoo local pipeline=split latency-min=1ms latency-max=2ms\n{MISSED_OWN_WRITE}"
    ))
    .expect("an anomaly");
    assert_eq!(single.guarantee, Guarantee::Linearizability);
}
