//! The methods of [`Collector`] that describe faults, such as crashes and cut links.

use alloc::string::String;

use kvs_process::data::SortedSet;
use kvs_process::disk::WriteNumber;
use kvs_process::process::NodeId;

use super::Collector;
use crate::story::facts::FactKind;
use crate::story::words::capitalize;
use crate::words::time;
use crate::world::World;
use crate::{Input, Links, describe_input};

impl Collector<'_> {
    /// Describes an input that is about to be applied to `world`. Returns `None` for calls, crashes and restarts, which
    /// are described later, from the trace events that they cause.
    pub(super) fn describe_fault(&self, input: &Input, world: &World) -> Option<String> {
        let text = match input {
            Input::Call { .. } | Input::Crash(_) | Input::Restart(_) => return None,
            Input::Cut(links) if let Some(server) = self.isolated_by(links) => {
                format!("{} is cut off", self.names.name(server))
            }
            // If no timer of this name is set, `Fire` triggers one of the actions that the node offers to the user.
            Input::Fire { node, timer } if !is_timer_set(world, *node, timer) => {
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
        let peers = self.config().server_ids().filter(|server| *server != isolated);
        let cuts_all_peers = others.iter().copied().eq(peers);
        (cuts_all_peers && self.config().is_server(isolated)).then_some(isolated)
    }

    /// Adds a fact about the crash of `server`. `durable` is its last write that was synced to disk. If there are later
    /// writes, the fact says when the first of them was made.
    pub(super) fn on_crash(&mut self, server: NodeId, durable: WriteNumber) {
        let mut text = format!("{} crashes", self.names.name(server));
        if let Some(first_lost) = self
            .writes
            .iter()
            .find(|write| write.server == server && write.number > durable)
        {
            text += &format!(" before its write from {} reaches the disk", time(first_lost.time));
            self.unguarded_steps.note_lost_writes(server, first_lost.event_number);
        }
        self.writes.retain(|write| write.server != server);
        self.add_fact(FactKind::Fault, text);
    }
}

fn is_timer_set(world: &World, node: NodeId, name: &str) -> bool {
    world
        .timers(node)
        .iter()
        .any(|(timer, _)| timer.name().eq_ignore_ascii_case(name))
}
