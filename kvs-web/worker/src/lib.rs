//! The program of background workers, which has all that takes long: random search, the survey, and reading histories.
//! The page starts without it.

#![cfg(feature = "ui")]

pub mod judge;
mod serve;

use kvs_core::zoo::Store;

/// Starts a worker with the same list of stores as `kvs_page::start`.
pub fn start(stores: Vec<Store>) {
    kvs_web::ui::prepare(stores);
    serve::serve();
}
