//! Searches for a run that breaks a guarantee, and shrinks it.

use kvs_core::op::KVSOperation;
use kvs_core::process::NodeId;
use kvs_core::time::{Span, Time};
use kvs_core::zoo::{Architecture, Guarantee};
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::explore::{Breach, Finding, Hunt, Tally, shrink, with_plain_data};
use kvs_sim::moves::{Attack, Move, Play, in_story, reduce};
use kvs_sim::puzzle::Puzzle;
use kvs_sim::schedule::{Front, Statement};
use kvs_sim::story::{Culprit, Step, Story};
use kvs_sim::{ManualNetwork, Recording};
use serde::{Deserialize, Serialize};

use super::Report;
use crate::model::code::place_of;
use crate::model::share;
use crate::model::share::ShareError;
use kvs_draw::player::violations;

/// A job: which architecture to search, and how long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    /// A run of the architecture to search, as in a link.
    pub run: String,
    /// The first seed to try.
    pub seed: u32,
    /// The number of random runs to try.
    pub runs: u32,
    /// The guarantee to break, whether or not the store claims it. None for any that it claims.
    pub goal: Option<Guarantee>,
    /// Whether internal invariants are checked, too, and not only the guarantees to clients. Has no effect with a
    /// `goal`.
    pub watches_inside: bool,
    /// In a scene: the requests of its people. A failure is told with these if it can be.
    pub story: Vec<(NodeId, KVSOperation)>,
}

impl Search {
    fn hunt(&self, architecture: Architecture) -> Hunt {
        Hunt { goal: self.goal, watches_inside: self.watches_inside, ..Hunt::new(architecture) }
    }

    /// Says what a search without a result has looked for.
    pub fn without_result(&self, architecture: &Architecture, runs: u32) -> String {
        let hunt = self.hunt(architecture.clone());
        let (setting, target) = (hunt.setting(), hunt.target());
        format!("{runs} random runs ({setting}). None broke {target}.")
    }
}

/// A run that breaks a guarantee or an invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundRun {
    /// The shrunk run, as a link to the moment of the violation.
    pub run: String,
    /// The name of the guarantee or invariant.
    pub name: String,
    /// The violation, in a sentence.
    pub what: String,
    /// The number of random runs tried.
    pub runs: u32,
    /// The run in words.
    pub steps: Vec<FoundStep>,
    /// The step in which it goes wrong, if that is known.
    pub culprit: Option<Culprit>,
    /// The failure as moves, if it can be reduced to some. `what` is about these then.
    pub attack: Option<Box<FoundAttack>>,
}

/// The moves of an [`Attack`], as a worker sends them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundAttack {
    /// The number of clients, which can exceed that of the store that was searched.
    clients: u32,
    network: ManualNetwork,
    moves: Vec<Move>,
    /// The guarantee that they break, or else the name of the invariant.
    breach: Result<Guarantee, String>,
}

impl FoundAttack {
    fn new(Attack { play, finding }: &Attack) -> Self {
        let breach = match &finding.breach {
            Breach::Claim(guarantee, _) | Breach::Goal(guarantee, _) => Ok(*guarantee),
            Breach::Invariant(violation) => Err(violation.id.into()),
        };
        let (clients, network) = (play.runner().architecture().clients, play.network().clone());
        Self { clients, network, moves: play.moves().cloned().collect(), breach }
    }

    /// Returns the puzzle that the moves solve. `run` is the one that they were found in.
    pub fn puzzle(&self, run: &Recording, front: &Front) -> Puzzle {
        let store = Architecture { clients: self.clients, ..run.architecture.clone() };
        let goal = match self.breach.clone() {
            Ok(guarantee) => Statement::ExpectVerdict { guarantee, holds: false },
            Err(invariant) => Statement::ExpectViolation(invariant),
        };
        Puzzle::of_attack(&Play::new(&store, run.seed, self.network.clone()).after(&self.moves), goal, front)
    }
}

