//! What the interpreted `status` and `values` methods of a standalone file report about a server.
//!
//! Their results reach compiled code as bytes, which are decoded into the types here, and then converted to those of
//! the simulator. The encoding has no names, so fields and variants must be in the same order as in `library/file.rs`.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{self, KVSOperation, Key, RequestId};
use kvs_process::process::NodeId;
use kvs_process::status::{FieldValue, LogEntry, ServerRole, Term};
use kvs_process::time::Span;
use serde::Deserialize;

use super::TEXT_MAX;
use crate::view::shortened;

/// The parts of a [`ServerStatus`](kvs_process::status::ServerStatus) other than its log entries and its fields.
#[derive(Default, Deserialize)]
pub(super) struct StatusHead {
    pub(super) role: Option<ServerRole>,
    pub(super) leads: bool,
    pub(super) term: Option<Term>,
    /// The number of log entries that a snapshot has replaced.
    pub(super) snapshot: u64,
    pub(super) applied: u64,
    pub(super) may_diverge: bool,
    pub(super) votes: Option<(u32, u32)>,
    pub(super) timer: Option<(String, Span)>,
    pub(super) waiting: u32,
}

#[derive(Deserialize)]
enum ReportedCommand {
    Nothing,
    Request(RequestId, KVSOperation),
    Custom(String),
}

#[derive(Deserialize)]
pub(super) struct ReportedLogEntry {
    command: ReportedCommand,
    term: Option<Term>,
}

impl From<ReportedLogEntry> for LogEntry {
    fn from(ReportedLogEntry { command, term }: ReportedLogEntry) -> Self {
        let entry = match command {
            ReportedCommand::Nothing => Self::no_op(),
            ReportedCommand::Request(id, op) => Self::of(id, op),
            ReportedCommand::Custom(text) => Self::custom(&format_args!("{text}")),
        };
        Self { term, ..entry }
    }
}

#[derive(Deserialize)]
pub(super) enum ReportedFieldValue {
    Text(String),
    Server(NodeId),
    Term(Term),
    Entry(ReportedLogEntry),
}

impl From<ReportedFieldValue> for FieldValue {
    fn from(value: ReportedFieldValue) -> Self {
        match value {
            ReportedFieldValue::Text(text) => Self::Text(shortened(&text, TEXT_MAX)),
            ReportedFieldValue::Server(server) => Self::Server(server),
            ReportedFieldValue::Term(term) => Self::Term(term),
            ReportedFieldValue::Entry(entry) => Self::Entry(entry.into()),
        }
    }
}

#[derive(Deserialize)]
pub(super) enum ReportedValues {
    Hidden,
    Pairs(Vec<(Key, model::Value)>),
    Siblings(Vec<(Key, model::Value)>),
}
