//! What a search needs to know about a store with [parts that a user has written](kvs_process::custom).

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_check::Verdict;
use kvs_process::choice::Choose;
use kvs_process::message::Call;
use kvs_process::op::KVSOperation;
use kvs_process::time::Span;
use kvs_process::zoo::{Architecture, Guarantee};

use super::RunCheck;
use crate::Runner;
use crate::check::invariants::{Invariants, Violation};

/// The requests and checks of a search, in place of those that follow from the store's options.
pub trait CustomSearch: fmt::Debug + Send + Sync {
    /// Draws a request; None for one of the store's usual requests. `number` is unique in the run.
    fn request(&self, number: u32, random: &mut dyn Choose) -> Option<KVSOperation>;

    /// Returns how long to wait after all faults have ended, and the calls that a client then makes one by one.
    fn ending(&self, random: &mut dyn Choose) -> (Span, Vec<Call>);

    /// Returns the guarantee that the built-in judge checks, if it checks one.
    fn goal(&self) -> Option<Guarantee>;

    /// Creates the other checks of a run. If it goes on from a state of another run, they first see it in that state.
    fn checks(&self) -> Box<dyn CustomCheck>;
}

/// A check of one run.
pub trait CustomCheck {
    /// Checks the run after an event or an input.
    fn after_step(&mut self, _runner: &Runner) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks the run after an operation has ended, and at its end.
    fn judge(&mut self, _runner: &Runner) -> Verdict<Violation> {
        Verdict::Holds
    }
}

impl RunCheck {
    /// Creates the checks of a custom search. If the servers run a user's process, they include its invariants.
    pub fn custom(architecture: &Architecture, search: &Arc<dyn CustomSearch>) -> Self {
        Self {
            goal: search.goal(),
            custom: Some(search.checks()),
            invariants: Invariants::of_protocol(architecture),
            ..Self::new(architecture, architecture.runs_process())
        }
    }
}
