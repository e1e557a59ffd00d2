//! Keeps the operations on one key that can still matter.

use alloc::vec::Vec;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{Access, Modification, Observed, StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};
use kvs_process::model::ClientId;

/// The budget for checking one answer.
const ANSWER: Budget = Budget { steps: 20_000, configurations: 20_000 };
/// If more operations than this still matter, the key is no longer checked.
const OPERATIONS_MAX: usize = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientOutcome {
    UnderWay,
    /// The client has given up. The operation may still take effect at any later time.
    Unknown,
    /// The outcome is unknown but final: it took effect before its end or never will.
    UnknownButOver,
    /// It took effect before its end.
    Done,
}

/// An operation that can still matter.
#[derive(Clone, Debug)]
struct KeyOperation {
    /// Its index among all operations of the run.
    index: usize,
    client: ClientId,
    access: Access,
    end: ClientOutcome,
}

/// Operations that contradict each other, and whether they include operations of the client that got the last answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KeyContradiction {
    /// Indices among all operations of the run, in order of the calls.
    pub(super) operations: Vec<usize>,
    /// Whether one of them is an earlier write of the same session.
    pub(super) has_own_write: bool,
    /// Whether one of them is an earlier read of the same session.
    pub(super) has_own_read: bool,
}

/// The operations on one key that can still decide whether an answer is right.
///
/// Whenever no operation is open, this forgets all but two kinds: writes whose value may be the present one, and writes
/// that may still take effect.
#[derive(Clone, Default)]
pub(super) struct KeyHistory {
    operations: Vec<KeyOperation>,
    /// Calls (true) and ends (false), with the index of the operation in `operations`.
    events: Vec<(usize, bool)>,
    search: Option<Linearizability<StoreModel>>,
    /// Whether checking has stopped because there were too many operations.
    is_off: bool,
}

impl KeyHistory {
    /// Adds the call of an operation. The result of a read is passed to [`end_read`](Self::end_read).
    pub(super) fn call(&mut self, index: usize, client: ClientId, access: Access) {
        if self.is_off {
            return;
        }
        if self.operations.len() >= OPERATIONS_MAX {
            *self = Self { is_off: true, ..Self::default() };
            return;
        }
        self.search().call(0, StoreOp::One(access));
        self.events.push((self.operations.len(), true));
        self.operations.push(KeyOperation { index, client, access, end: ClientOutcome::UnderWay });
    }

    /// Ends a write. This can't reveal a contradiction.
    pub(super) fn end_write(&mut self, index: usize, end: ClientOutcome) {
        let Some(at) = self.open_operation(index) else { return };
        self.end(at, end);
        self.forget_finished();
    }

    pub(super) fn end_without_effect(&mut self, index: usize) {
        let Some(at) = self.open_operation(index) else { return };
        if self.is_done(at) {
            // A read has seen its value, so it did have an effect. Keep it, so that later reads of the value don't
            // count as contradictions.
            self.end(at, ClientOutcome::UnknownButOver);
        } else {
            self.remove(at);
        }
        self.forget_finished();
    }

    /// Ends a read. If no order of all operations explains the result, returns the operations that prove it.
    pub(super) fn end_read(&mut self, index: usize, found: Observed) -> Option<KeyContradiction> {
        let at = self.open_operation(index)?;
        self.operations[at].access.found = found;
        self.end(at, ClientOutcome::Done);
        let verdict = self.search().judge(ANSWER);
        let contradiction = match verdict {
            Verdict::Broken(found) => {
                let client = self.operations[at].client;
                let mut proof: Vec<&KeyOperation> =
                    found.operations.iter().map(|number| &self.operations[*number as usize]).collect();
                // The put of a deleted value is forgotten, so a read of that value seems to be wrong by itself.
                if proof.len() == 1 {
                    let is_deletion = |known: &&KeyOperation| {
                        known.access.change == Modification::Delete && known.end == ClientOutcome::Done
                    };
                    proof.splice(0..0, self.operations[..at].iter().filter(is_deletion));
                }
                let own = || proof.iter().filter(move |known| known.index != index && known.client == client);
                Some(KeyContradiction {
                    operations: proof.iter().map(|known| known.index).collect(),
                    has_own_write: own().any(|known| known.access.change != Modification::None),
                    has_own_read: own().any(|known| known.access.change == Modification::None),
                })
            }
            Verdict::Holds | Verdict::Undecided(_) => None,
        };
        if contradiction.is_some() {
            // The others agree without this read. Removing it lets the next wrong answer be found.
            self.remove(at);
        }
        self.forget_finished();
        contradiction
    }

