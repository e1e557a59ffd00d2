//! The private methods with which a [`Cluster`] drives the simulator and checks the run.
//!
//! Each step of the simulator has two observers: the cluster's [`RunCheck`], which looks for panics and broken
//! invariants, and its log of notifications for clients. A guarantee such as linearizability is checked only when the
//! test asks for it, in a replay of the run. A violation of either kind becomes an [`Error::Failed`].

use kvs_process::message::Call;
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::time::Time;
use kvs_search::explore::{CheckTarget, Counterexample, RunCheck, replay_checked};
use kvs_search::moves::ReportedRun;
use kvs_search::search::{Search, check_determinism};
use kvs_sim::check::Violation;
use kvs_sim::{Input, Operation};

use super::{Cluster, with_watchdog};
use crate::hunt::report;
use crate::{Error, Guarantee, NodeId, Seed};

impl<V, P> Cluster<V, P> {
    /// Sends a client's request, and runs the simulation until the reply arrives or the client gives up.
    pub(crate) fn call(&mut self, client: NodeId, call: Call) -> Result<KVSResponse, Error> {
        let index = self.runner.history().operations().len();
        self.act(Input::Call {
            client,
            call: call.into(),
        })?;
        with_watchdog(self.seed(), || self.run_until_response(index))
    }

    /// Runs until the operation with this index in the history has ended.
    fn run_until_response(&mut self, index: usize) -> Result<KVSResponse, Error> {
        loop {
            if let Some(operation) = self.runner.history().operations().get(index)
                && let Some(ended) = &operation.ended
            {
                return outcome_to_result(&ended.outcome);
            }

            let has_stepped = self.runner.step(&mut (&mut self.checks, &mut self.notices));
            if !has_stepped {
                return Err(Error::Unknown);
            }
            self.check_step()?;
        }
    }

    /// Applies an input, such as a request or a fault, and checks the resulting state.
    pub(crate) fn act(&mut self, input: Input) -> Result<(), Error> {
        with_watchdog(self.seed(), || {
            self.runner
                .act(input, &mut (&mut self.checks, &mut self.notices))
                .map_err(Error::invalid)?;
            self.check_step()
        })
    }

    pub(super) fn run_until(&mut self, time: Time) -> Result<(), Error> {
        with_watchdog(self.seed(), || {
            while self.runner.has_step_by(time) {
                self.runner.step(&mut (&mut self.checks, &mut self.notices));
                self.check_step()?;
            }
            self.runner.advance_to(time, &mut ());
            Ok(())
        })
    }

    /// Checks the state after a step of the simulator, and fails at a panic or a broken invariant.
    pub(super) fn check_step(&mut self) -> Result<(), Error> {
        self.checks
            .after_step(&self.runner)
            .map_err(|violation| self.failure(violation))
    }

    /// Replays the run from the start, to find the first moment at which it breaks the guarantee.
    pub(super) fn check_replay(&self, guarantee: Guarantee) -> Result<(), Error> {
        // This search never runs. Starting it only verifies that the guarantee applies to the store.
        let fixed_options = ["clients"];
        let search = Search::new(
            self.runner.config().clone(),
            CheckTarget::Goal(guarantee),
            &fixed_options,
        );
        search.start().map_err(Error::invalid)?;

        let mut checks = RunCheck::new(CheckTarget::Goal(guarantee), self.runner.config());
        if let Err(why) = check_determinism(self.runner.recording(), self.runner.now()) {
            // The run is nondeterministic, so a replay would differ from what happened. Check the original run instead,
            // and only report the nondeterminism if that finds no violation.
            checks
                .judge(&self.runner)
                .map_err(|violation| self.failure(violation))?;
            return Err(Error::invalid(why));
        }
        if let Some(mut counterexample) = replay_checked(&mut checks, self.runner.recording(), self.runner.now()) {
            counterexample.recording.truncate(counterexample.at.into());
            return Err(report::failed_run(&ReportedRun::timed(counterexample), &self.store));
        }

        // Finding no violation only counts as a pass if the check was conclusive.
        let operations = self.runner.history().operations();
        if !operations.iter().any(Operation::is_answered) {
            return Err(Error::invalid(
                "no request was answered, so there is nothing to check: send some first",
            ));
        }
        if checks.is_undecided() {
            return Err(Error::Invalid(format!(
                "{guarantee:?} can't be decided: settle the cluster first, and write each value only once"
            )));
        }
        Ok(())
    }

    /// Turns a violation into an error. The error lists the steps of the run, unless the run is nondeterministic and
    /// can't be replayed.
    pub(super) fn failure(&self, violation: Violation) -> Error {
        let found = Counterexample::new(violation, &self.runner);
        match check_determinism(&found.recording, found.at) {
            Ok(()) => report::failed_run(&ReportedRun::timed(found), &self.store),
            Err(why) => report::unrepeatable_run(&found, Seed(found.recording.seed), &why.to_string()),
        }
    }
}

fn outcome_to_result(outcome: &Outcome) -> Result<KVSResponse, Error> {
    match outcome {
        Outcome::Ok(response) => match response.refusal() {
            Some(refusal) => Err(Error::Refused(refusal)),
            None => Ok(response.clone()),
        },
        Outcome::Unavailable => Err(Error::Unavailable),
        Outcome::Maybe | Outcome::MaybeClosed => Err(Error::Unknown),
    }
}
