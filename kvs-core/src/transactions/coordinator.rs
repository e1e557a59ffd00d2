//! The client's half of the transaction protocol.
//!
//! A transaction reads as of its start timestamp, and keeps its writes to itself. To commit, the client locks each key
//! that the transaction writes, asks for the commit timestamp, and then commits the first key, the primary: this is the
//! moment at which the transaction happens. The other keys follow. The client has one command under way at a time.
//!
//! A client that meets a lock asks at the lock's primary key what became of the transaction, and then commits or rolls
//! back the key itself. So a dead client's transaction is finished by others. While a client holds locks, it waits for
//! no other transaction, so there is no deadlock.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::transaction::{
    Lock, Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{KVSOperation, KVSResponse, KVStoreError, Key, Outcome, RequestId, Version};
use kvs_process::process::NodeId;
use kvs_process::time::Instant;
use serde::Serialize;

use super::{Isolation, TimestampSource, TransactionOptions};

/// What a client does next.
pub(super) enum NextAction {
    /// Send a request to a server.
    Send(TransactionOp),
    /// Tell the user the outcome of an operation.
    Report(RequestId, Outcome),
    /// Begin the user's next operation.
    Idle,
}

/// Runs one client's transactions. It does no I/O itself, but returns a [`NextAction`] for each event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Coordinator {
    #[serde(skip)]
    options: TransactionOptions,
    #[serde(skip)]
    timestamp_server: NodeId,
    /// The user's operation in progress.
    op: Option<(RequestId, KVSOperation)>,
    /// The transaction in progress.
    open: Option<OpenTransaction>,
    /// The most recent lock of another transaction that has blocked this client.
    met: Option<BlockingLock>,
    /// The commits or rollbacks that are still to be sent after the user has been told a transaction's outcome.
    rest: VecDeque<ShardCommand>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct OpenTransaction {
    /// Whether this is an implicit transaction around a single operation, for which the user has not called `Begin`.
    is_single: bool,
    /// Whether the user has called `Begin` inside this transaction. That is refused, because it would drop the writes.
    #[serde(skip)]
    is_begun_again: bool,
    start: Option<Timestamp>,
    reads: SortedSet<Key>,
    writes: SortedMap<Key, Mutation>,
    /// The commit timestamp or, with [`Isolation::ReadCommitted`], the timestamp of the read in progress.
    at: Option<Timestamp>,
    /// The keys to lock for the commit. The first is the primary key.
    locks: Vec<(Key, Mutation)>,
    /// How many of `locks` have been acquired.
    locked: usize,
}

impl OpenTransaction {
    /// Whether the transaction has a start timestamp or a buffered write, which starting over would lose.
    fn is_in_use(&self) -> bool {
        self.start.is_some() || !self.writes.is_empty()
    }

    /// Fills `locks` with the written keys and, for a serializable transaction, the keys that were only read.
    fn plan_locks(&mut self, isolation: Isolation) {
        self.locks = self
            .writes
            .iter()
            .map(|(key, change)| (key.clone(), change.clone()))
            .collect();
        if isolation == Isolation::Serializable {
            let only_read = self.reads.iter().filter(|key| !self.writes.contains_key(*key));
            self.locks.extend(only_read.map(|key| (key.clone(), Mutation::None)));
        }
    }
}

/// Another transaction's lock on a key that this client needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct BlockingLock {
    key: Key,
    lock: Lock,
    /// When the client first ran into the lock. The lock timeout counts from here.
    since: Instant,
    fate: LockOwner,
}

/// What the client knows about the transaction that has a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum LockOwner {
    Unknown,
    Running,
    Committed(Timestamp),
    RolledBack,
    /// The key is unlocked, or the client doesn't need it any more.
    Over,
}

impl Coordinator {
    pub(super) fn new(options: TransactionOptions, timestamp_server: NodeId) -> Self {
        Self {
            options,
            timestamp_server,
            op: None,
            open: None,
            met: None,
            rest: VecDeque::new(),
        }
    }

    pub(super) fn timestamp_server(&self) -> NodeId {
        self.timestamp_server
    }

