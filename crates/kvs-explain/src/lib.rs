//! Says what has happened in a run of `kvs-sim`, and why.

#![no_std]

#[macro_use]
extern crate alloc;

pub mod anomaly;
pub mod consequence;
mod events;
pub mod fault;
mod narrator;
pub mod path;
pub mod rounds;
pub mod story;

pub use events::contents;
pub use narrator::conclusion::Conclusion;
pub use narrator::describe;
pub use narrator::inputs::describe_pattern;
