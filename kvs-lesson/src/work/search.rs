//! The job that searches random runs for a violation of a guarantee or an invariant.
//!
//! A [`Search`] contains the code of its store, so it can't be sent to a worker. A [`SearchJob`] describes it as plain
//! data, from which each worker builds the same search. A failure of a compiled store is reported as a [`FoundRun`]. A
//! failure of a reader's code goes to the workbench's [`Tester`], which prepares it for the debugger.

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Fault, Guarantee};
use kvs_process::time::Time;
use kvs_search::explore::Counterexample;
use kvs_search::search::{Driver, Search, SearchProgress, SearchVerdict, SeedBatch, Shrinking, Summary};
use kvs_sim::Recording;
use serde::{Deserialize, Serialize};

use super::{FoundRun, JobReport};
use crate::library::Library;
use crate::scene::Scene;
use crate::share;
use crate::words::sentence;
use crate::workbench::{LabTest, Submission, TaskError, TaskReply, TestPhase, Tester};

/// How many random runs the search of a scene tries.
pub const SCENE_SEARCH_RUNS: u32 = 1_000;
/// The search of a hole ends with one round of random walks for this many runs.
const RUNS_PER_ROUND_OF_WALKS: u32 = 30;

/// Describes a search: which store to run, what to check, and how many runs to try.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchJob {
    /// A run, encoded as in a link. The search only uses its cluster configuration.
    pub run: String,
    /// The first seed to try.
    pub seed: u32,
    /// The number of random runs to try.
    pub runs: u32,
    /// The guarantee to break, whether or not the store claims it. With `None`, all claimed guarantees are checked.
    pub goal: Option<Guarantee>,
    /// Whether internal invariants are checked, too, and not only the guarantees to clients.
    pub checks_invariants: bool,
    /// The kinds of faults that the search must not inject.
    pub excluded_faults: Vec<Fault>,
    /// The requests of the scene's clients, if any. Where possible, a failing run is rewritten to use them.
    pub scene_requests: Vec<(NodeId, KVSOperation)>,
    /// Whether a failing run will be played on the stage, which needs a timed run. A diagram can also show moves.
    pub is_for_stage: bool,
    /// A reader's code, which the servers run in place of the compiled store. If the code is a standalone file, that
    /// file determines the search, and all other fields except `lab` are ignored.
    pub code: Option<Submission>,
    /// A lab's test to run on a standalone file, instead of the file's default search.
    pub lab: Option<LabTest>,
}

impl SearchJob {
    /// Returns the search that a scene offers for the store `config`, optionally with a reader's code in its servers.
    pub fn for_scene(scene: &Scene, config: &ClusterConfig, code: Option<Submission>) -> Self {
        let (scene_run, _) = scene.first_run();
        Self {
            run: share::encode(&Recording::new(config.clone(), 1), Time::ZERO),
            seed: u32::try_from(scene_run.seed).unwrap_or(u32::MAX),
            runs: SCENE_SEARCH_RUNS,
            goal: None,
            checks_invariants: true,
            excluded_faults: Vec::new(),
            scene_requests: scene.requests.clone(),
            is_for_stage: false,
            code,
            lab: None,
        }
    }

    /// Executes the whole job. Calls `report` with the progress and the result.
    pub fn execute(&self, library: &Library, report: &mut impl FnMut(JobReport)) {
        self.run_and_report(library, report, Search::run);
    }

    /// Simulates one batch of runs that a [`Dispatcher`](super::Dispatcher) has handed out.
    pub fn simulate(&self, batch: &SeedBatch, library: &Library) -> JobReport {
        match self.prepare(library) {
            Ok(search) => JobReport::Simulated(search.simulate(batch)),
            Err(error) => JobReport::Refused(error.to_string()),
        }
    }

    /// Gives the verdict on the batches that `driver` has collected. Calls `report` with the progress and the result.
    pub fn conclude(&self, driver: Driver, library: &Library, report: &mut impl FnMut(JobReport)) {
        self.run_and_report(library, report, |search, may_go_on| search.conclude(driver, may_go_on));
    }

    /// Builds the search. This loads the reader's code, so it must not be called on the main thread.
    fn prepare(&self, library: &Library) -> Result<Search, TaskError> {
        if let Some(file @ Submission { scene: None, .. }) = &self.code {
            return Tester::load(file, library)?.file_search(self.lab.as_ref());
        }
        let mut search = self.without_code(library.catalog())?;
        if let Some(code) = &self.code {
            Tester::load(code, library)?.install(&mut search);
        }
        Ok(search)
    }

