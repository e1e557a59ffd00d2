//! Tests the critical path of a request by experiment: delaying a message must delay the reply exactly if the path
//! calls that message critical.

use kvs_explain::path::Urgency;

use super::SEED;
use super::experiment::Experiment;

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

#[test]
fn delaying_a_critical_message_delays_the_reply() {
    for store in STORES {
        for request in ["put cart=tea", "get cart"] {
            for seed in 1..=SEEDS {
                let experiment = Experiment::new(store, seed, request);

                experiment.assert_path_spans_from_call_to_reply();
                experiment.assert_exactly_the_critical_steps_delay_the_reply();
                let critical = experiment.count(Urgency::Critical);
                assert!(critical >= 2, "{}: only {critical} critical messages", experiment.case);
            }
        }
    }
}

/// A message has slack if the request must wait for something else anyway, such as a timeout after a fault.
#[test]
fn delaying_a_message_with_slack_does_not_delay_the_reply() {
    let mut with_slack = 0;
    for (store, fault) in FAULTS {
        for seed in 1..=SEEDS {
            let experiment = Experiment::new(store, seed, &format!("{fault}; put cart=tea"));

            experiment.assert_path_spans_from_call_to_reply();
            experiment.assert_exactly_the_critical_steps_delay_the_reply();
            assert_ne!(experiment.count(Urgency::Critical), 0, "{}", experiment.case);
            with_slack += experiment.count(Urgency::Slack);
        }
    }
    assert!(with_slack > 0, "no message has slack");
}

#[test]
fn delaying_a_message_off_the_path_does_not_delay_the_reply() {
    let mut delayed = 0;
    for store in STORES {
        let experiment = Experiment::new(store, SEED, "put cart=tea");

        for (id, arrival) in experiment.other_messages() {
            let reply = experiment.reply_after_delaying(id, arrival);

            assert_eq!(reply, experiment.reply, "{store}: {id:?}");
            delayed += 1;
        }
    }
    assert!(delayed > 50, "too few delayed messages: {delayed}");
}
