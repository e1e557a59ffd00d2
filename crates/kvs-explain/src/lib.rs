//! Says what has happened in a run of `kvs-sim`, and why.
//!
//! `events` records a replay, [`lesson`] finds the facts about the end of an action,
//! and `narrator` has the sentences. So to find the source of a sentence, begin with the kind of text that it is in:
//!
//! | text | module |
//! |---|---|
//! | the caption of a round, or of a move by hand | [`rounds`] |
//! | the [`Narration`] after the last round | `narrator/lesson`, from the facts in [`lesson`] |
//! | the numbered steps of a failing run | [`story`] |
//! | the broken guarantee, and what prevents it | [`anomaly`] |
//! | a line of the event log | [`describe`] |

#![no_std]

#[macro_use]
extern crate alloc;

pub mod anomaly;
mod events;
pub mod lesson;
mod narrator;
pub mod rounds;
pub mod story;

pub use events::{Absence, Obstacle, Shortfall, When, contents};
pub use narrator::{InsightWeight, Narration, Topic, describe, describe_pattern};
