//! A hook that keeps checking the guarantees of a run while it plays.
//!
//! Short runs are checked on the main thread. Longer ones go to a worker, one job at a time, so that the playground
//! stays responsive. Each result causes a render, and each render starts another check if the run has moved on.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_lesson::share;
use kvs_player::Player;
use kvs_process::store::ClusterConfig;
use kvs_sim::check::Judge;
use yew::prelude::*;

use crate::model::work::{CheckJob, CheckResults, Verdicts, WorkerJob, WorkerReport};
use crate::ui::frame::elapsed_ms;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::Worker;

/// The minimum pause between two jobs for the worker while the run plays.
const PAUSE_MS: f64 = 400.0;
/// A check gives up once it has used its budget of work. It is then retried up to this many times, each time with twice
/// the budget.
const RETRIES_MAX: u32 = 5;

type LatestVerdicts = UseStateHandle<Option<Rc<Verdicts>>>;

/// Keeps checking the guarantees of the player's run, and returns the latest verdicts. The run may have changed since
/// they were computed, so test them with [`Verdicts::applies_to`].
#[hook]
pub fn use_verdicts(player: &SharedPlayer) -> Option<Rc<Verdicts>> {
    // Run the first check before the first render. If the results arrived later, the panel would grow and push
    // everything below it down.
    let latest = use_state(|| player.read(initial_verdicts).map(Rc::new));
    let checker = use_mut_ref(BackgroundChecker::default);
    use_effect({
        let player = player.clone();
        let latest = latest.clone();
        move || player.read(|player| check_if_needed(player, &latest, &checker))
    });
    (*latest).clone()
}

fn initial_verdicts(player: &Player) -> Option<Verdicts> {
    let results = CheckResults::check_if_short(player, &mut Judge::new(player.config()))?;
    Some(Verdicts::new(player, results))
}

/// Starts a check if the latest verdicts are outdated. Also retries a check that ran out of budget, up to `RETRIES_MAX`
/// times.
fn check_if_needed(player: &Player, latest: &LatestVerdicts, shared: &Rc<RefCell<BackgroundChecker>>) {
    let mut checker = shared.borrow_mut();
    if checker.pending.is_some() || player.is_seeking() {
        return;
    }

    if let Some(verdicts) = latest.as_ref()
        && verdicts.is_up_to_date(player)
    {
        let is_out_of_budget = verdicts.results.guarantees.iter().any(|result| result.is_out_of_budget);
        if !is_out_of_budget {
            return;
        }
        checker.retries += 1;
    } else {
        checker.retries = 0;
    }
    if checker.retries > RETRIES_MAX {
        return;
    }

    if let Some(results) = checker.check_if_short(player) {
        latest.set(Some(Rc::new(Verdicts::new(player, results))));
        return;
    }

    let is_refused = |checker: &BackgroundChecker| checker.refused.as_ref().is_some_and(|run| run.applies_to(player));
    if !is_refused(&checker) && checker.may_send_job(player) {
        // The checker owns the worker, which owns the callback. A strong reference would form a cycle.
        let weak = Rc::downgrade(shared);
        let on_report = latest.clone();
        checker.send_job(player, Verdicts::unchecked(player, latest.as_deref()), move |report| {
            if let Some(checker) = weak.upgrade() {
                checker.borrow_mut().on_report(report, &on_report);
            }
        });
    }
    // Earlier verdicts must not pass for those of a run that is no longer checked.
    if is_refused(&checker) && **latest != checker.refused {
        latest.set(checker.refused.clone());
    }
}

/// The state that [`use_verdicts`] keeps between renders.
#[derive(Default)]
struct BackgroundChecker {
    /// The judge for short runs, and the configuration that it was created for.
    judge: Option<(ClusterConfig, Judge)>,
    worker: Option<Worker>,
    /// The run and moment that the worker is checking, with the results that apply if it fails.
    pending: Option<Verdicts>,
    /// The run that the worker failed to check, for example because it is too long to encode. It isn't sent again.
    refused: Option<Rc<Verdicts>>,
    /// When the worker last answered, in milliseconds since the page was loaded.
    answered_ms: Option<f64>,
    /// How many times the check of the current moment has been retried.
    retries: u32,
}

impl BackgroundChecker {
    fn check_if_short(&mut self, player: &Player) -> Option<CheckResults> {
        let config = player.config();
        if self.judge.as_ref().is_none_or(|(previous, _)| previous != config) {
            self.judge = Some((config.clone(), Judge::new(config)));
        }
        let (_, judge) = self.judge.as_mut()?;
        CheckResults::check_if_short(player, judge)
    }

    fn may_send_job(&self, player: &Player) -> bool {
        let has_just_answered = self
            .answered_ms
            .is_some_and(|answered_ms| elapsed_ms() - answered_ms < PAUSE_MS);
        !(player.is_playing() && has_just_answered)
    }

    /// Asks the worker to check the player's current moment. `on_report` is only used if a new worker has to start.
    fn send_job(&mut self, player: &Player, pending: Verdicts, on_report: impl Fn(WorkerReport) + 'static) {
        let moment = player.world().moment();
        let run = share::encode(pending.recording(), moment.time);
        let job = WorkerJob::Check(CheckJob {
            run,
            events: moment.events,
            retries: self.retries,
        });

        // The last job may have failed because the worker never started, so don't reuse that worker.
        if self.refused.is_some() {
            self.worker = None;
        }
        let is_sent = match &self.worker {
            Some(worker) => worker.send(&job),
            None => {
                self.worker = Worker::start(job, on_report).ok();
                self.worker.is_some()
            }
        };

        if is_sent {
            self.pending = Some(pending);
            self.refused = None;
        } else {
            self.refused = Some(Rc::new(pending));
        }
    }

    fn on_report(&mut self, report: WorkerReport, latest: &LatestVerdicts) {
        self.answered_ms = Some(elapsed_ms());
        match (report, self.pending.take()) {
            (WorkerReport::Checked(results), Some(pending)) => latest.set(Some(Rc::new(pending.with_results(results)))),
            (_, Some(pending)) => {
                self.refused = Some(Rc::new(pending));
                latest.set(self.refused.clone());
            }
            (_, None) => {}
        }
    }
}
