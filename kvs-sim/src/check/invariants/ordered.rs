//! Invariants of ordered stores: equal logs lead to equal states, and no slot is executed twice.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_core::consensus::ReadMode;
use kvs_core::op::{KVSOperation, RequestId};
use kvs_core::process::NodeId;
use kvs_core::request::{Request, Response};
use kvs_core::server::{Message, Server};
use kvs_core::sorted::SortedMap;
use kvs_core::storage::MachineSnapshot;
use kvs_core::stores::raft::Log;
use kvs_core::time::{Span, Time, go_alike};
use kvs_core::zoo::Architecture;

use super::raft::{kept_log, was_alone};
use super::{Facts, Found, FoundAt, Invariant, PreviousStates, SteppedNode, check};
use crate::check::replicas::catching_up_time;
use crate::world::{World, WorldEvent};

#[derive(Clone, Default)]
pub(super) struct OrderedInvariants {
    /// The servers that execute the same slots, as numbers of nodes.
    servers: Range<u32>,
    /// The number of slots that each server has executed and, with Raft, its log.
    past: PreviousStates<(u64, Option<Log>)>,
    /// By number of executed slots: the state of the first server that got there, and when that was.
    states: SortedMap<u64, (NodeId, Time, Arc<MachineSnapshot>)>,
    /// The number of executed slots at which each server's state was last compared with that.
    compared: SortedMap<NodeId, u64>,
    /// The servers that have executed other slots since then.
    uncompared: Vec<NodeId>,
    /// The answers to writes.
    answers: SortedMap<RequestId, Arc<Response>>,
    /// How long it may take until all servers have executed what one of them has.
    patience: Span,
    /// The highest number of slots that a server has executed: now, and when each read was called.
    newest: u64,
    asked: SortedMap<RequestId, u64>,
    /// Whether reads must reflect all slots executed before them, and whether that depends on clocks.
    are_reads_fresh: bool,
    trusts_clocks: bool,
    /// The reads that servers have answered in the present step.
    reads: Vec<(NodeId, RequestId)>,
    /// Raft servers that crashed in the present step and were the only member at some time.
    crashed_alone: Vec<NodeId>,
}

