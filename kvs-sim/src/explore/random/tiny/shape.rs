//! Decides which states are alike.
//!
//! The *shape* of a state says who leads, and which entries or values each server has. It leaves out the names of the
//! servers, and keeps only the order of terms and of requests.

use alloc::rc::Rc;
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, KVSResponse, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, FieldValue, LogEntry, Term};
use xxhash_rust::xxh64::xxh64;

use crate::{Operation, Runner};

/// A fact about a server, or about the clients.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fact {
    /// The server leads this term.
    Leads(Option<Term>),
    /// Begins a stretch of the log whose entries have one term, and are all committed or all not.
    Entries { are_committed: bool },
    /// The term of such entries, or one in a field, such as a promise.
    Term(Term),
    /// A field names a server, as a vote does.
    NamesServer,
    /// A request or its value, by its index in the history.
    Request(Option<usize>),
}

/// The facts of each server, and then those of the clients.
#[derive(Clone)]
pub(super) struct Outline {
    rows: Vec<Rc<[Fact]>>,
    has_logs: bool,
}

impl Outline {
    pub(super) fn new(runner: &Runner) -> Self {
        let config = runner.config();
        let mut rows: Vec<Rc<[Fact]>> = config.server_ids().map(|node| facts_of_server(node, runner).into()).collect();
        rows.push(facts_of_clients(runner.history().operations()).into());
        Self { rows, has_logs: config.server_ids().any(|node| runner.world().node(node).status().log.is_some()) }
    }

    pub(super) fn has_logs(&self) -> bool {
        self.has_logs
    }

    /// Looks at a node that has taken a step. Returns whether a fact has changed.
    pub(super) fn update(&mut self, node: NodeId, runner: &Runner) -> bool {
        let (row, facts) = if runner.config().is_server(node) {
            (node.index(), facts_of_server(node, runner))
        } else if self.has_logs {
            // The logs already say what is committed.
            return false;
        } else {
            (self.rows.len() - 1, facts_of_clients(runner.history().operations()))
        };
        let has_changed = *self.rows[row] != *facts;
        if has_changed {
            self.rows[row] = facts.into();
        }
        has_changed
    }

    /// Returns a hash of the shape.
    pub(super) fn shape(&self) -> u64 {
        let (mut terms, mut requests, mut last_led) = (Vec::new(), Vec::new(), None);
        for fact in self.rows.iter().flat_map(|row| row.iter()) {
            match *fact {
                Fact::Leads(term) => last_led = last_led.max(term),
                Fact::Term(term) if !terms.contains(&term) => terms.push(term),
                Fact::Request(Some(request)) if !requests.contains(&request) => requests.push(request),
                _ => {}
            }
        }
        let mut shape = 0_u64;
        for row in &self.rows {
            let mut hash = 0;
            for fact in row.iter() {
                let bytes = match *fact {
                    Fact::Leads(term) => [0, u8::from(term == last_led)],
                    Fact::Entries { are_committed } => [1, u8::from(are_committed)],
                    Fact::Term(term) => [2, rank(&term, &terms)],
                    Fact::NamesServer => [3, 0],
                    Fact::Request(None) => [4, 0],
                    Fact::Request(Some(request)) => [5, rank(&request, &requests)],
                };
                hash = xxh64(&bytes, hash);
            }
            // A sum doesn't depend on the order of the servers.
            shape = shape.wrapping_add(hash);
        }
        shape
    }
}

fn rank<T: Ord>(item: &T, all: &[T]) -> u8 {
    u8::try_from(all.iter().filter(|other| *other < item).count()).unwrap_or(u8::MAX)
}

fn facts_of_server(node: NodeId, runner: &Runner) -> Vec<Fact> {
    let Some(server) = runner.world().node(node).as_server() else { return Vec::new() };
    let (mut status, operations) = (server.status(), runner.history().operations());
    let mut facts = Vec::new();
    if status.leads {
        facts.push(Fact::Leads(status.term));
    }
    let Some(log) = status.log.take() else {
        let key = operations.iter().find_map(|operation| operation.op().key());
        facts.push(Fact::Request(key.and_then(|key| write_of(&server.storage().read(key), operations))));
        return facts;
    };
    add_log(&mut facts, log, operations);
    for field in status.into_fields() {
        match field.value {
            Some(FieldValue::Term(term)) => facts.push(Fact::Term(term)),
            Some(FieldValue::Server(_)) => facts.push(Fact::NamesServer),
            _ => {}
        }
    }
    facts
}

fn add_log(facts: &mut Vec<Fact>, log: impl Iterator<Item = LogEntry>, operations: &[Operation]) {
    let mut stretch = None;
    for entry in log {
        let are_committed = entry.state >= EntryState::Chosen;
        if stretch == Some((entry.term, are_committed)) {
            continue;
        }
        stretch = Some((entry.term, are_committed));
        facts.push(Fact::Entries { are_committed });
        facts.extend(entry.term.map(Fact::Term));
        if !entry.term.is_some_and(Term::identifies_entries) {
            facts.push(Fact::Request(operations.iter().position(|operation| entry.has(operation.id))));
        }
    }
}

/// Returns the last write that was confirmed, the one that was last read, and the last one that is pending.
fn facts_of_clients(operations: &[Operation]) -> Vec<Fact> {
    let (mut confirmed, mut read, mut pending) = (None, None, None);
    for (index, operation) in operations.iter().enumerate() {
        let is_write = operation.op().is_write();
        match operation.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(_)) if is_write => confirmed = Some(index),
            Some(Outcome::Ok(response)) => read = write_of(response, operations),
            None if is_write => pending = Some(index),
            _ => {}
        }
    }
    [confirmed, read, pending].map(Fact::Request).into()
}

/// Returns the index of the put whose value a read has found.
fn write_of(response: &KVSResponse, operations: &[Operation]) -> Option<usize> {
    let found = response.values()?.first()?;
    operations.iter().position(|operation| matches!(operation.op(), KVSOperation::Put(_, value) if value == found))
}
