//! Moves keys between shards that are replica [groups](crate::storage::Group), each with its own log.
//!
//! Moving keys takes three *steps*, each of which is a request in a log. First, a group *enters* the next shard map.
//! Then it asks each new owner to *install* the keys, by sending a request as a client would. Once the owner has
//! confirmed, the group *forgets* its own copy. A timer retries the steps until they are done.
//!
//! In each group, the server that orders requests drives the move. With chain replication, the tail sends the keys
//! instead, because the head executes requests that a crash can still undo.
//!
//! This file adds the methods that drive a move to [`ReplicatedLog`]. The [`Machine`] executes the steps. A *view* is
//! one version of the shard map, numbered by its epoch.

use alloc::sync::Arc;

use kvs_process::message::{Message, sharding};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Request, RequestId, Response, Seen};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::component::group::MoveRule;
use serde::Serialize;

use super::{LogTimer, ReplicatedLog};
use crate::consensus::{Agreement, AgreementProgress};
use crate::sharding::{HANDED_OVER, INSTALLED};
use crate::storage::{Group, Machine};

// The sequence numbers of the requests that move keys within one epoch. A group makes one forget request per receiving
// shard, numbered `FIRST_FORGET_SEQUENCE` plus that shard's position in the map.
const ENTER_SEQUENCE: u32 = 0;
const INSTALL_SEQUENCE: u32 = 1;
const FIRST_FORGET_SEQUENCE: u32 = 2;

/// Whether to repeat steps that the server has already started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MoveAttempt {
    /// Only start steps that are new.
    First,
    /// The timer has fired, so repeat the unfinished steps.
    Retry,
}

/// How far a group has come in moving its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct GroupProgress {
    epoch: u32,
    /// How many other groups may not have received their keys yet.
    receivers: usize,
}

/// A server's progress in moving keys. This needn't survive a crash, because the replicated state machine records which
/// steps are unfinished.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Mover {
    /// All announced shard maps that the server knows, oldest first.
    views: Arc<[Arc<ShardView>]>,
    /// The phase whose steps the server has already started, as `(epoch, is_settled)`. This keeps the server from
    /// starting the same steps again on every event.
    ///
    /// Each epoch has two phases. First the group exchanges keys with other groups. When that is done, it is *settled*,
    /// and works on entering the next shard map.
    started_phase: Option<(u32, bool)>,
    /// How often the server has repeated steps.
    retries: u32,
    /// The group's progress after the previous event, to detect changes for the event log.
    #[serde(skip)]
    last_progress: Option<GroupProgress>,
}

impl Mover {
    /// Whether no shard map was ever announced.
    pub(super) fn is_idle(&self) -> bool {
        *self == Self::default()
    }

    /// Replaces the known shard maps if `views` reaches a later epoch.
    pub(super) fn learn(&mut self, views: &Arc<[Arc<ShardView>]>) {
        if views.last().map(|view| view.epoch) > self.views.last().map(|view| view.epoch) {
            self.views = views.clone();
        }
    }

    /// Returns the server of `shard` to send keys to. Retries rotate through the shard's servers.
    fn contact(&self, group: &Group, shard: &ShardName) -> Option<NodeId> {
        let servers = group.servers_of(shard);
        servers.get(self.retries as usize % servers.len().max(1)).copied()
    }

    /// Returns the shard map to enter next. None if it is unknown, or if keys of the current epoch are still moving.
    fn next_view(&self, group: &Group) -> Option<Arc<ShardView>> {
        if !group.is_settled() {
            return None;
        }
        self.views.iter().find(|view| view.epoch == group.epoch() + 1).cloned()
    }

    /// Records the group's progress. Returns a mark for the event log if the group has advanced since the last call.
    fn observe(&mut self, group: &Group) -> Option<Mark> {
        let now = GroupProgress {
            epoch: group.epoch(),
            receivers: group.leaving().len(),
        };
        let before = self.last_progress.replace(now)?;
        if now.epoch > before.epoch {
            Some(INSTALLED)
        } else if now.receivers < before.receivers {
            Some(HANDED_OVER)
        } else {
            None
        }
    }
}

impl<A: AgreementProgress + ?Sized> ReplicatedLog<A> {
    /// Whether keys are moving between groups, or will move because the server knows a later shard map.
    pub fn is_moving_keys(&self) -> bool {
        let Some(group) = self.machine.group() else {
            return false;
        };
        let is_behind = self
            .mover
            .views
            .last()
            .is_some_and(|newest| newest.epoch > group.epoch());
        !self.agreement.is_idle() && (!group.is_settled() || is_behind)
    }
}

