//! Invariants of replicated logs, whatever their protocol.
//!
//! - **equal states**: servers that have executed equally many slots have equal states.
//! - **slots execute once**: a server executes no slot twice, unless it has crashed in between.
//! - **equal replies**: all servers give the same reply to a write.
//! - **replicas catch up** (when quiet): every member that is up has executed all slots that another server executed
//!   some time ago.
//! - **fresh reads**: a read reflects all slots that any server had executed when the client started it. Local reads
//!   are exempt.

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
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated_at,
};
use kvs_process::time::Time;

use super::LogProtocol;
use crate::storage::MachineSnapshot;

/// Checks the servers of one group against each other.
#[derive(Clone)]
pub(super) struct LogInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// The node IDs of the group.
    servers: Range<u32>,
    previous: PreviousStates<LogProgress>,
    /// The state that a server must have after each number of executed slots.
    states: SortedMap<u64, ExpectedState>,
    /// How many slots each server had executed when it was last compared with `states`.
    compared: SortedMap<NodeId, u64>,
    /// The servers whose number of executed slots has changed since their last comparison.
    uncompared: Vec<NodeId>,
    /// The first reply to each write.
    write_replies: SortedMap<RequestId, Arc<Response>>,
    /// The highest number of slots that any server has executed.
    max_applied: u64,
    /// The value of `max_applied` at the moment when a client started each read.
    applied_at_read_start: SortedMap<RequestId, u64>,
    /// Whether a read must reflect all slots that were executed before it started.
    expects_fresh_reads: bool,
    /// Whether reads use leases, and so are fresh only as long as clock drift is bounded.
    trusts_clocks: bool,
    /// The reads that servers have answered in the current step.
    answered_reads: Vec<(NodeId, RequestId)>,
    /// The servers that crashed in the current step and have at some time been the only member of the group.
    crashed_alone: Vec<NodeId>,
}

#[derive(Clone)]
struct LogProgress {
    /// The number of slots that the server has executed.
    applied: u64,
    /// Whether the server is or was the only member of its group. See [`LogProtocol::was_alone`].
    was_alone: bool,
}

/// The state of the first server that executed a certain number of slots.
#[derive(Clone)]
struct ExpectedState {
    server: NodeId,
    reached_at: Time,
    machine: Arc<MachineSnapshot>,
}

