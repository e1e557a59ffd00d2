//! The methods of [`Workshop`] that test the open file on web workers.
//!
//! Each test starts on a single worker. A scripted test runs there completely. A test that searches random runs is only
//! prepared there, and continues on a pool of workers.
//!
//! If the file is a solution to a lab, the lab's tests run one after another until one fails. Any other file is tested
//! with a single search.

use gloo_timers::callback::Timeout;
use kvs_lesson::work::{Dispatcher, JobReport};
use kvs_lesson::workbench::{LabTest, TaskReply, TestPhase, TestVerdict, WorkerTask};
use kvs_lesson::workshop::LabProgress;
use kvs_search::search::Driver;
use yew::Callback;

use super::{Msg, Workshop, WorkshopTab};
use crate::ui::panels::workbench::task_queue::TaskQueue;
use crate::ui::worker::{WorkerPool, time_limit};

/// A search gets this many times the usual time limit, because a worker is silent while it shrinks a failing run.
const SEARCH_TIME_FACTOR: u32 = 3;

/// The current or most recent round of tests.
#[derive(Default)]
pub(super) struct FileTests {
    /// Increases whenever tests are stopped, so that late reports from their workers can be ignored.
    generation: u32,
    /// The worker on which each test starts. `None` unless tests are running.
    worker: Option<TaskQueue>,
    pub(super) search: Option<RunningSearch>,
    pub(super) lab_progress: Option<LabProgress>,
    pub(super) conclusion: Option<TestConclusion>,
}

pub(super) struct RunningSearch {
    _pool: WorkerPool,
    deadline: Timeout,
    pub(super) passed_runs: u32,
    pub(super) total_runs: u32,
}

/// How a round of tests ended without finding a mistake in the code. If a test does find one, its [`TestVerdict`] is
/// stored in [`Workshop::bench`] instead.
pub(super) enum TestConclusion {
    /// All tests have passed. `coverage` describes to the reader what they have tested.
    Passed { coverage: String },
    /// A worker has failed or timed out.
    Aborted { reason: String },
}

impl FileTests {
    pub(super) fn is_busy(&self) -> bool {
        self.worker.is_some()
    }

    /// Terminates the workers, and keeps their results.
    pub(super) fn stop(&mut self) {
        self.generation += 1;
        self.worker = None;
        self.search = None;
    }

    /// Terminates the workers, and discards their results.
    pub(super) fn clear(&mut self) {
        *self = Self {
            generation: self.generation + 1,
            ..Self::default()
        };
    }

    /// Returns the lab test that is running or has failed.
    pub(super) fn current_test(&self) -> Option<LabTest> {
        self.lab_progress.as_ref()?.current_test()
    }

    /// Returns the number of the lab's part that contains the current test, counting from 1.
    pub(super) fn current_part(&self) -> Option<usize> {
        self.lab_progress.as_ref()?.part()
    }

    fn finish(&mut self, conclusion: TestConclusion) {
        self.stop();
        self.conclusion = Some(conclusion);
    }
}

impl Workshop {
    /// Starts the tests of a lab, or a single search if `lab_progress` is `None`.
    pub(super) fn start_tests(&mut self, lab_progress: Option<LabProgress>) {
        self.tab = if lab_progress.is_some() {
            WorkshopTab::Parts
        } else {
            WorkshopTab::Verdict
        };
        self.is_drawer_open = false;

        self.tests.clear();
        self.bench.begin_test();
        self.tests.worker = Some(TaskQueue::new(self.on_report()));
        self.tests.lab_progress = lab_progress;

        self.tools.check(&self.bench);
        self.start_current_test();
    }

    fn start_current_test(&mut self) {
        let task = WorkerTask::BeginFileTest(self.bench.submission(), self.tests.current_test());
        if let Some(worker) = &mut self.tests.worker {
            worker.push(task);
        }
    }

    pub(super) fn handle_test_report(&mut self, generation: u32, report: JobReport) {
        // Ignore a late report from tests that have been stopped.
        if generation != self.tests.generation {
            return;
        }

        // During a search, a report shows that the worker pool is still alive, so extend its deadline. Otherwise, the
        // report comes from the single test worker, so tell its queue that the task is done.
        let deadline = self.search_deadline();
        if let Some(search) = &mut self.tests.search {
            search.deadline = deadline;
        } else if let Some(worker) = &mut self.tests.worker {
            worker.start_next();
        }

        match report {
            JobReport::Workbench(TaskReply::SearchStarted(driver, runs)) => self.start_search(*driver, runs),
            JobReport::Workbench(TaskReply::Passed(TestPhase::Scenes, _)) => self.pass_current_test(String::new()),
            JobReport::Workbench(reply) => self.handle_test_reply(reply),
            JobReport::Searching(runs) if let Some(search) = &mut self.tests.search => search.passed_runs = runs,
            JobReport::NoViolation(_, coverage) => self.pass_current_test(coverage),
            JobReport::Refused(reason) => self.tests.finish(TestConclusion::Aborted { reason }),
            _ => {}
        }
    }

    fn start_search(&mut self, driver: Driver, total_runs: u32) {
        let dispatcher = Dispatcher::for_file(self.bench.submission(), self.tests.current_test(), driver);
        match WorkerPool::start(dispatcher, self.on_report()) {
            Ok(pool) => {
                let deadline = self.search_deadline();
                self.tests.search = Some(RunningSearch {
                    _pool: pool,
                    deadline,
                    passed_runs: 0,
                    total_runs,
                });
            }
            Err(error) => self.tests.finish(TestConclusion::Aborted {
                reason: error.to_string(),
            }),
        }
    }

    /// Records that the current test has passed, and starts the next test, if any. `coverage` describes the test's
    /// random runs, and is empty for a scripted test.
    fn pass_current_test(&mut self, coverage: String) {
        self.tests.search = None;
        let Some(progress) = &mut self.tests.lab_progress else {
            self.tests.finish(TestConclusion::Passed {
                coverage: format!("Tested: {coverage}"),
            });
            return;
        };

        progress.pass(coverage);
        if progress.current_test().is_some() {
            self.start_current_test();
        } else {
            self.tests.finish(TestConclusion::Passed {
                coverage: "Each part lists what it tested.".into(),
            });
        }
    }

    fn handle_test_reply(&mut self, reply: TaskReply) {
        if matches!(reply, TaskReply::Tested(_)) {
            self.tests.stop();
        }

        self.bench.receive(reply);
        self.tools.clear_picture();
        if self.tab == WorkshopTab::Parts && self.failed_test().is_some() {
            self.tab = WorkshopTab::Verdict;
        }
    }

    /// Shows a failure that the reader has caused in the live cluster, as if a test had found it.
    pub(super) fn show_cluster_failure(&mut self, verdict: TestVerdict) {
        if self.is_cluster_current() {
            self.tests.clear();
            self.bench.begin_test();
            self.handle_test_reply(TaskReply::Tested(verdict));
            self.tab = WorkshopTab::Verdict;
        }
    }

    /// Returns a callback for workers, which tags their reports with the current generation.
    fn on_report(&self) -> Callback<JobReport> {
        let generation = self.tests.generation;
        self.link.callback(move |report| Msg::TestReport { generation, report })
    }

    fn search_deadline(&self) -> Timeout {
        let on_report = self.on_report();
        Timeout::new(time_limit::current_ms().saturating_mul(SEARCH_TIME_FACTOR), move || {
            on_report.emit(JobReport::Refused(time_limit::extend().into()));
        })
    }
}