impl<A: Agreement> ReplicatedLog<A> {
    /// Starts the steps that are due: hands over the keys of the current epoch, or else enters the next shard map.
    pub(super) fn move_keys(&mut self, attempt: MoveAttempt, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        if self.agreement.is_idle() {
            // The server currently takes no part in the agreement protocol. If it rejoins, it must start moving the
            // keys again.
            self.mover.started_phase = None;
            return;
        }
        let progress_mark = self.mover.observe(group);
        if let Some(mark) = progress_mark {
            cx.mark(mark, u64::from(group.epoch()));
        }

        let next_view = self.mover.next_view(group);
        if group.is_settled() && next_view.is_none() {
            return;
        }
        let phase = (group.epoch(), group.is_settled());
        if attempt == MoveAttempt::First && self.mover.started_phase == Some(phase) {
            return;
        }
        self.mover.started_phase = Some(phase);
        cx.set_timer(LogTimer::Handoff, sharding::RESEND_INTERVAL);

        if attempt == MoveAttempt::Retry {
            self.mover.retries += 1;
            self.spread_views(group, cx);
        }
        if let Some(view) = next_view {
            self.enter_view(&view, cx);
        } else {
            for receiver in group.leaving() {
                if let Some(contact) = self.mover.contact(group, receiver) {
                    self.hand_over(receiver, contact, cx);
                }
            }
        }
    }

    /// Submits the step that enters a shard map, so that all replicas switch at the same point in their log.
    fn enter_view(&mut self, view: &Arc<ShardView>, cx: &mut Context<'_, Self>) {
        let step = self.step_request(Machine::step_to_enter(view), ENTER_SEQUENCE, cx);
        if !cx.rule(MoveRule::MapInLog, true) {
            // The safety rule is switched off, so each replica bypasses the log and switches on its own.
            self.machine.execute(&step);
        } else if self.agreement.orders_requests() {
            self.submit(&step, cx);
        }
    }

    /// Sends the known shard maps to servers that may have missed their announcement. While keys are moving, the maps
    /// go to the groups that exchange keys with this one. Otherwise they go to this group's own servers.
    fn spread_views(&self, group: &Group, cx: &mut Context<'_, Self>) {
        let is_responsible = group.is_settled() || self.agreement.orders_requests();
        if self.mover.views.is_empty() || !is_responsible {
            return;
        }

        let own_shard = group.is_settled().then_some(group.name());
        for shard in group.waiting_for().iter().chain(group.leaving()).chain(own_shard) {
            for server in group.servers_of(shard) {
                let views = self.mover.views.clone();
                cx.send_common(*server, sharding::Message::View { views });
            }
        }
    }

    /// Asks `to`, a server of the shard `receiver`, to store the keys that its shard takes over from this one.
    fn hand_over(&self, receiver: &ShardName, to: NodeId, cx: &mut Context<'_, Self>) {
        if self.agreement.hands_over()
            && let Some(step) = self.machine.step_to_install(receiver)
        {
            let request = self.step_request(step, INSTALL_SEQUENCE, cx);
            // Wait for the disk: a crash must not undo what the other group learns.
            cx.durably().send_common(to, Message::Request(request));
        }
    }

    /// Handles the response to a step. If another group confirms that it has stored its keys, this group forgets them.
    pub(super) fn on_move_response(&mut self, from: NodeId, response: &Response, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        // `step_request` uses the epoch as the session of a step's request ID.
        let is_current_epoch = response.id.client.session == group.epoch();
        if !is_current_epoch || response.result != KVSResponse::PutOk {
            return;
        }

        let mut shards = group.map().view().shards.iter().zip(FIRST_FORGET_SEQUENCE..);
        let Some((shard, sequence)) = shards.find(|(shard, _)| shard.nodes.contains(&from)) else {
            return;
        };
        // Only another group can confirm a handoff. With some protocols, a server also gets replies to the requests
        // that it has submitted to its own group.
        if shard.name == *group.name() {
            return;
        }

        let Some(step) = self.machine.step_to_forget(&shard.name) else {
            return;
        };
        let request = self.step_request(step, sequence, cx);
        match self.agreement.head() {
            Some(head) => cx.send_common(head, Message::Request(request)),
            None => self.submit(&request, cx),
        }
    }

    /// Sends keys again after the contacted server has redirected to another one. Only the first redirect is followed;
    /// if that fails too, the next retry contacts a different server.
    pub(super) fn on_redirect(&self, from: NodeId, to: NodeId, cx: &mut Context<'_, Self>) {
        let Some(group) = self.machine.group() else { return };
        let receiver = group
            .leaving()
            .iter()
            .find(|shard| self.mover.contact(group, shard) == Some(from));
        if let Some(receiver) = receiver {
            self.hand_over(receiver, to, cx);
        }
    }

    /// Wraps `op`, one step of moving keys, in a request. The request's ID has this server as the client and the
    /// current epoch as the session.
    fn step_request(&self, op: KVSOperation, sequence: u32, cx: &Context<'_, Self>) -> Arc<Request> {
        debug_assert!(self.machine.group().is_some(), "only the servers of shards move keys");
        let epoch = self.machine.group().map_or(0, Group::epoch);
        let id = RequestId {
            client: ClientId {
                node: cx.me(),
                session: epoch,
            },
            sequence,
        };
        let called = cx.wall_clock();
        Arc::new(Request {
            id,
            op,
            called,
            context: Default::default(),
            seen: Seen::default(),
            epoch,
        })
    }
}