    /// Returns the number of operations that still matter.
    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.operations.len()
    }

    fn open_operation(&self, index: usize) -> Option<usize> {
        self.operations.iter().rposition(|known| known.index == index && known.end == ClientOutcome::UnderWay)
    }

    /// Returns the search for an order. Rebuilds it from the operations if necessary.
    fn search(&mut self) -> &mut Linearizability<StoreModel> {
        let search = self.search.take().unwrap_or_else(|| self.search_without(&[]));
        self.search.insert(search)
    }

    /// Builds a new search in which these operations have no effect and no outcome.
    fn search_without(&self, silent: &[usize]) -> Linearizability<StoreModel> {
        let mut search = Linearizability::new(StoreModel { has_one_key: true });
        for (at, is_call) in &self.events {
            let KeyOperation { access, end, .. } = self.operations[*at];
            match (is_call, silent.contains(at)) {
                (true, is_silent) => {
                    search.call(0, if is_silent { StoreOp::nothing() } else { StoreOp::One(access) });
                }
                (false, false) => pass_end(&mut search, *at, access, end),
                (false, true) => {}
            }
        }
        search
    }

    fn end(&mut self, at: usize, end: ClientOutcome) {
        self.search();
        let known = &mut self.operations[at];
        known.end = end;
        if end == ClientOutcome::Unknown {
            return;
        }
        self.events.push((at, false));
        let access = known.access;
        pass_end(self.search(), at, access, end);
    }

    fn remove(&mut self, at: usize) {
        self.operations.remove(at);
        self.events.retain(|(each, _)| *each != at);
        self.events.iter_mut().filter(|(each, _)| *each > at).for_each(|(each, _)| *each -= 1);
        self.search = None;
    }

    /// Forgets operations that can no longer affect an answer. Does nothing while an operation is open.
    fn forget_finished(&mut self) {
        if self.operations.iter().any(|known| known.end == ClientOutcome::UnderWay) {
            return;
        }
        let done = self.done();
        let Some(last) = self.last_writes(&done) else { return };
        let is_to_come = |at: &usize| self.operations[*at].end == ClientOutcome::Unknown && !done[*at];
        let to_come: Vec<usize> = (0..self.operations.len()).filter(is_to_come).collect();
        let mut next = Self::default();
        for at in last.iter().chain(&to_come) {
            let mut known = self.operations[*at].clone();
            if done[*at] {
                known.end = ClientOutcome::Done;
            }
            next.events.push((next.operations.len(), true));
            next.operations.push(known);
        }
        next.events.extend((0..last.len()).map(|at| (at, false)));
        *self = next;
    }

    /// Returns for each operation whether it counts as [done](Self::is_done). A read may need one of several equal
    /// writes that are still to come, but no certain one. Then the earliest stands for it.
    fn done(&self) -> Vec<bool> {
        let mut done: Vec<bool> = (0..self.operations.len()).map(|at| self.is_done(at)).collect();
        let mut unneeded = Vec::new();
        for (at, operation) in self.operations.iter().enumerate().rev() {
            if operation.end == ClientOutcome::Unknown && !done[at] && self.last_seen(at).is_some() {
                unneeded.push(at);
                if self.search_without(&unneeded).judge(ANSWER).is_broken() {
                    unneeded.pop();
                    done[at] = true;
                }
            }
        }
        done
    }

    /// Whether a write has certainly taken effect: its client was told so, or the results of reads can't be explained
    /// without it.
    fn is_done(&self, at: usize) -> bool {
        let KeyOperation { end, .. } = self.operations[at];
        end == ClientOutcome::Done
            || (self.last_seen(at).is_some() && self.search_without(&[at]).judge(ANSWER).is_broken())
    }

    /// Returns the last event at which a read returned the value of this write.
    fn last_seen(&self, at: usize) -> Option<usize> {
        let saw = self.operations[at].access.read_after()?;
        self.events.iter().rposition(|(each, is_call)| !is_call && self.operations[*each].access == saw)
    }

    /// Returns the writes that may have taken effect last. None if the budget doesn't suffice to find out.
    fn last_writes(&mut self, is_done: &[bool]) -> Option<Vec<usize>> {
        let count = self.operations.len();
        let (mut called, mut ended) = (vec![0; count], vec![None; count]);
        for (event, (at, is_call)) in self.events.iter().enumerate() {
            if *is_call { called[*at] = event } else { ended[*at] = Some(event) }
        }
        let is_write = |at: &usize| self.operations[*at].access.change != Modification::None;
        let writes: Vec<usize> = (0..count).filter(is_write).collect();
        for at in writes.iter().filter(|at| is_done[**at]) {
            // It took effect before a read saw it.
            ended[*at] = ended[*at].or_else(|| self.last_seen(*at));
        }
        let last_call = writes.iter().filter(|at| is_done[**at]).map(|at| called[*at]).max();
        let may_be_last = |at: &usize| ended[*at].is_some() && ended[*at] > last_call;
        let mut last: Vec<usize> = writes.into_iter().filter(may_be_last).collect();
        // Keep one of several writes of the same value, preferably one that has certainly taken effect.
        last.sort_by_key(|at| (!is_done[*at], core::cmp::Reverse(*at)));
        let mut kept: Vec<usize> = Vec::new();
        for at in last {
            if kept.iter().all(|known| self.operations[*known].access != self.operations[at].access) {
                kept.push(at);
            }
        }
        kept.sort_unstable();
        if kept.len() < 2 {
            return Some(kept);
        }
        // Keep those whose value could be read now.
        let mut possible = Vec::new();
        for at in kept {
            let Some(read) = self.operations[at].access.read_after() else { continue };
            let mut search = self.search().clone();
            let number = search.call(0, StoreOp::nothing());
            search.returned(number, StoreOp::One(read));
            match search.judge(ANSWER) {
                Verdict::Holds => possible.push(at),
                Verdict::Broken(_) => {}
                Verdict::Undecided(_) => return None,
            }
        }
        Some(possible)
    }
}

fn pass_end(search: &mut Linearizability<StoreModel>, at: usize, access: Access, end: ClientOutcome) {
    let number = u32::try_from(at).unwrap_or(u32::MAX);
    match end {
        ClientOutcome::Done => search.returned(number, StoreOp::One(access)),
        ClientOutcome::UnknownButOver => search.returned_unknown(number),
        ClientOutcome::UnderWay | ClientOutcome::Unknown => {}
    }
}
