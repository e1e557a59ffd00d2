//! The event loop of a [`World`], which takes events from the queue and lets nodes handle them.
//!
//! A node handles one event in a *step*. It can't send messages or set timers itself, so it requests them as
//! [`Effect`]s, which the world carries out in order once the step has ended.

use alloc::sync::Arc;
use core::mem;

use kvs_process::message::Timer;
use kvs_process::process::{Effect, Event, Host, NodeId};
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::{Span, Time};

use super::queue::QueueEntry;
use super::timing::DrawSite;
use super::{ActiveTimer, Envelope, Moment, NodeSlot, Observer, PendingEvent, World};

/// How a node's step has ended.
#[derive(PartialEq, Eq)]
enum StepExit {
    Returned,
    Panicked,
}

impl World {
    /// Executes the next event. Returns false if there is none.
    pub fn step(&mut self, observer: &mut dyn Observer) -> bool {
        let Some(QueueEntry { at, sequence, event }) = self.queue.pop() else {
            return false;
        };
        self.now = self.now.after_event(at);
        self.events_executed += 1;
        self.handle_event(sequence, event, observer);
        true
    }

    /// Executes all events up to and including `until`, and sets the clock to it.
    pub fn advance_to(&mut self, until: Time, observer: &mut dyn Observer) {
        self.advance_to_moment(until.into(), observer);
    }

    /// Executes all events before `until.time`, and the first `until.events` events at that time.
    pub fn advance_to_moment(&mut self, until: Moment, observer: &mut dyn Observer) {
        while self.next_moment().is_some_and(|next| next <= until) {
            self.step(observer);
        }
        if until.time > self.now.time {
            self.now = Moment {
                time: until.time,
                events: 0,
            };
        }
    }

    /// Returns the moment right after the next event, if there is one.
    pub(crate) fn next_moment(&mut self) -> Option<Moment> {
        self.queue.next_time().map(|next| self.now.after_event(next))
    }

    fn handle_event(&mut self, id: Sequence, event: PendingEvent, observer: &mut dyn Observer) {
        let node = event.node();
        let slot = &mut self.nodes[node.index()];
        // A pause stops the process, but not its disk.
        if slot.is_paused && !matches!(event, PendingEvent::Synced { .. }) {
            slot.backlog.push((id, event));
            return;
        }

        match event {
            PendingEvent::Arrival(envelope) => self.arrive(id, envelope, observer),
            // A busy node handles a timer only after the messages that are already waiting.
            PendingEvent::Timer { .. } if !slot.work_queue.is_empty() => self.enqueue_work(node, id, event),
            PendingEvent::Timer { timer, .. } => {
                slot.timers.retain(|active| active.ticket.sequence != id);
                self.handle_timer(node, timer, observer);
            }
            PendingEvent::Synced { incarnation, write, .. } => {
                if slot.incarnation == incarnation {
                    self.finish_disk_work(node, write, observer);
                }
            }
            PendingEvent::WorkDone { incarnation, .. } => {
                if slot.incarnation == incarnation {
                    self.finish_work(node, observer);
                }
            }
        }
    }

    pub(super) fn handle_timer(&mut self, node: NodeId, timer: Timer, observer: &mut dyn Observer) {
        observer.on_event(self.now.time, WorldEvent::Fired { node, timer: &timer });
        self.step_node(node, Event::Timer(timer), observer);
    }

    /// Lets a node handle an event, and carries out the effects. If the node halts or panics, it crashes.
    pub(super) fn step_node(&mut self, node: NodeId, event: Event, observer: &mut dyn Observer) {
        let previous_write = self.disk(node).last_write();
        let exit = self.call_process(node, event);
        let has_written = self.disk(node).last_write() != previous_write;

        // If the node halts, its effects are dropped, except for its marks, which only inform the observer.
        let halts = self.effects.iter().any(|effect| matches!(effect, Effect::Halt(_)));
        if halts {
            self.effects.retain(|effect| matches!(effect, Effect::Mark { .. }));
        }
        let waits_for_disk = self.apply_effects(node, observer);

        if halts || exit == StepExit::Panicked {
            self.crash(node, observer);
        } else if has_written || waits_for_disk {
            self.advance_disk(node, observer);
        }
    }

