//! Explains an anomaly, such as a stale read: in sentences, as a path on the stage, and with highlights in the figures.
//!
//! The explanation comes in two phases. [`AnomalyExplanation::preliminary`] is fast enough for the main thread, and
//! only says what is wrong. A worker then calls [`AnomalyExplanation::new`], which replays the run many times to find a
//! fix, and describes the steps that led to the anomaly. If there are too many steps to list, the worker shrinks the
//! run instead, and the reader gets a link to the result.

use kvs_draw::stage::AnomalyHighlight;
use kvs_explain::anomaly::{Explanation, HopRole};
use kvs_lesson::share;
use kvs_player::Player;
use kvs_process::time::Time;
use kvs_search::explore::{Counterexample, search_after_fix, shrink_anomaly};
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::{HistoryEvent, Input, Runner};
use serde::{Deserialize, Serialize};

/// The longest run that the main thread replays, in units of [work](Player::work). That takes a few milliseconds.
const MAIN_THREAD_WORK_MAX: u64 = 10_000;
/// The longest run that a worker explains, in events and inputs. That takes a few seconds.
const WORKER_EVENTS_MAX: u64 = 1_000_000;

/// An anomaly, with the sentences that explain it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyExplanation {
    /// The anomaly.
    pub anomaly: Anomaly,
    /// Says what happened.
    pub outcome: String,
    /// The guarantee that is broken, and whether the store claims it.
    pub guarantee: String,
    /// The steps that led to the anomaly. Empty if there are too many to list.
    pub steps: Vec<ExplainedStep>,
    /// Context that is needed to understand the steps, or a note on why they are missing.
    pub background: Option<String>,
    /// A link to a shrunk run that breaks the same guarantee, if this run has too many steps to list.
    pub shrunk_run: Option<String>,
    /// The same run with an option or a store that prevents the anomaly.
    pub fix: Option<RunWithFix>,
    /// The messages that the stage highlights to explain the anomaly.
    pub highlight: Option<AnomalyHighlight>,
    /// A label for each highlighted message, in order.
    pub hop_labels: Vec<HopLabel>,
    /// Whether the run is too long for the main thread to replay. If so, the explanation panel reserves room for the
    /// text that a web worker will deliver later.
    pub is_long: bool,
    /// Whether a worker still has to complete this explanation.
    pub is_partial: bool,
}

impl AnomalyExplanation {
    /// Returns a quick explanation that only says what is wrong, without steps or a fix. It takes a few milliseconds at
    /// most, so it can run on the main thread.
    pub fn preliminary(player: &Player, anomaly: &Anomaly) -> Self {
        let outline = if is_short(player) {
            Explanation::outline(player.recording(), anomaly)
        } else {
            None
        };
        let summary = match outline {
            Some(outline) => Self::summary(player, anomaly, &outline),
            None => Self::generic(player, anomaly),
        };
        Self {
            // If the run is too long even for a worker, this explanation is final.
            is_partial: player.progress() <= WORKER_EVENTS_MAX,
            ..summary
        }
    }

    /// Explains an anomaly in full, with its steps and a fix. This can take several seconds.
    pub fn new(player: &Player, anomaly: &Anomaly) -> Self {
        let Some(outline) = Explanation::outline(player.recording(), anomaly) else {
            return Self::generic(player, anomaly);
        };
        let explanation = outline.with_fix(search_after_fix);
        let summary = Self {
            fix: RunWithFix::new(&explanation),
            ..Self::summary(player, anomaly, &explanation)
        };
        if let Some(steps) = describe_steps(&Counterexample::from_anomaly(player.recording(), anomaly)) {
            return Self {
                steps,
                background: explanation.background(),
                ..summary
            };
        }

        let small = shrink_anomaly(player.recording(), anomaly);
        let small_run = small.map(|small| share::encode(&small.recording, small.at));
        Self {
            background: Some("The run is too long to list its steps.".into()),
            shrunk_run: small_run,
            ..summary
        }
    }

