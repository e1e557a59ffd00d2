//! The words with which the story of a request or a fault ends.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::{KVSOperation, KVSResponse, Outcome};

use super::messages;

const UNKNOWN: &str = "the outcome of the write is unknown";

/// The end of a story, in the order in which it is told. Each part is Markdown, and may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conclusion {
    /// A sentence or two about what clients get.
    pub result: String,
    /// Why they get that.
    pub cause: String,
    /// How long after the reply the last replica has a write.
    pub lag: String,
    /// The time and the messages that it takes.
    pub cost: String,
}

impl Conclusion {
    /// Returns all but the result as one text.
    pub fn details(&self) -> String {
        join([&self.cause, &self.lag, &self.cost])
    }
}

impl fmt::Display for Conclusion {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&join([&self.result, &self.details()]))
    }
}

/// Joins sentences, and leaves out the empty ones.
pub(crate) fn join(sentences: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let sentences: Vec<_> = sentences.into_iter().collect();
    let mut texts: Vec<&str> = sentences.iter().map(|sentence| sentence.as_ref().trim()).collect();
    texts.retain(|text| !text.is_empty());
    texts.join(" ")
}

/// Says what a client gets, without a period. `reply` is `None` if no reply arrives.
pub(crate) fn result(client: &str, op: &KVSOperation, reply: Option<&Outcome>) -> String {
    match reply {
        None if op.is_write() => format!("{client} gets no reply: {UNKNOWN}"),
        None => format!("{client} gets no reply"),
        Some(reply) => outcome(client, Some(op), reply),
    }
}

/// Says how a client's request has ended, without a period. `op` is `None` if the request is no longer known.
pub(crate) fn outcome(client: &str, op: Option<&KVSOperation>, outcome: &Outcome) -> String {
    // Some other operations get the same reply, such as the beginning of a transaction.
    let is_write = op.is_some_and(|op| op.written().is_some() || matches!(op, KVSOperation::Keyless(_)));
    match outcome {
        Outcome::Maybe | Outcome::MaybeClosed => format!("{client} gets a reply, but {UNKNOWN}"),
        Outcome::Ok(KVSResponse::PutOk) if is_write => format!("{client}'s write is confirmed"),
        Outcome::Ok(KVSResponse::DeleteOk) => format!("{client}'s delete is confirmed"),
        outcome => format!("{client} {}", messages::outcome(outcome)),
    }
}
