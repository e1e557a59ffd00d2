//! Replays a timed run, and collects the [facts](StoryFact) for its [story](super).
//!
//! The [`Collector`] goes through the run one input or event at a time. It describes [`faults`] and [`requests`]
//! itself, and asks a [`ServerTracker`] how each step has changed its server. Then [`finish`] tidies up the facts.
//!
//! A safety rule that is switched off leaves a mark in the trace wherever it would have acted. The story points out
//! only those of these *unguarded* steps that had consequences, so the collector also tells [`MissedRules`] which steps
//! lead to a fact. It identifies a step by its `progress`: the number of inputs and events up to it.

mod faults;
mod finish;
mod requests;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::model::{KVSResponse, Request, RequestId};
use kvs_process::process::{DAMAGED, NodeId};
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use super::facts::{FactKind, StoryFact};
use super::messages::{MessageHistory, MessageOrigin, Quoting, StepCause};
use super::rules::{MissedRules, UnguardedStep};
use super::servers::ServerTracker;
use crate::explore::Counterexample;
use crate::world::{MessageStatus, Moment, World};
use crate::{Fate, Input, Runner, Trace, TraceEntry, TraceEvent, describe};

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

struct Collector<'a> {
    config: &'a ClusterConfig,
    names: &'a Names,
    counterexample: &'a Counterexample,
    servers: ServerTracker<'a>,
    messages: MessageHistory,
    facts: Vec<StoryFact>,
    missed_rules: MissedRules,
    /// Maps a message that had to wait for a disk sync to the position (`progress`) of the step that created it. Only
    /// covers steps in which a disabled safety rule would have acted.
    parked_by: SortedMap<Sequence, u64>,
    /// The latest reply to each request.
    replies: SortedMap<RequestId, KVSResponse>,
    /// The steps that have written to a disk since their server last crashed. Used to say which write a crash loses.
    writes: Vec<StepWrite>,
    /// A sentence about the last server step at the time of the violation. It ends the story if no other fact falls at
    /// that time.
    fallback_ending: Option<String>,
    /// The full text of each message that made a server do something unusual (such as dropping log entries), or that a
    /// server handled at the time of the violation.
    unusual_messages: Vec<String>,
    /// The current moment of the replay.
    at: Moment,
    /// The current [position in the run](crate::Replay::progress).
    progress: u64,
}

/// The last disk write of a server's step.
struct StepWrite {
    server: NodeId,
    number: WriteNumber,
    time: Time,
    progress: u64,
}

/// How far a server has written to its disk, and how far those writes are synced.
struct DiskPosition {
    last_write: WriteNumber,
    durable: WriteNumber,
}

impl<'a> Collector<'a> {
    fn new(counterexample: &'a Counterexample, names: &'a Names, world: &World) -> Self {
        let config = &counterexample.recording.config;
        Self {
            config,
            names,
            counterexample,
            servers: ServerTracker::new(world, config, names),
            messages: MessageHistory::default(),
            facts: Vec::new(),
            missed_rules: MissedRules::default(),
            parked_by: SortedMap::new(),
            replies: SortedMap::new(),
            writes: Vec::new(),
            fallback_ending: None,
            unusual_messages: Vec::new(),
            at: Moment::default(),
            progress: 0,
        }
    }

    /// Adds a fact about the current step, and notes that this step is visible in the story.
    fn add_fact(&mut self, kind: FactKind, text: String) {
        self.missed_rules.note_visible_effect(self.progress);
        self.facts.push(StoryFact {
            kind,
            text,
            at: self.at,
            progress: self.progress,
        });
    }

    fn is_at_violation(&self) -> bool {
        self.at.time == self.counterexample.at
    }

