//! Tells a failure once: what is wrong, the steps, and what prevents it.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use super::Story;
use crate::Recording;
use crate::check::Anomaly;
use crate::check::explain::{Explanation, Fix};
use crate::explore::Counterexample;
use crate::moves::{Play, reduce};

/// A failure in words. `Display` writes it for a terminal.
#[derive(Clone)]
pub struct Report {
    /// The run that is told.
    pub counterexample: Counterexample,
    /// Its moves, unless it is told in real time.
    pub play: Option<Play>,
    /// What is wrong, in a sentence or two.
    pub verdict: String,
    /// The steps. None if the run is too long for them.
    pub story: Option<Story>,
    /// If a guarantee is broken: what the steps can't show, the guarantee, and what prevents the failure.
    pub conclusion: Vec<String>,
    /// The option or store that prevents it.
    pub remedy: Option<Fix>,
}

impl Report {
    /// Tells a run that a search has found and shrunk: in the moves that it needs, or else in real time.
    pub fn reduced(shrunk: &Counterexample) -> Self {
        let Some((play, counterexample)) = reduce(shrunk) else { return Self::in_full(shrunk) };
        let outline =
            counterexample.anomaly().and_then(|anomaly| Explanation::outline(&counterexample.recording, &anomaly));
        let story = Story::of_play(&play, 0, Some(counterexample.at));
        let mut report = Self::new(counterexample, outline, Some(story));
        // Another store sends other messages, which these moves would never deliver. So a remedy is tried in real time.
        if let Some(explanation) = shrunk.explanation() {
            report.conclusion.extend(explanation.advice());
            report.remedy = explanation.remedy;
        }
        Self { play: Some(play), ..report }
    }

    /// Tells only the violation and the steps, which are moves if `as_moves` and if the run can be reduced to some.
    /// That saves the many replays which look for a remedy.
    pub fn unexplained(found: &Counterexample, as_moves: bool) -> Self {
        match as_moves.then(|| reduce(found)).flatten() {
            Some((play, found)) => {
                let story = Story::of_play(&play, 0, Some(found.at));
                Self { play: Some(play), ..Self::new(found, None, Some(story)) }
            }
            None => Self::new(found.clone(), None, Some(Story::new(found))),
        }
    }

    /// Tells a run as it is, with all its steps.
    pub fn in_full(counterexample: &Counterexample) -> Self {
        Self::new(counterexample.clone(), counterexample.explanation(), Some(Story::new(counterexample)))
    }

    /// Tells a run as it is. It has steps only [if they are few](Story::if_short).
    pub fn of_run(counterexample: &Counterexample) -> Self {
        Self::new(counterexample.clone(), counterexample.explanation(), Story::if_short(counterexample))
    }

    /// Like [`Self::of_run`], for an anomaly that the store may allow.
    pub fn of_anomaly(recording: &Recording, anomaly: &Anomaly) -> Self {
        let counterexample = Counterexample::of_anomaly(recording, anomaly);
        let story = Story::if_short(&counterexample);
        Self::new(counterexample, Explanation::new(recording, anomaly), story)
    }

    fn new(counterexample: Counterexample, explanation: Option<Explanation>, story: Option<Story>) -> Self {
        let verdict = explanation.as_ref().map_or_else(|| counterexample.describe(), Explanation::outcome);
        let lines = explanation.iter().flat_map(|it| [it.background(), Some(it.guarantee()), it.prevention()]);
        let conclusion = lines.flatten().collect();
        Self { counterexample, play: None, verdict, story, conclusion, remedy: explanation.and_then(|it| it.remedy) }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.story {
            Some(story) => write!(f, "{}\n{story}", self.verdict)?,
            None => write!(f, "{}\nThe run is too long to show step by step.", self.verdict)?,
        }
        self.conclusion.iter().try_for_each(|line| write!(f, "\n{line}"))
    }
}
