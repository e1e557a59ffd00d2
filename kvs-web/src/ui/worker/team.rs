use std::cell::RefCell;
use std::rc::Rc;

use super::Worker;
use crate::model::work::team::Merger;
use crate::model::work::{Job, Report, Search};

/// The maximum number of workers. Each needs some 50 MB.
const WORKERS_MAX: f64 = 8.0;

/// Workers that share a search. They are terminated when this is dropped.
pub struct Team {
    _workers: Rc<RefCell<Vec<Option<Worker>>>>,
    since_ms: f64,
}

impl Team {
    /// Starts a worker for each processor core but one, which the page needs. Passes their merged reports to `report`.
    pub fn search(order: &Search, report: impl Fn(Report) + 'static) -> Result<Self, String> {
        let cores = web_sys::window().map_or(1.0, |window| window.navigator().hardware_concurrency());
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is between 1 and 8")]
        let parts: Vec<Search> = order.parts((cores - 1.0).clamp(1.0, WORKERS_MAX) as u32).collect();
        let merger = Rc::new(RefCell::new(Merger::new(parts.len())));
        let workers = Rc::<RefCell<Vec<Option<Worker>>>>::default();
        let report = Rc::new(report);
        for (number, part) in parts.into_iter().enumerate() {
            let (merger, report, team) = (merger.clone(), report.clone(), Rc::downgrade(&workers));
            let worker = Worker::start(Job::Search(part), move |said| {
                let merged = merger.borrow_mut().merge(number, said);
                let (chosen, team) = (merger.borrow().chosen(), team.upgrade());
                if let Some((chosen, team)) = chosen.zip(team) {
                    let mut team = team.borrow_mut();
                    let others = team.iter_mut().enumerate().filter(|(other, _)| *other != chosen);
                    others.for_each(|(_, other)| *other = None);
                }
                if let Some(merged) = merged {
                    report(merged);
                }
            })?;
            workers.borrow_mut().push(Some(worker));
        }
        Ok(Self { _workers: workers, since_ms: crate::ui::frame::elapsed_ms() })
    }

    /// When the workers were started, in milliseconds since the page was loaded.
    pub fn since_ms(&self) -> f64 {
        self.since_ms
    }
}
