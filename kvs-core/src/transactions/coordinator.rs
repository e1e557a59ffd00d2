//! The client's half of the transaction protocol.
//!
//! A transaction reads as of its start timestamp, and buffers its writes. To commit, the client locks each key that the
//! transaction writes, asks for the commit timestamp, and then commits the first key, which is called the primary. At
//! that moment, the whole transaction takes effect. The other keys are committed afterward. The client sends one
//! command at a time.
//!
//! A client that runs into another transaction's lock looks up that transaction's outcome at its primary key, and then
//! commits or rolls back the locked key accordingly. This is how other clients finish the transaction of a client that
//! has crashed. A client never waits for another transaction while holding locks, so there is no deadlock.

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
    /// The most recent lock of another transaction that has blocked this client. It is kept after the operation ends,
    /// so that the lock timeout doesn't start over if the client runs into the same lock again.
    blocker: Option<BlockingLock>,
    /// The commits or rollbacks that are still to be sent after the user has been told a transaction's outcome.
    cleanup: VecDeque<ShardCommand>,
}

/// A transaction that is neither committed nor rolled back yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct OpenTransaction {
    /// Whether this is an implicit transaction around a single operation, for which the user has not called `Begin`.
    is_implicit: bool,
    /// Whether the user has called `Begin` again inside this transaction. Such a call is refused, because starting over
    /// would discard the buffered writes.
    #[serde(skip)]
    has_nested_begin: bool,
    /// The timestamp that identifies the transaction to the shards. None until it has been fetched.
    start: Option<Timestamp>,
    reads: SortedSet<Key>,
    writes: SortedMap<Key, Mutation>,
    /// The timestamp that was fetched for the operation in progress. A commit needs one, and with
    /// [`Isolation::ReadCommitted`], so does each read.
    op_timestamp: Option<Timestamp>,
    /// The keys to lock for the commit. The first is the primary key.
    keys_to_lock: Vec<(Key, Mutation)>,
    /// How many of `keys_to_lock` are locked so far.
    locked_count: usize,
}

impl OpenTransaction {
    /// Whether the transaction has a start timestamp or a buffered write, which starting over would lose.
    fn is_in_use(&self) -> bool {
        self.start.is_some() || !self.writes.is_empty()
    }

