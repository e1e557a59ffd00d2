//! Limits how long a search may run the reader's code.
//!
//! The limit counts operations of the interpreter instead of time, so that a test makes the same runs and reaches the
//! same verdict on every machine.

use kvs_interpreter::Program;

/// The [work](Program::take_work) that a program may still do.
pub(super) struct WorkBudget<'a> {
    program: &'a Program,
    operations_left: u32,
}

impl<'a> WorkBudget<'a> {
    /// Allows `program` this many operations from now on.
    pub(super) fn new(program: &'a Program, operations: u32) -> Self {
        // Reset the program's counter, so that earlier work isn't charged to this budget.
        program.take_work();
        Self {
            program,
            operations_left: operations,
        }
    }

    /// Takes from `runs` until the budget is spent. The work of checking a run counts, too.
    pub(super) fn limit<T>(mut self, runs: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
        runs.take_while(move |_| {
            self.charge();
            !self.is_spent()
        })
    }

    /// Deducts the work that the program has done since the last call.
    pub(super) fn charge(&mut self) {
        self.operations_left = self.operations_left.saturating_sub(self.program.take_work());
    }

    pub(super) fn is_spent(&self) -> bool {
        self.operations_left == 0
    }
}
