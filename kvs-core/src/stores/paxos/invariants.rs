//! Invariants of Multi-Paxos, which the simulator checks against each message and after each step of a node.
//!
//! - **monotonic promises**: the promised ballot of an acceptor never decreases, even across crashes.
//! - **accepted within promise**: an acceptor has accepted no ballot above the one it has promised.
//! - **one proposal per ballot**: a ballot proposes at most one command per slot.
//! - **chosen values stay**: once a command is chosen for a slot, every higher ballot proposes the same command.
//! - **learned values are chosen**: replicas learn one command per slot, and it was chosen.
//! - **safe truncation**: acceptors delete only slots that `f + 1` replicas have in snapshots on disk.
//! - **one leader per ballot**: a ballot has one leader, and `f + 1` acceptors have promised it.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::LogCommand;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, LossReason, ObservedStep, PreviousStates, RunFacts, WorldEvent, check,
    violated,
};
use kvs_process::store::{ClusterConfig, Node, Role};

use super::proposer::leader::Leader;
use super::{Acceptor, AllRoles, Ballot, Message, P1b, P2a, P2b, PaxosConfig, Proposer, Replica};
use crate::server::{ReplicatedLog, initial_group};
use crate::stores::shared_invariants::{LogProtocol, ReferenceMachine, after_power_loss, agreement};

/// The invariant checker for one Paxos group, with the history that it collects during a run.
#[derive(Clone, Default)]
pub(super) struct PaxosInvariants {
    /// How many of the `2f + 1` acceptors may fail.
    f: u32,
    replicas: Vec<NodeId>,
    /// The highest ballot that each acceptor has promised in a message.
    promised: SortedMap<NodeId, Ballot>,
    /// The acceptors that have promised each ballot in phase 1.
    supporters: SortedMap<Ballot, SortedSet<NodeId>>,
    /// The ballot that each acceptor had promised after its last step, whether or not it has told anyone.
    last_promised: PreviousStates<Ballot>,
    /// The proposed command for each slot and ballot. This is a `BTreeMap`, not a `SortedMap`, because each new ballot
    /// inserts entries in the middle.
    proposed: BTreeMap<(u64, Ballot), LogCommand>,
    /// The acceptors that have accepted each proposal, according to their messages.
    votes: BTreeMap<(u64, Ballot), SortedSet<NodeId>>,
    /// The chosen command of each slot, and the lowest ballot that is known to have chosen it.
    chosen: SortedMap<u64, (Ballot, LogCommand)>,
    /// The command that replicas were told to execute in each slot.
    decided: SortedMap<u64, LogCommand>,
    /// A state machine that executes all decided commands. Each replica's data is compared with it.
    reference: ReferenceMachine,
    /// The leader of each ballot.
    leaders: SortedMap<Ballot, NodeId>,
    /// The slot up to which each acceptor's truncation has been checked.
    truncated: SortedMap<NodeId, u64>,
}

impl Invariant for PaxosInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Sent { from, message, .. }
            | WorldEvent::Lost {
                from,
                message,
                why: LossReason::Random | LossReason::Cut,
                ..
            } if let Some(message) = message.get() => self.check_sent(*from, message),
            _ => Ok(()),
        }
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        if let Some(acceptor) = acceptor_of(step.state) {
            let before = self
                .last_promised
                .replace(step, acceptor.promised())
                .unwrap_or_default();
            self.check_acceptor(step.node, before, acceptor, step.cluster)?;
        }
        if let Some(proposer) = proposer_of(step.state) {
            self.check_proposer(step.node, proposer)?;
        }
        if let Some(server) = step.server() {
            let applied = log_of(server).and_then(|log| log.agreement().applied());
            self.reference.check(server, applied)?;
        }
        Ok(())
    }
}

impl PaxosInvariants {
    pub(super) fn new(options: &PaxosConfig, config: &ClusterConfig, nodes: &Range<u32>) -> Self {
        let is_replica = |node: &NodeId| matches!(config.role(*node), Role::Replica | Role::Server);
        let replicas = nodes.clone().map(NodeId).filter(is_replica).collect();
        Self {
            f: options.f,
            replicas,
            reference: ReferenceMachine::new(initial_group(config, NodeId(nodes.start))),
            ..Self::default()
        }
    }

    /// Checks a message as it leaves a node.
    fn check_sent(&mut self, from: NodeId, message: &Message) -> InvariantResult {
        match message {
            Message::P1b(P1b { promised, .. }) => {
                self.record_promise(from, *promised);
                self.supporters.entry(*promised).or_default().insert(from);
            }
            Message::P2a(proposal) => return self.check_proposal(proposal),
            Message::P2b(P2b {
                promised,
                ballot,
                slot,
                truncated,
            }) => {
                self.record_promise(from, *promised);
                if promised == ballot && slot >= truncated {
                    return self.check_vote(from, *slot, *ballot);
                }
            }
            Message::Decide { slot, command } => return self.check_decision(*slot, command),
            Message::LearnReply { decisions, .. } => {
                return decisions
                    .iter()
                    .try_for_each(|(slot, command)| self.check_decision(*slot, command));
            }
            _ => {}
        }
        Ok(())
    }

    fn record_promise(&mut self, acceptor: NodeId, ballot: Ballot) {
        let known = self.promised.entry(acceptor).or_default();
        *known = ballot.max(*known);
    }

