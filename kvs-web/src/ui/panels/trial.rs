//! The search of a listing: its button, its progress, its result, and the failure that it has found.

use std::cell::OnceCell;
use std::cmp::Ordering;
use std::rc::Rc;

use web_sys::Element;
use yew::platform::spawn_local;
use yew::prelude::*;

use super::emphasis::with_people;
use super::puzzle;
use crate::model::scene::{Outcome, RUNS, Trial, TrialStep};
use crate::model::sentence;
use crate::model::work::{Attacker, Attacks, Job, Report};
use crate::ui::fetch;
use crate::ui::worker::Worker;

/// Most mistakes show within this many runs. A whole search of typed code can take a minute, so readers may read on.
const RUNS_SO_FAR: u32 = 50;

/// Renders the button that begins a search, and what that has found.
pub fn trial(trial: &Trial, clients: &[String], on_step: &Callback<TrialStep>) -> Html {
    let on_turn = on_step.reform(TrialStep::Turn);
    html! {
        <div class="scene-trial">
            <div class="scene-result">
                <button class="primary" data-testid="scene-search" disabled={trial.job().is_some()}
                    onclick={on_step.reform(|_: MouseEvent| TrialStep::Search)}>{ "Find a failure" }</button>
                <div>
                    <div role="status" data-testid="trial">{ words(trial) }</div>
                    { trial.outcome().map(grid_of_runs) }
                </div>
            </div>
            if let Some((found, sheet)) = trial.failure() {
                <div class="scene-box scene-board" data-testid="failure">
                    { puzzle::frame(sheet, Some(verdict(&found.what, clients)), None, Vec::new(), clients, &on_turn) }
                    if let Some(varied) = &found.varied { <p class="hint">{ varied }</p> }
                    <RevealFailure />
                </div>
            }
        </div>
    }
}

fn words(trial: &Trial) -> Html {
    let repelled = match trial.repelled().first() {
        Some(Attacker::Reader) => "Your attack fails now. ",
        Some(Attacker::Scene) => "The scene's attack fails now. ",
        _ => "",
    };
    // With a rule off, an idea can fail for another reason than its own.
    let remark = |has_passed: bool| match trial.idea() {
        Some(idea) if idea.answer.is_right == has_passed && trial.store().rules_off().is_empty() => &*idea.answer.why,
        _ => "",
    };
    let failed = |words: &str| {
        let words = if repelled.is_empty() { sentence(words) } else { format!("But {words}.") };
        html! { <><b class="trouble">{ words }{ " " }</b>{ remark(false) }</> }
    };
    let result = match trial.outcome() {
        None if trial.failure().is_some() => "The search found the run below before your last change.".into(),
        None => "The search tries this code in random runs, with crashes and lost messages.".into(),
        Some(Outcome::Searching(runs)) => {
            let so_far =
                if *runs < RUNS_SO_FAR { String::new() } else { format!("No failure so far. {} ", remark(true)) };
            html! { <>{ so_far }{ "Searching…" }<span aria-hidden="true">{ format!(" {runs} runs") }</span></> }
        }
        Some(Outcome::Shrinking(_)) => "A run fails. Making it smaller…".into(),
        Some(Outcome::Found(run)) => failed(&format!("run {run} fails")),
        Some(Outcome::Beaten(Attacker::Reader)) => failed("your attack breaks this code"),
        Some(Outcome::Beaten(Attacker::Scene)) => failed("the scene's attack breaks this code"),
        Some(Outcome::Beaten(Attacker::Other(title))) => failed(&format!("the attack “{title}” breaks this code")),
        Some(Outcome::Nothing(runs, tested)) => {
            let attacks = match trial.repelled().len() {
                0 => String::new(),
                1 => "1 known attack, and ".into(),
                count => format!("{count} known attacks, and "),
            };
            html! { <>
                <b class="fine" data-testid="passed">{ format!("✓ No failure in {runs} random runs. ") }</b>
                { remark(true) }<small>{ format!("Tested: {attacks}{tested} That is no proof.") }</small>
            </> }
        }
        Some(Outcome::Mistake) => return html! { <p class="trouble">{ "The code has an error: see above." }</p> },
        Some(Outcome::Refused(why)) => html! { <span class="trouble">{ sentence(why) }</span> },
    };
    html! { <p><b class="fine">{ repelled }</b>{ result }</p> }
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

/// Scrolls to the picture of a failure when it appears, unless the reader has left its listing. It shows nothing.
#[component]
fn RevealFailure() -> Html {
    let node = use_node_ref();
    use_effect_with(node.clone(), |node| {
        let around = |selector| node.cast::<Element>()?.closest(selector).ok()?;
        if let (Some(listing), Some(trial)) = (around(".scene-search"), around(".scene-trial"))
            && let Some(height) = web_sys::window().and_then(|window| window.inner_height().ok()?.as_f64())
        {
            let bounds = listing.get_bounding_client_rect();
            // A link leads to a page with nothing but this scene.
            if (bounds.top() < height && bounds.bottom() > 0.0) || around(".scene-page").is_some() {
                trial.scroll_into_view();
            }
        }
    });
    html! { <span ref={node} /> }
}

/// Renders the runs of a search as cells, which fill as they pass.
fn grid_of_runs(outcome: &Outcome) -> Html {
    const RUNS_IN_CELL: u32 = 5;
    let (passed, has_failed) = match outcome {
        Outcome::Searching(runs) | Outcome::Nothing(runs, _) => (*runs, false),
        Outcome::Shrinking(run) | Outcome::Found(run) => (run - 1, true),
        Outcome::Beaten(_) | Outcome::Mistake | Outcome::Refused(_) => return Html::default(),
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
    pub job: Rc<Attacks>,
    pub on_report: Callback<Report>,
}

impl PartialEq for SearcherProps {
    fn eq(&self, other: &Self) -> bool {
        // `on_report` is new in every render, and always does the same.
        Rc::ptr_eq(&self.job, &other.job)
    }
}

/// Runs a search in a worker, until it gets another job, even an equal one. It shows nothing.
#[component]
pub fn Searcher(props: &SearcherProps) -> Html {
    let (mut job, on_report) = (Attacks::clone(&props.job), props.on_report.clone());
    use_effect(move || {
        let worker = Rc::new(OnceCell::new());
        let wanted = Rc::downgrade(&worker);
        spawn_local(async move {
            if job.scene.is_some() {
                job.others = fetch::attacks().await;
            }
            let Some(worker) = wanted.upgrade() else { return };
            let report = on_report.clone();
            if let Err(why) = worker.get_or_init(|| Worker::start(Job::Attacks(job), move |said| report.emit(said))) {
                on_report.emit(Report::Refused(why.clone()));
            }
        });
        move || drop(worker)
    });
    Html::default()
}
