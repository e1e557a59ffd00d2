//! The panel that searches for a run in which the current store breaks a guarantee.
//!
//! A pool of workers simulates random runs with faults, until a run fails or a limit is reached. A failing run is
//! shrunk and shown as a diagram. [`SearchHandle`] controls the workers, and the panel renders their state.

mod handle;

use std::cell::RefCell;

use kvs_lesson::playthrough::RunDiagram;
use kvs_lesson::words::sentence;
use kvs_lesson::work::{FoundRun, JobReport};
use kvs_player::Command;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_search::explore::RandomRuns;
use kvs_sim::schedule::SceneHeader;
use yew::prelude::*;

use self::handle::{RUNS_MAX, SECONDS_MAX, SearchHandle, SearchPanelState, use_search};
use super::{field_value, open_list, puzzle};
use crate::model::guide::GuideEvent;
use crate::model::zoo::guarantees::given;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct SearchProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    pub on_event: Callback<GuideEvent>,
}

/// Screen readers announce the progress only once per this many runs.
const RUNS_PER_ANNOUNCEMENT: u32 = 10_000;
/// When computing runs per second, the elapsed time is taken to be at least this long, so that the rate doesn't spike
/// at the start.
const RATE_SECONDS_MIN: f64 = 0.1;

/// Shown before the first search. The numbers come from `crates/kvs-sim/tests/mutants/searches.txt`.
const INTRODUCTION: &str = "\
    Runs this store thousands of times with crashes, partitions and lost messages until a \
    guarantee breaks. With all safety options on, it should find nothing. With one off, it \
    usually takes fewer than 1,000 runs if you also check internal invariants. Without those \
    checks, only about two thirds of the mistakes show up that quickly.";

/// Searches for a run that breaks a guarantee, and shows the smallest one found.
#[component]
pub fn SearchPanel(props: &SearchProps) -> Html {
    let config = props.player.read(|player| player.config().clone());
    let checks_invariants = use_state(|| true);
    let (goal, goal_select) = use_goal(&config);
    let search = use_search(&config);

    let on_start = {
        let search = search.clone();
        let checks_invariants = *checks_invariants;
        Callback::from(move |_: MouseEvent| search.start(&config, goal, checks_invariants))
    };
    let controls = |label| start_controls(label, &on_start, &checks_invariants);

    let content = match &*search.state {
        SearchPanelState::Idle => html! { <>
            { controls("Search for a failure") }
            <p class="hint">{ INTRODUCTION }</p>
        </> },
        SearchPanelState::Running(report) => progress(report, search.clone()),
        SearchPanelState::Found(found) => html! { <>
            { found_run(found, props) }
            { controls("Search again") }
        </> },
        SearchPanelState::NotFound(tested) => html! { <>
            <p role="status" data-testid="found-nothing">
                { format!("No failure in {tested} A longer search can still find a failure.") }
            </p>
            { controls("Keep searching") }
        </> },
        SearchPanelState::Failed(reason) => html! { <>
            <p class="trouble" role="status">{ sentence(reason) }</p>
            { controls("Search again") }
        </> },
    };
    html! {
        <div class="search" role="group" aria-label="Search" data-testid="search-panel">
            if !search.is_running() { { goal_select } }
            { content }
        </div>
    }
}

/// Returns the guarantee that the user wants the search to break, and the drop-down list for choosing it. `None` means
/// any guarantee that the store claims.
#[hook]
fn use_goal(config: &ClusterConfig) -> (Option<Guarantee>, Html) {
    let chosen = use_state(|| None::<Guarantee>);
    let goal = *chosen;
    let setter = chosen.setter();
    use_effect_with(config.clone(), move |_| setter.set(None));

    let onchange = Callback::from(move |event: Event| chosen.set(Guarantee::named(&field_value(&event))));
    let list = html! {
        <label class="search-goal">{ "Guarantee to break" }
            <select data-testid="search-goal" onkeydown={open_list} {onchange}>
                <option value="" selected={goal.is_none()}>{ "Any that this store gives" }</option>
                { for RandomRuns::goals(config).map(|guarantee| html! {
                    <option value={guarantee.name()} selected={goal == Some(guarantee)}>{ guarantee.title() }</option>
                }) }
            </select>
        </label>
    };
    (goal, list)
}

