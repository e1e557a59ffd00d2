//! The methods of [`WorkbenchPanel`] that test the reader's code on web workers.
//!
//! A test fetches the book's scenes, and hands them to a single worker, which replays them on the reader's code and
//! gives a first verdict. The worker may send a preview of that verdict while it is still shrinking the run.
//!
//! Unless the code has failed, a long search through random runs follows on a pool of workers. It can still turn the
//! verdict into a failure.

use kvs_lesson::words::sentence;
use kvs_lesson::work::{Job, JobReport, SearchJob};
use kvs_lesson::workbench::{TaskReply, TestVerdict, TextOrigin, WorkerTask};

use super::lifecycle::{TestActivity, TestId};
use super::{Msg, WorkbenchPanel, WorkbenchTab};
use crate::ui::fetch;
use crate::ui::worker::{WorkerPool, spare, time_limit};

/// A preliminary verdict stays hidden for this long after a test starts. This avoids flicker when the final verdict
/// follows quickly.
const VERDICT_DELAY_MS: u32 = 2_400;

impl WorkbenchPanel {
    /// Returns the verdict of the last test, unless it is preliminary and still [hidden](VERDICT_DELAY_MS).
    pub(super) fn visible_verdict(&self) -> Option<&TestVerdict> {
        if self.test.is_verdict_hidden() {
            None
        } else {
            self.latest_verdict()
        }
    }

    /// Returns the verdict of the last test, even if the reader can't see it yet.
    pub(super) fn latest_verdict(&self) -> Option<&TestVerdict> {
        self.bench.test()?.verdict.as_ref()
    }

    /// Whether the starting code has been neither changed nor tested.
    pub(super) fn is_untouched(&self) -> bool {
        !self.test.has_ever_started() && self.bench.origin() == TextOrigin::Start
    }

    /// Gets a worker ready for the next test, once the reader has turned to the code of a server.
    pub(super) fn prepare_test(&self) {
        let is_writing = self.tab == WorkbenchTab::Code || self.test.has_ever_started();
        if is_writing && !self.test.is_running() && !self.bench.is_lattice() {
            spare::prepare(|| self.tools.check_task(&self.bench));
        }
    }

    /// Starts a test that the reader has asked for, and brings its result into view.
    pub(super) fn test_and_show(&mut self) {
        self.start_test();
        self.needs_scroll = true;
        self.test.is_reader_waiting = true;
    }

    pub(super) fn start_test(&mut self) {
        self.bench.begin_test();
        self.bench.show_figure(true);
        self.saved_work.finish_version();

        let verdict_delay = self.send_after(VERDICT_DELAY_MS, Msg::VerdictDelayElapsed);
        let test_id = self.test.start(verdict_delay);

        self.tab = if self.ends_chapter() {
            WorkbenchTab::Run
        } else {
            WorkbenchTab::Code
        };
        self.drawer = None;
        self.tools.notice = None;

        if self.bench.is_lattice() {
            // A lattice only has to pass the checks of its own scene, so there is nothing to fetch.
            self.start_worker(Vec::new());
        } else {
            self.link.send_future(async move {
                Msg::ScenesFetched {
                    test_id,
                    scenes: fetch::attacks().await,
                }
            });
        }

        // Check the code now. As a side effect, this starts the worker that will later draw the run that the test
        // finds.
        self.tools.check(&self.bench);
    }

    /// Continues a test with the fetched scenes, unless the test has been canceled or replaced in the meantime.
    pub(super) fn continue_test(&mut self, test_id: TestId, scenes: &[String]) {
        if !self.test.is_fetching(test_id) {
            return;
        }
        if scenes.is_empty() {
            // Without them, code could pass that one of them refutes.
            self.abort_test("the book's scenes, which are part of the test, could not be downloaded");
        } else {
            self.start_worker(scenes.to_vec());
        }
    }

    fn start_worker(&mut self, scenes: Vec<String>) {
        let Some(test) = self.bench.test() else { return };
        let code = test.code.clone();
        let task = if self.bench.is_lattice() {
            WorkerTask::Judge(code)
        } else {
            WorkerTask::Test {
                code,
                attack: self.attack.clone(),
                scenes,
            }
        };

        let link = self.link.clone();
        let on_report = move |report| link.send_message(Msg::TestReport(report));
        match spare::start(Job::Workbench(task), on_report) {
            Ok(worker) => self.test.enter(TestActivity::Testing(worker)),
            Err(error) => self.abort_test(&error.to_string()),
        }
    }