    /// Fills `keys_to_lock` with the written keys and, for a serializable transaction, the keys that were only read.
    fn plan_locks(&mut self, isolation: Isolation) {
        self.keys_to_lock = self
            .writes
            .iter()
            .map(|(key, change)| (key.clone(), change.clone()))
            .collect();
        if isolation == Isolation::Serializable {
            let only_read = self.reads.iter().filter(|key| !self.writes.contains_key(*key));
            self.keys_to_lock
                .extend(only_read.map(|key| (key.clone(), Mutation::None)));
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
    status: LockStatus,
}

/// How far the client has come in resolving a [`BlockingLock`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum LockStatus {
    /// The outcome of the transaction that holds the lock is unknown. The client must ask the shard of that
    /// transaction's primary key.
    Unknown,
    /// The transaction that holds the lock is still running, so the client pauses before it checks again.
    Running,
    /// The transaction has committed at this timestamp, so the client commits the key on its behalf.
    Committed(Timestamp),
    /// The transaction was rolled back, so the client rolls back the key on its behalf.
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
            blocker: None,
            cleanup: VecDeque::new(),
        }
    }

    pub(super) fn timestamp_server(&self) -> NodeId {
        self.timestamp_server
    }

    /// Whether timestamps come from the client's own clock instead of the timestamp server.
    pub(super) fn uses_local_clock(&self) -> bool {
        self.options.source == TimestampSource::Clock
    }

    pub(super) fn has_operation(&self) -> bool {
        self.op.is_some()
    }

    /// Whether the user has begun a transaction, so that the next operations belong to it.
    pub(super) fn has_begun(&self) -> bool {
        self.open.as_ref().is_some_and(|open| !open.is_implicit)
    }

    /// Whether a `Begin` would be refused now, because it would discard the open transaction.
    pub(super) fn refuses_begin(&self) -> bool {
        self.open.as_ref().is_some_and(OpenTransaction::is_in_use)
    }

    /// Whether the client waits for another transaction to end.
    pub(super) fn is_waiting_for_lock(&self) -> bool {
        self.blocker
            .as_ref()
            .is_some_and(|blocker| blocker.status == LockStatus::Running)
    }

    /// Whether the client's requests are currently about another transaction's lock, instead of its own transaction.
    fn is_resolving_lock(&self) -> bool {
        self.blocker
            .as_ref()
            .is_some_and(|blocker| blocker.status != LockStatus::Over)
    }

    /// Accepts the user's next operation. Call [`next_action`](Self::next_action) afterward.
    pub(super) fn start_operation(&mut self, id: RequestId, op: KVSOperation) {
        match &op {
            KVSOperation::Transaction(TransactionOp::Begin) => match &mut self.open {
                Some(open) if open.is_in_use() => open.has_nested_begin = true,
                // Either no transaction is open, or the open one has no timestamp and no writes yet, so nothing is lost
                // by starting a new one.
                _ => self.open = Some(OpenTransaction::default()),
            },
            KVSOperation::Transaction(_) => {}
            _ => {
                self.open.get_or_insert_with(|| OpenTransaction {
                    is_implicit: true,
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
            open.op_timestamp = None;
            if op == KVSOperation::Transaction(TransactionOp::Commit) || open.is_implicit {
                open.plan_locks(self.options.isolation);
            }
        }
        self.op = Some((id, op));
    }

    /// Decides what to do next. A lock that blocks the current operation is resolved first.
    pub(super) fn next_action(&mut self, now: Instant) -> NextAction {
        let Some((_, op)) = &self.op else {
            return self
                .cleanup
                .pop_front()
                .map_or(NextAction::Idle, |command| NextAction::Send(command.into()));
        };
        let lock_command = self
            .blocker
            .as_mut()
            .and_then(|blocker| blocker.advance(now, self.options));
        if let Some(command) = lock_command {
            return NextAction::Send(command.into());
        }
        let Some(open) = &self.open else {
            return self.refuse(KVStoreError::NoTransaction);
        };

        let ok = Outcome::Ok(KVSResponse::PutOk);
        match op {
            KVSOperation::Transaction(TransactionOp::Begin) if open.has_nested_begin => {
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
            KVSOperation::Put(..) | KVSOperation::Delete(_) if !open.is_implicit => self.end_operation(ok),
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
            let needs_fresh_timestamp = self.options.isolation == Isolation::ReadCommitted && !open.is_implicit;
            let read_at = if needs_fresh_timestamp {
                open.op_timestamp
            } else {
                Some(start)
            };
            let Some(read_at) = read_at else {
                return Some(TransactionOp::Timestamp);
            };
            return Some(shard_request(key, read_at, ShardAction::Read));
        }

        // Phase 1: lock the keys one by one.
        let (primary, _) = open.keys_to_lock.first()?;
        if let Some((key, change)) = open.keys_to_lock.get(open.locked_count) {
            let action = ShardAction::Prewrite {
                primary: primary.clone(),
                change: change.clone(),
            };
            return Some(shard_request(key, start, action));
        }

        // Phase 2: get the commit timestamp, and commit the first key.
        let Some(at) = open.op_timestamp else {
            return Some(TransactionOp::Timestamp);
        };
        let (key, _) = &open.keys_to_lock[self.first_to_commit(open)];
        Some(shard_request(key, start, ShardAction::Commit { at }))
    }

    /// Returns the index in `keys_to_lock` of the key to commit first, before the user gets the reply. That is the
    /// primary key, or the last key if `commits_primary_first` is off.
    fn first_to_commit(&self, open: &OpenTransaction) -> usize {
        if self.options.commits_primary_first {
            0
        } else {
            open.keys_to_lock.len() - 1
        }
    }

    /// Handles the response to the request `sent`. Returns None if the client must wait for another transaction's lock.
    /// The caller should then pause, and call [`next_action`](Self::next_action) afterward.
    pub(super) fn on_response(
        &mut self,
        sent: &TransactionOp,
        result: &KVSResponse,
        now: Instant,
    ) -> Option<NextAction> {
        // If no operation is in progress, the response is to a command from the `cleanup` queue, whose result doesn't
        // matter.
        if self.op.is_none() || self.open.is_none() {
            return Some(self.next_action(now));
        }

        match (result, sent) {
            (KVSResponse::Transaction(TransactionReply::Timestamp(timestamp)), _) => {
                Some(self.on_timestamp(*timestamp, now))
            }
            (KVSResponse::Transaction(reply), TransactionOp::Command(command)) => {
                if self.is_resolving_lock() {
                    self.on_blocker_reply(command, reply, now)
                } else {
                    Some(self.on_own_reply(command, reply, now))
                }
            }
            // Any other response, such as the value of a read, goes to the user.
            _ => {
                if let Some(open) = &mut self.open
                    && let Some(key) = sent.key()
                {
                    open.reads.insert(key.clone());
                }
                Some(self.end_operation(Outcome::Ok(result.clone())))
            }
        }
    }

    /// Accepts a requested timestamp. The first one that a transaction gets is its start timestamp.
    pub(super) fn on_timestamp(&mut self, timestamp: Timestamp, now: Instant) -> NextAction {
        if let Some(open) = &mut self.open {
            if open.start.is_none() {
                open.start = Some(timestamp);
            } else {
                open.op_timestamp = Some(timestamp);
            }
        }
        self.next_action(now)
    }

    /// Handles a shard's reply about the transaction whose lock blocks this client. Returns None if the client must
    /// wait for that transaction.
    fn on_blocker_reply(
        &mut self,
        command: &ShardCommand,
        reply: &TransactionReply,
        now: Instant,
    ) -> Option<NextAction> {
        let holds_locks = self.open.as_ref().is_some_and(|open| open.locked_count > 0);
        let status = match (reply, &command.action) {
            // Waiting while holding locks could deadlock, so give up instead.
            (TransactionReply::Running, _) if holds_locks => return Some(self.on_conflict(now)),
            (TransactionReply::Running, _) => LockStatus::Running,
            (TransactionReply::Committed(at), ShardAction::Decide { .. }) => LockStatus::Committed(*at),
            (_, ShardAction::Decide { .. }) => LockStatus::RolledBack,
            // The command was the commit or the rollback that has unlocked the key.
            _ => LockStatus::Over,
        };
        if let Some(blocker) = &mut self.blocker {
            blocker.status = status;
        }
        if self.is_waiting_for_lock() {
            None
        } else {
            Some(self.next_action(now))
        }
    }

    /// Handles a shard's reply about this client's own transaction.
    fn on_own_reply(&mut self, command: &ShardCommand, reply: &TransactionReply, now: Instant) -> NextAction {
        let Some(open) = &mut self.open else {
            return self.next_action(now);
        };
        match reply {
            TransactionReply::Locked(lock) => {
                let same_lock = self
                    .blocker
                    .take()
                    .filter(|blocker| blocker.key == command.key && blocker.lock == *lock);
                let since = same_lock.map_or(now, |blocker| blocker.since);
                self.blocker = Some(BlockingLock {
                    key: command.key.clone(),
                    lock: lock.clone(),
                    since,
                    status: LockStatus::Unknown,
                });
                self.next_action(now)
            }
            TransactionReply::Prewritten => {
                open.locked_count += 1;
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

    /// Handles a conflict with another transaction. An implicit transaction starts over. An explicit transaction is
    /// rolled back, because the user may have based its writes on values that are now stale.
    fn on_conflict(&mut self, now: Instant) -> NextAction {
        if let Some(open) = self.open.as_mut().filter(|open| open.is_implicit) {
            open.start = None;
            open.op_timestamp = None;
            open.locked_count = 0;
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
            open.start.is_some() || open.locked_count == 0,
            "a lock has the start timestamp"
        );
        let Some(start) = open.start else { return };

        for (index, (key, _)) in open.keys_to_lock.iter().take(open.locked_count).enumerate() {
            if Some(index) != already_committed {
                self.cleanup.push_back(ShardCommand {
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
            self.cleanup.clear();
            return self.next_action(now);
        };
        let is_commit =
            matches!(sent, TransactionOp::Command(command) if matches!(command.action, ShardAction::Commit { .. }));
        if op.is_write() {
            self.open = None;
        }
        // The transaction can only have taken effect if the unanswered request was its own commit.
        let outcome = if is_commit && !self.is_resolving_lock() {
            Outcome::Maybe
        } else {
            Outcome::Unavailable
        };
        self.end_operation(outcome)
    }

    fn refuse(&mut self, error: KVStoreError) -> NextAction {
        self.end_operation(Outcome::Ok(KVSResponse::Refused(error)))
    }

    /// Ends the user's operation, and with it an implicit transaction.
    fn end_operation(&mut self, outcome: Outcome) -> NextAction {
        self.open.take_if(|open| open.is_implicit);
        if let Some(blocker) = &mut self.blocker {
            blocker.status = LockStatus::Over;
        }
        match self.op.take() {
            Some((id, _)) => NextAction::Report(id, outcome),
            None => NextAction::Idle,
        }
    }
}

impl BlockingLock {
    /// Returns the next command to send in order to resolve the lock, or `None` if the lock no longer matters.
    ///
    /// If the lock's transaction was last seen running, the command asks for its outcome again, and the status goes
    /// back to [`LockStatus::Unknown`].
    fn advance(&mut self, now: Instant, options: TransactionOptions) -> Option<ShardCommand> {
        let Lock { start, primary, .. } = &self.lock;
        let (key, action) = match self.status {
            LockStatus::Over => return None,
            LockStatus::Committed(at) => (&self.key, ShardAction::Commit { at }),
            LockStatus::RolledBack => (&self.key, ShardAction::RollBack),
            LockStatus::Unknown | LockStatus::Running => {
                self.status = LockStatus::Unknown;
                let has_expired = now.since(self.since) >= options.lock_timeout;
                (primary, ShardAction::Decide { has_expired })
            }
        };
        Some(ShardCommand {
            key: key.clone(),
            start: *start,
            action,
        })
    }
}

fn shard_request(key: &Key, start: Timestamp, action: ShardAction) -> TransactionOp {
    let key = key.clone();
    ShardCommand { key, start, action }.into()
}
