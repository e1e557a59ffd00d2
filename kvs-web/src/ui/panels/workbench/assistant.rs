//! The worker for short tasks: checks, completions and pictures. A test has workers of its own, and never delays these.

use std::mem::discriminant;

use gloo_timers::callback::Timeout;
use kvs_lesson::work::{Job, JobReport};
use kvs_lesson::workbench::WorkerTask;
use yew::Callback;

use crate::model::work::WorkerJob;
use crate::ui::worker::Worker;

/// A worker that is silent for this long is terminated: a text has got past all other limits.
pub const SILENCE_MS: u32 = 30_000;
pub const TOO_SLOW: &str = "this code took too long, so it was stopped";

/// A worker that starts with its first task, and gets one at a time.
pub struct Assistant {
    worker: Option<Worker>,
    on_report: Callback<JobReport>,
    /// Refuses the present task if it takes too long. None while the worker has none.
    deadline: Option<Timeout>,
    /// The latest task of each kind. It replaces an earlier one, whose result would be stale.
    waiting: Vec<WorkerTask>,
}

impl Assistant {
    pub fn new(on_report: Callback<JobReport>) -> Self {
        Self { worker: None, on_report, deadline: None, waiting: Vec::new() }
    }

    pub fn ask(&mut self, task: WorkerTask) {
        self.waiting.retain(|earlier| discriminant(earlier) != discriminant(&task));
        self.waiting.push(task);
        if self.deadline.is_none() {
            self.next();
        }
    }

    /// Begins the next task. Must be called after each reply.
    pub fn next(&mut self) {
        self.deadline = None;
        let Some(job) = self.waiting.pop().map(Job::Workbench) else { return };
        let on_silence = self.on_report.clone();
        self.deadline = Some(Timeout::new(SILENCE_MS, move || on_silence.emit(JobReport::Refused(TOO_SLOW.into()))));
        if self.worker.as_ref().is_some_and(|worker| worker.send(&WorkerJob::Lesson(job.clone()))) {
            return;
        }
        let on_report = self.on_report.clone();
        match Worker::start_lesson(job, move |report| on_report.emit(report)) {
            Ok(worker) => self.worker = Some(worker),
            Err(error) => self.on_report.emit(error.into()),
        }
    }

    /// Terminates the worker. Returns whether it had a task.
    pub fn stop(&mut self) -> bool {
        std::mem::replace(self, Self::new(self.on_report.clone())).deadline.is_some()
    }
}
