//! What the doors ask of a user's types, and how these are encoded.

pub use kvs_core::data::{Data, Random};
pub(crate) use kvs_core::data::{decode, encode, to_bytes};

/// The seed of all randomness in a run. Equal seeds give equal runs, on every platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seed(pub u64);
