//! The methods of [`ClusterConfig`] that describe a store and its [`Claim`]s in prose.
//!
//! A store's [handwritten texts](super::StoreInfo) assume its default options. If the user has changed the protocol or
//! the guarantees, those texts could be wrong, so they are amended or replaced.

use alloc::string::String;
use alloc::vec::Vec;

use super::{Claim, ClusterConfig, Fault};
use crate::data::SortedSet;

impl ClusterConfig {
    /// Describes what the store guarantees.
    ///
    /// Uses the store's handwritten text if that still applies with the current options, and otherwise generates a
    /// list.
    pub fn promise(&self) -> String {
        let info = self.info();
        let claims = self.strongest_claims();
        let has_default_claims = claims == self.store_defaults().strongest_claims();
        if has_default_claims && self.has_default_protocol() && !info.promise.is_empty() {
            return info.promise.into();
        }
        describe_claims(claims)
    }

    /// Says what the store is, in a few sentences.
    pub fn summary(&self) -> String {
        let summary = self.info().summary;
        if self.has_default_protocol() {
            return summary.into();
        }

        let current = self.protocol.part().label;
        let default = self.store_defaults().protocol.part().label;
        format!("{summary} Here, the shards use “{current}” instead of {default}.")
    }

    /// Whether the servers run the store's default protocol, which its handwritten texts assume.
    pub fn has_default_protocol(&self) -> bool {
        self.info().protocols.is_none() || self.protocol.part() == self.store_defaults().protocol.part()
    }
}

/// Lists claims in prose. Claims that are ended by the same faults share a sentence, as in "Linearizable, Durable, as
/// long as no disk is lost."
fn describe_claims(claims: Vec<Claim>) -> String {
    if claims.is_empty() {
        return "With these options, the store guarantees nothing.".into();
    }

    let mut by_faults: Vec<(SortedSet<Fault>, Vec<&str>)> = Vec::new();
    for Claim { guarantee, ended_by } in claims {
        match by_faults.iter_mut().find(|(faults, _)| *faults == ended_by) {
            Some((_, titles)) => titles.push(guarantee.title()),
            None => by_faults.push((ended_by, [guarantee.title()].into())),
        }
    }

    let mut text = String::from("With these options:");
    for (faults, titles) in &by_faults {
        let conditions: Vec<_> = faults.iter().map(|fault| fault.condition()).collect();
        let conjunction = if conditions.is_empty() { "" } else { ", as long as " };
        text += &format!(" {}{conjunction}{}.", titles.join(", "), conditions.join(" and "));
    }
    text
}
