//! Sequential consistency: there is one order of all operations that explains all answers and keeps the order within
//! each process. Unlike for linearizability, this order need not agree with real time.
//!
//! The search is depth-first. It repeatedly *takes* the next operation of some process, which adds it to the order
//! and applies it to the model. Keys can't be checked separately, because keys that are each sequentially consistent
//! need not be so together. A violation isn't final either: since real time doesn't count, a later write may explain an
//! earlier read.

use alloc::vec::Vec;

use crate::linearizable::OperationNumber;
use crate::linearizable::memo::{Memo, fingerprint};
use crate::model::Model;
use crate::{Budget, Undecided, Verdict};

/// The budget for checking whether one subset of the operations is contradictory, which is done repeatedly to shrink a
/// proof.
const ATTEMPT_BUDGET: Budget = Budget {
    steps: 2_000,
    configurations: 2_000,
};
/// The maximum length of a history whose proof is shrunk. For longer ones, the proof consists of all operations.
const SHRINKABLE_OPERATIONS_MAX: usize = 400;
/// Every this many processes add [`STEPS_PER_BATCH`] to the cost of a search step. Each step scans all processes, and a
/// history can have thousands, so without this charge, the budget wouldn't limit the running time.
const PROCESSES_PER_BATCH: u64 = 64;
const STEPS_PER_BATCH: u64 = 8;

#[derive(Clone)]
struct ProcessOperation<Op> {
    number: OperationNumber,
    /// The part of the store, such as a key, that the operation uses.
    part: u32,
    op: Op,
    has_returned: bool,
}

/// An operation that the search has appended to its order, with the information needed to undo that.
#[derive(Clone)]
struct TakenOperation<State> {
    process: usize,
    /// The state of the key (or other part of the store) that the operation uses, from before the operation was
    /// applied.
    previous_state: State,
    /// The process to try next after backtracking. None if there is no alternative.
    alternative: Option<usize>,
}

/// A history, and the search for a sequential order of its operations.
#[derive(Clone)]
pub struct SequentialConsistency<M: Model> {
    model: M,
    /// The operations of each process, in the order of their calls.
    processes: Vec<Vec<ProcessOperation<M::Op>>>,
    /// The process of each operation.
    process_of: Vec<u32>,
    /// For each process, how many of its operations are already in `path`.
    taken: Vec<usize>,
    /// The state of each part of the store, such as a key, after the operations in `path`.
    states: Vec<M::State>,
    /// The order built so far.
    path: Vec<TakenOperation<M::State>>,
    /// The configurations that the search has reached. A *configuration* consists of `taken` and `states`.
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

        self.processes[process as usize].push(ProcessOperation {
            number,
            part,
            op,
            has_returned: false,
        });
        self.process_of.push(process);
        self.mark_grown();
        number
    }

    /// Adds the return of an operation with its outcome. Ignores an operation that was never called.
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
        // The operations that proved the last violation usually still contradict each other, which is quick to check.
        if let Some(proof) = &self.proof
            && self.is_proof(proof)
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

    /// Continues the search until it has a verdict or the budget runs out.
    fn run(&mut self, mut budget: Budget) -> Verdict<()> {
        loop {
            self.take_reads();
            if self.is_done() {
                return Verdict::Holds;
            }
            if !budget.try_spend_step() {
                return Verdict::Undecided(Undecided::OutOfSteps);
            }
            budget.charge(self.processes.len() as u64 / PROCESSES_PER_BATCH * STEPS_PER_BATCH);
            if self.visited.len() >= budget.configurations as usize {
                return Verdict::Undecided(Undecided::OutOfMemory);
            }

            let took_write = self.take_write();
            if took_write {
                continue;
            }
            let has_alternative = self.backtrack();
            if has_alternative {
                continue;
            }
            if !self.has_grown {
                return Verdict::Broken(());
            }
            // The history has grown since the search began, and the new operations may resolve earlier dead ends, so
            // start over.
            self.has_grown = false;
            self.next_process = 0;
            self.visited = Memo::default();
        }
    }

    /// Whether the order includes every operation that has returned.
    fn is_done(&self) -> bool {
        let mut left = self
            .processes
            .iter()
            .zip(&self.taken)
            .flat_map(|(process, taken)| process.iter().skip(*taken));
        !left.any(|operation| operation.has_returned)
    }

    /// Appends to the order every read that is next in its process and matches the current state. A read doesn't change
    /// the state, so delaying it can never help.
    fn take_reads(&mut self) {
        for (process, operations) in self.processes.iter().enumerate() {
            for operation in &operations[self.taken[process]..] {
                let state = &self.states[operation.part as usize];
                let is_completed_read = operation.has_returned && self.model.is_read(&operation.op);
                if !is_completed_read || self.model.step(state, &operation.op).is_none() {
                    break;
                }
                self.taken[process] += 1;
                self.path.push(TakenOperation {
                    process,
                    previous_state: state.clone(),
                    alternative: None,
                });
            }
        }
    }

    /// Appends to the order the next write that leads to an unvisited search state. Returns false if there is no such
    /// write.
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

            // The fingerprint covers all of `taken` and `states`. To avoid copying them, apply the write in place, and
            // revert it if the result was already visited.
            let previous_state = core::mem::replace(&mut self.states[part], state);
            self.taken[process] += 1;
            let is_new = self.visited.insert(fingerprint(&(&self.taken, &self.states)));
            if is_new {
                self.path.push(TakenOperation {
                    process,
                    previous_state,
                    alternative: Some(self.next_process),
                });
                self.next_process = 0;
                return true;
            }
            self.taken[process] -= 1;
            self.states[part] = previous_state;
        }
        false
    }

    /// Undoes operations back to the latest point at which another process could be tried. Returns false if there is no
    /// such point.
    fn backtrack(&mut self) -> bool {
        while let Some(TakenOperation {
            process,
            previous_state,
            alternative,
        }) = self.path.pop()
        {
            self.taken[process] -= 1;
            let part = self.processes[process][self.taken[process]].part;
            self.states[part as usize] = previous_state;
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
                if self.is_proof(&rest) {
                    kept = rest;
                } else {
                    from = until;
                }
            }
            chunk = if chunk == 1 { 0 } else { chunk.div_ceil(2) };
        }
        kept
    }

    /// Whether a short search shows that `operations` contradict each other, whatever the other operations did.
    fn is_proof(&self, operations: &[OperationNumber]) -> bool {
        self.relaxed(operations).run(ATTEMPT_BUDGET).is_broken()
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
