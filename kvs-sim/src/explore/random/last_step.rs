//! Observes the messages of a step, for the styles that decide their fates one by one.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;

use crate::world::Observer;

/// A message that was sent.
#[derive(Clone)]
pub(super) struct Sent {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) kind: Cow<'static, str>,
}

impl Sent {
    pub(super) fn is_between_servers(&self, config: &ClusterConfig) -> bool {
        self.from != self.to && config.is_server(self.from) && config.is_server(self.to)
    }
}

/// Observes which node takes a step, and what it sends.
#[derive(Default)]
pub(super) struct LastStep {
    pub(super) node: Option<NodeId>,
    pub(super) sent: Vec<Sent>,
}

impl LastStep {
    /// Returns the node that has sent something. It has taken no step if the messages have waited for its disk.
    pub(super) fn sender(&self) -> Option<NodeId> {
        self.sent.last().map(|message| message.from)
    }
}

impl Observer for LastStep {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent { id, from, to, message, .. } => {
                self.sent.push(Sent { id, from, to, kind: message.kind() });
            }
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } | WorldEvent::Booted { node } => {
                self.node = Some(node);
            }
            _ => {}
        }
    }
}
