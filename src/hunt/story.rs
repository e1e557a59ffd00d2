//! Tells a run, line by line. Nodes are written as `Debug` prints them, which [`Naming`] replaces by their names.

use std::collections::BTreeSet;

use kvs_core::disk::WriteNumber;
use kvs_core::op::RequestId;
use kvs_core::server::{Message, Node, ProgramMessage, fields};
use kvs_core::time::Time;
use kvs_core::zoo::OptionValue;
use kvs_sim::explore::Finding;
use kvs_sim::world::{Loss, World};
use kvs_sim::{Fate, Input, Links, Pattern, Runner, Trace, TraceEntry, TraceEvent, describe, summarize};

use super::naming::Naming;
use super::search::check_that_run_ends;
use crate::NodeId;
use crate::violation::{milliseconds, outcome_text};

/// What happens in a run.
pub(super) struct Story {
    /// The lines, each with whether it is a detail: a message of a built-in protocol, or the state of a process.
    lines: Vec<(String, bool)>,
    /// The data of each server at the end.
    pub(super) servers: Vec<String>,
    pub(super) trace: Trace,
    pub(super) naming: Naming,
    /// Nodes before it are servers, which send requests of their own to move keys.
    first_client: NodeId,
    /// The servers to which each request was sent.
    asked: BTreeSet<(RequestId, NodeId)>,
    /// The last write of each step in which a server has written to its disk, except for steps in which it started.
    writes: Vec<(NodeId, WriteNumber, Time)>,
    /// During a crash: when the server made the oldest write that was not on its disk.
    unsynced: Option<Time>,
    /// The server whose step has ended in a panic or in a failed check, and when. The world lets it crash.
    pub(super) failed: Option<(NodeId, Time)>,
}

/// The words for a server whose step has failed, in place of "crashes".
pub(super) const FAILS: &str = "fails in this step, for the reason above";

impl Story {
    pub(super) fn of(finding: &Finding) -> Self {
        let store = &finding.recording.architecture;
        let mut story = Self {
            lines: Vec::new(),
            servers: Vec::new(),
            trace: Trace::default(),
            naming: Naming::of(&finding.recording),
            first_client: NodeId(store.servers),
            asked: BTreeSet::new(),
            writes: Vec::new(),
            unsynced: None,
            failed: None,
        };
        let mut trace = Trace::default();
        let mut runner = Runner::new(finding.recording.clone(), &mut trace);
        let data = |runner: &Runner| store.server_ids().map(|node| contents(runner.world(), node)).collect::<Vec<_>>();
        let (mut before, mut told) = (data(&runner), 0);
        loop {
            story.failed = runner.world().first_panic().map(|(node, _)| (*node, runner.now()));
            trace.entries()[told..].iter().for_each(|entry| story.add_event(entry));
            if story.failed.is_some() {
                break;
            }
            let now = data(&runner);
            for (node, data) in store.server_ids().zip(&now) {
                if runner.world().is_up(node) && *data != before[node.index()] {
                    let line = format!("{node:?} has {}", listed(data));
                    story.add(runner.now(), &line, store.custom.server.is_some());
                }
            }
            before = now;
            if check_that_run_ends(&runner).is_err() || !runner.has_step_by(finding.at) {
                break;
            }
            if let Some((moment, input)) = runner.next_input() {
                story.add_input(moment.time, &input, runner.world());
                trace.did(moment.time, input);
            }
            told = trace.entries().len();
            let written: Vec<_> = store.server_ids().map(|node| runner.world().disk(node).last_write()).collect();
            let were_up: Vec<_> = store.server_ids().map(|node| runner.world().is_up(node)).collect();
            runner.step(&mut trace);
            for node in store.server_ids().filter(|node| were_up[node.index()]) {
                let write = runner.world().disk(node).last_write();
                story.writes.extend((write > written[node.index()]).then_some((node, write, runner.now())));
            }
        }
        let server = |(node, data): (NodeId, &Vec<String>)| match &**runner.world().node(node) {
            Node::Server(_) if story.has_failed(node) => Some(format!("{node:?} had {} before", listed(data))),
            _ if !runner.world().is_up(node) => Some(format!("{node:?} is down")),
            Node::Server(_) => Some(format!("{node:?} has {}", listed(data))),
            _ => None,
        };
        let servers = store.server_ids().zip(&before).filter_map(server).map(|it| story.naming.apply(&it)).collect();
        Self { servers, trace, ..story }
    }

    fn has_failed(&self, node: NodeId) -> bool {
        self.failed.is_some_and(|(failed, _)| failed == node)
    }

    pub(super) fn in_detail(&self) -> Vec<&str> {
        self.lines.iter().map(|(line, _)| line.as_str()).collect()
    }

    /// Returns the lines without details. Leaves out the middle of a long run.
    pub(super) fn in_short(&self) -> Vec<String> {
        const HALF: usize = 120;
        let mut lines: Vec<String> = self.lines.iter().filter(|line| !line.1).map(|line| line.0.clone()).collect();
        if let Some(skipped @ 2..) = lines.len().checked_sub(2 * HALF) {
            lines.splice(HALF..HALF + skipped, [format!("{:>11}  {skipped} more lines are in the file", "…")]);
        }
        lines
    }

    fn add(&mut self, time: Time, line: &str, is_detail: bool) {
        self.lines.push((format!("{:>11}  {}", milliseconds(time), self.naming.apply(line)), is_detail));
    }

