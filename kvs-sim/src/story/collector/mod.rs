//! Replays a timed run, and collects the [facts](StoryFact) for its [story](super).
//!
//! The [`Collector`] goes through the run one event at a time. Inputs, such as a crash, count as events here. This file
//! drives the replay, and hands each entry of the trace to the methods in [`faults`], [`requests`], [`server_steps`]
//! and [`sends`]. At the end, [`finish`] tidies up the facts.

mod faults;
mod finish;
mod requests;
mod sends;
mod server_steps;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::model::{KVSResponse, RequestId};
use kvs_process::process::{DAMAGED, NodeId};
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use super::facts::{EventNumber, FactKind, StoryFact};
use super::messages::{MessageHistory, StepCause};
use super::rules::UnguardedSteps;
use super::servers::ServerTracker;
use crate::explore::Counterexample;
use crate::world::{Moment, World};
use crate::{Runner, Trace, TraceEntry, TraceEvent, describe};

/// The replay gives up on a runaway run once more events than this are pending, or have happened in a single instant.
const BURST_MAX: usize = 50_000;

/// The parts of a [`Story`](super::Story), before its facts are grouped into steps.
pub(super) struct CollectedFacts {
    pub(super) facts: Vec<StoryFact>,
    /// The full text of the last few messages that made a server do something unusual, such as dropping log entries.
    pub(super) messages: Vec<String>,
    /// One line for each server at the end of the run.
    pub(super) servers: Vec<String>,
}

/// Collects the facts of a counterexample's run, up to its violation.
pub(super) fn collect(counterexample: &Counterexample, names: &Names) -> CollectedFacts {
    let mut boot_trace = Trace::default();
    let mut runner = Runner::new(counterexample.recording.clone(), &mut boot_trace);
    let mut collector = Collector::new(counterexample, names, runner.world());
    collector.note_sent(boot_trace.entries(), None);
    if let Some((server, _)) = runner.world().first_panic() {
        collector.add_fact(FactKind::Change, format!("{} fails as it starts", names.name(*server)));
    }

    while runner.has_step_by(counterexample.at) && !is_aborted(runner.world()) {
        collector.advance(&mut runner);
    }
    collector.finish(&runner)
}

/// Whether the replay has to stop early, because of a panic or a flood of events.
fn is_aborted(world: &World) -> bool {
    world.first_panic().is_some()
        || world.pending_event_count() > BURST_MAX
        || world.moment().events as usize > BURST_MAX
}

/// Follows a replay, and writes a [`StoryDraft`] of its story.
///
/// Describing an event often takes knowledge of earlier ones, for example to tell that a message is a duplicate. So the
/// collector also remembers parts of the run's past.
struct Collector<'a> {
    counterexample: &'a Counterexample,
    names: &'a Names,
    draft: StoryDraft,

    /// The moment of the event that is being described.
    at: Moment,
    /// The number of the event that is being described.
    event_number: EventNumber,

    servers: ServerTracker<'a>,
    messages: MessageHistory,
    /// The server steps that a safety rule would have guarded, if the rule weren't disabled in this run.
    unguarded_steps: UnguardedSteps,
    /// The latest reply to each request.
    replies: SortedMap<RequestId, KVSResponse>,
    /// The steps that have written to a disk since their server last crashed. Used to say which write a crash loses.
    writes: Vec<StepWrite>,
}

/// The text that has been collected so far. [`Collector::finish`] decides how much of it the story keeps.
#[derive(Default)]
struct StoryDraft {
    facts: Vec<StoryFact>,
    /// A sentence about the last server step at the time of the violation. It ends the story if no other fact falls at
    /// that time.
    fallback_ending: Option<String>,
    /// The full text of each message that made a server do something unusual (such as dropping log entries), or that a
    /// server handled at the time of the violation.
    unusual_messages: Vec<String>,
}

/// The last disk write of a server's step.
struct StepWrite {
    server: NodeId,
    number: WriteNumber,
    time: Time,
    event_number: EventNumber,
}

/// How far a server has written to its disk, and how far those writes are synced.
struct DiskPosition {
    last_write: WriteNumber,
    durable: WriteNumber,
}

impl<'a> Collector<'a> {
    fn new(counterexample: &'a Counterexample, names: &'a Names, world: &World) -> Self {
        Self {
            counterexample,
            names,
            draft: StoryDraft::default(),
            at: Moment::default(),
            event_number: 0,
            servers: ServerTracker::new(world, &counterexample.recording.config, names),
            messages: MessageHistory::default(),
            unguarded_steps: UnguardedSteps::default(),
            replies: SortedMap::new(),
            writes: Vec::new(),
        }
    }

