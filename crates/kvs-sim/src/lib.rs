//! Runs the stores of `kvs-core` in a simulated world with faults, and checks whether a run keeps their guarantees.
//!
//! A [`world::World`] holds nodes, links, disks and a clock, and processes one event at a time:
//!
//! ```
//! use kvs_process::time::Time;
//! use kvs_core::catalog;
//! use kvs_sim::{Recording, Sim};
//!
//! // A run is a value: a configuration, a seed, and the user's inputs with their times.
//! let store = catalog::built_in().get("replicated");
//! let recording = Recording::new(store.config(), 42);
//! let mut sim = Sim::new(&recording.config, recording.seed, &mut ());
//! while sim.world().now() < Time::from_us(1_000_000) && sim.step(&mut ()) {}
//! ```
//!
//! **A run is a function of its recording.** Equal recordings give equal runs, natively and in WebAssembly. Replay,
//! stepping back, share links, tests and scenes all rely on this.
//!
//! A [`Sim`] is a world of server and client nodes, together with the user's rules for messages. A [`Recording`] has
//! all that is needed to repeat a run: the configuration, the seed, and the inputs with their moments. A [`Replay`]
//! follows a recording, and a [`Runner`] also keeps its [`History`]. A [`Trace`] has all events. [`first_difference`]
//! compares two traces.
//!
//! The modules build on these types:
//!
//! - [`schedule`] parses, prints and plays runs that are written as text.
//! - [`check`] tests a run against the store's guarantees.
//! - [`edit`] modifies a run while keeping the meaning of its inputs.
//! - [`export`] writes a run's history for other checkers.
//!
//! The crate `kvs-explain` says what has happened in a run and why, and `kvs-search` looks for a run that fails.

#![no_std]

#[macro_use]
extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod check;
mod difference;
pub mod edit;
pub mod export;
mod faults;
mod history;
mod input;
mod manual;
mod recording;
mod runner;
pub mod schedule;
mod sim;
mod trace;
pub mod words;
mod work;
pub mod world;

pub use difference::{Divergence, first_difference};
pub use history::{History, HistoryEvent, Operation, OperationEnd, RecentHistory};
pub use input::{CLOCK_SPEEDS, Fate, Input, Links, Pattern, Refusal, SLOWDOWN_MAX};
pub use manual::{AutoDelivery, ManualNetwork, StepCheck, waiting};
pub use recording::{Recording, Replay};
pub use runner::Runner;
pub use sim::{Sim, TICK, Timeout, WAIT_MAX, WaitingMessage};
pub use trace::{Trace, TraceEntry, TraceEvent, TraceHash};
pub use work::{WorkMeter, judging_events};
