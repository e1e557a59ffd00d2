//! Turns panics in a user's code into failures of a run.

pub(crate) use kvs_process::data::fail;
pub(crate) use kvs_process::store::guard::*;
