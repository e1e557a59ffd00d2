//! How a [`DirectServer`] executes a write, and hands it to gossip.
//!
//! A plain map only needs the operation. A value that merges also needs to know who writes, when, and what the client
//! has seen, which a [`Replica`] describes.

use core::time::Duration;

use kvs_process::model::{Clocks, KVSOperation, KVSResponse, Replica, ReplicaId, Request};
use kvs_process::process::{Context, Mark, StoreContext, SyncContext};
use kvs_process::store::component::server::ServerRule;

use super::DirectServer;
use crate::crdt::conflicts::write_conflict;
use crate::storage::{Entries, WriteOutcome};

impl DirectServer {
    pub(super) fn write(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        // If tombstones can expire, a delete has to choose the few replicas that keep a dormant copy of its tombstone
        // after that.
        let retained_by = match &request.op {
            KVSOperation::Delete(_) => self
                .gossip
                .as_ref()
                .and_then(|gossip| gossip.draw_retention_sites(&mut cx.part())),
            _ => None,
        };
        let me = self.replica_id(cx);
        let context = self.write_context(request);
        let replaces_own_writes = cx.rule(ServerRule::OwnWrites, true);
        let replica = Replica {
            id: me,
            wall_clock: Duration::from_micros(cx.wall_clock().as_us()),
            context: &context,
            request: replaces_own_writes.then_some(request.id),
            seen: &request.seen,
            retained_by: retained_by.as_deref(),
            // A placeholder: the store fills in its own clocks.
            clocks: Clocks::default(),
        };
        let WriteOutcome { response, has_changed } = self.entries.write(&request.op, replica);
        if response.refusal().is_none()
            && let Some(mark) = self.conflict_of(&request.op, has_changed)
        {
            cx.mark(mark, u64::from(request.id.sequence));
        }

        if has_changed {
            self.gossip_write(&request.op, me, cx);
        }
        self.check_new_versions(cx);
        response
    }

    /// Returns why a write that was just executed has not simply replaced the key's value.
    fn conflict_of(&self, op: &KVSOperation, has_changed: bool) -> Option<Mark> {
        let Entries::Lattice(store) = &self.entries else {
            return None;
        };
        write_conflict(op, store.get(op.written()?)?, has_changed)
    }

    /// Starts to spread a write that has changed the store, if this server has replicas to gossip with.
    fn gossip_write(&mut self, op: &KVSOperation, me: ReplicaId, cx: &mut Context<'_, Self>) {
        let Entries::Lattice(store) = &self.entries else { return };
        let Some(gossip) = &mut self.gossip else { return };
        let Some(key) = store.key_of(op) else { return };
        gossip.on_local_change(me, &key, store, &mut cx.durably_if(self.options.syncs_first()).part());
    }

    /// Returns the ID under which this server numbers its writes. The ID changes after a crash, because the server may
    /// have forgotten which numbers it has used.
    fn replica_id(&self, cx: &mut Context<'_, Self>) -> ReplicaId {
        let epoch = self.sharding.as_ref().map_or(0, |sharding| sharding.map().view().epoch);
        let crashes = cx.incarnation();
        let incarnation = if cx.rule(ServerRule::NewIncarnation, crashes > 0) {
            crashes
        } else {
            0
        };
        ReplicaId {
            node: cx.me(),
            incarnation,
            epoch,
        }
    }
}
