//! Invariants of Multi-Paxos.
//!
//! - **monotonic promises**: the promised ballot of an acceptor never decreases, even across crashes.
//! - **accepted within promise**: an acceptor has accepted no ballot above the one it has promised.
//! - **one proposal per ballot**: a ballot proposes at most one command per slot.
//! - **chosen values stay**: once a command is chosen for a slot, every higher ballot proposes the same command.
//! - **learned values are chosen**: replicas learn one command per slot, and it was chosen.
//! - **safe truncation**: acceptors delete only slots that `f + 1` replicas have in snapshots on disk.
//! - **recovery before reads**: a leader passes on no read before it knows what was chosen before its ballot.
//! - **one leader per ballot**: a ballot has one leader, and `f + 1` acceptors have promised it.
//! - **ballot lease** (with leases): as long as a leader has a lease, `f + 1` acceptors would promise no higher ballot,
//!   if clocks run alike.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::RequestId;
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::{LogCommand, ReadMode};
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, Loss, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};
use kvs_process::store::{ClusterConfig, Node, Role};
use kvs_process::time::Instant;

use super::leader::Leader;
use super::{Acceptor, AllRoles, Ballot, Message, P2a, PaxosConfig, Proposer, Replica};
use crate::server::{ReplicatedLog, first_group};
use crate::stores::shared_invariants::{LogProtocol, Reference, after_power_loss, agreement};

#[derive(Clone, Default)]
pub(super) struct PaxosInvariants {
    f: u32,
    /// The nodes of the group, and those of them that are replicas.
    nodes: Range<u32>,
    replicas: Vec<NodeId>,
    /// The highest ballot that each acceptor has promised in a message.
    promised: SortedMap<NodeId, Ballot>,
    /// By ballot: the acceptors that have promised it in phase 1.
    supporters: SortedMap<Ballot, SortedSet<NodeId>>,
    /// The highest ballot that each acceptor knew after its last step.
    held: PreviousStates<Ballot>,
    /// The command that a ballot has proposed for a slot. Each new ballot adds entries in the middle.
    proposed: BTreeMap<(u64, Ballot), LogCommand>,
    /// The acceptors that have accepted it, according to their messages.
    votes: BTreeMap<(u64, Ballot), SortedSet<NodeId>>,
    /// The chosen command of each slot, and the lowest ballot that is known to have chosen it.
    chosen: SortedMap<u64, (Ballot, LogCommand)>,
    /// The commands that replicas were sent as decided.
    decided: SortedMap<u64, LogCommand>,
    reference: Reference,
    /// The leader of each ballot.
    leaders: SortedMap<Ballot, NodeId>,
    /// Whether reads use leases and all clocks have always run at nearly the same speed.
    trusts_clocks: bool,
    /// Until when each acceptor is bound by a lease, by its own clock.
    leased: SortedMap<NodeId, Instant>,
    truncated: SortedMap<NodeId, u64>,
    /// Reads that leaders have passed on to replicas, and the leaders that did so in this step.
    passed_on: SortedSet<(NodeId, RequestId, u64)>,
    passing_on: Vec<NodeId>,
}

