//! Picks the events of a run for a report, and adds the data of servers. The sentences are those of [`describe`].

use std::collections::BTreeSet;

use kvs_core::disk::WriteNumber;
use kvs_core::op::RequestId;
use kvs_core::process::fields;
use kvs_core::server::{Message, Node};
use kvs_core::time::Time;
use kvs_core::zoo::Architecture;
use kvs_sim::explore::Finding;
use kvs_sim::world::World;
use kvs_sim::{Input, Runner, Trace, TraceEntry, TraceEvent, describe, describe_input};

use super::naming::Naming;
use super::search::check_that_run_ends;
use crate::NodeId;
use crate::violation::milliseconds;

pub(super) struct Story {
    /// The lines, each with whether it is a detail: a message of a built-in protocol, or the state of a process.
    lines: Vec<(String, bool)>,
    /// The data of each server at the end.
    pub(super) servers: Vec<String>,
    pub(super) trace: Trace,
    pub(super) naming: Naming,
    /// Nodes before it are servers, which send requests of their own to move keys.
    first_client: NodeId,
    /// Whether the servers run a user's process, whose messages and timers are no details.
    is_process: bool,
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
            is_process: store.runs_process(),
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
            trace.entries()[told..].iter().for_each(|entry| story.add_event(entry, store));
            if story.failed.is_some() {
                break;
            }
            let now = data(&runner);
            for (node, data) in store.server_ids().zip(&now) {
                if runner.world().is_up(node) && *data != before[node.index()] {
                    let line = format!("{node:?} has {}", listed(data));
                    story.add(runner.now(), &line, story.is_process);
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

    fn add_event(&mut self, entry: &TraceEntry, store: &Architecture) {
        let Some(mut line) = describe(entry, &self.naming.names) else { return };
        let is_detail = match &entry.what {
            TraceEvent::Sent { to, message, .. } => !self.is_first_request(message, *to),
            TraceEvent::Delivered { message, .. } => !self.is_own(message),
            TraceEvent::Fired { node, .. } => !self.is_process || *node >= self.first_client,
            TraceEvent::Lost { message, .. } => {
                line = format!("{line} ({message})");
                !self.is_own(message) && message.as_request().is_none() && message.as_response().is_none()
            }
            // The request that the client sends says the same.
            TraceEvent::Told { message, .. } => matches!(message, Message::Called(_)),
            TraceEvent::Crashed { node } => {
                if self.has_failed(*node) {
                    line = format!("{node:?} {FAILS}");
                } else if let Some(at) = self.unsynced.take() {
                    line = format!("{line} before what it wrote at {} is on its disk", milliseconds(at));
                }
                false
            }
            TraceEvent::Booted { .. } => false,
            TraceEvent::Marked { mark, .. } if let Some(rule) = store.rule_of(*mark) => {
                line = format!("{line}, because `{}` is off", rule.name);
                false
            }
            _ => true,
        };
        self.add(entry.time, &line, is_detail);
    }

    fn is_own(&self, message: &Message) -> bool {
        self.is_process && matches!(message, Message::Peer(_))
    }

    /// Whether a message is the first copy of a client's request to a server.
    fn is_first_request(&mut self, message: &Message, to: NodeId) -> bool {
        let Some(request) = message.as_request() else { return false };
        request.id.client.node >= self.first_client && self.asked.insert((request.id, to))
    }

    /// Tells an input, unless the events that follow do. `world` is the one before it.
    fn add_input(&mut self, time: Time, input: &Input, world: &World) {
        match input {
            Input::Crash(node) => {
                let writes: Vec<_> = self.writes.extract_if(.., |(writer, ..)| writer == node).collect();
                let pending = writes.iter().find(|(_, write, _)| *write > world.disk(*node).durable());
                self.unsynced = if world.is_up(*node) { pending.map(|(.., at)| *at) } else { None };
            }
            Input::Call { .. } | Input::Restart(_) | Input::DropNext(_) => {}
            input => self.add(time, &describe_input(input, world, &self.naming.names), false),
        }
    }
}

fn listed(data: &[String]) -> String {
    if data.is_empty() { "nothing".into() } else { data.join(", ") }
}

/// Returns the data of a server, one key or one field of a process in each string.
pub(crate) fn contents(world: &World, node: NodeId) -> Vec<String> {
    match &**world.node(node) {
        _ if !world.is_up(node) => Vec::new(),
        Node::Server(server) if !server.has_storage() => fields(server),
        // A state machine without keys has the empty one.
        Node::Server(server) => server.lines().iter().map(|line| line.trim_start_matches("\"\" = ").into()).collect(),
        _ => Vec::new(),
    }
}
