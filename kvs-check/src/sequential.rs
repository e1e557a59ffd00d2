//! Sequential consistency: there is one order of all operations that explains all answers and keeps the order within
//! each process. Unlike for linearizability, this order need not agree with real time.
//!
//! The search is depth-first. Each step *takes* the next operation of some process, that is, appends it to the order
//! and applies it to the model. Keys can't be checked separately, because keys that are each sequentially consistent
//! need not be so together. A violation isn't final either: since real time doesn't count, a later write may explain an
//! earlier read.

use alloc::vec::Vec;

use crate::linearizable::OperationNumber;
use crate::linearizable::memo::{Memo, fingerprint};
use crate::model::Model;
use crate::{Budget, Undecided, Verdict};

/// The budget for one attempt to shrink a proof.
const ATTEMPT_BUDGET: Budget = Budget {
    steps: 2_000,
    configurations: 2_000,
};
/// The maximum length of a history whose proof is shrunk. For longer ones, the proof consists of all operations.
const SHRINKABLE_OPERATIONS_MAX: usize = 400;
/// A step scans all processes, and the history of an overloaded store has thousands. To keep the budget in proportion
/// to time, each full batch of this many processes costs [`STEPS_PER_BATCH`] extra steps.
const PROCESSES_PER_BATCH: u64 = 64;
const STEPS_PER_BATCH: u64 = 8;

#[derive(Clone)]
struct SessionOperation<Op> {
    number: OperationNumber,
    /// The part of the store, such as a key, that the operation uses.
    part: u32,
    op: Op,
    has_returned: bool,
}

/// An operation that the search has taken, with what is needed to undo it.
#[derive(Clone)]
struct SequenceStep<State> {
    process: usize,
    /// The previous state of the operation's part.
    state: State,
    /// The process to try next after backtracking. None if there is no alternative.
    alternative: Option<usize>,
}

/// A history, and the search for a sequential order of its operations.
#[derive(Clone)]
pub struct SequentialConsistency<M: Model> {
    model: M,
    /// The operations of each process, in the order of their calls.
    processes: Vec<Vec<SessionOperation<M::Op>>>,
    /// The process of each operation.
    process_of: Vec<u32>,
    /// For each process, how many of its operations have been taken.
    taken: Vec<usize>,
    /// The state of each part after the taken operations.
    states: Vec<M::State>,
    /// The order built so far.
    path: Vec<SequenceStep<M::State>>,
    visited: Memo,
    /// The process to try next.
    next_process: usize,
    /// Whether the history has grown since the search began.
    has_grown: bool,
    /// The operations that proved the last violation.
    proof: Option<Vec<OperationNumber>>,
}

impl<M: Model> SequentialConsistency<M> {
    /// Creates an empty history of a store whose parts (its keys) each behave like the model.
    pub fn new(model: M) -> Self {
        Self {
            model,
            processes: Vec::new(),
            process_of: Vec::new(),
            taken: Vec::new(),
            states: Vec::new(),
            path: Vec::new(),
            visited: Memo::default(),
            next_process: 0,
            has_grown: false,
            proof: None,
        }
    }

    /// Records that `process` called `op` on `part`. An operation that never returns may or may not take effect, and
    /// must be the last operation of its process.
    pub fn call(&mut self, process: u32, part: u32, op: M::Op) -> OperationNumber {
        let number = u32::try_from(self.process_of.len()).unwrap_or(u32::MAX);
        while self.processes.len() <= process as usize {
            self.processes.push(Vec::new());
            self.taken.push(0);
        }
        while self.states.len() <= part as usize {
            self.states.push(self.model.initial());
        }

        self.processes[process as usize].push(SessionOperation {
            number,
            part,
            op,
            has_returned: false,
        });
        self.process_of.push(process);
        self.mark_grown();
        number
    }

    /// Adds the return of an operation with its outcome.
    pub fn returned(&mut self, number: OperationNumber, op: M::Op) {
        let Some(process) = self.process_of.get(number as usize) else {
            return;
        };
        let process = &mut self.processes[*process as usize];
        if let Some(operation) = process.iter_mut().rev().find(|operation| operation.number == number) {
            operation.op = op;
            operation.has_returned = true;
        }
        self.mark_grown();
    }

    fn mark_grown(&mut self) {
        self.has_grown = true;
        self.next_process = 0;
    }

    /// Checks whether the history is sequentially consistent. If not, returns operations that prove it, in order of
    /// their calls.
    pub fn judge(&mut self, budget: Budget) -> Verdict<Vec<OperationNumber>> {
        // Try the last proof first: it usually still holds.
        if let Some(proof) = &self.proof
            && self.relaxed(proof).run(ATTEMPT_BUDGET).is_broken()
        {
            return Verdict::Broken(proof.clone());
        }

        self.proof = None;
        match self.run(budget) {
            Verdict::Broken(()) => {
                let proof = self.prove();
                self.proof = Some(proof.clone());
                Verdict::Broken(proof)
            }
            Verdict::Holds => Verdict::Holds,
            Verdict::Undecided(why) => Verdict::Undecided(why),
        }
    }

