//! Interventions from outside a world: requests, partitions, crashes, clock changes, and changes to single messages.

use alloc::sync::Arc;

use kvs_process::disk::FileDamage;
use kvs_process::message::{Message, Timer};
use kvs_process::process::{Event, NodeId};
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::{LinkOptions, Node};

use super::{DiskWork, Due, Envelope, Loss, Observer, Sequence, World, WorldEvent};

impl World {
    /// Delivers a message from outside to a node, immediately. Returns false if the node is down.
    pub fn ask(&mut self, node: NodeId, message: Message, observer: &mut dyn Observer) -> bool {
        if !self.is_up(node) {
            return false;
        }
        observer.saw(self.now.time, WorldEvent::Asked { node, message: &message });
        self.run(node, Event::Receive { from: NodeId::OUTSIDE, message }, observer);
        true
    }

    /// Returns a node as it would be if it got this message now. The world doesn't change.
    pub fn after_receiving(&self, from: NodeId, to: NodeId, message: &Message) -> Arc<Node> {
        let mut copy = self.clone();
        copy.run(to, Event::Receive { from, message: message.clone() }, &mut ());
        copy.node(to).clone()
    }

    /// Cuts a link in one direction. A message in flight is lost if the link is still cut when it would arrive.
    pub fn cut(&mut self, from: NodeId, to: NodeId) {
        self.network.cut.insert((from, to));
    }

    /// Heals a link in one direction.
    pub fn heal(&mut self, from: NodeId, to: NodeId) {
        self.network.cut.remove(&(from, to));
    }

    pub(crate) fn heal_everything(&mut self) {
        self.network.cut.clear();
    }

    /// Changes the options of all links, for messages sent from now on. Replaces the options of single links.
    pub fn set_links(&mut self, options: LinkOptions) {
        self.network.set_options_everywhere(options);
    }

    /// Changes the options of one link in one direction, for messages sent from now on.
    pub fn set_link(&mut self, from: NodeId, to: NodeId, options: LinkOptions) {
        self.network.special.insert((from, to), options);
    }

    /// Crashes a node. It loses its memory and its timers; [`CrashFate`](kvs_process::disk::CrashFate) decides about
    /// unsynced writes. Returns false if it was already down.
    pub fn crash(&mut self, node: NodeId, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        if !core::mem::replace(&mut slot.is_up, false) {
            return false;
        }
        slot.is_paused = false;
        slot.process = Arc::new(self.fresh[node.index()].clone());
        slot.incarnation += 1;
        slot.parked.clear();
        slot.after_sync.clear();
        slot.disk_work = DiskWork::Idle;
        Arc::make_mut(&mut slot.disk).crash(self.disk_options.crash_fate, &mut self.disk_random);
        let queue = core::mem::take(&mut slot.queue);
        let backlog = core::mem::take(&mut slot.backlog);
        for (_, ticket) in core::mem::take(&mut slot.timers) {
            self.queue.cancel(ticket);
        }
        observer.saw(self.now.time, WorldEvent::Crashed { node });
        for (id, due) in queue.into_iter().chain(backlog) {
            if let Due::Arrival(Envelope { from, to, message, .. }) = due {
                self.leave_link(id, from, to);
                observer.saw(self.now.time, WorldEvent::Lost { id, from, to, message: &message, why: Loss::Down });
            }
        }
        true
    }

    /// Restarts a node that is down. It boots with the files on its disk. Returns false if it was up.
    pub fn restart(&mut self, node: NodeId, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        if core::mem::replace(&mut slot.is_up, true) {
            return false;
        }
        slot.choices = Stream::new(self.seed, Purpose::Node { node: node.0, incarnation: slot.incarnation });
        slot.clock.restart(self.now.time);
        observer.saw(self.now.time, WorldEvent::Booted { node });
        self.run(node, Event::Boot, observer);
        true
    }

    /// Crashes a node and erases its disk.
    pub fn wipe(&mut self, node: NodeId, observer: &mut dyn Observer) {
        self.crash(node, observer);
        Arc::make_mut(&mut self.nodes[node.index()].disk).wipe();
    }

    /// Flips a bit on a node's disk: see [`Disk::rot_anywhere`](kvs_process::disk::Disk::rot_anywhere). A running node
    /// does not notice it until it reads the disk. Returns false if the disk is empty.
    pub fn flip_bit(&mut self, node: NodeId, byte: u32) -> bool {
        Arc::make_mut(&mut self.nodes[node.index()].disk).rot_anywhere(byte)
    }

    /// Damages a file of a node that is down: see [`Disk::damage`](kvs_process::disk::Disk::damage). Returns false if
    /// the disk is empty.
    pub fn damage_file(&mut self, node: NodeId, how: FileDamage, byte: u32) -> bool {
        Arc::make_mut(&mut self.nodes[node.index()].disk).damage(how, byte)
    }

    /// Pauses a node, like a long garbage collection. Its events are queued. Returns false if it is down or already
    /// paused.
    pub fn pause(&mut self, node: NodeId) -> bool {
        let slot = &mut self.nodes[node.index()];
        slot.is_up && !core::mem::replace(&mut slot.is_paused, true)
    }

    /// Resumes a paused node. Its queued events happen now, oldest first. Returns false if it was not paused.
    pub fn resume(&mut self, node: NodeId) -> bool {
        let slot = &mut self.nodes[node.index()];
        if !core::mem::replace(&mut slot.is_paused, false) {
            return false;
        }
        self.resumed += slot.backlog.len();
        for (id, due) in core::mem::take(&mut slot.backlog) {
            if let Due::Timer { timer, .. } = &due {
                // A message delivered by hand makes even a paused node take a step, which may have reset or canceled
                // the timer.
                let set = slot.timers.iter_mut().find(|(set, ticket)| set == timer && ticket.sequence == id);
                if let Some((_, ticket)) = set {
                    *ticket = self.queue.push_as(id, self.now.time, due);
                }
            } else {
                self.queue.push_as(id, self.now.time, due);
            }
        }
        true
    }

