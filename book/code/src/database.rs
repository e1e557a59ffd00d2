//! Chapter "Transactions": one server that isolates transactions, with a switch on each rule.
//!
//! The code is explained in `book/src/transactions.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{ServerStatus, ServerValues, Wait};
use kvs_zoo::values::{ClientId, KVStoreError, TransactionOp};

mod rules;
mod show;

pub use self::rules::{Options, Rule};
pub use self::show::{server, store};

/// The server. It has no disk.
#[derive(Clone, Default, Deserialize)]
pub struct Database {
    /// All values that keys have ever had, oldest first.
    versions: Vec<Version>,
    /// The transactions that have begun and not ended.
    open: Vec<Transaction>,
    /// The latest timestamp.
    clock: u64,
    /// The requests that have no reply yet.
    queue: Vec<(RequestId, KVSOperation)>,
    /// The last transaction whose commit was refused, so that the invariant in `show.rs` can check the refusal.
    last_refused: Option<Transaction>,
    /// Likewise, a key whose change was overwritten by a transaction that couldn't see it.
    overwritten: Option<Key>,
}

// ANCHOR: state
#[derive(Clone, Deserialize)]
struct Version {
    key: Key,
    value: Value,
    timestamp: u64,
}

#[derive(Clone, Deserialize)]
struct Transaction {
    client: ClientId,
    start: u64,
    reads: Vec<Key>,
    writes: BTreeMap<Key, Value>,
}
// ANCHOR_END: state

const CONFLICT: KVSResponse = KVSResponse::Refused(KVStoreError::Conflict);

type Cx<'a> = Context<'a, Database>;

impl Process for Database {
    type Message = ();
    type Timer = ();
    type Options = Options;

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        self.queue.push((id, op));
        while let Some(next) = self.queue.iter().position(|(id, op)| !self.must_wait(id.client, op, cx)) {
            let (id, op) = self.queue.remove(next);
            let response = self.execute(id.client, op, cx);
            cx.reply(id, response);
        }
    }

    fn boot(_cx: &mut Cx<'_>) -> Self {
        Self::default()
    }

    /// Does nothing, because there is no other server to get messages from.
    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    /// Shows the open transactions in the pictures.
    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &Self::Options) -> Vec<Wait> {
        show::waits(self)
    }

    /// Shows the newest version of each key in the pictures.
    fn values(&self) -> ServerValues<'_> {
        self.versions.iter().map(|version| (&version.key, &version.value)).collect()
    }
}

