//! Checks the linearizability of a single key, in bounded memory.
//!
//! Whenever no operation on the key is in progress, [`KeyHistory`] compacts itself. Only two kinds of operations can
//! still affect a future read: writes whose value may be the current one, and writes that may yet take effect. All
//! others are forgotten.
//!
//! For example, after `put 1`, `get`, a `put 2` that timed out, and `put 3`, only the last two are kept. A read may now
//! return 3, or 2 if that request arrives late.
//!
//! In this file, an `index` is an operation's number among all operations of the run. A `position` is its place in
//! `KeyHistory::operations`, which only has the operations that haven't been forgotten.

use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{Access, Modification, Observed, StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};
use kvs_process::model::ClientId;

/// The budget for each search for a linearization.
const SEARCH_BUDGET: Budget = Budget {
    steps: 20_000,
    configurations: 20_000,
};
/// If more operations than this have to be kept, the key is no longer checked.
const OPERATIONS_MAX: usize = 200;
/// The part number that we give the linearizability checker for every operation. The checker can split a history into
/// independent parts, but a single key needs just one.
const ONLY_PART: u32 = 0;

/// What a client knows about the effect of its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientOutcome {
    /// The client is still waiting for a reply.
    InProgress,
    /// The client has given up. The operation may still take effect at any later time.
    Unknown,
    /// The operation either took effect before it ended, or never will.
    UnknownButOver,
    /// The operation took effect before it ended.
    Done,
}

#[derive(Clone, Debug)]
struct KeyOperation {
    index: usize,
    client: ClientId,
    access: Access,
    outcome: ClientOutcome,
}

impl KeyOperation {
    fn is_write(&self) -> bool {
        self.access.change != Modification::None
    }
}

/// The call or the return of an operation. The field is the operation's position in `KeyHistory::operations`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyEvent {
    Call(usize),
    Return(usize),
}

/// The operations that prove a read wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KeyContradiction {
    /// Indices among all operations of the run, in order of the calls.
    pub(super) operations: Vec<usize>,
    /// Whether `operations` includes an earlier write by the client that made the wrong read.
    pub(super) has_own_write: bool,
    /// Whether `operations` includes an earlier read by the client that made the wrong read.
    pub(super) has_own_read: bool,
}

/// The recent operations on one key. An operation is only kept while it can still affect whether a future read is
/// correct.
#[derive(Clone, Default)]
pub(super) struct KeyHistory {
    operations: Vec<KeyOperation>,
    events: Vec<KeyEvent>,
    /// The search for a linearization of `events`. It is dropped when operations are removed, and rebuilt on demand.
    search: Option<Linearizability<StoreModel>>,
    /// Whether checking has stopped because there were too many operations.
    has_overflowed: bool,
}

impl KeyHistory {
    /// Adds the call of an operation. The result of a read is passed to [`end_read`](Self::end_read).
    pub(super) fn call(&mut self, index: usize, client: ClientId, access: Access) {
        if self.has_overflowed {
            return;
        }
        if self.operations.len() >= OPERATIONS_MAX {
            *self = Self {
                has_overflowed: true,
                ..Self::default()
            };
            return;
        }

        self.search().call(ONLY_PART, StoreOp::One(access));
        self.events.push(KeyEvent::Call(self.operations.len()));
        self.operations.push(KeyOperation {
            index,
            client,
            access,
            outcome: ClientOutcome::InProgress,
        });
    }

    /// Ends a write. Unlike the end of a read, this can't reveal a contradiction.
    pub(super) fn end_write(&mut self, index: usize, outcome: ClientOutcome) {
        let Some(position) = self.find_in_progress(index) else {
            return;
        };
        self.end(position, outcome);
        self.compact();
    }

    /// Ends an operation that has neither read nor written anything, as far as its client knows.
    pub(super) fn end_without_effect(&mut self, index: usize) {
        let Some(position) = self.find_in_progress(index) else {
            return;
        };
        if self.has_taken_effect(position) {
            // A read has seen the value, so the write did have an effect. Keep it, so that later reads of the value
            // don't count as contradictions.
            self.end(position, ClientOutcome::UnknownButOver);
        } else {
            self.remove(position);
        }
        self.compact();
    }

    /// Records that a read has returned `found`. If no order of the operations explains that result, returns the
    /// operations that prove the read wrong.
    pub(super) fn end_read(&mut self, index: usize, found: Observed) -> Option<KeyContradiction> {
        let position = self.find_in_progress(index)?;
        self.operations[position].access.found = found;
        self.end(position, ClientOutcome::Done);

        let mut contradiction = None;
        if let Verdict::Broken(failure) = self.search().judge(SEARCH_BUDGET) {
            contradiction = Some(self.contradiction(position, &failure.operations));
            // Remove the wrong read. That makes the history linearizable again, so that the next wrong answer can be
            // found, too.
            self.remove(position);
        }
        self.compact();
        contradiction
    }

