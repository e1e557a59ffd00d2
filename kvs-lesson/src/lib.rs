//! Teaches with the stores of the zoo: scenes, puzzles, holes and labs, their grading, and an author's checks.
//!
//! It uses no browser and no terminal. The page (`kvs-web`) and the command (`kvs-cli`) both show what it computes, and
//! give it a [`Library`](library::Library) of the stores and files that a scene may name.
//!
//! A *recording* is a run as a value, and a *schedule* is its text. A [`scene`] is a schedule with captions and a task.
//!
//! - [`reading`] is a reader's place in a scene. In a [`puzzle`], time stands still, and the reader makes the moves.
//! - The [`workbench`] tests the code that a reader types into a hole. The [`workshop`] has whole files, and a [`lab`]
//!   judges one of them by its own tests.
//! - [`work`] has the jobs that take long, and their reports. The page runs them in workers.
//! - [`author`] loads the files that a scene names, and checks that a reader can do all that the scene asks.
//! - [`share`] encodes runs and a reader's work for links.

// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

pub mod author;
pub mod lab;
mod lattice_store;
pub mod library;
pub mod playthrough;
pub mod puzzle;
pub mod scene;
pub mod share;
pub mod words;
pub mod work;
pub mod workbench;
pub mod workshop;
