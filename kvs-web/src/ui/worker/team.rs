use std::cell::{Cell, RefCell};
use std::rc::Rc;

use kvs_lesson::work::{Dispatcher, JobReport, SearchJob};
use yew::Callback;

use super::Worker;
use super::serve::REPORT_EVERY_MS;
use crate::model::work::WorkerJob;
use crate::ui::frame::elapsed_ms;
use crate::ui::library;

/// The maximum number of workers. Each needs some 50 MB.
const WORKERS_MAX: f64 = 8.0;

/// Workers that share a search. They are terminated when this is dropped.
pub struct WorkerPool {
    _workers: Rc<RefCell<Vec<Worker>>>,
    dispatcher: Rc<RefCell<Dispatcher>>,
    since_ms: f64,
}

impl WorkerPool {
    /// Starts a worker for each processor core but one, which the page needs, and at least two. Passes their
    /// joint progress to `report`.
    pub fn search(order: &SearchJob, report: impl Fn(JobReport) + 'static) -> Result<Self, String> {
        Self::start(Dispatcher::new(order.clone(), library().catalog())?, report.into())
    }

    /// Does the same for a search that has begun.
    pub fn start(dispatcher: Dispatcher, report: Callback<JobReport>) -> Result<Self, String> {
        let cores = web_sys::window().map_or(1.0, |window| window.navigator().hardware_concurrency());
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is between 2 and 8")]
        let count = (cores - 1.0).clamp(2.0, WORKERS_MAX) as usize;
        let dispatcher = Rc::new(RefCell::new(dispatcher));
        let workers = Rc::<RefCell<Vec<Worker>>>::default();
        let (report, told_ms) = (move |said| report.emit(said), Rc::new(Cell::new(0.0)));
        for number in 0..count {
            let Some(first) = dispatcher.borrow_mut().next_job(Vec::new()) else { break };
            let (dispatcher, team) = (dispatcher.clone(), Rc::downgrade(&workers));
            let (report, told_ms) = (report.clone(), told_ms.clone());
            let worker = Worker::start_lesson(first, move |said| {
                let JobReport::Simulated(results) = said else { return report(said) };
                let next = dispatcher.borrow_mut().next_job(results);
                if next
                    .zip(team.upgrade())
                    .is_some_and(|(job, team)| !team.borrow()[number].send(&WorkerJob::Lesson(job)))
                {
                    return report(JobReport::Refused("the background worker doesn't accept the task".into()));
                }
                let passed = dispatcher.borrow().passed();
                if let Some(passed) = passed.filter(|_| elapsed_ms() - told_ms.get() >= REPORT_EVERY_MS) {
                    told_ms.set(elapsed_ms());
                    report(JobReport::Searching(passed));
                }
            })?;
            workers.borrow_mut().push(worker);
        }
        Ok(Self { _workers: workers, dispatcher, since_ms: elapsed_ms() })
    }

    /// Ends the search early. The workers finish their runs, and then report the verdict on all runs so far.
    pub fn stop(&self) {
        self.dispatcher.borrow_mut().stop();
    }

    /// When the workers were started, in milliseconds since the page was loaded.
    pub fn since_ms(&self) -> f64 {
        self.since_ms
    }
}
