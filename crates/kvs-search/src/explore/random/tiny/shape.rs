//! Reduces the state of a cluster to its *shape*, a hash that similar states share.
//!
//! The shape is computed from a few [facts](StateFact): who leads, and which log entries or values each server has. It
//! ignores the identity of servers, and keeps only the relative order of terms and of requests. For example, logs with
//! the terms 1, 3 and with the terms 2, 7 can have the same shape.

use alloc::rc::Rc;
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, KVSResponse, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, FieldValue, LogEntry, Term};
use kvs_sim::{Operation, Runner};
use xxhash_rust::xxh64::xxh64;

/// One item in the simplified description of a server's state, or of what the clients have seen. These items are hashed
/// to recognize similar states.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StateFact {
    /// The server leads this term.
    Leads(Option<Term>),
    /// The start of a series of log entries with the same term and the same commit state.
    Entries { are_committed: bool },
    /// The term of the preceding `Entries`, or a term in the server's status, such as a promised ballot.
    Term(Term),
    /// A field of the server's status names a server, as a vote does.
    NamesServer,
    /// The history index of the request behind a log entry, a value or a reply. `None` if there is no such request.
    Request(Option<usize>),
}

/// A simplified description of the current state of all nodes, such as who leads and what is in each log. It is used to
/// recognize similar states.
#[derive(Clone)]
pub(super) struct ClusterFacts {
    /// One row for each server, and a last row for all clients together. Copies of a run share unchanged rows.
    rows: Vec<Rc<[StateFact]>>,
    has_logs: bool,
}

impl ClusterFacts {
    pub(super) fn new(runner: &Runner) -> Self {
        let config = runner.config();
        let mut rows: Vec<Rc<[StateFact]>> = config
            .server_ids()
            .map(|node| server_facts(node, runner).into())
            .collect();
        rows.push(client_facts(runner.history().operations()).into());
        let has_logs = config
            .server_ids()
            .any(|node| runner.world().node(node).status().log.is_some());
        Self { rows, has_logs }
    }

    /// Whether servers report a replicated log in their status.
    pub(super) fn has_logs(&self) -> bool {
        self.has_logs
    }

    /// Recomputes the facts of a node that has taken a step. Returns whether they have changed.
    pub(super) fn update(&mut self, node: NodeId, runner: &Runner) -> bool {
        let (row, facts) = if runner.config().is_server(node) {
            (node.index(), server_facts(node, runner))
        } else if self.has_logs {
            // Ignore the steps of clients if the store has logs, because the logs already show what is committed.
            return false;
        } else {
            (self.rows.len() - 1, client_facts(runner.history().operations()))
        };

        let has_changed = *self.rows[row] != *facts;
        if has_changed {
            self.rows[row] = facts.into();
        }
        has_changed
    }

    /// Returns the cluster's *shape*: a hash that similar states share. It ignores which server is which, and only
    /// depends on the relative order of terms and of requests.
    pub(super) fn shape(&self) -> u64 {
        let mut terms = Vec::new();
        let mut requests = Vec::new();
        let mut latest_leader_term = None;
        for fact in self.rows.iter().flat_map(|row| row.iter()) {
            match *fact {
                StateFact::Leads(term) => latest_leader_term = latest_leader_term.max(term),
                StateFact::Term(term) if !terms.contains(&term) => terms.push(term),
                StateFact::Request(Some(request)) if !requests.contains(&request) => requests.push(request),
                _ => {}
            }
        }

        let mut shape = 0_u64;
        for row in &self.rows {
            let mut hash = 0;
            for fact in row.iter() {
                // Each fact is encoded as a tag and a value. Terms and requests are replaced by their positions in
                // sorted order, so that only their relative order matters.
                let bytes = match *fact {
                    StateFact::Leads(term) => [0, u8::from(term == latest_leader_term)],
                    StateFact::Entries { are_committed } => [1, u8::from(are_committed)],
                    StateFact::Term(term) => [2, rank(&term, &terms)],
                    StateFact::NamesServer => [3, 0],
                    StateFact::Request(None) => [4, 0],
                    StateFact::Request(Some(request)) => [5, rank(&request, &requests)],
                };
                hash = xxh64(&bytes, hash);
            }
            // Add up the rows' hashes, so that the result doesn't depend on the order of the servers.
            shape = shape.wrapping_add(hash);
        }
        shape
    }
}

/// Returns the position that `item` would have if `all` were sorted.
fn rank<T: Ord>(item: &T, all: &[T]) -> u8 {
    u8::try_from(all.iter().filter(|other| *other < item).count()).unwrap_or(u8::MAX)
}

fn server_facts(node: NodeId, runner: &Runner) -> Vec<StateFact> {
    let Some(server) = runner.world().node(node).as_server() else {
        return Vec::new();
    };
    let mut status = server.status();
    let operations = runner.history().operations();

    let mut facts = Vec::new();
    if status.leads {
        facts.push(StateFact::Leads(status.term));
    }
    let Some(log) = status.log.take() else {
        // Without a log, describe the server by its value for the first key that the run has used.
        let key = operations.iter().find_map(|operation| operation.op().key());
        let write = key.and_then(|key| observed_write(&server.storage().read(key), operations));
        facts.push(StateFact::Request(write));
        return facts;
    };

    add_log_facts(&mut facts, log, operations);
    for field in status.into_fields() {
        match field.value {
            Some(FieldValue::Term(term)) => facts.push(StateFact::Term(term)),
            Some(FieldValue::Server(_)) => facts.push(StateFact::NamesServer),
            _ => {}
        }
    }
    facts
}

/// Describes a log. Consecutive entries with the same term and the same commit state count as one.
fn add_log_facts(facts: &mut Vec<StateFact>, log: impl Iterator<Item = LogEntry>, operations: &[Operation]) {
    let mut previous = None;
    for entry in log {
        let are_committed = entry.state >= EntryState::Chosen;
        if previous == Some((entry.term, are_committed)) {
            continue;
        }
        previous = Some((entry.term, are_committed));

        facts.push(StateFact::Entries { are_committed });
        if let Some(term) = entry.term {
            facts.push(StateFact::Term(term));
        }
        // A Raft term identifies an entry, but a Paxos ballot doesn't. If the term isn't enough, also record the
        // entry's request, to tell entries apart.
        if !entry.term.is_some_and(Term::identifies_entries) {
            facts.push(StateFact::Request(
                operations.iter().position(|operation| entry.has(operation.id)),
            ));
        }
    }
}

/// Summarizes what clients have seen as three facts: the latest confirmed write, the write that the latest read
/// returned, and the latest pending write.
fn client_facts(operations: &[Operation]) -> Vec<StateFact> {
    let mut confirmed = None;
    let mut read = None;
    let mut pending = None;
    for (index, operation) in operations.iter().enumerate() {
        let is_write = operation.op().is_write();
        match operation.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(_)) if is_write => confirmed = Some(index),
            Some(Outcome::Ok(response)) => read = observed_write(response, operations),
            None if is_write => pending = Some(index),
            _ => {}
        }
    }
    vec![
        StateFact::Request(confirmed),
        StateFact::Request(read),
        StateFact::Request(pending),
    ]
}

/// Returns the index of the put whose value a read has found.
fn observed_write(response: &KVSResponse, operations: &[Operation]) -> Option<usize> {
    let found = response.values()?.first()?;
    operations
        .iter()
        .position(|operation| matches!(operation.op(), KVSOperation::Put(_, value) if value == found))
}
