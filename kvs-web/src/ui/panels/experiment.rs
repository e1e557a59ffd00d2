//! The "Search for a failure" panel that appears below a scene's code listing.
//!
//! The reader switches rules of the protocol off in the listing, and then searches random runs to see what breaks. The
//! state is in [`RuleExperiment`]. [`search_panel`] renders it, and [`Searcher`] runs the workers.

use std::cmp::Ordering;
use std::rc::Rc;

use kvs_lesson::playthrough::{ExperimentAction, RuleExperiment, SearchState};
use kvs_lesson::words::sentence;
use kvs_lesson::work::{JobReport, SCENE_SEARCH_RUNS, SearchJob};
use kvs_sim::words::counted;
use yew::prelude::*;

use super::puzzle;
use crate::ui::worker::WorkerPool;

/// Renders the button that starts a search, the progress, and the failure if one was found.
pub fn search_panel(experiment: &RuleExperiment, clients: &[String], on_action: &Callback<ExperimentAction>) -> Html {
    let on_turn = on_action.reform(ExperimentAction::Turn);
    html! { <>
        <div class="scene-result">
            <button class="primary" data-testid="scene-search" disabled={experiment.job().is_some()}
                onclick={on_action.reform(|_: MouseEvent| ExperimentAction::Search)}>{ "Search for a failure" }</button>
            <div>
                <div role="status" data-testid="trial">{ status_text(experiment) }</div>
                { experiment.search_state().map(grid_of_runs) }
            </div>
        </div>
        if let Some((found, diagram)) = experiment.failure() {
            <div class="scene-failure" data-testid="failure">
                { puzzle::failure_frame(diagram, &verdict(&found.headline), clients, &on_turn) }
                for line in found.headline.lines().skip(1).take(1) { <p class="hint">{ line }</p> }
                if let Some(varied) = &found.varied_options { <p class="hint">{ varied }</p> }
            </div>
        }
    </> }
}

fn status_text(experiment: &RuleExperiment) -> Html {
    let result = match experiment.search_state() {
        None if experiment.failure().is_some() => "The search found this failure before your last change.".into(),
        None => "The search tries this code in random runs, with crashes and lost messages.".into(),
        Some(SearchState::Searching(runs)) => {
            let runs = counted(*runs as usize, "run");
            html! { <>{ "Searching…" }<span aria-hidden="true">{ format!(" {runs}") }</span></> }
        }
        Some(SearchState::Shrinking(_)) => "A run fails. Making it smaller…".into(),
        Some(SearchState::Found(run)) => html! { <b class="trouble">{ format!("Run {run} fails.") }</b> },
        Some(SearchState::NoViolation { runs, tested }) => html! { <>
            <b class="fine" data-testid="passed">{ format!("✓ No failure in {runs} random runs. ") }</b>
            <small>{ format!("Tested: {tested} That is not a proof.") }</small>
        </> },
        Some(SearchState::Refused(why)) => html! { <span class="trouble">{ sentence(why) }</span> },
    };
    html! { <p>{ result }</p> }
}

/// Returns what went wrong. If the store has stalled, further lines of `headline` say what the servers are doing.
fn verdict(headline: &str) -> String {
    sentence(headline.lines().next().unwrap_or_default())
}

/// Renders the search's progress as a grid in which each cell stands for `RUNS_IN_CELL` runs. A cell is filled once all
/// of those runs have passed.
fn grid_of_runs(state: &SearchState) -> Html {
    const RUNS_IN_CELL: u32 = 5;
    let (passed, has_failed) = match state {
        SearchState::Searching(runs) | SearchState::NoViolation { runs, .. } => (*runs, false),
        SearchState::Shrinking(run) | SearchState::Found(run) => (run - 1, true),
        SearchState::Refused(_) => return Html::default(),
    };
    let cell = |index: u32| match index.cmp(&(passed / RUNS_IN_CELL)) {
        Ordering::Less => html! { <i class="passed" /> },
        Ordering::Equal if has_failed => html! { <i class="failed" /> },
        _ => html! { <i /> },
    };
    html! { <div class="scene-runs" aria-hidden="true">{ for (0..SCENE_SEARCH_RUNS / RUNS_IN_CELL).map(cell) }</div> }
}

#[derive(Properties)]
pub struct SearcherProps {
    /// The search that should run now.
    pub job: Rc<SearchJob>,
    pub on_report: Callback<JobReport>,
}

impl PartialEq for SearcherProps {
    fn eq(&self, other: &Self) -> bool {
        // Ignore `on_report`: it is recreated in every render, but its behavior never changes.
        Rc::ptr_eq(&self.job, &other.job)
    }
}

/// Runs a search in workers, and renders nothing. Jobs are compared by identity, so a new job restarts the search even
/// if it equals the old one.
#[component]
pub fn Searcher(props: &SearcherProps) -> Html {
    let job = props.job.clone();
    let on_report = props.on_report.clone();
    use_effect(move || {
        let on_error = on_report.clone();
        let pool = match WorkerPool::search(&job, move |report| on_report.emit(report)) {
            Ok(pool) => Some(pool),
            Err(error) => {
                on_error.emit(error.into());
                None
            }
        };
        move || drop(pool)
    });
    Html::default()
}
