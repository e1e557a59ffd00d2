//! Judges the guarantees of a run: short runs at once, longer ones in a worker, so that the page stays responsive.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_process::store::ClusterConfig;
use kvs_sim::check::Judge;
use yew::prelude::*;

use crate::model::work::{CheckJob, CheckResults, Verdicts, WorkerJob, WorkerReport};
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::Worker;

/// Minimum pause between two judgements by the worker while the run plays.
const REST_MS: f64 = 400.0;
/// Maximum number of retries for an undecided judgement. Each retry has twice the budget of the one before.
const LOOKS_MAX: u32 = 5;

#[derive(Default)]
struct Checking {
    judge: Option<(ClusterConfig, Judge)>,
    worker: Option<Worker>,
    /// The judgement that the worker is computing.
    asked: Option<Verdicts>,
    /// When the worker last answered, in milliseconds since the page was loaded.
    answered_ms: Option<f64>,
    looks: u32,
    /// The judgement that the worker could not compute, for example because the run is too long for a link.
    refused: Option<Verdicts>,
}

/// Returns the latest judgement of the store's run.
#[hook]
pub fn use_judgement(store: &SharedPlayer) -> Option<Rc<Verdicts>> {
    // Judged before the first render. Otherwise the panel would grow later, and move everything below it.
    let last = use_state(|| store.read(judge_at_once).map(Rc::new));
    let checking = use_mut_ref(Checking::default);
    {
        let (store, last) = (store.clone(), last.clone());
        // Runs after each render, because the run may have gone on.
        use_effect(move || store.read(|player| look(player, &last, &checking)));
    }
    (*last).clone()
}

fn judge_at_once(player: &Player) -> Option<Verdicts> {
    let checked = CheckResults::check_if_short(player, &mut Judge::new(player.config()))?;
    Some(Verdicts::new(player, checked))
}

fn look(player: &Player, last: &UseStateHandle<Option<Rc<Verdicts>>>, checking: &Rc<RefCell<Checking>>) {
    let mut state = checking.borrow_mut();
    if state.asked.is_some() || player.is_seeking() {
        return;
    }
    let same = last.as_ref().filter(|judged| judged.is_up_to_date(player));
    state.looks = match same {
        None => 0,
        Some(judged) if judged.results.guarantees.iter().any(|standing| standing.is_out_of_budget) => state.looks + 1,
        Some(_) => return,
    };
    if state.looks > LOOKS_MAX {
        return;
    }
    let config = player.config();
    if state.judge.as_ref().is_none_or(|(judged, _)| judged != config) {
        state.judge = Some((config.clone(), Judge::new(config)));
    }
    let at_once = state.judge.as_mut().and_then(|(_, judge)| CheckResults::check_if_short(player, judge));
    if let Some(checked) = at_once {
        last.set(Some(Rc::new(Verdicts::new(player, checked))));
        return;
    }
    let has_just_answered =
        state.answered_ms.is_some_and(|answered| crate::ui::frame::elapsed_ms() - answered < REST_MS);
    let is_resting = player.is_playing() && has_just_answered;
    if state.refused.as_ref().is_some_and(|refused| refused.applies_to(player)) || is_resting {
        return;
    }
    let asked = Verdicts::new(player, CheckResults::default());
    let moment = player.world().moment();
    let run = share::encode(asked.recording(), moment.time);
    let order = WorkerJob::Check(CheckJob { run, events: moment.events, retries: state.looks });
    // A worker that refused the last order may not have started.
    let worker = state.worker.take().filter(|_| state.refused.is_none());
    let is_sent = match worker {
        Some(worker) => {
            let is_sent = worker.send(&order);
            state.worker = Some(worker);
            is_sent
        }
        None => {
            // Weak, to avoid a reference cycle: the worker keeps this closure, and `checking` keeps the worker.
            let (last, checking) = (last.clone(), Rc::downgrade(checking));
            let worker = Worker::start(order, move |report| {
                let Some(checking) = checking.upgrade() else { return };
                let mut state = checking.borrow_mut();
                state.answered_ms = Some(crate::ui::frame::elapsed_ms());
                match (report, state.asked.take()) {
                    (WorkerReport::Checked(checked), Some(asked)) => {
                        last.set(Some(Rc::new(asked.with_results(checked))))
                    }
                    (_, asked) => state.refused = asked,
                }
            });
            state.worker = worker.ok();
            state.worker.is_some()
        }
    };
    (state.asked, state.refused) = if is_sent { (Some(asked), None) } else { (None, Some(asked)) };
}