    /// Advances the run by one input or event, and adds the resulting facts.
    fn advance(&mut self, runner: &mut Runner) {
        // Look at the world before it changes: a fault may remove the message or the unsynced writes that it affects.
        let input = runner.next_input().map(|(_, input)| input);
        let fault = input
            .as_ref()
            .and_then(|input| self.describe_fault(input, runner.world()));
        let disks_before: Vec<_> = self
            .config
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
        self.progress = runner.replay().progress();

        if let Some(text) = fault {
            self.add_fact(FactKind::Fault, text);
        }
        let entries = trace.entries();
        for (index, entry) in entries.iter().enumerate() {
            self.on_entry(entry, &entries[index + 1..], &disks_before, runner);
        }

        // When a disk sync finishes, the messages that waited for it leave without their sender taking a step, so
        // `on_server_step` doesn't set `fallback_ending`. If that happens at the time of the violation, set it here.
        if let [first, .., last] = entries
            && matches!(first.event, TraceEvent::Synced { .. })
            && self.is_at_violation()
        {
            self.fallback_ending = describe(last, self.names);
        }
        self.note_sent(entries, input.as_ref());
    }

    /// Handles one entry of the trace. `effects` are the entries that follow it in the same step.
    fn on_entry(&mut self, entry: &TraceEntry, effects: &[TraceEntry], disks_before: &[DiskPosition], runner: &Runner) {
        let world = runner.world();
        let server_step = self.note_cause(entry);
        if let Some((server, cause)) = server_step {
            self.on_server_step(server, &cause, effects, world);
            self.note_missed_rules(server, &cause, effects, world);
            let number = world.disk(server).last_write();
            if number > disks_before[server.index()].last_write && !matches!(cause, StepCause::Boot) {
                self.writes.push(StepWrite {
                    server,
                    number,
                    time: self.at.time,
                    progress: self.progress,
                });
            }
        }

        match &entry.event {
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

    /// If the entry makes a server take a step, returns that server and the cause. Also records any delivery.
    fn note_cause(&mut self, entry: &TraceEntry) -> Option<(NodeId, StepCause)> {
        let (node, cause) = match &entry.event {
            TraceEvent::Delivered { id, from, to, message } => (
                *to,
                self.messages
                    .note_delivered(*id, *from, *to, message, self.servers.term(*to)),
            ),
            TraceEvent::Fired { node, timer } => (*node, StepCause::Timer(timer.clone())),
            TraceEvent::Booted { node } => (*node, StepCause::Boot),
            TraceEvent::FromOutside { node, .. } => (*node, StepCause::Other),
            _ => return None,
        };
        self.config.is_server(node).then_some((node, cause))
    }

    fn on_server_step(&mut self, server: NodeId, cause: &StepCause, effects: &[TraceEntry], world: &World) {
        let name = self.names.name(server);
        let facts_before = self.facts.len();
        let is_unusual = self.add_server_facts(server, cause, world);

        let new_facts = &self.facts[facts_before..];
        let is_election = new_facts.iter().any(|fact| matches!(fact.kind, FactKind::Election));
        let shows_message = is_unusual || (self.is_at_violation() && !is_election);
        if shows_message && let Some(line) = cause.debug_line(server, self.at.time, self.names) {
            self.unusual_messages.push(line);
        }
        if self.is_at_violation() {
            self.fallback_ending = Some(format!(
                "{name} takes a step{}",
                cause.clause(self.names, Quoting::Content)
            ));
        }

        // If this step shows up in the story, record that the step which sent its message has had a visible effect,
        // too.
        let is_visible = !new_facts.is_empty() || effects.iter().any(sends_reply) || self.is_at_violation();
        if is_visible && let StepCause::Message(received) = cause {
            self.missed_rules.note_visible_effect(received.origin.progress);
        }
    }

    /// Adds the facts about a server's step. Returns whether the step is unusual, like a panic or dropping log entries.
    fn add_server_facts(&mut self, server: NodeId, cause: &StepCause, world: &World) -> bool {
        let name = self.names.name(server);
        if matches!(cause, StepCause::Boot) {
            self.add_fact(FactKind::Fault, format!("{name} restarts"));
        }
        if world.first_panic().is_some() {
            let cause = cause.clause(self.names, Quoting::Content);
            self.add_fact(FactKind::Change, format!("{name} fails{cause}"));
            return true;
        }
        if !world.is_up(server) {
            return false;
        }

        let step = self.servers.after_step(world, server, cause);
        if !step.facts.is_empty()
            && let Some(request) = self.already_answered(cause)
        {
            let text = format!("{name} gets a copy of `{}`, which was already answered", request.op);
            self.add_fact(FactKind::Change, text);
        }
        for (kind, text) in step.facts {
            self.add_fact(kind, text);
        }
        step.is_unusual
    }

    /// If `cause` is the arrival of a request that has already been answered, returns that request. A refusal doesn't
    /// count as an answer.
    fn already_answered<'c>(&self, cause: &'c StepCause) -> Option<&'c Request> {
        let StepCause::Message(received) = cause else {
            return None;
        };
        let request = received.message.as_request()?;
        let reply = self.replies.get(&request.id)?;
        reply.refusal().is_none().then_some(request)
    }