impl Database {
    fn execute(&mut self, client: ClientId, op: KVSOperation, cx: &mut Cx<'_>) -> KVSResponse {
        // Take the client's transaction out of `open`. `read` and `write` put it back, and everything else ends it.
        let index = self.open.iter().position(|txn| txn.client == client);
        match (op, index.map(|index| self.open.remove(index))) {
            (KVSOperation::Transaction(TransactionOp::Begin), _) => self.begin(client),
            (_, None) => KVSResponse::Refused(KVStoreError::NoTransaction),
            (op, Some(_)) if self.oldest_lock(client, &op, cx).is_some() => CONFLICT,
            (KVSOperation::Get(key), Some(txn)) => self.read(txn, key, cx),
            (KVSOperation::Put(key, value), Some(txn)) => self.write(txn, key, value, cx),
            (KVSOperation::Transaction(TransactionOp::Commit), Some(txn)) => self.commit_and_record(txn, cx),
            (KVSOperation::Transaction(TransactionOp::Abort), Some(txn)) => self.abort(&txn),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    fn begin(&mut self, client: ClientId) -> KVSResponse {
        self.clock += 1;
        self.open.push(Transaction { client, start: self.clock, reads: Vec::new(), writes: BTreeMap::new() });
        KVSResponse::PutOk
    }

    // ANCHOR: write
    fn write(&mut self, mut txn: Transaction, key: Key, value: Value, cx: &mut Cx<'_>) -> KVSResponse {
        if cx.rule(Rule::PrivateWrites, true) {
            txn.writes.insert(key, value);
        } else {
            self.versions.push(Version { key, value, timestamp: txn.start });
        }
        self.open.push(txn);
        KVSResponse::PutOk
    }

    /// Takes back the writes that others could see. Private writes leave nothing to undo.
    fn abort(&mut self, txn: &Transaction) -> KVSResponse {
        self.versions.retain(|version| version.timestamp != txn.start);
        KVSResponse::PutOk
    }
    // ANCHOR_END: write

    fn read(&mut self, mut txn: Transaction, key: Key, cx: &mut Cx<'_>) -> KVSResponse {
        let version = self.version_for(&txn, &key, cx);
        let value = txn.writes.get(&key).or(version.map(|version| &version.value)).cloned();
        txn.reads.push(key);
        self.open.push(txn);
        KVSResponse::found(value)
    }

    // ANCHOR: version_for
    fn version_for(&self, txn: &Transaction, key: &Key, cx: &mut Cx<'_>) -> Option<&Version> {
        for version in self.versions.iter().rev() {
            if version.key != *key || cx.rule(Rule::Snapshot, version.timestamp > txn.start) {
                continue;
            }
            return Some(version);
        }
        None
    }
    // ANCHOR_END: version_for

    fn has_changed(&self, key: &Key, since: u64) -> bool {
        self.versions.iter().any(|version| version.key == *key && version.timestamp > since)
    }

    /// Tries to commit, and records the outcome for the invariants.
    fn commit_and_record(&mut self, txn: Transaction, cx: &mut Cx<'_>) -> KVSResponse {
        let response = self.commit(txn.clone(), cx);
        if response == CONFLICT {
            self.last_refused = Some(txn);
            return response;
        }
        for key in txn.writes.keys() {
            let changes = self.versions.iter().filter(|version| version.key == *key && version.timestamp > txn.start);
            // One of the changes is the transaction's own.
            if cx.rule(Rule::CheckWrites, changes.count() > 1) {
                self.overwritten = Some(key.clone());
            }
        }
        response
    }

    // ANCHOR: commit
    fn commit(&mut self, txn: Transaction, cx: &mut Cx<'_>) -> KVSResponse {
        if self.writes_conflict(&txn, cx) || self.reads_conflict(&txn, cx) {
            return CONFLICT;
        }
        self.clock += 1;
        for (key, value) in txn.writes {
            self.versions.push(Version { key, value, timestamp: self.clock });
        }
        KVSResponse::PutOk
    }
    // ANCHOR_END: commit

    // ANCHOR: writes_conflict
    fn writes_conflict(&self, txn: &Transaction, cx: &mut Cx<'_>) -> bool {
        let is_late = txn.writes.keys().any(|key| self.has_changed(key, txn.start));
        cx.rule(Rule::CheckWrites, is_late)
    }
    // ANCHOR_END: writes_conflict

    // ANCHOR: reads_conflict
    fn reads_conflict(&self, txn: &Transaction, cx: &mut Cx<'_>) -> bool {
        // `writes_conflict` has already checked the keys that the transaction writes.
        let mut only_read = txn.reads.iter().filter(|key| !txn.writes.contains_key(*key));
        let is_outdated = only_read.any(|key| self.has_changed(key, txn.start));
        cx.rule(Rule::CheckReads, is_outdated && !txn.writes.is_empty())
    }
    // ANCHOR_END: reads_conflict

    /// Returns the start timestamp of the oldest other transaction whose lock blocks this request. An open transaction
    /// has an exclusive lock on each key that it has written, and a shared lock on each key that it has read.
    fn oldest_lock(&self, client: ClientId, op: &KVSOperation, cx: &Cx<'_>) -> Option<u64> {
        if !cx.options().locks {
            return None;
        }
        let key = op.key()?;
        let is_in_way = |txn: &&Transaction| txn.writes.contains_key(key) || (op.is_write() && txn.reads.contains(key));
        self.open.iter().filter(|txn| txn.client != client).filter(is_in_way).map(|txn| txn.start).min()
    }

    /// Whether a request has to stay in the queue until another transaction releases a lock.
    ///
    /// With the option `wait_die`, a transaction only waits for younger ones, which rules out deadlocks. If an older
    /// one holds the lock, this returns false, and `execute` aborts the request's transaction.
    fn must_wait(&self, client: ClientId, op: &KVSOperation, cx: &Cx<'_>) -> bool {
        let Some(txn) = self.open.iter().find(|txn| txn.client == client) else { return false };
        let Some(oldest) = self.oldest_lock(client, op, cx) else { return false };
        txn.start < oldest || !cx.options().wait_die
    }
}
