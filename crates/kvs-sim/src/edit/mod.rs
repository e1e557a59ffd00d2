//! Edits a recorded run without scrambling the inputs that follow the edit.
//!
//! A recording refers to messages by ID, and gives each input an exact moment. If anything earlier in the run changes,
//! those IDs belong to different messages, and an input may come before a reply that it used to follow.
//!
//! So a run is first transcribed into a *script*: a list of steps, one for each input. A step identifies a message by
//! its link and content, and can wait for earlier replies. The script is then edited, and played in a new run.
//!
//! - The `step` module defines the steps. `rerun` transcribes and plays one step at a time, and `script` does the same
//!   for a whole run.
//! - [`PacedScript`] is a script that also adapts to elections that turn out differently.
//! - [`with_options`] repeats a run with changed options, and `renumber` translates node IDs between clusters.
//! - `traffic` turns random traffic into individual calls, which can then be removed one by one.
//!
//! The main users are the shrinking of counterexamples, and the experiments that find the cause of an anomaly.

mod options;
mod paced;
mod renumber;
mod rerun;
mod script;
mod step;
mod traffic;

pub use self::options::with_options;
pub use self::paced::PacedScript;
pub use self::paced::{PacedCue, PacedStep, play_paced_steps, transcribe_paced_steps};
pub use self::renumber::renumbered;
pub use self::rerun::Rerun;
pub use self::script::{count_events, play_script, transcribe_run};
pub use self::step::{OperationRef, ScriptStep, is_open_traffic};
pub use self::traffic::without_traffic;