    /// Checks that a proposal's command matches any command that the same ballot has already proposed for the slot, and
    /// any that a lower ballot has chosen for it.
    fn check_proposal(&mut self, P2a { ballot, slot, command }: &P2a) -> InvariantResult {
        let known = self.proposed.entry((*slot, *ballot)).or_insert_with(|| command.clone());
        check(known == command, "one proposal per ballot", || {
            format!("ballot {ballot} proposed {known} for slot {slot}, and then {command}")
        })?;

        match self.chosen.get(slot) {
            Some((chosen_by, chosen)) if chosen_by < ballot && chosen != command => violated(
                "chosen values stay",
                format!(
                    "{chosen} was chosen for slot {slot} in ballot {chosen_by}, but ballot {ballot} proposes {command}"
                ),
            ),
            _ => Ok(()),
        }
    }

    /// Counts a vote. If the command is then chosen, checks that no other command was chosen for the slot, or proposed
    /// in a higher ballot.
    fn check_vote(&mut self, acceptor: NodeId, slot: u64, ballot: Ballot) -> InvariantResult {
        let Some(command) = self.proposed.get(&(slot, ballot)) else {
            return Ok(());
        };
        let votes = self.votes.entry((slot, ballot)).or_default();
        votes.insert(acceptor);
        if votes.len() <= self.f as usize {
            return Ok(());
        }

        let (known_by, known) = self.chosen.entry(slot).or_insert_with(|| (ballot, command.clone()));
        check(known == command, "chosen values stay", || {
            format!("slot {slot} has two chosen commands: {known} and {command}")
        })?;
        *known_by = ballot.min(*known_by);

        let later_proposals = self
            .proposed
            .range((slot, ballot)..)
            .take_while(|((other_slot, _), _)| *other_slot == slot);
        for ((_, later), other) in later_proposals {
            check(other == command, "chosen values stay", || {
                format!("{command} was chosen for slot {slot} in ballot {ballot}, but ballot {later} proposes {other}")
            })?;
        }
        Ok(())
    }

    /// Checks that a command that is sent to a replica was really chosen, and executes it on the reference machine.
    fn check_decision(&mut self, slot: u64, command: &LogCommand) -> InvariantResult {
        let known = self.decided.entry(slot).or_insert_with(|| command.clone());
        check(known == command, "learned values are chosen", || {
            format!("slot {slot} was decided as {known}, and then as {command}")
        })?;
        check(
            self.chosen.get(&slot).is_some_and(|(_, chosen)| chosen == command),
            "learned values are chosen",
            || format!("slot {slot} was decided as {command}, but no ballot has chosen it"),
        )?;

        while let Some(next) = self.decided.get(&self.reference.executed()) {
            self.reference.execute(next);
        }
        Ok(())
    }

    /// Checks an acceptor's promise and its truncation. `before` is the ballot that it had promised before this step.
    fn check_acceptor(
        &mut self,
        node: NodeId,
        before: Ballot,
        acceptor: &Acceptor,
        cluster: &dyn ClusterView,
    ) -> InvariantResult {
        let promised = acceptor.promised();
        let least = self.promised.get(&node).copied().unwrap_or_default().max(before);
        check(promised >= least, "monotonic promises", || {
            format!("it had promised {least}, and now promises {promised}")
        })?;
        if let Some((slot, value)) = acceptor.accepted().find(|(_, value)| value.ballot > promised) {
            return violated(
                "accepted within promise",
                format!("it promised {promised}, but accepted {} in slot {slot}", value.ballot),
            );
        }

        let known = self.truncated.entry(node).or_default();
        let truncated = acceptor.truncated();
        if truncated > *known {
            *known = truncated;
            let has_snapshot = |replica: &&NodeId| {
                let disk = after_power_loss(cluster.disk(**replica));
                // Count a replica with a damaged disk as having the snapshot: it may have had one before the damage,
                // and can get it back from the others.
                disk.has_rotted() || Replica::durable_slot(&disk) >= truncated
            };
            let holders = self.replicas.iter().filter(has_snapshot).count();
            check(holders > self.f as usize, "safe truncation", || {
                format!("it deletes slots before {truncated}, which only {holders} replicas have on disk")
            })?;
        }
        Ok(())
    }

    /// Checks that a ballot has one leader, and that `f + 1` acceptors have promised it.
    fn check_proposer(&mut self, node: NodeId, proposer: &Proposer) -> InvariantResult {
        let Some(ballot) = proposer.leader().map(Leader::ballot) else {
            return Ok(());
        };
        let other = *self.leaders.entry(ballot).or_insert(node);
        check(other == node, "one leader per ballot", || {
            format!("it leads ballot {ballot}, and so does {other}")
        })?;

        let supporters = self.supporters.get(&ballot).map_or(0, SortedSet::len);
        check(supporters > self.f as usize, "one leader per ballot", || {
            format!("it leads ballot {ballot}, which only {supporters} acceptors have promised")
        })
    }
}

fn all_roles(node: &Node) -> Option<&AllRoles> {
    agreement(node.as_server()?)
}

fn acceptor_of(node: &Node) -> Option<&Acceptor> {
    all_roles(node).map_or_else(|| node.get(), |roles| Some(&roles.acceptor))
}

fn proposer_of(node: &Node) -> Option<&Proposer> {
    all_roles(node).map_or_else(|| node.get(), |roles| Some(&roles.proposer))
}

fn log_of(server: &Server) -> Option<&ReplicatedLog> {
    match server.get::<ReplicatedLog<AllRoles>>() {
        Some(log) => Some(log),
        None => Some(server.get::<ReplicatedLog<Replica>>()?),
    }
}

impl LogProtocol for PaxosConfig {
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog> {
        log_of(server)
    }

    fn has_batches(&self) -> bool {
        self.batch > 1
    }
}
