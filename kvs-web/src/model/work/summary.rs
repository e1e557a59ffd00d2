//! The few words that say whether a run keeps its guarantees, and how far that has been checked.

use kvs_lesson::words::sentence;
use kvs_player::Player;
use kvs_process::store::Guarantee;
use kvs_sim::check::AnomalyKind;

use super::{CheckResults, Verdicts};
use crate::model::zoo::guarantees::{availability, given};

/// The verdict on a run, as a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Summary {
    /// There is no result for the run yet.
    Checking,
    /// The store has broken a guarantee that it claims.
    Broken(String),
    /// The guarantees are neither broken nor known to hold: they are void, undecided, or checked only in part. Or
    /// they hold, and a write is lost all the same.
    Neutral(String),
    /// The whole run has been checked, and keeps the store's guarantees.
    Holds(&'static str),
}

impl Summary {
    /// Sums up the latest verdicts, which may be for an earlier moment of the player's run, or for another run.
    pub fn new(verdicts: Option<&Verdicts>, player: &Player) -> Self {
        let Some(verdicts) = verdicts.filter(|verdicts| verdicts.applies_to(player)) else {
            return Self::Checking;
        };
        let results = &verdicts.results;

        if let Some(breach) = describe_breach(results, player) {
            Self::Broken(sentence(&breach))
        } else if let Some(limit) = results.limit {
            Self::Neutral(format!("Checked only up to {} s.", limit.seconds))
        } else if let Some(voided) = describe_voided(results, player) {
            Self::Neutral(sentence(&voided))
        } else if player.tells_of_loss() {
            Self::Neutral("A confirmed write is lost.".into())
        } else if player.latest_anomaly().is_some_and(|anomaly| anomaly.at > verdicts.at) {
            Self::Checking
        } else if is_linearizable(results) {
            Self::Holds("Linearizable so far.")
        } else if player.config().claims().is_empty() {
            Self::Neutral("This store guarantees nothing.".into())
        } else if has_undecided_claim(results) {
            Self::Neutral("Some guarantees are undecided.".into())
        } else if player.latest_anomaly().is_some() {
            Self::Holds("Only its weaker guarantees hold.")
        } else {
            Self::Holds("Guarantees hold so far.")
        }
    }
}

fn has_undecided_claim(results: &CheckResults) -> bool {
    let mut claims = results.guarantees.iter().filter(|result| result.is_claimed);
    claims.any(|claim| claim.is_out_of_budget)
}

fn is_linearizable(results: &CheckResults) -> bool {
    results
        .get(Guarantee::Linearizability)
        .is_some_and(|result| result.is_claimed && result.holds == Some(true))
}

/// If a fault that the store doesn't tolerate has voided guarantees, names the fault and says how many are affected.
fn describe_voided(results: &CheckResults, player: &Player) -> Option<String> {
    let claims = given(player.config());
    let faults: Vec<_> = claims
        .iter()
        .filter_map(|claim| results.get(claim.guarantee)?.ended_by.first())
        .collect();
    // The overview panel also lists availability as a guarantee, although it isn't in `claims`. No fault voids
    // availability, so a store that offers it never loses all of its guarantees.
    let has_remaining = faults.len() < claims.len() || availability(player.config()).is_some();
    let which = if has_remaining {
        "some of its guarantees"
    } else if faults.len() == 1 {
        "its only guarantee"
    } else {
        "all its guarantees"
    };
    Some(format!("{} voided {which}", faults.first()?))
}

/// Summarizes which guarantees are broken, if any. A lost write takes priority, since it matters most to clients.
fn describe_breach(results: &CheckResults, player: &Player) -> Option<String> {
    let breaches = results.guarantees.iter().filter(|result| result.is_breach()).count();
    match (player.anomaly().map(|anomaly| anomaly.kind), breaches) {
        (Some(AnomalyKind::LostWrite), _) => Some("a confirmed write is lost".into()),
        (None, 0) => None,
        (Some(_), 0) => Some("a client got a wrong answer".into()),
        (_, 1) => Some("a guarantee is broken".into()),
        (_, count) => Some(format!("{count} guarantees are broken")),
    }
}
