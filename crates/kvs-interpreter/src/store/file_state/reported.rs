//! What the interpreted `status`, `waits` and `values` methods of a standalone file report about a server.
//!
//! Their results reach compiled code as bytes, which are decoded into the types here, and then converted to those of
//! the simulator. The encoding has no names, so fields and variants must be in the same order as in `library/file.rs`.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{self, KVSOperation, Key, RequestId};
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, FieldValue, LogEntry, Need, ServerRole, Term, Wait};
use kvs_process::time::Span;
use serde::Deserialize;

use crate::error::TrapResult;
use crate::store::hooks::{TEXT_MAX, intern};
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
    pub(super) is_voter: bool,
    pub(super) votes: Option<(u32, u32)>,
    pub(super) timer: Option<(String, Span)>,
    pub(super) waiting: u32,
    pub(super) tombstones: Vec<Key>,
    pub(super) trade_off: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct ReportedWait {
    goal: String,
    needed: u32,
    /// What the server needs, if it isn't answers.
    what: Option<String>,
    among: Vec<NodeId>,
    noun: String,
    label: String,
    answered: Vec<NodeId>,
    /// `None` stands for all requests.
    blocked: Option<Vec<RequestId>>,
    reason: String,
}

impl ReportedWait {
    pub(super) fn into_wait(self) -> TrapResult<Wait> {
        let wait = Wait {
            goal: shortened(&self.goal, TEXT_MAX),
            need: match self.what {
                Some(what) => Need::Other(shortened(&what, TEXT_MAX)),
                None => Need::Answers(self.needed as usize),
            },
            key: None,
            among: self.among,
            noun: intern(&self.noun)?,
            label: shortened(&self.label, TEXT_MAX),
            is_no_op: false,
            answered: Vec::new(),
            blocked: self.blocked.map_or(Blocked::All, Blocked::Requests),
            reason: intern(&self.reason)?,
            previous: None,
        };
        Ok(wait.answered_by(self.answered))
    }
}

#[derive(Deserialize)]
enum ReportedCommand {
    Nothing,
    Request(RequestId, KVSOperation),
    Custom(String),
}

#[derive(Deserialize)]
pub(super) struct ReportedLogEntry {
    index: u64,
    command: ReportedCommand,
    term: Option<Term>,
}

impl From<ReportedLogEntry> for LogEntry {
    fn from(ReportedLogEntry { index, command, term }: ReportedLogEntry) -> Self {
        let entry = match command {
            ReportedCommand::Nothing => Self::no_op(),
            ReportedCommand::Request(id, op) => Self::of(id, op),
            ReportedCommand::Custom(text) => Self::custom(&format_args!("{text}")),
        };
        Self { index, term, ..entry }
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
