//! Spreads a search over several workers. The one that delivers the last result also gives the verdict.

use kvs_process::store::Catalog;
use kvs_sim::search::{Driver, SeedResult};

use super::{Job, SearchJob};
use crate::workbench::{LabTest, Submission};

/// The number of runs of a job. With fewer, workers would mostly wait for the page.
const BATCH_SIZE: u32 = 20;
/// The same for a reader's code, which is slower.
const INTERPRETED_BATCH_SIZE: u32 = 1;

/// Hands out the jobs of a search.
pub struct Dispatcher {
    order: SearchJob,
    /// None once a worker has got it for the verdict.
    driver: Option<Driver>,
}

impl Dispatcher {
    /// Begins a search. The error says why it makes no sense.
    pub fn new(order: SearchJob, catalog: &Catalog) -> Result<Self, String> {
        Ok(Self { driver: Some(order.without_code(catalog)?.start()?), order })
    }

    /// Takes over the search of a whole file, which a worker has [begun](crate::workbench::Task::Begin).
    pub fn of_file(code: Submission, lab: Option<LabTest>, driver: Driver) -> Self {
        Self { order: SearchJob { code: Some(code), lab, ..SearchJob::default() }, driver: Some(driver) }
    }

    /// Takes the results of a worker's last job, none at first, and returns its next one. None if it has no more.
    pub fn next_job(&mut self, results: Vec<SeedResult>) -> Option<Job> {
        let driver = self.driver.as_mut()?;
        driver.record(results);
        if driver.is_over() {
            return Some(Job::Conclude(self.order.clone(), Box::new(self.driver.take()?)));
        }
        let size = if self.order.code.is_some() { INTERPRETED_BATCH_SIZE } else { BATCH_SIZE };
        Some(Job::Simulate(self.order.clone(), driver.next_batch(size)?))
    }

    /// Hands out no more runs. The verdict is about those that the workers have got.
    pub fn stop(&mut self) {
        if let Some(driver) = &mut self.driver {
            driver.stop();
        }
    }

    /// Returns the number of runs that have passed. None once all runs have ended.
    pub fn passed(&self) -> Option<u32> {
        self.driver.as_ref().map(Driver::passed)
    }
}
