//! Interprets the outcome of a request such as `kvs get`, for the exit code and for `--json`.

use kvs_process::model::{BatchData, BatchResult, KVSResponse, KeyEntry, Outcome, Value};
use serde_json::{Map, Value as Json, json};

/// Whether a read found that its key does not exist.
pub(super) fn is_missing(outcome: &Outcome) -> bool {
    match outcome {
        Outcome::Ok(KVSResponse::Exists(exists)) => !exists,
        Outcome::Ok(response) => response.values().is_some_and(<[Value]>::is_empty),
        _ => false,
    }
}

/// Converts an outcome to a JSON object. Its field `outcome` says whether the operation took effect, and the other
/// fields depend on the operation.
pub(super) fn to_json(outcome: &Outcome) -> Json {
    let name = match outcome {
        Outcome::Ok(_) if outcome.is_refused() => "refused",
        Outcome::Ok(_) => "ok",
        Outcome::Maybe => "unknown",
        Outcome::MaybeClosed => "unknown-closed",
        Outcome::Unavailable => "unavailable",
    };
    let mut fields = if let Outcome::Ok(response) = outcome {
        response_fields(response)
    } else {
        Map::new()
    };
    fields.insert("outcome".into(), name.into());
    fields.into()
}

fn response_fields(response: &KVSResponse) -> Map<String, Json> {
    let fields = match response {
        // `Transaction` replies are internal to the transaction protocol, so they have nothing to show to a user.
        KVSResponse::PutOk | KVSResponse::DeleteOk | KVSResponse::Cleared | KVSResponse::Transaction(_) => Vec::new(),
        KVSResponse::Custom(data) => vec![("values", json!([data.text]))],
        KVSResponse::PutAt(version) => vec![("version", version.to_string().into())],
        KVSResponse::GetAt(found) => {
            vec![
                ("values", json!([found.value])),
                ("version", found.version.to_string().into()),
            ]
        }
        KVSResponse::GetResult { values, .. } => vec![("values", json!(values))],
        KVSResponse::Items(items) | KVSResponse::All { items, .. } => {
            let items = items
                .iter()
                .map(|KeyEntry { key, values, .. }| (key.as_str().to_owned(), json!(values)));
            vec![("items", items.collect::<Map<_, _>>().into())]
        }
        KVSResponse::Exists(exists) => vec![("exists", (*exists).into())],
        KVSResponse::Keys(keys) => vec![("keys", json!(keys))],
        KVSResponse::Size(size) => vec![("size", (*size).into())],
        KVSResponse::Batch(results) => vec![("results", results.iter().map(batch_result_to_json).collect())],
        KVSResponse::Refused(error) => vec![("error", error.to_string().into())],
    };
    fields
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value))
        .collect()
}

/// Converts the result of one command in a batch.
fn batch_result_to_json(result: &BatchResult) -> Json {
    match result {
        BatchResult::Success(BatchData::Done) => json!({}),
        BatchResult::Success(BatchData::Value(value)) => json!({ "values": [value] }),
        BatchResult::Success(BatchData::Answer(exists)) => json!({ "exists": exists }),
        BatchResult::Success(BatchData::Keys(keys)) => json!({ "keys": keys }),
        BatchResult::Success(BatchData::Count(count)) => json!({ "size": count }),
        BatchResult::NotFound => json!({ "values": [] }),
        BatchResult::Error(error) => json!({ "error": error.to_string() }),
    }
}
