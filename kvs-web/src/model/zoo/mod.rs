//! The zoo, where the reader composes a running store by choosing the parts of `KVSServer<V, Storage, Router>`.
//!
//! - [`parts`] has the menu for each part, and `program` writes the chosen store as Rust.
//! - [`opening`] has the run with which a store opens, and [`translate`] carries a run over to another store.
//! - [`guarantees`] lists what a store gives and lacks.
//! - `resharding` says what a new shard map changes.

pub mod guarantees;
pub mod opening;
pub mod parts;
mod program;
pub(crate) mod resharding;
pub mod translate;

/// The five stores of the original KVS Zoo, after which this project is named. Each makes up for a weakness of those
/// before it.
pub const PRESETS: [&str; 5] = ["local", "replicated", "sharded", "sharded-replicated", "linearizable"];

/// Returns the preset that comes after this store, if there is one.
pub fn next_preset(store: &str) -> Option<&'static str> {
    PRESETS.into_iter().skip_while(|preset| *preset != store).nth(1)
}
