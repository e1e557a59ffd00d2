//! The checker of isolation levels.

mod brute_force;
mod comparison;
mod cost;
mod histories;
mod lists;
mod notation;
mod registers;
mod write_skew;

use kvs_check::Budget;
use kvs_check::transactions::{IsolationFindings, IsolationLevel, Phenomenon, Transaction, analyze};

use self::notation::{Data, parse};

/// Judges a history at every level.
fn findings(history: &[Transaction]) -> IsolationFindings {
    analyze(history, IsolationLevel::StrictSerializable, Budget::LIVE, &mut |_| {})
}

/// Returns the kinds of anomalies in a history that is written in the short [`notation`].
fn anomalies(data: Data, history: &[&str]) -> Vec<Phenomenon> {
    let found = findings(&parse(data, history));
    found.anomalies.iter().map(|anomaly| anomaly.kind).collect()
}