/// A step of a [`Story`], as a worker sends it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundStep {
    /// A few short sentences.
    pub text: String,
    /// The instant at which it ends.
    pub at: Time,
    /// The line at which a rule that is off would have acted, as `FILE:LINE`.
    pub rule: Option<String>,
}

impl From<Step> for FoundStep {
    fn from(Step { text, at, rule, .. }: Step) -> Self {
        Self { text, at: at.time, rule: rule.and_then(place_of) }
    }
}

/// How long before the guarantee breaks the replay starts.
const WATCHED: Span = Span::from_ms(150);

impl FoundRun {
    pub(super) fn new(finding: &Finding, attack: Option<&Attack>, runs: u32) -> Self {
        let Finding { breach, recording, at } = finding;
        let Story { steps, culprit, .. } = Story::new(finding);
        Self {
            run: share::encode(recording, *at),
            name: breach.name().into(),
            what: attack.map_or(finding, |attack| &attack.finding).outcome(),
            runs,
            steps: steps.into_iter().map(FoundStep::from).collect(),
            culprit,
            attack: attack.map(FoundAttack::new).map(Box::new),
        }
    }

    /// Returns the run, and where its replay starts: shortly before the guarantee breaks, but after all other
    /// violations, because the replay would pause there.
    pub fn replay(&self) -> Result<(Recording, Time), ShareError> {
        let (recording, at) = share::decode(&self.run)?;
        let belongs =
            |anomaly: &Anomaly| anomaly.kind == AnomalyKind::LostWrite || anomaly.guarantee.title() == self.name;
        let violations = violations(&recording, at);
        let index = violations.iter().rposition(belongs);
        let breaks = index.map_or(at, |index| violations[index].at);
        let others = &violations[..index.unwrap_or(violations.len())];
        let before = Time::from_us(breaks.as_us().saturating_sub(WATCHED.as_us()));
        Ok((recording, others.last().map_or(before, |other| before.max(other.at))))
    }
}

/// Executes a job. Calls `report` with the progress and the result.
pub fn search(order: &Search, report: &mut impl FnMut(Report)) {
    let recording = match share::decode(&order.run) {
        Ok((recording, _)) => recording,
        Err(error) => return report(Report::Refused(error.to_string())),
    };
    let Recording { architecture, .. } = recording;
    let hunt = order.hunt(architecture);
    if let Err(why) = hunt.check_target() {
        return report(Report::Refused(why));
    }
    let mut tally = Tally::default();
    for tried in 0..order.runs {
        let seed = u64::from(order.seed) + u64::from(tried);
        if let Some(finding) = hunt.run_counted(seed, &mut tally) {
            let found = smallest(&finding, &order.story, tried + 1, report);
            return report(Report::Found(found));
        }
        report(Report::Searching(tried + 1));
    }
    // A run whose check has run out of budget has not passed.
    report(tally.check().map_or_else(Report::Refused, |()| Report::Nothing(tally.runs - tally.undecided)));
}

/// Shrinks a finding, and tells it with the requests of a story.
pub(super) fn smallest(
    finding: &Finding,
    story: &[(NodeId, KVSOperation)],
    runs: u32,
    report: &mut impl FnMut(Report),
) -> FoundRun {
    // For an error in typed code, the reader gets only the line, and not the run.
    if finding.breach.name() == kvs_interpreter::ERROR {
        return FoundRun::new(finding, None, runs);
    }
    let mut tried = 0;
    let shrunk = shrink(finding, &mut |progress| {
        tried += 1;
        report(Report::Shrinking { tried, inputs: u32::try_from(progress.inputs).unwrap_or(u32::MAX) });
        true
    });
    let best = &with_plain_data(&shrunk);
    // After a panic, the run must not go on to a harm: the reader needs its line.
    let story = if best.breach.name() == kvs_interpreter::PANIC { &[] } else { story };
    let attack = reduce(best, None).map(|attack| in_story(attack, story));
    FoundRun::new(best, attack.as_ref(), runs)
}
