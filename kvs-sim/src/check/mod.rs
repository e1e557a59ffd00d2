//! Checks whether a run keeps its guarantees.
//!
//! [`invariants`] check the internal state after every step. The other checks see only the history, which is what
//! clients were told; there is one file per question. Each has a [`Budget`](kvs_check::Budget). A check that runs out
//! of budget returns "undecided", never "holds".

mod anomaly;
pub mod explain;
mod history;
pub mod invariants;
mod isolation;
mod judge;
mod live;
mod mistake;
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

pub(crate) use anomaly::last_answer;
pub use anomaly::{Anomaly, AnomalyKind};
pub use invariants::is_stuck;
pub use isolation::judge_isolation;
pub(crate) use judge::can_judge;
pub use judge::{Judge, Judgment};
pub use live::LiveCheck;
pub(crate) use mistake::SPREADING;
use mistake::answered;
pub use mistake::{WrongRead, WrongReadKind};
pub use play::{play, play_lines, play_within};
pub use proof::Proof;
pub use reads::RECOVERY;
pub use replicas::{catching_up_time, have_caught_up, settling_time, states};
pub use run::CheckedRun;
pub use violation::{PANIC, Property, Violation};
