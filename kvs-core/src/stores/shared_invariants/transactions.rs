//! Invariants of [transactions](crate::transactions).
//!
//! - **atomic commit**: no transaction is committed at one key and rolled back at another.
//! - **one commit timestamp**: all writes of a transaction have one commit timestamp.
//! - **primary commits first**: a transaction is committed at its primary key before any other.
//! - **unique timestamps**: no two requests get the same timestamp.
//! - **committed writes stay** (when quiet): each key that a committed transaction wrote either has that write or is
//!   still locked by the transaction.
//! - **read locks** (if serializable): a transaction commits only if it has locked every key that it has read.
//! - **lock ownership**: a lock is only released by a commit or a rollback of the transaction that holds it.
//! - **rollbacks stay**: a key never forgets that a transaction was rolled back.
//!
//! The checks reconstruct each transaction from the commands that clients send and the replies that servers give. A
//! transaction is identified by its start timestamp. It first locks each key with a *prewrite*, and then commits them,
//! starting with its *primary key*, whose commit decides the outcome.

use alloc::sync::Arc;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::transaction::{
    Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Request, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated,
    violated_at,
};

use super::LogProtocol;
use crate::transactions::Isolation;
use crate::transactions::records::Records;

/// The progress of a transaction, reconstructed from the messages so far.
#[derive(Clone, Default)]
struct TransactionState {
    client: Option<NodeId>,
    primary: Option<Key>,
    /// The keys for which the client has sent a new value or a deletion.
    written: SortedSet<Key>,
    /// The keys whose lock a server has confirmed.
    locked: SortedSet<Key>,
    /// The keys whose commit a server has confirmed.
    committed: SortedSet<Key>,
    /// The keys whose lock may be gone, because some client has asked to commit this transaction there, to roll it
    /// back, or to treat it as expired.
    released: SortedSet<Key>,
    /// Whether the client has already sent the commit of the primary key. Only the first attempt is checked, not its
    /// retries.
    is_committing: bool,
    committed_at: Option<Timestamp>,
    is_rolled_back: bool,
}

#[derive(Clone)]
pub(super) struct TransactionInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// All transactions, by start timestamp.
    transactions: SortedMap<Timestamp, TransactionState>,
    /// The request that got each timestamp.
    timestamp_owners: SortedMap<Timestamp, RequestId>,
    /// Whether transactions also lock the keys that they have only read.
    is_serializable: bool,
    /// The operation that each client started last.
    last_operation: SortedMap<NodeId, KVSOperation>,
    /// The keys that each client has read in its open transaction.
    read_sets: SortedMap<NodeId, SortedSet<Key>>,
    /// Each server's [view number](LogProtocol::view) and records after its previous step.
    previous: PreviousStates<(u32, Records)>,
}