impl Invariant for PaxosInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Sent { from, message, .. }
            | WorldEvent::Lost { from, message, why: Loss::Random | Loss::Cut, .. }
                if let Some(message) = message.get() =>
            {
                self.said(*from, message)
            }
            _ => Ok(()),
        }
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        if let Some(acceptor) = acceptor_of(step.state) {
            let before = self.held.replace(step, acceptor.promised()).unwrap_or_default();
            self.check_acceptor(step.node, before, acceptor, step.cluster)?;
            self.check_granted(step.node, acceptor, step.cluster.stopwatch(step.node))?;
        }
        if let Some(proposer) = proposer_of(step.state) {
            self.check_proposer(step.node, proposer)?;
        }
        if let Some(server) = step.server() {
            let applied = log_of(server).and_then(|log| log.agreement().applied());
            self.reference.check(server, applied)?;
        }
        self.check_leases(step.cluster)
    }

    /// Checks the leaders that have passed on reads in this step.
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        for node in core::mem::take(&mut self.passing_on) {
            let Some(proposer) = proposer_of(cluster.node(node)) else { continue };
            if proposer.leader().is_some_and(|leader| !leader.knows_the_past()) {
                let what = "it answers a read before it knows what earlier leaders have chosen".into();
                return violated_at("recovery before reads", node, what);
            }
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
            nodes: nodes.clone(),
            replicas,
            reference: Reference::new(first_group(config, NodeId(nodes.start))),
            trusts_clocks: options.reads == ReadMode::Lease,
            ..Self::default()
        }
    }

    /// Checks a message as it leaves a node.
    fn said(&mut self, from: NodeId, message: &Message) -> Checked {
        match message {
            Message::P1b { promised, .. } => {
                self.promises(from, *promised);
                self.supporters.entry(*promised).or_default().insert(from);
            }
            Message::P2a(proposal) => return self.proposes(proposal),
            Message::P2b { promised, ballot, slot, truncated } => {
                self.promises(from, *promised);
                if promised == ballot && slot >= truncated {
                    return self.accepts(from, *slot, *ballot);
                }
            }
            Message::Decide { slot, command } => return self.decides(*slot, command),
            Message::LearnReply { decisions, .. } => {
                return decisions.iter().try_for_each(|(slot, command)| self.decides(*slot, command));
            }
            Message::ReadAt { slot, request }
                // A duplicate made by the network is no new message.
                if self.passed_on.insert((from, request.id, *slot)) => {
                    self.passing_on.push(from);
                }
            _ => {}
        }
        Ok(())
    }

    fn promises(&mut self, acceptor: NodeId, ballot: Ballot) {
        let known = self.promised.entry(acceptor).or_default();
        *known = ballot.max(*known);
    }

    fn proposes(&mut self, P2a { ballot, slot, command }: &P2a) -> Checked {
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

    fn accepts(&mut self, acceptor: NodeId, slot: u64, ballot: Ballot) -> Checked {
        let Some(command) = self.proposed.get(&(slot, ballot)) else { return Ok(()) };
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
        let later = self.proposed.range((slot, ballot)..).take_while(|((of, _), _)| *of == slot);
        match later.map(|((_, by), other)| (by, other)).find(|(_, other)| *other != command) {
            Some((by, other)) => violated(
                "chosen values stay",
                format!("{command} was chosen for slot {slot} in ballot {ballot}, but ballot {by} proposes {other}"),
            ),
            None => Ok(()),
        }
    }

    fn decides(&mut self, slot: u64, command: &LogCommand) -> Checked {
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

    fn check_acceptor(
        &mut self,
        node: NodeId,
        before: Ballot,
        acceptor: &Acceptor,
        cluster: &dyn ClusterView,
    ) -> Checked {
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
            let has_it = |replica: &&NodeId| {
                let disk = after_power_loss(cluster.disk(**replica));
                // A replica whose disk was damaged had it, or will get it from the others.
                disk.has_rotted() || Replica::durable_slot(&disk) >= truncated
            };
            let holders = self.replicas.iter().filter(has_it).count();
            check(holders > self.f as usize, "safe truncation", || {
                format!("it deletes slots before {truncated}, which only {holders} replicas have on disk")
            })?;
        }
        Ok(())
    }

    /// Checks that an acceptor knows each lease that it has granted until that ends, even across crashes.
    fn check_granted(&mut self, node: NodeId, acceptor: &Acceptor, now: Instant) -> Checked {
        if let Some((_, until)) = acceptor.lease(now) {
            self.leased.insert(node, until);
        } else if acceptor.promised() == Ballot::default() {
            // A crash has undone its first promise, so the grant that waited for the same sync has never left.
            self.leased.remove(&node);
        } else if self.leased.get(&node).is_some_and(|until| now < *until) {
            return violated("ballot lease", "it has forgotten a lease that it had granted".into());
        }
        Ok(())
    }

    /// Checks that a ballot has one leader, and that `f + 1` acceptors have promised it.
    fn check_proposer(&mut self, node: NodeId, proposer: &Proposer) -> Checked {
        let Some(ballot) = proposer.leader().map(Leader::ballot) else { return Ok(()) };
        let other = *self.leaders.entry(ballot).or_insert(node);
        check(other == node, "one leader per ballot", || format!("it leads ballot {ballot}, and so does {other}"))?;
        let supporters = self.supporters.get(&ballot).map_or(0, SortedSet::len);
        check(supporters > self.f as usize, "one leader per ballot", || {
            format!("it leads ballot {ballot}, which only {supporters} acceptors have promised")
        })
    }

    /// Checks that as long as a leader has a lease, `f + 1` acceptors follow no higher ballot and would promise none.
    /// An acceptor that is down must know its lease when it starts.
    fn check_leases(&mut self, cluster: &dyn ClusterView) -> Checked {
        if !self.trusts_clocks {
            return Ok(());
        }
        self.trusts_clocks = cluster.has_bounded_drift();
        let nodes = self.nodes.clone().filter(|_| self.trusts_clocks).map(NodeId);
        for node in nodes.filter(|node| cluster.is_up(*node)) {
            let Some(proposer) = proposer_of(cluster.node(node)) else { continue };
            let Some(leader) = proposer.leader().filter(|leader| leader.has_lease(cluster.stopwatch(node))) else {
                continue;
            };
            let ballot = leader.ballot();
            let is_bound = |acceptor: NodeId| match acceptor_of(cluster.node(acceptor)) {
                Some(it) => it.lease(cluster.stopwatch(acceptor)).is_some_and(|(leader, _)| leader == ballot),
                _ => true,
            };
            let left = self.held.iter().filter(|(node, promised)| **promised > ballot || !is_bound(**node)).count();
            check(left <= self.f as usize, "ballot lease", || {
                format!("{node} has a lease for ballot {ballot}, but {left} acceptors can follow another")
            })?;
        }
        Ok(())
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
