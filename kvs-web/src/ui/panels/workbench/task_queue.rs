//! A web worker with a queue of tasks, such as checking the code, completing a word, or drawing a picture.
//!
//! The reader can type or click faster than the worker replies, so the queue only keeps the latest task of each kind.
//! Each queue has its own worker, which is why a long test never delays the editor's checks.

use std::mem::discriminant;

use gloo_timers::callback::Timeout;
use kvs_lesson::work::{Job, JobReport};
use kvs_lesson::workbench::WorkerTask;
use yew::Callback;

use crate::model::work::WorkerJob;
use crate::ui::worker::{Worker, time_limit};

/// Runs tasks on a worker, one at a time. The worker is only started when the first task arrives.
pub struct TaskQueue {
    worker: Option<Worker>,
    on_report: Callback<JobReport>,
    /// Reports a refusal if the current task takes too long. `None` while the worker is idle.
    deadline: Option<Timeout>,
    waiting: Vec<WorkerTask>,
}

impl TaskQueue {
    pub fn new(on_report: Callback<JobReport>) -> Self {
        Self {
            worker: None,
            on_report,
            deadline: None,
            waiting: Vec::new(),
        }
    }

    pub fn is_busy(&self) -> bool {
        self.deadline.is_some()
    }

    /// Adds a task. A waiting task of the same kind is dropped, because its result would be out of date.
    pub fn push(&mut self, task: WorkerTask) {
        self.waiting
            .retain(|earlier| discriminant(earlier) != discriminant(&task));
        self.waiting.push(task);
        if !self.is_busy() {
            self.start_next();
        }
    }

    /// Starts the most recently added task, if any is waiting. The queue's owner must call this after each reply.
    pub fn start_next(&mut self) {
        self.deadline = None;
        let Some(job) = self.waiting.pop().map(Job::Workbench) else {
            return;
        };

        let on_report = self.on_report.clone();
        self.deadline = Some(Timeout::new(time_limit::current_ms(), move || {
            on_report.emit(JobReport::Refused(time_limit::extend().into()));
        }));

        let is_sent = self
            .worker
            .as_ref()
            .is_some_and(|worker| worker.send(&WorkerJob::Lesson(job.clone())));
        if !is_sent {
            self.start_worker(job);
        }
    }

    /// Terminates the worker, and drops all tasks. The next task starts a new worker.
    pub fn stop(&mut self) {
        *self = Self::new(self.on_report.clone());
    }

    fn start_worker(&mut self, job: Job) {
        let on_report = self.on_report.clone();
        match Worker::start_lesson(job, move |report| on_report.emit(report)) {
            Ok(worker) => self.worker = Some(worker),
            Err(error) => self.on_report.emit(error.into()),
        }
    }
}
