//! Invariants of transactions.
//!
//! - **atomic commit**: no transaction is committed at one key and rolled back at another.
//! - **one commit timestamp**: all writes of a transaction have one commit timestamp.
//! - **primary commits first**: a transaction is committed at its primary key before any other.
//! - **unique timestamps**: no two requests get the same timestamp.
//! - **committed writes stay** (when quiet): a committed transaction has its write, or still its lock, on each key that
//!   it wrote.
//! - **read locks** (if serializable): a transaction commits only if it has locked every key that it has read.
//! - **lock ownership**: a lock ends only by a command that commits or rolls back its own transaction.
//! - **rollbacks stay**: a key never forgets that a transaction was rolled back.
//!
//! They follow from what servers answer and store. A client tells the other keys of a transaction only what the primary
//! key has answered.

use alloc::sync::Arc;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::transaction::{
    Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Request, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};

use crate::stores::shared_invariants::LogProtocol;
use crate::stores::transactions::Isolation;
use crate::stores::transactions::records::Records;

#[derive(Clone, Default)]
struct TransactionState {
    client: Option<NodeId>,
    primary: Option<Key>,
    /// The keys that it was to step.
    written: SortedSet<Key>,
    locked: SortedSet<Key>,
    /// The keys of which a server has said that it is committed there.
    committed: SortedSet<Key>,
    /// The keys for which a client has sent a command that may end its lock.
    released: SortedSet<Key>,
    /// Whether its client has begun to commit it. Later messages are copies.
    is_committing: bool,
    at: Option<Timestamp>,
    is_rolled_back: bool,
}

#[derive(Clone)]
pub(in crate::stores) struct TransactionInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// By start timestamp.
    transactions: SortedMap<Timestamp, TransactionState>,
    /// The request that got each timestamp.
    given: SortedMap<Timestamp, RequestId>,
    /// Whether transactions also lock the keys that they have only read.
    is_serializable: bool,
    /// The last operation of each client, and the keys that it has read in the transaction that it has begun.
    called: SortedMap<NodeId, KVSOperation>,
    read: SortedMap<NodeId, SortedSet<Key>>,
    /// The keys of each server. With a primary and backups, also the view of this state: in a new view, a backup
    /// returns to an older state if the next primary doesn't know its last operations.
    past: PreviousStates<(u32, Records)>,
}

