//! Keeps one worker ready for the next test of a reader's code.
//!
//! A test gets a worker of its own, because only terminating that can cancel it. A new worker must first build the
//! library and check the store's source, which takes a third of a usual test. So that is done while the reader types.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use kvs_lesson::work::{Job, JobReport};
use kvs_lesson::workbench::{TaskReply, WorkerTask};

use super::{Worker, WorkerError};

thread_local! {
    /// There is only one for the page, however many exercises it has.
    static SPARE: RefCell<Option<Spare>> = const { RefCell::new(None) };
}

struct Spare {
    worker: Worker,
    /// Whether it has finished its preparation.
    is_idle: Rc<Cell<bool>>,
}

/// Starts a spare worker, unless there is one. It prepares itself with the check that `task` returns.
pub fn prepare(task: impl FnOnce() -> WorkerTask) {
    if SPARE.with_borrow(Option::is_some) {
        return;
    }
    let is_idle = Rc::new(Cell::new(false));
    let on_report = {
        let is_idle = is_idle.clone();
        move |report| is_idle.set(matches!(report, JobReport::Workbench(TaskReply::Checked(..))))
    };
    // If no worker can start, the test will say so.
    if let Ok(worker) = Worker::start_lesson(Job::Workbench(task()), on_report) {
        SPARE.set(Some(Spare { worker, is_idle }));
    }
}

/// Like [`Worker::start_lesson`], but takes the spare worker if that is ready.
pub fn start(job: Job, on_report: impl Fn(JobReport) + 'static) -> Result<Worker, WorkerError> {
    match SPARE.take() {
        Some(Spare { worker, is_idle }) if is_idle.get() => worker.take_over(job, on_report),
        _ => Worker::start_lesson(job, on_report),
    }
}
