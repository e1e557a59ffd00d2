//! How a [`ReplicatedLog`] is shown. It adds its shard and its subscribers to the status and the waits of its protocol.

use alloc::vec::Vec;

use kvs_process::status::{ServerStatus, ShardStatus, Wait};

use super::ReplicatedLog;
use crate::consensus::AgreementProgress;
use crate::sharding::{incoming_keys_wait, outgoing_keys_wait};

impl<A: AgreementProgress> ReplicatedLog<A> {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        let shards = self.machine.group().map(|group| ShardStatus {
            map: group.map(),
            group: Some(group.name()),
            waits_for: group.waiting_for().first(),
            is_handing_over: !group.leaving().is_empty(),
            leaving: None,
            is_settled: !self.is_moving_keys(),
        });
        ServerStatus {
            shards,
            subscribers: self.subscribers.iter().collect(),
            ..self.agreement.status()
        }
    }

    /// Returns a wait for each group that this one still has to exchange keys with.
    pub(super) fn handoff_waits(&self) -> Vec<Wait> {
        let mut waits = Vec::new();
        let Some(group) = self.machine.group() else {
            return waits;
        };

        if self.agreement.orders_requests() {
            for shard in group.waiting_for() {
                // The group refuses requests for these keys, so it doesn't know which clients are still retrying.
                waits.push(incoming_keys_wait(shard, group.servers_of(shard)).blocking_all());
            }
        }
        if self.agreement.hands_over() {
            for shard in group.leaving() {
                waits.push(outgoing_keys_wait(shard, group.servers_of(shard)));
            }
        }
        waits
    }
}
