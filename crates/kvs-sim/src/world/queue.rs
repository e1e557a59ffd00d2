//! The event queue, ordered by (time, sequence number).
//!
//! A binary heap of small keys over a slab of payloads. Pushing and popping cost O(log n), canceling O(1), and in a
//! steady state nothing is allocated.

use alloc::collections::BinaryHeap;
use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;

/// A handle of a queued event, valid until the event leaves the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ticket {
    pub(super) sequence: Sequence,
    slot: u32,
}

/// An event with its position in the queue's order.
#[derive(Clone, Debug)]
pub(super) struct QueueEntry<T> {
    pub(super) at: Time,
    /// Identifies the event, and orders the events that are due at the same time.
    pub(super) sequence: Sequence,
    pub(super) event: T,
}

/// A heap element, which points to an event in `EventQueue::slots`. The field order matters: events are sorted by time
/// first, and then by sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct HeapKey {
    at: Time,
    sequence: Sequence,
    slot: u32,
}

#[derive(Clone, Debug)]
pub(super) struct EventQueue<T> {
    /// The keys of the queued events, with the earliest on top. Canceling an event only empties its entry in `slots`.
    /// Its key stays here until it reaches the top, where `skip_canceled` discards it.
    heap: BinaryHeap<Reverse<HeapKey>>,
    slots: Vec<Option<QueueEntry<T>>>,
    free_slots: Vec<u32>,
    next_sequence: u64,
}

impl<T> EventQueue<T> {
    pub(super) fn new() -> Self {
        Self {
            heap: BinaryHeap::new(),
            slots: Vec::new(),
            free_slots: Vec::new(),
            next_sequence: 0,
        }
    }

    /// Allocates a sequence number. Messages use it as their ID, even if they are queued later or never.
    pub(super) fn next_sequence(&mut self) -> Sequence {
        let sequence = Sequence(self.next_sequence);
        self.next_sequence += 1;
        sequence
    }

    pub(super) fn push(&mut self, at: Time, event: T) -> Ticket {
        let sequence = self.next_sequence();
        self.push_with_sequence(sequence, at, event)
    }

    /// Queues an event that already has a sequence number.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "four billion things in flight do not fit in memory"
    )]
    pub(super) fn push_with_sequence(&mut self, sequence: Sequence, at: Time, event: T) -> Ticket {
        let entry = Some(QueueEntry { at, sequence, event });
        let slot = match self.free_slots.pop() {
            Some(slot) => {
                self.slots[slot as usize] = entry;
                slot
            }
            None => {
                self.slots.push(entry);
                (self.slots.len() - 1) as u32
            }
        };
        self.heap.push(Reverse(HeapKey { at, sequence, slot }));
        Ticket { sequence, slot }
    }

    /// Removes and returns the earliest event.
    pub(super) fn pop(&mut self) -> Option<QueueEntry<T>> {
        self.skip_canceled();
        let Reverse(HeapKey { slot, .. }) = self.heap.pop()?;
        debug_assert!(self.slots[slot as usize].is_some(), "canceled events were skipped");
        let entry = self.slots[slot as usize].take()?;
        self.free_slots.push(slot);
        Some(entry)
    }

    pub(super) fn next_time(&mut self) -> Option<Time> {
        self.skip_canceled();
        self.heap.peek().map(|Reverse(key)| key.at)
    }

    fn skip_canceled(&mut self) {
        while let Some(&Reverse(HeapKey { at, sequence, slot })) = self.heap.peek() {
            // Compare the time, too: a canceled event may have been queued again for another time, with the same
            // sequence number and in the same slot.
            let is_current = |entry: &QueueEntry<T>| entry.sequence == sequence && entry.at == at;
            if self.slots[slot as usize].as_ref().is_some_and(is_current) {
                return;
            }
            self.heap.pop();
        }
    }

    /// Removes and returns an event, unless it has already left the queue.
    pub(super) fn cancel(&mut self, ticket: Ticket) -> Option<T> {
        let slot = self.slots.get_mut(ticket.slot as usize)?;
        let entry = slot.take_if(|entry| entry.sequence == ticket.sequence)?;
        self.free_slots.push(ticket.slot);
        Some(entry.event)
    }

    /// Returns when an event is due, or `None` if it has left the queue.
    pub(super) fn due(&self, ticket: Ticket) -> Option<Time> {
        let entry = self.slots.get(ticket.slot as usize)?.as_ref()?;
        (entry.sequence == ticket.sequence).then_some(entry.at)
    }

    /// Finds an event by its number, with a linear search.
    pub(super) fn find(&self, sequence: Sequence) -> Option<(Ticket, &T)> {
        for (slot, entry) in (0..).zip(&self.slots) {
            if let Some(entry) = entry
                && entry.sequence == sequence
            {
                return Some((Ticket { sequence, slot }, &entry.event));
            }
        }
        None
    }

    pub(super) fn len(&self) -> usize {
        self.slots.len() - self.free_slots.len()
    }

    /// Iterates over all queued events, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &QueueEntry<T>> {
        self.slots.iter().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pops_by_time_then_by_insertion() {
        let mut queue = EventQueue::new();
        for (at, event) in [(5, 'c'), (1, 'a'), (5, 'd'), (2, 'b')] {
            queue.push(Time::from_us(at), event);
        }
        let order: Vec<char> = core::iter::from_fn(|| queue.pop().map(|entry| entry.event)).collect();
        assert_eq!(order, ['a', 'b', 'c', 'd']);
    }

    #[test]
    fn cancelled_ticket_stays_cancelled_when_its_slot_is_reused() {
        let mut queue = EventQueue::new();
        let first = queue.push(Time::from_us(1), 'x');
        assert_eq!(queue.cancel(first), Some('x'));
        queue.push(Time::from_us(9), 'y');
        assert_eq!(queue.cancel(first), None);
        assert_eq!(queue.len(), 1);
        assert_eq!(queue.next_time(), Some(Time::from_us(9)));
        assert_eq!(queue.pop().map(|entry| entry.event), Some('y'));
        assert!(queue.pop().is_none());
    }

    #[test]
    fn reinserted_item_is_due_only_at_its_new_time() {
        let mut queue = EventQueue::new();
        let first = queue.push(Time::from_us(1), 'x');
        queue.push(Time::from_us(5), 'y');
        assert_eq!(queue.cancel(first), Some('x'));
        queue.push_with_sequence(first.sequence, Time::from_us(9), 'x');
        assert_eq!(queue.next_time(), Some(Time::from_us(5)));
        let order: Vec<_> = core::iter::from_fn(|| queue.pop().map(|entry| (entry.at.as_us(), entry.event))).collect();
        assert_eq!(order, [(5, 'y'), (9, 'x')]);
    }
}
