//! Translates the operations of clients and their replies to operations on a
//! [`StoreModel`](kvs_check::model::StoreModel).
//!
//! The model describes an access to a key by what it found there and what it changed. A reply that a single copy could
//! never give becomes [`Observed::Impossible`], which no order of the operations can explain.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter;

use kvs_check::linearizable::memo::fingerprint;
use kvs_check::model::{Access, Id, Modification, Observed, StoreOp};
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Commands, KVSResponse, KVStoreError, Key, KeyEntry, OperationOf, Value,
    Version,
};

/// Returns the ID of a key or a value. It is a fingerprint: the probability that two different texts have the same one
/// is about 2⁻⁶⁴.
#[expect(clippy::cast_possible_truncation, reason = "half of a fingerprint is enough here")]
pub(super) fn id(text: &str) -> Id {
    fingerprint(text) as Id
}

/// Translates an operation that has no reply yet. The result describes what the operation may do.
pub(super) fn translate_call<B: Commands>(op: &OperationOf<B>) -> StoreOp {
    let access = |key: &Key, found, change| {
        StoreOp::One(Access {
            key: id(key.as_str()),
            found,
            change,
        })
    };
    let value = |value: &Value| id(value.as_str());
    match op {
        OperationOf::Put(key, put) => access(key, Observed::Anything, Modification::Put(value(put))),
        OperationOf::PutFor(key, put, _) => access(key, Observed::Anything, Modification::PutExpiring(value(put))),
        OperationOf::PutIf(key, put, expected) => {
            StoreOp::put_at(id(key.as_str()), value(put), translate_version(*expected), None)
        }
        OperationOf::Cas(key, from, to) => access(key, Observed::Value(value(from)), Modification::Put(value(to))),
        OperationOf::Delete(key) => access(key, Observed::Anything, Modification::Delete),
        OperationOf::Get(key) | OperationOf::Exists(key) => access(key, Observed::Anything, Modification::None),
        OperationOf::MGet(keys) => StoreOp::Batch(
            keys.iter()
                .map(|key| access(key, Observed::Anything, Modification::None))
                .collect(),
        ),
        OperationOf::GetAll | OperationOf::ListKeys | OperationOf::Size => StoreOp::List(None),
        OperationOf::Clear => StoreOp::Clear,
        OperationOf::Batch(batch) => StoreOp::Batch(batch.commands().iter().map(translate_call).collect()),
        OperationOf::Keyless(_) | OperationOf::Move(_) | OperationOf::Transaction(_) | OperationOf::Custom(_) => {
            StoreOp::nothing()
        }
    }
}

/// Translates an operation with its answer. A refused operation has no effect.
pub(super) fn translate_reply<B: Commands>(op: &OperationOf<B>, response: &KVSResponse) -> StoreOp {
    match (op, response) {
        (OperationOf::PutIf(key, _, version), KVSResponse::Refused(error)) => {
            read(key, observed_by_refusal(*version, *error))
        }
        (_, response) if response.refusal().is_some() => StoreOp::nothing(),
        (OperationOf::PutIf(key, value, expected), KVSResponse::PutAt(created)) => StoreOp::put_at(
            id(key.as_str()),
            id(value.as_str()),
            translate_version(*expected),
            Some(translate_version(*created)),
        ),
        (op, response) if op.is_write() && response.is_confirmation() => translate_call(op),
        (OperationOf::Get(key), KVSResponse::GetAt(seen)) => read(
            key,
            Observed::ValueAt(id(seen.value.as_str()), translate_version(seen.version)),
        ),
        (OperationOf::Get(key), KVSResponse::GetResult { values, .. }) => read(key, observed_values(values)),
        (OperationOf::MGet(keys), KVSResponse::Items(items)) => {
            let values = |key: &Key| {
                items
                    .iter()
                    .find(|item| item.key == *key)
                    .map_or(&[][..], |item| &item.values)
            };
            StoreOp::Batch(keys.iter().map(|key| read(key, observed_values(values(key)))).collect())
        }
        (OperationOf::GetAll, KVSResponse::All { items, .. }) => {
            let reads = items
                .iter()
                .map(|KeyEntry { key, values, .. }| read(key, observed_values(values)));
            let keys = list(items.iter().map(|item| &item.key));
            StoreOp::Batch(iter::once(keys).chain(reads).collect())
        }
        (OperationOf::Exists(key), KVSResponse::Exists(exists)) => read(
            key,
            if *exists {
                Observed::Something
            } else {
                Observed::Nothing
            },
        ),
        (OperationOf::ListKeys, KVSResponse::Keys(keys)) => list(keys.iter()),
        (OperationOf::Size, KVSResponse::Size(size)) => StoreOp::Size(*size),
        (OperationOf::Batch(batch), KVSResponse::Batch(results)) if batch.commands().len() == results.len() => {
            let commands = batch.commands().iter().zip(results.iter());
            StoreOp::Batch(
                commands
                    .map(|(command, result)| translate_batch_result(command, result))
                    .collect(),
            )
        }
        // The reply has the wrong type for the operation.
        _ => StoreOp::One(Access {
            key: 0,
            found: Observed::Impossible,
            change: Modification::None,
        }),
    }
}

