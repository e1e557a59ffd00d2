//! The outcome of an operation as JSON.

use kvs_process::model::{BatchData, BatchResult, KVSResponse, KeyEntry, Outcome, Value};
use serde_json::{Map, Value as Json, json};

/// Whether a read found that its key does not exist.
pub(super) fn is_missing(outcome: &Outcome) -> bool {
    match outcome {
        Outcome::Ok(KVSResponse::Exists(is_there)) => !is_there,
        Outcome::Ok(response) => response.values().is_some_and(<[Value]>::is_empty),
        _ => false,
    }
}

/// Returns an outcome as JSON. `outcome` says whether the operation has taken effect; the other fields depend on the
/// operation.
pub(super) fn to_json(outcome: &Outcome) -> Json {
    let name = match outcome {
        Outcome::Ok(_) if outcome.is_refused() => "refused",
        Outcome::Ok(_) => "ok",
        Outcome::Maybe => "unknown",
        Outcome::MaybeClosed => "unknown-closed",
        Outcome::Unavailable => "unavailable",
    };
    let mut fields = if let Outcome::Ok(response) = outcome { fields(response) } else { Map::new() };
    fields.insert("outcome".into(), name.into());
    fields.into()
}

fn fields(response: &KVSResponse) -> Map<String, Json> {
    let fields = match response {
        // Only servers give the answers of the transaction protocol.
        KVSResponse::PutOk | KVSResponse::DeleteOk | KVSResponse::Cleared | KVSResponse::Transaction(_) => Vec::new(),
        KVSResponse::Custom(data) => vec![("values", json!([data.text]))],
        KVSResponse::PutAt(version) => vec![("version", version.to_string().into())],
        KVSResponse::GetAt(found) => {
            vec![("values", json!([found.value])), ("version", found.version.to_string().into())]
        }
        KVSResponse::GetResult { values, .. } => vec![("values", json!(values))],
        KVSResponse::Items(items) | KVSResponse::All { items, .. } => {
            let items = items.iter().map(|KeyEntry { key, values, .. }| (key.as_str().to_owned(), json!(values)));
            vec![("items", items.collect::<Map<_, _>>().into())]
        }
        KVSResponse::Exists(is_there) => vec![("exists", (*is_there).into())],
        KVSResponse::Keys(keys) => vec![("keys", json!(keys))],
        KVSResponse::Size(size) => vec![("size", (*size).into())],
        KVSResponse::Batch(results) => vec![("results", results.iter().map(result).collect())],
        KVSResponse::Refused(error) => vec![("error", error.to_string().into())],
    };
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Returns the result of a command in a batch.
fn result(result: &BatchResult) -> Json {
    match result {
        BatchResult::Success(BatchData::Done) => json!({}),
        BatchResult::Success(BatchData::Value(value)) => json!({ "values": [value] }),
        BatchResult::Success(BatchData::Answer(is_there)) => json!({ "exists": is_there }),
        BatchResult::Success(BatchData::Keys(keys)) => json!({ "keys": keys }),
        BatchResult::Success(BatchData::Count(count)) => json!({ "size": count }),
        BatchResult::NotFound => json!({ "values": [] }),
        BatchResult::Error(error) => json!({ "error": error.to_string() }),
    }
}
