//! A run that shows a violation, and the ways to present it: as text, as an explanation, or as a schedule that can be
//! saved as a regression test.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_explain::anomaly::{Explanation, is_small};
use kvs_explain::story::{Failure, Story};
use kvs_process::data::SortedSet;
use kvs_process::model::Outcome;
use kvs_process::store::invariant::Origin;
use kvs_process::store::{Guarantee, Names};
use kvs_process::time::Time;
use kvs_sim::check::{Anomaly, AnomalyKind, Proof, Property, Violation, last_answer};
use kvs_sim::{History, Operation, Recording, Runner};

/// The maximum number of steps in a [short story](Counterexample::short_story).
const SHORT_STEPS_MAX: usize = 100;

/// A run that violates an invariant or a guarantee, or that stalls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The violated property, with its proof.
    pub violation: Violation,
    /// The recording from which the run can be replayed.
    pub recording: Recording,
    /// When the violation was detected.
    pub at: Time,
    /// The operations that prove the violation, in the order of their calls. They are stored here, because replaying
    /// the recording could give different operations if the store isn't deterministic. [`Counterexample::from_anomaly`]
    /// leaves this empty.
    pub evidence: Vec<Operation>,
}

impl Counterexample {
    /// Captures the run of `runner`, in which `violation` has just been detected.
    pub fn new(violation: Violation, runner: &Runner) -> Self {
        Self::with_history(violation, runner.recording().clone(), runner.now(), runner.history())
    }

    pub(super) fn with_history(violation: Violation, recording: Recording, at: Time, history: &History) -> Self {
        let indices: SortedSet<usize> = violation.operations.iter().copied().collect();
        let evidence = indices
            .iter()
            .map(|index| history.operations()[*index].clone())
            .collect();
        Self {
            violation,
            recording,
            at,
            evidence,
        }
    }

    /// Creates a counterexample from an anomaly, whether or not the store claims the guarantee that it breaks.
    pub fn from_anomaly(recording: &Recording, anomaly: &Anomaly) -> Self {
        let what = format!("{} is broken", anomaly.guarantee.title());
        let proof = Proof {
            operations: anomaly.operations.clone(),
            what,
        };
        let violation = Violation::from_proof(Property::Goal(anomaly.guarantee), proof);
        Self {
            violation,
            recording: recording.clone(),
            at: anomaly.at,
            evidence: Vec::new(),
        }
    }

    /// Describes the run step by step, up to its violation.
    pub fn story(&self) -> Story {
        let failure = Failure {
            at: self.at,
            violation: &self.violation,
            evidence: &self.evidence,
        };
        Story::of_timed_run(&self.recording, &failure)
    }

    /// Like [`story`](Self::story), but returns `None` unless the run [is small](is_small) and its story has few steps.
    /// Use this for runs that may not have been shrunk.
    pub fn short_story(&self) -> Option<Story> {
        if !is_small(&self.recording, self.at) {
            return None;
        }
        let story = self.story();
        (story.steps.len() <= SHORT_STEPS_MAX).then_some(story)
    }

    /// Returns when the run violates which property.
    pub(crate) fn failure(&self) -> (Time, Property) {
        (self.at, self.violation.property)
    }

    /// Returns the broken guarantee as an anomaly that can be explained. Returns `None` if the violation is of another
    /// kind, or if it involves user-defined requests or states, whose meaning the simulator doesn't know.
    pub fn anomaly(&self) -> Option<Anomaly> {
        let guarantee = self.violation.property.guarantee()?;
        let config = &self.recording.config;
        if config.custom.specification.is_some() {
            return None;
        }

        let kind = match guarantee {
            Guarantee::Convergence if !config.has_comparable_replicas() => return None,
            Guarantee::Convergence => AnomalyKind::Divergence,
            Guarantee::Durability => AnomalyKind::LostWrite,
            _ => AnomalyKind::WrongAnswer,
        };
        let runner = Runner::until(self.recording.clone(), self.at);
        let operations = self.violation.operations.clone();
        let subject = last_answer(runner.history().events(), &operations)?.operation;
        Some(Anomaly {
            kind,
            operations,
            subject,
            guarantee,
            at: self.at,
        })
    }

    /// Like [`explanation`](Self::explanation), without the fix.
    pub(crate) fn outline(&self) -> Option<Explanation> {
        Explanation::of_violation(&self.recording, &self.anomaly()?)
    }

    /// Says what happened to clients, if a guarantee is broken. Otherwise describes the violation.
    pub fn outcome(&self) -> String {
        self.outline()
            .map_or_else(|| self.summary(), |outline| outline.outcome())
    }

    /// Describes the violation in full: the name of the property, what happened, and a line for each operation of the
    /// evidence.
    pub fn describe(&self) -> String {
        let mut text = match self.violation.property {
            // The description of a stall already names the request that is stuck.
            Property::Progress => return self.summary(),
            Property::Invariant(_) if self.violation.origin == Origin::UserInvariant => self.summary(),
            Property::Invariant(name) => format!("invariant \"{name}\" is violated: {}", self.summary()),
            Property::Claim(guarantee) | Property::Goal(guarantee) => {
                format!("not {}: {}", guarantee.title().to_lowercase(), self.summary())
            }
        };

        let names = Names::new(&self.recording.config);
        for operation in &self.evidence {
            let end = match operation.ended.as_ref().map(|ended| &ended.outcome) {
                None => "still waits".to_string(),
                Some(Outcome::Ok(response)) => format!("gets the reply: {response}"),
                Some(Outcome::Unavailable) => "gives up".into(),
                Some(Outcome::Maybe | Outcome::MaybeClosed) => "gives up: the outcome is unknown".into(),
            };
            text += &format!(
                "\n  {} sends `{}`, and {end}",
                names.name(operation.client()),
                operation.op()
            );
        }
        text
    }

    /// Describes the violation briefly, usually in one sentence, with node names instead of IDs.
    pub fn summary(&self) -> String {
        let names = Names::new(&self.recording.config);
        let violation = &self.violation;
        let what = if violation.is_user_written() {
            names.replace_debug_ids(&violation.what)
        } else if violation.node.is_some() {
            names.replace_ids(&violation.what)
        } else {
            violation.what.clone()
        };

        let Some(node) = violation.node else { return what };
        // Name the node at fault: "it has lost an entry" becomes "S1 has lost an entry".
        match what.strip_prefix("it ") {
            Some(predicate) => format!("{} {predicate}", names.name(node)),
            None => format!("{}: {what}", names.name(node)),
        }
    }
}
