//! Searches for a run that breaks a guarantee, and shrinks it.

use kvs_draw::player::violations;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Fault, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::explore::{Counterexample, with_plain_data};
use kvs_sim::moves::{Move, Play, in_story, reduce};
use kvs_sim::schedule::{SceneHeader, Statement};
use kvs_sim::search::{self, Driver, SearchProgress, SearchVerdict, SeedBatch, Summary};
use kvs_sim::story::{Culprit, Story, StoryStep};
use kvs_sim::{ManualNetwork, Recording};
use serde::{Deserialize, Serialize};

use super::JobReport;
use crate::library::Library;
use crate::puzzle::Puzzle;
use crate::scene::Scene;
use crate::share;
use crate::share::ShareError;
use crate::words::place_of;
use crate::words::sentence;
use crate::workbench::{LabTest, Submission, TaskReply, TestPhase, Tester};

/// How many random runs the search of a scene tries.
pub const RUNS: u32 = 1_000;

/// A job: which configuration to search, and how long.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchJob {
    /// A run of the configuration to search, as in a link.
    pub run: String,
    /// The first seed to try.
    pub seed: u32,
    /// The number of random runs to try.
    pub runs: u32,
    /// The guarantee to break, whether or not the store claims it. None for any that it claims.
    pub goal: Option<Guarantee>,
    /// Whether internal invariants are checked, too, and not only the guarantees to clients.
    pub watches_inside: bool,
    /// The faults that runs must not have.
    pub without: Vec<Fault>,
    /// In a scene: the requests of its people. A failure is told with these if it can be.
    pub story: Vec<(NodeId, KVSOperation)>,
    /// A reader's code, which the servers run in place of the compiled store. A whole file decides the search by
    /// itself, and the fields above have no effect.
    pub code: Option<Submission>,
    /// The test whose runs take the place of that file's own search.
    pub lab: Option<LabTest>,
}

impl SearchJob {
    /// Returns the search of a scene's listing.
    pub fn of_scene(scene: &Scene, config: &ClusterConfig, code: Option<Submission>) -> Self {
        Self {
            run: share::encode(&Recording::new(config.clone(), 1), Time::ZERO),
            seed: u32::try_from(scene.first_run().0.seed).unwrap_or(u32::MAX),
            runs: RUNS,
            goal: None,
            watches_inside: true,
            without: Vec::new(),
            story: scene.requests.clone(),
            code,
            lab: None,
        }
    }

    /// Executes the whole job. Calls `report` with the progress and the result.
    pub fn execute(&self, library: &Library, report: &mut impl FnMut(JobReport)) {
        self.report_on(library, report, search::Search::run);
    }

    /// Simulates some runs, for a [team](super::Dispatcher) of workers.
    pub fn simulate(&self, batch: &SeedBatch, library: &Library) -> JobReport {
        self.prepare(library).map_or_else(JobReport::Refused, |search| JobReport::Simulated(search.simulate(batch)))
    }

    /// Gives the verdict on the runs of a team. Calls `report` with the progress and the result.
    pub fn conclude(&self, driver: Driver, library: &Library, report: &mut impl FnMut(JobReport)) {
        self.report_on(library, report, |search, may_go_on| search.conclude(driver, may_go_on));
    }

    fn prepare(&self, library: &Library) -> Result<search::Search, String> {
        if let Some(file @ Submission { scene: None, .. }) = &self.code {
            return Tester::of_valid(file, library)?.search_of(self.lab.as_ref());
        }
        let mut search = self.without_code(library.catalog())?;
        if let Some(code) = &self.code {
            Tester::of_valid(code, library)?.install(&mut search);
        }
        Ok(search)
    }

    /// Returns the search as far as the main thread may know it.
    pub(super) fn without_code(&self, catalog: &Catalog) -> Result<search::Search, String> {
        let (recording, _) = share::decode(&self.run, catalog).map_err(|error| error.to_string())?;
        let mut search = search::Search::new(recording.config, self.goal.into(), &[]);
        search.hunt.watches_inside = self.watches_inside;
        search.hunt.faults = search.hunt.faults.without(&self.without);
        if self.code.is_some() {
            // The workbench shows the cause of a stall, too.
            search.runs_after_stall = 0;
        }
        Ok(search::Search { first_seed: self.seed.into(), runs: self.runs, ..search })
    }

