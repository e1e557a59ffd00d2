//! The reader's work on a listing: switched rules, or typed code. Known attacks and the search try to break the
//! store, and the smallest counterexample is shown as a solved puzzle.

use std::rc::Rc;

use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, OptionError, OptionSpec, OptionValue};
use kvs_interpreter::{ERROR, Error, PANIC, line_in};
use kvs_sim::Recording;
use kvs_sim::moves::Move;
use kvs_sim::puzzle::Turn;
use kvs_sim::schedule::{Hole, Idea};

use super::{Draft, Script, Sheet, Version};
use crate::model::share::{self, Answer};
use crate::model::work::{Attacker, Attacks, FoundRun, Report, Search};

/// How many random runs a search tries.
pub const RUNS: u32 = 1_000;

/// An action at a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TrialStep {
    /// Switches a rule on or off.
    Switch(&'static str, bool),
    /// Replaces the text of the file. The servers get it with the next search.
    Edit(Rc<str>),
    /// Goes to a version of the file, and searches it unless it is the first.
    Choose(Version),
    /// Searches the store as it is.
    Search,
    /// Acts in the failure that is shown.
    Turn(Turn),
}

/// The state of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It has tried this many runs so far.
    Searching(u32),
    /// The run with this number has failed, and is being shrunk.
    Shrinking(u32),
    /// The run with this number is the failure.
    Found(u32),
    /// A known attack is the failure.
    Beaten(Attacker),
    /// No run has failed, out of this many. The text says what they have tested.
    Nothing(u32, String),
    /// The code has [an error](Draft::error).
    Mistake,
    /// It could not run, for this reason.
    Refused(String),
}

/// The reader's work on a listing.
pub struct Trial {
    script: Rc<Script>,
    /// The store with the reader's switches, and with the code of the last search.
    store: Architecture,
    draft: Option<Draft>,
    /// The moves with which the reader has won the scene's puzzle.
    pub(super) attack: Vec<Move>,
    job: Option<Rc<Attacks>>,
    /// The state of the search; None before it has begun, and after a change.
    outcome: Option<Outcome>,
    /// The attacks that have failed in this search.
    repelled: Vec<Attacker>,
    /// It stays during edits, so that the reader can look at the failure while mending it.
    failure: Option<(FoundRun, Sheet)>,
}

impl Trial {
    /// Returns None if the scene has no listing.
    pub(super) fn new(script: &Rc<Script>) -> Option<Self> {
        Some(Self {
            draft: Draft::new(script.store(), script.front.listing.as_ref()?.hole.as_ref()),
            store: script.store().clone(),
            script: script.clone(),
            attack: Vec::new(),
            job: None,
            outcome: None,
            repelled: Vec::new(),
            failure: None,
        })
    }

    /// The store with the reader's switches, and with the code of the last search.
    pub fn store(&self) -> &Architecture {
        &self.store
    }

    /// The file, if it can be edited.
    pub fn draft(&self) -> Option<&Draft> {
        self.draft.as_ref()
    }

    /// The part of the file that the reader is asked to write.
    pub fn hole(&self) -> Option<&Hole> {
        self.draft.as_ref()?;
        self.script.front.listing.as_ref()?.hole.as_ref()
    }

    /// The idea that is in the hole.
    pub fn idea(&self) -> Option<&Idea> {
        let Version::Idea(index) = self.draft()?.version() else { return None };
        self.hole()?.ideas.get(index)
    }

    /// The version with the book's answer.
    pub fn solution(&self) -> Option<Version> {
        self.hole()?.ideas.iter().position(|idea| idea.answer.is_right).map(Version::Idea)
    }

    /// Returns the rules that the reader can switch, and whether each is on.
    pub fn switches(&self) -> Vec<(&'static OptionSpec, bool)> {
        let (of_hole, mut switches) = (self.rules_of_hole(), Vec::new());
        for (option, value) in self.store.options() {
            if let OptionValue::Switch(is_on) = value
                && option.group == "Safety"
                && !of_hole.contains(&option.name)
            {
                switches.push((option, is_on));
            }
        }
        switches
    }