    fn config(&self) -> &'a ClusterConfig {
        &self.counterexample.recording.config
    }

    /// Adds a fact about the current event. Also reports the event to [`UnguardedSteps`], which prefers to blame steps
    /// whose effects the story shows.
    fn add_fact(&mut self, kind: FactKind, text: String) {
        self.unguarded_steps.note_visible_effect(self.event_number);
        self.draft.facts.push(StoryFact {
            kind,
            text,
            at: self.at,
            event_number: self.event_number,
        });
    }

    fn is_at_violation(&self) -> bool {
        self.at.time == self.counterexample.at
    }

    /// Advances the run by one event, and adds the resulting facts.
    fn advance(&mut self, runner: &mut Runner) {
        // Look at the world before it changes: a fault may remove the message or the unsynced writes that it affects.
        let input = runner.next_input().map(|(_, input)| input);
        let fault = input
            .as_ref()
            .and_then(|input| self.describe_fault(input, runner.world()));
        let disks_before: Vec<_> = self
            .config()
            .server_ids()
            .map(|server| runner.world().disk(server))
            .map(|disk| DiskPosition {
                last_write: disk.last_write(),
                durable: disk.durable(),
            })
            .collect();

        let mut trace = Trace::default();
        runner.step(&mut trace);
        self.at = runner.world().moment();
        self.event_number = runner.replay().progress();

        if let Some(text) = fault {
            self.add_fact(FactKind::Fault, text);
        }
        let entries = trace.entries();
        for (index, entry) in entries.iter().enumerate() {
            self.on_entry(entry, &entries[index + 1..], &disks_before, runner);
        }

        // When a disk sync finishes, the messages that waited for it leave without their sender taking a step, so
        // `on_step` doesn't set `fallback_ending`. If that happens at the time of the violation, set it here.
        if let [first, .., last] = entries
            && matches!(first.event, TraceEvent::Synced { .. })
            && self.is_at_violation()
        {
            self.draft.fallback_ending = describe(last, self.names);
        }

        // This must come after `on_entry`, which skips any reply that is already recorded as sent.
        self.note_sent(entries, input.as_ref());
    }

    /// Handles one entry of the trace. `effects` are the entries that follow it in the same event.
    fn on_entry(&mut self, entry: &TraceEntry, effects: &[TraceEntry], disks_before: &[DiskPosition], runner: &Runner) {
        let world = runner.world();
        match &entry.event {
            TraceEvent::Delivered { id, from, to, message } => {
                let receiver_term = self.servers.term(*to);
                let cause = self.messages.note_delivered(*id, *from, *to, message, receiver_term);
                self.on_step(*to, &cause, effects, disks_before, world);
            }
            TraceEvent::Fired { node, timer } => {
                self.on_step(*node, &StepCause::Timer(timer.clone()), effects, disks_before, world);
            }
            TraceEvent::Booted { node } => self.on_step(*node, &StepCause::Boot, effects, disks_before, world),
            TraceEvent::FromOutside { node, .. } => {
                self.on_step(*node, &StepCause::Other, effects, disks_before, world);
            }
            TraceEvent::Crashed { node } if world.first_panic().is_none() => {
                self.on_crash(*node, disks_before[node.index()].durable);
            }
            TraceEvent::Marked {
                node, mark: DAMAGED, ..
            } => {
                self.add_fact(FactKind::Change, format!("{} {}", self.names.name(*node), DAMAGED.0));
            }
            TraceEvent::ToOutside {
                node,
                message: Message::Called(request),
            } => self.on_call(*node, request, effects),
            TraceEvent::ToOutside {
                node,
                message: Message::Returned(returned),
            } => {
                self.on_return(*node, returned.id, &returned.outcome, runner);
            }
            TraceEvent::ToOutside { .. } => {
                if let Some(text) = describe(entry, self.names) {
                    self.add_fact(FactKind::Change, text);
                }
            }
            TraceEvent::Sent { id, from, message, .. } | TraceEvent::Lost { id, from, message, .. } => {
                if let Some(response) = message.as_response() {
                    self.on_reply(*id, *from, response, runner);
                }
            }
            _ => {}
        }
    }
}
