//! Counts what the runs of a search have tested.
//!
//! A store that never answers breaks no guarantee, and servers that never elect a leader violate no invariant. So it is
//! not enough that no run has failed: [`Tally::check`] also demands that the runs *could* have failed. The counts also
//! appear in the summary of a search.

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::random::Probability;
use kvs_process::status::EntryState;
use kvs_process::store::{Claim, ClusterConfig, Fault, Faults, Guarantee, LinkOptions};
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Operation, Runner};
use serde::{Deserialize, Serialize};

use super::run_check::GuaranteeStatus;
use super::{Coverage, RunCheck};

/// The explanation for a run that is undecided because a check ran out of budget.
const OUT_OF_BUDGET_HINT: &str = "so many writes got no reply that the check gave up; send fewer requests per \
                                  run, or have the store return an error when it knows that a request had no effect";

/// The counts that show what the runs of a search have tested.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of finished runs, including those that have tested nothing.
    pub runs: u32,
    /// The number of further runs, which a [`WorkLimit`](super::WorkLimit) has cut short.
    pub cut_short: u32,
    /// The number of runs that tested nothing, because they had faults under which the store claims no guarantee.
    pub unclaimed: u32,
    /// The number of runs that a check could not decide, grouped by the reason.
    pub undecided: BTreeMap<String, u32>,
    /// The number of runs that have tested a guarantee, for each set of faults under which they did.
    tested: BTreeMap<(Guarantee, Faults), u32>,
    /// The number of requests in all runs.
    pub requests: u64,
    /// The number of requests that got a reply other than a refusal.
    pub answered: u64,
    /// The number of requests in the runs without any fault.
    pub calm_requests: u64,
    /// The number of `calm_requests` that got no reply.
    pub calm_timeouts: u64,
    /// The largest number of servers that were unavailable while the store made progress. `None` if no run has checked
    /// progress.
    pub served_without: Option<usize>,
    /// The number of runs in which the store has shown progress.
    pub with_progress: u32,
    /// The number of messages that have arrived.
    pub messages: u64,
    /// The largest number of writes in a single run.
    pub most_writes: usize,
    /// Whether a client has sent a delete.
    pub has_deletes: bool,
    /// How often the runs have reached situations that put the protocol to the test, such as electing a leader or
    /// dropping an uncommitted log entry.
    pub coverage: Coverage,
    /// The kinds of fault that have occurred.
    pub faults: Faults,
    /// Whether a server has answered a read.
    pub(super) answered_read: Occurrence,
    /// Whether a server has answered a write.
    pub(super) answered_write: Occurrence,
    /// The number of gets that found no value, although a put of their key had been acknowledged before.
    pub(super) empty_reads: u64,
    /// Whether any get has returned a value.
    pub(super) has_read_value: bool,
    /// Whether any run has ended with a leader. It stays `NotExpected` until a server reports a term.
    pub(super) leader: Occurrence,
    /// Whether any run has committed a log entry. It stays `NotExpected` until a server has an entry in its log.
    pub(super) commit: Occurrence,
}

/// Tracks whether an essential event, such as an answered read, has happened in any run of a search. If it never does,
/// passing the search means little.
///
/// A value only ever advances to a later variant, so a single run with the event is enough.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Occurrence {
    /// Nothing suggests that this store should have the event.
    #[default]
    NotExpected,
    /// The store should have the event, but no run has had it.
    Missing,
    Seen,
}

impl Occurrence {
    /// Records that the event is expected, and whether it has happened this time.
    fn observe(&mut self, has_happened: bool) {
        self.merge(if has_happened { Self::Seen } else { Self::Missing });
    }

    fn merge(&mut self, other: Self) {
        *self = other.max(*self);
    }
}

impl Tally {
    /// Counts a finished run that was meant to test `guarantees`. `checks` must have observed that run.
    pub fn add(&mut self, runner: &Runner, checks: &RunCheck, guarantees: &[Guarantee]) {
        self.runs = self.runs.saturating_add(1);
        self.messages += runner.world().delivered();
        self.count_guarantees(runner, checks, guarantees);
        self.coverage.add(runner, checks);
        self.observe_consensus(runner);
        self.count_requests(runner.history().operations());
        self.observe_answers(runner);
        self.count_faults(runner);
    }

    /// Returns the number of runs that count toward a pass, because they are neither `unclaimed` nor `undecided`.
    pub fn counted(&self) -> u32 {
        self.runs - self.unclaimed - self.undecided.values().sum::<u32>()
    }

