//! The methods of [`World`] that make a node's writes durable, and delay the messages and timers that wait for them.
//!
//! A message that must not leave before a write is durable is *parked* at its sender. While a message or timer waits,
//! the disk runs a sync. Writes that nothing waits for become durable by a write-back, as when an operating system
//! flushes its page cache. A disk runs only one sync or write-back at a time.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::WriteNumber;
use kvs_process::message::Timer;
use kvs_process::process::{NodeId, SendWhen};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Span;

use super::{DiskWork, Envelope, NodeSlot, Observer, ParkedMessage, PendingEvent, World};

impl World {
    /// Sets whether disks sync at once, and links neither lose nor duplicate messages at random. If so, the syncs that
    /// are in progress finish now.
    pub(crate) fn set_instant_and_reliable(&mut self, is_on: bool) {
        self.is_instant_and_reliable = is_on;
        let is_sync =
            |event: &PendingEvent| matches!(event, PendingEvent::Synced { node, .. } if self.is_syncing(*node));
        let syncs = self.queue.iter().filter(|entry| is_on && is_sync(&entry.event));
        let sequences: Vec<_> = syncs.map(|entry| entry.sequence).collect();
        for sequence in sequences {
            if let Some((ticket, _)) = self.queue.find(sequence)
                && let Some(sync) = self.queue.cancel(ticket)
            {
                self.queue.push_with_sequence(sequence, self.now.time, sync);
            }
        }
    }

    /// Returns the write that a new message from `node` has to wait for, or `None` if the message can leave now.
    pub(super) fn awaited_write(&self, node: NodeId, when: SendWhen) -> Option<WriteNumber> {
        let write = match when {
            SendWhen::AtOnce => return None,
            SendWhen::WhenWritten => self.disk(node).last_write(),
            SendWhen::WhenSynced(write) => write,
        };
        if self.disk(node).reports_durable(write) {
            None
        } else {
            Some(write)
        }
    }

    /// Keeps a message at its sender until `write` is durable. Parked messages leave in order, so the message also
    /// waits for those that were parked before it.
    pub(super) fn park(&mut self, envelope: Envelope, write: WriteNumber, when: SendWhen) {
        let sender = &mut self.nodes[envelope.from.index()];
        sender.parked.push_back(ParkedMessage {
            id: self.queue.next_sequence(),
            needs: write,
            needs_all_writes: when == SendWhen::WhenWritten,
            envelope,
        });
    }

    /// Completes a sync or write-back, which makes all writes up to `write` durable.
    pub(super) fn finish_disk_work(&mut self, node: NodeId, write: WriteNumber, observer: &mut dyn Observer) {
        let slot = &mut self.nodes[node.index()];
        Arc::make_mut(&mut slot.disk).reach_medium(write);
        slot.disk_work = DiskWork::Idle;
        observer.on_event(self.now.time, WorldEvent::Synced { node });
        self.advance_disk(node, observer);
    }

    /// Releases the messages and timers whose writes are durable, and starts the disk's next sync or write-back.
    pub(super) fn advance_disk(&mut self, node: NodeId, observer: &mut dyn Observer) {
        while let Some(parked) = self.nodes[node.index()].pop_ready_message() {
            let envelope = Envelope {
                sent: self.now.time,
                ..parked.envelope
            };
            self.dispatch(Some(parked.id), envelope, observer);
        }
        while let Some(timer) = self.nodes[node.index()].pop_ready_timer() {
            self.set_timer(node, timer, Span::ZERO);
        }
        self.start_disk_work(node);
    }

    /// Starts to make the node's writes durable: with a sync if a message or timer is waiting for them, and otherwise
    /// with a background write-back. Does nothing if all writes are durable, or if a sync is already running. This
    /// method is called again when that sync completes.
    fn start_disk_work(&mut self, node: NodeId) {
        let slot = &mut self.nodes[node.index()];
        let last_write = slot.disk.last_write();
        if last_write == slot.disk.durable() || slot.disk_work == DiskWork::Syncing {
            return;
        }

        if let Some(write) = slot.sync_target() {
            // A sync replaces a write-back in progress instead of waiting for it.
            if let DiskWork::WritingBack(ticket) = slot.disk_work {
                self.queue.cancel(ticket);
            }
            let synced = PendingEvent::Synced {
                node,
                incarnation: slot.incarnation,
                write,
            };
            let latency = if self.is_instant_and_reliable {
                Span::ZERO
            } else {
                self.disk_options.sync_latency
            };
            self.queue.push(self.now.time + latency, synced);
            slot.disk_work = DiskWork::Syncing;
        } else if slot.disk_work == DiskWork::Idle {
            let synced = PendingEvent::Synced {
                node,
                incarnation: slot.incarnation,
                write: last_write,
            };
            let ticket = self.queue.push(self.now.time + self.disk_options.write_back, synced);
            slot.disk_work = DiskWork::WritingBack(ticket);
        }
    }
}

impl NodeSlot {
    fn pop_ready_message(&mut self) -> Option<ParkedMessage> {
        self.parked
            .pop_front_if(|parked| self.disk.reports_durable(parked.needs))
    }

    fn pop_ready_timer(&mut self) -> Option<Timer> {
        let (_, timer) = self
            .after_sync
            .pop_front_if(|(write, _)| self.disk.reports_durable(*write))?;
        Some(timer)
    }

    /// Returns the newest write that the next sync should cover, or `None` if nothing waits for the disk.
    fn sync_target(&self) -> Option<WriteNumber> {
        let last_write = self.disk.last_write();
        let for_messages = self
            .parked
            .iter()
            .map(|parked| {
                if parked.needs_all_writes {
                    last_write
                } else {
                    parked.needs
                }
            })
            .max();
        let for_timers = self.after_sync.back().map(|(write, _)| *write);
        for_messages.max(for_timers)
    }
}
