//! Compares the outcome of a client's operation with what a schedule expects.
//!
//! A server has more kinds of response than the schedule language has outcomes. For example, a successful put and a
//! successful delete are both `ok`. So the actual outcome is first converted to an [`ExpectedOutcome`], which also lets
//! an error message print both sides in the same syntax.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::model::{BatchData, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Outcome, Value};

use super::LineProblem;
use crate::Operation;
use crate::schedule::ExpectedOutcome;
use crate::schedule::print::outcome_text;

pub(super) fn check_outcome(expected: &ExpectedOutcome, found: &ExpectedOutcome) -> Result<(), LineProblem> {
    if expected.is_met_by(found) {
        return Ok(());
    }
    Err(LineProblem::mismatch(outcome_text(expected), outcome_text(found)))
}

/// Returns the outcome of an operation in the terms of the schedule language.
pub(crate) fn actual_outcome(operation: &Operation) -> ExpectedOutcome {
    let Some(ended) = &operation.ended else {
        return ExpectedOutcome::Pending;
    };
    match &ended.outcome {
        Outcome::Maybe => ExpectedOutcome::Unknown,
        Outcome::MaybeClosed => ExpectedOutcome::UnknownClosed,
        Outcome::Unavailable => ExpectedOutcome::Unavailable,
        Outcome::Ok(response) => response_outcome(operation.op(), response),
    }
}

fn response_outcome(op: &KVSOperation, response: &KVSResponse) -> ExpectedOutcome {
    match response {
        // Schedules have no syntax for the contents of `Transaction` and `Custom` responses, so both count as `ok`.
        KVSResponse::PutOk
        | KVSResponse::DeleteOk
        | KVSResponse::Cleared
        | KVSResponse::Transaction(_)
        | KVSResponse::Custom(_) => ExpectedOutcome::Ok,
        KVSResponse::PutAt(version) => ExpectedOutcome::OkAt(*version),
        KVSResponse::GetAt(versioned) => ExpectedOutcome::ValueAt(versioned.clone()),
        KVSResponse::GetResult { values, .. } => ExpectedOutcome::Values(values.clone()),
        KVSResponse::Exists(exists) => ExpectedOutcome::Values(bool_values(*exists)),
        KVSResponse::Size(size) => ExpectedOutcome::Values(count_values(*size)),
        KVSResponse::Keys(keys) => ExpectedOutcome::Values(key_values(keys)),
        KVSResponse::Items(_) | KVSResponse::All { .. } => ExpectedOutcome::Items(
            response
                .items()
                .iter()
                .map(|item| (item.key.clone(), item.values.clone()))
                .collect(),
        ),
        KVSResponse::Batch(_) if response.refusal().is_some() => ExpectedOutcome::Refused,
        KVSResponse::Batch(results) => batch_outcome(op, results),
        KVSResponse::Refused(KVStoreError::VersionMismatch { actual, .. }) => ExpectedOutcome::RefusedAt(*actual),
        KVSResponse::Refused(_) => ExpectedOutcome::Refused,
    }
}

/// Returns the results of the reads in a successful batch, or `ok` if the batch has no reads.
fn batch_outcome(op: &KVSOperation, results: &[BatchResult]) -> ExpectedOutcome {
    let KVSOperation::Batch(commands) = op else {
        return ExpectedOutcome::Ok;
    };
    let reads: Vec<Vec<Value>> = commands
        .iter()
        .zip(results)
        .filter(|(command, _)| !command.is_write())
        .filter_map(|(_, result)| read_values(result))
        .collect();
    if reads.is_empty() {
        ExpectedOutcome::Ok
    } else {
        ExpectedOutcome::Batch(reads)
    }
}

/// Returns what a command in a batch has read, or `None` if it has failed or returns no data.
fn read_values(result: &BatchResult) -> Option<Vec<Value>> {
    match result {
        BatchResult::Success(BatchData::Done) | BatchResult::Error(_) => None,
        BatchResult::Success(BatchData::Value(value)) => Some(vec![value.clone()]),
        BatchResult::Success(BatchData::Answer(exists)) => Some(bool_values(*exists)),
        BatchResult::Success(BatchData::Keys(keys)) => Some(key_values(keys)),
        BatchResult::Success(BatchData::Count(count)) => Some(count_values(*count)),
        BatchResult::NotFound => Some(Vec::new()),
    }
}

/// Represents the result of `exists` as the single value `yes` or `no`.
fn bool_values(exists: bool) -> Vec<Value> {
    let text = if exists { "yes" } else { "no" };
    Value::new(text).into_iter().collect()
}

/// Represents the result of `size` as a single value.
fn count_values(count: u64) -> Vec<Value> {
    Value::new(&count.to_string()).into_iter().collect()
}

/// Represents the result of `keys` as one value per key.
fn key_values(keys: &[Key]) -> Vec<Value> {
    keys.iter().filter_map(|key| Value::new(key.as_str()).ok()).collect()
}
