//! The buffer in which a replica puts chosen commands back into the order of their log slots.

use kvs_process::data::SortedMap;
use kvs_process::replication::LogCommand;
use serde::Serialize;

/// Puts commands into slot order: holds back commands that arrive early, and drops duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SlotOrderEnforcer {
    next_slot: u64,
    waiting: SortedMap<u64, LogCommand>,
}

impl SlotOrderEnforcer {
    /// Returns the next slot to hand out.
    pub fn next_slot(&self) -> u64 {
        self.next_slot
    }

    /// Returns the commands that wait for earlier slots.
    pub fn waiting(&self) -> &SortedMap<u64, LogCommand> {
        &self.waiting
    }

    /// Whether a command waits for an earlier slot.
    pub fn has_gap(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Skips ahead to `slot`, and drops any earlier commands. Used when a snapshot covers the earlier slots.
    pub fn skip_to(&mut self, slot: u64) {
        self.next_slot = self.next_slot.max(slot);
        self.waiting = self.waiting.split_off(&self.next_slot);
    }

    /// Adds a command. Call [`pop`](Self::pop) until it returns None to get the commands that are ready.
    pub fn push(&mut self, slot: u64, command: LogCommand) {
        if slot >= self.next_slot {
            self.waiting.entry(slot).or_insert(command);
        }
    }

    /// Returns the next command in order, with its slot. None if it has not arrived.
    pub fn pop(&mut self) -> Option<(u64, LogCommand)> {
        let slot = self.next_slot;
        let command = self.waiting.remove(&slot)?;
        self.next_slot += 1;
        Some((slot, command))
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    /// Pushes these slots one by one and returns the slots that are handed out.
    fn handed_out(slots: &[u64]) -> Vec<u64> {
        let mut buffer = SlotOrderEnforcer::default();
        let mut out = Vec::new();
        for slot in slots {
            buffer.push(*slot, LogCommand::Noop);
            while let Some((slot, _)) = buffer.pop() {
                out.push(slot);
            }
        }
        out
    }

    #[test]
    fn slots_are_delivered_in_order_and_once() {
        for slots in [
            &[0, 2, 1][..],
            &[2, 1, 0],
            &[0, 2, 1, 0],
            &[0, 0, 1, 1, 2],
            &[1, 1, 0, 2, 2],
        ] {
            assert_eq!(handed_out(slots), vec![0, 1, 2], "{slots:?}");
        }
        assert_eq!(handed_out(&[0, 0]), vec![0]);
    }
}
