//! Limits how long a search may run the reader's code.
//!
//! The limit counts operations of the interpreter instead of time, so that a test makes the same runs and reaches the
//! same verdict on every machine.

use kvs_interpreter::Program;

/// The [work](Program::work) that a program may still do.
pub(super) struct WorkBudget<'a> {
    program: &'a Program,
    /// The program's total work at which the budget is spent.
    end: u64,
}

impl<'a> WorkBudget<'a> {
    /// Allows `program` this many operations from now on.
    pub(super) fn new(program: &'a Program, operations: u64) -> Self {
        Self {
            program,
            end: program.work() + operations,
        }
    }

    /// Takes from `runs` until the budget is spent. The work of checking a run counts, too.
    pub(super) fn limit<T>(self, runs: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
        runs.take_while(move |_| !self.is_spent())
    }

    pub(super) fn is_spent(&self) -> bool {
        self.program.work() >= self.end
    }
}
