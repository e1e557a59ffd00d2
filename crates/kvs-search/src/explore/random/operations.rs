//! Draws the operations that clients call in a [`RandomRun`].
//!
//! A store with a custom specification brings its own generator of requests, and so does a *keyless* store, which holds
//! a single object such as a counter. All other stores get key-value operations on the keys `k1`, `k2` and so on. Each
//! write has a unique value, so that checkers can tell which write a read has seen.

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, OperationKind, Value, Version, numbered_key};
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;

use super::RandomRun;
use crate::explore::custom;

/// The maximum number of keys in an `mget`.
const MGET_KEYS_MAX: u32 = 8;
/// A conditional put doesn't read its key first, but expects a random version number below this bound.
const GUESSED_VERSIONS: u32 = 4;

/// The kind of operation that a caller wants to draw.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadOrWrite {
    Read,
    Write,
}

impl RandomRun<'_> {
    /// Draws an operation that the store supports. Returns `None` if the store has no clients.
    pub(super) fn draw_operation(&mut self) -> Option<KVSOperation> {
        if !self.config.has_clients() {
            return None;
        }
        if let Some(request) = self.custom_request() {
            return Some(request);
        }
        if !self.config.workload().has_keys() {
            let is_read = self.random.percent(self.workload.reads_percent);
            return self.keyless_request(if is_read { ReadOrWrite::Read } else { ReadOrWrite::Write });
        }

        if self.config.has_transactions() {
            match self.random.below(24) {
                0..=3 => return Some(KVSOperation::Transaction(TransactionOp::Begin)),
                4..=8 => return Some(KVSOperation::Transaction(TransactionOp::Commit)),
                9 => return Some(KVSOperation::Transaction(TransactionOp::Abort)),
                _ => {}
            }
        }
        self.draw_key_value_operation()
    }

    /// Tries to draw an operation of the given kind. Settles for any operation after a few attempts, because the
    /// workload may have none of that kind.
    pub(super) fn draw_preferring(&mut self, kind: ReadOrWrite) -> Option<KVSOperation> {
        const ATTEMPTS: u32 = 5;

        let wants_write = kind == ReadOrWrite::Write;
        for _ in 0..ATTEMPTS {
            let op = self.draw_operation()?;
            if op.is_write() == wants_write {
                return Some(op);
            }
        }
        self.draw_operation()
    }

    /// Draws a request from the store's custom specification. Returns `None` if the store has no specification.
    pub(super) fn custom_request(&mut self) -> Option<KVSOperation> {
        let mut choices = self.swarm.choices.apply(self.values_drawn, &mut self.random);
        let request = custom::request(self.config, self.values_drawn + 1, &mut choices)?;
        self.values_drawn += 1;
        Some(request)
    }

    /// Returns a read or an update for a store that holds a single object, such as a set or a counter, instead of keys.
    pub(super) fn keyless_request(&mut self, kind: ReadOrWrite) -> Option<KVSOperation> {
        const CLIENTS_MAX: u32 = 8;

        // The update needs a number that no other update has. In background traffic, each client's numbers end in the
        // last digit of its node ID. So make our numbers end in a digit that no client uses: the last digit of the ID
        // just past the highest possible client.
        let unused_digit = (self.config.servers + CLIENTS_MAX) % 10;
        let unique_number = (self.values_drawn + 1) * 10 + unused_digit;

        let request = self
            .config
            .workload()
            .request(kind == ReadOrWrite::Read, unique_number)?;
        self.values_drawn += 1;
        Some(request)
    }

    fn draw_key_value_operation(&mut self) -> Option<KVSOperation> {
        let key = self.draw_key();
        if self.swarm.has_commands {
            if reads_several_keys(self.config) && self.random.one_in(6) {
                return Some(self.draw_multi_key_read());
            }
            if self.config.supports(OperationKind::Command) && self.random.one_in(3) {
                return self.draw_command(key);
            }
        }
        if self.random.percent(self.workload.reads_percent) {
            return Some(KVSOperation::Get(key));
        }
        if self.swarm.has_deletes && self.random.percent(self.workload.deletes_percent) {
            return Some(KVSOperation::Delete(key));
        }
        self.draw_put(key)
    }

    fn draw_multi_key_read(&mut self) -> KVSOperation {
        if self.random.one_in(2) {
            let count = self.workload.keys.clamp(1, MGET_KEYS_MAX);
            KVSOperation::MGet((1..=count).map(numbered_key).collect())
        } else {
            KVSOperation::GetAll
        }
    }

    /// Draws a plain or conditional write of a new value.
    fn draw_put(&mut self, key: Key) -> Option<KVSOperation> {
        let value = self.new_value()?;
        if self.swarm.has_conditional_writes {
            if self.config.supports(OperationKind::CompareAndSet) && self.random.one_in(2) {
                // The value of the previous write is a good guess for what the key holds.
                let expected = numbered_value(self.values_drawn.saturating_sub(1))?;
                return Some(KVSOperation::Cas(key, expected, value));
            }
            if self.config.supports(OperationKind::ConditionalPut) && self.random.one_in(3) {
                let version = Version::new(self.random.below(GUESSED_VERSIONS).into());
                return Some(KVSOperation::PutIf(key, value, version));
            }
        }
        Some(KVSOperation::Put(key, value))
    }

    /// Draws an operation that only the replicated state machine supports.
    fn draw_command(&mut self, key: Key) -> Option<KVSOperation> {
        Some(match self.random.below(8) {
            0 | 1 => KVSOperation::PutFor(key, self.new_value()?, self.draw_ttl()),
            2 => KVSOperation::Exists(key),
            3 => KVSOperation::ListKeys,
            4 => KVSOperation::Size,
            5 if self.random.one_in(2) => KVSOperation::Clear,
            _ => {
                let length = 1 + self.random.below(3);
                let commands = (0..length).map(|_| self.draw_batch_operation());
                KVSOperation::Batch(commands.collect::<Option<_>>()?)
            }
        })
    }

    fn draw_batch_operation(&mut self) -> Option<BatchOperation> {
        let key = self.draw_key();
        Some(match self.random.below(10) {
            0..=3 => BatchOperation::Put(key, self.new_value()?),
            4 => BatchOperation::PutFor(key, self.new_value()?, self.draw_ttl()),
            5 => BatchOperation::Get(key),
            6 => BatchOperation::Delete(key),
            7 => BatchOperation::Exists(key),
            8 => BatchOperation::Size,
            // The empty key is invalid on purpose: the store must refuse the batch.
            _ => BatchOperation::Put(Key::new("").ok()?, self.new_value()?),
        })
    }

    fn draw_ttl(&mut self) -> Span {
        Span::from_ms(self.random.one_of([1, 50, 500, 3_000]))
    }

    fn draw_key(&mut self) -> Key {
        numbered_key(1 + self.random.below(self.workload.keys))
    }

    /// Returns a value that no earlier write has used.
    pub(super) fn new_value(&mut self) -> Option<Value> {
        self.values_drawn += 1;
        numbered_value(self.values_drawn)
    }
}

/// Whether the requests of a store include `mget` and `getall`.
pub(crate) fn reads_several_keys(config: &ClusterConfig) -> bool {
    config.sharding.is_some() && !config.has_fixed_shards() && !config.clients_run_transactions()
}

/// Returns the value of the write with this index.
fn numbered_value(index: u32) -> Option<Value> {
    Value::new(&format!("w{index}")).ok()
}