    fn run(&mut self, mut budget: Budget) -> Verdict<()> {
        loop {
            self.take_reads();
            if self.is_done() {
                return Verdict::Holds;
            }
            if !budget.take() {
                return Verdict::Undecided(Undecided::OutOfSteps);
            }
            budget.charge(self.processes.len() as u64 / PROCESSES_PER_BATCH * STEPS_PER_BATCH);
            if self.visited.len() >= budget.configurations as usize {
                return Verdict::Undecided(Undecided::OutOfMemory);
            }

            let has_moved = self.take_write() || self.backtrack();
            if has_moved {
                continue;
            }
            if !self.has_grown {
                return Verdict::Broken(());
            }
            // The history has grown, so earlier dead ends may lead to an order now.
            self.has_grown = false;
            self.next_process = 0;
            self.visited = Memo::default();
        }
    }

    /// Whether all operations that have returned are taken.
    fn is_done(&self) -> bool {
        let mut left = self
            .processes
            .iter()
            .zip(&self.taken)
            .flat_map(|(process, taken)| process.iter().skip(*taken));
        !left.any(|operation| operation.has_returned)
    }

    /// Takes every read that fits the current state. A read doesn't change the state, so delaying it can never help.
    fn take_reads(&mut self) {
        for (process, operations) in self.processes.iter().enumerate() {
            for operation in &operations[self.taken[process]..] {
                let state = &self.states[operation.part as usize];
                let is_completed_read = operation.has_returned && self.model.is_read(&operation.op);
                if !is_completed_read || self.model.step(state, &operation.op).is_none() {
                    break;
                }
                self.taken[process] += 1;
                self.path.push(SequenceStep {
                    process,
                    state: state.clone(),
                    alternative: None,
                });
            }
        }
    }

    /// Takes the next write that leads to a configuration not visited before. Returns false if there is no such write.
    fn take_write(&mut self) -> bool {
        while self.next_process < self.processes.len() {
            let process = self.next_process;
            self.next_process += 1;
            let Some(operation) = self.processes[process].get(self.taken[process]) else {
                continue;
            };
            if self.model.is_read(&operation.op) {
                continue;
            }

            let part = operation.part as usize;
            let Some(state) = self.model.step(&self.states[part], &operation.op) else {
                continue;
            };
            let before = core::mem::replace(&mut self.states[part], state);
            self.taken[process] += 1;
            if self.visited.insert(fingerprint(&(&self.taken, &self.states))) {
                self.path.push(SequenceStep {
                    process,
                    state: before,
                    alternative: Some(self.next_process),
                });
                self.next_process = 0;
                return true;
            }
            self.taken[process] -= 1;
            self.states[part] = before;
        }
        false
    }

    /// Backtracks to the last step that has an alternative. Returns false if there is none.
    fn backtrack(&mut self) -> bool {
        while let Some(SequenceStep {
            process,
            state,
            alternative,
        }) = self.path.pop()
        {
            self.taken[process] -= 1;
            let part = self.processes[process][self.taken[process]].part;
            self.states[part as usize] = state;
            if let Some(alternative) = alternative {
                self.next_process = alternative;
                return true;
            }
        }
        false
    }

    /// Returns operations that contradict each other even if all others happened at any time or never.
    fn prove(&self) -> Vec<OperationNumber> {
        let mut kept: Vec<OperationNumber> = (0..u32::try_from(self.process_of.len()).unwrap_or(u32::MAX)).collect();
        if kept.len() > SHRINKABLE_OPERATIONS_MAX {
            return kept;
        }

        // Drop ever smaller chunks of operations, as long as the rest still contradict each other.
        let mut chunk = kept.len().div_ceil(2);
        while chunk > 0 {
            let mut from = 0;
            while from < kept.len() {
                let until = (from + chunk).min(kept.len());
                let rest: Vec<_> = kept[..from].iter().chain(&kept[until..]).copied().collect();
                if self.relaxed(&rest).run(ATTEMPT_BUDGET).is_broken() {
                    kept = rest;
                } else {
                    from = until;
                }
            }
            chunk = if chunk == 1 { 0 } else { chunk.div_ceil(2) };
        }
        kept
    }

    /// Builds a history in which only the `kept` operations are mandatory. Every other write gets a process of its own
    /// and never returns, so it may happen at any time or never. `kept` must be sorted.
    fn relaxed(&self, kept: &[OperationNumber]) -> Self {
        let mut relaxed = Self::new(self.model.clone());
        let mut unused_process = u32::try_from(self.processes.len()).unwrap_or(u32::MAX);
        for (process, operations) in (0..).zip(&self.processes) {
            for operation in operations {
                if kept.binary_search(&operation.number).is_ok() {
                    let number = relaxed.call(process, operation.part, operation.op.clone());
                    if operation.has_returned {
                        relaxed.returned(number, operation.op.clone());
                    }
                } else if !self.model.is_read(&operation.op) {
                    relaxed.call(unused_process, operation.part, operation.op.clone());
                    unused_process += 1;
                }
            }
        }
        relaxed
    }
}
