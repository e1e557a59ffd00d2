//! Searches for one order of all operations that a sequential store could have executed.
//!
//! This is Wing and Gong's search ("Testing and verifying concurrent objects", 1993) with Lowe's cache of
//! configurations ("Testing for linearizability", 2017). To *take* an operation is to append it to the order and apply
//! it to the model. An operation may be taken if it was called before any of the remaining operations returned. The
//! search backtracks from dead ends, and never visits a *configuration* (the set of taken operations plus the state)
//! twice. Beyond the papers:
//!
//! - A read is taken as soon as it fits the state, without trying alternatives. It doesn't change the state, so
//!   delaying it can never help.
//! - *Open* operations, which have not returned, are tried last and never have to be taken. An open operation is never
//!   followed directly by an operation that erases its effect, since leaving it out gives the same state.
//! - When the history grows, the search continues where it stopped. A dead end remains a dead end, since no new
//!   operation can come before a return that has already happened. When an operation returns, the search undoes only
//!   what it has taken since that operation was called.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cell::Cell;

use super::events::{EventKind, EventList, LinkedEvent, NONE, to_u32};
use super::memo::{RevertibleMemo, fingerprint, member_fingerprint};
use crate::model::{FutureEvent, Lookahead, Model};
use crate::{Budget, Undecided};

/// The budget for checking one prefix of a history, when looking for the shortest prefix that is not linearizable.
const PREFIX_BUDGET: Budget = Budget {
    steps: 2_000_000,
    configurations: 1_000_000,
};

/// Whether an operation has returned, and what that implies about its effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReturnStatus {
    /// The operation has not returned. It may take effect at any time after its call, or never.
    Open,
    /// The operation took effect before its return.
    Done,
    /// The operation returned with an unknown outcome. It either took effect before its return or never will.
    Unknown,
}

#[derive(Clone)]
struct SearchedOperation<Op> {
    op: Op,
    /// The index of the call among the events.
    call: u32,
    status: ReturnStatus,
    /// The index of the return among the events, or [`NONE`].
    returned: u32,
    is_read: bool,
    is_taken: bool,
    /// An operation that must come before this one in the order, or [`NONE`]. See [`OrderSearch::call_after`].
    predecessor: u32,
}

/// The operations that the search tries next in the current configuration.
#[derive(Clone, Copy)]
enum Candidates {
    /// Reads whose results match the current state.
    Reads,
    /// Writes, starting at the event `from`. `pass` selects either those that have returned or those that haven't.
    Writes { pass: WritePass, from: u32 },
    /// Nothing is left to try, so the search must backtrack.
    Exhausted,
}

/// Which writes the search is trying. It first tries those that have returned, and then those that are still open.
#[derive(Clone, Copy, PartialEq, Eq)]
enum WritePass {
    Returned,
    Open,
}