    fn rules_of_hole(&self) -> Vec<&'static str> {
        match self.hole() {
            Some(_) => self.script.store().rules_off().iter().map(|rule| rule.name).collect(),
            None => Vec::new(),
        }
    }

    /// Returns the options with which the reader's code runs, as far as they differ from the store's defaults.
    pub fn options(&self) -> Vec<(&'static str, OptionValue)> {
        let of_hole = self.rules_of_hole();
        let options = self.store.changes().map(|(option, value)| (option.name, value));
        options.filter(|(name, _)| !of_hole.contains(name)).collect()
    }

    /// The state of the search; None before it has begun, and after a change.
    pub fn outcome(&self) -> Option<&Outcome> {
        self.outcome.as_ref()
    }

    /// The attacks that have failed in this search.
    pub fn repelled(&self) -> &[Attacker] {
        &self.repelled
    }

    /// The job for a worker, while the search runs. It lacks the schedules of other scenes.
    pub fn job(&self) -> Option<&Rc<Attacks>> {
        self.job.as_ref()
    }

    /// The failure of the last search, and its picture.
    pub fn failure(&self) -> Option<&(FoundRun, Sheet)> {
        self.failure.as_ref()
    }

    /// Returns all that decides how a search ends. None if the file can't be edited.
    pub fn answer(&self) -> Option<Answer> {
        let switches = self.switches().into_iter().map(|(_, is_on)| is_on).collect();
        Some(Answer { text: self.draft()?.text().clone(), switches, moves: self.attack.clone() })
    }

    /// Takes the answer of a link, and searches it.
    pub(super) fn resume(&mut self, answer: &Answer) -> Result<(), OptionError> {
        for ((rule, _), is_on) in self.switches().into_iter().zip(&answer.switches) {
            self.switch(rule.name, *is_on)?;
        }
        self.attack.clone_from(&answer.moves);
        self.step(TrialStep::Edit(answer.text.clone()))?;
        self.search()
    }

    /// Carries out an action. If it changes the [store](Self::store), the scene has to repeat its own run.
    pub(super) fn step(&mut self, step: TrialStep) -> Result<(), OptionError> {
        match step {
            TrialStep::Switch(rule, is_on) => self.switch(rule, is_on)?,
            TrialStep::Edit(text) if let Some(draft) = &mut self.draft => {
                draft.edit(text);
                self.stop();
            }
            TrialStep::Choose(version) if let Some(draft) = &mut self.draft => {
                let hole = self.script.front.listing.as_ref().and_then(|listing| listing.hole.as_ref());
                draft.choose(version, hole.map_or(&[], |hole| &hole.ideas));
                self.search()?;
                if version == Version::First {
                    self.stop();
                }
            }
            TrialStep::Search => self.search()?,
            TrialStep::Turn(turn) if let Some((_, sheet)) = &mut self.failure => sheet.take(turn),
            TrialStep::Edit(_) | TrialStep::Choose(_) | TrialStep::Turn(_) => {}
        }
        Ok(())
    }

    fn stop(&mut self) {
        (self.job, self.outcome) = (None, None);
        self.repelled.clear();
    }

    /// Switches a rule, and replays the moves of the failure with it.
    fn switch(&mut self, rule: &str, is_on: bool) -> Result<(), OptionError> {
        self.store = switched(&self.store, rule, is_on)?;
        self.stop();
        match &mut self.failure {
            Some((_, Sheet::Moves(attempt))) => {
                attempt.switch(&switched(attempt.play().runner().architecture(), rule, is_on)?);
            }
            _ => self.failure = None,
        }
        Ok(())
    }

    /// Gives the servers the present text, and begins a search.
    fn search(&mut self) -> Result<(), OptionError> {
        self.stop();
        self.failure = None;
        if let Some(draft) = &mut self.draft {
            draft.check();
            if draft.error.is_some() {
                self.outcome = Some(Outcome::Mistake);
                return Ok(());
            }
            let is_edited = draft.version() != Version::First;
            self.store.protocol.set_source(if is_edited { draft.text() } else { "" });
            // Typed code takes the place of these rules. While any rule is off, a search prefers a wrong reply.
            for rule in self.rules_of_hole() {
                self.store = switched(&self.store, rule, is_edited)?;
            }
        }
        let search = Search {
            run: share::encode(&Recording::new(self.store.clone(), 1), Time::ZERO),
            seed: u32::try_from(self.script.first_run().0.seed).unwrap_or(u32::MAX),
            runs: RUNS,
            goal: None,
            watches_inside: true,
            story: self.script.requests.clone(),
        };
        let scene = self.store.protocol.source().and(self.script.text.clone());
        self.job = Some(Attacks { search, scene, moves: self.attack.clone(), others: Vec::new() }.into());
        self.outcome = Some(Outcome::Searching(0));
        Ok(())
    }

    /// Takes a report of the worker.
    pub(super) fn report(&mut self, report: Report) {
        if self.job.is_none() {
            return;
        }
        let outcome = match report {
            Report::Repelled(attacker) => return self.repelled.push(attacker),
            Report::Searching(runs) => Outcome::Searching(runs),
            Report::Shrinking { .. } if let Some(Outcome::Searching(runs)) = self.outcome => {
                Outcome::Shrinking(runs + 1)
            }
            Report::Nothing(runs, tested) => Outcome::Nothing(runs, tested),
            Report::Found(found) => self.show(&found, Outcome::Found(found.runs)),
            Report::Beaten(attacker, found) => self.show(&found, Outcome::Beaten(attacker)),
            Report::Refused(why) => Outcome::Refused(why),
            _ => return,
        };
        if !matches!(outcome, Outcome::Searching(_) | Outcome::Shrinking(_)) {
            self.job = None;
        }
        self.outcome = Some(outcome);
    }

    /// Shows a run that has failed. Returns `outcome`, unless the run is no failure of the store.
    fn show(&mut self, found: &FoundRun, outcome: Outcome) -> Outcome {
        if let Some(draft) = &mut self.draft
            && [ERROR, PANIC].contains(&found.name.as_str())
        {
            let line = line_in(&found.what).unwrap_or(1);
            let message = found.what.split_once(&format!("line {line}: ")).map_or(&*found.what, |(_, rest)| rest);
            draft.error = Some(Error { line, column: 1, message: message.into() });
            if found.name == ERROR {
                return Outcome::Mistake;
            }
        }
        match Sheet::of_failure(found, &self.script.front) {
            Ok(sheet) => {
                self.failure = Some((found.clone(), sheet));
                outcome
            }
            Err(error) => Outcome::Refused(error.to_string()),
        }
    }
}

fn switched(store: &Architecture, rule: &str, is_on: bool) -> Result<Architecture, OptionError> {
    let mut store = store.clone();
    store.set(rule, if is_on { "on" } else { "off" })?;
    store.validate()?;
    Ok(store)
}
