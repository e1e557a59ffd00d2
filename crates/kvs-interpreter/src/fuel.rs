//! A deterministic limit on the work of interpreted code, so that an endless loop ends in an error instead of a hang.

use crate::error::{Trap, TrapResult};

/// The fuel for one step of a server, such as handling a message: a thousand times what the book's stores usually need.
const UNITS_PER_STEP: usize = 1_000_000;
/// Enough fuel to compare all values that one step can create, several times over.
const UNITS_FOR_COMPARING: usize = 5 * UNITS_PER_STEP;

/// A budget of work. One unit pays for evaluating an expression, or for copying or comparing one value, so the budget
/// limits both time and memory.
pub(crate) struct Fuel {
    initial: usize,
    left: usize,
}

impl Fuel {
    pub(crate) fn new(units: usize) -> Self {
        Self {
            initial: units,
            left: units,
        }
    }

    /// Returns the default budget, which is that of one step of a server.
    pub(crate) fn full() -> Self {
        Self::new(UNITS_PER_STEP)
    }

    /// Returns a budget that is large enough to compare the values produced by steps of a server.
    pub(crate) fn for_comparing() -> Self {
        Self::new(UNITS_FOR_COMPARING)
    }

    pub(crate) fn left(&self) -> usize {
        self.left
    }

    /// Returns the units that have been consumed so far.
    pub(crate) fn burned(&self) -> usize {
        self.initial - self.left
    }

    /// Consumes `units` of fuel. If there isn't enough left, consumes nothing and traps.
    #[inline]
    pub(crate) fn burn(&mut self, units: usize) -> TrapResult<()> {
        if units > self.left {
            return Err(Trap::panic("this step doesn't end, or takes far too long").at_limit());
        }
        self.left -= units;
        Ok(())
    }
}