/// An operation that the search has appended to its order, with the information needed to undo that.
#[derive(Clone)]
struct TakenOperation<State> {
    operation: u32,
    previous_state: State,
    /// Where to continue after undoing the operation. None for a read, which has no alternatives.
    alternative: Option<Candidates>,
    /// How many events the history had when the operation was taken.
    history_length: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SearchStatus {
    Holds,
    /// The history up to the return event with this index is not linearizable.
    Broken(u32),
    Undecided(Undecided),
}

/// The history of one object, and a resumable search for an order of its operations.
#[derive(Clone)]
pub(super) struct OrderSearch<M: Model> {
    model: M,
    operations: Vec<SearchedOperation<M::Op>>,
    /// All calls and returns. An operation's events are unlinked from the list while the operation is in `path`.
    events: EventList,
    /// The order built so far.
    path: Vec<TakenOperation<M::State>>,
    state: M::State,
    /// The fingerprint of the set of operations on the path.
    taken_fingerprint: u128,
    /// The last operation in `path`, if it hasn't returned yet. The search never follows it with an operation that
    /// erases its effect, because leaving it out would give the same state.
    last_open: Option<u32>,
    visited: RevertibleMemo,
    /// The number of operations that have not returned.
    open_count: u32,
    /// The number of operations that have returned but aren't in `path` yet.
    unordered: u32,
    candidates: Candidates,
    /// The latest return event that the search reached but couldn't get past. If the whole search fails, the events up
    /// to this one are enough to make it fail.
    furthest_dead_end: u32,
    /// Whether [`Model::look_ahead`] has ruled out a state. It may do so because of a distant return, so the first
    /// violation can then be earlier than `furthest_dead_end`.
    has_pruned: bool,
    is_broken: bool,
    /// Operations that were called as writes but turned out to change nothing, such as a failed compare-and-set. Holds
    /// each in the form in which it was called.
    refused_writes: BTreeMap<u32, M::Op>,
}

impl<M: Model> OrderSearch<M> {
    pub(super) fn new(model: M) -> Self {
        Self {
            state: model.initial(),
            model,
            operations: Vec::new(),
            events: EventList::new(),
            path: Vec::new(),
            taken_fingerprint: 0,
            last_open: None,
            visited: RevertibleMemo::default(),
            open_count: 0,
            unordered: 0,
            candidates: Candidates::Reads,
            furthest_dead_end: 0,
            has_pruned: false,
            is_broken: false,
            refused_writes: BTreeMap::new(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.operations.len()
    }

    /// Returns the number of operations that have returned and have no place in the order yet.
    pub(super) fn unordered(&self) -> u32 {
        self.unordered
    }

    pub(super) fn is_decided(&self) -> bool {
        self.unordered == 0 || self.is_broken
    }

    pub(super) fn op(&self, operation: u32) -> &M::Op {
        &self.operations[operation as usize].op
    }

    /// Returns an operation as it looked before its return. This differs from [`op`](Self::op) only for a write that
    /// was refused, such as a failed compare-and-set.
    pub(super) fn op_as_called(&self, operation: u32) -> &M::Op {
        self.refused_writes
            .get(&operation)
            .unwrap_or_else(|| self.op(operation))
    }

    /// Returns the calls and returns up to and including the event `last`, each with its operation.
    pub(super) fn events_up_to(&self, last: u32) -> impl Iterator<Item = (u32, EventKind)> {
        self.events
            .iter()
            .take(last as usize + 1)
            .map(|event| (event.operation, event.kind))
    }

    pub(super) fn status(&self, operation: u32) -> ReturnStatus {
        self.operations[operation as usize].status
    }

    pub(super) fn operation_of(&self, event: u32) -> u32 {
        self.events[event].operation
    }

    /// Returns the last event of the shortest non-linearizable prefix of the history. The prefix up to `last` must
    /// already be known to be non-linearizable.
    pub(super) fn first_broken_event(&self, mut last: u32) -> u32 {
        if !self.refused_writes.is_empty() {
            // A refused write can explain other answers until its return shows that it had no effect, so the violation
            // may only become certain after `last`.
            last = self.events.len() - 1;
        } else if !self.has_pruned {
            // The search got past every return before `last`, so all shorter prefixes are linearizable.
            return last;
        }

        let returns: Vec<u32> = (0..=last)
            .filter(|event| self.events[*event].kind == EventKind::Return)
            .collect();
        let shortest = returns.partition_point(|event| !self.is_broken_up_to(*event));
        returns.get(shortest).or(returns.last()).copied().unwrap_or(last)
    }

    /// Runs a fresh search on the history up to the event `last`, and returns whether it finds a violation.
    fn is_broken_up_to(&self, last: u32) -> bool {
        let mut search = Self::new(self.model.clone());
        for (operation, kind) in self.events_up_to(last) {
            if kind == EventKind::Call {
                search.call(self.op_as_called(operation).clone());
            } else {
                search.returned(operation, self.op(operation).clone(), self.status(operation));
            }
        }
        let mut budget = PREFIX_BUDGET;
        matches!(search.run(&mut budget), SearchStatus::Broken(_))
    }

    /// Adds the call of an operation. Returns its number, which is its index among the calls.
    pub(super) fn call(&mut self, op: M::Op) -> u32 {
        self.call_after(op, None)
    }

    /// Adds the call of an operation that the search may only place after `predecessor` in its order.
    ///
    /// Equal operations that never return are interchangeable. Chaining them keeps the search from trying all of their
    /// permutations.
    pub(super) fn call_after(&mut self, op: M::Op, predecessor: Option<u32>) -> u32 {
        let operation = to_u32(self.operations.len());
        let is_read = self.model.is_read(&op);
        let call = self.events.push(operation, EventKind::Call);
        self.open_count += 1;
        self.operations.push(SearchedOperation {
            op,
            call,
            status: ReturnStatus::Open,
            returned: NONE,
            is_read,
            is_taken: false,
            predecessor: predecessor.unwrap_or(NONE),
        });
        operation
    }

    /// Adds the return of an operation, with what is now known about it.
    pub(super) fn returned(&mut self, operation: u32, op: M::Op, status: ReturnStatus) {
        // Undo what the search has done since the call, because it didn't know this operation's outcome then.
        let call = self.operations[operation as usize].call;
        while let Some(taken) = self.path.pop_if(|taken| taken.history_length > call) {
            self.undo(taken);
        }
        self.visited.forget_after(call);
        self.candidates = Candidates::Reads;

        let returned = self.events.push(operation, EventKind::Return);
        self.open_count -= 1;
        if self.open_count == 0 {
            // A return only makes the search forget what it has visited since the matching call. No call is pending, so
            // everything visited so far can be kept for good.
            self.visited.commit();
        }

        let is_read = self.model.is_read(&op);
        let entry = &mut self.operations[operation as usize];
        let called = core::mem::replace(&mut entry.op, op);
        if is_read && !entry.is_read {
            self.refused_writes.insert(operation, called);
        }
        entry.status = status;
        entry.returned = returned;
        entry.is_read = is_read;
        self.unordered += 1;
    }

    /// Whether the path ends with an open operation whose effect `op` would erase.
    fn absorbs_last_open(&self, op: &M::Op) -> bool {
        self.last_open
            .is_some_and(|open| self.model.absorbs(op, &self.operations[open as usize].op))
    }

    fn open_at_end_of_path(&self) -> Option<u32> {
        let last = self.path.last()?.operation;
        (self.operations[last as usize].status == ReturnStatus::Open).then_some(last)
    }

    /// Appends an operation to the order. `state` is the state after it, and `alternative` is what to try instead if
    /// this leads to a dead end.
    fn take(&mut self, operation: u32, state: M::State, alternative: Option<Candidates>) {
        let previous_state = core::mem::replace(&mut self.state, state);
        self.path.push(TakenOperation {
            operation,
            previous_state,
            alternative,
            history_length: self.events.len(),
        });
        self.taken_fingerprint ^= member_fingerprint(operation);
        self.last_open = self.open_at_end_of_path();
        self.operations[operation as usize].is_taken = true;

        let SearchedOperation { call, returned, .. } = self.operations[operation as usize];
        self.events.unlink(call);
        if returned != NONE {
            self.events.unlink(returned);
            self.unordered -= 1;
        }
    }

    /// Reverts an operation that was just popped off the path.
    fn undo(&mut self, taken: TakenOperation<M::State>) {
        let TakenOperation {
            operation,
            previous_state,
            ..
        } = taken;
        self.state = previous_state;
        self.taken_fingerprint ^= member_fingerprint(operation);
        self.last_open = self.open_at_end_of_path();
        self.operations[operation as usize].is_taken = false;

        let SearchedOperation { call, returned, .. } = self.operations[operation as usize];
        // Events must be relinked in the reverse order of their removal.
        if returned != NONE {
            self.events.relink(returned);
            self.unordered += 1;
        }
        self.events.relink(call);
    }

    /// Appends an operation to the order, unless the resulting configuration was already visited or isn't worth
    /// exploring. Returns whether the operation was appended.
    fn try_to_take(&mut self, operation: u32, state: M::State, alternative: Candidates) -> bool {
        let is_open = self.operations[operation as usize].status == ReturnStatus::Open;
        let last_return = Cell::new(0);
        let lookahead = self
            .model
            .look_ahead(state, self.remaining_events(operation, &last_return));
        let state = match lookahead {
            // An open operation is optional, so there is no point in taking one whose effect nobody would see.
            Lookahead::Unseen(_) if is_open => return false,
            Lookahead::Possible(state) | Lookahead::Unseen(state) => state,
            Lookahead::DeadEnd => {
                self.furthest_dead_end = self.furthest_dead_end.max(last_return.get());
                self.has_pruned = true;
                return false;
            }
        };

        let last_open = is_open.then_some(operation);
        let configuration = configuration(
            self.taken_fingerprint ^ member_fingerprint(operation),
            &state,
            last_open,
        );
        let is_new = self.visited.insert(configuration, self.events.len());
        if is_new {
            self.take(operation, state, Some(alternative));
        }
        is_new
    }

    /// Returns the events that would still have to be ordered once `operation` is appended to the order.
    ///
    /// The iterator keeps the index of the latest return that it has yielded in `last_return`. When the model stops
    /// iterating to report a dead end, this tells the caller which return was the reason.
    fn remaining_events(
        &self,
        operation: u32,
        last_return: &Cell<u32>,
    ) -> impl Iterator<Item = FutureEvent<'_, M::Op>> {
        let mut event = self.events.first();
        core::iter::from_fn(move || {
            while event != NONE {
                let LinkedEvent {
                    operation: other,
                    kind,
                    next,
                    ..
                } = self.events[event];
                let current = core::mem::replace(&mut event, next);
                if other == operation {
                    continue;
                }

                let entry = &self.operations[other as usize];
                match (kind, entry.status) {
                    (EventKind::Call, ReturnStatus::Open) => return Some(FutureEvent::Open(&entry.op)),
                    (EventKind::Call, _) => return Some(FutureEvent::Called(&entry.op)),
                    (EventKind::Return, ReturnStatus::Done) => {
                        last_return.set(current);
                        return Some(FutureEvent::Returned(&entry.op));
                    }
                    // An operation with an unknown outcome need not take effect, so its return rules nothing out.
                    (EventKind::Return, _) => {}
                }
            }
            None
        })
    }

    /// Continues the search until it has an answer or the budget runs out.
    pub(super) fn run(&mut self, budget: &mut Budget) -> SearchStatus {
        while !self.is_decided() {
            if self.visited.len() >= budget.configurations as usize {
                return SearchStatus::Undecided(Undecided::OutOfMemory);
            }
            if !budget.try_spend_step() {
                return SearchStatus::Undecided(Undecided::OutOfSteps);
            }
            self.candidates = match self.candidates {
                Candidates::Reads => self.take_reads(budget),
                Candidates::Writes { pass, from } => self.take_write(pass, from, budget),
                Candidates::Exhausted => self.backtrack(),
            };
        }
        if self.is_broken {
            SearchStatus::Broken(self.furthest_dead_end)
        } else {
            SearchStatus::Holds
        }
    }

    /// Undoes operations until it reaches a point with untried candidates, and returns those. If there is no such
    /// point, marks the history as not linearizable.
    fn backtrack(&mut self) -> Candidates {
        while let Some(taken) = self.path.pop() {
            let alternative = taken.alternative;
            self.undo(taken);
            if let Some(alternative) = alternative {
                return alternative;
            }
        }
        self.is_broken = true;
        Candidates::Exhausted
    }

    /// Appends to the order every completed read that may come next and whose result matches the current state. Returns
    /// what to try next.
    fn take_reads(&mut self, budget: &mut Budget) -> Candidates {
        let mut event = self.events.first();
        while event != NONE {
            let LinkedEvent {
                operation,
                kind,
                next,
                previous,
            } = self.events[event];
            let entry = &self.operations[operation as usize];
            if kind == EventKind::Return {
                break;
            }
            event = next;
            if !entry.is_read || entry.status != ReturnStatus::Done {
                continue;
            }

            budget.charge(1);
            if let Some(state) = self.model.step(&self.state, &entry.op) {
                self.take(operation, state, None);
                // `next` may have been this read's own return, which `take` has just unlinked, so look up the next
                // event again.
                event = if previous == NONE {
                    self.events.first()
                } else {
                    self.events[previous].next
                };
            }
        }
        Candidates::Writes {
            pass: WritePass::Returned,
            from: self.events.first(),
        }
    }

    /// Appends the first write that is possible in the current state to the order. Only writes that were called between
    /// the event `from` and the first return in the event list are considered. Returns what to try next.
    fn take_write(&mut self, pass: WritePass, from: u32, budget: &mut Budget) -> Candidates {
        let mut event = from;
        while event != NONE {
            let LinkedEvent {
                operation, kind, next, ..
            } = self.events[event];
            if kind == EventKind::Return {
                break;
            }
            event = next;

            let entry = &self.operations[operation as usize];
            let is_in_pass = (entry.status == ReturnStatus::Open) == (pass == WritePass::Open);
            let must_wait = entry.predecessor != NONE && !self.operations[entry.predecessor as usize].is_taken;
            if entry.is_read || !is_in_pass || must_wait {
                continue;
            }

            budget.charge(1);
            if self.absorbs_last_open(&entry.op) {
                continue;
            }
            let Some(state) = self.model.step(&self.state, &entry.op) else {
                continue;
            };
            if self.try_to_take(operation, state, Candidates::Writes { pass, from: next }) {
                return Candidates::Reads;
            }
        }

        match pass {
            WritePass::Returned => Candidates::Writes {
                pass: WritePass::Open,
                from: self.events.first(),
            },
            WritePass::Open if event == NONE => Candidates::Exhausted,
            WritePass::Open => self.try_to_pass_return(event),
        }
    }

    /// Tries to get past the return `event` of an operation that isn't in the order yet, once every call before that
    /// return has been tried. This is only possible if the operation's outcome is unknown. Otherwise, the search is at
    /// a dead end.
    fn try_to_pass_return(&mut self, event: u32) -> Candidates {
        let operation = self.operation_of(event);
        if self.operations[operation as usize].status == ReturnStatus::Unknown {
            // Assume that the operation never took effect, and take it without changing the state.
            let state = self.state.clone();
            if self.try_to_take(operation, state, Candidates::Exhausted) {
                return Candidates::Reads;
            }
            return Candidates::Exhausted;
        }
        self.furthest_dead_end = self.furthest_dead_end.max(event);
        Candidates::Exhausted
    }
}

/// Returns the fingerprint of a configuration, which covers everything that the rest of the search depends on.
fn configuration(taken_fingerprint: u128, state: &impl core::hash::Hash, last_open: Option<u32>) -> u128 {
    // Rotate each component differently, so that equal fingerprints in different roles don't cancel out.
    let open = last_open.map_or(0, |open| member_fingerprint(open).rotate_left(32));
    taken_fingerprint ^ fingerprint(state).rotate_left(64) ^ open
}