    fn add_event(&mut self, entry: &TraceEntry) {
        if let TraceEvent::Sent { to, message, .. } | TraceEvent::Lost { to, message, .. } = &entry.what
            && let Some(request) = message.as_request()
            && request.id.client.node >= self.first_client
            && self.asked.insert((request.id, *to))
        {
            let servers = self.asked.iter().filter(|(id, _)| *id == request.id).count();
            let asks = if servers > 1 { "also sends its request to" } else { "asks" };
            self.add(entry.time, &format!("{:?} {asks} {to:?}: {}", request.id.client.node, request.op), false);
        }
        let line = match &entry.what {
            TraceEvent::Told { node, message: Message::Returned(returned) } => {
                format!("{node:?} {}", outcome_text(&returned.outcome))
            }
            TraceEvent::Told { node, message: Message::Program(ProgramMessage::Printed(text)) } => {
                format!("{node:?}: {text}")
            }
            TraceEvent::Delivered { from, to, message: Message::Program(message), .. } => {
                format!("{to:?} gets {message} from {from:?}")
            }
            TraceEvent::Lost { from, to, message, why, .. } if is_visible(message) => {
                let why = match why {
                    Loss::Cut => ": the link is cut",
                    Loss::Down => ": the receiver is down",
                    Loss::Random | Loss::Dropped | Loss::Overload => "",
                };
                format!("{} from {from:?} to {to:?} is lost{why}", message_text(message))
            }
            TraceEvent::Crashed { node } if self.has_failed(*node) => format!("{node:?} {FAILS}"),
            TraceEvent::Crashed { node } if let Some(at) = self.unsynced.take() => {
                format!("{node:?} crashes before what it wrote at {} is on its disk", milliseconds(at))
            }
            what => {
                let is_detail = !matches!(what, TraceEvent::Crashed { .. } | TraceEvent::Booted { .. });
                let line = describe(entry, &self.naming.names);
                return line.iter().for_each(|line| self.add(entry.time, line, is_detail));
            }
        };
        self.add(entry.time, &line, false);
    }

    /// Tells an input. `world` is the one before it.
    fn add_input(&mut self, time: Time, input: &Input, world: &World<Node>) {
        let matching = |Pattern { kind, from, to }: &Pattern| {
            let kind = kind.and_then(|kind| Message::KINDS.get(usize::from(kind))).filter(|kind| **kind != "Message");
            let end = |node: &Option<NodeId>| node.map_or_else(|| "any node".into(), |node| format!("{node:?}"));
            format!(
                "{} from {} to {}",
                kind.map_or("messages".into(), |it| format!("{it} messages")),
                end(from),
                end(to)
            )
        };
        let line = match input {
            Input::Crash(node) => {
                let writes: Vec<_> = self.writes.extract_if(.., |(writer, ..)| writer == node).collect();
                let pending = writes.iter().find(|(_, write, _)| *write > world.disk(*node).durable());
                self.unsynced = pending.filter(|_| world.is_up(*node)).map(|(.., at)| *at);
                None
            }
            Input::Cut(Links::Between(groups)) if groups.iter().any(|group| group.len() > 1) => {
                let sides: Vec<_> = groups.iter().map(|group| format!("{group:?}")).collect();
                Some(format!("the network is split into {}", sides.join(" and ")))
            }
            Input::Hold(pattern) => Some(format!("{} are held back", matching(pattern))),
            Input::Release(pattern) => Some(format!("{} are released", matching(pattern))),
            Input::Fire { node, timer } => Some(format!("the timer {} of {node:?} fires early", timer.name())),
            Input::LinksEverywhere(links) => {
                let (loss, copies) = (OptionValue::Percent(links.loss), OptionValue::Percent(links.duplication));
                let (min, max) = (links.latency_min, links.latency_max);
                Some(format!("messages now take {min} to {max}; {loss} are lost, and {copies} duplicated"))
            }
            Input::Message { id, fate } => {
                let fate = match fate {
                    Fate::Drop => "dropped",
                    Fate::Duplicate => "duplicated",
                    Fate::Hold => "held back",
                    Fate::Release => "released",
                    Fate::Deliver => "delivered now",
                };
                let found = world.in_flight().into_iter().find(|(other, ..)| other == id);
                found.map(|(.., it)| {
                    format!("{} from {:?} to {:?} is {fate}", message_text(&it.message), it.from, it.to)
                })
            }
            input => describe(&TraceEntry::new(time, TraceEvent::Did(input.clone())), &self.naming.names),
        };
        line.iter().for_each(|line| self.add(time, line, false));
    }
}

/// Whether a message is one of a user's protocol, or one between a client and a server.
fn is_visible(message: &Message) -> bool {
    matches!(message, Message::Program(_)) || message.as_request().is_some() || message.as_response().is_some()
}

fn message_text(message: &Message) -> String {
    match message {
        Message::Program(message) => message.to_string(),
        _ if message.as_request().is_some() => format!("the request `{}`", summarize(message)),
        _ if message.as_response().is_some() => format!("the reply `{}`", summarize(message)),
        _ => message.kind().into(),
    }
}

fn listed(data: &[String]) -> String {
    if data.is_empty() { "nothing".into() } else { data.join(", ") }
}

/// Returns the data of a server, one key or one field of a process in each string.
pub(crate) fn contents(world: &World<Node>, node: NodeId) -> Vec<String> {
    match &**world.node(node) {
        _ if !world.is_up(node) => Vec::new(),
        Node::Server(server) if let Some(process) = server.custom() => fields(&process),
        // A state machine without keys has the empty one.
        Node::Server(server) => server.held().iter().map(|line| line.trim_start_matches("\"\" = ").into()).collect(),
        _ => Vec::new(),
    }
}