    pub(super) fn has_own_timestamps(&self) -> bool {
        self.options.source == TimestampSource::Clock
    }

    pub(super) fn has_operation(&self) -> bool {
        self.op.is_some()
    }

    /// Whether the user has begun a transaction, so that the next operations belong to it.
    pub(super) fn has_begun(&self) -> bool {
        self.open.as_ref().is_some_and(|open| !open.is_single)
    }

    /// Whether a begin would be refused, because it would drop the transaction that is open.
    pub(super) fn refuses_begin(&self) -> bool {
        self.open.as_ref().is_some_and(OpenTransaction::is_in_use)
    }

    /// Whether the client waits for another transaction to end.
    pub(super) fn is_waiting(&self) -> bool {
        self.met.as_ref().is_some_and(|met| met.fate == LockOwner::Running)
    }

    /// Accepts the user's next operation. Call [`next_action`](Self::next_action) afterward.
    pub(super) fn start_operation(&mut self, id: RequestId, op: KVSOperation) {
        match &op {
            KVSOperation::Transaction(TransactionOp::Begin) => match &mut self.open {
                Some(open) if open.is_in_use() => open.is_begun_again = true,
                // After a begin that got no timestamp, nothing is lost by beginning again.
                _ => self.open = Some(OpenTransaction::default()),
            },
            KVSOperation::Transaction(_) => {}
            _ => {
                self.open.get_or_insert_with(|| OpenTransaction {
                    is_single: true,
                    ..OpenTransaction::default()
                });
            }
        }

        if let Some(open) = &mut self.open {
            if let KVSOperation::Put(key, value) = &op {
                open.writes.insert(key.clone(), Mutation::Put(value.clone()));
            } else if let KVSOperation::Delete(key) = &op {
                open.writes.insert(key.clone(), Mutation::Delete);
            }
            open.at = None;
            if op == KVSOperation::Transaction(TransactionOp::Commit) || open.is_single {
                open.plan_locks(self.options.isolation);
            }
        }
        self.op = Some((id, op));
    }

    /// Decides what to do next. A lock that blocks the current operation is resolved first.
    pub(super) fn next_action(&mut self, now: Instant) -> NextAction {
        let Some((_, op)) = &self.op else {
            return self
                .rest
                .pop_front()
                .map_or(NextAction::Idle, |command| NextAction::Send(command.into()));
        };
        if let Some(command) = self.met.as_mut().and_then(|met| met.next_command(now, self.options)) {
            return NextAction::Send(command.into());
        }
        let Some(open) = &self.open else {
            return self.refuse(KVStoreError::NoTransaction);
        };

        let ok = Outcome::Ok(KVSResponse::PutOk);
        match op {
            KVSOperation::Transaction(TransactionOp::Begin) if open.is_begun_again => {
                self.refuse(KVStoreError::TransactionOpen)
            }
            KVSOperation::Transaction(TransactionOp::Begin) if open.start.is_some() => self.end_operation(ok),
            KVSOperation::Transaction(TransactionOp::Abort) => {
                self.open = None;
                self.end_operation(ok)
            }
            KVSOperation::Transaction(TransactionOp::Commit) if open.writes.is_empty() => {
                self.open = None;
                self.end_operation(ok)
            }
            // Writes are buffered until the commit, and the transaction's own reads see the buffer.
            KVSOperation::Put(..) | KVSOperation::Delete(_) if !open.is_single => self.end_operation(ok),
            KVSOperation::Get(key) if open.writes.contains_key(key) => {
                let values = match open.writes.get(key) {
                    Some(Mutation::Put(value)) => [value.clone()].into(),
                    _ => Vec::new(),
                };
                self.end_operation(Outcome::Ok(KVSResponse::GetResult {
                    values,
                    context: Default::default(),
                }))
            }
            _ => match self.next_request(op, open) {
                Some(request) => NextAction::Send(request),
                None => self.refuse(KVStoreError::Unsupported),
            },
        }
    }

