//! The types that all checkers share: the verdict, the budget that limits a search, and progress reports.

use core::fmt;

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict<Proof> {
    /// The property holds.
    Holds,
    /// The property is violated; the proof says why.
    Broken(Proof),
    /// The check couldn't decide.
    Undecided(Undecided),
}

impl<Proof> Verdict<Proof> {
    /// Whether the property is violated.
    pub fn is_broken(&self) -> bool {
        matches!(self, Self::Broken(_))
    }

    /// Converts the proof.
    pub fn map<Other>(self, convert: impl FnOnce(Proof) -> Other) -> Verdict<Other> {
        match self {
            Self::Holds => Verdict::Holds,
            Self::Broken(proof) => Verdict::Broken(convert(proof)),
            Self::Undecided(why) => Verdict::Undecided(why),
        }
    }
}

/// Why a check could not decide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Undecided {
    /// The budget of steps ran out.
    OutOfSteps,
    /// The budget of memory ran out.
    OutOfMemory,
    /// The history is longer than the check supports.
    TooLong {
        /// The maximum number of operations.
        limit: u32,
    },
    /// Two writes to one key wrote the same value, so it isn't clear which of them a read saw.
    Ambiguous,
    /// No operation succeeded with a result that can be checked, for example because the store was down.
    NothingTested,
    /// The run must continue before the check can decide. The text says what it waits for.
    NotYet(&'static str),
    /// The requested guarantee can't be checked directly, because the history has operations that only the
    /// linearizability checker supports. Linearizability would imply the guarantee, but the history isn't known to be
    /// linearizable.
    Unknown,
}

impl Undecided {
    /// Whether a larger [`Budget`] could decide the check.
    pub fn is_out_of_budget(self) -> bool {
        matches!(self, Self::OutOfSteps | Self::OutOfMemory)
    }
}

impl fmt::Display for Undecided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OutOfSteps => f.write_str("the check took too many steps"),
            Self::OutOfMemory => f.write_str("the check took too much memory"),
            Self::TooLong { limit } => write!(f, "the history has more than {limit} operations"),
            Self::Ambiguous => {
                f.write_str("one value was written twice for the same key, so it isn't clear which write a read saw")
            }
            Self::NothingTested => f.write_str("nothing was tested"),
            Self::NotYet(why) => f.write_str(why),
            Self::Unknown => f.write_str("some operations can only be judged together"),
        }
    }
}

/// A progress report from a long search for an order of operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CheckProgress {
    /// The number of steps that the search has taken from its [`Budget`].
    pub steps: u64,
    /// The number of operations or transactions ordered so far. Decreases when the search backtracks.
    pub ordered: u64,
    /// The number of operations or transactions in the history.
    pub total: u64,
}

impl CheckProgress {
    /// The number of steps between two reports.
    pub(crate) const INTERVAL: u64 = 2_000_000;
}

impl fmt::Display for CheckProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} of {} operations are in an order after {} steps",
            self.ordered, self.total, self.steps
        )
    }
}

/// How much a check may do before it returns [`Verdict::Undecided`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// The number of model steps that the check may still try.
    pub steps: u64,
    /// The number of configurations (visited search states) that the check may store, at 20 to 40 bytes each.
    pub configurations: u32,
}

impl Budget {
    /// A budget small enough for a check to finish in a fraction of an animation frame.
    pub const QUICK: Self = Self {
        steps: 12_500,
        configurations: 100_000,
    };
    /// A budget that is enough for any run that a user makes by hand, and causes no noticeable delay.
    pub const LIVE: Self = Self {
        steps: 200_000,
        configurations: 100_000,
    };
    /// A budget for large histories. A check may take several seconds on one core, and about 600 MB.
    pub const PATIENT: Self = Self {
        steps: 200_000_000,
        configurations: 16_000_000,
    };

    /// Takes one step off the budget. Returns false if none was left.
    pub(crate) fn try_spend_step(&mut self) -> bool {
        match self.steps.checked_sub(1) {
            Some(left) => {
                self.steps = left;
                true
            }
            None => false,
        }
    }

    /// Takes `steps` off the budget, or as many as are left.
    #[inline]
    pub(crate) fn charge(&mut self, steps: u64) {
        self.steps = self.steps.saturating_sub(steps);
    }
}
