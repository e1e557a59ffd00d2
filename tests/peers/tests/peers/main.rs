//! Checks that other implementations give the same results as ours.

mod explored;
mod lattices;
mod linearizability;
mod model_checked;
mod models;
mod transactions;
