//! Invariants of replicated logs, whatever their protocol.
//!
//! - **equal states**: servers that have executed equally many slots have equal states.
//! - **slots execute once**: a server executes no slot twice within one incarnation.
//! - **equal replies**: all servers give the same reply to a write.
//! - **replicas catch up** (when quiet): every member that is up has executed all slots that another server executed
//!   some time ago.
//! - **fresh reads**: a read reflects all slots that any server had executed when it was called; not with local reads.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, Request, RequestId, Response};
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::ReadMode;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};
use kvs_process::time::Time;

use super::LogProtocol;
use crate::storage::MachineSnapshot;

#[derive(Clone)]
pub(super) struct LogInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// The servers that execute the same slots, as numbers of nodes.
    servers: Range<u32>,
    /// The number of slots that each server has executed, and whether it [was alone](LogProtocol::was_alone).
    past: PreviousStates<(u64, bool)>,
    /// By number of executed slots: the state of the first server that got there, and when that was.
    states: SortedMap<u64, (NodeId, Time, Arc<MachineSnapshot>)>,
    /// The number of executed slots at which each server's state was last compared with that.
    compared: SortedMap<NodeId, u64>,
    /// The servers that have executed other slots since then.
    uncompared: Vec<NodeId>,
    /// The answers to writes.
    answers: SortedMap<RequestId, Arc<Response>>,
    /// The highest number of slots that a server has executed: now, and when each read was called.
    newest: u64,
    asked: SortedMap<RequestId, u64>,
    /// Whether reads must reflect all slots executed before them, and whether that depends on clocks.
    are_reads_fresh: bool,
    trusts_clocks: bool,
    /// The reads that servers have answered in the present step.
    reads: Vec<(NodeId, RequestId)>,
    /// The servers that crashed in the present step and were the only member at some time.
    crashed_alone: Vec<NodeId>,
}

impl Invariant for LogInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Told { message: Message::Called(request), .. } if !request.op.is_write() => {
                self.asked.insert(request.id, self.newest);
            }
            WorldEvent::Crashed { node } => {
                // It may lose the slots that were not on its disk.
                self.compared.remove(node);
                if let Some((_, true)) = self.past.get(*node) {
                    self.crashed_alone.push(*node);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> Checked {
        if !request.op.is_write() {
            self.reads.push((server, response.id));
            return Ok(());
        }
        // A command of a transaction may be executed again later.
        if matches!(request.op, KVSOperation::Transaction(_)) {
            return Ok(());
        }
        let known = self.answers.entry(response.id).or_insert_with(|| response.clone());
        check(known.result == response.result, "equal replies", || {
            format!("{} was answered {} and then {}", response.id, known.result, response.result)
        })
    }

    /// Checks that a server executes no slot twice.
    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(applied) = self.applied(server) else { return Ok(()) };
        self.newest = applied.max(self.newest);
        let was_alone = self.protocol.was_alone(step.node, server);
        let before = self.past.replace(step, (applied, was_alone)).map_or(0, |(before, _)| before);
        check(applied >= before, "slots execute once", || {
            format!("it had executed {before} slots, and now only {applied}")
        })?;
        if self.compared.get(&step.node) != Some(&applied) && !self.uncompared.contains(&step.node) {
            self.uncompared.push(step.node);
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        for (node, id) in core::mem::take(&mut self.reads) {
            if let Some(server) = cluster.server(node) {
                self.answers_read(id, server, cluster).map_err(|violated| violated.at(node))?;
            }
        }
        for node in core::mem::take(&mut self.crashed_alone) {
            self.forget_after(self.protocol.last_slot_on(cluster.disk(node)));
        }
        let is_durable = |node: &NodeId| cluster.disk(*node).admits(cluster.disk(*node).last_write());
        while let Some(index) = self.uncompared.iter().position(is_durable) {
            let node = self.uncompared.remove(index);
            if cluster.is_up(node)
                && let Some(server) = cluster.server(node)
            {
                self.compare(node, server, cluster.now()).map_err(|violated| violated.at(node))?;
            }
        }
        Ok(())
    }

    /// Checks that all members have executed the slots that another server executed long enough ago. The delay is
    /// needed because some learn of the last slot only with the next heartbeat.
    fn when_quiet(&self, cluster: &dyn ClusterView, facts: &Facts) -> Checked {
        let is_old = |(_, since, _): &(NodeId, Time, _)| *since + facts.catching_up_time <= cluster.now();
        let newest = self.states.iter().rev().find(|(_, state)| is_old(state)).map(|(newest, _)| *newest);
        let Some(newest) = newest else { return Ok(()) };
        for node in self.servers.clone().map(NodeId).filter(|node| cluster.is_up(*node)) {
            let Some(applied) = cluster.server(node).and_then(|server| self.applied(server)) else { continue };
            if applied < newest && self.protocol.must_catch_up(node, &self.servers, cluster) {
                return violated_at(
                    "replicas catch up",
                    node,
                    format!("it had enough time, but has executed only {applied} of {newest} slots"),
                );
            }
        }
        Ok(())
    }
}

impl LogInvariants {
    pub(super) fn new(protocol: Arc<dyn LogProtocol>, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        Self {
            protocol,
            servers: servers.clone(),
            past: PreviousStates::default(),
            states: SortedMap::new(),
            compared: SortedMap::new(),
            uncompared: Vec::new(),
            answers: SortedMap::new(),
            newest: 0,
            asked: SortedMap::new(),
            are_reads_fresh: config.reads() != Some(ReadMode::Local),
            trusts_clocks: config.reads() == Some(ReadMode::Lease),
            reads: Vec::new(),
            crashed_alone: Vec::new(),
        }
    }

    fn applied(&self, server: &Server) -> Option<u64> {
        self.protocol.log(server)?.agreement().applied()
    }

    /// Keeps only the states up to this number of slots. A crash has erased the later slots, and no other server has
    /// seen them.
    fn forget_after(&mut self, slots: u64) {
        self.states.retain(|applied, _| *applied <= slots);
        self.newest = self.newest.min(slots);
        self.asked.values_mut().for_each(|newest| *newest = slots.min(*newest));
    }

    /// A server answers a read. Checks that it has executed all slots that any server had executed when the client
    /// called.
    fn answers_read(&mut self, id: RequestId, server: &Server, cluster: &dyn ClusterView) -> Checked {
        if self.trusts_clocks && !cluster.has_bounded_drift() {
            self.are_reads_fresh = false;
        }
        let (Some(applied), Some(newest)) = (self.applied(server), self.asked.get(&id)) else { return Ok(()) };
        check(applied >= *newest || !self.are_reads_fresh, "fresh reads", || {
            format!("{id} reads the state after {applied} slots, but {newest} were executed before its call")
        })
    }

    /// Checks that a server's state equals that of other servers after the same slots. A state that depends on
    /// writes that a crash could undo has to wait: no other node has seen its effects, and it may still step.
    fn compare(&mut self, node: NodeId, server: &Server, now: Time) -> Checked {
        let (Some(applied), Some(log)) = (self.applied(server), self.protocol.log(server)) else { return Ok(()) };
        self.compared.insert(node, applied);
        let machine = log.machine().snapshot();
        match self.states.get(&applied) {
            None => {
                self.states.insert(applied, (node, now, Arc::new(machine)));
                Ok(())
            }
            Some((_, _, known)) if **known == machine => Ok(()),
            Some((other, ..)) => {
                violated("equal states", format!("after {applied} slots, its state differs from that of {other}"))
            }
        }
    }
}
