//! The words for keys, values and requests in a story. Quotes and `key=value` belong to the schedule language.

use kvs_process::model::{KVSOperation, Key, Value};

/// A longer key or value ends in an ellipsis.
const CHARS_MAX: usize = 80;

/// Returns a key or a value as it was written. Only one that would be invisible gets quotes.
pub(crate) fn plain(text: &str) -> String {
    if text.trim().is_empty() {
        return format!("“{text}”");
    }
    match text.char_indices().nth(CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}

/// Words a request for which the author has no words.
pub(crate) fn request_words(op: &KVSOperation) -> String {
    let set = |key: &Key, value: &Value| format!("set {} to {}", plain(key.as_str()), plain(value.as_str()));
    match op {
        KVSOperation::Put(key, value) => set(key, value),
        KVSOperation::PutIf(key, value, version) => format!("{} if it has version {version}", set(key, value)),
        KVSOperation::Cas(key, old, new) => format!("{} if it is {}", set(key, new), plain(old.as_str())),
        KVSOperation::Get(key) => format!("read {}", plain(key.as_str())),
        KVSOperation::Delete(key) => format!("delete {}", plain(key.as_str())),
        KVSOperation::Batch(commands) => format!("batch of {}", commands.len()),
        _ => op.to_string(),
    }
}

/// Words the values that a read has found.
pub(crate) fn values_words(values: &[Value]) -> String {
    if values.is_empty() {
        return "nothing".into();
    }
    let words: Vec<String> = values.iter().map(|value| plain(value.as_str())).collect();
    words.join(" and ")
}
