//! The sequential model of a counter that clients add to and read.

use super::Model;

/// A counter that starts at 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counter;

/// An operation on a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CounterOp {
    /// An addition of an amount, which may be negative, and the resulting sum if the answer included it.
    Add(i64, Option<i64>),
    /// A read that returned this sum.
    Read(i64),
}

impl Model for Counter {
    /// The sum. It is wider than the amounts, so that no history can overflow it.
    type State = i128;
    type Op = CounterOp;

    fn initial(&self) -> i128 {
        0
    }

    fn step(&self, state: &i128, op: &CounterOp) -> Option<i128> {
        match *op {
            CounterOp::Add(amount, sum) => {
                let after = state + i128::from(amount);
                sum.is_none_or(|sum| i128::from(sum) == after).then_some(after)
            }
            CounterOp::Read(sum) => (*state == i128::from(sum)).then_some(*state),
        }
    }

    fn is_read(&self, op: &CounterOp) -> bool {
        matches!(op, CounterOp::Read(_))
    }
}
