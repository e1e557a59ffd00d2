//! Lets the reader find out what a store's safety rules are for.
//!
//! A scene with a read-only listing has a switch for each rule. The reader turns a rule off, and a worker searches for
//! a run that breaks the store. That run is shrunk and, if possible, shown as a solved puzzle. Turning the rule back on
//! then replays the same moves, to show how the rule stops them.

use std::rc::Rc;

use kvs_process::options::{OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, OptionError};

use super::RunDiagram;
use crate::puzzle::Turn;
use crate::scene::Scene;
use crate::work::{FoundRun, JobReport, SearchJob};

/// Something that a reader does in a [`RuleExperiment`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExperimentAction {
    /// Switches a rule on or off.
    Switch(&'static str, bool),
    /// Starts a search for a failing run, with the current switches.
    Search,
    /// Makes a move or goes to another step in the diagram of the failing run.
    Turn(Turn),
}

/// The state of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchState {
    /// The search has tried this many runs so far.
    Searching(u32),
    /// The run with this number has failed, and is being shrunk.
    Shrinking(u32),
    /// The run with this number has failed, and shrinking has finished.
    Found(u32),
    /// The search has ended without finding a failure.
    NoViolation {
        /// The number of runs that were tried.
        runs: u32,
        /// A description of what the runs have tested.
        tested: String,
    },
    /// The search couldn't run or its result couldn't be read, for this reason.
    Refused(String),
}

/// The rules that the reader has switched, and the search for a run that fails as a result.
pub struct RuleExperiment {
    scene: Rc<Scene>,
    config: ClusterConfig,
    job: Option<Rc<SearchJob>>,
    search_state: Option<SearchState>,
    failure: Option<(FoundRun, RunDiagram)>,
}

impl RuleExperiment {
    /// Creates an experiment for a scene with a read-only listing. Returns `None` if the scene has no listing, or if
    /// the reader writes code in it.
    pub(super) fn new(scene: &Rc<Scene>) -> Option<Self> {
        let listing = scene.header.listing.as_ref()?;
        if listing.hole.is_some() {
            return None;
        }
        Some(Self {
            config: scene.config().clone(),
            scene: scene.clone(),
            job: None,
            search_state: None,
            failure: None,
        })
    }

    /// The store's configuration, with the reader's switches applied.
    pub fn config(&self) -> &ClusterConfig {
        &self.config
    }

    /// Returns the rules that the reader can switch, and whether each is on.
    pub fn switches(&self) -> Vec<(&'static OptionSpec, bool)> {
        let mut switches = Vec::new();
        for (option, value) in self.config.options() {
            if let OptionValue::Switch(is_on) = value
                && option.is_safety()
            {
                switches.push((option, is_on));
            }
        }
        switches
    }

    /// The state of the latest search. Switching a rule resets it to `None`.
    pub fn search_state(&self) -> Option<&SearchState> {
        self.search_state.as_ref()
    }

    /// The job for a worker, while the search runs.
    pub fn job(&self) -> Option<&Rc<SearchJob>> {
        self.job.as_ref()
    }

    /// The failing run that the latest search has found, and its diagram.
    pub fn failure(&self) -> Option<&(FoundRun, RunDiagram)> {
        self.failure.as_ref()
    }

    /// Carries out an action. If the [configuration](Self::config) changes, the caller must replay the scene's own run.
    pub(super) fn perform(&mut self, action: ExperimentAction) -> Result<(), OptionError> {
        match action {
            ExperimentAction::Switch(rule, is_on) => self.switch(rule, is_on)?,
            ExperimentAction::Search => {
                self.job = Some(SearchJob::for_scene(&self.scene, &self.config, None).into());
                self.search_state = Some(SearchState::Searching(0));
                self.failure = None;
            }
            ExperimentAction::Turn(turn) => {
                if let Some((_, diagram)) = &mut self.failure {
                    diagram.take(turn);
                }
            }
        }
        Ok(())
    }

    /// Switches a rule on or off, and cancels the search. If a failing run has been found, replays its moves with the
    /// new setting. A failing run that can't be expressed as moves is discarded.
    fn switch(&mut self, rule: &str, is_on: bool) -> Result<(), OptionError> {
        self.config = with_rule(&self.config, rule, is_on)?;
        self.job = None;
        self.search_state = None;

        match &mut self.failure {
            Some((_, RunDiagram::Moves(attempt))) => {
                let config = with_rule(attempt.play().runner().config(), rule, is_on)?;
                attempt.replay_with(&config);
            }
            _ => self.failure = None,
        }
        Ok(())
    }

    /// Handles a report from the worker. Ignores it if the search has been canceled.
    pub(super) fn report(&mut self, report: JobReport) {
        if self.job.is_none() {
            return;
        }

        let search_state = match report {
            JobReport::Searching(runs) => SearchState::Searching(runs),
            JobReport::Shrinking { .. } if let Some(SearchState::Searching(runs)) = self.search_state => {
                SearchState::Shrinking(runs + 1)
            }
            JobReport::NoViolation(runs, tested) => SearchState::NoViolation { runs, tested },
            JobReport::Found(found) => self.show_failure(found),
            JobReport::Refused(why) => SearchState::Refused(why),
            _ => return,
        };
        if !matches!(search_state, SearchState::Searching(_) | SearchState::Shrinking(_)) {
            self.job = None;
        }
        self.search_state = Some(search_state);
    }

    /// Builds the diagram of a failing run, and returns the final state of the search.
    fn show_failure(&mut self, found: FoundRun) -> SearchState {
        match RunDiagram::from_failure(&found, &self.scene.header, self.scene.library.catalog()) {
            Ok(diagram) => {
                let run_number = found.runs;
                self.failure = Some((found, diagram));
                SearchState::Found(run_number)
            }
            Err(error) => SearchState::Refused(error.to_string()),
        }
    }
}

/// Returns a copy of `config` with `rule` switched on or off.
fn with_rule(config: &ClusterConfig, rule: &str, is_on: bool) -> Result<ClusterConfig, OptionError> {
    let mut config = config.clone();
    config.set(rule, if is_on { "on" } else { "off" })?;
    config.validate()?;
    Ok(config)
}