impl Invariant for TransactionInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                node,
                message: Message::Called(request),
            } => self.on_call(*node, &request.op),
            WorldEvent::ToOutside {
                node,
                message: Message::Returned(returned),
            } => self.on_return(*node, &returned.outcome),
            WorldEvent::Sent {
                from,
                message: Message::Request(request),
                ..
            }
            | WorldEvent::Lost {
                from,
                message: Message::Request(request),
                ..
            } => {
                if let KVSOperation::Transaction(TransactionOp::Command(command)) = &request.op {
                    return self.on_command(*from, command);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, _server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        let KVSOperation::Transaction(op) = &request.op else {
            return Ok(());
        };
        let KVSResponse::Transaction(reply) = &response.result else {
            return Ok(());
        };

        match (op, reply) {
            (_, TransactionReply::Timestamp(timestamp)) => {
                let first = *self.timestamp_owners.entry(*timestamp).or_insert(request.id);
                check(first == request.id, "unique timestamps", || {
                    format!("{first} and {} got the timestamp {timestamp}", request.id)
                })?;
            }
            (TransactionOp::Command(command), TransactionReply::Prewritten) => {
                self.transactions
                    .entry(command.start)
                    .or_default()
                    .locked
                    .insert(command.key.clone());
            }
            (TransactionOp::Command(command), TransactionReply::Committed(at)) => {
                let transaction = self.transactions.entry(command.start).or_default();
                transaction.record_commit(command, *at)?;
                return transaction.check_atomicity(command.start);
            }
            (TransactionOp::Command(command), TransactionReply::RolledBack) => {
                let transaction = self.transactions.entry(command.start).or_default();
                // `RolledBack` only proves a rollback at a key that the transaction wrote. A key that was only read
                // keeps no record of a commit, so it also gives this answer to a repeated commit.
                if transaction.written.contains(&command.key) {
                    transaction.is_rolled_back = true;
                }
                return transaction.check_atomicity(command.start);
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(records) = server.storage().machine::<Records>() else {
            return Ok(());
        };
        let view = self.protocol.view(server);
        // Skip steps that change nothing. Comparing is cheap then, because the saved clone shares the server's entries.
        if self
            .previous
            .get(step.node)
            .is_some_and(|(old_view, old)| *old_view == view && old == records)
        {
            return Ok(());
        }
        let Some((old_view, before)) = self.previous.replace(step, (view, records.clone())) else {
            return Ok(());
        };
        // A view change may take a backup back to an older state.
        if old_view != view {
            return Ok(());
        }

        self.check_records(&before, records)
    }

    /// Checks that no write of a committed transaction is missing.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        for (start, transaction) in self
            .transactions
            .iter()
            .filter(|(_, transaction)| transaction.committed_at.is_some())
        {
            let is_kept = |key: &Key| {
                let servers = cluster.node_ids().filter_map(|node| cluster.server(node));
                let mut records = servers.filter_map(|server| server.storage().machine::<Records>()?.get(key));
                records.any(|record| record.is_committed_or_locked_by(*start))
            };
            if let Some(key) = transaction.written.iter().find(|key| !is_kept(key)) {
                let what = format!("transaction {start} is committed, but its write of {key} is missing");
                return violated_at("committed writes stay", NodeId(0), what);
            }
        }
        Ok(())
    }
}

impl TransactionState {
    /// Records that a server has confirmed the commit of a key. Checks that the transaction has only one commit
    /// timestamp, and that its primary key was committed first.
    fn record_commit(&mut self, command: &ShardCommand, at: Timestamp) -> InvariantResult {
        let ShardCommand { key, start, .. } = command;
        if let Some(other) = self.committed_at
            && other != at
        {
            return violated(
                "one commit timestamp",
                format!("transaction {start} is committed at {other} and at {at}"),
            );
        }
        self.committed_at = Some(at);
        self.committed.insert(key.clone());

        let is_primary_committed = self
            .primary
            .as_ref()
            .is_none_or(|primary| self.committed.contains(primary));
        check(is_primary_committed, "primary commits first", || {
            format!("transaction {start} is committed at {key}, but not yet at its primary key")
        })
    }

    fn check_atomicity(&self, start: Timestamp) -> InvariantResult {
        check(
            !self.is_rolled_back || self.committed_at.is_none(),
            "atomic commit",
            || format!("transaction {start} is committed at one key and rolled back at another"),
        )
    }
}

impl TransactionInvariants {
    pub(super) fn new(protocol: Arc<dyn LogProtocol>, isolation: Isolation) -> Self {
        Self {
            protocol,
            transactions: SortedMap::new(),
            timestamp_owners: SortedMap::new(),
            is_serializable: isolation == Isolation::Serializable,
            last_operation: SortedMap::new(),
            read_sets: SortedMap::new(),
            previous: PreviousStates::default(),
        }
    }

    /// Records the operation that a client starts. `Begin` opens an empty read set.
    fn on_call(&mut self, client: NodeId, op: &KVSOperation) {
        if *op == KVSOperation::Transaction(TransactionOp::Begin) {
            // Keep any earlier reads: a second `Begin` is refused, and the open transaction continues.
            self.read_sets.entry(client).or_default();
        }
        self.last_operation.insert(client, op.clone());
    }

    /// Updates a client's read set when its operation ends.
    fn on_return(&mut self, client: NodeId, outcome: &Outcome) {
        match self.last_operation.get(&client) {
            Some(KVSOperation::Get(key)) if outcome.is_success() => {
                if let Some(keys) = self.read_sets.get_mut(&client) {
                    keys.insert(key.clone());
                }
            }
            Some(KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort)) => {
                self.read_sets.remove(&client);
            }
            _ => {}
        }
    }

    /// Checks that a lock only disappears if its transaction was committed or rolled back, and that no key forgets a
    /// rollback.
    fn check_records(&self, before: &Records, after: &Records) -> InvariantResult {
        for (key, old) in before.iter() {
            // A key without a record has moved to another shard.
            let Some(new) = after.get(key) else { continue };
            if let Some(lock) = old.lock.as_ref().filter(|lock| new.lock.as_ref() != Some(lock)) {
                let is_released = self
                    .transactions
                    .get(&lock.start)
                    .is_some_and(|transaction| transaction.released.contains(key));
                check(is_released, "lock ownership", || {
                    format!(
                        "transaction {} has lost its lock of {key}, without a commit or a rollback",
                        lock.start
                    )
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

    /// Records a command that a client sends. When a serializable transaction commits, checks that it has locked all
    /// keys that it has read.
    fn on_command(&mut self, client: NodeId, command: &ShardCommand) -> InvariantResult {
        let transaction = self.transactions.entry(command.start).or_default();
        if matches!(
            command.action,
            ShardAction::Commit { .. } | ShardAction::RollBack | ShardAction::Decide { has_expired: true }
        ) {
            transaction.released.insert(command.key.clone());
        }

        match &command.action {
            ShardAction::Prewrite { primary, change } => {
                transaction.client = Some(client);
                transaction.primary = Some(primary.clone());
                if *change != Mutation::None {
                    transaction.written.insert(command.key.clone());
                }
            }
            ShardAction::Commit { .. } if self.is_serializable && !transaction.is_committing => {
                let commits_own_primary =
                    transaction.client == Some(client) && transaction.primary.as_ref() == Some(&command.key);
                if !commits_own_primary {
                    return Ok(());
                }
                transaction.is_committing = true;
                let mut read = self.read_sets.get(&client).into_iter().flatten();
                if let Some(key) = read.find(|key| !transaction.locked.contains(*key)) {
                    return violated(
                        "read locks",
                        format!(
                            "transaction {} commits, and has not locked {key}, which it has read",
                            command.start
                        ),
                    );
                }
            }
            _ => {}
        }
        Ok(())
    }
}
