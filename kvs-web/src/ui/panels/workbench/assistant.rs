//! The worker for short tasks: checks, completions and pictures. A test has workers of its own, and never delays these.

use std::mem::discriminant;

use yew::Callback;

use crate::model::work::{Job, Report};
use crate::model::workbench::Task;
use crate::ui::worker::Worker;

/// A worker that starts with its first task, and gets one at a time.
pub(super) struct Assistant {
    worker: Option<Worker>,
    on_report: Callback<Report>,
    is_busy: bool,
    /// The latest task of each kind. It replaces an earlier one, whose result would be stale.
    waiting: Vec<Task>,
}

impl Assistant {
    pub(super) fn new(on_report: Callback<Report>) -> Self {
        Self { worker: None, on_report, is_busy: false, waiting: Vec::new() }
    }

    pub(super) fn ask(&mut self, task: Task) {
        self.waiting.retain(|earlier| discriminant(earlier) != discriminant(&task));
        self.waiting.push(task);
        if !self.is_busy {
            self.next();
        }
    }

    /// Begins the next task. Must be called after each reply.
    pub(super) fn next(&mut self) {
        self.is_busy = !self.waiting.is_empty();
        let Some(job) = self.waiting.pop().map(Job::Workbench) else { return };
        if self.worker.as_ref().is_some_and(|worker| worker.send(&job)) {
            return;
        }
        let on_report = self.on_report.clone();
        match Worker::start(job, move |report| on_report.emit(report)) {
            Ok(worker) => self.worker = Some(worker),
            Err(why) => self.on_report.emit(Report::Refused(why)),
        }
    }

    /// Terminates the worker. Returns whether it had a task.
    pub(super) fn stop(&mut self) -> bool {
        std::mem::replace(self, Self::new(self.on_report.clone())).is_busy
    }
}
