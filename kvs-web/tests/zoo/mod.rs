//! The zoo: the page on which a reader composes a store from parts, and tries it out.

mod by_hand;
mod conflicts;
mod examples;
mod guarantees;
mod lessons;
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
