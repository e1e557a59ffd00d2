//! The event queue, ordered by (time, sequence number).
//!
//! A binary heap of small tickets over a slab of payloads. Pushing and popping cost O(log n), canceling O(1), and in a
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

#[derive(Clone, Debug)]
struct Waiting<T> {
    at: Time,
    sequence: Sequence,
    what: T,
}

#[derive(Clone, Debug)]
pub(super) struct Queue<T> {
    // The ticket of a canceled event stays in the heap until it is popped. By then its slot is empty or reused.
    heap: BinaryHeap<Reverse<(Time, u64, u32)>>,
    slots: Vec<Option<Waiting<T>>>,
    free: Vec<u32>,
    next: u64,
}

impl<T> Queue<T> {
    pub(super) fn new() -> Self {
        Self { heap: BinaryHeap::new(), slots: Vec::new(), free: Vec::new(), next: 0 }
    }

    /// Returns a number for something that never enters the queue, such as a message that is lost at once.
    pub(super) fn next_sequence(&mut self) -> Sequence {
        let sequence = Sequence(self.next);
        self.next += 1;
        sequence
    }

    pub(super) fn push(&mut self, at: Time, what: T) -> Ticket {
        let sequence = self.next_sequence();
        self.push_as(sequence, at, what)
    }

    /// Queues an event under a number that was assigned before.
    #[expect(clippy::cast_possible_truncation, reason = "four billion things in flight do not fit in memory")]
    pub(super) fn push_as(&mut self, sequence: Sequence, at: Time, what: T) -> Ticket {
        let waiting = Some(Waiting { at, sequence, what });
        let slot = match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = waiting;
                slot
            }
            None => {
                self.slots.push(waiting);
                (self.slots.len() - 1) as u32
            }
        };
        self.heap.push(Reverse((at, sequence.0, slot)));
        Ticket { sequence, slot }
    }

    pub(super) fn pop(&mut self) -> Option<(Time, Sequence, T)> {
        self.skip_cancelled();
        let Reverse((_, _, slot)) = self.heap.pop()?;
        debug_assert!(self.slots[slot as usize].is_some(), "canceled events were skipped");
        let waiting = self.slots[slot as usize].take()?;
        self.free.push(slot);
        Some((waiting.at, waiting.sequence, waiting.what))
    }

    pub(super) fn next_at(&mut self) -> Option<Time> {
        self.skip_cancelled();
        self.heap.peek().map(|Reverse((at, _, _))| *at)
    }

    fn skip_cancelled(&mut self) {
        while let Some(&Reverse((at, sequence, slot))) = self.heap.peek() {
            // Compares the time too, because an event that was canceled and queued again under its number may be in the
            // same slot.
            let named = |waiting: &Waiting<T>| waiting.sequence.0 == sequence && waiting.at == at;
            if self.slots[slot as usize].as_ref().is_some_and(named) {
                return;
            }
            self.heap.pop();
        }
    }

    pub(super) fn cancel(&mut self, ticket: Ticket) -> Option<T> {
        let slot = self.slots.get_mut(ticket.slot as usize)?;
        let waiting = slot.take_if(|waiting| waiting.sequence == ticket.sequence)?;
        self.free.push(ticket.slot);
        Some(waiting.what)
    }

    /// Returns the time of an event; None if it is not in the queue.
    pub(super) fn due(&self, ticket: Ticket) -> Option<Time> {
        let waiting = self.slots.get(ticket.slot as usize)?.as_ref()?;
        (waiting.sequence == ticket.sequence).then_some(waiting.at)
    }

    /// Finds an event by its number, with a linear search.
    pub(super) fn find(&self, sequence: Sequence) -> Option<(Ticket, &T)> {
        for (slot, waiting) in (0..).zip(&self.slots) {
            if let Some(waiting) = waiting
                && waiting.sequence == sequence
            {
                return Some((Ticket { sequence, slot }, &waiting.what));
            }
        }
        None
    }

    pub(super) fn len(&self) -> usize {
        self.slots.len() - self.free.len()
    }

    /// Iterates over all queued events, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Time, Sequence, &T)> {
        self.slots.iter().flatten().map(|waiting| (waiting.at, waiting.sequence, &waiting.what))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pops_by_time_then_by_insertion() {
        let mut queue = Queue::new();
        for (at, what) in [(5, 'c'), (1, 'a'), (5, 'd'), (2, 'b')] {
            queue.push(Time::from_us(at), what);
        }
        let order: Vec<char> = core::iter::from_fn(|| queue.pop().map(|(_, _, what)| what)).collect();
        assert_eq!(order, ['a', 'b', 'c', 'd']);
    }

    #[test]
    fn cancelled_ticket_stays_cancelled_when_its_slot_is_reused() {
        let mut queue = Queue::new();
        let first = queue.push(Time::from_us(1), 'x');
        assert_eq!(queue.cancel(first), Some('x'));
        queue.push(Time::from_us(9), 'y');
        assert_eq!(queue.cancel(first), None);
        assert_eq!(queue.len(), 1);
        assert_eq!(queue.next_at(), Some(Time::from_us(9)));
        assert_eq!(queue.pop().map(|(_, _, what)| what), Some('y'));
        assert!(queue.pop().is_none());
    }

    #[test]
    fn reinserted_item_is_due_only_at_its_new_time() {
        let mut queue = Queue::new();
        let first = queue.push(Time::from_us(1), 'x');
        queue.push(Time::from_us(5), 'y');
        assert_eq!(queue.cancel(first), Some('x'));
        queue.push_as(first.sequence, Time::from_us(9), 'x');
        assert_eq!(queue.next_at(), Some(Time::from_us(5)));
        let order: Vec<_> = core::iter::from_fn(|| queue.pop().map(|(at, _, what)| (at.as_us(), what))).collect();
        assert_eq!(order, [(5, 'y'), (9, 'x')]);
    }
}
