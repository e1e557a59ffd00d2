//! Draws sequences of inputs for a [`RandomRun`] that matter only together: disk damage followed by a restart, or the
//! steps of a transaction. Drawn one by one, these inputs would hardly ever follow each other.

use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::disk::FileDamage;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, numbered_key};
use kvs_process::store::Fault;
use kvs_sim::Input;

use super::RandomRun;
use super::operations::ReadOrWrite::{self, Read, Write};

/// The exclusive upper bound for the random `byte` of an `Input::DamageFile`, which decides where the damage is.
const DAMAGED_BYTE_BOUND: u32 = 1 << 20;
/// A bit flip within this many bytes of the end of a log probably hits its last record.
const LAST_RECORD_BYTES: u32 = 128;
/// A bit flip within this many bytes of the end of a log probably hits the *seal*, which marks a record as complete.
const SEAL_BYTES: u32 = 16;

impl RandomRun<'_> {
    /// Occasionally draws several inputs to apply at the same instant. On `None`, the caller draws a single input.
    pub(super) fn draw_sequence(&mut self) -> Option<Vec<Input>> {
        let is_disk_intact = !self.runner.world().disk(self.damage_target).has_rotted();
        if is_disk_intact {
            if self.swarm.injected.contains(Fault::FlippedBit) && self.random.one_in(16) {
                return self.draw_bit_flips();
            }
            if self.swarm.injected.contains(Fault::DamagedFile) && self.random.one_in(16) {
                return Some(self.draw_file_damage());
            }
        }

        if self.config.clients_run_transactions() && self.random.one_in(12) {
            return self.draw_transaction([Read, Write]);
        }
        // Servers that run transactions refuse any request outside of one, so they get whole transactions more often.
        if self.config.servers_run_transactions() && self.random.one_in(3) {
            let accesses = self.random.one_of([[Read, Write], [Read, Read], [Write, Write]]);
            return self.draw_transaction(accesses);
        }
        None
    }

    /// Draws damage to a file, between a crash and a restart of its server.
    fn draw_file_damage(&mut self) -> Vec<Input> {
        let node = self.damage_target;
        let how = self.random.one_of(FileDamage::ALL);
        let byte = self.random.below(DAMAGED_BYTE_BOUND);
        vec![
            Input::Crash(node),
            Input::DamageFile { node, how, byte },
            Input::Restart(node),
        ]
    }

    /// Draws one to three bit flips in one file. Returns `None` if the disk is empty.
    fn draw_bit_flips(&mut self) -> Option<Vec<Input>> {
        let node = self.damage_target;
        let file = self.draw_file()?;
        let length = file.end - file.start;

        // Each choice is a list of flips, given as their maximum distances from the end of the file. Hitting both the
        // last record and the seal that marks it as complete is a hard case for recovery, because it looks like a write
        // that was torn by a crash.
        let choices: [&[u32]; 4] = [
            &[length],
            &[length, length],
            &[LAST_RECORD_BYTES, SEAL_BYTES],
            &[length, LAST_RECORD_BYTES, SEAL_BYTES],
        ];
        let mut inputs = Vec::new();
        for &distance_max in self.random.one_of(choices) {
            let distance = self.random.below(distance_max.min(length));
            inputs.push(Input::FlipBit {
                node,
                byte: file.end - 1 - distance,
            });
        }

        // Most servers read their disk only when they start, and wouldn't notice the flips without a restart.
        if self.swarm.allowed.contains(Fault::Crash) && !self.random.one_in(4) {
            inputs.extend([Input::Crash(node), Input::Restart(node)]);
        }
        Some(inputs)
    }

    /// Draws a non-empty file to damage, and returns the range of its bytes. As in [`Input::FlipBit`], bytes are
    /// numbered consecutively across all files of the disk.
    fn draw_file(&mut self) -> Option<Range<u32>> {
        let disk = self.runner.world().disk(self.damage_target);
        let mut files = Vec::new();
        let mut start = 0;
        for content in disk.files_on_medium().filter_map(|file| disk.read_medium(file)) {
            let end = start + u32::try_from(content.len()).ok()?;
            if !content.is_empty() {
                files.push(start..end);
            }
            start = end;
        }
        self.random.choose(&files).cloned()
    }

    /// Draws a random client, and a transaction for it that accesses two different keys. Returns `None` if that client
    /// already has queued operations.
    ///
    /// Two `[Read, Write]` transactions can show write skew. `[Read, Read]` and `[Write, Write]` can show read skew.
    pub(super) fn draw_transaction(&mut self, accesses: [ReadOrWrite; 2]) -> Option<Vec<Input>> {
        let client = self.any_client();
        if self.queued_operations(client) > 0 {
            return None;
        }

        let (first, second) = self.random.two_below(self.workload.keys.max(2));
        let ops = [
            KVSOperation::Transaction(TransactionOp::Begin),
            self.get_or_put(accesses[0], first)?,
            self.get_or_put(accesses[1], second)?,
            KVSOperation::Transaction(TransactionOp::Commit),
        ];
        Some(ops.map(|op| Input::call(client, op, None)).into())
    }

    pub(super) fn get_or_put(&mut self, access: ReadOrWrite, key_index: u32) -> Option<KVSOperation> {
        let key = numbered_key(key_index + 1);
        match access {
            Read => Some(KVSOperation::Get(key)),
            Write => Some(KVSOperation::Put(key, self.new_value()?)),
        }
    }
}
