//! Interprets the Rust source code of a store, so that a reader of the book can change it without a compiler.
//!
//! [`editable`] attaches a [`Listing`], the source code, to a compiled store. The store runs its compiled code until a
//! [`Program`] is installed; from then on, its servers interpret that program. The servers can compare each step with
//! the same step of a reference program, and keep a [`StepRecord`].
//!
//! [`load`] builds a store from a source file that has no compiled version, and [`Lattice`] runs a mergeable data type
//! without any server.
//!
//! The interpreter covers a subset of Rust, described on the book's page "The Rust that you can type". **A program that
//! rustc accepts either means the same here, or is refused.** The converse doesn't hold: the type checker finds the
//! common mistakes with moves, but it is not a borrow checker.
//!
//! ```text
//! text ─ syntax ─▶ syntax tree ─ check ─▶ program ─ machine ─▶ values ─ layout ─▶ bytes ─▶ the compiled types
//! ```
//!
//! - `check` resolves names and infers types. Types matter at run time: they decide when a sum overflows, and what
//!   `collect`, `default` and `cx.load` return.
//! - Values are copied on write. A `&T` is a copy of the value, because nothing can change while it is borrowed. A
//!   `&mut T` is the address of a variable, or of a part of a variable.
//! - The folder `library` implements the supported parts of `std` and `kvs-zoo`. It is written in the subset of Rust
//!   that this crate interprets.
//! - `file_tests` runs the `#[test]` functions of a file.
//! - `assist` computes the editor's completions, and adds suggested fixes to error messages.
//! - `store` converts states and messages into the compiled types, in order to reuse the compiled code for statuses,
//!   labels and invariants. If there is no compiled version, `store::file` interprets that code, too.
//! - `trace` picks the values to show beside each line of a step, and `view` formats them.
//!
//! To let a reader's code call another method, add it to `library`, with a case in `src/tests`. The methods of `hunt`,
//! `Cluster` and `Servers` are in `library/file.rs`.

#![no_std]

#[macro_use]
extern crate alloc;
#[cfg(test)]
extern crate std;

mod assist;
mod builtin;
mod check;
mod error;
mod file_tests;
mod fuel;
mod integer;
mod lattice;
mod layout;
mod machine;
mod operator;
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
    Aspect, DIFFERENCE, Difference, ERROR, Listing, PANIC, Program, StepId, StepRecord, complete, editable,
    has_differed, last_step, listing, load,
};
pub use suggestion::{Completion, CompletionKind};
pub use switches::without_switches;
pub use trace::{InlineValue, InlineValueKind, LineValues};
