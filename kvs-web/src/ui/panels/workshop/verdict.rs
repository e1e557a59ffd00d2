//! Tests the file on workers, and shows the verdict with its run.

use gloo_timers::callback::Timeout;
use kvs_lesson::words::sentence;
use kvs_lesson::work::{Dispatcher, JobReport};
use kvs_lesson::workbench::{LabTest, TaskReply, TestPhase, TestVerdict, TracedRun, WorkerTask};
use kvs_lesson::workshop::LabProgress;
use kvs_sim::search::Driver;
use yew::prelude::*;

use super::{Msg, Side, Workshop};
use crate::ui::panels::workbench::assistant::{Assistant, SILENCE_MS, TOO_SLOW};
use crate::ui::panels::workbench::tools::{Head, button, progress};
use crate::ui::worker::WorkerPool;

/// The last tests of the file.
#[derive(Default)]
pub(super) struct Tests {
    /// Reports with another number are those of tests that were stopped.
    number: u32,
    /// It plays scripts, and begins searches. None once the tests have ended.
    worker: Option<Assistant>,
    search: Option<Searching>,
    pub(super) exam: Option<LabProgress>,
    /// If no run has failed: the runs of the search in words, or why there is no verdict.
    result: Option<Result<String, String>>,
}

struct Searching {
    _team: WorkerPool,
    deadline: Timeout,
    passed: u32,
    runs: u32,
}

impl Tests {
    pub(super) fn is_busy(&self) -> bool {
        self.worker.is_some()
    }

    /// Terminates the workers, and keeps their results.
    pub(super) fn stop(&mut self) {
        (self.number, self.worker, self.search) = (self.number + 1, None, None);
    }

    pub(super) fn clear(&mut self) {
        *self = Self { number: self.number + 1, ..Self::default() };
    }

    pub(super) fn present(&self) -> Option<LabTest> {
        self.exam.as_ref()?.present()
    }

    pub(super) fn part(&self) -> Option<usize> {
        self.exam.as_ref()?.part()
    }

    fn refusal(&self) -> Option<Head> {
        Some(Head::new("error", &sentence(self.result.as_ref()?.as_ref().err()?), ""))
    }

    fn end(&mut self, result: Result<String, String>) {
        self.stop();
        self.result = Some(result);
    }
}

impl Workshop {
    /// Begins the tests of a lab, or else the search.
    pub(super) fn test(&mut self, exam: Option<LabProgress>) {
        self.tests.clear();
        self.bench.begin_test();
        self.tests.worker = Some(Assistant::new(self.on_report()));
        self.tests.exam = exam;
        self.side = if self.tests.exam.is_some() { Side::Parts } else { Side::Verdict };
        self.shows_more = false;
        self.tools.check(&self.bench);
        self.begin_next();
    }

    fn on_report(&self) -> Callback<JobReport> {
        let number = self.tests.number;
        self.link.callback(move |report| Msg::Tested(number, report))
    }

    fn begin_next(&mut self) {
        let task = WorkerTask::Begin(self.bench.submission(), self.tests.present());
        if let Some(worker) = &mut self.tests.worker {
            worker.ask(task);
        }
    }

    pub(super) fn take_from_test(&mut self, number: u32, report: JobReport) {
        if number != self.tests.number {
            return;
        }
        let deadline = self.deadline();
        if let Some(search) = &mut self.tests.search {
            search.deadline = deadline;
        } else if let Some(worker) = &mut self.tests.worker {
            worker.next();
        }
        match report {
            JobReport::Workbench(TaskReply::Begun(driver, runs)) => self.search(*driver, runs),
            JobReport::Workbench(TaskReply::Passed(TestPhase::Scenes, _)) => self.pass(String::new()),
            JobReport::Workbench(reply) => self.receive(reply),
            JobReport::Searching(runs) if let Some(search) = &mut self.tests.search => search.passed = runs,
            JobReport::Nothing(_, tested) => self.pass(tested),
            JobReport::Refused(why) => self.tests.end(Err(why)),
            _ => {}
        }
    }

    fn deadline(&self) -> Timeout {
        let on_report = self.on_report();
        // A worker reports nothing while it shrinks a failure.
        Timeout::new(3 * SILENCE_MS, move || on_report.emit(JobReport::Refused(TOO_SLOW.into())))
    }

