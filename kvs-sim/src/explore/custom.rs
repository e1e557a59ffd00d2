//! The checks of values and state machines [that a user has written](kvs_process::data).

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_check::Verdict;
use kvs_process::data::CustomPart;
use kvs_process::model::KVSOperation;
use kvs_process::random::{Choose, Random};
use kvs_process::store::{ClusterConfig, Guarantee, Specification};

use crate::Runner;
use crate::check::{Proof, Violation};

type NewCheck = fn() -> Box<dyn CustomCheck>;

/// The checks of one run. If the run goes on from a state of another one, they first see it in that state.
pub trait CustomCheck {
    /// Checks laws and invariants after an event or an input.
    fn after_step(&mut self, _runner: &Runner) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks those that depend on the history: after an operation has ended, and at the end of the run.
    fn after_return(&mut self, _runner: &Runner) -> Result<(), Violation> {
        Ok(())
    }

    /// Judges the guarantee of the specification. None leaves that to the usual judge.
    fn judge(&mut self, _runner: &Runner) -> Option<Verdict<Proof>> {
        None
    }
}

/// Returns the specification of a store whose clients draw their requests with this function.
pub fn specification(
    request: impl Fn(&mut Random<'_>) -> KVSOperation + Send + Sync + 'static,
    guarantee: Guarantee,
    new_check: fn() -> Box<dyn CustomCheck>,
) -> CustomPart<Specification> {
    CustomPart(Arc::new(Specification { request: Box::new(request), guarantee, checks: Box::new(new_check) }))
}

/// Creates the checks of a store's specification, if it has one.
pub(super) fn checks(config: &ClusterConfig) -> Option<Box<dyn CustomCheck>> {
    let new_check = config.custom.specification.as_ref()?.checks.downcast_ref::<NewCheck>();
    debug_assert!(new_check.is_some(), "it must come from `specification`");
    Some(new_check?())
}

/// Draws a request of a store's specification, if it has one. `number` is unique in the run.
pub(super) fn request(config: &ClusterConfig, number: u32, source: &mut dyn Choose) -> Option<KVSOperation> {
    Some((config.custom.specification.as_ref()?.request)(&mut Random { source, number }))
}
