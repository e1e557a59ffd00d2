//! The status of a shard's server, and its waits while keys move between shards.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Request};
use kvs_process::process::NodeId;
use kvs_process::routing::view::ShardName;
use kvs_process::status::{ShardStatus, Wait};

use super::Sharding;

/// Creates the wait for the keys that `shard`, which runs on `servers`, has to hand over.
pub(crate) fn incoming_keys_wait(shard: &ShardName, servers: &[NodeId]) -> Wait {
    Wait::needing(format!("take over keys from shard {shard}"), "their values", servers)
        .because("Without those values, a read could miss a write that the old owner has confirmed.")
}

/// Creates the wait for `shard`, which runs on `servers`, to acknowledge its new keys.
pub(crate) fn outgoing_keys_wait(shard: &ShardName, servers: &[NodeId]) -> Wait {
    Wait::needing(
        format!("finish moving keys to shard {shard}"),
        "an acknowledgment",
        servers,
    )
    .because("If the old owner deleted its copy before that, the keys could be lost.")
}

impl Sharding {
    /// Returns the shard map and the state of the handoffs.
    pub fn status(&self) -> ShardStatus<'_> {
        ShardStatus {
            map: &self.map,
            group: None,
            waits_for: self.waiting_for.first(),
            is_handing_over: !self.leaving().keys().is_empty(),
            leaving: Some(self.leaving()),
            is_settled: self.is_settled(),
        }
    }

    /// Returns a wait for each unfinished handoff. `parked` are the requests that wait for keys to arrive.
    pub(crate) fn waits(&self, parked: &[&Request]) -> Vec<Wait> {
        let mut waits = Vec::new();
        let Some(before) = self.previous_map() else {
            return waits;
        };

        for shard in before
            .view()
            .shards
            .iter()
            .filter(|shard| self.waiting_for.contains(&shard.name))
        {
            let comes_from_shard = |key| before.shard_of(key).name == shard.name;
            let blocked = parked.iter().filter(|request| {
                matches!(request.op, KVSOperation::GetAll) || request.op.keys().iter().any(comes_from_shard)
            });
            // A wait is over with the answer of any one of its servers, so name only one of those that all must answer.
            let senders: Vec<NodeId> = if self.is_lost_source(&shard.name) {
                self.possible_holders().iter().copied().take(1).collect()
            } else {
                shard.nodes.to_vec()
            };
            waits.push(incoming_keys_wait(&shard.name, &senders).blocking(blocked.map(|request| request.id)));
        }
        for shard in self
            .map
            .view()
            .shards
            .iter()
            .filter(|shard| !self.is_handoff_done(shard))
        {
            waits.push(outgoing_keys_wait(&shard.name, &shard.nodes));
        }
        waits
    }
}
