//! A failing run that a search has found, as plain data that a worker can send to the main thread.
//!
//! A [`FoundRun`] has the shrunk run and a description of its steps. If the failure can also be reproduced with a few
//! moves, such as delivering a message or firing a timer, it includes those as a [`FoundAttack`], which the reader can
//! open as a puzzle.

use kvs_explain::story::{Culprit, Story, StoryStep};
use kvs_player::violations;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, with_readable_data};
use kvs_search::moves::{Attack, Play, reduce, with_scene_requests};
use kvs_sim::Recording;
use kvs_sim::check::AnomalyKind;
use kvs_sim::schedule::{SceneHeader, Statement};
use serde::{Deserialize, Serialize};

use crate::puzzle::Puzzle;
use crate::share::{self, ShareError};
use crate::words::source_location;

/// A replay starts this long before the violation, so that the reader sees what leads up to it.
const LEAD_TIME: Span = Span::from_ms(150);

/// A run that breaks a guarantee or an invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundRun {
    /// The shrunk run, as a link to the moment of the violation.
    pub run: String,
    /// The name of the guarantee or invariant.
    pub name: String,
    /// The violation, in a sentence. It describes `attack` if there is one, and `run` otherwise.
    pub headline: String,
    /// The violation as it happens in `run`, in a sentence.
    pub outcome: String,
    /// The number of random runs tried.
    pub runs: u32,
    /// A sentence that names the options which the search has changed for this run, if any.
    pub varied_options: Option<String>,
    /// A description of each step of the run.
    pub steps: Vec<FoundStep>,
    /// The step that causes the failure, if it is known.
    pub culprit: Option<Culprit>,
    /// A short sequence of moves, such as message deliveries and reboots, that reproduces the failure, if one was
    /// found.
    pub attack: Option<Box<FoundAttack>>,
}

impl FoundRun {
    /// Builds the report for a failing run that has been shrunk. Where possible, the run is rewritten to use
    /// `requests`, which the reader knows from the scene.
    pub(super) fn new(shrunk: &Counterexample, requests: &[(NodeId, KVSOperation)], runs: u32) -> Self {
        let counterexample = with_readable_data(shrunk, requests);
        let attack = reduce(&counterexample).map(|attack| with_scene_requests(attack, requests));

        let Counterexample {
            violation,
            recording,
            at,
            ..
        } = &counterexample;
        let Story { steps, culprit, .. } = counterexample.story();
        let headline = match &attack {
            Some((_, reduced)) => reduced.outcome(),
            None => counterexample.outcome(),
        };
        // For causal consistency, use the checker's own message, because only it names the missed dependency.
        let is_causal = violation.property.guarantee() == Some(Guarantee::CausalConsistency);
        let outcome = if is_causal {
            counterexample.summary()
        } else {
            counterexample.outcome()
        };

        Self {
            run: share::encode(recording, *at),
            name: violation.name().into(),
            headline,
            outcome,
            runs,
            varied_options: None,
            steps: steps.into_iter().map(FoundStep::from).collect(),
            culprit,
            attack: attack.map(|(play, reduced)| Box::new(FoundAttack::new(&play, &reduced))),
        }
    }

    /// Decodes the run, and returns it with the time at which its replay should start, shortly before the violation.
    pub fn replay(&self, catalog: &Catalog) -> Result<(Recording, Time), ShareError> {
        let (recording, end) = share::decode(&self.run, catalog)?;
        let anomalies = violations(&recording, end);
        // The run may have several anomalies. Find the one that the search has reported.
        let reported = anomalies
            .iter()
            .rposition(|anomaly| anomaly.kind == AnomalyKind::LostWrite || anomaly.guarantee.title() == self.name);
        let (violated_at, earlier) = match reported {
            Some(index) => (anomalies[index].at, &anomalies[..index]),
            None => (end, &anomalies[..]),
        };

        let mut start = Time::from_us(violated_at.as_us().saturating_sub(LEAD_TIME.as_us()));
        // Playback pauses at every anomaly, so don't start before any anomaly that precedes the reported one.
        if let Some(previous) = earlier.last() {
            start = start.max(previous.at);
        }
        Ok((recording, start))
    }
}

/// A sequence of moves that leads to a violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundAttack {
    attack: Attack,
    target: AttackTarget,
}

/// The property that an attack violates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum AttackTarget {
    Guarantee(Guarantee),
    /// The invariant with this name.
    Invariant(String),
}

impl FoundAttack {
    fn new(play: &Play, counterexample: &Counterexample) -> Self {
        let target = match counterexample.violation.property.guarantee() {
            Some(guarantee) => AttackTarget::Guarantee(guarantee),
            None => AttackTarget::Invariant(counterexample.violation.name().into()),
        };
        Self {
            attack: Attack::new(play),
            target,
        }
    }

    /// Returns a puzzle whose solution is this attack. `run` is the recording that the attack was reduced from.
    pub fn puzzle(&self, run: &Recording, header: &SceneHeader) -> Puzzle {
        let play = self.attack.play(&run.config, run.seed);
        let goal = match self.target.clone() {
            AttackTarget::Guarantee(guarantee) => Statement::ExpectVerdict {
                guarantee,
                holds: false,
            },
            AttackTarget::Invariant(name) => Statement::ExpectViolation(name),
        };
        Puzzle::from_attack(&play, goal, header)
    }
}

/// A step of a [`Story`], as a worker sends it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundStep {
    /// What happens, in a few short sentences.
    pub text: String,
    /// The time at which the step ends.
    pub at: Time,
    /// If a safety rule that is switched off would have acted in this step, its source location as `FILE:LINE`.
    pub rule: Option<String>,
}

impl From<StoryStep> for FoundStep {
    fn from(
        StoryStep {
            text,
            at,
            missed_rule_line: rule,
            ..
        }: StoryStep,
    ) -> Self {
        Self {
            text,
            at: at.time,
            rule: rule.and_then(source_location),
        }
    }
}