    /// Returns the next request for an operation that needs the servers. Returns `None` if transactions don't support
    /// the operation, such as a read of several keys.
    fn next_request(&self, op: &KVSOperation, open: &OpenTransaction) -> Option<TransactionOp> {
        let Some(start) = open.start else {
            return Some(TransactionOp::Timestamp);
        };

        if let KVSOperation::Get(key) = op {
            let needs_fresh_timestamp = self.options.isolation == Isolation::ReadCommitted && !open.is_single;
            let read_at = if needs_fresh_timestamp { open.at } else { Some(start) };
            let Some(read_at) = read_at else {
                return Some(TransactionOp::Timestamp);
            };
            return Some(
                ShardCommand {
                    key: key.clone(),
                    start: read_at,
                    action: ShardAction::Read,
                }
                .into(),
            );
        }

        // Phase 1: lock the keys one by one.
        let (primary, _) = open.locks.first()?;
        if let Some((key, change)) = open.locks.get(open.locked) {
            let action = ShardAction::Prewrite {
                primary: primary.clone(),
                change: change.clone(),
            };
            return Some(
                ShardCommand {
                    key: key.clone(),
                    start,
                    action,
                }
                .into(),
            );
        }

        // Phase 2: get the commit timestamp, and commit the first key.
        let Some(at) = open.at else {
            return Some(TransactionOp::Timestamp);
        };
        let (key, _) = &open.locks[self.first_to_commit(open)];
        Some(
            ShardCommand {
                key: key.clone(),
                start,
                action: ShardAction::Commit { at },
            }
            .into(),
        )
    }

    /// Returns the index of the key that is committed before the user gets the reply.
    fn first_to_commit(&self, open: &OpenTransaction) -> usize {
        if self.options.commits_primary_first {
            0
        } else {
            open.locks.len() - 1
        }
    }

    /// Handles the response to the request `sent`. If the client [is waiting](Self::is_waiting) afterward, the caller
    /// should pause and then call [`next_action`](Self::next_action).
    pub(super) fn on_response(&mut self, sent: &TransactionOp, result: &KVSResponse, now: Instant) -> NextAction {
        if self.op.is_none() {
            return self.next_action(now);
        }
        let Some(open) = &mut self.open else {
            return self.next_action(now);
        };

        match (result, sent) {
            (KVSResponse::Transaction(TransactionReply::Timestamp(timestamp)), _) => {
                if open.start.is_none() {
                    open.start = Some(*timestamp);
                } else {
                    open.at = Some(*timestamp);
                }
                self.next_action(now)
            }
            (KVSResponse::Transaction(reply), TransactionOp::Command(command)) => {
                self.on_shard_reply(command, reply, now)
            }
            // Any other response, such as the value of a read, goes to the user.
            _ => {
                if let Some(key) = sent.key() {
                    open.reads.insert(key.clone());
                }
                self.end_operation(Outcome::Ok(result.clone()))
            }
        }
    }

    fn on_shard_reply(&mut self, command: &ShardCommand, reply: &TransactionReply, now: Instant) -> NextAction {
        let Some(open) = &mut self.open else {
            return self.next_action(now);
        };

        // While the client is resolving a lock, replies are about the lock's transaction instead of its own.
        if let Some(met) = self.met.as_mut().filter(|met| met.fate != LockOwner::Over) {
            met.fate = match (reply, &command.action) {
                // Waiting while holding locks could deadlock, so give up instead.
                (TransactionReply::Running, _) if open.locked > 0 => return self.on_conflict(now),
                (TransactionReply::Running, _) => LockOwner::Running,
                (TransactionReply::Committed(at), ShardAction::Decide { .. }) => LockOwner::Committed(*at),
                (_, ShardAction::Decide { .. }) => LockOwner::RolledBack,
                _ => LockOwner::Over,
            };
            return if self.is_waiting() {
                NextAction::Idle
            } else {
                self.next_action(now)
            };
        }

        match reply {
            TransactionReply::Locked(lock) => {
                let known = self
                    .met
                    .take()
                    .filter(|met| met.key == command.key && met.lock == *lock);
                let since = known.map_or(now, |met| met.since);
                self.met = Some(BlockingLock {
                    key: command.key.clone(),
                    lock: lock.clone(),
                    since,
                    fate: LockOwner::Unknown,
                });
                self.next_action(now)
            }
            TransactionReply::Prewritten => {
                open.locked += 1;
                self.next_action(now)
            }
            TransactionReply::Committed(at) => {
                let at = *at;
                self.end_transaction(&ShardAction::Commit { at });
                self.end_operation(Outcome::Ok(KVSResponse::PutAt(Version::new(at))))
            }
            _ => self.on_conflict(now),
        }
    }

