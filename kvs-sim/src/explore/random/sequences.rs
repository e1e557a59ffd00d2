//! Draws inputs that matter only together. Drawn one by one, they would hardly ever follow each other.

use alloc::vec::Vec;

use kvs_process::disk::FileDamage;
use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, numbered_key};
use kvs_process::store::Fault;

use super::RandomRun;
use crate::Input;

impl RandomRun<'_> {
    /// Sometimes returns inputs for one instant, in place of a single one.
    pub(super) fn draw_sequence(&mut self) -> Option<Vec<Input>> {
        if !self.runner.world().disk(self.damaged).has_rotted() {
            if self.swarm.faults.contains(Fault::FlippedBit) && self.random.one_in(16) {
                return self.draw_flips();
            }
            if self.swarm.faults.contains(Fault::DamagedFile) && self.random.one_in(16) {
                let (node, how) = (self.damaged, self.random.pick(&FileDamage::ALL, FileDamage::Cut));
                let damage = Input::DamageFile { node, how, byte: self.random.below(1 << 20) };
                return Some([Input::Crash(node), damage, Input::Restart(node)].into());
            }
        }
        if self.hunt.config.clients_run_transactions() && self.random.one_in(12) {
            return self.draw_transaction([false, true]);
        }
        // Such servers refuse the requests outside of transactions, so fewer single ones are of use.
        if self.hunt.config.servers_run_transactions() && self.random.one_in(3) {
            let writes = self.random.pick(&[[false, true], [false, false], [true, true]], [false, true]);
            return self.draw_transaction(writes);
        }
        None
    }

    /// Flips one to three bits in a file. A server reads its disk only when it starts, so mostly it also restarts.
    fn draw_flips(&mut self) -> Option<Vec<Input>> {
        let node = self.damaged;
        let disk = self.runner.world().disk(node);
        let (mut files, mut start) = (Vec::new(), 0);
        for content in disk.files_on_medium().filter_map(|file| disk.read_medium(file)).filter(|it| !it.is_empty()) {
            let length = u32::try_from(content.len()).ok()?;
            files.push((start + length, length));
            start += length;
        }
        let (end, length) = self.random.pick(&files, *files.first()?);
        // Flips in the last record and in its seal look like a write that a crash has torn.
        let choices: [&[u32]; 4] = [&[length], &[length, length], &[128, 16], &[length, 128, 16]];
        let distances = self.random.pick(&choices, &[]);
        let bytes: Vec<u32> = distances.iter().map(|most| end - 1 - self.random.below(length.min(*most))).collect();
        let mut inputs: Vec<Input> = bytes.into_iter().map(|byte| Input::FlipBit { node, byte }).collect();
        if self.swarm.allowed.contains(Fault::Crash) && !self.random.one_in(4) {
            inputs.extend([Input::Crash(node), Input::Restart(node)]);
        }
        Some(inputs)
    }

    /// Returns a transaction that uses two keys, and `writes` or reads each. Two that read one key and write the other
    /// can be a write skew. One that reads both and one that writes both can be a read skew.
    pub(super) fn draw_transaction(&mut self, writes: [bool; 2]) -> Option<Vec<Input>> {
        let client = self.any_client();
        if self.queued(client) > 0 {
            return None;
        }
        let keys = self.workload.keys.max(2);
        let first = self.random.below(keys);
        let second = (first + 1 + self.random.below(keys - 1)) % keys;
        let mut access = |number: u32, writes: bool| {
            let key = numbered_key(number + 1);
            Some(if writes { KVSOperation::Put(key, self.new_value()?) } else { KVSOperation::Get(key) })
        };
        let ops = [
            KVSOperation::Transaction(TransactionOp::Begin),
            access(first, writes[0])?,
            access(second, writes[1])?,
            KVSOperation::Transaction(TransactionOp::Commit),
        ];
        Some(ops.map(|op| Input::Call { client, call: Call { op, to: None }.into() }).into())
    }
}