    /// Returns the number of runs that have tested a claim's guarantee, and had no fault that voids the claim.
    pub(crate) fn runs_that_tested(&self, claim: &Claim) -> u32 {
        let mut total = 0;
        for ((guarantee, faults), runs) in &self.tested {
            let is_voided = claim.ended_by.iter().any(|fault| faults.contains(*fault));
            if *guarantee == claim.guarantee && !is_voided {
                total += runs;
            }
        }
        total
    }

    /// Adds the run to the count of each guarantee that it has tested. A run that has tested none is counted as
    /// `undecided` or `unclaimed` instead.
    fn count_guarantees(&mut self, runner: &Runner, checks: &RunCheck, guarantees: &[Guarantee]) {
        let mut tested = Vec::new();
        let mut undecided = None;
        for &guarantee in guarantees {
            match checks.test_status(guarantee, runner) {
                GuaranteeStatus::Tested => tested.push(guarantee),
                GuaranteeStatus::Voided => {}
                // A check that gives up may hide a failure, so the run doesn't count for any guarantee.
                GuaranteeStatus::Undecided(reason) if reason.is_out_of_budget() => {
                    *self.undecided.entry(OUT_OF_BUDGET_HINT.into()).or_default() += 1;
                    return;
                }
                GuaranteeStatus::Undecided(reason) => undecided = Some(reason),
            }
        }

        if tested.is_empty() && !guarantees.is_empty() {
            match undecided {
                Some(reason) => *self.undecided.entry(reason.to_string()).or_default() += 1,
                None => self.unclaimed += 1,
            }
        }
        let faults = checks.faults(runner);
        for guarantee in tested {
            *self.tested.entry((guarantee, faults)).or_default() += 1;
        }
    }

    /// Records whether the run has ended with a leader, and with a committed log entry.
    fn observe_consensus(&mut self, runner: &Runner) {
        for server in runner.config().server_ids() {
            let status = runner.world().node(server).status();
            // The consensus invariants don't apply to servers that may disagree by design.
            if status.may_diverge {
                continue;
            }
            if status.term.is_some() {
                self.leader.observe(status.leads);
            }
            if let Some(first) = status.log.and_then(|mut log| log.next()) {
                let is_committed = matches!(first.state, EntryState::Chosen | EntryState::Applied);
                self.commit.observe(is_committed || status.next_to_apply > 1);
            }
        }
    }

    fn count_requests(&mut self, operations: &[Operation]) {
        let writes = operations.iter().filter(|operation| operation.op().is_write()).count();
        self.most_writes = self.most_writes.max(writes);
        self.requests += operations.len() as u64;
        self.answered += operations.iter().filter(|operation| operation.is_answered()).count() as u64;
        self.has_deletes |= operations
            .iter()
            .any(|operation| matches!(operation.op(), KVSOperation::Delete(_)));
        if !self.has_read_value {
            self.count_reads(operations);
        }
    }

    /// Records whether any get has returned a value, and counts those that have missed an acknowledged put.
    fn count_reads(&mut self, operations: &[Operation]) {
        for get in operations {
            let KVSOperation::Get(key) = get.op() else { continue };
            let Some(ended) = &get.ended else { continue };
            let is_earlier_put = |put: &Operation| {
                matches!(put.op(), KVSOperation::Put(written, _) if written == key)
                    && put
                        .ended
                        .as_ref()
                        .is_some_and(|end| end.outcome.is_success() && end.at <= get.called)
            };

            if let Outcome::Ok(reply) = &ended.outcome
                && get.is_answered()
                && reply.values() != Some(&[])
            {
                self.has_read_value = true;
            } else if operations.iter().any(is_earlier_put) {
                self.empty_reads += 1;
            }
        }
    }

    /// Records whether the servers have answered a read, and whether they have answered a write.
    fn observe_answers(&mut self, runner: &Runner) {
        let config = runner.config();
        // Expect answers to both reads and writes, even if this run has sent none. A user-defined workload is exempt,
        // because it may have only one of the two.
        if config.custom.specification.is_none() {
            self.answered_read.merge(Occurrence::Missing);
            self.answered_write.merge(Occurrence::Missing);
        }

        let lossless_since = end_of_configured_loss(runner);
        for operation in runner.history().operations() {
            let is_answered_by_store = operation.ended.as_ref().is_some_and(|ended| {
                // If the store is configured with lossy links, a reply doesn't count if it only came after the run made
                // the links reliable.
                let is_late = lossless_since.is_some_and(|since| ended.at > since);
                // An instant reply doesn't count, because it didn't come from a server: inside a transaction, the
                // client acknowledges puts by itself.
                let is_by_client = ended.at == operation.called && config.links.latency_min > Span::ZERO;
                ended.outcome.is_success() && !is_late && !is_by_client
            });
            if operation.op().is_write() {
                self.answered_write.observe(is_answered_by_store);
            } else {
                self.answered_read.observe(is_answered_by_store);
            }
        }
    }