    /// Returns the number of operations that still matter.
    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.operations.len()
    }

    /// Converts the checker's proof that the read at `read_position` is wrong.
    fn contradiction(&self, read_position: usize, proof_positions: &[u32]) -> KeyContradiction {
        let mut proof: Vec<&KeyOperation> = Vec::new();
        // A proof that consists of the read alone means that none of the writes we still keep has the value that was
        // read. Compaction may have dropped that value's put because the key was deleted afterward. So add the deletes,
        // which show why the read is wrong.
        if proof_positions.len() == 1 {
            proof.extend(self.operations[..read_position].iter().filter(|operation| {
                operation.access.change == Modification::Delete && operation.outcome == ClientOutcome::Done
            }));
        }
        proof.extend(
            proof_positions
                .iter()
                .map(|position| &self.operations[*position as usize]),
        );

        let read = &self.operations[read_position];
        let own = || {
            proof
                .iter()
                .filter(|operation| operation.index != read.index && operation.client == read.client)
        };
        KeyContradiction {
            operations: proof.iter().map(|operation| operation.index).collect(),
            has_own_write: own().any(|operation| operation.is_write()),
            has_own_read: own().any(|operation| !operation.is_write()),
        }
    }

    fn find_in_progress(&self, index: usize) -> Option<usize> {
        self.operations
            .iter()
            .rposition(|operation| operation.index == index && operation.outcome == ClientOutcome::InProgress)
    }

    /// Returns the search for an order. Rebuilds it from the operations if necessary.
    fn search(&mut self) -> &mut Linearizability<StoreModel> {
        let search = self.search.take().unwrap_or_else(|| self.search_without(&[]));
        self.search.insert(search)
    }

    /// Builds a new search in which the operations at the `omitted` positions do nothing and never return.
    fn search_without(&self, omitted: &[usize]) -> Linearizability<StoreModel> {
        let mut search = Linearizability::new(StoreModel { has_one_key: true });
        for event in &self.events {
            match *event {
                KeyEvent::Call(position) => {
                    let access = self.operations[position].access;
                    let op = if omitted.contains(&position) {
                        StoreOp::nothing()
                    } else {
                        StoreOp::One(access)
                    };
                    search.call(ONLY_PART, op);
                }
                KeyEvent::Return(position) if omitted.contains(&position) => {}
                KeyEvent::Return(position) => {
                    let KeyOperation { access, outcome, .. } = self.operations[position];
                    add_return(&mut search, position, access, outcome);
                }
            }
        }
        search
    }

    fn end(&mut self, position: usize, outcome: ClientOutcome) {
        // Update the search before pushing the event. `self.search()` may rebuild the search from `events`, in which
        // case the return would otherwise be added twice.
        let access = self.operations[position].access;
        add_return(self.search(), position, access, outcome);

        self.operations[position].outcome = outcome;
        if outcome != ClientOutcome::Unknown {
            self.events.push(KeyEvent::Return(position));
        }
    }

    fn remove(&mut self, removed: usize) {
        self.operations.remove(removed);
        self.events
            .retain(|event| *event != KeyEvent::Call(removed) && *event != KeyEvent::Return(removed));
        for KeyEvent::Call(position) | KeyEvent::Return(position) in &mut self.events {
            if *position > removed {
                *position -= 1;
            }
        }
        self.search = None;
    }

    /// Forgets the operations that can no longer affect an answer. Does nothing while an operation is in progress.
    fn compact(&mut self) {
        if self
            .operations
            .iter()
            .any(|operation| operation.outcome == ClientOutcome::InProgress)
        {
            return;
        }
        let is_done = self.done_operations();
        // If we can't tell which writes may have produced the current value, it isn't safe to forget any of them.
        let Some(last_writes) = self.last_writes(&is_done) else {
            return;
        };
        let pending_writes = (0..self.operations.len())
            .filter(|position| self.operations[*position].outcome == ClientOutcome::Unknown && !is_done[*position]);

        // Build a new history in which all remaining writes are called before any of them returns, so that any one can
        // have taken effect last. The pending writes get no return at all.
        let mut compacted = Self::default();
        for position in last_writes.iter().copied().chain(pending_writes) {
            let mut operation = self.operations[position].clone();
            if is_done[position] {
                operation.outcome = ClientOutcome::Done;
            }
            compacted.events.push(KeyEvent::Call(compacted.operations.len()));
            compacted.operations.push(operation);
        }
        compacted.events.extend((0..last_writes.len()).map(KeyEvent::Return));
        *self = compacted;
    }

    /// Returns for each position whether compaction should treat the operation as having taken effect.
    fn done_operations(&self) -> Vec<bool> {
        let mut is_done: Vec<bool> = (0..self.operations.len())
            .map(|position| self.has_taken_effect(position))
            .collect();

        // Suppose that several unanswered writes have the same value, and a read saw it. One of them must have taken
        // effect, but `has_taken_effect` is false for each, because the others could explain the read. So leave them
        // out one after another, newest first. When the reads can no longer be explained, put that write back and treat
        // it as done.
        let mut omitted = Vec::new();
        for (position, operation) in self.operations.iter().enumerate().rev() {
            if operation.outcome == ClientOutcome::Unknown && !is_done[position] && self.last_seen(position).is_some() {
                omitted.push(position);
                if self.is_broken_without(&omitted) {
                    omitted.pop();
                    is_done[position] = true;
                }
            }
        }
        is_done
    }

    /// Whether a write has certainly taken effect: its client was told so, or the results of reads can't be explained
    /// without it.
    fn has_taken_effect(&self, position: usize) -> bool {
        self.operations[position].outcome == ClientOutcome::Done
            || (self.last_seen(position).is_some() && self.is_broken_without(&[position]))
    }

    fn is_broken_without(&self, omitted: &[usize]) -> bool {
        self.search_without(omitted).judge(SEARCH_BUDGET).is_broken()
    }

    /// Returns the position in `events` at which a read last returned the value of the write at `position`.
    fn last_seen(&self, position: usize) -> Option<usize> {
        let read = self.operations[position].access.read_after()?;
        self.events
            .iter()
            .rposition(|event| matches!(*event, KeyEvent::Return(other) if self.operations[other].access == read))
    }

    /// Returns the positions of the writes that may have taken effect last, or `None` if a search runs out of budget.
    fn last_writes(&mut self, is_done: &[bool]) -> Option<Vec<usize>> {
        let distinct = self.without_duplicates(self.unreplaced_writes(is_done), is_done);
        if distinct.len() < 2 {
            return Some(distinct);
        }

        // Earlier reads may have settled the order of these writes. Keep a write only if a read could return it now.
        let mut readable = Vec::new();
        for position in distinct {
            let Some(read) = self.operations[position].access.read_after() else {
                continue;
            };
            let mut search = self.search().clone();
            let number = search.call(ONLY_PART, StoreOp::nothing());
            search.returned(number, StoreOp::One(read));
            match search.judge(SEARCH_BUDGET) {
                Verdict::Holds => readable.push(position),
                Verdict::Broken(_) => {}
                Verdict::Undecided(_) => return None,
            }
        }
        Some(readable)
    }

    /// Removes duplicates from `writes`, keeping one write per value. Prefers a write that has taken effect, and then
    /// the newest. Returns the positions in ascending order.
    fn without_duplicates(&self, mut writes: Vec<usize>, is_done: &[bool]) -> Vec<usize> {
        writes.sort_by_key(|position| (!is_done[*position], Reverse(*position)));
        let mut distinct: Vec<usize> = Vec::new();
        for position in writes {
            if distinct
                .iter()
                .all(|other| self.operations[*other].access != self.operations[position].access)
            {
                distinct.push(position);
            }
        }
        distinct.sort_unstable();
        distinct
    }

    /// Returns the positions of the writes that have ended and whose value may still be the current one. A write is
    /// ruled out if it ended before the start of another write that is known to have taken effect.
    fn unreplaced_writes(&self, is_done: &[bool]) -> Vec<usize> {
        let count = self.operations.len();
        let mut called_at = vec![0; count];
        let mut ended_at = vec![None; count];
        for (event_number, event) in self.events.iter().enumerate() {
            match *event {
                KeyEvent::Call(position) => called_at[position] = event_number,
                KeyEvent::Return(position) => ended_at[position] = Some(event_number),
            }
        }

        let mut writes: Vec<usize> = (0..count)
            .filter(|position| self.operations[*position].is_write())
            .collect();
        let mut last_done_call = None;
        for &write in writes.iter().filter(|write| is_done[**write]) {
            // If the write got no reply, treat it as ending when a read last returned its value, because it must have
            // taken effect by then.
            ended_at[write] = ended_at[write].or_else(|| self.last_seen(write));
            last_done_call = last_done_call.max(Some(called_at[write]));
        }
        writes.retain(|write| ended_at[*write].is_some() && ended_at[*write] > last_done_call);
        writes
    }
}

fn add_return(search: &mut Linearizability<StoreModel>, position: usize, access: Access, outcome: ClientOutcome) {
    let number = u32::try_from(position).unwrap_or(u32::MAX);
    match outcome {
        ClientOutcome::Done => search.returned(number, StoreOp::One(access)),
        ClientOutcome::UnknownButOver => search.returned_unknown(number),
        ClientOutcome::InProgress | ClientOutcome::Unknown => {}
    }
}
