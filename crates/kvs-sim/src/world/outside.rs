//! The methods by which a [`World`] is changed from outside: requests, partitions, crashes, pauses, disk damage and
//! clock changes.
//!
//! All of them take effect immediately, and don't advance the time. Interventions that affect a single message are in
//! [`messages`](super::messages).

use alloc::sync::Arc;
use core::mem;

use kvs_process::disk::FileDamage;
use kvs_process::message::{Message, Timer};
use kvs_process::process::{Event, NodeId};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::invariant::{LossReason, WorldEvent};
use kvs_process::store::{LinkOptions, Node};

use super::{ActiveTimer, DiskWork, Observer, PendingEvent, World};

impl World {
    /// Delivers a message from outside to a node, immediately. Returns false if the node is down.
    pub fn send_from_outside(&mut self, node: NodeId, message: Message, observer: &mut dyn Observer) -> bool {
        if !self.is_up(node) {
            return false;
        }
        observer.on_event(
            self.now.time,
            WorldEvent::FromOutside {
                node,
                message: &message,
            },
        );
        self.step_node(
            node,
            Event::Receive {
                from: NodeId::OUTSIDE,
                message,
            },
            observer,
        );
        true
    }

    /// Returns the state that the node `to` would have if it received `message` now. The world doesn't change.
    pub fn after_receiving(&self, from: NodeId, to: NodeId, message: &Message) -> Arc<Node> {
        let mut copy = self.clone();
        copy.step_node(
            to,
            Event::Receive {
                from,
                message: message.clone(),
            },
            &mut (),
        );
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

    /// Changes the options of all links, for messages sent from now on. Undoes all calls of [`Self::set_link`].
    pub fn set_links(&mut self, options: LinkOptions) {
        self.network.set_options_everywhere(options);
    }

    /// Changes the options of one link in one direction, for messages sent from now on.
    pub fn set_link(&mut self, from: NodeId, to: NodeId, options: LinkOptions) {
        self.network.overrides.insert((from, to), options);
    }

    /// Crashes a node, which loses its memory and its timers. The disk's [`CrashFate`](kvs_process::disk::CrashFate)
    /// decides what happens to unsynced writes. Returns false if the node was already down.
    pub fn crash(&mut self, node: NodeId, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        if !slot.is_up {
            return false;
        }

        slot.is_up = false;
        slot.is_paused = false;
        slot.process = Arc::new(self.initial_nodes[node.index()].clone());
        slot.incarnation += 1;
        slot.parked.clear();
        slot.after_sync.clear();
        slot.disk_work = DiskWork::Idle;
        Arc::make_mut(&mut slot.disk).crash(self.disk_options.crash_fate, &mut self.disk_random);
        let work_queue = mem::take(&mut slot.work_queue);
        let backlog = mem::take(&mut slot.backlog);
        for ActiveTimer { ticket, .. } in mem::take(&mut slot.timers) {
            self.queue.cancel(ticket);
        }
        observer.on_event(self.now.time, WorldEvent::Crashed { node });

        // Messages that have reached the node but were not handled yet are lost with its memory.
        for (id, event) in work_queue.into_iter().chain(backlog) {
            if let PendingEvent::Arrival(envelope) = event {
                self.leave_link(id, envelope.from, envelope.to);
                observer.on_event(self.now.time, envelope.loss_event(id, LossReason::Down));
            }
        }
        true
    }

    /// Restarts a node that is down. It boots with the files on its disk. Returns false if it was up.
    pub fn restart(&mut self, node: NodeId, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        if slot.is_up {
            return false;
        }

        slot.is_up = true;
        slot.choices = Stream::new(
            self.seed,
            StreamPurpose::Node {
                node: node.0,
                incarnation: slot.incarnation,
            },
        );
        slot.clock.restart(self.now.time);
        observer.on_event(self.now.time, WorldEvent::Booted { node });
        self.step_node(node, Event::Boot, observer);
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

    /// Pauses a node, as a long garbage collection would. Its events wait until it resumes. Returns false if the node
    /// is down or already paused.
    pub fn pause(&mut self, node: NodeId) -> bool {
        let slot = &mut self.nodes[node.index()];
        if !slot.is_up || slot.is_paused {
            return false;
        }
        slot.is_paused = true;
        true
    }

    /// Resumes a paused node. Its queued events happen now, oldest first. Returns false if it was not paused.
    pub fn resume(&mut self, node: NodeId) -> bool {
        let slot = &mut self.nodes[node.index()];
        if !slot.is_paused {
            return false;
        }

        slot.is_paused = false;
        self.events_resumed += slot.backlog.len();
        for (id, event) in mem::take(&mut slot.backlog) {
            if let PendingEvent::Timer { timer, .. } = &event {
                // Skip a timer that was reset or canceled after it came due. That can happen during a pause, because
                // even a paused node handles a message that the user delivers by hand.
                let still_set = slot.timers.iter_mut().find(|active| active.is_fired_by(id, timer));
                if let Some(active) = still_set {
                    active.ticket = self.queue.push_with_sequence(id, self.now.time, event);
                }
            } else {
                self.queue.push_with_sequence(id, self.now.time, event);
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
        let now = self.now.time;
        let slot = &mut self.nodes[node.index()];
        let old_clock = slot.clock;
        slot.clock.set_speed(speed, now);

        for ActiveTimer { timer, ticket } in &mut slot.timers {
            // A timer that came due while the node was paused is in its backlog, not in the queue.
            let Some(due) = self.queue.due(*ticket) else { continue };
            let remaining = old_clock.to_local_span(due.since(now));
            self.queue.cancel(*ticket);
            let timer = PendingEvent::Timer {
                node,
                timer: timer.clone(),
            };
            *ticket = self
                .queue
                .push_with_sequence(ticket.sequence, now + slot.clock.to_true_span(remaining), timer);
        }
    }

    /// Fires the timer called `name` now; if there are several, the one that is due first. If no such timer is set,
    /// triggers the node's [action](kvs_process::process::Process::actions) of that name. Returns false if there is
    /// neither.
    pub fn fire(&mut self, node: NodeId, name: &str, observer: &mut dyn Observer) -> bool {
        let slot = &mut self.nodes[node.index()];
        let is_named = |timer: &Timer| timer.name().eq_ignore_ascii_case(name);
        let earliest = slot
            .timers
            .iter()
            .enumerate()
            .filter(|(_, active)| is_named(&active.timer))
            .min_by_key(|(_, active)| self.queue.due(active.ticket));

        let timer = if let Some((index, _)) = earliest {
            let ActiveTimer { timer, ticket } = slot.timers.swap_remove(index);
            self.queue.cancel(ticket);
            timer
        } else if let Some(action) = slot.process.actions().into_iter().find(is_named) {
            self.actions_triggered += 1;
            action
        } else {
            return false;
        };
        self.handle_timer(node, timer, observer);
        true
    }
}
