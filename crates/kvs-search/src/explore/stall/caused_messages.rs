//! Tracks the messages that requests cause, to see whether they come to an end.
//!
//! Heartbeats, gossip and a circulating token go on without any request, which is fine. So a message is only tracked if
//! a chain of messages leads from a request to it, without a timer in between.

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;
use kvs_sim::world::Observer;

/// An observer that tracks clients' requests, and every message that is sent in reaction to a tracked message.
#[derive(Default)]
pub(super) struct CausedMessages {
    /// Nodes with an ID below this number are servers, and the others are clients.
    server_count: u32,
    in_flight: SortedSet<Sequence>,
    /// The nodes whose latest step handled a tracked message. A node stays in the set until its next step, because its
    /// messages may leave later, after a disk write.
    reacting: SortedSet<NodeId>,
    /// When a tracked message last arrived.
    pub(super) last_arrival: Time,
}

impl CausedMessages {
    pub(super) fn new(server_count: u32) -> Self {
        Self {
            server_count,
            ..Self::default()
        }
    }

    /// Whether any tracked message is on its way.
    pub(super) fn is_in_flight(&self) -> bool {
        !self.in_flight.is_empty()
    }
}

impl Observer for CausedMessages {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent { id, from, message, .. } => {
                let is_request = from.0 >= self.server_count && message.as_request().is_some();
                if is_request || self.reacting.contains(&from) {
                    self.in_flight.insert(id);
                }
            }
            WorldEvent::Lost { id, .. } => {
                self.in_flight.remove(&id);
            }
            WorldEvent::Delivered { id, to, .. } if self.in_flight.contains(&id) => {
                self.in_flight.remove(&id);
                self.reacting.insert(to);
                self.last_arrival = now;
            }
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } => {
                self.reacting.remove(&node);
            }
            _ => {}
        }
    }
}
