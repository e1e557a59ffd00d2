//! The linearizability checker splits a history by key where it can. That must not change its verdict.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_check::Verdict;
use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::model::{KVSOperation, StateMachine};
use proptest::prelude::*;

use super::history::HistoryBuilder;
use super::random_steps::{Step, any_steps};

/// Executes the steps on a store, adds them to the history, and judges it.
fn verdict_after(mut history: HistoryBuilder, steps: &[Step]) -> Verdict<()> {
    let mut store = KVStoreSMR::new(Arc::new(KVStoreConfig::default()));
    let mut late_replies = BTreeMap::new();
    for (sequence, step) in (1..).zip(steps) {
        if let Some((id, response)) = late_replies.remove(&step.client) {
            history.reply(id, response);
        }
        let id = history.call(step.client, sequence, step.op.clone());
        let response = if step.is_lost {
            store.clone().apply_command(&step.op)
        } else {
            store.apply_command(&step.op)
        };
        if step.is_answered_at_once {
            history.reply(id, response);
        } else {
            late_replies.insert(step.client, (id, response));
        }
    }
    history.verdict(KVStoreConfig::default())
}

fn verdict_by_key(steps: &[Step]) -> Verdict<()> {
    verdict_after(HistoryBuilder::default(), steps)
}

/// Begins with an unanswered read of all keys, so that the history can't be split.
fn verdict_as_a_whole(steps: &[Step]) -> Verdict<()> {
    const OTHER_CLIENT: u32 = 9;
    let mut history = HistoryBuilder::default();
    history.call(OTHER_CLIENT, 1, KVSOperation::Size);
    verdict_after(history, steps)
}

const NO_LOSS: f64 = 0.0;
const OCCASIONAL_LOSS: f64 = 1.0 / 12.0;

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn correct_store_is_linearizable_either_way(steps in any_steps(NO_LOSS)) {
        prop_assert_eq!(verdict_by_key(&steps), Verdict::Holds);
        prop_assert_eq!(verdict_as_a_whole(&steps), Verdict::Holds);
    }

    #[test]
    fn store_that_loses_writes_gets_the_same_verdict_either_way(steps in any_steps(OCCASIONAL_LOSS)) {
        prop_assert_eq!(verdict_by_key(&steps), verdict_as_a_whole(&steps));
    }
}
