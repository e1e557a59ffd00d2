//! The zoo's page: each type that it offers works, the story goes on in it, and it is judged by its own guarantees.

mod guarantees;
mod paths;
mod pictures;
mod swaps;
mod types;

/// The stores of the projects that this one grew out of.
const ORIGINAL_STORES: [&str; 9] = [
    "local",
    "replicated",
    "sharded",
    "sharded-replicated",
    "linearizable",
    "smr",
    "versioned",
    "primary-backup",
    "sharded-causal",
];
