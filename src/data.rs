//! The [`Data`] bound on a user's types, and the randomness of a run.

pub use kvs_process::data::Data;
pub(crate) use kvs_process::data::{decode, to_bytes};
pub use kvs_process::random::Random;

/// The seed of all randomness in a run. Equal seeds give equal runs, on every platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seed(pub u64);
