//! Replays a timed run, and collects the facts for its story.
//!
//! The [`Collector`] goes through the run one event at a time. It describes faults, requests and replies itself, and
//! asks a [`ServerTracker`] how each step has changed its server. At the end, it removes repetitive facts, points out
//! where disabled safety rules would have acted, and makes sure that the story reaches the moment of the violation.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::model::{KVSResponse, KVStoreError, Outcome, Request, RequestId, Response};
use kvs_process::process::{DAMAGED, NodeId};
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use super::facts::{FactKind, StoryFact, count_repeats, describe_rare_fields};
use super::messages::{MessageHistory, MessageOrigin, Quoting, StepCause};
use super::rules::{MissedRules, UnguardedStep};
use super::servers::ServerTracker;
use super::words::capitalize;
use crate::explore::Counterexample;
use crate::words::time;
use crate::world::{MessageStatus, Moment, World};
use crate::{Fate, Input, Links, Operation, Runner, Trace, TraceEntry, TraceEvent, describe, describe_input};

/// The replay gives up on a runaway run once more events than this are pending, or have happened in a single instant.
const BURST_MAX: usize = 50_000;
/// The maximum number of messages that are printed in full below the story.
const FULL_MESSAGES_MAX: usize = 2;

/// The parts of a [`Story`](super::Story), before its facts are grouped into steps.
pub(super) struct CollectedFacts {
    pub(super) facts: Vec<StoryFact>,
    /// The full text of the last few messages that have caused unusual steps.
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
        collector.add(FactKind::Change, format!("{} fails as it starts", names.name(*server)));
    }

    while runner.has_step_by(counterexample.at) && !is_aborted(runner.world()) {
        collector.step(&mut runner);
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
    /// Maps a message that had to wait for the disk to the position of the step that created it. Only steps in which a
    /// disabled rule would have acted are tracked.
    parked: SortedMap<Sequence, u64>,
    /// The latest reply to each request.
    replies: SortedMap<RequestId, KVSResponse>,
    /// The last disk write of every step that has written since its server last crashed.
    writes: Vec<StepWrite>,
    /// Describes the last server step at the time of the violation, in case the story has no other ending.
    last_step: Option<String>,
    /// The full text of the messages that have caused an unusual step, or a step at the time of the violation.
    unusual_messages: Vec<String>,
    /// The current moment of the replay.
    at: Moment,
    /// The current [position in the run](crate::Replay::progress).
    progress: u64,
}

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
            parked: SortedMap::new(),
            replies: SortedMap::new(),
            writes: Vec::new(),
            last_step: None,
            unusual_messages: Vec::new(),
            at: Moment::default(),
            progress: 0,
        }
    }

    /// Adds a fact about the current step.
    fn add(&mut self, kind: FactKind, text: String) {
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
    fn step(&mut self, runner: &mut Runner) {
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
            self.add(FactKind::Fault, text);
        }
        let entries = trace.entries();
        for (index, entry) in entries.iter().enumerate() {
            self.on_entry(entry, &entries[index + 1..], &disks_before, runner);
        }

        // A disk sync releases waiting messages without a step of their sender, so `on_server_step` doesn't see this.
        if let [
            TraceEntry {
                event: TraceEvent::Synced { .. },
                ..
            },
            ..,
            last,
        ] = entries
            && self.is_at_violation()
        {
            self.last_step = describe(last, self.names);
        }
        self.note_sent(entries, input.as_ref());
    }

    /// Handles one entry of the trace. `effects` are the entries that follow it in the same step.
    fn on_entry(&mut self, entry: &TraceEntry, effects: &[TraceEntry], disks_before: &[DiskPosition], runner: &Runner) {
        let world = runner.world();
        if let Some((server, cause)) = self.note_cause(entry) {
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
                self.add(FactKind::Change, format!("{} {}", self.names.name(*node), DAMAGED.0));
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
                    self.add(FactKind::Change, text);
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
        if matches!(cause, StepCause::Boot) {
            self.add(FactKind::Fault, format!("{name} restarts"));
        }

        let mut is_unusual = false;
        if world.first_panic().is_some() {
            is_unusual = true;
            self.add(
                FactKind::Change,
                format!("{name} fails{}", cause.clause(self.names, Quoting::Content)),
            );
        } else if world.is_up(server) {
            let step = self.servers.after_step(world, server, cause);
            is_unusual = step.is_unusual;
            if !step.facts.is_empty()
                && let Some(request) = self.already_answered(cause)
            {
                self.add(
                    FactKind::Change,
                    format!("{name} gets a copy of `{}`, which was already answered", request.op),
                );
            }
            for (kind, text) in step.facts {
                self.add(kind, text);
            }
        }

        let new_facts = &self.facts[facts_before..];
        let is_election = new_facts.iter().any(|fact| matches!(fact.kind, FactKind::Election));
        let shows_message = is_unusual || (self.is_at_violation() && !is_election);
        if shows_message && let Some(line) = cause.debug_line(server, self.at.time, self.names) {
            self.unusual_messages.push(line);
        }
        if self.is_at_violation() {
            self.last_step = Some(format!(
                "{name} takes a step{}",
                cause.clause(self.names, Quoting::Content)
            ));
        }

        // If this step shows up in the story, the step that sent its message matters, too.
        let is_visible = !new_facts.is_empty() || effects.iter().any(sends_reply) || self.is_at_violation();
        if is_visible && let StepCause::Message(received) = cause {
            self.missed_rules.note_visible_effect(received.origin.progress);
        }
    }

    /// Returns the request that has caused a step, if it has already been answered with anything but a refusal.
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
                    cause: cause.clause(self.names, Quoting::Kind),
                    line: entry.line,
                    at: self.at,
                    progress: self.progress,
                    is_undone: false,
                });
                // Messages that wait for the disk leave later, but their effects must be traced back to this step.
                for (id, status, envelope) in world.in_flight() {
                    if status == MessageStatus::Parked && envelope.from == server && envelope.sent == self.at.time {
                        self.parked.insert(id, self.progress);
                    }
                }
            }
        }
    }

    /// Records the origins of the messages that a step has sent. All copies of a message share one origin.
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

            let progress = self.parked.get(&id).copied().unwrap_or(self.progress);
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

    /// Describes an input that is about to be applied to `world`. Returns `None` if its trace events will describe it.
    fn describe_fault(&self, input: &Input, world: &World) -> Option<String> {
        let text = match input {
            Input::Call { .. } | Input::Crash(_) | Input::Restart(_) => return None,
            Input::Cut(links) if let Some(server) = self.isolated_by(links) => {
                format!("{} is cut off", self.names.name(server))
            }
            Input::Fire { node, timer }
                if world
                    .timers(*node)
                    .iter()
                    .all(|(set, _)| !set.name().eq_ignore_ascii_case(timer)) =>
            {
                format!("{} takes the action {timer}", self.names.name(*node))
            }
            input => describe_input(input, world, self.names),
        };
        Some(capitalize(text))
    }

    /// If `links` are exactly the links between one server and all of its two or more peers, returns that server.
    fn isolated_by(&self, links: &Links) -> Option<NodeId> {
        let Links::Between(groups) = links else { return None };
        let [left, right] = &groups[..] else { return None };
        let (isolated, others) = match (&left[..], &right[..]) {
            (&[isolated], others) | (others, &[isolated]) if others.len() > 1 => (isolated, others),
            _ => return None,
        };

        let others: SortedSet<NodeId> = others.iter().copied().collect();
        let peers = self.config.server_ids().filter(|server| *server != isolated);
        let cuts_all_peers = others.iter().copied().eq(peers);
        (cuts_all_peers && self.config.is_server(isolated)).then_some(isolated)
    }

    fn on_crash(&mut self, server: NodeId, durable: WriteNumber) {
        let mut text = format!("{} crashes", self.names.name(server));
        if let Some(first_lost) = self
            .writes
            .iter()
            .find(|write| write.server == server && write.number > durable)
        {
            text += &format!(" before its write from {} reaches the disk", time(first_lost.time));
            self.missed_rules.note_lost_writes(server, first_lost.progress);
        }
        self.writes.retain(|write| write.server != server);
        self.add(FactKind::Fault, text);
    }

    fn on_call(&mut self, client: NodeId, request: &Request, effects: &[TraceEntry]) {
        let to = effects.iter().find_map(|entry| match &entry.event {
            TraceEvent::Sent { to, message, .. } | TraceEvent::Lost { to, message, .. } => {
                (message.as_request()?.id == request.id).then_some(*to)
            }
            _ => None,
        });
        let name = self.names.name(client);
        let text = match to {
            Some(to) => format!("{name} sends `{}` to {}", request.op, self.names.name(to)),
            None => format!("{name} calls `{}`", request.op),
        };
        self.add(
            FactKind::Call {
                request: request.id,
                to,
            },
            text,
        );
    }

    /// Describes a server's reply, unless it repeats the previous reply to the same request.
    fn on_reply(&mut self, id: Sequence, server: NodeId, response: &Response, runner: &Runner) {
        let Some((_, operation)) = find_operation(runner, response.id) else {
            return;
        };
        let was_sent_before = self.messages.origin(id).is_some();
        if was_sent_before || self.replies.get(&response.id) == Some(&response.result) {
            return;
        }
        self.replies.insert(response.id, response.result.clone());
        if let Some(progress) = self.parked.get(&id) {
            self.missed_rules.note_visible_effect(*progress);
        }

        let name = self.names.name(server);
        let op = operation.op();
        if response.result == KVSResponse::Refused(KVStoreError::Declined) {
            self.add(FactKind::Change, format!("{name} refuses `{op}`"));
        } else {
            let short = format!("{name} answers `{op}`");
            let text = format!("{short} with {}", response.result);
            self.add(
                FactKind::Reply {
                    request: response.id,
                    short,
                },
                text,
            );
        }
    }

    /// Describes how a request ends for its client, if that is evidence of the violation or its timing matters.
    fn on_return(&mut self, client: NodeId, request: RequestId, outcome: &Outcome, runner: &Runner) {
        let Some((index, operation)) = find_operation(runner, request) else {
            return;
        };
        let violation = &self.counterexample.violation;
        let is_evidence = match violation.property.guarantee() {
            Some(_) => violation.operations.contains(&index),
            None => self.is_at_violation(),
        };

        let name = self.names.name(client);
        if let Outcome::Ok(response) = outcome {
            if is_evidence || self.has_call_since_reply(request) {
                self.add(FactKind::Return(request), format!("{name} gets {response}"));
            }
        } else if is_evidence {
            self.add(FactKind::Change, format!("{name} gives up on `{}`", operation.op()));
        }
    }

    /// Whether any client has started a call while the reply to this request was in flight. If not, it doesn't matter
    /// when exactly the reply arrives.
    fn has_call_since_reply(&self, id: RequestId) -> bool {
        let is_reply = |fact: &StoryFact| matches!(fact.kind, FactKind::Reply { request, .. } if request == id);
        let Some(reply) = self.facts.iter().rposition(is_reply) else {
            return false;
        };
        self.facts[reply..]
            .iter()
            .any(|fact| matches!(fact.kind, FactKind::Call { .. }))
    }

    fn finish(mut self, runner: &Runner) -> CollectedFacts {
        let world = runner.world();
        self.point_out_lost_replies(runner);
        describe_rare_fields(&mut self.facts, self.names);
        self.missed_rules.insert_facts(&mut self.facts, self.names);
        count_repeats(&mut self.facts);
        self.add_ending(world);

        let servers = self
            .config
            .server_ids()
            .map(|server| self.final_state(server, world))
            .collect();
        let first_shown = self.unusual_messages.len().saturating_sub(FULL_MESSAGES_MAX);
        let messages = self.unusual_messages.split_off(first_shown);
        CollectedFacts {
            facts: self.facts,
            messages,
            servers,
        }
    }

    /// Appends a remark to each reply whose request has ended without a response for the client.
    fn point_out_lost_replies(&mut self, runner: &Runner) {
        for fact in &mut self.facts {
            if let FactKind::Reply { request, .. } = fact.kind
                && let Some((_, operation)) = find_operation(runner, request)
                && operation
                    .ended
                    .as_ref()
                    .is_some_and(|ended| !matches!(ended.outcome, Outcome::Ok(_)))
            {
                fact.text += &format!(", which {} never gets", self.names.name(operation.client()));
            }
        }
    }

    /// Makes the last fact end where the run ends. Adds a fact if none has happened at the time of the violation.
    fn add_ending(&mut self, world: &World) {
        let reaches_violation = self
            .facts
            .last()
            .is_some_and(|last| last.at.time == self.counterexample.at);
        if !reaches_violation && !is_aborted(world) {
            let is_at_server = self.counterexample.violation.node.is_some();
            match self.last_step.take() {
                Some(text) if is_at_server => self.add(FactKind::Change, text),
                _ => {
                    self.at = self.at.max(Moment {
                        time: self.counterexample.at,
                        events: 0,
                    });
                    self.add(FactKind::Fault, "Time passes".into());
                }
            }
        }
        if let Some(last) = self.facts.last_mut() {
            last.at = self.at;
            last.progress = self.progress;
        }
    }

    fn final_state(&self, server: NodeId, world: &World) -> String {
        let note = if world.first_panic().is_some_and(|(failed, _)| *failed == server) {
            ", before it failed"
        } else if !world.is_up(server) {
            ", before it crashed"
        } else {
            ""
        };
        self.servers.summary(server, note)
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

/// Finds a request and its index in the clients' history. Returns `None` for a request that a server has made.
fn find_operation(runner: &Runner, id: RequestId) -> Option<(usize, &Operation)> {
    runner
        .history()
        .operations()
        .iter()
        .enumerate()
        .rfind(|(_, operation)| operation.id == id)
}
