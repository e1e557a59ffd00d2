//! Records what happens in a simulation step, so that a random run can then hold back or duplicate the messages that
//! were sent in that step.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;
use kvs_sim::world::Observer;

/// The ID, the endpoints and the kind of a message, without its content.
#[derive(Clone)]
pub(super) struct MessageHeader {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) kind: Cow<'static, str>,
}

impl MessageHeader {
    /// Whether the message goes from one server to a different server.
    pub(super) fn is_between_servers(&self, config: &ClusterConfig) -> bool {
        self.from != self.to && config.is_server(self.from) && config.is_server(self.to)
    }
}

/// Records which node takes a step, and what is sent. Its owner resets it after each step, with [`core::mem::take`].
#[derive(Default)]
pub(super) struct StepObserver {
    /// The node that has received a message, handled a timer or booted.
    pub(super) node: Option<NodeId>,
    pub(super) sent: Vec<MessageHeader>,
}

impl StepObserver {
    /// Returns the sender of the last message. There can be a sender even if no node took a step: a message that was
    /// waiting for a disk write is sent when that write completes.
    pub(super) fn sender(&self) -> Option<NodeId> {
        self.sent.last().map(|message| message.from)
    }
}

impl Observer for StepObserver {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent {
                id, from, to, message, ..
            } => {
                self.sent.push(MessageHeader {
                    id,
                    from,
                    to,
                    kind: message.kind(),
                });
            }
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } | WorldEvent::Booted { node } => {
                self.node = Some(node);
            }
            _ => {}
        }
    }
}
