//! The calls and returns of a history, as a doubly linked list that supports backtracking.
//!
//! The search unlinks the events of each operation that it places in its order, so the list holds only what remains to
//! be ordered. An unlinked event keeps its own links. It can therefore be put back in constant time, provided that
//! events are relinked in the reverse order of their removal.

use alloc::vec::Vec;
use core::ops::Index;

/// The index that stands for no event or no operation.
pub(super) const NONE: u32 = u32::MAX;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EventKind {
    Call,
    Return,
}

/// A call or a return, with the indices of its neighbors in the list.
#[derive(Clone, Copy)]
pub(super) struct LinkedEvent {
    pub(super) operation: u32,
    pub(super) kind: EventKind,
    pub(super) next: u32,
    pub(super) previous: u32,
}

/// All events of a history, indexed in the order in which they happened.
#[derive(Clone)]
pub(super) struct EventList {
    events: Vec<LinkedEvent>,
    first: u32,
    last: u32,
    /// The events that were last in the list when they were unlinked. `push` points their `next` at the new event, so
    /// that relinking puts them back in front of that event.
    unlinked_tails: Vec<u32>,
}

impl EventList {
    pub(super) fn new() -> Self {
        Self {
            events: Vec::new(),
            first: NONE,
            last: NONE,
            unlinked_tails: Vec::new(),
        }
    }

    /// Returns the number of events, including the unlinked ones.
    #[inline]
    pub(super) fn len(&self) -> u32 {
        to_u32(self.events.len())
    }

    /// Iterates over all events, including the unlinked ones.
    pub(super) fn iter(&self) -> impl Iterator<Item = &LinkedEvent> {
        self.events.iter()
    }

    /// Returns the index of the first linked event, or [`NONE`].
    #[inline]
    pub(super) fn first(&self) -> u32 {
        self.first
    }

    /// Appends an event, and returns its index.
    #[inline]
    pub(super) fn push(&mut self, operation: u32, kind: EventKind) -> u32 {
        let event = self.len();
        self.events.push(LinkedEvent {
            operation,
            kind,
            next: NONE,
            previous: self.last,
        });
        match self.last {
            NONE => self.first = event,
            last => self.events[last as usize].next = event,
        }
        self.last = event;
        for tail in self.unlinked_tails.drain(..) {
            self.events[tail as usize].next = event;
        }
        event
    }

    #[inline]
    pub(super) fn unlink(&mut self, event: u32) {
        let LinkedEvent { next, previous, .. } = self.events[event as usize];
        match previous {
            NONE => self.first = next,
            previous => self.events[previous as usize].next = next,
        }
        match next {
            NONE => {
                self.last = previous;
                self.unlinked_tails.push(event);
            }
            next => self.events[next as usize].previous = previous,
        }
    }

    /// Puts back `event`, which must be the most recently unlinked event.
    #[inline]
    pub(super) fn relink(&mut self, event: u32) {
        let LinkedEvent { next, previous, .. } = self.events[event as usize];
        match previous {
            NONE => self.first = event,
            previous => self.events[previous as usize].next = event,
        }
        match next {
            NONE => {
                self.last = event;
                self.unlinked_tails.pop();
            }
            next => self.events[next as usize].previous = event,
        }
    }
}

impl Index<u32> for EventList {
    type Output = LinkedEvent;

    #[inline]
    fn index(&self, event: u32) -> &LinkedEvent {
        &self.events[event as usize]
    }
}

/// Narrows an index to 32 bits, saturating at [`NONE`].
#[inline]
pub(super) fn to_u32(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(NONE)
}