    /// Says what is wrong and which messages are involved, without the steps or a fix.
    fn summary(player: &Player, anomaly: &Anomaly, explanation: &Explanation) -> Self {
        let name = |node| player.names().name(node);
        let hop_labels = explanation.path.iter().map(|hop| {
            let what = match hop.role {
                HopRole::Missing => "missing",
                HopRole::Fine => "request",
                HopRole::Wrong if anomaly.kind == AnomalyKind::WrongAnswer => "answer",
                HopRole::Wrong => "confirmation",
            };
            HopLabel {
                role: hop.role,
                text: format!("{} → {}: {what}", name(hop.from), name(hop.to)),
            }
        });
        Self {
            outcome: explanation.outcome(),
            guarantee: explanation.guarantee(),
            hop_labels: hop_labels.collect(),
            highlight: Some(AnomalyHighlight {
                legs: explanation.path.clone(),
            }),
            ..Self::generic(player, anomaly)
        }
    }

    /// Describes the kind of anomaly, without replaying the run.
    fn generic(player: &Player, anomaly: &Anomaly) -> Self {
        let outcome = match anomaly.kind {
            AnomalyKind::WrongAnswer => "A client got an answer that a single copy could not have given.",
            AnomalyKind::LostWrite => "A confirmed write is lost: no server has it anymore.",
            AnomalyKind::Divergence => "Replicas hold different values although they had time to converge.",
        };
        let guarantee = anomaly.guarantee;
        Self {
            anomaly: anomaly.clone(),
            outcome: outcome.into(),
            guarantee: format!("Broken guarantee: {}. {}", guarantee.title(), guarantee.meaning()),
            steps: Vec::new(),
            background: None,
            shrunk_run: None,
            fix: None,
            highlight: None,
            hop_labels: Vec::new(),
            is_long: !is_short(player),
            is_partial: false,
        }
    }
}

/// The label of a message that the stage highlights.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HopLabel {
    /// How the message contributed to the anomaly.
    pub role: HopRole,
    /// The sender, the receiver and a word about the message, such as `R1 → R2: missing`.
    pub text: String,
}

/// A step of the run that leads to an anomaly.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExplainedStep {
    /// Says what happens in this step.
    pub text: String,
    /// The events that the figures highlight.
    pub evidence: Evidence,
}

/// Events of a run that the figures highlight.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// Operations, as indices into the history.
    pub operations: Vec<usize>,
    /// The instants of faults.
    pub instants: Vec<Time>,
}

/// The explained run, repeated with an option or a store that prevents the anomaly.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunWithFix {
    /// Says how this run differs from the original, such as `With “Journal” on`.
    pub title: String,
    /// Says what to change.
    pub advice: String,
    /// Says how this run ends.
    pub outcome: String,
    /// A link that opens the fixed run at the instant that corresponds to the anomaly in the original run.
    pub run: String,
    /// The instant that the link opens.
    pub at: Time,
}

impl RunWithFix {
    fn new(explanation: &Explanation) -> Option<Self> {
        let fix = explanation.fix.as_ref()?;
        let at = fix.experiment.at;
        Some(Self {
            advice: explanation.advice()?,
            outcome: explanation.result()?,
            title: fix.title(),
            run: share::encode(&fix.experiment.recording, at),
            at,
        })
    }
}

/// Describes the steps of a run. Returns `None` if there are too many.
fn describe_steps(counterexample: &Counterexample) -> Option<Vec<ExplainedStep>> {
    let mut runner = Runner::new(counterexample.recording.clone(), &mut ());
    let mut steps = Vec::new();
    for step in counterexample.short_story()?.steps {
        let evidence = collect_evidence(&mut runner, step.progress);
        steps.push(ExplainedStep {
            text: step.text,
            evidence,
        });
    }
    Some(steps)
}

/// Advances the runner until it has executed `progress` events and inputs in total. Returns the faults on the way, and
/// the operations that began or ended.
fn collect_evidence(runner: &mut Runner, progress: u64) -> Evidence {
    let first_event = runner.history().events().len();
    let first_input = runner.inputs().len();
    while runner.replay().progress() < progress {
        if !runner.step(&mut ()) {
            break;
        }
    }

    let operations = runner.history().events()[first_event..]
        .iter()
        .map(|(HistoryEvent::Called(index) | HistoryEvent::Returned(index))| *index)
        .collect();
    let instants = runner.inputs()[first_input..]
        .iter()
        .filter(|(_, input)| !matches!(input, Input::Call { .. }))
        .map(|(at, _)| at.time)
        .collect();
    Evidence { operations, instants }
}

/// Whether the run can be replayed on the main thread.
fn is_short(player: &Player) -> bool {
    player.work() <= MAIN_THREAD_WORK_MAX
}