    fn start_search(&mut self) {
        let Some(test) = self.bench.test() else { return };
        let job = SearchJob::for_scene(&self.scene, &self.bench.exercise().config, Some(test.code.clone()));
        let shrinker = match self.test.take_activity() {
            TestActivity::Testing(worker) => Some(worker),
            _ => None,
        };

        let link = self.link.clone();
        match WorkerPool::search(&job, move |report| link.send_message(Msg::TestReport(report))) {
            Ok(pool) => self.test.enter(TestActivity::Searching {
                _pool: pool,
                passed_runs: 0,
                shrinker,
            }),
            Err(error) => self.abort_test(&error.to_string()),
        }
    }

    pub(super) fn handle_test_report(&mut self, report: JobReport) {
        match report {
            JobReport::Workbench(reply) => self.handle_test_reply(reply),
            JobReport::Searching(runs) => self.test.set_passed_runs(runs),
            JobReport::NoViolation(runs, coverage) => self.test.enter(TestActivity::Searched { runs, coverage }),
            JobReport::Refused(reason) => self.abort_test(&reason),
            _ => {}
        }
    }

    fn handle_test_reply(&mut self, reply: TaskReply) {
        let is_only_progress = matches!(reply, TaskReply::Passed(..) | TaskReply::Judged(_));
        if is_only_progress {
            self.bench.receive(reply);
            return;
        }

        let is_searching = matches!(self.test.activity(), TestActivity::Searching { .. });
        match &reply {
            // Code that differs from the book's may be right or wrong, so look for a run in which it fails.
            TaskReply::Preview(TestVerdict::Differs(_)) => self.start_search(),
            // A failing run has been found, so stop shrinking the run in which the code only behaved differently from
            // the book's.
            TaskReply::Preview(_) => self.test.stop_shrinker(),
            // The worker has finished shrinking the run in which the code differs from the book's. Drop that worker,
            // but let the search continue.
            TaskReply::Tested(TestVerdict::Differs(_)) if is_searching => self.test.stop_shrinker(),
            // Show the pass right away, but keep looking for a mistake that takes a rare state.
            TaskReply::Tested(TestVerdict::MatchesReference(_)) => {
                self.test.finish();
                self.start_search();
            }
            // Any other verdict is final.
            _ => self.test.finish(),
        }

        self.tools.clear_picture();
        self.bench.receive(reply);
        self.update_kept_rule();
    }

    /// Shows a failure that the reader has caused in the live cluster, as if a test had found it.
    pub(super) fn show_cluster_failure(&mut self, verdict: TestVerdict) {
        self.bench.begin_test();
        self.handle_test_reply(TaskReply::Tested(verdict));
        self.tab = WorkbenchTab::Run;
    }

    /// Switches from the Code tab to the Run tab if a test that the reader started has failed. Stays on the Code tab if
    /// the editor has an error to show.
    pub(super) fn reveal_failure(&mut self) {
        let Some(verdict) = self.visible_verdict() else { return };
        let has_failed = match verdict {
            TestVerdict::Fails(_) => true,
            TestVerdict::Judged(verdict) => verdict.counterexample.is_some(),
            TestVerdict::Error(_) | TestVerdict::Differs(_) | TestVerdict::MatchesReference(_) => false,
        };

        let is_watching = self.test.is_reader_waiting && self.tab == WorkbenchTab::Code && self.drawer.is_none();
        self.test.is_reader_waiting = false;
        if is_watching && has_failed && self.bench.error().is_none() {
            self.tab = WorkbenchTab::Run;
        }
    }

    /// Terminates the workers, because no message has arrived in time. If one of them was still busy, tells
    /// the reader.
    pub(super) fn stop_silent_workers(&mut self) {
        let was_working = self.tools.tasks.is_busy() || self.test.is_running();
        self.tools.tasks.stop();
        if was_working {
            self.abort_test(time_limit::extend());
        }
    }

    /// Terminates the test's workers, and shows the reason below the editor.
    pub(super) fn abort_test(&mut self, reason: &str) {
        self.test.stop();
        self.tools.notice = Some(sentence(reason));
    }
}