    fn search(&mut self, driver: Driver, runs: u32) {
        let (dispatcher, on_report) =
            (Dispatcher::of_file(self.bench.submission(), self.tests.present(), driver), self.on_report());
        match WorkerPool::start(dispatcher, on_report) {
            Ok(team) => self.tests.search = Some(Searching { _team: team, deadline: self.deadline(), passed: 0, runs }),
            Err(error) => self.tests.end(Err(error.to_string())),
        }
    }

    fn pass(&mut self, tested: String) {
        self.tests.search = None;
        let Some(exam) = &mut self.tests.exam else { return self.tests.end(Ok(format!("Tested: {tested}"))) };
        exam.pass(tested);
        match exam.present() {
            Some(_) => self.begin_next(),
            None => self.tests.end(Ok("Each part lists what it tested.".into())),
        }
    }

    fn receive(&mut self, reply: TaskReply) {
        if matches!(reply, TaskReply::Tested(_)) {
            self.tests.stop();
        }
        self.bench.receive(reply);
        self.tools.clear_picture();
        if self.side == Side::Parts && self.failure().is_some() {
            self.side = Side::Verdict;
        }
    }

    /// Shows the steps of a failure that the reader has caused in the cluster.
    pub(super) fn show_own_run(&mut self, verdict: TestVerdict) {
        if self.is_cluster_current() {
            self.tests.clear();
            self.bench.begin_test();
            self.receive(TaskReply::Tested(verdict));
            self.side = Side::Verdict;
        }
    }

    /// Returns the run that has failed, and the index of its step.
    pub(super) fn failure(&self) -> Option<(&TracedRun, usize)> {
        let test = self.bench.test()?;
        Some((test.replay()?, test.step))
    }

    pub(super) fn head(&self) -> Html {
        let is_lab = self.open.file.lab().is_some();
        let mut head = match (self.bench.test().and_then(|test| test.verdict.as_ref()), &self.tests.result) {
            (Some(TestVerdict::Fails(replay)), _) => Head::new("fails", &replay.headline, &self.about(replay)),
            (Some(TestVerdict::Error(error)), _) => {
                Head::new("error", &format!("The code has an error on line {}.", error.line), "")
            }
            _ if let Some(refusal) = self.tests.refusal() => refusal,
            (_, Some(Ok(tested))) => {
                let headline = if is_lab { "**Your code passes all parts.**" } else { "**No run fails.**" };
                Head::new("passes", headline, &format!("{tested} That is not a proof."))
            }
            _ if self.tests.is_busy() => Head::new("testing", "Testing your code…", ""),
            _ if is_lab => Head::new("none", "Test it. If a test fails, you will see its run here.", ""),
            _ if self.bench.is_lattice() => Head::new("none", "Test it: random runs try to break the laws.", ""),
            _ => Head::new("none", "Test it: random runs with faults try to break the claims of `server`.", ""),
        };
        if self.bench.is_stale() && head.kind != "none" {
            head.remark = "This result is from before your last change.".into();
        }
        head.view(self.bench.is_stale(), &self.people)
    }

    /// Says where a failure comes from, and what its circle means.
    fn about(&self, replay: &TracedRun) -> String {
        if self.tests.is_busy() {
            return "Looking for a smaller run…".into();
        }
        let passed = self.bench.test().and_then(|test| test.runs_of(TestPhase::Search));
        let found = passed.map(|passed| format!("Random run {}. ", passed + 1)).unwrap_or_default();
        if self.side == Side::Verdict && replay.run.mistake.is_some() && replay.panic.is_none() {
            found + "The check fails after the circled step. The mistake may be earlier."
        } else {
            found
        }
    }

    /// Renders the progress, and the button that stops the tests.
    pub(super) fn activity(&self) -> Option<Html> {
        let runs = self.tests.search.as_ref().map(|search| progress(search.passed, search.runs));
        let stop = button("Stop", "stop-tests", Some(self.on(|| Msg::Stop)));
        self.tests.is_busy().then(|| html! { <footer>{ stop }{ runs }</footer> })
    }

    pub(super) fn verdict(&self) -> Html {
        let Some((replay, step)) = self.failure() else { return html! { <>{ self.head() }{ self.activity() }</> } };
        html! { <>{ self.head() }<>{ self.demand() }{ self.tools.debugger(replay, step, &self.people, None) }</></> }
    }
}
