//! Invariants of causal consistency across shards.
//!
//! A *site* has one replica of every shard. A replica holds a version back from readers until the versions that it
//! depends on have reached the replica's site.
//!
//! - **dependencies at the site**: a replica shows a version to readers only if its site stores all of that version's
//!   dependencies. This is no longer checked after a server of the site crashes or the shard map changes.
//! - **writes become visible** (when quiet): no version is held back, unless a crash may have erased a dependency.

use kvs_process::data::SortedSet;
use kvs_process::message::{Message, sharding};
use kvs_process::model::{CausalVersion, Key};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, violated, violated_at,
};

use crate::server::DirectServer;
use crate::storage::LatticeKVSCore;

#[derive(Clone)]
pub(super) struct SiteInvariants {
    site_count: u32,
    /// The sites at which a server has crashed.
    crashed_sites: SortedSet<u32>,
    has_resharded: bool,
    /// The versions that each replica showed to readers after its previous step.
    visible: PreviousStates<LatticeKVSCore>,
}

impl Invariant for SiteInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Crashed { node } => {
                self.crashed_sites.insert(self.site_of(*node));
            }
            WorldEvent::FromOutside {
                message: Message::Sharding(sharding::Message::View { .. }),
                ..
            } => {
                self.has_resharded = true;
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(visibility) = step.state.get().and_then(DirectServer::visibility) else {
            return Ok(());
        };
        let site = self.site_of(step.node);
        if self.has_resharded || self.crashed_sites.contains(&site) {
            return Ok(());
        }

        let before = self.visible.replace(step, visibility.visible().clone());
        for (key, stored) in visibility.visible().iter() {
            if before
                .as_ref()
                .and_then(|before| before.get(key))
                .is_some_and(|old| old.is_same(stored))
            {
                continue;
            }
            let Some(dependencies) = stored.dependencies() else {
                continue;
            };
            for (cause, version) in &dependencies.0 {
                if !self.site_stores(site, cause, *version, step.cluster) {
                    let what = format!("it shows {key}, which depends on a version of {cause} that its site lacks");
                    return violated("dependencies at the site", what);
                }
            }
        }
        Ok(())
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        if !self.crashed_sites.is_empty() {
            return Ok(());
        }
        for node in cluster.node_ids() {
            let visibility = cluster.node(node).get().and_then(DirectServer::visibility);
            if let Some((key, _)) = visibility.and_then(|visibility| visibility.held().first()) {
                return violated_at(
                    "writes become visible",
                    node,
                    format!("it still holds back a version of {key}"),
                );
            }
        }
        Ok(())
    }
}

impl SiteInvariants {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        Self {
            site_count: config.sites(),
            crashed_sites: SortedSet::new(),
            has_resharded: false,
            visible: PreviousStates::default(),
        }
    }

    /// Returns a server's site. Servers are numbered shard by shard, and the nth replica of each shard is at site n.
    fn site_of(&self, node: NodeId) -> u32 {
        node.0 % self.site_count
    }

    /// Whether a server of a site stores this version of a key, or a greater one.
    fn site_stores(&self, site: u32, key: &Key, version: CausalVersion, cluster: &dyn ClusterView) -> bool {
        let stored_at = |node: NodeId| cluster.server(node)?.storage().entry(key).version;
        cluster
            .node_ids()
            .any(|node| self.site_of(node) == site && stored_at(node) >= Some(version))
    }
}
