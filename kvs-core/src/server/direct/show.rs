//! The status of a [`DirectServer`], and its waits: for causal dependencies, and for keys that move between shards.

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::message::Label;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::status::{ServerStatus, Wait};
use kvs_process::store::component::server::ServerRule;

use super::{DirectServer, DirectTimer};
use crate::gossip::{self, EpidemicGossip};
use crate::server::{ANSWERS_ALONE, ONE_COPY};
use crate::sharding::Sharding;

const WHY_CAUSES: &str = "Otherwise, a reader could see an effect before its cause.";
const WHY_SESSION: &str = "A client must not go back to a state that is older than what it has already seen.";

const SHOWS_LATER: &str = "A replica confirms a write before the others have it, so the reply is fast. The price is \
                           that each site hides the write until its dependencies have arrived.";

impl DirectServer {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        let mut status = ServerStatus {
            waiting: self.parked.len(),
            trade_off: Some(self.trade_off()),
            shards: self.sharding.as_deref().map(Sharding::status),
            ..ServerStatus::default()
        };
        if let Some(visibility) = &self.visibility {
            status.waiting += visibility.held().len();
            status.read_copy = Some(visibility.as_storage());
        }
        if let Some(gossip) = &self.gossip {
            status.waiting += gossip.updates().map_or(0, gossip::Updates::waiting);
            status.spreading = gossip.hot_count();
            status.spreads_rumors = gossip.spreads_rumors();
            if gossip.spreads_rumors() {
                status.has_hot_rumor = Some(Box::new(|key| gossip.has_hot_rumor(key)));
            }
            status.tombstones = gossip.dormant().keys().collect();
            status = status.with_fields(|| gossip.fields());
        }
        status
    }

    pub(super) fn server_waits(&self, me: NodeId) -> Vec<Wait> {
        let peers: Vec<NodeId> = self.gossip.iter().flat_map(EpidemicGossip::peers).collect();
        let mut waits = self.held_write_waits(me, &peers);
        waits.extend(self.request_waits(&peers));
        waits
    }

    /// Returns what the store gains and loses because this server confirms writes by itself.
    fn trade_off(&self) -> &'static str {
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
    fn held_write_waits(&self, me: NodeId, peers: &[NodeId]) -> Vec<Wait> {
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
                add(Wait::needing(format!("show everyone the write to `{key}`"), what, &owners).hiding(key));
            }
        }
        waits
    }

    /// Returns the waits of the parked requests, and of the handoffs that some of them may depend on.
    fn request_waits(&self, peers: &[NodeId]) -> Vec<Wait> {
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

impl DirectTimer {
    pub(super) fn label(&self) -> Label<'_> {
        match self {
            Self::Gossip(timer) => timer.label(),
            Self::Sharding(timer) => timer.label(),
        }
    }
}
