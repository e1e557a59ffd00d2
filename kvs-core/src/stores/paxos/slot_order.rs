//! The buffer in which a replica puts chosen commands back into the order of their log slots.
//!
//! Only [`GapBuffer::Kept`] restores the order correctly. The other two modes are deliberate bugs that users can switch
//! on.

use kvs_process::data::SortedMap;
use kvs_process::replication::LogCommand;
use serde::Serialize;

use super::GapBuffer;

/// Puts commands into slot order: holds back commands that arrive early, and drops duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SlotOrderEnforcer {
    #[serde(skip)]
    mode: GapBuffer,
    next_slot: u64,
    waiting: SortedMap<u64, LogCommand>,
}

impl SlotOrderEnforcer {
    /// Creates a buffer that starts with slot 0.
    pub fn new(mode: GapBuffer) -> Self {
        Self {
            mode,
            ..Self::default()
        }
    }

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
    ///
    /// Returns false if the command has made the buffer lose the order of slots. That never happens with
    /// [`GapBuffer::Kept`].
    pub fn push(&mut self, slot: u64, command: LogCommand) -> bool {
        match self.mode {
            GapBuffer::Kept => {
                if slot >= self.next_slot {
                    self.waiting.entry(slot).or_insert(command);
                }
                true
            }
            GapBuffer::Restarts => {
                let next_before = self.next_slot;
                self.waiting.insert(slot, command);
                if !self.waiting.contains_key(&self.next_slot) {
                    self.next_slot = 0;
                }
                self.next_slot == next_before
            }
            GapBuffer::None => {
                self.waiting.insert(slot, command);
                let expected_slot = self.next_slot + self.waiting.len() as u64 - 1;
                slot == expected_slot
            }
        }
    }

    /// Returns the next command in order, with its slot. None if it has not arrived.
    pub fn pop(&mut self) -> Option<(u64, LogCommand)> {
        let ready = match self.mode {
            GapBuffer::Kept | GapBuffer::Restarts => (self.next_slot, self.waiting.remove(&self.next_slot)?),
            GapBuffer::None => self.waiting.pop_first()?,
        };
        self.next_slot += 1;
        Some(ready)
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    /// Pushes these slots one by one and returns the slots that are handed out.
    fn handed_out(mode: GapBuffer, slots: &[u64]) -> Vec<u64> {
        let mut buffer = SlotOrderEnforcer::new(mode);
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
            assert_eq!(handed_out(GapBuffer::Kept, slots), vec![0, 1, 2], "{slots:?}");
        }
        assert_eq!(handed_out(GapBuffer::Kept, &[0, 0]), vec![0]);
    }

    /// After a gap, this buffer waits for slot 0 again, and hands it out a second time if a duplicate arrives.
    #[test]
    fn restarting_buffer_gets_stuck_and_repeats_slots() {
        assert_eq!(handed_out(GapBuffer::Restarts, &[0, 2, 1]), vec![0]);
        assert_eq!(handed_out(GapBuffer::Restarts, &[0, 2, 0]), vec![0, 0]);
    }

    #[test]
    fn without_a_buffer_slots_are_delivered_as_they_arrive() {
        assert_eq!(handed_out(GapBuffer::None, &[1, 0, 0]), vec![1, 0, 0]);
    }
}
