//! The event loop: executes one event after the other, with its effects.

use alloc::sync::Arc;

use kvs_process::message::Timer;
use kvs_process::process::{Effect, Event, Host, NodeId, SendWhen};
use kvs_process::time::{Span, Time};

use super::{DiskWork, Due, Envelope, Loss, Moment, NodeSlot, Observer, ParkedMessage, Sequence, World, WorldEvent};

impl World {
    /// Executes the next event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        let Some((at, id, due)) = self.queue.pop() else {
            return false;
        };
        self.now = self.now.after_event(at);
        self.events += 1;
        self.handle_due(id, due, observer);
        true
    }

    /// Executes all events up to and including `until`, and sets the clock to it.
    pub fn advance_to(&mut self, until: Time, observer: &mut dyn Observer) {
        self.advance_to_moment(Moment { time: until, events: u32::MAX }, observer);
    }

    /// Executes all events before the time of `until`, and at that time as many as `until.events` says.
    pub fn advance_to_moment(&mut self, until: Moment, observer: &mut dyn Observer) {
        while self.next_moment().is_some_and(|next| next <= until) {
            self.step(observer);
        }
        if until.time > self.now.time {
            self.now = Moment { time: until.time, events: 0 };
        }
    }

    pub(crate) fn next_moment(&mut self) -> Option<Moment> {
        self.queue.next_at().map(|next| self.now.after_event(next))
    }

    fn handle_due(&mut self, id: Sequence, due: Due, observer: &mut dyn Observer) {
        let node = match &due {
            Due::Arrival(envelope) => envelope.to,
            Due::Timer { node, .. } | Due::Synced { node, .. } | Due::Worked { node, .. } => *node,
        };
        let slot = &mut self.nodes[node.index()];
        if slot.is_paused && !matches!(due, Due::Synced { .. }) {
            slot.backlog.push((id, due));
            return;
        }
        match due {
            Due::Arrival(envelope) => self.arrive(id, envelope, observer),
            Due::Timer { .. } if !slot.queue.is_empty() => self.enqueue(node, id, due),
            Due::Timer { timer, .. } => {
                slot.timers.retain(|(set, _)| *set != timer);
                observer.saw(self.now.time, WorldEvent::Fired { node, timer: &timer });
                self.run(node, Event::Timer(timer), observer);
            }
            Due::Synced { incarnation, write, .. } => {
                if slot.incarnation == incarnation {
                    Arc::make_mut(&mut slot.disk).reach_medium(write);
                    slot.disk_work = DiskWork::Idle;
                    observer.saw(self.now.time, WorldEvent::Synced { node });
                    self.advance_disk(node, observer);
                }
            }
            Due::Worked { incarnation, .. } => {
                if slot.incarnation == incarnation {
                    self.finish_work(node, observer);
                }
            }
        }
    }

    fn arrive(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, ref message, .. } = envelope;
        if self.network.place((from, to), id).is_some_and(|place| place > 0) {
            self.blocked.insert(id);
            self.held.push((id, envelope));
            return;
        }
        self.leave_link(id, from, to);
        let why = if self.network.is_cut((from, to)) {
            Loss::Cut
        } else if !self.nodes[to.index()].is_up {
            Loss::Down
        } else {
            return self.accept(id, envelope, observer);
        };
        observer.saw(self.now.time, WorldEvent::Lost { id, from, to, message, why });
    }

    /// Notes that a message is no longer on its link. The next one arrives now if it has only waited for this one.
    pub(super) fn leave_link(&mut self, id: Sequence, from: NodeId, to: NodeId) {
        if let Some(next) = self.network.leave_line((from, to), id)
            && self.blocked.contains(&next)
            && let Some(envelope) = self.take_held(next)
        {
            self.queue.push_as(next, self.now.time, Due::Arrival(envelope));
        }
    }

    pub(super) fn take_held(&mut self, id: Sequence) -> Option<Envelope> {
        let index = self.held.iter().position(|(held, _)| *held == id)?;
        self.blocked.remove(&id);
        Some(self.held.remove(index).1)
    }

    /// Lets a message take effect at a running node.
    pub(super) fn deliver(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, message, .. } = envelope;
        observer.saw(self.now.time, WorldEvent::Delivered { id, from, to, message: &message });
        self.delivered += 1;
        self.run(to, Event::Receive { from, message }, observer);
    }

    pub(super) fn run(&mut self, node: NodeId, event: Event, observer: &mut dyn Observer) {
        let slot = &mut self.nodes[node.index()];
        if let Some(pins) = &mut self.pins {
            pins.before_draws(self.now.time, (node, node), &mut slot.choices);
        }
        let process = Arc::make_mut(&mut slot.process);
        let clocks = slot.clock.read(self.now.time);
        let before = slot.disk.last_write();
        let (effects, disk, choices) = (&mut self.effects, &mut slot.disk, &mut slot.choices);
        let host = Host { me: node, incarnation: slot.incarnation, clocks, effects, disk, choices };
        let mut has_panicked = false;
        match &self.guard {
            None => process.step(event, host),
            Some(guard) => {
                let place = Some((node, event.clone()));
                let mut event = Some((event, host));
                let mut step = || {
                    if let Some((event, host)) = event.take() {
                        process.step(event, host);
                    }
                };
                if let Err(message) = guard.catch(place, &mut step) {
                    self.first_panic.get_or_insert((node, message));
                    has_panicked = true;
                }
            }
        }
        let has_written = slot.disk.last_write() != before;

        let mut effects = core::mem::take(&mut self.effects);
        let halts = effects.iter().any(|effect| matches!(effect, Effect::Halt(_)));
        if halts {
            effects.retain(|effect| matches!(effect, Effect::Mark { .. }));
        }
        // Before the other effects, because this line belongs to the event that has caused the step.
        if let Some(Effect::Changed(line)) = effects.iter().find(|effect| matches!(effect, Effect::Changed(_))) {
            observer.saw_line(*line);
        }
        let mut has_parked = false;
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { to, message, leaves, line } => {
                    let envelope = Envelope { from: node, to, sent: self.now.time, message, line };
                    let slot = &mut self.nodes[node.index()];
                    let needs = match leaves {
                        SendWhen::AtOnce => None,
                        SendWhen::WhenWritten => Some(slot.disk.last_write()),
                        SendWhen::WhenSynced(write) => Some(write),
                    };
                    match needs {
                        // Waiting messages of a node are sent in order, so a parked one delays those behind it that
                        // also wait for writes.
                        Some(needs) if !slot.disk.admits(needs) => {
                            let id = self.queue.next_sequence();
                            let takes_all = leaves == SendWhen::WhenWritten;
                            slot.parked.push_back(ParkedMessage { id, needs, takes_all, envelope });
                            has_parked = true;
                        }
                        _ => self.dispatch(None, envelope, observer),
                    }
                }
                Effect::SetTimer { timer, after } => self.set_timer(node, timer, after),
                Effect::Sync(timer) => {
                    let slot = &mut self.nodes[node.index()];
                    slot.after_sync.push_back((slot.disk.last_write(), timer));
                    has_parked = true;
                }
                Effect::CancelTimer(timer) => {
                    let timers = &mut self.nodes[node.index()].timers;
                    if let Some(index) = timers.iter().position(|(set, _)| *set == timer) {
                        let (_, ticket) = timers.swap_remove(index);
                        self.queue.cancel(ticket);
                    }
                }
                Effect::Mark { mark, subject, line } => {
                    observer.saw(self.now.time, WorldEvent::Marked { node, mark, subject });
                    observer.saw_line(line);
                }
                Effect::RuleApplied(rule) => {
                    if !self.applied_rules.contains(&rule) {
                        Arc::make_mut(&mut self.applied_rules).push(rule);
                    }
                }
                Effect::Changed(_) | Effect::Halt(_) => {}
            }
        }
        self.effects = effects;
        if halts || has_panicked {
            self.crash(node, observer);
            return;
        }
        if has_written || has_parked {
            self.advance_disk(node, observer);
        }
    }

    fn set_timer(&mut self, node: NodeId, timer: Timer, after: Span) {
        let NodeSlot { clock, timers, .. } = &mut self.nodes[node.index()];
        let ticket = self.queue.push(self.now.time + clock.until(after), Due::Timer { node, timer: timer.clone() });
        match timers.iter_mut().find(|(set, _)| *set == timer) {
            Some((_, old)) => {
                let old = core::mem::replace(old, ticket);
                self.queue.cancel(old);
            }
            None => timers.push((timer, ticket)),
        }
    }

    /// Releases the messages and timers whose writes are durable, and starts the disk's next sync or write-back.
    pub(super) fn advance_disk(&mut self, node: NodeId, observer: &mut dyn Observer) {
        loop {
            let slot = &mut self.nodes[node.index()];
            let disk = &slot.disk;
            let Some(parked) = slot.parked.pop_front_if(|parked| disk.admits(parked.needs)) else {
                break;
            };
            let envelope = Envelope { sent: self.now.time, ..parked.envelope };
            self.dispatch(Some(parked.id), envelope, observer);
        }
        while let NodeSlot { after_sync, disk, .. } = &mut self.nodes[node.index()]
            && let Some((_, timer)) = after_sync.pop_front_if(|(needs, _)| disk.admits(*needs))
        {
            self.set_timer(node, timer, Span::ZERO);
        }
        let slot = &mut self.nodes[node.index()];
        let write = slot.disk.last_write();
        if write == slot.disk.durable() || slot.disk_work == DiskWork::Syncing {
            return;
        }
        // A sync covers the writes that parked messages need, and later ones only if a message waits for all writes.
        let asked = slot.parked.iter().map(|parked| if parked.takes_all { write } else { parked.needs }).max();
        let asked = asked.max(slot.after_sync.back().map(|(needs, _)| *needs));
        let wants_sync = asked.is_some();
        let latency = match (wants_sync, slot.disk_work) {
            (true, DiskWork::WritingBack(ticket)) => {
                self.queue.cancel(ticket);
                self.disk_options.sync_latency
            }
            (true, _) => self.disk_options.sync_latency,
            (false, DiskWork::WritingBack(_)) => return,
            (false, _) => self.disk_options.write_back,
        };
        let due = Due::Synced { node, incarnation: slot.incarnation, write: asked.unwrap_or(write) };
        let ticket = self.queue.push(self.now.time + latency, due);
        slot.disk_work = if wants_sync { DiskWork::Syncing } else { DiskWork::WritingBack(ticket) };
    }

    /// Sends a message over its link, or reports it to the observer if it goes to the outside.
    pub(super) fn dispatch(&mut self, id: Option<Sequence>, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, ref message, .. } = envelope;
        if to.index() >= self.nodes.len() {
            observer.saw(self.now.time, WorldEvent::Told { node: from, message });
            return;
        }
        let id = id.unwrap_or_else(|| self.queue.next_sequence());
        let link = (from, to);
        if let Some(pins) = &mut self.pins {
            pins.before_draws(self.now.time, link, &mut self.network.random);
        }
        let is_cut = self.network.is_cut(link);
        if is_cut || self.network.is_lost(link) {
            let why = if is_cut { Loss::Cut } else { Loss::Random };
            observer.saw(self.now.time, WorldEvent::Lost { id, from, to, message, why });
            observer.saw_line(envelope.line);
            return;
        }
        if self.network.is_duplicated(link) {
            let twin = self.queue.next_sequence();
            self.network.line_up(link, twin);
            self.put_on_link(twin, envelope.clone(), observer);
        }
        self.network.line_up(link, id);
        self.put_on_link(id, envelope, observer);
    }

    pub(super) fn put_on_link(&mut self, id: Sequence, envelope: Envelope, observer: &mut dyn Observer) {
        let Envelope { from, to, ref message, .. } = envelope;
        let due = self.network.due((from, to), self.now.time);
        observer.saw(self.now.time, WorldEvent::Sent { id, from, to, due, message });
        observer.saw_line(envelope.line);
        self.queue.push_as(id, due, Due::Arrival(envelope));
    }
}
