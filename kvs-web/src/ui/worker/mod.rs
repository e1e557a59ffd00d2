//! Web workers, which execute [long computations](crate::model::work). Each runs another instance of this program.
//!
//! The main thread controls a single worker through a [`Worker`], or spreads a search over a [`WorkerPool`]. Inside a
//! worker, [`serve()`] executes the jobs. Jobs and reports travel between the threads as `postcard` bytes.

mod handle;
mod pool;
mod serve;
pub mod spare;
pub mod time_limit;

pub use handle::Worker;
use js_sys::Uint8Array;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::TaskError;
pub use pool::WorkerPool;
use serde::Serialize;
use serde::de::DeserializeOwned;
pub use serve::serve;
use wasm_bindgen::JsValue;

use crate::model::work::WorkerReport;

/// The minimum time between two progress reports.
const REPORT_EVERY_MS: f64 = 100.0;

/// The reason why a job could not run in the background.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    /// The browser refused to create the worker, or to pass the program to it.
    #[error("this browser can't start a background worker")]
    Unsupported,
    /// The worker's script could not be loaded.
    #[error("the background worker didn't start")]
    LoadFailed,
    /// The worker threw an uncaught error, for example after a panic.
    #[error("the background worker has crashed")]
    Crashed,
    /// Posting the job to the worker failed.
    #[error("the background worker doesn't accept the task")]
    SendFailed,
    /// The worker could not decode the job.
    #[error("the background worker doesn't know this task")]
    InvalidJob,
    /// The main thread could not decode a report.
    #[error("the background worker sent an unknown message")]
    InvalidReport,
    /// A search could not be set up.
    #[error(transparent)]
    InvalidSearch(TaskError),
}

impl From<WorkerError> for WorkerReport {
    fn from(error: WorkerError) -> Self {
        Self::Refused(error.to_string())
    }
}

impl From<WorkerError> for JobReport {
    fn from(error: WorkerError) -> Self {
        Self::Refused(error.to_string())
    }
}

/// Encodes a job or a report for `postMessage`.
fn encode(message: &impl Serialize) -> Uint8Array {
    // Encoding plain data into memory does not fail.
    postcard::to_allocvec(message).unwrap_or_default().as_slice().into()
}

/// Decodes a job or a report. Returns `None` if its bytes are invalid.
fn decode<M: DeserializeOwned>(message: &JsValue) -> Option<M> {
    postcard::from_bytes(&Uint8Array::new(message).to_vec()).ok()
}
