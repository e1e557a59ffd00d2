//! Searches for one order of all operations that a sequential store could have executed.
//!
//! This is Wing and Gong's search ("Testing and verifying concurrent objects", 1993) with Lowe's cache of
//! configurations ("Testing for linearizability", 2017): take any operation that was called before the first return of
//! an operation that is not taken yet, backtrack from dead ends, and never visit a configuration (operations taken,
//! state) twice. Beyond the papers:
//!
//! - A read is taken as soon as it fits the state, without trying alternatives: taking it earlier changes nothing for
//!   the others.
//! - Operations without a return are tried last and never have to be taken. None is taken right before an operation
//!   that leads to the same state without it.
//! - When the history grows, the search continues where it stopped. A dead end stays one, since no later operation can
//!   come before a return that has happened. When an operation returns, only the steps taken since its call are undone.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cell::Cell;

use super::memo::{ShortMemo, fingerprint, member};
use crate::model::{FutureEvent, Lookahead, Model};
use crate::{Budget, Undecided};

/// The budget for checking one shorter history.
const PREFIX: Budget = Budget { steps: 2_000_000, configurations: 1_000_000 };
const NONE: u32 = u32::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Completion {
    /// It has not returned: it may take effect at any time after its call, or never.
    Open,
    /// It took effect before its return.
    Done,
    /// Its outcome is unknown: it took effect before its return or never will.
    MayBeDone,
}

#[derive(Clone)]
struct SearchedOperation<Op> {
    op: Op,
    call: u32,
    end: Completion,
    returned: u32,
    is_read: bool,
    is_taken: bool,
    /// An equal operation that never returns and must be taken before this one, or [`NONE`].
    before: u32,
}

/// A call or a return. The events of operations that are not taken form a linked list, in order.
#[derive(Clone, Copy)]
struct LinkedEvent {
    operation: u32,
    is_call: bool,
    next: u32,
    previous: u32,
}

/// The operations that the search tries next in the present configuration.
#[derive(Clone, Copy)]
enum Candidates {
    /// Reads that fit the state.
    Reads,
    /// Writes that have returned, from this event on.
    Writes(u32),
    /// Writes that have not returned, from this event on.
    Open(u32),
    Exhausted,
}

