//! Short phrases for messages, terms, status fields and log entries, for use in stories and figures.

use alloc::string::{String, ToString};

use kvs_process::message::Message;
use kvs_process::model::KVSOperation;
use kvs_process::status::{FieldValue, LogEntry, Term};
use kvs_process::store::Names;

/// The longest message content, in bytes, that a sentence quotes. For longer messages, it only names the kind.
pub(super) const CONTENT_MAX: usize = 100;
/// The longest `Debug` text of a message, in bytes, that is printed below a story.
const DEBUG_TEXT_MAX: usize = 600;

/// Describes the value of a status field in a word or two, with names in place of node IDs.
pub fn field_words(value: &FieldValue, names: &Names) -> String {
    match value {
        FieldValue::Text(text) => names.replace_ids(text),
        FieldValue::Server(server) => names.name(*server).into(),
        FieldValue::Term(term) => term.number(),
        FieldValue::Entry(entry) => entry_label(entry, names),
    }
}

/// Returns a label for a log entry that fits in a small box: `read`, `x=1`, or `Alice` if Alice writes her own name.
pub fn entry_label(entry: &LogEntry, names: &Names) -> String {
    let Some(command) = &entry.command else {
        return "hole".into();
    };
    match command.requests() {
        [request] if !request.op.is_write() => "read".into(),
        [request]
            if let KVSOperation::Put(_, value) = &request.op
                && value.as_str() == names.name(request.id.client.node) =>
        {
            value.to_string()
        }
        _ => command.brief(),
    }
}

/// Returns `term 3`, `view 2` or `ballot 2.1`.
pub(super) fn term_words(term: Term) -> String {
    match term {
        Term::Ballot(ballot) => format!("ballot {ballot}"),
        term => term.to_string(),
    }
}

/// Returns the `Debug` text of a message between servers, unless it is too long or a sentence already quotes all of it.
pub(super) fn debug_text(message: &Message) -> Option<String> {
    let Message::Peer(message) = message else { return None };
    let content = format!("{message:?}");
    let is_quoted = content.len() <= CONTENT_MAX && content == message.label().text();
    (!is_quoted && content.len() <= DEBUG_TEXT_MAX).then_some(content)
}

/// Joins the clauses of a sentence: `a, b, and c`.
pub(super) fn join_clauses(clauses: &[String]) -> String {
    match clauses.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{}, and {last}", others.join(", ")),
        _ => clauses.concat(),
    }
}

/// Converts the first character to uppercase if it is an ASCII letter.
pub(super) fn capitalize(mut text: String) -> String {
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
