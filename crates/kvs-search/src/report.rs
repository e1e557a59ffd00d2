//! The report of a failure: what is wrong, the steps that lead there, and what prevents it.
//!
//! The steps come from a [`Story`], and the text around them from an [`Explanation`]. The run is either timed, or made
//! of a few [moves](crate::moves), such as single deliveries.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_explain::anomaly::{Explanation, Fix, OptionChange, harmless_resets, safety_resets, with_changes};
use kvs_explain::story::Story;
use kvs_sim::Recording;
use kvs_sim::check::{Anomaly, Property};
use kvs_sim::words::counted;

use crate::explore::{Counterexample, RandomRuns, search_after_fix, shrink_anomaly};
use crate::moves::{Play, ReportedRun};

/// A failure in words. `Display` writes it for a terminal.
#[derive(Clone)]
pub struct Report {
    /// The run that the report describes.
    pub counterexample: Counterexample,
    /// The moves of the run, if it has been reduced to moves.
    pub play: Option<Play>,
    /// What is wrong, in a sentence or two.
    pub verdict: String,
    /// The steps, or `None` if the run is too long to show step by step.
    pub story: Option<Story>,
    /// The closing lines about a broken guarantee: some background, the guarantee itself, and how to keep it.
    pub conclusion: Vec<String>,
    /// The option or store that prevents the failure.
    pub fix: Option<Fix>,
}

impl Report {
    /// Reports the run of a search, and includes its story regardless of length.
    pub fn explained(run: &ReportedRun) -> Self {
        let mut report = Self::with_explanation(run);
        if report.fix.as_ref().is_none_or(|fix| fix.runs_passed.is_none()) {
            // Other options, such as a disk that ignores syncs, are only named if the safety options aren't enough.
            let mut resets = vec![safety_resets(run.config()), harmless_resets(run.config())];
            resets.dedup();
            let advice = resets.iter().find_map(|resets| advise_resets(run, resets));
            report.conclusion.extend(advice);
        }
        report
    }

    fn with_explanation(run: &ReportedRun) -> Self {
        let counterexample = &run.counterexample;
        if run.attack().is_none() {
            return Self::with_story(run, counterexample.explanation());
        }

        let mut report = Self::with_story(run, counterexample.outline());

        // Look for a fix with the original timed run, not with the moves. A fixed store may send other messages, which
        // these moves would never deliver.
        if let Some(explanation) = run.origin().and_then(shrink_and_explain) {
            report.conclusion.extend(explanation.advice());
            report.fix = explanation.fix;
        }
        report
    }

    /// Reports only the violation and the steps, which saves the many replays that it takes to find a fix.
    pub fn unexplained(run: &ReportedRun) -> Self {
        Self::with_story(run, None)
    }

    fn with_story(run: &ReportedRun, explanation: Option<Explanation>) -> Self {
        Self {
            play: run.play(),
            ..Self::new(run.counterexample.clone(), explanation, Some(run.story()))
        }
    }

    /// Reports a run with its original timing, and includes its story only [if that is
    /// short](Counterexample::short_story).
    pub fn from_run(counterexample: &Counterexample) -> Self {
        Self::new(
            counterexample.clone(),
            counterexample.explanation(),
            counterexample.short_story(),
        )
    }

    /// Reports an anomaly, even one that the store's guarantees allow. Includes the story only if it is short.
    pub fn from_anomaly(recording: &Recording, anomaly: &Anomaly) -> Self {
        let counterexample = Counterexample::from_anomaly(recording, anomaly);
        let story = counterexample.short_story();
        let explanation = Explanation::outline(recording, anomaly).map(|outline| outline.with_fix(search_after_fix));
        Self::new(counterexample, explanation, story)
    }

    fn new(counterexample: Counterexample, explanation: Option<Explanation>, story: Option<Story>) -> Self {
        let Some(explanation) = explanation else {
            let verdict = counterexample.describe();
            return Self {
                counterexample,
                play: None,
                verdict,
                story,
                conclusion: Vec::new(),
                fix: None,
            };
        };

        let verdict = explanation.outcome();
        let lines = [
            explanation.background(),
            Some(explanation.guarantee()),
            explanation.prevention(),
        ];
        let conclusion = lines.into_iter().flatten().collect();
        Self {
            counterexample,
            play: None,
            verdict,
            story,
            conclusion,
            fix: explanation.fix,
        }
    }
}

/// Explains the anomaly of a timed run. Unrelated faults can hide a fix, so they are removed first.
fn shrink_and_explain(run: &Counterexample) -> Option<Explanation> {
    let small = shrink_anomaly(&run.recording, &run.anomaly()?);
    small.as_ref().unwrap_or(run).explanation()
}

/// Says that the store passes a search with these options back at their defaults, if it does. This needs no replay, so
/// it also works for a violated invariant.
fn advise_resets(run: &ReportedRun, resets: &[OptionChange]) -> Option<String> {
    // The search doesn't look for stalls, or at guarantees that the store doesn't claim.
    let is_searched = matches!(
        run.counterexample.violation.property,
        Property::Invariant(_) | Property::Claim(_)
    );
    if resets.is_empty() || !is_searched {
        return None;
    }

    let restored = with_changes(run.config(), resets)?;
    let runs = search_after_fix(&restored, &run.counterexample.recording)?;
    let settings: Vec<String> = resets.iter().map(ToString::to_string).collect();
    let mut advice = format!(
        "With the defaults restored ({}), the store keeps its invariants and its own claims in {}.",
        settings.join(" "),
        counted(runs as usize, "random run")
    );
    if let Some(dropped) = RandomRuns::new(restored).dropped_guarantees().first() {
        advice += &format!(" But with its other options, it doesn't claim {}.", dropped.term());
    }
    Some(advice)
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