fn start_controls(
    label: &'static str,
    on_start: &Callback<MouseEvent>,
    checks_invariants: &UseStateHandle<bool>,
) -> Html {
    let toggle = {
        let checks_invariants = checks_invariants.clone();
        move |_: MouseEvent| checks_invariants.set(!*checks_invariants)
    };
    html! {
        <div class="verbs">
            <button data-testid="search" onclick={on_start}>{ label }</button>
            <button class="switch" role="switch" aria-checked={checks_invariants.to_string()} onclick={toggle}
                title="Also look for runs that break an invariant inside the servers">
                <i></i>{ "Check internal invariants, too" }
            </button>
        </div>
    }
}

fn progress(report: &JobReport, search: SearchHandle) -> Html {
    let seconds = search.elapsed_seconds();
    let text = match report {
        JobReport::Searching(0) => "Starting…".into(),
        JobReport::Searching(runs) => {
            format!(
                "{runs} runs, {:.0} per second",
                f64::from(*runs) / seconds.max(RATE_SECONDS_MIN)
            )
        }
        JobReport::Shrinking { tried, inputs } => {
            format!("Found one. Shrinking it: {inputs} steps left, {tried} attempts")
        }
        _ => String::new(),
    };
    let fraction = match report {
        JobReport::Searching(runs) => {
            // The search ends at whichever limit it reaches first.
            let by_time = seconds / f64::from(SECONDS_MAX);
            let by_runs = f64::from(*runs) / f64::from(RUNS_MAX);
            Some(format!("{:.3}", by_time.max(by_runs)))
        }
        _ => None,
    };
    let announcement = match report {
        JobReport::Searching(runs) if *runs >= RUNS_PER_ANNOUNCEMENT => {
            format!("{} runs", runs / RUNS_PER_ANNOUNCEMENT * RUNS_PER_ANNOUNCEMENT)
        }
        JobReport::Shrinking { .. } => "Found one. Shrinking it.".into(),
        _ => String::new(),
    };

    html! {
        <div class="running">
            <progress aria-hidden="true" max="1" value={fraction}></progress>
            <span data-testid="search-progress">{ text }</span>
            <span class="sr-only" role="status">{ announcement }</span>
            <button class="quiet" data-testid="search-cancel" onclick={move |_| search.cancel()}>{ "Cancel" }</button>
        </div>
    }
}

fn found_run(found: &FoundRun, props: &SearchProps) -> Html {
    let claims = props.player.read(|player| given(player.config()));
    let is_unclaimed = Guarantee::ALL
        .into_iter()
        .filter(|guarantee| claims.iter().all(|claim| claim.guarantee != *guarantee))
        .any(|guarantee| guarantee.title() == found.name);
    let replay = {
        let found = found.clone();
        let send = props.send.clone();
        let on_event = props.on_event.clone();
        Callback::from(move |_: MouseEvent| {
            if is_unclaimed {
                // A normal replay only pauses where one of the store's own claims breaks, so it would play past this
                // violation. Show the run as a guided example instead.
                on_event.emit(GuideEvent::ShowExample(found.clone()));
            } else if let Ok((recording, before)) = found.replay(library().catalog()) {
                send.emit(Command::Open(Box::new(recording), before));
                send.emit(Command::Play);
            }
        })
    };

    // The stage can't play the moves that the diagram shows, so it plays the timed run that they were taken from.
    let label = if found.attack.is_some() {
        "Watch a run like it"
    } else {
        "Replay it"
    };

    html! {
        <div class="found" data-testid="found">
            <div class="verbs">
                <p role="status">
                    <b class="trouble">{ sentence(&format!("{}: broken", found.name)) }</b>
                    { format!(" Run {} fails. ", found.runs) }{ found.varied_options.clone() }
                </p>
                <button class="primary" data-testid="watch" onclick={replay}>{ label }</button>
            </div>
            <FailureDiagram found={found.clone()} />
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct FailureDiagramProps {
    found: FoundRun,
}

/// Shows a failing run as a diagram that the user can step through.
#[component]
fn FailureDiagram(FailureDiagramProps { found }: &FailureDiagramProps) -> Html {
    let diagram = use_memo(found.clone(), |found| {
        RunDiagram::from_failure(found, &SceneHeader::default(), library().catalog()).map(RefCell::new)
    });
    let render = use_force_update();
    let on_turn = {
        let diagram = diagram.clone();
        Callback::from(move |turn| {
            if let Ok(diagram) = &*diagram {
                diagram.borrow_mut().take(turn);
                render.force_update();
            }
        })
    };

    let verdict = sentence(&found.headline);
    match &*diagram {
        Ok(diagram) => html! {
            <div class="scene">{ puzzle::failure_frame(&diagram.borrow(), &verdict, &[], &on_turn) }</div>
        },
        Err(error) => html! { <p class="trouble">{ sentence(&error.to_string()) }</p> },
    }
}
