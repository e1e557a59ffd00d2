//! Spreads a search for a failing run over several workers.
//!
//! A [`Dispatcher`] on the main thread divides the search into jobs. Whenever a worker returns the results of its job,
//! the pool passes them to the dispatcher, and sends that worker the next job.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use kvs_lesson::work::{Dispatcher, JobReport, SearchJob};
use yew::Callback;

use super::{REPORT_EVERY_MS, Worker, WorkerError};
use crate::model::work::WorkerJob;
use crate::ui::frame::elapsed_ms;
use crate::ui::library;

const WORKERS_MIN: f64 = 2.0;
/// The maximum number of workers. Each needs some 50 MB.
const WORKERS_MAX: f64 = 8.0;

/// Workers that share a search. They are terminated when this is dropped.
pub struct WorkerPool {
    _workers: Rc<RefCell<Vec<Worker>>>,
    search: Rc<SharedSearch>,
    started_ms: f64,
}

impl WorkerPool {
    /// Starts a search. `on_report` gets the combined progress of all workers, and the result.
    pub fn search(job: &SearchJob, on_report: impl Fn(JobReport) + 'static) -> Result<Self, WorkerError> {
        let dispatcher = Dispatcher::new(job.clone(), library().catalog()).map_err(WorkerError::InvalidSearch)?;
        Self::start(dispatcher, on_report.into())
    }

    /// Like [`search`](Self::search), with a dispatcher that the caller has set up.
    pub fn start(dispatcher: Dispatcher, on_report: Callback<JobReport>) -> Result<Self, WorkerError> {
        let workers = Rc::new(RefCell::new(Vec::new()));
        let search = Rc::new(SharedSearch {
            dispatcher: RefCell::new(dispatcher),
            workers: Rc::downgrade(&workers),
            on_report,
            last_progress_ms: Cell::new(0.0),
        });

        for index in 0..worker_count() {
            // `next_job` takes the results of the worker's previous job, and a new worker has none.
            let Some(job) = search.dispatcher.borrow_mut().next_job(Vec::new()) else {
                break;
            };
            let search = search.clone();
            let worker = Worker::start_lesson(job, move |report| search.handle_report(index, report))?;
            workers.borrow_mut().push(worker);
        }
        Ok(Self {
            _workers: workers,
            search,
            started_ms: elapsed_ms(),
        })
    }

    /// Ends the search early. The workers finish their runs, and then report the verdict on all runs so far.
    pub fn stop(&self) {
        self.search.dispatcher.borrow_mut().stop();
    }

    /// When the workers were started, in milliseconds since the page was loaded.
    pub fn started_ms(&self) -> f64 {
        self.started_ms
    }
}

/// The state that the callbacks of all workers share.
struct SharedSearch {
    dispatcher: RefCell<Dispatcher>,
    /// Weak, to avoid a reference cycle: each worker's callback owns this struct.
    workers: Weak<RefCell<Vec<Worker>>>,
    on_report: Callback<JobReport>,
    /// When progress was last reported.
    last_progress_ms: Cell<f64>,
}

impl SharedSearch {
    fn handle_report(&self, worker_index: usize, report: JobReport) {
        let JobReport::Simulated(results) = report else {
            self.on_report.emit(report);
            return;
        };

        let next_job = self.dispatcher.borrow_mut().next_job(results);
        if let Some(job) = next_job
            && let Some(workers) = self.workers.upgrade()
        {
            let is_sent = workers.borrow()[worker_index].send(&WorkerJob::Lesson(job));
            if !is_sent {
                self.on_report.emit(WorkerError::SendFailed.into());
                return;
            }
        }
        self.report_progress();
    }

    fn report_progress(&self) {
        let Some(passed) = self.dispatcher.borrow().passed() else {
            return;
        };
        let now_ms = elapsed_ms();
        if now_ms - self.last_progress_ms.get() >= REPORT_EVERY_MS {
            self.last_progress_ms.set(now_ms);
            self.on_report.emit(JobReport::Searching(passed));
        }
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clamped to a small positive range"
)]
fn worker_count() -> usize {
    let cores = web_sys::window().map_or(1.0, |window| window.navigator().hardware_concurrency());
    // Leave one core to the main thread.
    (cores - 1.0).clamp(WORKERS_MIN, WORKERS_MAX) as usize
}
