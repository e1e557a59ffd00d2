//! Starts and stops the workers of the [search panel](super), and keeps their latest report between renders.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvs_lesson::share;
use kvs_lesson::work::{FoundRun, JobReport, SearchJob};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;
use yew::prelude::*;

use crate::ui::frame::elapsed_ms;
use crate::ui::worker::WorkerPool;

/// Maximum number of runs in a search.
pub(super) const RUNS_MAX: u32 = 50_000;
/// The time limit of a search. When it is reached, the search stops and reports on the runs that it has tried.
pub(super) const SECONDS_MAX: u32 = 40;
/// The seed with which a new search begins. Tests and `kvs hunt` begin with the same seed.
const FIRST_SEED: u32 = 1;

pub(super) enum SearchPanelState {
    Idle,
    /// The search is running. Holds its latest progress report.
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
pub(super) struct SearchHandle {
    pub(super) state: UseStateHandle<SearchPanelState>,
    active: Rc<RefCell<Option<ActiveSearch>>>,
    previous_job: Rc<RefCell<Option<SearchJob>>>,
}

impl SearchHandle {
    /// Starts a search for a run that breaks `goal`, or any guarantee that the store claims if `goal` is `None`.
    pub(super) fn start(&self, config: &ClusterConfig, goal: Option<Guarantee>, checks_invariants: bool) {
        let run = share::encode(&Recording::new(config.clone(), 1), Time::ZERO);
        let seed = match &*self.previous_job.borrow() {
            // If the user repeats a search, continue with seeds that haven't been tried yet.
            Some(previous)
                if previous.run == run && previous.goal == goal && previous.checks_invariants == checks_invariants =>
            {
                previous.seed.wrapping_add(RUNS_MAX)
            }
            _ => FIRST_SEED,
        };
        let job = SearchJob {
            run,
            seed,
            runs: RUNS_MAX,
            goal,
            checks_invariants,
            excluded_faults: Vec::new(),
            scene_requests: Vec::new(),
            is_for_stage: true,
            code: None,
            lab: None,
        };

        let state = self.state.clone();
        match WorkerPool::search(&job, move |report| state.set(report.into())) {
            Ok(pool) => {
                *self.active.borrow_mut() = Some(ActiveSearch {
                    config: config.clone(),
                    pool,
                });
                self.state.set(SearchPanelState::Running(JobReport::Searching(0)));
            }
            Err(error) => self.state.set(SearchPanelState::Failed(error.to_string())),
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
    pub(super) fn cancel(&self) {
        if matches!(*self.state, SearchPanelState::Running(JobReport::Shrinking { .. })) {
            self.state.set(SearchPanelState::Failed(
                "a run failed, but you canceled before it could be shown".into(),
            ));
        } else {
            self.stop();
        }
    }

    /// Discards the search if it was started for a different configuration than `config`. A failing run that was
    /// already found is kept, since it includes its own configuration and can still be replayed.
    fn on_config_changed(&self, config: &ClusterConfig) {
        let is_current = self
            .active
            .borrow()
            .as_ref()
            .is_some_and(|active| active.config == *config);
        if !is_current && !matches!(*self.state, SearchPanelState::Found(_)) {
            *self.active.borrow_mut() = None;
            self.state.set(SearchPanelState::Idle);
        }
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(*self.state, SearchPanelState::Running(_))
    }

    pub(super) fn elapsed_seconds(&self) -> f64 {
        self.active
            .borrow()
            .as_ref()
            .map_or(0.0, |active| (elapsed_ms() - active.pool.started_ms()) / 1_000.0)
    }
}

/// Keeps a search alive between renders. Ends it when the time is up, or when the configuration changes.
#[hook]
pub(super) fn use_search(config: &ClusterConfig) -> SearchHandle {
    let search = SearchHandle {
        state: use_state(|| SearchPanelState::Idle),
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

    // Terminate the workers if the search has ended. This happens promptly, because every change of the state causes a
    // render, which runs this hook.
    if !search.is_running() {
        *search.active.borrow_mut() = None;
    }
    search
}