impl Invariant for OrderedInvariants {
    fn saw(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Found {
        match event {
            WorldEvent::Told { message: Message::Called(request), .. } if !request.op.is_write() => {
                self.asked.insert(request.id, self.newest);
            }
            WorldEvent::Crashed { node } => {
                // It may lose the slots that were not on its disk.
                self.compared.remove(node);
                if let Some((_, Some(log))) = self.past.get(*node)
                    && was_alone(*node, log)
                {
                    self.crashed_alone.push(*node);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn answered(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> Found {
        if !request.op.is_write() {
            self.reads.push((server, response.id));
            return Ok(());
        }
        // A command of a transaction may be executed again later.
        if matches!(request.op, KVSOperation::Transaction(_)) {
            return Ok(());
        }
        let known = self.answers.entry(response.id).or_insert_with(|| response.clone());
        check(known.result == response.result, "A5", || {
            format!("{} was answered {} and then {}", response.id, known.result, response.result)
        })
    }

    /// Checks that a server executes no slot twice (P8).
    fn look(&mut self, change: &SteppedNode<'_>) -> Found {
        let Some(server) = change.server() else { return Ok(()) };
        let Some(applied) = server.applied() else { return Ok(()) };
        self.newest = applied.max(self.newest);
        let log = server.raft().map(|raft| raft.log().clone());
        let before = self.past.replace(change, (applied, log)).map_or(0, |(before, _)| before);
        check(applied >= before, "P8", || format!("it had executed {before} slots, and now only {applied}"))?;
        if self.compared.get(&change.node) != Some(&applied) && !self.uncompared.contains(&change.node) {
            self.uncompared.push(change.node);
        }
        Ok(())
    }

    fn after_step(&mut self, world: &World, _facts: &Facts) -> FoundAt {
        for (node, id) in core::mem::take(&mut self.reads) {
            if let Some(server) = world.node(node).as_server() {
                self.answers_read(id, server, world).map_err(|(id, what)| (id, node, what))?;
            }
        }
        for node in core::mem::take(&mut self.crashed_alone) {
            self.forget_after(kept_log(node, world).last().index);
        }
        let is_durable = |node: &NodeId| world.disk(*node).admits(world.disk(*node).last_write());
        while let Some(index) = self.uncompared.iter().position(is_durable) {
            let node = self.uncompared.remove(index);
            if let Some(server) = world.node(node).as_server().filter(|_| world.is_up(node)) {
                self.compare(node, server, world.now()).map_err(|(id, what)| (id, node, what))?;
            }
        }
        Ok(())
    }

    /// Checks that all members have executed the slots that another server executed long enough ago (B8). The delay is
    /// needed because some learn of the last slot only with the next heartbeat.
    fn when_quiet(&self, world: &World, _facts: &Facts) -> FoundAt {
        let is_old = |(_, since, _): &(NodeId, Time, _)| *since + self.patience <= world.now();
        let newest = self.states.iter().rev().find(|(_, state)| is_old(state)).map(|(newest, _)| *newest);
        let Some(newest) = newest else { return Ok(()) };
        // In Viewstamped Replication, replicas can't catch up unless a majority still has its state.
        if super::vr::is_stuck(world, &self.servers) {
            return Ok(());
        }
        for node in self.servers.clone().map(NodeId).filter(|node| world.is_up(*node)) {
            let Some(applied) = world.node(node).as_server().and_then(Server::applied) else { continue };
            if applied < newest && super::raft::is_member(node, world, &self.servers) {
                return Err((
                    "B8",
                    node,
                    format!("it had enough time, but has executed only {applied} of {newest} slots"),
                ));
            }
        }
        Ok(())
    }
}

impl OrderedInvariants {
    pub(super) fn new(architecture: &Architecture, servers: &Range<u32>) -> Option<Self> {
        architecture.is_ordered().then(|| Self {
            servers: servers.clone(),
            patience: catching_up_time(architecture),
            are_reads_fresh: architecture.reads() != Some(ReadMode::Local),
            trusts_clocks: architecture.reads() == Some(ReadMode::Lease),
            ..Self::default()
        })
    }

    /// Keeps only the states up to this number of slots. A crash has erased the later slots, and no other server has
    /// seen them.
    fn forget_after(&mut self, slots: u64) {
        self.states.retain(|applied, _| *applied <= slots);
        self.newest = self.newest.min(slots);
        self.asked.values_mut().for_each(|newest| *newest = slots.min(*newest));
    }

    /// A server answers a read. Checks that it has executed all slots that any server had executed when the client
    /// called (B12).
    fn answers_read(&mut self, id: RequestId, server: &Server, world: &World) -> Found {
        if self.trusts_clocks && !go_alike(world.node_ids().map(|node| world.clock_speed(node))) {
            self.are_reads_fresh = false;
        }
        let (Some(applied), Some(newest)) = (server.applied(), self.asked.get(&id)) else { return Ok(()) };
        check(applied >= *newest || !self.are_reads_fresh, "B12", || {
            format!("{id} reads the state after {applied} slots, but {newest} were executed before its call")
        })
    }

    /// Checks that a server's state equals that of other servers after the same slots (P6). A state that depends on
    /// writes that a crash could undo has to wait: no other node has seen its effects, and it may still change.
    fn compare(&mut self, node: NodeId, server: &Server, now: Time) -> Found {
        let (Some(applied), Some(log)) = (server.applied(), server.as_replicated_log()) else { return Ok(()) };
        self.compared.insert(node, applied);
        let machine = log.machine().snapshot();
        match self.states.get(&applied) {
            None => {
                self.states.insert(applied, (node, now, Arc::new(machine)));
                Ok(())
            }
            Some((_, _, known)) if **known == machine => Ok(()),
            Some((other, ..)) => Err(("P6", format!("after {applied} slots, its state differs from that of {other}"))),
        }
    }
}