impl Invariant for TransactionInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Told { node, message: Message::Called(request) } => {
                if request.op == KVSOperation::Transaction(TransactionOp::Begin) {
                    // A second begin is refused, and the transaction continues.
                    self.read.entry(*node).or_default();
                }
                self.called.insert(*node, request.op.clone());
            }
            WorldEvent::Told { node, message: Message::Returned(returned) } => match self.called.get(node) {
                Some(KVSOperation::Get(key)) if returned.outcome.is_success() => {
                    if let Some(keys) = self.read.get_mut(node) {
                        keys.insert(key.clone());
                    }
                }
                Some(KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort)) => {
                    self.read.remove(node);
                }
                _ => {}
            },
            WorldEvent::Sent { from, message: Message::Request(request), .. }
            | WorldEvent::Lost { from, message: Message::Request(request), .. } => {
                if let KVSOperation::Transaction(TransactionOp::Command(command)) = &request.op {
                    return self.sent(*from, command);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, _server: NodeId, request: &Request, response: &Arc<Response>) -> Checked {
        let (KVSOperation::Transaction(op), KVSResponse::Transaction(answer)) = (&request.op, &response.result) else {
            return Ok(());
        };
        match (op, answer) {
            (_, TransactionReply::Timestamp(timestamp)) => {
                let first = *self.given.entry(*timestamp).or_insert(request.id);
                check(first == request.id, "unique timestamps", || {
                    format!("{first} and {} got the timestamp {timestamp}", request.id)
                })?;
            }
            (TransactionOp::Command(command), TransactionReply::Prewritten) => {
                self.transactions.entry(command.start).or_default().locked.insert(command.key.clone());
            }
            (TransactionOp::Command(command), TransactionReply::Committed(at)) => {
                let known = self.transactions.entry(command.start).or_default();
                if let Some(other) = known.at.filter(|other| other != at) {
                    return violated(
                        "one commit timestamp",
                        format!("transaction {} is committed at {other} and at {at}", command.start),
                    );
                }
                known.at = Some(*at);
                known.committed.insert(command.key.clone());
                check(
                    known.primary.as_ref().is_none_or(|primary| known.committed.contains(primary)),
                    "primary commits first",
                    || {
                        format!(
                            "transaction {} is committed at {}, but not yet at its primary key",
                            command.start, command.key
                        )
                    },
                )?;
                return known.check(command.start);
            }
            // A key that was only read keeps no trace of the transaction.
            (TransactionOp::Command(command), TransactionReply::RolledBack) => {
                let known = self.transactions.entry(command.start).or_default();
                known.is_rolled_back |= known.written.contains(&command.key);
                return known.check(command.start);
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that locks end only by their own transactions, and that rollbacks are kept.
    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(records) = server.storage().machine::<Records>() else { return Ok(()) };
        let view = self.protocol.view(server);
        // This comparison is quick if nothing has changed, because then both share their entries.
        if self.past.get(step.node).is_some_and(|before| before.0 == view && before.1 == *records) {
            return Ok(());
        }
        let before = self.past.replace(step, (view, records.clone()));
        let Some((_, before)) = before.filter(|before| before.0 == view) else { return Ok(()) };
        // A key without a record has moved to another shard.
        for (key, old, new) in before.iter().filter_map(|(key, old)| Some((key, old, records.get(key)?))) {
            if let Some(lock) = old.lock.as_ref().filter(|lock| new.lock.as_ref() != Some(lock)) {
                let is_released = self.transactions.get(&lock.start).is_some_and(|known| known.released.contains(key));
                check(is_released, "lock ownership", || {
                    format!("transaction {} has lost its lock of {key}, without a commit or a rollback", lock.start)
                })?;
            }
            if let Some(start) = old.rollbacks.iter().find(|start| !new.rollbacks.contains(*start)) {
                return violated(
                    "rollbacks stay",
                    format!("{key} has forgotten that transaction {start} was rolled back"),
                );
            }
        }
        Ok(())
    }

    /// Checks that no write of a committed transaction is missing.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        for (start, known) in self.transactions.iter().filter(|(_, known)| known.at.is_some()) {
            let is_kept = |key: &Key| {
                let servers = cluster.node_ids().filter_map(|node| cluster.server(node));
                let mut records = servers.filter_map(|server| server.storage().machine::<Records>()?.get(key));
                records.any(|record| record.has(*start))
            };
            if let Some(key) = known.written.iter().find(|key| !is_kept(key)) {
                let what = format!("transaction {start} is committed, but its write of {key} is missing");
                return violated_at("committed writes stay", NodeId(0), what);
            }
        }
        Ok(())
    }
}

impl TransactionState {
    fn check(&self, start: Timestamp) -> Checked {
        check(!self.is_rolled_back || self.at.is_none(), "atomic commit", || {
            format!("transaction {start} is committed at one key and rolled back at another")
        })
    }
}

impl TransactionInvariants {
    pub(in crate::stores) fn new(protocol: Arc<dyn LogProtocol>, isolation: Isolation) -> Self {
        Self {
            protocol,
            transactions: SortedMap::new(),
            given: SortedMap::new(),
            is_serializable: isolation == Isolation::Serializable,
            called: SortedMap::new(),
            read: SortedMap::new(),
            past: PreviousStates::default(),
        }
    }

    /// A client sends a command. Checks that it has locked what it has read.
    fn sent(&mut self, client: NodeId, command: &ShardCommand) -> Checked {
        let known = self.transactions.entry(command.start).or_default();
        if matches!(
            command.action,
            ShardAction::Commit { .. } | ShardAction::RollBack | ShardAction::Decide { has_expired: true }
        ) {
            known.released.insert(command.key.clone());
        }
        match &command.action {
            ShardAction::Prewrite { primary, change } => {
                known.client = Some(client);
                known.primary = Some(primary.clone());
                if *change != Mutation::None {
                    known.written.insert(command.key.clone());
                }
            }
            ShardAction::Commit { .. }
                if self.is_serializable
                    && !known.is_committing
                    && known.client == Some(client)
                    && known.primary.as_ref() == Some(&command.key) =>
            {
                known.is_committing = true;
                let read = self.read.get(&client).into_iter().flatten();
                if let Some(key) = read.into_iter().find(|key| !known.locked.contains(*key)) {
                    return violated(
                        "read locks",
                        format!("transaction {} commits, and has not locked {key}, which it has read", command.start),
                    );
                }
            }
            _ => {}
        }
        Ok(())
    }
}
