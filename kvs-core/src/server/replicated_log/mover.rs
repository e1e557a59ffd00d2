//! The servers' part in moving keys between groups: they submit the [steps](crate::storage::Group), and repeat them
//! until they are done.
//!
//! In each group, the server that orders requests does this. It hands keys over as if it were a client of the other
//! group. In a chain, the tail hands them over, because the head executes requests that a crash can still undo.

use alloc::sync::Arc;

use kvs_process::message::{Message, sharding};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Request, RequestId, Response, Seen};
use kvs_process::process::{Context, NodeId, StoreContext};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::component::group::MoveRule;
use serde::Serialize;

use super::{LogTimer, ReplicatedLog};
use crate::consensus::{Agreement, AgreementProgress};
use crate::sharding::{HANDED_OVER, INSTALLED};
use crate::storage::{Group, Machine};

/// A server's progress in moving keys. A crash may erase it, because the machine knows which steps remain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Mover {
    /// All announced shard maps that the server knows, oldest first.
    views: Arc<[Arc<ShardView>]>,
    /// The last steps that the server has taken: the epoch, and whether all keys had moved.
    tried: Option<(u32, bool)>,
    /// How often the server has repeated steps.
    repeated: u32,
    /// After the last event: the epoch, and how many groups may not have received their keys yet.
    #[serde(skip)]
    seen: Option<(u32, usize)>,
}

impl Mover {
    /// Whether no shard map was ever announced.
    pub(super) fn is_idle(&self) -> bool {
        *self == Self::default()
    }

    /// Learns shard maps, if they are newer.
    pub(super) fn learn(&mut self, views: &Arc<[Arc<ShardView>]>) {
        if views.last().map(|view| view.epoch) > self.views.last().map(|view| view.epoch) {
            self.views = views.clone();
        }
    }

    /// Returns the server to which keys for a shard are sent. Each attempt asks another one.
    fn contact(&self, group: &Group, shard: &ShardName) -> Option<NodeId> {
        let servers = group.servers_of(shard);
        servers.get(self.repeated as usize % servers.len().max(1)).copied()
    }
}

impl<A: AgreementProgress + ?Sized> ReplicatedLog<A> {
    /// Whether keys are moving between groups, or will move because the server knows a later shard map.
    pub fn is_moving_keys(&self) -> bool {
        let is_behind = |group: &Group| self.mover.views.last().is_some_and(|newest| newest.epoch > group.epoch());
        !self.agreement.is_idle() && self.machine.group().is_some_and(|group| !group.is_settled() || is_behind(group))
    }
}

impl<A: Agreement> ReplicatedLog<A> {
    /// Takes the next steps, unless the server has taken them already. `is_late`: repeats them.
    pub(super) fn move_keys(&mut self, is_late: bool, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        if self.agreement.is_idle() {
            self.mover.tried = None;
            return;
        }
        let (epoch, is_settled, leaving) = (group.epoch(), group.is_settled(), group.leaving().len());
        match self.mover.seen.replace((epoch, leaving)) {
            Some((before, _)) if before < epoch => cx.mark(INSTALLED, u64::from(epoch)),
            Some((_, before)) if before > leaving => cx.mark(HANDED_OVER, u64::from(epoch)),
            _ => {}
        }
        let next =
            if is_settled { self.mover.views.iter().find(|view| view.epoch == epoch + 1).cloned() } else { None };
        let now = Some((epoch, is_settled));
        if (is_settled && next.is_none()) || (self.mover.tried == now && !is_late) {
            return;
        }
        self.mover.tried = now;
        cx.set_timer(LogTimer::Handoff, sharding::RESEND);
        let group = group.clone();
        if is_late {
            self.mover.repeated += 1;
            self.spread_views(&group, cx);
        }
        let Some(next) = next else {
            for receiver in group.leaving() {
                if let Some(contact) = self.mover.contact(&group, receiver) {
                    self.hand_over(receiver, contact, cx);
                }
            }
            return;
        };
        let step = self.request(Machine::step_to_enter(&next), 0, cx);
        if !cx.rule(MoveRule::MapInLog, true) {
            self.machine.execute(&step);
        } else if self.agreement.orders_requests() {
            self.submit(&step, cx);
        }
    }

    /// Sends the shard maps to servers that may have missed the announcement: those of this group, or of the groups on
    /// which it waits.
    fn spread_views(&self, group: &Group, cx: &mut Context<'_, Self>) {
        if self.mover.views.is_empty() || !(group.is_settled() || self.agreement.orders_requests()) {
            return;
        }
        let own = group.is_settled().then_some(group.name());
        for shard in group.waiting_for().iter().chain(group.leaving()).chain(own) {
            for server in group.servers_of(shard) {
                cx.send_common(*server, sharding::Message::View { views: self.mover.views.clone() });
            }
        }
    }

    /// Asks another group to store the keys that it owns now.
    fn hand_over(&self, receiver: &ShardName, to: NodeId, cx: &mut Context<'_, Self>) {
        if self.agreement.hands_over()
            && let Some(step) = self.machine.step_to_install(receiver)
        {
            let request = self.request(step, 1, cx);
            // Wait for the disk: a crash must not undo what the other group learns.
            cx.durably().send_common(to, Message::Request(request));
        }
    }

    /// Another server has answered a request of this one. If it has stored the keys, this group deletes its copy.
    pub(super) fn on_handed_over(&mut self, from: NodeId, response: &Response, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        let view = group.map().view();
        let is_current = response.id.client.session == group.epoch() && response.result == KVSResponse::PutOk;
        // With some protocols, a server also gets replies to the steps of its own group.
        if is_current
            && let Some((shard, sequence)) = view.shards.iter().zip(2..).find(|(shard, _)| shard.nodes.contains(&from))
            && shard.name != *group.name()
            && let Some(step) = self.machine.step_to_forget(&shard.name)
        {
            let step = self.request(step, sequence, cx);
            match self.agreement.head() {
                Some(head) => cx.send_common(head, Message::Request(step)),
                None => self.submit(&step, cx),
            }
        }
    }

    /// The server that was asked to store keys doesn't order requests. Follows one redirect; the next attempt asks
    /// another server.
    pub(super) fn on_redirect(&self, from: NodeId, to: NodeId, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        let receiver = group.leaving().iter().find(|shard| self.mover.contact(group, shard) == Some(from));
        if let Some(receiver) = receiver {
            self.hand_over(receiver, to, cx);
        }
    }

    /// Makes a request of this server. Each step of an epoch has its own sequence number.
    fn request(&self, op: KVSOperation, sequence: u32, cx: &Context<'_, Self>) -> Arc<Request> {
        debug_assert!(self.machine.group().is_some(), "only the servers of shards move keys");
        let epoch = self.machine.group().map_or(0, Group::epoch);
        let id = RequestId { client: ClientId { node: cx.me(), session: epoch }, sequence };
        let called = cx.wall_clock();
        Arc::new(Request { id, op, called, context: Default::default(), seen: Seen::default(), epoch })
    }
}
