//! Checks whether a run keeps its guarantees.
//!
//! There are three kinds of checks:
//!
//! - [`invariants`] inspect the internal state of the servers after every step.
//! - A [`Judge`] gives a verdict on each guarantee. For most guarantees, it passes the history of the clients' calls
//!   and replies to [`kvs_check`]. For convergence and durability, it also looks at the data on the servers.
//! - A [`LiveCheck`] finds fewer problems than a judge, but is fast enough to keep up with a run that is being played.
//!
//! A [`Violation`] means that a run has broken a property that it was required to keep. An [`Anomaly`] is anything that
//! a single, durable copy of the data would not have done, even if the store is allowed to do it.
//!
//! The expensive checks take a [`Budget`](kvs_check::Budget). A check that runs out of budget returns "undecided",
//! never "holds".

mod anomaly;
mod faults;
mod history;
pub mod invariants;
mod isolation;
mod judge;
mod live;
pub(crate) mod observed;
mod play;
mod proof;
mod reads;
mod replicas;
mod replies;
mod run;
mod sessions;
mod translation;
mod violation;

pub use anomaly::last_answer;
pub use anomaly::{Anomaly, AnomalyKind};
pub use faults::is_stuck;
pub use isolation::{IsolationFailure, judge_isolation, weakest_broken_level};
pub use judge::{Judge, Judgment, implied_durability};
pub use judge::{can_judge, has_nothing_to_check};
pub use live::LiveCheck;
pub use play::{play, play_lines, play_within};
pub use proof::Proof;
pub use reads::RECOVERY_TIME;
pub use replicas::all_lost_writes;
pub use replicas::{
    catching_up_time, convergence, count_distinct_states, has_copy, have_caught_up, is_write_lost, replica_groups,
    settling_time,
};
pub use replies::SPREADING_TIME;
pub use replies::{WrongRead, WrongReadKind};
pub use run::{CheckedRun, is_refused, successful_reply};
pub use violation::{PANIC, Property, Violation};