    /// Builds the search without loading the reader's code, which is enough for the main thread to hand out seeds.
    pub(super) fn without_code(&self, catalog: &Catalog) -> Result<Search, TaskError> {
        let (recording, _) = share::decode(&self.run, catalog)?;
        let mut search = Search::new(recording.config, self.goal.into(), &[]);
        search.settings.checks_invariants = self.checks_invariants;
        search.settings.faults = search.settings.faults.without(&self.excluded_faults);
        if self.is_for_stage {
            search.shrinking = Shrinking::Timed;
        }
        if self.code.is_some() {
            // When a search finds a run in which the store stops answering, it normally goes on to look for one with a
            // wrong reply, which is easier to understand. That isn't needed for a reader's code, because the workbench
            // can point to the step that causes the stall.
            search.runs_after_stall = 0;
        }
        Ok(Search {
            first_seed: self.seed.into(),
            runs: self.runs,
            ..search
        })
    }

    /// Builds the search, calls `work` on it, and translates the progress and the verdict into reports.
    fn run_and_report(
        &self,
        library: &Library,
        report: &mut impl FnMut(JobReport),
        work: impl FnOnce(&Search, &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict,
    ) {
        let search = match self.prepare(library) {
            Ok(search) => search,
            Err(error) => return report(JobReport::Refused(error.to_string())),
        };
        let verdict = work(&search, &mut |progress| {
            report(match progress {
                SearchProgress::Searching(runs) => JobReport::Searching(runs),
                SearchProgress::Shrinking { shrinking, .. } => JobReport::Shrinking {
                    tried: shrinking.tried,
                    inputs: shrinking.inputs,
                },
            });
            true
        });

        let result = match verdict {
            SearchVerdict::Passed(summary) => self
                .find_failing_walk(summary.runs, library, report)
                .unwrap_or_else(|| JobReport::NoViolation(summary.runs, describe_coverage(&summary))),
            SearchVerdict::Failed {
                run,
                runs,
                nondeterminism: Some(why),
                ..
            } => JobReport::Refused(format!(
                "run {runs} fails: {}. It can't be shown, because {why}",
                run.counterexample.describe()
            )),
            SearchVerdict::Failed { run, runs, .. } if let Some(code) = &self.code => {
                explain_failure(code, run.counterexample, runs, library, report)
            }
            SearchVerdict::Failed { run, runs, .. } => {
                let varied_options = search.settings.describe_varied_options(run.config());
                JobReport::Found(FoundRun {
                    varied_options,
                    ..FoundRun::new(&run.counterexample, &self.scene_requests, runs)
                })
            }
            SearchVerdict::Invalid(why) => JobReport::Refused(why),
        };
        report(result);
    }

    /// Tests the code in a hole on random walks, after it has passed this many runs. Walks have more keys and clients
    /// than most runs. Returns `None` if they pass, or if the search isn't about a hole.
    fn find_failing_walk(&self, runs: u32, library: &Library, report: &mut impl FnMut(JobReport)) -> Option<JobReport> {
        let code = self.code.as_ref().filter(|code| code.scene.is_some())?;
        let tester = match Tester::load(code, library) {
            Ok(tester) => tester,
            Err(error) => return Some(JobReport::Refused(error.to_string())),
        };
        let verdict = (0..runs / RUNS_PER_ROUND_OF_WALKS).find_map(|round| {
            // The page stops a worker that stays silent.
            report(JobReport::Searching(runs));
            tester.test_walks(round.into(), &mut |reply| report(JobReport::Workbench(reply)))
        })?;
        Some(JobReport::Workbench(TaskReply::Tested(verdict)))
    }
}

/// Builds the report for a failure of the reader's code, which the search has found in the last of `runs` runs.
fn explain_failure(
    code: &Submission,
    counterexample: Counterexample,
    runs: u32,
    library: &Library,
    report: &mut impl FnMut(JobReport),
) -> JobReport {
    let tester = match Tester::load(code, library) {
        Ok(tester) => tester,
        Err(error) => return JobReport::Refused(error.to_string()),
    };
    if code.scene.is_none() {
        report(JobReport::Workbench(TaskReply::Passed(TestPhase::Search, runs - 1)));
    }
    let verdict = tester.explain(counterexample, &mut |reply| report(JobReport::Workbench(reply)));
    JobReport::Workbench(TaskReply::Tested(verdict))
}

/// Describes what a search that found no failure has and hasn't tested.
fn describe_coverage(summary: &Summary) -> String {
    let mut sentences = vec![
        format!("{} random runs ({}).", summary.runs, summary.setting()),
        format!("Checked: {}.", summary.checked()),
    ];
    for note in summary.file_notes() {
        sentences.push(sentence(&note));
    }

    let untested: Vec<&str> = summary.untested.iter().map(|untested| untested.what.as_str()).collect();
    if !untested.is_empty() {
        sentences.push(format!("Not tested: {}.", untested.join(", ")));
    }
    if let Some(warning) = summary.warning() {
        sentences.push(format!("But {warning}."));
    }
    sentences.join(" ")
}
