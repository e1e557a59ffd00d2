//! Spreads a random search over a pool of workers.
//!
//! The [`Dispatcher`] lives on the main thread. Whenever a worker delivers the results of a batch of seeds, it gets the
//! next batch. The worker whose results complete the search gets one more job, which is to give the verdict.

use kvs_process::store::Catalog;
use kvs_search::search::{Driver, SeedResult};

use super::{Job, SearchJob};
use crate::workbench::{LabTest, Submission, TaskError};

/// The number of runs in a job. With fewer, workers would spend most of their time waiting for the main thread.
const BATCH_SIZE: u32 = 20;
/// The number of runs in a job for a reader's code, which is interpreted and therefore slower.
const INTERPRETED_BATCH_SIZE: u32 = 1;

/// Hands out the jobs of a search.
pub struct Dispatcher {
    search: SearchJob,
    /// The state of the search. `None` once the runs are done, and the state has been sent to a worker in a
    /// `Job::Conclude`.
    driver: Option<Driver>,
}

impl Dispatcher {
    /// Begins a search. Fails if its configuration can't be decoded, or if the store can't be checked for its goal.
    pub fn new(search: SearchJob, catalog: &Catalog) -> Result<Self, TaskError> {
        let driver = search.without_code(catalog)?.start().map_err(TaskError::untestable)?;
        Ok(Self {
            search,
            driver: Some(driver),
        })
    }

    /// Creates a dispatcher for the search that tests a reader's standalone file. `driver` comes from the worker that
    /// has [set the search up](crate::workbench::WorkerTask::BeginFileTest).
    pub fn for_file(code: Submission, lab: Option<LabTest>, driver: Driver) -> Self {
        Self {
            search: SearchJob {
                code: Some(code),
                lab,
                ..SearchJob::default()
            },
            driver: Some(driver),
        }
    }

    /// Records the results of a worker's last job, and returns its next job, or `None` if there is no work left for it.
    /// For a worker's first job, pass no results.
    pub fn next_job(&mut self, results: Vec<SeedResult>) -> Option<Job> {
        let driver = self.driver.as_mut()?;
        driver.record(results);
        if driver.is_over() {
            return Some(Job::Conclude(self.search.clone(), Box::new(self.driver.take()?)));
        }

        let size = if self.search.code.is_some() {
            INTERPRETED_BATCH_SIZE
        } else {
            BATCH_SIZE
        };
        Some(Job::Simulate(self.search.clone(), driver.next_batch(size)?))
    }

    /// Ends the search early. The verdict covers the runs that have already been handed out.
    pub fn stop(&mut self) {
        if let Some(driver) = &mut self.driver {
            driver.stop();
        }
    }

    /// Returns the number of runs that have passed. `None` once all runs have ended.
    pub fn passed(&self) -> Option<u32> {
        self.driver.as_ref().map(Driver::passed)
    }
}
