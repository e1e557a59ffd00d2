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

use crate::stores::transactions::{Isolation, TimestampSource, TransactionOptions};

/// What a client does next.
pub(super) enum Next {
    /// Send a request to a server.
    Ask(TransactionOp),
    /// Tell the user the outcome of an operation.
    End(RequestId, Outcome),
    /// Begin the user's next operation.
    Idle,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Coordinator {
    #[serde(skip)]
    options: TransactionOptions,
    #[serde(skip)]
    timestamp_server: NodeId,
    /// The user's operation in progress.
    op: Option<(RequestId, KVSOperation)>,
    /// The transaction that the user has begun, or that of a single operation.
    open: Option<OpenTransaction>,
    /// The last lock of another transaction that the client has met.
    met: Option<Met>,
    /// The commands that remain after the user got the outcome of a transaction.
    rest: VecDeque<ShardCommand>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct OpenTransaction {
    /// Whether the user has not begun it, but only requested one operation.
    is_single: bool,
    /// Whether the user has asked for another begin. All of these are refused, because the writes would be dropped.
    #[serde(skip)]
    is_begun_again: bool,
    start: Option<Timestamp>,
    reads: SortedSet<Key>,
    writes: SortedMap<Key, Mutation>,
    /// The timestamp of the operation in progress: of the commit, or with [`Isolation::ReadCommitted`] of a read.
    at: Option<Timestamp>,
    /// The keys to lock for the commit, the primary first, and how many of them are locked.
    locks: Vec<(Key, Mutation)>,
    locked: usize,
}

impl OpenTransaction {
    /// Whether it has a snapshot or a write.
    fn is_in_use(&self) -> bool {
        self.start.is_some() || !self.writes.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Met {
    key: Key,
    lock: Lock,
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
        Self { options, timestamp_server, op: None, open: None, met: None, rest: VecDeque::new() }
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

    pub(super) fn begin(&mut self, id: RequestId, op: KVSOperation) {
        match &op {
            KVSOperation::Transaction(TransactionOp::Begin) => match &mut self.open {
                Some(open) if open.is_in_use() => open.is_begun_again = true,
                // After a begin that got no timestamp, nothing is lost by beginning again.
                _ => self.open = Some(OpenTransaction::default()),
            },
            KVSOperation::Transaction(_) => {}
            _ if self.open.is_none() => {
                self.open = Some(OpenTransaction { is_single: true, ..OpenTransaction::default() });
            }
            _ => {}
        }
        if let Some(open) = &mut self.open {
            match &op {
                KVSOperation::Put(key, value) => open.writes.insert(key.clone(), Mutation::Put(value.clone())),
                KVSOperation::Delete(key) => open.writes.insert(key.clone(), Mutation::Delete),
                _ => None,
            };
            open.at = None;
            if op == KVSOperation::Transaction(TransactionOp::Commit) || open.is_single {
                open.locks = open.writes.iter().map(|(key, change)| (key.clone(), change.clone())).collect();
                if self.options.isolation == Isolation::Serializable {
                    let only_read = open.reads.iter().filter(|key| !open.writes.contains_key(*key));
                    open.locks.extend(only_read.map(|key| (key.clone(), Mutation::None)));
                }
            }
        }
        self.op = Some((id, op));
    }

    pub(super) fn next(&mut self, now: Instant) -> Next {
        let Some((_, op)) = &self.op else {
            return self.rest.pop_front().map_or(Next::Idle, |command| Next::Ask(command.into()));
        };
        if let Some(command) = self.met.as_mut().and_then(|met| met.command(now, self.options)) {
            return Next::Ask(command.into());
        }
        let ok = Outcome::Ok(KVSResponse::PutOk);
        let Some(open) = &self.open else {
            return self.end(Outcome::Ok(KVSResponse::Refused(KVStoreError::NoTransaction)));
        };
        let command = |key: &Key, start, action| Next::Ask(ShardCommand { key: key.clone(), start, action }.into());
        match (op, open.start) {
            (KVSOperation::Transaction(TransactionOp::Begin), _) if open.is_begun_again => {
                self.end(Outcome::Ok(KVSResponse::Refused(KVStoreError::TransactionOpen)))
            }
            (KVSOperation::Transaction(TransactionOp::Abort), _) => {
                self.open = None;
                self.end(ok)
            }
            (KVSOperation::Transaction(TransactionOp::Commit), _) if open.writes.is_empty() => {
                self.open = None;
                self.end(ok)
            }
            (KVSOperation::Put(..) | KVSOperation::Delete(_), _) if !open.is_single => self.end(ok),
            (KVSOperation::Get(key), _) if open.writes.contains_key(key) => {
                let values = match open.writes.get(key) {
                    Some(Mutation::Put(value)) => [value.clone()].into(),
                    _ => Vec::new(),
                };
                self.end(Outcome::Ok(KVSResponse::GetResult { values, context: Default::default() }))
            }
            (_, None) => Next::Ask(TransactionOp::Timestamp),
            (KVSOperation::Transaction(TransactionOp::Begin), _) => self.end(ok),
            (KVSOperation::Get(key), Some(start)) => {
                let is_latest = self.options.isolation == Isolation::ReadCommitted && !open.is_single;
                match if is_latest { open.at } else { Some(start) } {
                    Some(at) => command(key, at, ShardAction::Read),
                    None => Next::Ask(TransactionOp::Timestamp),
                }
            }
            (_, Some(start)) => match (open.locks.get(open.locked), open.at) {
                (Some((key, change)), _) => {
                    let (primary, change) = (open.locks[0].0.clone(), change.clone());
                    command(key, start, ShardAction::Prewrite { primary, change })
                }
                // The operation neither reads nor writes a single key.
                (None, _) if open.locks.is_empty() => {
                    self.end(Outcome::Ok(KVSResponse::Refused(KVStoreError::Unsupported)))
                }
                (None, None) => Next::Ask(TransactionOp::Timestamp),
                (None, Some(at)) => command(&open.locks[self.first(open)].0, start, ShardAction::Commit { at }),
            },
        }
    }

    /// Returns the index of the key that is committed before the user gets the reply.
    fn first(&self, open: &OpenTransaction) -> usize {
        if self.options.commits_primary_first { 0 } else { open.locks.len() - 1 }
    }

    /// Handles the response to a request. If the client [is waiting](Self::is_waiting) then, [`next`](Self::next) asks
    /// again.
    pub(super) fn answered(&mut self, asked: &TransactionOp, result: &KVSResponse, now: Instant) -> Next {
        let Some(open) = self.open.as_mut().filter(|_| self.op.is_some()) else { return self.next(now) };
        let (answer, command) = match (result, asked) {
            (KVSResponse::Transaction(TransactionReply::Timestamp(timestamp)), _) => {
                let index = if open.start.is_none() { &mut open.start } else { &mut open.at };
                *index = Some(*timestamp);
                return self.next(now);
            }
            (KVSResponse::Transaction(answer), TransactionOp::Command(command)) => (answer, command),
            _ => {
                open.reads.extend(asked.key().cloned());
                return self.end(Outcome::Ok(result.clone()));
            }
        };
        if let Some(met) = self.met.as_mut().filter(|met| met.fate != LockOwner::Over) {
            met.fate = match (answer, &command.action) {
                (TransactionReply::Running, _) if open.locked > 0 => return self.fail(now),
                (TransactionReply::Running, _) => LockOwner::Running,
                (TransactionReply::Committed(at), ShardAction::Decide { .. }) => LockOwner::Committed(*at),
                (_, ShardAction::Decide { .. }) => LockOwner::RolledBack,
                _ => LockOwner::Over,
            };
            return if self.is_waiting() { Next::Idle } else { self.next(now) };
        }
        match answer {
            TransactionReply::Locked(lock) => {
                let known = self.met.take().filter(|met| met.key == command.key && met.lock == *lock);
                let since = known.map_or(now, |met| met.since);
                self.met = Some(Met { key: command.key.clone(), lock: lock.clone(), since, fate: LockOwner::Unknown });
                self.next(now)
            }
            TransactionReply::Prewritten => {
                open.locked += 1;
                self.next(now)
            }
            TransactionReply::Committed(at) => {
                let at = *at;
                self.finish(&ShardAction::Commit { at });
                self.end(Outcome::Ok(KVSResponse::PutAt(Version::new(at))))
            }
            _ => self.fail(now),
        }
    }

    /// Another transaction came first. A single operation begins again; otherwise the user has to, because it has seen
    /// old values.
    fn fail(&mut self, now: Instant) -> Next {
        if let Some(open) = self.open.as_mut().filter(|open| open.is_single) {
            (open.start, open.at, open.locked) = (None, None, 0);
            return self.next(now);
        }
        self.finish(&ShardAction::RollBack);
        self.end(Outcome::Ok(KVSResponse::Refused(KVStoreError::Conflict)))
    }

    /// Ends the transaction. Its other locked keys are committed or rolled back when the user has the reply.
    fn finish(&mut self, action: &ShardAction) {
        let Some(open) = self.open.take() else { return };
        let done = if *action == ShardAction::RollBack { None } else { Some(self.first(&open)) };
        let locked = open.locks.iter().take(open.locked).enumerate().filter(|(index, _)| Some(*index) != done);
        debug_assert!(open.start.is_some() || open.locked == 0, "a lock has the start timestamp");
        let Some(start) = open.start else { return };
        self.rest.extend(locked.map(|(_, (key, _))| ShardCommand { key: key.clone(), start, action: action.clone() }));
    }

    /// Handles a request that got no response. Locks that are left will be found by others.
    pub(super) fn gave_up(&mut self, asked: &TransactionOp, now: Instant) -> Next {
        let Some((_, op)) = &self.op else {
            self.rest.clear();
            return self.next(now);
        };
        let is_about_lock = self.met.as_ref().is_some_and(|met| met.fate != LockOwner::Over);
        let is_commit =
            matches!(asked, TransactionOp::Command(command) if matches!(command.action, ShardAction::Commit { .. }));
        if op.is_write() {
            self.open = None;
        }
        self.end(if is_commit && !is_about_lock { Outcome::Maybe } else { Outcome::Unavailable })
    }

    fn end(&mut self, outcome: Outcome) -> Next {
        self.open.take_if(|open| open.is_single);
        if let Some(met) = &mut self.met {
            met.fate = LockOwner::Over;
        }
        match self.op.take() {
            Some((id, _)) => Next::End(id, outcome),
            None => Next::Idle,
        }
    }
}

impl Met {
    /// Returns the next command to get rid of the lock. None if that is done.
    fn command(&mut self, now: Instant, options: TransactionOptions) -> Option<ShardCommand> {
        let Lock { start, primary, .. } = &self.lock;
        let (key, action) = match self.fate {
            LockOwner::Over => return None,
            LockOwner::Committed(at) => (&self.key, ShardAction::Commit { at }),
            LockOwner::RolledBack => (&self.key, ShardAction::RollBack),
            LockOwner::Unknown | LockOwner::Running => {
                self.fate = LockOwner::Unknown;
                (primary, ShardAction::Decide { has_expired: now.since(self.since) >= options.lock_timeout })
            }
        };
        Some(ShardCommand { key: key.clone(), start: *start, action })
    }
}