    fn count_faults(&mut self, runner: &Runner) {
        let faults = faults_of(runner);
        self.faults = self.faults.iter().chain(faults.iter()).collect();

        let has_lossy_links = runner.config().links.loss != Probability::NEVER;
        if faults.without(&[Fault::Roaming]) == Faults::NONE && !has_lossy_links {
            let operations = runner.history().operations();
            self.calm_requests += operations.len() as u64;
            self.calm_timeouts += operations.iter().filter(|operation| !has_reply(operation)).count() as u64;
        }
    }

    /// Adds the runs of another tally.
    pub fn merge(&mut self, other: &Self) {
        self.runs = self.runs.saturating_add(other.runs);
        self.cut_short += other.cut_short;
        self.unclaimed += other.unclaimed;
        for (reason, runs) in &other.undecided {
            *self.undecided.entry(reason.clone()).or_default() += runs;
        }
        for (setting, runs) in &other.tested {
            *self.tested.entry(*setting).or_default() += runs;
        }

        self.calm_requests += other.calm_requests;
        self.calm_timeouts += other.calm_timeouts;
        self.messages += other.messages;
        self.requests += other.requests;
        self.answered += other.answered;
        self.coverage.merge(&other.coverage);
        self.with_progress = self.with_progress.saturating_add(other.with_progress);

        self.most_writes = self.most_writes.max(other.most_writes);
        self.has_deletes |= other.has_deletes;
        self.leader.merge(other.leader);
        self.commit.merge(other.commit);
        self.empty_reads += other.empty_reads;
        self.has_read_value |= other.has_read_value;
        self.served_without = self.served_without.max(other.served_without);
        self.answered_read.merge(other.answered_read);
        self.answered_write.merge(other.answered_write);
        self.faults = self.faults.iter().chain(other.faults.iter()).collect();
    }
}

/// Returns the input with which a random run makes all links reliable after its faults.
fn link_repair(runner: &Runner) -> Input {
    Input::LinksEverywhere(reliable_links(runner.config()))
}

/// Returns the time at which the run made all links reliable. Returns `None` if it never did, or if the store isn't
/// configured with lossy links.
fn end_of_configured_loss(runner: &Runner) -> Option<Time> {
    if runner.config().links.loss == Probability::NEVER {
        return None;
    }
    let repair = link_repair(runner);
    let (at, _) = runner.inputs().iter().rfind(|(_, input)| *input == repair)?;
    Some(at.time)
}

/// Returns the kinds of fault that have occurred in a run.
fn faults_of(runner: &Runner) -> Faults {
    let repair = link_repair(runner);
    let mut faults = Faults::NONE;
    for (_, input) in runner.inputs() {
        if *input == repair {
            continue;
        }
        faults = match input {
            Input::View { to, .. } if to.is_empty() => faults.with(&[Fault::Resharding]),
            Input::View { .. } => faults.with(&[Fault::Resharding, Fault::PartialView]),
            Input::Call { call, .. } if call.to.is_some() => faults.with(&[Fault::Roaming]),
            // With two servers, cutting a single link is the same as a partition.
            Input::Cut(_) if runner.config().servers == 2 => faults.with(&[Fault::CutLink, Fault::Partition]),
            _ => faults.with(input.fault().as_slice()),
        };
    }
    faults
}

/// Whether a request got any reply. Refusals count, because a follower is right to decline what only the leader can do.
fn has_reply(operation: &Operation) -> bool {
    operation
        .ended
        .as_ref()
        .is_some_and(|ended| matches!(ended.outcome, Outcome::Ok(_)))
}

/// Returns the usual links of a store, without loss and duplication.
pub(crate) fn reliable_links(config: &ClusterConfig) -> LinkOptions {
    LinkOptions {
        loss: Probability::NEVER,
        duplication: Probability::NEVER,
        ..config.links
    }
}