    /// Records the disabled rules that would have acted in a server's step.
    fn note_missed_rules(&mut self, server: NodeId, cause: &StepCause, effects: &[TraceEntry], world: &World) {
        for entry in effects {
            if let TraceEvent::Marked { node, mark, .. } = entry.event
                && node == server
                && let Some(rule) = self.config.rule_of(mark)
            {
                self.missed_rules.add(UnguardedStep {
                    rule_name: rule.name,
                    mark,
                    server,
                    cause: cause.describe(self.names, Quoting::Kind),
                    line: entry.line,
                    at: self.at,
                    progress: self.progress,
                    is_undone: false,
                });
                // Messages that wait for the disk leave later, but their effects must be traced back to this step.
                for (id, status, envelope) in world.in_flight() {
                    if status == MessageStatus::Parked && envelope.from == server && envelope.sent == self.at.time {
                        self.parked_by.insert(id, self.progress);
                    }
                }
            }
        }
    }

    /// Records when and in which step each message in `entries` was sent. A duplicate inherits this from its original,
    /// whether the copy was made by `input` or by an unreliable link.
    fn note_sent(&mut self, entries: &[TraceEntry], input: Option<&Input>) {
        let mut previous: Option<(&TraceEvent, MessageOrigin)> = None;
        for entry in entries {
            let TraceEvent::Sent { id, from, .. } = entry.event else {
                continue;
            };
            let shared_origin = if let Some(Input::Message {
                id: original,
                fate: Fate::Duplicate,
            }) = input
            {
                self.messages.origin(*original)
            } else if let Some((event, origin)) = previous
                && is_link_duplicate(event, &entry.event)
            {
                Some(origin)
            } else {
                None
            };

            let progress = self.parked_by.get(&id).copied().unwrap_or(self.progress);
            let own_origin = MessageOrigin {
                id,
                at: entry.time,
                progress,
                term: self.servers.term(from),
            };
            let origin = self.messages.note_sent(id, shared_origin.unwrap_or(own_origin));
            previous = Some((&entry.event, origin));
        }
    }
}

fn sends_reply(entry: &TraceEntry) -> bool {
    matches!(&entry.event, TraceEvent::Sent { message, .. } if message.as_response().is_some())
}

/// Whether two consecutive sends are one message that a link has duplicated. The copy is sent first, with a higher ID.
fn is_link_duplicate(first: &TraceEvent, second: &TraceEvent) -> bool {
    let TraceEvent::Sent {
        id: copy_id,
        to: copy_to,
        message: copy,
        ..
    } = first
    else {
        return false;
    };
    let TraceEvent::Sent { id, to, message, .. } = second else {
        return false;
    };
    copy_id > id && copy_to == to && copy == message
}