    /// Passes an event to a node's process, which leaves its effects in `self.effects`.
    fn call_process(&mut self, node: NodeId, event: Event) -> StepExit {
        let slot = &mut self.nodes[node.index()];
        if let Some(timing) = &mut self.timing {
            timing.before_draws(self.now.time, DrawSite::node(node), &mut slot.choices);
        }
        let process = Arc::make_mut(&mut slot.process);
        let host = Host {
            me: node,
            incarnation: slot.incarnation,
            clocks: slot.clock.read(self.now.time),
            effects: &mut self.effects,
            disk: &mut slot.disk,
            choices: &mut slot.choices,
        };
        let Some(guard) = &self.guard else {
            process.step(event, host);
            return StepExit::Returned;
        };

        let context = Some((node, event.clone()));
        // `guard.catch` takes an `FnMut`, which can't move out of its captures. So put `event` and `host` in an
        // `Option` that the closure can `take`.
        let mut arguments = Some((event, host));
        let mut step = || {
            if let Some((event, host)) = arguments.take() {
                process.step(event, host);
            }
        };
        if let Err(panic) = guard.catch(context, &mut step) {
            self.first_panic.get_or_insert((node, panic));
            return StepExit::Panicked;
        }
        StepExit::Returned
    }

    /// Carries out the effects of a node's step. Returns true if one of them has to wait for the disk.
    fn apply_effects(&mut self, node: NodeId, observer: &mut dyn Observer) -> bool {
        let mut effects = mem::take(&mut self.effects);
        // Report the source line that changed the node's data before anything else. Observers attach a line to the last
        // event they saw, which must still be the event that caused this step.
        if let Some(Effect::Changed(line)) = effects.iter().find(|effect| matches!(effect, Effect::Changed(_))) {
            observer.on_source_line(*line);
        }

        let mut waits_for_disk = false;
        for effect in effects.drain(..) {
            match effect {
                Effect::Send {
                    to,
                    message,
                    leaves,
                    line,
                } => {
                    let envelope = Envelope {
                        from: node,
                        to,
                        sent: self.now.time,
                        message,
                        line,
                    };
                    if let Some(write) = self.awaited_write(node, leaves) {
                        self.park(envelope, write, leaves);
                        waits_for_disk = true;
                    } else {
                        self.dispatch(None, envelope, observer);
                    }
                }
                Effect::SetTimer { timer, after } => self.set_timer(node, timer, after),
                Effect::Sync(timer) => {
                    let slot = &mut self.nodes[node.index()];
                    slot.after_sync.push_back((slot.disk.last_write(), timer));
                    waits_for_disk = true;
                }
                Effect::CancelTimer(timer) => self.cancel_timer(node, &timer),
                Effect::Mark { mark, subject, line } => {
                    observer.on_event(self.now.time, WorldEvent::Marked { node, mark, subject });
                    observer.on_source_line(line);
                }
                Effect::RuleApplied(rule) => {
                    if !self.applied_rules.contains(&rule) {
                        Arc::make_mut(&mut self.applied_rules).push(rule);
                    }
                }
                // `Changed` was reported above, and `step_node` handles `Halt`.
                Effect::Changed(_) | Effect::Halt(_) => {}
            }
        }

        // Keep the buffer's allocation for the next step.
        self.effects = effects;
        waits_for_disk
    }

    /// Sets a timer, or resets it if it is already set. `after` is measured on the node's own clock.
    pub(super) fn set_timer(&mut self, node: NodeId, timer: Timer, after: Span) {
        let NodeSlot { clock, timers, .. } = &mut self.nodes[node.index()];
        let due = self.now.time + clock.to_true_span(after);
        let ticket = self.queue.push(
            due,
            PendingEvent::Timer {
                node,
                timer: timer.clone(),
            },
        );
        match timers.iter_mut().find(|active| active.timer == timer) {
            Some(active) => {
                let old = mem::replace(&mut active.ticket, ticket);
                self.queue.cancel(old);
            }
            None => timers.push(ActiveTimer { timer, ticket }),
        }
    }

    fn cancel_timer(&mut self, node: NodeId, timer: &Timer) {
        let timers = &mut self.nodes[node.index()].timers;
        if let Some(index) = timers.iter().position(|active| active.timer == *timer) {
            let ActiveTimer { ticket, .. } = timers.swap_remove(index);
            self.queue.cancel(ticket);
        }
    }
}
