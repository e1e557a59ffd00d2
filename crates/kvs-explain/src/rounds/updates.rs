//! Lists the parts of servers that change in an episode, so that the stage can highlight them.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry};

use crate::events::{Change, EventLog, LogVerb, When};

/// A change of one part of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// The step that makes the change.
    pub when: When,
    /// The server.
    pub server: NodeId,
    /// The part that changes.
    pub cell: Cell,
    /// How it changes.
    pub kind: UpdateKind,
}

/// The ways in which an [`Update`] can change a [`Cell`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateKind {
    /// An entry is added to the log.
    Append,
    /// The server removes an entry from its log, because it conflicts with the leader's.
    Truncate,
    /// Anything else, such as a new value, or an entry that is now committed.
    Modify,
}

impl UpdateKind {
    fn of(change: &Change) -> Self {
        let Change::Log(change) = change else {
            return Self::Modify;
        };
        match change.verb {
            LogVerb::Store => Self::Append,
            LogVerb::Drop => Self::Truncate,
            LogVerb::Commit | LogVerb::Execute | LogVerb::Lose => Self::Modify,
        }
    }
}

/// A part of a server's state that its card shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell {
    /// The term, the view or the ballot.
    Term,
    /// The entry of the log with this index.
    Entry(u64),
    /// The value of this key.
    Key(String),
    /// The [field](kvs_process::status::Field) with this name.
    Field(String),
}

pub(super) fn all(log: &EventLog) -> Vec<Update> {
    let mut updates = Vec::new();
    for step in &log.steps {
        for change in &step.changes {
            updates.extend(cells_of(change).into_iter().map(|cell| Update {
                when: When::of(step),
                server: step.node,
                cell,
                kind: UpdateKind::of(change),
            }));
        }
    }
    updates
}

fn cells_of(change: &Change) -> Vec<Cell> {
    match change {
        Change::Role(_, Some(_)) | Change::LaterTerm(_) | Change::EarlierTerm(_) => vec![Cell::Term],
        Change::Log(change) => change.entries.iter().flat_map(cells_of_entry).collect(),
        Change::Value(item) => vec![Cell::Key(item.name().into())],
        Change::TombstoneAdded(key) | Change::TombstoneDropped(key) => vec![Cell::Key(key.to_string())],
        Change::Field(item) => vec![Cell::Field(item.name().into())],
        Change::Elected(..) | Change::SteppedDown | Change::Role(_, None) | Change::Compacted(_) => Vec::new(),
    }
}

/// The values of a server with a log aren't compared, so this takes them from the entries that it executes.
fn cells_of_entry(entry: &LogEntry) -> Vec<Cell> {
    let mut cells = vec![Cell::Entry(entry.index)];
    if entry.state == EntryState::Applied {
        let requests = entry.command.iter().flat_map(LogCommand::requests);
        let keys = requests.filter_map(|request| request.op.written());
        cells.extend(keys.map(|key| Cell::Key(key.to_string())));
    }
    cells
}
