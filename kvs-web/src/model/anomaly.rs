//! Explains an anomaly on the page: in sentences, as a path in the picture, and with marks in the figures.
//!
//! The page says at once what is wrong. Finding what prevents it takes many replays, so a worker does that, and tells
//! the steps. Of a very long run, the page says only what kind of anomaly it is until the worker answers. A run with
//! many inputs gets no steps: the worker shrinks it, and the page offers the small run.

use kvs_draw::player::Player;
use kvs_draw::stage::AnomalyHighlight;
use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::check::explain::{Explanation, HopRole};
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::explore::{Counterexample, shrink_anomaly};
use kvs_sim::story::Story;
use kvs_sim::{HistoryEvent, Input, Runner};
use serde::{Deserialize, Serialize};

/// The most events and inputs of a run that the main thread replays at all. A replay takes some milliseconds.
const SHORT_MAX: u64 = 10_000;
/// The most events and inputs of a run that is replayed at all. In a worker, this takes a few seconds.
const EXPLAINED_MAX: u64 = 1_000_000;

/// An anomaly, with the sentences that explain it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explained {
    /// The anomaly.
    pub anomaly: Anomaly,
    /// Says what happened.
    pub outcome: String,
    /// The guarantee that is broken, and whether the store claims it.
    pub guarantee: String,
    /// The steps of the run, unless it is too long for them.
    pub steps: Vec<ToldStep>,
    /// What the steps can't show, or that there are none.
    pub background: Option<String>,
    /// If the run is too long for steps: a link to a small run, made of it, that breaks the same guarantee.
    pub small_run: Option<String>,
    /// The run with the option or store that prevents it.
    pub remedy: Option<Twin>,
    /// The messages that explain it, for the picture.
    pub spotlight: Option<AnomalyHighlight>,
    /// The role and label of each of these messages.
    pub legs: Vec<(HopRole, String)>,
    /// Whether the run is too long to explain it at once. The page reserves room for the sentences that follow.
    pub is_long: bool,
    /// Whether a worker is to complete this explanation.
    pub is_partial: bool,
}

/// A step of the run in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToldStep {
    /// The sentences.
    pub text: String,
    /// The events that the figures mark.
    pub evidence: Evidence,
}

/// Events of a run that the figures mark.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// Operations, as indices into the history.
    pub operations: Vec<usize>,
    /// The instants of faults.
    pub instants: Vec<Time>,
}

/// A run that differs from the explained one by an option or its store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Twin {
    /// Names the difference: `With “Journal” on`.
    pub title: String,
    /// Says what to change.
    pub advice: String,
    /// Says how this run ends.
    pub says: String,
    /// The run, as a link to the instant that corresponds to the anomaly.
    pub run: String,
    /// That instant.
    pub at: Time,
}

impl Twin {
    fn of(explanation: &Explanation) -> Option<Self> {
        let remedy = explanation.remedy.as_ref()?;
        let (at, advice, says) = (remedy.experiment.at, explanation.advice()?, explanation.result()?);
        Some(Self { title: remedy.title(), advice, says, run: share::encode(&remedy.experiment.recording, at), at })
    }
}

impl Explained {
    /// Says what happened in a player's run, as far as that takes some milliseconds.
    pub fn at_once(player: &Player, anomaly: &Anomaly) -> Self {
        let outline = is_short(player).then(|| Explanation::outline(player.recording(), anomaly)).flatten();
        let explained = outline.map_or_else(|| Self::in_general(player, anomaly), |it| Self::of(player, anomaly, &it));
        Self { is_partial: player.progress() <= EXPLAINED_MAX, ..explained }
    }

    /// Also tells the steps, and looks for what prevents the anomaly. Takes up to some seconds.
    pub fn new(player: &Player, anomaly: &Anomaly) -> Self {
        let Some(found) = Explanation::new(player.recording(), anomaly) else {
            return Self::in_general(player, anomaly);
        };
        let explained = Self { remedy: Twin::of(&found), ..Self::of(player, anomaly, &found) };
        if let Some(steps) = steps(&Counterexample::of_anomaly(player.recording(), anomaly)) {
            return Self { steps, background: found.background(), ..explained };
        }
        let small = shrink_anomaly(player.recording(), anomaly);
        let small_run = small.map(|small| share::encode(&small.recording, small.at));
        Self { background: Some("The run is too long to list its steps.".into()), small_run, ..explained }
    }

    /// Returns what is wrong, without the steps.
    fn of(player: &Player, anomaly: &Anomaly, explanation: &Explanation) -> Self {
        let name = |node| player.names().name(node);
        let legs = explanation.path.iter().map(|hop| {
            let what = match hop.role {
                HopRole::Missing => "missing",
                HopRole::Fine => "request",
                HopRole::Wrong if anomaly.kind == AnomalyKind::WrongAnswer => "answer",
                HopRole::Wrong => "“saved”",
            };
            (hop.role, format!("{} → {}: {what}", name(hop.from), name(hop.to)))
        });
        Self {
            outcome: explanation.outcome(),
            guarantee: explanation.guarantee(),
            legs: legs.collect(),
            spotlight: Some(AnomalyHighlight { legs: explanation.path.clone() }),
            ..Self::in_general(player, anomaly)
        }
    }

    /// Describes the kind of anomaly, without replaying the run.
    fn in_general(player: &Player, anomaly: &Anomaly) -> Self {
        let outcome = match anomaly.kind {
            AnomalyKind::WrongAnswer => "A client got an answer that a single copy could not have given.",
            AnomalyKind::LostWrite => "An acknowledged write is gone: no server has it anymore.",
            AnomalyKind::Divergence => "Replicas hold different values although they had time to converge.",
        };
        let guarantee = anomaly.guarantee;
        Self {
            anomaly: anomaly.clone(),
            outcome: outcome.into(),
            guarantee: format!("Broken guarantee: {}. {}", guarantee.title(), guarantee.meaning()),
            steps: Vec::new(),
            background: None,
            small_run: None,
            remedy: None,
            spotlight: None,
            legs: Vec::new(),
            is_long: !is_short(player),
            is_partial: false,
        }
    }
}

/// Returns the steps of a run, each with the faults in it, and the operations that begin or end in it.
fn steps(counterexample: &Counterexample) -> Option<Vec<ToldStep>> {
    let (mut runner, mut steps) = (Runner::new(counterexample.recording.clone(), &mut ()), Vec::new());
    for step in Story::if_short(counterexample)?.steps {
        let (events, inputs) = (runner.history().events().len(), runner.inputs().len());
        while runner.replay().progress() < step.progress && runner.step(&mut ()) {}
        let operations = runner.history().events()[events..].iter();
        let operations = operations.map(|(HistoryEvent::Called(index) | HistoryEvent::Returned(index))| *index);
        let faults = runner.inputs()[inputs..].iter().filter(|(_, input)| !matches!(input, Input::Call { .. }));
        let evidence = Evidence { operations: operations.collect(), instants: faults.map(|(at, _)| at.time).collect() };
        steps.push(ToldStep { text: step.text, evidence });
    }
    Some(steps)
}

/// Whether the run can be replayed on the main thread.
fn is_short(player: &Player) -> bool {
    player.progress() <= SHORT_MAX
}
