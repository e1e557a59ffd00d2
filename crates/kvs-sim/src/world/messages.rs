//! The methods of [`World`] that carry messages to their receivers, and let the user interfere with single messages.
//!
//! A message on a link is either *traveling*, which means that its arrival is in the event queue, or *held* without an
//! arrival time. The user can hold any message on a link. A FIFO link also holds a message that would overtake an
//! earlier one; such a message is called *blocked*, and continues by itself when its turn comes.
//!
//! Before it gets onto its link, a message may be *parked* at its sender until a write is durable: see
//! [`disks`](super::disks). Traveling, held and parked messages all count as *in flight*.

use alloc::vec::Vec;

use kvs_process::process::{Event, NodeId};
use kvs_process::store::invariant::{LossReason, Sequence, WorldEvent};

use super::timing::DrawSite;
use super::{Envelope, MessageStatus, Observer, PendingEvent, World};

impl World {
    /// Sends a message over its link, or reports it to the observer if it is addressed to the outside of the world.
    /// `id` is `None` for a new message. A message that has waited for its sender's disk keeps the ID that it got then.
    pub(super) fn dispatch(&mut self, id: Option<Sequence>, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope {
            from, to, ref message, ..
        } = envelope;
        if to.index() >= self.nodes.len() {
            observer.on_event(self.now.time, WorldEvent::ToOutside { node: from, message });
            return;
        }

        let id = id.unwrap_or_else(|| self.queue.next_sequence());
        let link = (from, to);
        if let Some(timing) = &mut self.timing {
            timing.before_draws(self.now.time, DrawSite::link(from, to), &mut self.network.random);
        }
        let is_cut = self.network.is_cut(link);
        if is_cut || (!self.is_instant_and_reliable && self.network.draw_loss(link)) {
            let why = if is_cut { LossReason::Cut } else { LossReason::Random };
            observer.on_event(self.now.time, envelope.loss_event(id, why));
            observer.on_source_line(envelope.line);
            return;
        }

        if !self.is_instant_and_reliable && self.network.draw_duplication(link) {
            let copy_id = self.queue.next_sequence();
            self.network.push_fifo(link, copy_id);
            self.put_on_link(copy_id, envelope.clone(), observer);
        }
        self.network.push_fifo(link, id);
        self.put_on_link(id, envelope, observer);
    }

    /// Draws a latency for a message, and schedules its arrival.
    fn put_on_link(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope {
            from, to, ref message, ..
        } = envelope;
        let due = self.network.draw_arrival_time((from, to), self.now.time);
        observer.on_event(
            self.now.time,
            WorldEvent::Sent {
                id,
                from,
                to,
                due,
                message,
            },
        );
        observer.on_source_line(envelope.line);
        self.queue.push_with_sequence(id, due, PendingEvent::Arrival(envelope));
    }

    /// Handles a message that reaches the end of its link.
    pub(super) fn arrive(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, .. } = envelope;
        // On a FIFO link, the message waits for all earlier ones. `leave_link` queues it again when its turn comes.
        if self
            .network
            .fifo_position((from, to), id)
            .is_some_and(|position| position > 0)
        {
            self.blocked.insert(id);
            self.held.push((id, envelope));
            return;
        }

