//! Chooses single messages between servers, for a fault at the moment at which they are sent.
//!
//! Most messages are heartbeats and acknowledgments, so a random one is hardly ever a vote. Here each kind of message
//! has the same chance, however rare it is.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;

use super::Random;
use crate::world::Observer;

/// A message that has just been sent.
#[derive(Clone, Copy)]
pub(super) struct Target {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

/// Watches the servers of a run.
pub(super) struct Ambush {
    random: Random,
    /// The chance of each kind of message to be chosen, between two calls of [`Self::renew`].
    percent: u32,
    /// For each kind that was seen: how many more messages are sent up to the chosen one. 0 if none is chosen.
    kinds: Vec<(Cow<'static, str>, u32)>,
    /// The messages that were chosen.
    pub(super) targets: Vec<Target>,
    /// The node of the last step.
    pub(super) stepped: Option<NodeId>,
    /// The server that has last served a request. It stands in for the leader if servers have no status.
    pub(super) serving: Option<NodeId>,
}

impl Ambush {
    pub(super) fn new(seed: u64, percent: u32) -> Self {
        Self {
            random: Random::new(seed),
            percent,
            kinds: Vec::new(),
            targets: Vec::new(),
            stepped: None,
            serving: None,
        }
    }

    /// Gives each kind of message a new chance.
    pub(super) fn renew(&mut self) {
        self.kinds.clear();
    }

    fn is_chosen(&mut self, kind: Cow<'static, str>) -> bool {
        let index = self.kinds.iter().position(|(known, _)| *known == kind).unwrap_or(self.kinds.len());
        if index == self.kinds.len() {
            let is_aimed_at = self.random.percent(self.percent);
            self.kinds.push((kind, if is_aimed_at { self.random.pick(&[1, 1, 1, 2, 2, 3, 5], 1) } else { 0 }));
        }
        let left = &mut self.kinds[index].1;
        let is_chosen = *left == 1;
        *left = left.saturating_sub(1);
        is_chosen
    }
}

impl Observer for Ambush {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } => self.stepped = Some(node),
            WorldEvent::Sent { from, message: Message::Response(response), .. }
                if response.result.refusal().is_none() =>
            {
                self.serving = Some(from);
            }
            WorldEvent::Sent { id, from, to, message: message @ Message::Peer(_), .. }
                if self.percent > 0 && self.is_chosen(message.kind()) =>
            {
                self.targets.push(Target { id, from, to });
            }
            _ => {}
        }
    }
}
