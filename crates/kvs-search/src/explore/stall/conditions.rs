//! The part of a [`Trial`] that waits for a protocol's own liveness conditions.
//!
//! With its `eventually` method, a protocol can state conditions such as "all servers agree on a leader". Once the
//! faults have ended, these must become true on the remaining servers, and stay true for [`STABLE_TIME`].

use alloc::string::String;

use kvs_process::time::Span;

use super::trial::{ConditionStall, Stall, Trial, TrialError};
use crate::explore::run_check::guarded;

/// How long a protocol's liveness conditions must stay true to count as met. One moment is not enough, because they can
/// be true by accident when the check starts.
pub(super) const STABLE_TIME: Span = Span::from_secs(5);
/// If a liveness condition never becomes true, the counterexample ends this long after the wait for the condition
/// began.
const REPORTED_WAIT: Span = Span::from_secs(1);

/// The state of the protocol's own liveness conditions at one moment.
enum ConditionState {
    /// The protocol has no such conditions.
    Undefined,
    Met,
    /// A condition is false, with this error message.
    Unmet(String),
}

impl Trial {
    /// Waits until the protocol's liveness conditions have been true for [`STABLE_TIME`]. Returns `Ok(false)` if the
    /// protocol defines no such conditions.
    pub(super) fn await_conditions(&mut self) -> Result<bool, TrialError> {
        let started_at = self.runner.now();
        let deadline = started_at + self.patience;
        let mut met_since = None;
        // The stall to report if the deadline passes.
        let mut stall: Option<ConditionStall> = None;

        loop {
            let now = self.runner.now();
            let next_check = match self.check_conditions()? {
                ConditionState::Undefined => return Ok(false),
                ConditionState::Met => {
                    let stable_at = *met_since.get_or_insert(now) + STABLE_TIME;
                    if now >= stable_at {
                        return Ok(true);
                    }
                    stable_at
                }
                ConditionState::Unmet(why) => {
                    // Conditions that were already true when the wait began don't count as having become true.
                    let is_relapse = met_since.is_some_and(|since| since > started_at);
                    met_since = None;

                    // The most informative moment to report is the first at which the conditions turn false again.
                    // Until that happens, settle for a moment early in the wait.
                    let is_first_relapse = is_relapse && stall.as_ref().is_none_or(|stall| !stall.is_relapse);
                    if is_first_relapse || (stall.is_none() && now >= started_at + REPORTED_WAIT) {
                        stall = Some(ConditionStall {
                            started_at,
                            at: now,
                            why,
                            is_relapse,
                        });
                    }
                    match stall {
                        Some(stall) if now >= deadline => return Err(TrialError::Stall(Stall::Condition(stall))),
                        Some(_) => deadline,
                        None => started_at + REPORTED_WAIT,
                    }
                }
            };

            // Any event can change the conditions, so check them again after each one.
            if self.runner.has_step_by(next_check) {
                self.step()?;
            } else {
                self.runner.advance_to(next_check, &mut ());
            }
        }
    }

    /// Whether the protocol has liveness conditions of its own.
    pub(super) fn has_conditions(&self) -> bool {
        matches!(
            self.check_conditions(),
            Ok(ConditionState::Met | ConditionState::Unmet(_))
        )
    }

    /// Evaluates the protocol's conditions on the healthy servers of each replica group. Fails if a condition panics.
    fn check_conditions(&self) -> Result<ConditionState, TrialError> {
        let config = self.runner.config();
        let mut combined = None;
        let evaluate = || {
            let results = config.groups().filter_map(|group| {
                let mut servers = self.healthy.clone();
                servers.retain(|server| group.contains(&server.0));
                config.protocol.eventually(&servers, self.runner.world())
            });
            combined = results.reduce(Result::and);
            Ok(())
        };
        guarded(&self.runner, evaluate).map_err(TrialError::Violation)?;

        Ok(match combined {
            None => ConditionState::Undefined,
            Some(Ok(())) => ConditionState::Met,
            Some(Err(why)) => ConditionState::Unmet(why),
        })
    }
}
