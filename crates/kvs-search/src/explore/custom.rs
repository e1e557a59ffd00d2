//! Connects [user-defined](kvs_process::data) value types and state machines to the search.
//!
//! The simulator doesn't know what the requests of such a store mean. So the store has a [`Specification`], which
//! generates requests and creates a [`CustomCheck`] for each run.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_check::Verdict;
use kvs_process::data::CustomPart;
use kvs_process::model::KVSOperation;
use kvs_process::random::{Choose, Random};
use kvs_process::store::{ClusterConfig, Guarantee, Specification};
use kvs_sim::Runner;
use kvs_sim::check::{Proof, Violation};

/// Creates the checks of one run. A [`Specification`] stores this function with its type erased, because that struct is
/// defined in a crate that doesn't know [`CustomCheck`].
type NewCheck = fn() -> Box<dyn CustomCheck>;

/// The user-defined checks of one run.
///
/// An implementation can't assume that it sees the run from the start: when a run is forked, the copy gets new checks.
pub trait CustomCheck {
    /// Checks laws and invariants after an event or an input.
    fn after_step(&mut self, _runner: &Runner) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks the properties that depend on the history. Called after an operation has ended, and at the end of the
    /// run.
    fn after_return(&mut self, _runner: &Runner) -> Result<(), Violation> {
        Ok(())
    }

    /// Decides whether the specification's guarantee holds. Returning `None` leaves that to the built-in checker.
    fn judge(&mut self, _runner: &Runner) -> Option<Verdict<Proof>> {
        None
    }
}

/// Creates the specification of a store that promises `guarantee`. Clients draw their requests with `request`, and
/// `new_check` creates the checks of each run.
pub fn specification(
    request: impl Fn(&mut Random<'_>) -> KVSOperation + Send + Sync + 'static,
    guarantee: Guarantee,
    new_check: fn() -> Box<dyn CustomCheck>,
) -> CustomPart<Specification> {
    CustomPart(Arc::new(Specification {
        request: Box::new(request),
        guarantee,
        checks: Box::new(new_check),
    }))
}

/// Creates the checks of a store's specification, if it has one.
pub(super) fn checks(config: &ClusterConfig) -> Option<Box<dyn CustomCheck>> {
    let specification = config.custom.specification.as_ref()?;
    let new_check = specification.checks.downcast_ref::<NewCheck>();
    debug_assert!(new_check.is_some(), "it must come from `specification`");
    new_check.map(|new_check| new_check())
}

/// Generates a random request from the store's custom specification, or returns `None` if it has none. `number` must be
/// different for each request of the run.
pub(super) fn request(config: &ClusterConfig, number: u32, source: &mut dyn Choose) -> Option<KVSOperation> {
    let specification = config.custom.specification.as_ref()?;
    Some((specification.request)(&mut Random { source, number }))
}