/// Translates a command of a batch with its result.
fn translate_batch_result(command: &BatchOperation, result: &BatchResult) -> StoreOp {
    let response = match (command, result) {
        // Unlike a standalone delete, a delete in a batch reports whether the key existed.
        (BatchOperation::Delete(key), BatchResult::Success(_) | BatchResult::NotFound) => {
            let found = if *result == BatchResult::NotFound {
                Observed::Nothing
            } else {
                Observed::Something
            };
            return StoreOp::One(Access {
                key: id(key.as_str()),
                found,
                change: Modification::Delete,
            });
        }
        (_, BatchResult::Success(BatchData::Done)) => return translate_call(command),
        (_, BatchResult::Success(BatchData::Value(value))) => {
            return command
                .key()
                .map_or_else(StoreOp::nothing, |key| read(key, Observed::Value(id(value.as_str()))));
        }
        (_, BatchResult::Success(BatchData::Answer(exists))) => KVSResponse::Exists(*exists),
        (_, BatchResult::Success(BatchData::Keys(keys))) => KVSResponse::Keys(keys.clone()),
        (_, BatchResult::Success(BatchData::Count(count))) => KVSResponse::Size(*count),
        (_, BatchResult::NotFound) => KVSResponse::nothing(),
        (_, BatchResult::Error(error)) => KVSResponse::Refused(*error),
    };
    translate_reply(command, &response)
}

fn read(key: &Key, found: Observed) -> StoreOp {
    StoreOp::One(Access {
        key: id(key.as_str()),
        found,
        change: Modification::None,
    })
}

fn observed_values(values: &[Value]) -> Observed {
    match values {
        [] => Observed::Nothing,
        [value] => Observed::Value(id(value.as_str())),
        // The read returned several conflicting values, which a single copy of the data could never do.
        _ => Observed::Impossible,
    }
}

fn list<'a>(keys: impl Iterator<Item = &'a Key>) -> StoreOp {
    let mut keys: Vec<Id> = keys.map(|key| id(key.as_str())).collect();
    keys.sort();
    StoreOp::List(Some(Arc::from(keys)))
}

/// Returns what the refusal of a conditional put reveals about its key.
fn observed_by_refusal(expected: Version, error: KVStoreError) -> Observed {
    match error {
        // A put that expects version 0 creates the key, so a missing key is no reason to refuse it.
        KVStoreError::KeyNotFound if expected.number == 0 => Observed::Impossible,
        KVStoreError::KeyNotFound => Observed::Nothing,
        KVStoreError::KeyAlreadyExists => Observed::Something,
        KVStoreError::VersionMismatch { actual, .. } if actual == expected => Observed::Impossible,
        KVStoreError::VersionMismatch { actual, .. } => Observed::Version(translate_version(actual)),
        // Any other error is a failure of the store, and reveals nothing about the key's value.
        _ => Observed::Anything,
    }
}

fn translate_version(Version { generation, number }: Version) -> kvs_check::model::Version {
    kvs_check::model::Version::new(number).after(generation.incarnation, generation.deletions)
}
