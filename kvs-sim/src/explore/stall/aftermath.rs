//! Follows the messages that requests cause, to see whether they come to an end.
//!
//! Heartbeats, gossip and a token that circles go on without any request, and that is all right. So a message counts
//! only if a chain of messages leads from a request to it, without a timer in between.

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;

use crate::world::Observer;

#[derive(Default)]
pub(super) struct Aftermath {
    /// The number of servers. Clients come after them.
    servers: u32,
    in_flight: SortedSet<Sequence>,
    /// The nodes whose last step was for such a message. What they send may leave later, after a write to the disk.
    busy: SortedSet<NodeId>,
    /// When such a message has last arrived.
    pub(super) last_arrival: Time,
}

impl Aftermath {
    pub(super) fn new(servers: u32) -> Self {
        Self { servers, ..Self::default() }
    }

    /// Whether such a message is on its way.
    pub(super) fn is_in_flight(&self) -> bool {
        !self.in_flight.is_empty()
    }
}

impl Observer for Aftermath {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent { id, from, message, .. } => {
                let is_request = from.0 >= self.servers && message.as_request().is_some();
                if is_request || self.busy.contains(&from) {
                    self.in_flight.insert(id);
                }
            }
            WorldEvent::Lost { id, .. } => _ = self.in_flight.remove(&id),
            WorldEvent::Delivered { id, to, .. } if self.in_flight.contains(&id) => {
                self.in_flight.remove(&id);
                self.busy.insert(to);
                self.last_arrival = now;
            }
            WorldEvent::Delivered { to: node, .. } | WorldEvent::Fired { node, .. } => _ = self.busy.remove(&node),
            _ => {}
        }
    }
}
