//! Recovery from lost messages: resending, and helping replicas that are behind.
//!
//! A [`Rabia`] replica works on one slot of the log at a time, its *open slot*. The messages of other replicas reveal
//! which slots they are at. The replica periodically resends its messages and asks for missed decisions, as long as its
//! own slot is in progress or another replica may be at a different slot.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, StoreContext};

use super::{CAUGHT_UP, Cx, LogCommand, Message, MissedSlots, Rabia, Rule, STRAGGLER_TOLD, Timer};

impl Rabia {
    /// Records that another replica has reached at least this slot.
    pub(super) fn record_peer_slot(&mut self, node: NodeId, slot: u64) {
        let peer_slot = self.peer_slots.entry(node).or_insert(slot);
        *peer_slot = slot.max(*peer_slot);
    }

    /// Sends a decision to a replica that is still working on a decided slot.
    pub(super) fn send_decision(&mut self, node: NodeId, slot: u64, cx: &mut Cx<'_>) {
        let is_behind = self.peer_slots.get(&node).is_none_or(|peer_slot| *peer_slot <= slot);
        // If the decision is already deleted here, the other replica will get a snapshot when it sends `CatchUp`.
        let Some(command) = self.decided.get(&slot) else { return };
        if cx.rule(Rule::AnswerStragglers, is_behind) {
            cx.mark(STRAGGLER_TOLD, slot);
            cx.durably().send(
                node,
                Message::Decision {
                    slot,
                    command: command.clone(),
                },
            );
        }
    }

    /// Sends a replica all decisions from slot `from` on, or a snapshot if some of them are already deleted.
    pub(super) fn on_catch_up(&mut self, node: NodeId, from: u64, cx: &mut Cx<'_>) {
        self.record_peer_slot(node, from);
        if !cx.rule(Rule::AnswerStragglers, true) {
            return;
        }

        let commands: Vec<LogCommand> = self.decided.range(from..).map(|(_, command)| command.clone()).collect();
        let is_complete = commands.len() as u64 == self.slot.saturating_sub(from);
        let missed = if is_complete {
            MissedSlots::Decisions {
                from,
                commands: commands.into(),
            }
        } else {
            MissedSlots::Snapshot(Arc::new(cx.machine.snapshot()))
        };
        cx.durably().send(
            node,
            Message::CatchUpReply {
                until: self.slot,
                missed,
            },
        );
    }

    pub(super) fn on_catch_up_reply(&mut self, node: NodeId, until: u64, missed: &MissedSlots, cx: &mut Cx<'_>) {
        self.record_peer_slot(node, until);
        match missed {
            MissedSlots::Decisions { from, commands } => {
                let slots = (*from..).zip(commands.iter());
                for (slot, command) in slots.filter(|(slot, _)| *slot >= self.slot) {
                    self.received_decisions.entry(slot).or_insert_with(|| command.clone());
                }
            }
            MissedSlots::Snapshot(snapshot) if until > self.slot => {
                let is_installed = cx.install(snapshot);
                if !is_installed {
                    return;
                }
                self.decided.clear();
                self.move_to_slot(until);
                // Drop the waiting requests that the snapshot has already executed.
                self.pending.remove_executed(cx.machine);
                self.checkpoint(cx);
                cx.mark(CAUGHT_UP, until);
            }
            MissedSlots::Snapshot(_) => {}
        }
    }

    /// Resends all of this replica's messages about the current slot, because any of them may have been lost. (The
    /// paper assumes a reliable network.) Also sends `CatchUp` to replicas that may be ahead or behind.
    pub(super) fn on_resend(&mut self, cx: &mut Cx<'_>) {
        self.is_resend_timer_set = false;
        self.resend_messages(cx);

        let is_idle = self.sent.is_empty();
        for other in self.others() {
            let should_ask = match self.peer_slots.get(&other) {
                // The peer is behind, which it will notice from the messages that were just resent. If there was
                // nothing to resend, tell the peer our slot with a `CatchUp` instead.
                Some(peer_slot) if *peer_slot < self.slot => is_idle,
                Some(peer_slot) => *peer_slot > self.slot,
                None => true,
            };
            if should_ask {
                cx.durably().send(other, Message::CatchUp { from: self.slot });
            }
        }
    }

    pub(super) fn resend_messages(&self, cx: &mut Cx<'_>) {
        for message in &self.sent {
            self.send_to_all(&self.to_network_message(message), cx);
        }
    }

    /// Whether there are messages to resend, or replicas that may be ahead or behind.
    fn needs_resend(&self) -> bool {
        !self.sent.is_empty()
            || self
                .others()
                .any(|other| self.peer_slots.get(&other) != Some(&self.slot))
    }

    pub(super) fn set_resend_timer(&mut self, cx: &mut Cx<'_>) {
        if self.needs_resend() && !self.is_resend_timer_set {
            self.is_resend_timer_set = true;
            cx.set_timer(Timer::Resend, self.options.resend_after);
        }
    }
}