    /// Handles a conflict with another transaction. A single operation is retried. An explicit transaction is rolled
    /// back, because the user may have based its writes on values that are now stale.
    fn on_conflict(&mut self, now: Instant) -> NextAction {
        if let Some(open) = self.open.as_mut().filter(|open| open.is_single) {
            open.start = None;
            open.at = None;
            open.locked = 0;
            return self.next_action(now);
        }
        self.end_transaction(&ShardAction::RollBack);
        self.refuse(KVStoreError::Conflict)
    }

    /// Closes the transaction, and queues `action`, a commit or a rollback, for each key that is still locked.
    fn end_transaction(&mut self, action: &ShardAction) {
        let Some(open) = self.open.take() else { return };
        let already_committed = if *action == ShardAction::RollBack {
            None
        } else {
            Some(self.first_to_commit(&open))
        };
        debug_assert!(
            open.start.is_some() || open.locked == 0,
            "a lock has the start timestamp"
        );
        let Some(start) = open.start else { return };

        for (index, (key, _)) in open.locks.iter().take(open.locked).enumerate() {
            if Some(index) != already_committed {
                self.rest.push_back(ShardCommand {
                    key: key.clone(),
                    start,
                    action: action.clone(),
                });
            }
        }
    }

    /// Handles a request that got no response after all retries. Any locks left behind are resolved by the next client
    /// that runs into them.
    pub(super) fn on_give_up(&mut self, sent: &TransactionOp, now: Instant) -> NextAction {
        let Some((_, op)) = &self.op else {
            self.rest.clear();
            return self.next_action(now);
        };
        let is_about_lock = self.met.as_ref().is_some_and(|met| met.fate != LockOwner::Over);
        let is_commit =
            matches!(sent, TransactionOp::Command(command) if matches!(command.action, ShardAction::Commit { .. }));
        if op.is_write() {
            self.open = None;
        }
        // The transaction can only have taken effect if the unanswered request was its own commit.
        self.end_operation(if is_commit && !is_about_lock {
            Outcome::Maybe
        } else {
            Outcome::Unavailable
        })
    }

    fn refuse(&mut self, error: KVStoreError) -> NextAction {
        self.end_operation(Outcome::Ok(KVSResponse::Refused(error)))
    }

    /// Ends the user's operation, and with it an implicit transaction.
    fn end_operation(&mut self, outcome: Outcome) -> NextAction {
        self.open.take_if(|open| open.is_single);
        if let Some(met) = &mut self.met {
            met.fate = LockOwner::Over;
        }
        match self.op.take() {
            Some((id, _)) => NextAction::Report(id, outcome),
            None => NextAction::Idle,
        }
    }
}

impl BlockingLock {
    /// Returns the next command that resolves the lock, or `None` if the lock no longer matters.
    fn next_command(&mut self, now: Instant, options: TransactionOptions) -> Option<ShardCommand> {
        let Lock { start, primary, .. } = &self.lock;
        let (key, action) = match self.fate {
            LockOwner::Over => return None,
            LockOwner::Committed(at) => (&self.key, ShardAction::Commit { at }),
            LockOwner::RolledBack => (&self.key, ShardAction::RollBack),
            LockOwner::Unknown | LockOwner::Running => {
                self.fate = LockOwner::Unknown;
                (
                    primary,
                    ShardAction::Decide {
                        has_expired: now.since(self.since) >= options.lock_timeout,
                    },
                )
            }
        };
        Some(ShardCommand {
            key: key.clone(),
            start: *start,
            action,
        })
    }
}
