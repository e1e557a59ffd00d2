//! Runs the Rust of a store's listing as text, so that a reader can change it without a compiler.
//!
//! [`editable`] gives a store a [`Listing`]. It stays compiled until a [`Program`] is installed. From then on, its
//! servers interpret that text. They can compare each step with that of another text, and keep a [`StepRecord`].
//! [`load`] makes such a store of a file by itself. A value that merges needs no server of its own:
//! a [`Lattice`] runs its text.
//!
//! This is no general Rust: the book's page "The Rust that you can type" says what it covers. **A program that rustc
//! accepts means the same here, or is refused.** The converse doesn't hold: the checker finds the common mistakes with
//! moves, but it is no borrow checker.
//!
//! ```text
//! text ─ syntax ─▶ syntax tree ─ check ─▶ program ─ machine ─▶ values ─ layout ─▶ bytes ─▶ the compiled types
//! ```
//!
//! - `check` resolves names, and infers types. Running needs them: they decide where a sum overflows, and what
//!   `collect`, `default` and `cx.load` return.
//! - Values are copied on write. A `&T` is a copy of the value, because nothing can change while it is borrowed. A
//!   `&mut T` is the address of a variable, or of a part of one.
//! - The folder `library` has the covered parts of `std` and of `kvs-zoo`, in the Rust that this crate interprets.
//! - `file_tests` runs the `#[test]` functions of a whole file.
//! - `assist` has the editor's completions, and finds the fix that an error names.
//! - `store` converts states and messages into the compiled types. So statuses, labels and invariants exist once.
//!   For a file without such types, `store::file` interprets those, too.
//! - `trace` picks the values to show beside each line of a step, and `view` writes them.

#![no_std]
// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

#[macro_use]
extern crate alloc;
#[cfg(test)]
extern crate std;

mod assist;
mod check;
mod error;
mod file_tests;
mod integer;
mod lattice;
mod layout;
mod machine;
mod program;
mod store;
mod suggestion;
mod switches;
mod syntax;
#[cfg(test)]
mod tests;
mod trace;
mod value;
mod view;

pub use error::Error;
pub use lattice::{Lattice, LatticeListing, LatticeOp, LatticeValue};
pub use store::{
    DIFFERENCE, Difference, ERROR, Listing, PANIC, Program, StepId, StepRecord, complete, editable, has_differed,
    last_step, listing, load,
};
pub use suggestion::{Completion, CompletionKind};
pub use switches::without_switches;
pub use trace::{InlineValue, InlineValueKind, LineValues};
