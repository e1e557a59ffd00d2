//! The logic behind the book's interactive parts: scenes, puzzles, coding exercises and labs.
//!
//! This crate depends on neither a browser nor a terminal. The playground (`kvs-web`) and the command line (`kvs-cli`)
//! display what it computes, and give it a [`Library`](library::Library) of the stores and files that scenes can use.
//!
//! A *recording* holds everything needed to replay a simulated run, and a *schedule* describes a run as text. A
//! [`scene`] is a schedule with captions, questions or a task.
//!
//! - A [`playthrough`] tracks a reader's progress through a scene, and [`task`] judges her run by the author's.
//! - In a [`puzzle`], time stands still, and the reader tries to break a store one move at a time.
//! - The [`workbench`] tests the code that a reader types into a *hole*, a gap in a store's source code.
//! - In the [`workshop`], the reader edits whole files. A [`lab`] grades such a file with a suite of tests.
//! - [`work`] defines the long-running jobs that the playground hands to web workers.
//! - [`author`] loads the files that a scene refers to, and checks that a reader can do everything the scene asks.
//! - [`attributes`] checks the names in a `<kvs-zoo>` tag.
//! - A [`poster`] stands in for a scene while the simulator loads, in print, and without scripts.
//! - [`share`] encodes runs and a reader's work for links.

pub mod attributes;
pub mod author;
pub mod emphasis;
pub mod lab;
mod lattice_history;
mod lattice_store;
pub mod library;
pub mod playthrough;
pub mod poster;
mod prompt;
pub mod puzzle;
pub mod scene;
pub mod scene_words;
pub mod sentences;
pub mod share;
pub mod task;
pub mod words;
pub mod work;
pub mod workbench;
pub mod workshop;
