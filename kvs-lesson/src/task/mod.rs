//! Judges a reader's run by the author's solution to a task.
//!
//! A task's `goal` lines describe one moment, but its words describe a story: first the crash, and then the read. The
//! `Solution` supplies that story. It answers three questions about the reader's own run:
//!
//! - **Has she won?** `goals` adds to each goal what the solution implies, such as that a read follows the faults.
//! - **Are the author's words true of her win?** `result` compares her moves with the solution's.
//! - **What should she do next?** `advice` looks for steps of the solution that still win from where she is.
//!
//! The last two play `trial`s, which are copies of a run. `moves` classifies and compares single inputs.

mod advice;
mod goals;
mod moves;
mod result;
mod solution;
mod trial;
mod view;

pub(crate) use self::advice::Advice;
pub(crate) use self::goals::Unmet;
pub(crate) use self::moves::{Fault, takes_step};
pub use self::moves::{Progress, has_effect, instruction};
pub(crate) use self::result::{DoneText, done_text};
pub(crate) use self::solution::{Solution, SolutionBuilder, Step, find_button, fixed_speed};
pub(crate) use self::trial::{Trial, TrialBudget};
pub use self::view::GoalChecker;