    fn report_on(
        &self,
        library: &Library,
        report: &mut impl FnMut(JobReport),
        work: impl FnOnce(&search::Search, &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict,
    ) {
        let search = match self.prepare(library) {
            Ok(search) => search,
            Err(why) => return report(JobReport::Refused(why)),
        };
        let verdict = work(&search, &mut |progress| {
            report(match progress {
                SearchProgress::Searching(runs) => JobReport::Searching(runs),
                SearchProgress::Shrinking(.., shrinking) => {
                    JobReport::Shrinking { tried: shrinking.tried, inputs: shrinking.inputs }
                }
            });
            true
        });
        let result = match verdict {
            SearchVerdict::Passed(summary) => JobReport::Nothing(summary.runs, tested(&summary)),
            SearchVerdict::Failed { counterexample, runs, nondeterminism: Some(why), .. } => JobReport::Refused(
                format!("run {runs} fails: {}. It can't be shown, because {why}", counterexample.describe()),
            ),
            SearchVerdict::Failed { counterexample, runs, .. } if let Some(code) = &self.code => {
                match Tester::of_valid(code, library) {
                    Ok(tester) => {
                        if code.scene.is_none() {
                            report(JobReport::Workbench(TaskReply::Passed(TestPhase::Search, runs - 1)));
                        }
                        let verdict = tester.explain(*counterexample, &mut |reply| report(JobReport::Workbench(reply)));
                        JobReport::Workbench(TaskReply::Tested(verdict))
                    }
                    Err(why) => JobReport::Refused(why),
                }
            }
            SearchVerdict::Failed { counterexample, runs, .. } => {
                let varied = search.hunt.varied_in(&counterexample);
                JobReport::Found(FoundRun { varied, ..retell(&counterexample, &self.story, runs) })
            }
            SearchVerdict::Invalid(why) => JobReport::Refused(why),
        };
        report(result);
    }
}

/// Says what a search without a failure has tested.
fn tested(summary: &Summary) -> String {
    let mut tested = format!("{} random runs ({}). Checked: {}.", summary.runs, summary.setting(), summary.checked());
    for note in summary.file_notes() {
        tested = format!("{tested} {}", sentence(&note));
    }
    let untested: Vec<&str> = summary.untested.iter().map(|untested| untested.what.as_str()).collect();
    if !untested.is_empty() {
        tested = format!("{tested} Not tested: {}.", untested.join(", "));
    }
    match summary.warning() {
        Some(warning) => format!("{tested} But {warning}."),
        None => tested,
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
    /// The violation as it happens in `run`, which can differ from the `attack`.
    pub outcome: String,
    /// The number of random runs tried.
    pub runs: u32,
    /// The sentence about the options that the search has chosen for this run.
    pub varied: Option<String>,
    /// The run in words.
    pub steps: Vec<FoundStep>,
    /// The step in which it goes wrong, if that is known.
    pub culprit: Option<Culprit>,
    /// The failure as moves, if it can be reduced to some. `what` is about these then.
    pub attack: Option<Box<FoundAttack>>,
}

/// The moves of a failure, as a worker sends them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundAttack {
    /// The number of clients, which can exceed that of the store that was searched.
    clients: u32,
    network: ManualNetwork,
    moves: Vec<Move>,
    /// The guarantee that they break, or else the name of the invariant.
    violation: Result<Guarantee, String>,
}

impl FoundAttack {
    fn new((play, counterexample): &(Play, Counterexample)) -> Self {
        let violation =
            counterexample.violation.property.guarantee().ok_or_else(|| counterexample.violation.name().into());
        let (clients, network) = (play.runner().config().clients, play.network().clone());
        Self { clients, network, moves: play.moves().cloned().collect(), violation }
    }

    /// Returns the puzzle that the moves solve. `run` is the one that they were found in.
    pub fn puzzle(&self, run: &Recording, front: &SceneHeader) -> Puzzle {
        let config = ClusterConfig { clients: self.clients, ..run.config.clone() };
        let goal = match self.violation.clone() {
            Ok(guarantee) => Statement::ExpectVerdict { guarantee, holds: false },
            Err(invariant) => Statement::ExpectViolation(invariant),
        };
        Puzzle::of_attack(&Play::new(&config, run.seed, self.network.clone()).after(&self.moves), goal, front)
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

impl From<StoryStep> for FoundStep {
    fn from(StoryStep { text, at, rule, .. }: StoryStep) -> Self {
        Self { text, at: at.time, rule: rule.and_then(place_of) }
    }
}

/// How long before the guarantee breaks the replay starts.
const WATCHED: Span = Span::from_ms(150);

impl FoundRun {
    fn new(counterexample: &Counterexample, attack: Option<&(Play, Counterexample)>, runs: u32) -> Self {
        let Counterexample { violation, recording, at, .. } = counterexample;
        let Story { steps, culprit, .. } = Story::new(counterexample);
        let is_causal = violation.property.guarantee() == Some(Guarantee::CausalConsistency);
        Self {
            run: share::encode(recording, *at),
            name: violation.name().into(),
            what: attack.map_or(counterexample, |(_, reduced)| reduced).outcome(),
            // Only the checker knows the dependency that a reply has missed.
            outcome: if is_causal { counterexample.what() } else { counterexample.outcome() },
            runs,
            varied: None,
            steps: steps.into_iter().map(FoundStep::from).collect(),
            culprit,
            attack: attack.map(FoundAttack::new).map(Box::new),
        }
    }

    /// Returns the run, and where its replay starts: shortly before the guarantee breaks, but after all other
    /// violations, because the replay would pause there.
    pub fn replay(&self, catalog: &Catalog) -> Result<(Recording, Time), ShareError> {
        let (recording, at) = share::decode(&self.run, catalog)?;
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

/// Tells a shrunk run with the requests of a story.
fn retell(shrunk: &Counterexample, story: &[(NodeId, KVSOperation)], runs: u32) -> FoundRun {
    let best = &with_plain_data(shrunk, story);
    let attack = reduce(best).map(|attack| in_story(attack, story));
    FoundRun::new(best, attack.as_ref(), runs)
}
