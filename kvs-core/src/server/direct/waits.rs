//! What a server without a log waits for, and why: causal dependencies, and keys that move between shards.

use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::status::Wait;
use kvs_process::store::component::server::ServerRule;

use super::DirectServer;
use crate::server::{ANSWERS_ALONE, ONE_COPY};

const WHY_CAUSES: &str = "Otherwise, a reader could see an effect before its cause.";
const WHY_SESSION: &str = "A client must not go back to a state that is older than what it has already seen.";

const SHOWS_LATER: &str = "A replica confirms a write before the others have it, so the reply is fast. The price is \
                           that each site hides the write until its dependencies have arrived.";

impl DirectServer {
    /// Returns what the store gains and loses because this server confirms writes by itself.
    pub(super) fn trade_off(&self) -> &'static str {
        let has_peers = self
            .gossip
            .as_ref()
            .is_some_and(|gossip| gossip.peers().next().is_some());
        if !has_peers {
            ONE_COPY
        } else if self.visibility.is_some() && self.options.rules.is_on(ServerRule::CheckDependencies) {
            SHOWS_LATER
        } else {
            ANSWERS_ALONE
        }
    }

    /// Returns one wait for each key with a write that has arrived before its dependencies.
    pub(super) fn held_write_waits(&self, me: NodeId, peers: &[NodeId]) -> Vec<Wait> {
        let mut waits: Vec<Wait> = Vec::new();
        let mut add = |wait: Wait| {
            if waits.iter().all(|known| known.goal != wait.goal) {
                waits.push(wait.because(WHY_CAUSES));
            }
        };

        if let Some(updates) = self.updates() {
            for key in updates.waiting_keys() {
                let goal = format!("apply the write to `{key}`");
                add(Wait::needing(goal, "the writes that came before it", peers));
            }
        }

        if let Some(visibility) = &self.visibility
            && let Some(sharding) = &self.sharding
        {
            for (key, held) in visibility.held() {
                let Some(cause) = visibility.missing_dependency(key, held) else {
                    continue;
                };
                let mut owners = sharding.map().shard_of(cause).nodes.to_vec();
                owners.retain(|owner| *owner != me);
                let what = format!("proof that its site has the earlier write to `{cause}`");
                add(Wait::needing(
                    format!("show everyone the write to `{key}`"),
                    what,
                    &owners,
                ));
            }
        }
        waits
    }

    /// Returns the waits of the parked requests, and of the handoffs that some of them may depend on.
    pub(super) fn request_waits(&self, peers: &[NodeId]) -> Vec<Wait> {
        let mut waits = Vec::new();
        let mut awaiting_keys = Vec::new();
        for parked in self.parked.values() {
            let request = &*parked.request;
            if self.awaits_handoff(parked) {
                awaiting_keys.push(request);
                continue;
            }

            let what = match &request.op {
                // With causal delivery, the missing write may be to any key.
                KVSOperation::Get(key) if self.updates().is_none() => format!("a newer version of `{key}`"),
                _ => "an earlier write that the request depends on".into(),
            };
            let wait = Wait::needing(format!("answer {}", request.id.client.node), what, peers);
            waits.push(wait.blocking([request.id]).because(WHY_SESSION));
        }

        if let Some(sharding) = &self.sharding {
            waits.extend(sharding.waits(&awaiting_keys));
        }
        waits
    }
}