#[derive(Clone)]
struct SearchStep<State> {
    operation: u32,
    /// The state before the step.
    state: State,
    /// The alternative to try after backtracking. None if there is none.
    instead: Option<Candidates>,
    /// The number of events when the operation was taken.
    events: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SearchStatus {
    Holds,
    /// There is no order, not even for the history up to this event, which is a return.
    Broken(u32),
    Undecided(Undecided),
}

#[derive(Clone)]
pub(super) struct OrderSearch<M: Model> {
    model: M,
    slots: Vec<SearchedOperation<M::Op>>,
    events: Vec<LinkedEvent>,
    first: u32,
    last: u32,
    /// Events that were at the end of the list when they were unlinked. The next appended event becomes their
    /// successor.
    left_last: Vec<u32>,
    path: Vec<SearchStep<M::State>>,
    state: M::State,
    /// The fingerprint of the set of operations on the path.
    taken: u128,
    /// The last operation on the path, if it has not returned. The next operation must need it.
    last_open: Option<u32>,
    seen: ShortMemo,
    /// The number of operations that have not returned.
    open: u32,
    /// The number of operations that have returned and are not taken.
    missing: u32,
    cursor: Candidates,
    /// The latest return that the search failed at. If the history has no order, it has none up to this return.
    furthest: u32,
    /// Whether the model has ruled out states by looking ahead. Then a shorter history may already have no order.
    has_looked_ahead: bool,
    is_broken: bool,
    /// Operations that could have changed the state until their return showed that they did not: each as it was called.
    refused: BTreeMap<u32, M::Op>,
}

impl<M: Model> OrderSearch<M> {
    pub(super) fn new(model: M) -> Self {
        Self {
            state: model.initial(),
            model,
            slots: Vec::new(),
            events: Vec::new(),
            first: NONE,
            last: NONE,
            left_last: Vec::new(),
            path: Vec::new(),
            taken: 0,
            last_open: None,
            seen: ShortMemo::default(),
            open: 0,
            missing: 0,
            cursor: Candidates::Reads,
            furthest: 0,
            has_looked_ahead: false,
            is_broken: false,
            refused: BTreeMap::new(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    /// Returns the number of operations that have returned and have no place in the order yet.
    pub(super) fn missing(&self) -> u32 {
        self.missing
    }

    pub(super) fn is_decided(&self) -> bool {
        self.missing == 0 || self.is_broken
    }

    pub(super) fn op(&self, operation: u32) -> &M::Op {
        &self.slots[operation as usize].op
    }

    /// Returns an operation as it had to be understood until its return.
    pub(super) fn op_until_return(&self, operation: u32) -> &M::Op {
        self.refused.get(&operation).unwrap_or_else(|| self.op(operation))
    }

    /// Returns the calls (true) and returns (false) up to an event, in order.
    pub(super) fn events_up_to(&self, last: u32) -> impl Iterator<Item = (u32, bool)> {
        self.events.iter().take(last as usize + 1).map(|event| (event.operation, event.is_call))
    }

    pub(super) fn end(&self, operation: u32) -> Completion {
        self.slots[operation as usize].end
    }

    pub(super) fn operation_of(&self, event: u32) -> u32 {
        self.events[event as usize].operation
    }

    /// Returns the last event of the shortest history that has no order, given that there is none up to `last`.
    pub(super) fn shortest_broken(&self, last: u32) -> u32 {
        let last = match self.refused.is_empty() {
            true if !self.has_looked_ahead => return last,
            true => last,
            // An operation may have explained answers until its own return showed that it had no effect.
            false => index(self.events.len() - 1),
        };
        let returns: Vec<u32> = (0..=last).filter(|event| !self.events[*event as usize].is_call).collect();
        let shortest = returns.partition_point(|until| {
            let mut search = Self::new(self.model.clone());
            for (operation, is_call) in self.events_up_to(*until) {
                if is_call {
                    search.call(self.op_until_return(operation).clone());
                } else {
                    search.returned(operation, self.op(operation).clone(), self.end(operation));
                }
            }
            !matches!(search.run(&mut PREFIX.clone()), SearchStatus::Broken(_))
        });
        returns.get(shortest).or(returns.last()).copied().unwrap_or(last)
    }

    /// Adds the call of an operation. Returns its number, which is its index among the calls.
    pub(super) fn call(&mut self, op: M::Op) -> u32 {
        self.call_like(op, None)
    }

    /// Adds the call of an operation. If it never returns, `equal` can be an equal operation that never returns either
    /// and must be taken first.
    pub(super) fn call_like(&mut self, op: M::Op, equal: Option<u32>) -> u32 {
        let operation = index(self.slots.len());
        let is_read = self.model.is_read(&op);
        let call = self.append(operation, true);
        self.open += 1;
        let before = equal.unwrap_or(NONE);
        self.slots.push(SearchedOperation {
            op,
            call,
            end: Completion::Open,
            returned: NONE,
            is_read,
            is_taken: false,
            before,
        });
        operation
    }

    /// Adds the return of an operation, with what is now known about it.
    pub(super) fn returned(&mut self, operation: u32, op: M::Op, end: Completion) {
        // Undo the steps since its call: they were taken without knowing the outcome.
        let call = self.slots[operation as usize].call;
        while self.path.last().is_some_and(|step| step.events > call) {
            self.undo_step();
        }
        self.seen.forget(call);
        self.cursor = Candidates::Reads;
        let returned = self.append(operation, false);
        self.open -= 1;
        if self.open == 0 {
            self.seen.keep();
        }
        let is_read = self.model.is_read(&op);
        let slot = &mut self.slots[operation as usize];
        let called = core::mem::replace(&mut slot.op, op);
        if is_read && !slot.is_read {
            self.refused.insert(operation, called);
        }
        (slot.end, slot.returned, slot.is_read) = (end, returned, is_read);
        self.missing += 1;
    }

    fn append(&mut self, operation: u32, is_call: bool) -> u32 {
        let event = index(self.events.len());
        self.events.push(LinkedEvent { operation, is_call, next: NONE, previous: self.last });
        match self.last {
            NONE => self.first = event,
            last => self.events[last as usize].next = event,
        }
        self.last = event;
        for left in self.left_last.drain(..) {
            self.events[left as usize].next = event;
        }
        event
    }

    fn unlink(&mut self, event: u32) {
        let LinkedEvent { next, previous, .. } = self.events[event as usize];
        match previous {
            NONE => self.first = next,
            previous => self.events[previous as usize].next = next,
        }
        match next {
            NONE => {
                self.last = previous;
                self.left_last.push(event);
            }
            next => self.events[next as usize].previous = previous,
        }
    }

    fn relink(&mut self, event: u32) {
        let LinkedEvent { next, previous, .. } = self.events[event as usize];
        match previous {
            NONE => self.first = event,
            previous => self.events[previous as usize].next = event,
        }
        match next {
            NONE => {
                self.last = event;
                self.left_last.pop();
            }
            next => self.events[next as usize].previous = event,
        }
    }

    /// Whether the last operation on the path, which has not returned, would have no effect if this one came next.
    fn is_pointless(&self, op: &M::Op) -> bool {
        self.last_open.is_some_and(|open| self.model.absorbs(op, &self.slots[open as usize].op))
    }

    fn last_open(&self) -> Option<u32> {
        let last = self.path.last()?.operation;
        (self.slots[last as usize].end == Completion::Open).then_some(last)
    }

    fn take(&mut self, operation: u32, state: M::State, instead: Option<Candidates>) {
        let state = core::mem::replace(&mut self.state, state);
        self.path.push(SearchStep { operation, state, instead, events: index(self.events.len()) });
        self.taken ^= member(operation);
        self.last_open = self.last_open();
        self.slots[operation as usize].is_taken = true;
        let SearchedOperation { call, returned, .. } = self.slots[operation as usize];
        self.unlink(call);
        if returned != NONE {
            self.unlink(returned);
            self.missing -= 1;
        }
    }

    /// Undoes the last step. Returns the alternative to try in its place, or None if the path was empty.
    fn undo_step(&mut self) -> Option<Option<Candidates>> {
        let SearchStep { operation, state, instead, .. } = self.path.pop()?;
        self.state = state;
        self.taken ^= member(operation);
        self.last_open = self.last_open();
        self.slots[operation as usize].is_taken = false;
        let SearchedOperation { call, returned, .. } = self.slots[operation as usize];
        if returned != NONE {
            self.relink(returned);
            self.missing += 1;
        }
        self.relink(call);
        Some(instead)
    }

    /// Takes an operation, unless the resulting configuration was seen before or can't lead to an order.
    fn try_to_take(&mut self, operation: u32, state: M::State, instead: Candidates) -> bool {
        let is_open = self.slots[operation as usize].end == Completion::Open;
        let looked_at = Cell::new(0);
        let outlook = self.model.outlook(state, self.left_without(operation, &looked_at));
        let state = match outlook {
            // No other operation would see its effect, so the search can leave it out.
            Lookahead::Unseen(_) if is_open => return false,
            Lookahead::Open(state) | Lookahead::Unseen(state) => state,
            Lookahead::Doomed => {
                self.furthest = self.furthest.max(looked_at.get());
                self.has_looked_ahead = true;
                return false;
            }
        };
        let last_open = is_open.then_some(operation);
        let configuration = configuration(self.taken ^ member(operation), &state, last_open);
        if !self.seen.insert(configuration, index(self.events.len())) {
            return false;
        }
        self.take(operation, state, Some(instead));
        true
    }

    /// Returns the events that are left once an operation is taken. `looked_at` receives the last return among those
    /// that were read.
    fn left_without(&self, operation: u32, looked_at: &Cell<u32>) -> impl Iterator<Item = FutureEvent<'_, M::Op>> {
        let mut event = self.first;
        core::iter::from_fn(move || {
            while event != NONE {
                let LinkedEvent { operation: other, is_call, next, .. } = self.events[event as usize];
                let here = core::mem::replace(&mut event, next);
                let slot = &self.slots[other as usize];
                match (is_call, slot.end) {
                    _ if other == operation => {}
                    (true, Completion::Open) => return Some(FutureEvent::Open(&slot.op)),
                    (true, _) => return Some(FutureEvent::Called(&slot.op)),
                    (false, Completion::Done) => {
                        looked_at.set(here);
                        return Some(FutureEvent::Returned(&slot.op));
                    }
                    (false, _) => {}
                }
            }
            None
        })
    }

    /// Continues the search until it has an answer or the budget runs out.
    pub(super) fn run(&mut self, budget: &mut Budget) -> SearchStatus {
        while !self.is_decided() {
            if self.seen.len() >= budget.configurations as usize {
                return SearchStatus::Undecided(Undecided::OutOfMemory);
            }
            if !budget.take() {
                return SearchStatus::Undecided(Undecided::OutOfSteps);
            }
            self.cursor = match self.cursor {
                Candidates::Reads => self.take_reads(budget),
                Candidates::Writes(from) => self.take_write(from, Completion::Done, budget),
                Candidates::Open(from) => self.take_write(from, Completion::Open, budget),
                Candidates::Exhausted => match self.backtrack() {
                    Some(instead) => instead,
                    None => {
                        self.is_broken = true;
                        Candidates::Exhausted
                    }
                },
            };
        }
        if self.is_broken { SearchStatus::Broken(self.furthest) } else { SearchStatus::Holds }
    }

    fn backtrack(&mut self) -> Option<Candidates> {
        loop {
            if let Some(instead) = self.undo_step()? {
                return Some(instead);
            }
        }
    }

    fn take_reads(&mut self, budget: &mut Budget) -> Candidates {
        let mut event = self.first;
        while event != NONE {
            let LinkedEvent { operation, is_call, next, previous } = self.events[event as usize];
            let slot = &self.slots[operation as usize];
            if !is_call {
                break;
            }
            event = next;
            if !slot.is_read || slot.end != Completion::Done {
                continue;
            }
            budget.steps = budget.steps.saturating_sub(1);
            if let Some(state) = self.model.step(&self.state, &slot.op) {
                self.take(operation, state, None);
                // The operation's return may have been the next event, which is unlinked now.
                event = if previous == NONE { self.first } else { self.events[previous as usize].next };
            }
        }
        Candidates::Writes(self.first)
    }

    /// Tries writes up to the first return: those that have returned, or those that have not.
    fn take_write(&mut self, from: u32, which: Completion, budget: &mut Budget) -> Candidates {
        let mut event = from;
        while event != NONE {
            let LinkedEvent { operation, is_call, next, .. } = self.events[event as usize];
            let slot = &self.slots[operation as usize];
            if !is_call {
                return self.at_return(event, which);
            }
            event = next;
            let is_second = slot.before != NONE && !self.slots[slot.before as usize].is_taken;
            if slot.is_read || (slot.end == Completion::Open) != (which == Completion::Open) || is_second {
                continue;
            }
            budget.steps = budget.steps.saturating_sub(1);
            let instead = if which == Completion::Open { Candidates::Open(next) } else { Candidates::Writes(next) };
            if !self.is_pointless(&slot.op)
                && let Some(state) = self.model.step(&self.state, &slot.op)
                && self.try_to_take(operation, state, instead)
            {
                return Candidates::Reads;
            }
        }
        if which == Completion::Open { Candidates::Exhausted } else { Candidates::Open(self.first) }
    }

    /// Handles the first return of an operation that is not taken: it must be taken before any operation that was
    /// called later.
    fn at_return(&mut self, event: u32, which: Completion) -> Candidates {
        if which == Completion::Done {
            return Candidates::Open(self.first);
        }
        let operation = self.operation_of(event);
        if self.slots[operation as usize].end == Completion::MayBeDone {
            // It has not taken effect by now, so it never will.
            let state = self.state.clone();
            if self.try_to_take(operation, state, Candidates::Exhausted) {
                return Candidates::Reads;
            }
            return Candidates::Exhausted;
        }
        self.furthest = self.furthest.max(event);
        Candidates::Exhausted
    }
}

/// Returns the fingerprint of what the rest of the search depends on.
fn configuration(taken: u128, state: &impl core::hash::Hash, last_open: Option<u32>) -> u128 {
    // Rotate the parts, so that a state is never taken for an operation.
    let open = last_open.map_or(0, |open| member(open).rotate_left(32));
    taken ^ fingerprint(state).rotate_left(64) ^ open
}

fn index(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(NONE)
}
