//! Compares the guarantees of two configurations, to show what a change of options gains or loses.

use alloc::vec::Vec;
use core::fmt;

use super::{Claim, ClusterConfig, Fault, Guarantee};
use crate::data::SortedSet;

/// A difference between the guarantees of two configurations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimChange {
    /// The guarantee is new.
    Gained(Guarantee),
    /// The guarantee is gone.
    Lost(Guarantee),
    /// The guarantee no longer survives this fault.
    Endangered(Guarantee, Fault),
    /// The guarantee now survives this fault.
    Secured(Guarantee, Fault),
}

impl ClaimChange {
    /// Whether the change is an improvement.
    pub fn is_gain(&self) -> bool {
        matches!(self, Self::Gained(_) | Self::Secured(..))
    }
}

impl fmt::Display for ClaimChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Gained(guarantee) => write!(f, "now guaranteed: {}", guarantee.title()),
            Self::Lost(guarantee) => write!(f, "no longer guaranteed: {}", guarantee.title()),
            Self::Endangered(guarantee, fault) => write!(f, "{}: no longer survives {fault}", guarantee.title()),
            Self::Secured(guarantee, fault) => write!(f, "{}: now survives {fault}", guarantee.title()),
        }
    }
}

impl ClusterConfig {
    /// Returns how the guarantees change if this configuration is replaced by `other`. Omits guarantees that a stronger
    /// guarantee implies.
    pub fn claim_changes(&self, other: &Self) -> Vec<ClaimChange> {
        let old_claims = self.claims();
        let new_claims = other.claims();
        let guarantees: SortedSet<Guarantee> = self
            .strongest_claims()
            .into_iter()
            .chain(other.strongest_claims())
            .map(|claim| claim.guarantee)
            .collect();

        let mut changes = Vec::new();
        let mut implied_by_gains = Vec::new();
        for guarantee in guarantees {
            match (find_claim(&old_claims, guarantee), find_claim(&new_claims, guarantee)) {
                (None, Some(_)) => {
                    changes.push(ClaimChange::Gained(guarantee));
                    implied_by_gains.extend_from_slice(guarantee.implied());
                }
                (Some(_), None) => changes.push(ClaimChange::Lost(guarantee)),
                (Some(old), Some(new)) => {
                    for &fault in new.ended_by.difference(&old.ended_by) {
                        changes.push(ClaimChange::Endangered(guarantee, fault));
                    }
                    for &fault in old.ended_by.difference(&new.ended_by) {
                        changes.push(ClaimChange::Secured(guarantee, fault));
                    }
                }
                (None, None) => {}
            }
        }

        // If the store gains a strong guarantee, don't also list improvements to the weaker guarantees that it implies.
        changes.retain(|change| match change {
            ClaimChange::Gained(guarantee) | ClaimChange::Secured(guarantee, _) => {
                !implied_by_gains.contains(guarantee)
            }
            ClaimChange::Lost(_) | ClaimChange::Endangered(..) => true,
        });
        changes
    }
}

fn find_claim(claims: &[Claim], guarantee: Guarantee) -> Option<&Claim> {
    claims.iter().find(|claim| claim.guarantee == guarantee)
}