        self.leave_link(id, from, to);
        let why = if self.network.is_cut((from, to)) {
            LossReason::Cut
        } else if !self.nodes[to.index()].is_up {
            LossReason::Down
        } else {
            return self.accept(id, envelope, observer);
        };
        observer.on_event(self.now.time, envelope.loss_event(id, why));
    }

    /// Passes a message to the process of its receiver, which must be up.
    pub(super) fn deliver(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, message, .. } = envelope;
        observer.on_event(
            self.now.time,
            WorldEvent::Delivered {
                id,
                from,
                to,
                message: &message,
            },
        );
        self.messages_delivered += 1;
        self.step_node(to, Event::Receive { from, message }, observer);
    }

    /// Records that a message is no longer on its link. If it was blocking the next message on a FIFO link, that
    /// message is scheduled to arrive now.
    pub(super) fn leave_link(&mut self, id: Sequence, from: NodeId, to: NodeId) {
        let next = self.network.remove_fifo((from, to), id);
        if let Some(next) = next
            && self.blocked.contains(&next)
            && let Some(envelope) = self.take_held(next)
        {
            self.queue
                .push_with_sequence(next, self.now.time, PendingEvent::Arrival(envelope));
        }
    }

    /// Returns all messages that were sent and have not arrived, oldest first.
    pub fn in_flight(&self) -> Vec<(Sequence, MessageStatus, &Envelope)> {
        let traveling = self.queue.iter().filter_map(|entry| {
            let envelope = entry.event.envelope()?;
            Some((entry.sequence, MessageStatus::Traveling(entry.at), envelope))
        });
        let held = self
            .held
            .iter()
            .map(|(id, envelope)| (*id, MessageStatus::Held, envelope));
        let parked = self
            .nodes
            .iter()
            .flat_map(|slot| &slot.parked)
            .map(|parked| (parked.id, MessageStatus::Parked, &parked.envelope));

        let mut envelopes: Vec<_> = traveling.chain(held).chain(parked).collect();
        envelopes.sort_unstable_by_key(|(id, _, _)| *id);
        envelopes
    }

    /// Returns all messages that may still be handled: those in flight, and those that wait at paused or busy nodes.
    pub fn unhandled(&self) -> impl Iterator<Item = &Envelope> {
        let at_nodes = self
            .nodes
            .iter()
            .flat_map(|slot| slot.backlog.iter().chain(&slot.work_queue))
            .filter_map(|(_, event)| event.envelope());
        self.in_flight()
            .into_iter()
            .map(|(_, _, envelope)| envelope)
            .chain(at_nodes)
    }

    /// Returns how many messages from the same sender the receiver must handle before the message `id`. This is always
    /// zero unless the link is FIFO.
    pub fn messages_before(&self, id: Sequence, from: NodeId, to: NodeId) -> usize {
        let Some(on_link) = self.network.fifo_position((from, to), id) else {
            return 0;
        };
        let at_receiver = self.nodes[to.index()]
            .work_queue
            .iter()
            .filter_map(|(_, event)| event.envelope())
            .filter(|envelope| envelope.from == from)
            .count();
        on_link + at_receiver
    }

    /// Drops a message that is traveling or held. Returns false if there is no such message.
    pub fn drop_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let Some(envelope) = self.take_from_link(id) else {
            return false;
        };
        observer.on_event(self.now.time, envelope.loss_event(id, LossReason::Dropped));
        true
    }

    /// Duplicates a message that is traveling or held. Returns false if there is no such message.
    pub fn duplicate_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let envelope = match self.queue.find(id) {
            Some((_, event)) => event.envelope(),
            None => self
                .held
                .iter()
                .find(|(held, _)| *held == id)
                .map(|(_, envelope)| envelope),
        };
        let Some(envelope) = envelope.cloned() else {
            return false;
        };
        let copy_id = self.queue.next_sequence();
        self.network
            .insert_fifo_after((envelope.from, envelope.to), id, copy_id);
        self.put_on_link(
            copy_id,
            Envelope {
                sent: self.now.time,
                ..envelope
            },
            observer,
        );
        true
    }

    /// Holds a message on its link until it is released, delivered or dropped by hand. On a FIFO link, later messages
    /// wait behind it. Returns false if the message is not on a link, or if the user is already holding it.
    pub fn hold_message(&mut self, id: Sequence) -> bool {
        // A message that is waiting behind another one on a FIFO link is already in `held`. Removing it from `blocked`
        // is enough to keep it there when its turn comes.
        let was_blocked = self.blocked.remove(&id);
        if was_blocked {
            return true;
        }
        let Some(envelope) = self.take_traveling(id) else {
            return false;
        };
        self.held.push((id, envelope));
        true
    }

    /// Releases a held message: sends it over its link again, with a new latency. Returns false if it is not held.
    pub fn release_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let Some(envelope) = self.take_held(id) else {
            return false;
        };
        self.events_resumed += 1;
        self.put_on_link(
            id,
            Envelope {
                sent: self.now.time,
                ..envelope
            },
            observer,
        );
        true
    }

    /// Lets a message that is traveling or held reach the end of its link now, as the next event or one soon after.
    pub(crate) fn hurry_message(&mut self, id: Sequence) {
        if let Some(envelope) = self.take_held(id).or_else(|| self.take_traveling(id)) {
            self.events_resumed += 1;
            self.queue
                .push_with_sequence(id, self.now.time, PendingEvent::Arrival(envelope));
        }
    }

    /// Delivers a message now, even if it is held or its link is cut. If the receiver is down, the message is lost.
    /// Returns false if there is no such message, or if it [would overtake](Self::would_overtake) another one.
    pub fn deliver_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        if self.would_overtake(id) {
            return false;
        }
        let Some(envelope) = self.take_from_link(id) else {
            return false;
        };
        if self.is_up(envelope.to) {
            self.deliver(id, envelope, observer);
        } else {
            observer.on_event(self.now.time, envelope.loss_event(id, LossReason::Down));
        }
        true
    }

    /// Whether the message is on a FIFO link, behind another message that the receiver has not handled yet.
    pub fn would_overtake(&self, id: Sequence) -> bool {
        self.network
            .fifo_link_of(id)
            .is_some_and(|(from, to)| self.messages_before(id, from, to) > 0)
    }

    /// Removes a message that is traveling or held from its link.
    fn take_from_link(&mut self, id: Sequence) -> Option<Envelope> {
        let envelope = self.take_held(id).or_else(|| self.take_traveling(id))?;
        self.leave_link(id, envelope.from, envelope.to);
        Some(envelope)
    }

    fn take_held(&mut self, id: Sequence) -> Option<Envelope> {
        let index = self.held.iter().position(|(held, _)| *held == id)?;
        self.blocked.remove(&id);
        Some(self.held.remove(index).1)
    }

    fn take_traveling(&mut self, id: Sequence) -> Option<Envelope> {
        let (ticket, PendingEvent::Arrival(_)) = self.queue.find(id)? else {
            return None;
        };
        let PendingEvent::Arrival(envelope) = self.queue.cancel(ticket)? else {
            return None;
        };
        Some(envelope)
    }
}