impl Invariant for LogInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                message: Message::Called(request),
                ..
            } if !request.op.is_write() => {
                self.applied_at_read_start.insert(request.id, self.max_applied);
            }
            WorldEvent::Crashed { node } => {
                // The server may lose slots that weren't on its disk, so compare it again after its restart.
                self.compared.remove(node);
                if self.previous.get(*node).is_some_and(|progress| progress.was_alone) {
                    self.crashed_alone.push(*node);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        if !request.op.is_write() {
            self.answered_reads.push((server, response.id));
            return Ok(());
        }
        // A shard may execute a transaction's command more than once, with different results.
        if matches!(request.op, KVSOperation::Transaction(_)) {
            return Ok(());
        }

        let known = self
            .write_replies
            .entry(response.id)
            .or_insert_with(|| response.clone());
        check(known.result == response.result, "equal replies", || {
            format!(
                "{} was answered {} and then {}",
                response.id, known.result, response.result
            )
        })
    }

    /// Checks that a server executes no slot twice, and queues its state for comparison if it has made progress.
    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(applied) = self.applied(server) else {
            return Ok(());
        };
        self.max_applied = applied.max(self.max_applied);

        let was_alone = self.protocol.was_alone(step.node, server);
        let before = self
            .previous
            .replace(step, LogProgress { applied, was_alone })
            .map_or(0, |old| old.applied);
        check(applied >= before, "slots execute once", || {
            format!("it had executed {before} slots, and now only {applied}")
        })?;

        if self.compared.get(&step.node) != Some(&applied) && !self.uncompared.contains(&step.node) {
            self.uncompared.push(step.node);
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        for (node, id) in core::mem::take(&mut self.answered_reads) {
            if let Some(server) = cluster.server(node) {
                // Leases rely on bounded clock drift. If the clocks have drifted too far, stop expecting fresh reads
                // for the rest of the run.
                if self.trusts_clocks && !cluster.has_bounded_drift() {
                    self.expects_fresh_reads = false;
                }
                self.check_read(id, server).map_err(|violated| violated.at(node))?;
            }
        }
        for node in core::mem::take(&mut self.crashed_alone) {
            self.forget_after(self.protocol.last_slot_on(cluster.disk(node)));
        }

        // Put off comparing a server's state until its writes are on disk. Until then, a crash could undo that state
        // before any other node has seen it.
        let is_durable = |node: &NodeId| cluster.disk(*node).reports_durable(cluster.disk(*node).last_write());
        while let Some(index) = self.uncompared.iter().position(is_durable) {
            let node = self.uncompared.remove(index);
            if cluster.is_up(node)
                && let Some(server) = cluster.server(node)
            {
                self.compare_state(node, server, cluster.now())
                    .map_err(|violated| violated.at(node))?;
            }
        }
        Ok(())
    }

    /// Checks that all members have executed the slots that another server executed long enough ago. The delay is
    /// needed because followers may learn of the last slot only with the next heartbeat.
    fn when_quiet(&self, cluster: &dyn ClusterView, facts: &RunFacts) -> InvariantResult {
        let is_old = |state: &ExpectedState| state.reached_at + facts.catching_up_time <= cluster.now();
        let Some((&newest, _)) = self.states.iter().rev().find(|(_, state)| is_old(state)) else {
            return Ok(());
        };

        for node in self.servers.clone().map(NodeId).filter(|node| cluster.is_up(*node)) {
            let Some(applied) = cluster.server(node).and_then(|server| self.applied(server)) else {
                continue;
            };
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
            previous: PreviousStates::default(),
            states: SortedMap::new(),
            compared: SortedMap::new(),
            uncompared: Vec::new(),
            write_replies: SortedMap::new(),
            max_applied: 0,
            applied_at_read_start: SortedMap::new(),
            expects_fresh_reads: config.reads() != Some(ReadMode::Local),
            trusts_clocks: config.reads() == Some(ReadMode::Lease),
            answered_reads: Vec::new(),
            crashed_alone: Vec::new(),
        }
    }

    fn applied(&self, server: &Server) -> Option<u64> {
        self.protocol.log(server)?.agreement().applied()
    }

    /// Forgets that any slots after the first `slots` were executed. If a group's only member crashes before some slots
    /// reach its disk, it may fill those slots with other requests after the restart.
    fn forget_after(&mut self, slots: u64) {
        self.states.retain(|applied, _| *applied <= slots);
        self.max_applied = self.max_applied.min(slots);
        for required in self.applied_at_read_start.values_mut() {
            *required = slots.min(*required);
        }
    }

    /// Checks that the server that answers a read has executed all slots that any server had executed when the read
    /// started.
    fn check_read(&self, id: RequestId, server: &Server) -> InvariantResult {
        let Some(applied) = self.applied(server) else {
            return Ok(());
        };
        let Some(newest) = self.applied_at_read_start.get(&id) else {
            return Ok(());
        };
        check(applied >= *newest || !self.expects_fresh_reads, "fresh reads", || {
            format!("{id} reads the state after {applied} slots, but {newest} were executed before its call")
        })
    }

    /// Checks that a server has the same state as the other servers had after the same number of slots. The first
    /// server to get that far sets the expected state.
    fn compare_state(&mut self, node: NodeId, server: &Server, now: Time) -> InvariantResult {
        let Some(applied) = self.applied(server) else {
            return Ok(());
        };
        let Some(log) = self.protocol.log(server) else {
            return Ok(());
        };
        self.compared.insert(node, applied);

        let machine = log.machine().snapshot();
        let Some(expected) = self.states.get(&applied) else {
            self.states.insert(
                applied,
                ExpectedState {
                    server: node,
                    reached_at: now,
                    machine: Arc::new(machine),
                },
            );
            return Ok(());
        };
        check(*expected.machine == machine, "equal states", || {
            format!(
                "after {applied} slots, its state differs from that of {}",
                expected.server
            )
        })
    }
}
