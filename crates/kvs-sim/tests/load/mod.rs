//! Stores under load.

mod open_traffic;
mod overload;

use std::ops::Range;

use kvs_process::model::Key;
use kvs_process::time::{Span, Time};
use kvs_sim::{History, Operation};

use crate::helpers::run;

fn history_of(text: &str) -> History {
    run(text).history
}

fn key_of(operation: &Operation) -> &Key {
    operation.op().key().expect("an operation on one key")
}

/// Counts the operations that were answered during these seconds of the run.
fn answered_during(history: &History, seconds: Range<u64>) -> usize {
    let period = Time::ZERO + Span::from_secs(seconds.start)..Time::ZERO + Span::from_secs(seconds.end);
    let ends = history
        .operations()
        .iter()
        .filter_map(|operation| operation.ended.as_ref());
    ends.filter(|ended| period.contains(&ended.at) && ended.outcome.is_success())
        .count()
}
