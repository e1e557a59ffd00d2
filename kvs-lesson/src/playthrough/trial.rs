//! A listing without a hole: the reader switches its rules, and the search tries to break the store. The smallest
//! counterexample is shown as a solved puzzle.

use std::rc::Rc;

use kvs_process::options::{OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, OptionError};

use super::RunDiagram;
use crate::puzzle::Turn;
use crate::scene::Scene;
use crate::work::{FoundRun, JobReport, SearchJob};

/// An action at a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExperimentStep {
    /// Switches a rule on or off.
    Switch(&'static str, bool),
    /// Searches the store as it is.
    Search,
    /// Acts in the failure that is shown.
    Turn(Turn),
}

/// The state of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchState {
    /// It has tried this many runs so far.
    Searching(u32),
    /// The run with this number has failed, and is being shrunk.
    Shrinking(u32),
    /// The run with this number is the failure.
    Found(u32),
    /// No run has failed, out of this many. The text says what they have tested.
    Nothing(u32, String),
    /// It could not run, for this reason.
    Refused(String),
}

/// The reader's work on a listing.
pub struct RuleExperiment {
    scene: Rc<Scene>,
    /// The store with the reader's switches.
    config: ClusterConfig,
    job: Option<Rc<SearchJob>>,
    /// The state of the search; None before it has begun, and after a change.
    outcome: Option<SearchState>,
    failure: Option<(FoundRun, RunDiagram)>,
}

impl RuleExperiment {
    /// Returns None if the scene has no listing, or one with a hole.
    pub(super) fn new(scene: &Rc<Scene>) -> Option<Self> {
        scene.header.listing.as_ref()?.hole.is_none().then(|| Self {
            config: scene.config().clone(),
            scene: scene.clone(),
            job: None,
            outcome: None,
            failure: None,
        })
    }

    /// The store with the reader's switches.
    pub fn config(&self) -> &ClusterConfig {
        &self.config
    }

    /// Returns the rules that the reader can switch, and whether each is on.
    pub fn switches(&self) -> Vec<(&'static OptionSpec, bool)> {
        let mut switches = Vec::new();
        for (option, value) in self.config.options() {
            if let OptionValue::Switch(is_on) = value
                && option.group == "Safety"
            {
                switches.push((option, is_on));
            }
        }
        switches
    }

    /// The state of the search; None before it has begun, and after a change.
    pub fn outcome(&self) -> Option<&SearchState> {
        self.outcome.as_ref()
    }

    /// The job for a worker, while the search runs.
    pub fn job(&self) -> Option<&Rc<SearchJob>> {
        self.job.as_ref()
    }

    /// The failure of the last search, and its picture.
    pub fn failure(&self) -> Option<&(FoundRun, RunDiagram)> {
        self.failure.as_ref()
    }

    /// Carries out an action. If it changes the [store](Self::store), the scene has to repeat its own run.
    pub(super) fn step(&mut self, step: ExperimentStep) -> Result<(), OptionError> {
        match step {
            ExperimentStep::Switch(rule, is_on) => self.switch(rule, is_on)?,
            ExperimentStep::Search => {
                self.job = Some(SearchJob::of_scene(&self.scene, &self.config, None).into());
                (self.outcome, self.failure) = (Some(SearchState::Searching(0)), None);
            }
            ExperimentStep::Turn(turn) => {
                if let Some((_, sheet)) = &mut self.failure {
                    sheet.take(turn);
                }
            }
        }
        Ok(())
    }

    /// Switches a rule, and replays the moves of the failure with it.
    fn switch(&mut self, rule: &str, is_on: bool) -> Result<(), OptionError> {
        self.config = switched(&self.config, rule, is_on)?;
        (self.job, self.outcome) = (None, None);
        match &mut self.failure {
            Some((_, RunDiagram::Moves(attempt))) => {
                attempt.switch(&switched(attempt.play().runner().config(), rule, is_on)?);
            }
            _ => self.failure = None,
        }
        Ok(())
    }

    /// Takes a report of the worker.
    pub(super) fn report(&mut self, report: JobReport) {
        if self.job.is_none() {
            return;
        }
        let outcome = match report {
            JobReport::Searching(runs) => SearchState::Searching(runs),
            JobReport::Shrinking { .. } if let Some(SearchState::Searching(runs)) = self.outcome => {
                SearchState::Shrinking(runs + 1)
            }
            JobReport::Nothing(runs, tested) => SearchState::Nothing(runs, tested),
            JobReport::Found(found) => {
                match RunDiagram::of_failure(&found, &self.scene.header, self.scene.library.catalog()) {
                    Ok(sheet) => SearchState::Found(self.failure.insert((found, sheet)).0.runs),
                    Err(error) => SearchState::Refused(error.to_string()),
                }
            }
            JobReport::Refused(why) => SearchState::Refused(why),
            _ => return,
        };
        if !matches!(outcome, SearchState::Searching(_) | SearchState::Shrinking(_)) {
            self.job = None;
        }
        self.outcome = Some(outcome);
    }
}

fn switched(store: &ClusterConfig, rule: &str, is_on: bool) -> Result<ClusterConfig, OptionError> {
    let mut store = store.clone();
    store.set(rule, if is_on { "on" } else { "off" })?;
    store.validate()?;
    Ok(store)
}
