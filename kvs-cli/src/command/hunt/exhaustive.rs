//! `kvs hunt --exhaustive`: sends the requests of a schedule, and tries every order in which messages can arrive.
//!
//! This is bounded model checking. [`ExhaustiveOptions`] limits the faults and the number of states, and [`explore`]
//! does the search. The parent module prints the failing run, if there is one.

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::{Claim, ClusterConfig, Fault};
use kvs_search::explore::Counterexample;
use kvs_search::explore::exhaustive::{Bounds, Exploration, explore};
use kvs_search::moves::ReportedRun;
use kvs_search::search::describe_setting;
use serde_json::json;

use super::HuntResult;
use crate::command::output::progress;
use crate::{Result, error, log};

#[derive(clap::Args)]
#[group(requires = "exhaustive")]
pub(super) struct ExhaustiveOptions {
    /// Send the requests of FILE.kvs, and try every order in which messages can arrive
    #[arg(long)]
    exhaustive: bool,
    /// The maximum number of lost messages
    #[arg(long, value_name = "N", default_value_t = 0)]
    drops: u32,
    /// The maximum number of duplicated messages
    #[arg(long, value_name = "N", default_value_t = 0)]
    duplicates: u32,
    /// The maximum number of crashes
    #[arg(long, value_name = "N", default_value_t = 0)]
    crashes: u32,
    /// The maximum number of timers that fire
    #[arg(long, value_name = "N", default_value_t = 0)]
    timers: u32,
    /// The maximum number of states to explore
    #[arg(long, value_name = "N", default_value_t = Bounds::default().states)]
    states: u64,
}

impl ExhaustiveOptions {
    pub(super) fn is_requested(&self) -> bool {
        self.exhaustive
    }

    /// Explores the states that `calls` can lead to, and stops at the first violation.
    pub(super) fn run(&self, config: &ClusterConfig, calls: &[(NodeId, Call)]) -> Result<HuntResult> {
        if !config.testability().can_clone {
            return Err(error(
                "--exhaustive must clone the process: use `Servers::new` or `Servers::with_clone`",
            ));
        }
        let writes = calls.iter().filter(|(_, call)| call.op.is_write()).count();
        if writes == 0 {
            return Err(error(
                "--exhaustive needs a schedule FILE.kvs with at least one write, such as `put x=1`",
            ));
        }

        let explored = self.explore_with_progress(config, calls);
        if explored.found.is_none() && explored.is_vacuous {
            let hint = if explored.is_complete {
                "allow more --timers, for example to elect a leader"
            } else {
                "allow more --states"
            };
            return Err(error(format!(
                "no request was answered in any state, so nothing was tested: {hint}"
            )));
        }

        let setting = describe_setting(config.servers, &self.describe_faults());
        let is_tested = |claim: &Claim| explored.tested.contains(&claim.guarantee);
        let (claims, skipped): (Vec<_>, Vec<_>) = config.strongest_claims().into_iter().partition(is_tested);
        let untested: Vec<String> = skipped.iter().map(Claim::title).collect();
        let mut checked: Vec<String> = claims.iter().map(|claim| self.describe_claim(claim)).collect();
        checked.push("invariants".into());
        let checked = checked.join(", ");
        log_exploration(&explored);
        if explored.found.is_none() {
            log(format_args!("{setting}; checked: {checked}"));
            for title in &untested {
                log(format_args!(
                    "not tested: {title} (this search can't decide it; try random runs)"
                ));
            }
            if writes == calls.len() {
                log("The schedule has no read, so no wrong read could be found: add one, such as `get x`.");
            }
        }

        let summary = json!({
            "states": explored.states,
            "transitions": explored.steps,
            "is_complete": explored.is_complete,
            "setting": setting,
            "checked": checked,
            "untested": untested,
        });
        Ok(HuntResult {
            run: explored.found.map(ReportedRun::timed),
            nondeterminism: None,
            summary,
        })
    }

    fn explore_with_progress(&self, config: &ClusterConfig, calls: &[(NodeId, Call)]) -> Exploration<Counterexample> {
        let bounds = Bounds {
            drops: self.drops,
            duplicates: self.duplicates,
            crashes: self.crashes,
            timers: self.timers,
            states: self.states,
        };
        let bar = progress(self.states, "{spinner} {human_pos} states");
        let mut may_go_on = |states| {
            bar.set_position(states);
            true
        };
        explore(config, calls, bounds, &mut may_go_on)
    }

    fn describe_claim(&self, claim: &Claim) -> String {
        if self.crashes > 0 && claim.ended_by.contains(&Fault::Crash) {
            format!("{} until a crash", claim.guarantee.title())
        } else {
            claim.title()
        }
    }

    /// Describes each kind of fault that is allowed, as in `drops up to 2`.
    fn describe_faults(&self) -> Vec<String> {
        [
            ("drops", self.drops),
            ("duplicates", self.duplicates),
            ("crashes", self.crashes),
            ("timers", self.timers),
        ]
        .into_iter()
        .filter(|(_, limit)| *limit > 0)
        .map(|(name, limit)| format!("{name} up to {limit}"))
        .collect()
    }
}

fn log_exploration(explored: &Exploration<Counterexample>) {
    let result = match explored.found {
        Some(_) if explored.is_breadth_first => "found a violation on one of the shortest paths",
        Some(_) => "found a violation",
        None if explored.is_complete => "explored all reachable states, no violation found",
        None => "reached the --states limit, no violation found so far",
    };
    let Exploration {
        states,
        steps,
        max_depth,
        ..
    } = explored;
    log(format_args!(
        "{states} distinct states, {steps} transitions, at most {max_depth} steps deep: {result}"
    ));
}
