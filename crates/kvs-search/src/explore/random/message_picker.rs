//! Picks individual messages between servers, so that a fault can hit right after they are sent.
//!
//! Most messages are heartbeats and acknowledgments, so a uniformly random message is hardly ever a vote. The picker
//! gives each *kind* of message the same chance instead, however rare it is.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;
use kvs_sim::world::Observer;

use super::RunRng;

/// A message that was picked for a fault.
#[derive(Clone, Copy)]
pub(super) struct PickedMessage {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

/// Counts down the messages of one kind, until it reaches the one to pick for a fault.
struct Countdown {
    kind: Cow<'static, str>,
    /// How many messages to skip before picking one. `None` if no further message of this kind will be picked.
    to_skip: Option<u32>,
}

/// Watches the messages between servers, and picks some of them as targets for faults. It picks at most one message of
/// each kind until it is [reset](Self::reset).
pub(super) struct MessagePicker {
    random: RunRng,
    /// The chance, for each kind of message, that one of its messages is picked.
    percent: u32,
    /// A countdown for each kind that has been sent since the last reset.
    countdowns: Vec<Countdown>,
    /// The messages that have been picked, and are waiting for the run to apply a fault to them.
    pub(super) picked: Vec<PickedMessage>,
    /// The node that most recently handled a message or a timer.
    pub(super) last_stepped: Option<NodeId>,
    /// The server that most recently served a request. It stands in for the leader if servers don't report one.
    pub(super) last_responder: Option<NodeId>,
}

impl MessagePicker {
    pub(super) fn new(seed: u64, percent: u32) -> Self {
        Self {
            random: RunRng::new(seed),
            percent,
            countdowns: Vec::new(),
            picked: Vec::new(),
            last_stepped: None,
            last_responder: None,
        }
    }

    /// Gives each kind of message a new chance to be picked.
    pub(super) fn reset(&mut self) {
        self.countdowns.clear();
    }

    /// Counts a message that was just sent, and picks it if the countdown of its kind runs out.
    fn on_sent(&mut self, kind: Cow<'static, str>, message: PickedMessage) {
        let countdown = self.countdown(kind);
        let is_picked = countdown.to_skip == Some(0);
        countdown.to_skip = countdown.to_skip.and_then(|count| count.checked_sub(1));
        if is_picked {
            self.picked.push(message);
        }
    }

    /// Returns the countdown for a kind of message. If the kind is new, draws its start value first.
    fn countdown(&mut self, kind: Cow<'static, str>) -> &mut Countdown {
        const START_VALUES: [u32; 7] = [0, 0, 0, 1, 1, 2, 4];

        let index = match self.countdowns.iter().position(|known| known.kind == kind) {
            Some(index) => index,
            None => {
                let will_pick = self.random.percent(self.percent);
                let to_skip = will_pick.then(|| self.random.one_of(START_VALUES));
                self.countdowns.push(Countdown { kind, to_skip });
                self.countdowns.len() - 1
            }
        };
        &mut self.countdowns[index]
    }
}

impl Observer for MessagePicker {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } => self.last_stepped = Some(node),
            WorldEvent::Sent {
                from,
                message: Message::Response(response),
                ..
            } if response.result.refusal().is_none() => {
                self.last_responder = Some(from);
            }
            WorldEvent::Sent {
                id,
                from,
                to,
                message: message @ Message::Peer(_),
                ..
            } if self.percent > 0 => {
                self.on_sent(message.kind(), PickedMessage { id, from, to });
            }
            _ => {}
        }
    }
}
