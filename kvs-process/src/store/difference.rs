//! Compares the guarantees of two configurations.

use alloc::vec::Vec;
use core::fmt;

use super::{Claim, ClusterConfig, Guarantee};
use crate::data::SortedSet;
use crate::store::Fault;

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
    /// Returns the guarantees that the configuration makes, without those that follow from another one.
    pub fn own_claims(&self) -> Vec<Claim> {
        let claims = self.claims();
        let implied: SortedSet<Guarantee> =
            claims.iter().flat_map(|claim| claim.guarantee.implied()).copied().collect();
        claims.into_iter().filter(|claim| !implied.contains(&claim.guarantee)).collect()
    }

    /// Returns how the guarantees change with the configuration `instead`. Leaves out guarantees that follow from
    /// another one.
    pub fn changes_of_claims(&self, instead: &Self) -> Vec<ClaimChange> {
        let (before, after) = (self.claims(), instead.claims());
        let of = |claims: &[Claim], guarantee| claims.iter().find(|claim| claim.guarantee == guarantee).cloned();
        let own = |config: &Self| config.own_claims().into_iter().map(|claim| claim.guarantee);
        let named: SortedSet<Guarantee> = own(self).chain(own(instead)).collect();
        let mut changes = Vec::new();
        for guarantee in named {
            match (of(&before, guarantee), of(&after, guarantee)) {
                (None, Some(_)) => changes.push(ClaimChange::Gained(guarantee)),
                (Some(_), None) => changes.push(ClaimChange::Lost(guarantee)),
                (Some(before), Some(after)) => {
                    let new = after.ended_by.difference(&before.ended_by);
                    let old = before.ended_by.difference(&after.ended_by);
                    changes.extend(new.map(|fault| ClaimChange::Endangered(guarantee, *fault)));
                    changes.extend(old.map(|fault| ClaimChange::Secured(guarantee, *fault)));
                }
                (None, None) => {}
            }
        }
        // Leave out what follows from a new guarantee.
        let new: SortedSet<Guarantee> = changes
            .iter()
            .filter_map(
                |change| if let ClaimChange::Gained(guarantee) = change { Some(guarantee.implied()) } else { None },
            )
            .flatten()
            .copied()
            .collect();
        changes.retain(|change| match change {
            ClaimChange::Gained(guarantee) | ClaimChange::Secured(guarantee, _) => !new.contains(guarantee),
            ClaimChange::Lost(_) | ClaimChange::Endangered(..) => true,
        });
        changes
    }
}
