//! The search of a listing: its button, its progress, its result, and the failure that it has found.

use std::cmp::Ordering;
use std::rc::Rc;

use kvs_lesson::playthrough::{ExperimentStep, RuleExperiment, SearchState};
use kvs_lesson::words::sentence;
use kvs_lesson::work::{JobReport, RUNS, SearchJob};
use yew::prelude::*;

use super::emphasis::with_people;
use super::puzzle;
use crate::ui::worker::WorkerPool;

/// Renders the button that begins a search, and what that has found.
pub fn trial(trial: &RuleExperiment, clients: &[String], on_step: &Callback<ExperimentStep>) -> Html {
    let on_turn = on_step.reform(ExperimentStep::Turn);
    html! { <>
        <div class="scene-result">
            <button class="primary" data-testid="scene-search" disabled={trial.job().is_some()}
                onclick={on_step.reform(|_: MouseEvent| ExperimentStep::Search)}>{ "Search for a failure" }</button>
            <div>
                <div role="status" data-testid="trial">{ words(trial) }</div>
                { trial.outcome().map(grid_of_runs) }
            </div>
        </div>
        if let Some((found, sheet)) = trial.failure() {
            <div class="scene-box scene-board scene-failure" data-testid="failure">
                { puzzle::frame(sheet, Some(verdict(&found.what, clients)), None, Vec::new(), clients, &on_turn) }
                if let Some(varied) = &found.varied { <p class="hint">{ varied }</p> }
            </div>
        }
    </> }
}

fn words(trial: &RuleExperiment) -> Html {
    let result = match trial.outcome() {
        None if trial.failure().is_some() => "The search found this failure before your last change.".into(),
        None => "The search tries this code in random runs, with crashes and lost messages.".into(),
        Some(SearchState::Searching(runs)) => {
            html! { <>{ "Searching…" }<span aria-hidden="true">{ format!(" {runs} runs") }</span></> }
        }
        Some(SearchState::Shrinking(_)) => "A run fails. Making it smaller…".into(),
        Some(SearchState::Found(run)) => html! { <b class="trouble">{ format!("Run {run} fails.") }</b> },
        Some(SearchState::Nothing(runs, tested)) => html! { <>
            <b class="fine" data-testid="passed">{ format!("✓ No failure in {runs} random runs. ") }</b>
            <small>{ format!("Tested: {tested} That is not a proof.") }</small>
        </> },
        Some(SearchState::Refused(why)) => html! { <span class="trouble">{ sentence(why) }</span> },
    };
    html! { <p>{ result }</p> }
}

/// Renders what is wrong. A stall has further lines, which say what the servers do meanwhile.
fn verdict(what: &str, clients: &[String]) -> Html {
    let (first, rest) = what.split_once('\n').unwrap_or((what, ""));
    html! {
        <p>
            <b class="trouble">{ "✕ " }</b>{ with_people(&sentence(first), clients) }
            if !rest.is_empty() { <small>{ with_people(rest, clients) }</small> }
        </p>
    }
}

/// Renders the runs of a search as cells, which fill as they pass.
fn grid_of_runs(outcome: &SearchState) -> Html {
    const RUNS_IN_CELL: u32 = 5;
    let (passed, has_failed) = match outcome {
        SearchState::Searching(runs) | SearchState::Nothing(runs, _) => (*runs, false),
        SearchState::Shrinking(run) | SearchState::Found(run) => (run - 1, true),
        SearchState::Refused(_) => return Html::default(),
    };
    let cell = |index: u32| match index.cmp(&(passed / RUNS_IN_CELL)) {
        Ordering::Less => html! { <i class="passed" /> },
        Ordering::Equal if has_failed => html! { <i class="failed" /> },
        _ => html! { <i /> },
    };
    html! { <div class="scene-runs" aria-hidden="true">{ for (0..RUNS / RUNS_IN_CELL).map(cell) }</div> }
}

#[derive(Properties)]
pub struct SearcherProps {
    /// The search that should run now.
    pub job: Rc<SearchJob>,
    pub on_report: Callback<JobReport>,
}

impl PartialEq for SearcherProps {
    fn eq(&self, other: &Self) -> bool {
        // `on_report` is new in every render, and always does the same.
        Rc::ptr_eq(&self.job, &other.job)
    }
}

/// Runs a search in workers, until it gets another job, even an equal one. It shows nothing.
#[component]
pub fn Searcher(props: &SearcherProps) -> Html {
    let (job, on_report) = (props.job.clone(), props.on_report.clone());
    use_effect(move || {
        let report = on_report.clone();
        let team =
            WorkerPool::search(&job, move |said| report.emit(said)).map_err(|error| on_report.emit(error.into()));
        move || drop(team)
    });
    Html::default()
}