    /// Sets how far a node's wall clock is ahead of true time, in microseconds. Timers are not affected.
    pub fn set_clock(&mut self, node: NodeId, offset_us: i64) {
        self.nodes[node.index()].clock.offset_us = offset_us;
    }

    /// Sets the speed of a node's monotonic clock, in percent of true time. Timers that are already set use the new
    /// speed from now on.
    pub fn set_clock_speed(&mut self, node: NodeId, speed: u32) {
        let (now, slot) = (self.now.time, &mut self.nodes[node.index()]);
        let before = slot.clock;
        slot.clock.set_speed(speed, now);
        for (timer, ticket) in &mut slot.timers {
            // A timer that came due while the node was paused is in its backlog, not in the queue.
            let Some(due) = self.queue.due(*ticket) else { continue };
            let left = before.counted_in(due.since(now));
            self.queue.cancel(*ticket);
            let timer = Due::Timer { node, timer: timer.clone() };
            *ticket = self.queue.push_as(ticket.sequence, now + slot.clock.until(left), timer);
        }
    }

    /// Fires a timer now, or triggers an [action](kvs_process::process::Process::actions). Returns false if the node
    /// has neither with this name.
    pub fn fire(&mut self, node: NodeId, name: &str, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        let is_named = |timer: &Timer| timer.name().eq_ignore_ascii_case(name);
        let named = slot.timers.iter().enumerate().filter(|(_, (timer, _))| is_named(timer));
        let timer = if let Some((index, _)) = named.min_by_key(|(_, (_, ticket))| self.queue.due(*ticket)) {
            let (timer, ticket) = slot.timers.swap_remove(index);
            self.queue.cancel(ticket);
            timer
        } else if let Some(action) = slot.process.actions().into_iter().find(is_named) {
            self.actions += 1;
            action
        } else {
            return false;
        };
        observer.saw(self.now.time, WorldEvent::Fired { node, timer: &timer });
        self.run(node, Event::Timer(timer), observer);
        true
    }

    /// Drops a message that is in flight or held. Returns false if there is no such message.
    pub fn drop_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let Some(Envelope { from, to, message, .. }) = self.take(id) else {
            return false;
        };
        observer.saw(self.now.time, WorldEvent::Lost { id, from, to, message: &message, why: Loss::Dropped });
        true
    }

    /// Duplicates a message that is in flight or held. Returns false if there is no such message.
    pub fn duplicate_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let envelope = match self.queue.find(id) {
            Some((_, Due::Arrival(envelope))) => Some(envelope),
            Some(_) => None,
            None => self.held.iter().find(|(held, _)| *held == id).map(|(_, envelope)| envelope),
        };
        let Some(envelope) = envelope.cloned() else { return false };
        let twin = self.queue.next_sequence();
        self.network.line_up_behind((envelope.from, envelope.to), id, twin);
        self.put_on_link(twin, Envelope { sent: self.now.time, ..envelope }, observer);
        true
    }

    /// Holds a message on its link until it is released, delivered or dropped by hand. On a FIFO link, later messages
    /// wait behind it. Returns false if it is not in flight.
    pub fn hold_message(&mut self, id: Sequence) -> bool {
        if self.blocked.remove(&id) {
            return true;
        }
        let Some(envelope) = self.take_travelling(id) else { return false };
        self.held.push((id, envelope));
        true
    }

    /// Releases a held message: sends it over its link again, with a new latency. Returns false if it is not held.
    pub fn release_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        let Some(envelope) = self.take_held(id) else {
            return false;
        };
        self.resumed += 1;
        self.put_on_link(id, Envelope { sent: self.now.time, ..envelope }, observer);
        true
    }

    /// Delivers a message now, even if it is held or its link is cut. If the receiver is down, the message is lost.
    /// Returns false if there is no such message, or if it [would overtake](Self::would_overtake) another one.
    pub fn deliver_message(&mut self, id: Sequence, observer: &mut dyn Observer) -> bool {
        if self.would_overtake(id) {
            return false;
        }
        let Some(envelope) = self.take(id) else {
            return false;
        };
        let Envelope { from, to, ref message, .. } = envelope;
        if self.is_up(to) {
            self.deliver(id, envelope, observer);
        } else {
            observer.saw(self.now.time, WorldEvent::Lost { id, from, to, message, why: Loss::Down });
        }
        true
    }

    /// Whether an earlier message on the FIFO link of this one has not taken effect.
    pub fn would_overtake(&self, id: Sequence) -> bool {
        self.network.link_of(id).is_some_and(|(from, to)| self.messages_before(id, from, to) > 0)
    }

    /// Removes a message that is in flight or held from its link.
    fn take(&mut self, id: Sequence) -> Option<Envelope> {
        let envelope = self.take_held(id).or_else(|| self.take_travelling(id))?;
        self.leave_link(id, envelope.from, envelope.to);
        Some(envelope)
    }

    fn take_travelling(&mut self, id: Sequence) -> Option<Envelope> {
        let (ticket, Due::Arrival(_)) = self.queue.find(id)? else { return None };
        let Due::Arrival(envelope) = self.queue.cancel(ticket)? else { return None };
        Some(envelope)
    }
}
