//! Gives the random keys and values of a small run the names that a person would choose: `x=1` in place of `k2=w17`.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};

use super::{Counterexample, RunCheck, first_found};
use crate::{Input, Recording};

const KEYS: [&str; 3] = ["x", "y", "z"];

/// Returns the run with the keys `x`, `y` and `z`, and with values that count from 1 in the order of their writes.
///
/// A store may depend on a key, such as for its shard, or on a value. So only names are changed with which the run
/// fails in the same way at the same time. A run with other requests than puts, gets and deletes stays as it is.
pub fn with_plain_data(counterexample: &Counterexample) -> Counterexample {
    for renames_keys in [true, false] {
        let Some(recording) = renamed(&counterexample.recording, renames_keys) else { continue };
        let found = first_found(
            &mut RunCheck::for_property(counterexample.violation.property, &recording.config),
            &recording,
            counterexample.at,
        );
        if let Some(found) =
            found.filter(|it| it.violation.name() == counterexample.violation.name() && it.at == counterexample.at)
        {
            return Counterexample { recording, ..found };
        }
    }
    counterexample.clone()
}

/// Returns None if the run has too many keys, or requests that can't be renamed.
fn renamed(recording: &Recording, renames_keys: bool) -> Option<Recording> {
    let (mut keys, mut values) = (Vec::new(), Vec::new());
    let mut key = |old: &Key| match renames_keys {
        true => Key::new(KEYS.get(number_of(old.as_str(), &mut keys))?).ok(),
        false => Some(old.clone()),
    };
    // A store may add up values that are numbers already. Those of a search look like `w17`, `4-2` or `4.2`.
    let mut value = |old: &Value| match old.as_str().starts_with('w')
        || old.as_str().trim_start_matches('-').contains(['-', '.'])
    {
        true => Value::new(&(number_of(old.as_str(), &mut values) + 1).to_string()).ok(),
        false => Some(old.clone()),
    };
    let mut new = Recording::new(recording.config.clone(), recording.seed);
    for (moment, input) in recording.inputs() {
        let input = match input {
            Input::Call { client, call } => {
                let op = match &call.op {
                    KVSOperation::Put(old, written) => KVSOperation::Put(key(old)?, value(written)?),
                    KVSOperation::Get(old) => KVSOperation::Get(key(old)?),
                    KVSOperation::Delete(old) => KVSOperation::Delete(key(old)?),
                    _ => return None,
                };
                Input::Call { client: *client, call: Arc::new(Call { op, to: call.to }) }
            }
            other if other.makes_requests() => return None,
            other => other.clone(),
        };
        new.record(*moment, input);
    }
    Some(new)
}

/// Returns the position of a text among those that have been seen, and adds it if it is new.
fn number_of(text: &str, seen: &mut Vec<String>) -> usize {
    seen.iter().position(|other| other == text).unwrap_or_else(|| {
        seen.push(text.into());
        seen.len() - 1
    })
}
