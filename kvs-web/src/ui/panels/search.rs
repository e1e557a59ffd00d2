//! The panel that searches for a run in which the current store breaks a guarantee.
//!
//! A pool of workers simulates random runs with faults, until a run fails or a limit is reached. A failing run is
//! shrunk and shown as a diagram. [`SearchHandle`] controls the workers, and the panel renders their status.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvs_draw::command::Command;
use kvs_lesson::playthrough::RunDiagram;
use kvs_lesson::share;
use kvs_lesson::words::sentence;
use kvs_lesson::work::{FoundRun, JobReport, SearchJob};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::RandomRuns;
use kvs_sim::schedule::SceneHeader;
use yew::prelude::*;

use super::{field_value, open_list, puzzle};
use crate::model::guide::GuideStep;
use crate::model::zoo::guarantees::given;
use crate::ui::frame::elapsed_ms;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;
use crate::ui::worker::WorkerPool;

#[derive(Properties, PartialEq)]
pub struct SearchProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    pub on_step: Callback<GuideStep>,
}

/// Maximum number of runs in a search.
const RUNS_MAX: u32 = 50_000;
/// After this many seconds, a search ends with its verdict on the runs so far.
const SECONDS_MAX: u32 = 40;
/// Screen readers announce the progress only once per this many runs.
const RUNS_PER_ANNOUNCEMENT: u32 = 10_000;
/// The rate of runs is computed over at least this many seconds, so that it doesn't spike at the start.
const RATE_SECONDS_MIN: f64 = 0.1;

/// Shown before the first search. The numbers come from `kvs-sim/tests/mutants/searches.txt`.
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

    let content = match &*search.status {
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

enum SearchPanelState {
    Idle,
    Running(JobReport),
    Found(FoundRun),
    /// No run broke a guarantee. The text describes what was tested.
    NotFound(String),
    /// The search couldn't finish, for the given reason.
    Failed(String),
}

impl From<JobReport> for SearchPanelState {
    fn from(report: JobReport) -> Self {
        match report {
            JobReport::Found(found) => Self::Found(found),
            JobReport::NoViolation(_, tested) => Self::NotFound(tested),
            JobReport::Refused(reason) => Self::Failed(reason),
            progress => Self::Running(progress),
        }
    }
}

/// A search in progress. Dropping it terminates the workers.
struct ActiveSearch {
    config: ClusterConfig,
    pool: WorkerPool,
}

/// Starts and stops searches. All clones share the same state.
#[derive(Clone)]
struct SearchHandle {
    status: UseStateHandle<SearchPanelState>,
    active: Rc<RefCell<Option<ActiveSearch>>>,
    previous_job: Rc<RefCell<Option<SearchJob>>>,
}

impl SearchHandle {
    fn start(&self, config: &ClusterConfig, goal: Option<Guarantee>, checks_invariants: bool) {
        let mut job = SearchJob {
            run: share::encode(&Recording::new(config.clone(), 1), Time::ZERO),
            // Tests and `kvs hunt` also begin with seed 1.
            seed: 1,
            runs: RUNS_MAX,
            goal,
            checks_invariants: checks_invariants,
            excluded_faults: Vec::new(),
            scene_requests: Vec::new(),
            code: None,
            lab: None,
        };
        // If the user repeats a search, continue with seeds that haven't been tried yet.
        if let Some(previous) = &*self.previous_job.borrow()
            && previous.run == job.run
            && previous.goal == job.goal
            && previous.checks_invariants == job.checks_invariants
        {
            job.seed = previous.seed.wrapping_add(RUNS_MAX);
        }

        let status = self.status.clone();
        match WorkerPool::search(&job, move |report| status.set(report.into())) {
            Ok(pool) => {
                *self.active.borrow_mut() = Some(ActiveSearch {
                    config: config.clone(),
                    pool,
                });
                self.status.set(SearchPanelState::Running(JobReport::Searching(0)));
            }
            Err(error) => self.status.set(SearchPanelState::Failed(error.to_string())),
        }
        *self.previous_job.borrow_mut() = Some(job);
    }

    /// Asks the workers to finish early, and to report on the runs so far.
    fn stop(&self) {
        if let Some(active) = &*self.active.borrow() {
            active.pool.stop();
        }
    }

    /// Like [`stop`](Self::stop), but also abandons a failing run that is still being shrunk.
    fn cancel(&self) {
        if matches!(*self.status, SearchPanelState::Running(JobReport::Shrinking { .. })) {
            self.status.set(SearchPanelState::Failed(
                "a run failed, but you canceled before it could be shown".into(),
            ));
        } else {
            self.stop();
        }
    }

    /// Discards a search of another configuration. A failure that was found is kept, because replaying it loads the
    /// configuration in which it was found.
    fn on_config_changed(&self, config: &ClusterConfig) {
        let is_current = self
            .active
            .borrow()
            .as_ref()
            .is_some_and(|active| active.config == *config);
        if !is_current && !matches!(*self.status, SearchPanelState::Found(_)) {
            *self.active.borrow_mut() = None;
            self.status.set(SearchPanelState::Idle);
        }
    }

    fn is_running(&self) -> bool {
        matches!(*self.status, SearchPanelState::Running(_))
    }

    fn elapsed_seconds(&self) -> f64 {
        self.active
            .borrow()
            .as_ref()
            .map_or(0.0, |active| (elapsed_ms() - active.pool.since_ms()) / 1_000.0)
    }
}

/// Keeps a search alive between renders. Ends it when the time is up, or when the configuration changes.
#[hook]
fn use_search(config: &ClusterConfig) -> SearchHandle {
    let search = SearchHandle {
        status: use_state(|| SearchPanelState::Idle),
        active: use_mut_ref(|| None),
        previous_job: use_mut_ref(|| None),
    };
    use_effect_with(config.clone(), {
        let search = search.clone();
        move |config| search.on_config_changed(config)
    });
    use_effect_with(search.is_running(), {
        let search = search.clone();
        move |is_running| {
            let deadline = is_running.then(|| Timeout::new(SECONDS_MAX * 1_000, move || search.stop()));
            move || drop(deadline)
        }
    });

    if !search.is_running() {
        *search.active.borrow_mut() = None;
    }
    search
}

/// Returns the guarantee to break, and the list to choose it from. `None` means any guarantee that the store claims.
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
        let on_step = props.on_step.clone();
        Callback::from(move |_: MouseEvent| {
            if is_unclaimed {
                // A normal replay wouldn't pause when a guarantee breaks that the store doesn't claim.
                on_step.emit(GuideStep::ShowExample(found.clone()));
            } else if let Ok((recording, before)) = found.replay(library().catalog()) {
                send.emit(Command::Open(Box::new(recording), before));
                send.emit(Command::Play);
            }
        })
    };

    html! {
        <div class="found" data-testid="found">
            <div class="verbs">
                <p role="status">
                    <b class="trouble">{ sentence(&format!("{}: broken", found.name)) }</b>
                    { format!(" Run {} fails. ", found.runs) }{ found.varied_options.clone() }
                </p>
                <button class="primary" data-testid="watch" onclick={replay}>{ "Replay it" }</button>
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

    let verdict = html! { <p><bdi>{ sentence(&found.headline) }</bdi></p> };
    match &*diagram {
        Ok(diagram) => html! {
            <div class="scene"><div class="scene-box scene-board">
                { puzzle::failure_frame(&diagram.borrow(), verdict, &[], &on_turn) }
            </div></div>
        },
        Err(error) => html! { <p class="trouble">{ sentence(&error.to_string()) }</p> },
    }
}
