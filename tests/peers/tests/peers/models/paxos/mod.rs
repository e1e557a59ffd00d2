//! A model of two proposers and three or five acceptors. It uses their real step functions and tries every order of
//! messages.
//!
//! The proposers are called L1 and L2, the acceptors A1, A2 and so on, and the client C1.
//!
//! At the start, L1 leads with ballot 1.1. Slot 0 is finished, and L1 proposes a request of C1 in slot 1. Messages to
//! replicas and to the proxy are checked but not delivered. A message may stay in flight forever, so the model needs no
//! message loss.

mod member;
mod names;
mod seen;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use kvs_core::stores::paxos::{Adopts, Message, PaxosConfig};
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_search::explore::exhaustive::{StateSpace, fingerprint_of};
use member::{Envelope, Kind, Member, Step, StepEvent, Steps};
use names::Mentions;
use seen::Seen;
pub(crate) use seen::{Chosen, Decided, Outcome};

use super::Core;

/// The remaining events besides deliveries.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct FaultBudget {
    /// The number of elections that each proposer may still start.
    pub(crate) elections: [u8; 2],
    /// The number of messages that may still be duplicated.
    pub(crate) duplicates: u8,
    /// The number of crashes and restarts of acceptors that may still happen.
    pub(crate) crashes: u8,
}

/// What happens to the votes that acceptors send to proposers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Votes {
    Delivered,
    /// Commands can still be chosen, but no proposer learns of it.
    Lost,
}

/// A state of the model.
#[derive(Clone)]
pub(crate) struct PaxosModel {
    steps: Arc<Steps>,
    members: BTreeMap<NodeId, Arc<Member>>,
    /// The messages in flight, sorted by fingerprint.
    envelopes: Vec<Arc<Envelope>>,
    left: FaultBudget,
    votes: Votes,
    /// Whether states that differ only in the names of acceptors count as different.
    names_matter: bool,
    /// Whether states omit what can no longer affect the outcome.
    is_reduced: bool,
    seen: Arc<Seen>,
    broken: Option<&'static str>,
    fingerprint: u128,
}

/// A possible next step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    Deliver(u128),
    Duplicate(u128),
    Elect(NodeId),
    Crash(NodeId),
}

impl PaxosModel {
    /// Returns the state in which L1 leads, and its proposal for slot 1 is in flight to all three acceptors.
    pub(crate) fn while_l1_leads(config: PaxosConfig, left: FaultBudget) -> Self {
        Self::with_acceptors(3, config, left)
    }

    /// Like [`while_l1_leads`](Self::while_l1_leads), with any odd number of acceptors.
    pub(crate) fn with_acceptors(acceptors: u32, config: PaxosConfig, left: FaultBudget) -> Self {
        let f = acceptors / 2;
        // With `Adopts::Any`, a new leader adopts the command of the acceptor with the lowest number, so names matter.
        let names_matter = config.adopts == Adopts::Any;
        let steps = Arc::new(Steps::new(PaxosConfig {
            f,
            replicas: f + 1,
            proposers: 2,
            ..config
        }));
        let cluster = steps.cluster.clone();
        let mut model = Self {
            steps,
            members: BTreeMap::new(),
            envelopes: Vec::new(),
            left,
            votes: Votes::Delivered,
            names_matter,
            is_reduced: false,
            seen: Arc::new(Seen::new(f)),
            broken: None,
            fingerprint: 0,
        };
        for node in cluster.acceptors.iter().chain(&*cluster.proposers) {
            let booted = model.steps.boot(*node);
            model.apply_step(*node, &booted);
        }
        model.deliver_all();
        // Slot 0 is in the snapshots of all replicas, so acceptors may truncate it.
        let l1 = cluster.proposers[0];
        for replica in cluster.replicas.iter() {
            model.deliver(&model.steps.envelope(
                *replica,
                l1,
                Message::Applied {
                    slot_out: 1,
                    snapshot: 1,
                },
            ));
        }
        model.deliver_all();
        let LogCommand::Op(request) = super::rabia::command(9) else {
            unreachable!("one request")
        };
        model.deliver(
            &model
                .steps
                .envelope(cluster.proxies[0], l1, Message::Propose { request }),
        );
        model.seal()
    }

    /// Returns the state in which only A1 has received L1's proposal, and L1 has crashed and restarted. A1's vote is in
    /// flight; with [`Votes::Lost`], this vote and all later ones are lost.
    pub(crate) fn after_l1_has_crashed(config: PaxosConfig, left: FaultBudget, votes: Votes) -> Self {
        let mut model = Self {
            votes,
            ..Self::while_l1_leads(config, left)
        };
        let l1 = model.steps.cluster.proposers[0];
        let a1 = model.steps.cluster.acceptors[0];
        let proposals = std::mem::take(&mut model.envelopes);
        let to_a1 = proposals
            .into_iter()
            .find(|envelope| envelope.to == a1)
            .expect("it is in flight");
        model.deliver(&to_a1);
        model.handle(l1, &StepEvent::Restarts);
        model.seal()
    }

    /// Returns the same model, in which proposers never receive votes.
    pub(crate) fn with_lost_votes(self) -> Self {
        Self {
            votes: Votes::Lost,
            ..self
        }
        .seal()
    }

    /// Returns the reduced model, which omits what can no longer affect the outcome. It preserves all outcomes as long
    /// as all rules are on.
    pub(crate) fn reduced(self) -> Self {
        Self {
            is_reduced: true,
            ..self
        }
        .seal()
    }

    /// Removes what can no longer affect the outcome.
    ///
    /// - A follower sends nothing in reply to any message. If it will not campaign again, neither its state nor the
    ///   messages to it matter. If it will, refusals matter, because they contain the ballots that it must exceed.
    /// - A leader counts votes in any order, so they can be delivered at once: what it then announces as decided was
    ///   chosen even earlier. Additional promises change nothing.
    /// - A refusal makes a proposer step down. If it will not campaign again, it then does less than without the
    ///   refusal. So the refusal doesn't matter, nor do messages to an acceptor that can only refuse them.
    fn reduce(&mut self) {
        if !self.is_reduced || self.left.duplicates > 0 {
            return;
        }
        let proposers = self.steps.cluster.proposers.clone();
        for (node, left) in proposers.iter().zip(self.left.elections) {
            let role = self.members[node].role;
            if role == "leader" {
                let is_vote = |envelope: &mut Arc<Envelope>| envelope.to == *node && envelope.kind == Kind::Vote;
                let votes: Vec<Arc<Envelope>> = self.envelopes.extract_if(.., is_vote).collect();
                votes.iter().for_each(|vote| self.deliver(vote));
            }
            let members = &self.members;
            self.envelopes.retain(|envelope| match envelope.kind {
                Kind::Vote | Kind::Promise if envelope.to == *node => role == "candidate",
                Kind::Refusal if envelope.to == *node => left > 0,
                Kind::Asks(ballot) if envelope.from == *node => left > 0 || members[&envelope.to].promised <= ballot,
                _ => true,
            });
        }
    }

    /// Whether this proposer will do nothing more.
    fn is_done(&self, place: usize, node: NodeId) -> bool {
        self.is_reduced && self.left.elections[place] == 0 && self.members[&node].role == "follower"
    }

    /// Computes the fingerprint of the state, after reducing it.
    fn seal(mut self) -> Self {
        self.reduce();
        let of_proposer =
            |(place, node): (usize, &NodeId)| (!self.is_done(place, *node)).then(|| &self.members[node].mentions);
        let known: Vec<Option<&Mentions>> = self
            .steps
            .cluster
            .proposers
            .iter()
            .enumerate()
            .map(of_proposer)
            .collect();
        let FaultBudget {
            elections,
            duplicates,
            crashes,
        } = self.left;
        let left = (elections, duplicates, crashes);
        let cluster = &self.steps.cluster;
        let mut acceptors: Vec<u128> = cluster
            .acceptors
            .iter()
            .map(|node| self.acceptor_fingerprint(*node, &known))
            .collect();
        let proposers: Vec<u128> = known.iter().map(|known| known.map_or(0, |known| known.rest)).collect();
        if !self.names_matter {
            acceptors.sort_unstable();
        }
        let rest = [self.seen.fingerprint, fingerprint_of(&(left, self.broken))];
        self.fingerprint = combine(acceptors.into_iter().chain(proposers).chain(rest));
        self
    }

    /// Returns a fingerprint of everything that refers to an acceptor, without its name. No part of the state refers to
    /// two acceptors, so these fingerprints and the remaining parts cover the whole state.
    fn acceptor_fingerprint(&self, acceptor: NodeId, known: &[Option<&Mentions>]) -> u128 {
        let known = known.iter().map(|known| known.map_or(0, |known| known.of(acceptor)));
        let envelopes = self
            .envelopes
            .iter()
            .filter(|envelope| envelope.from == acceptor || envelope.to == acceptor);
        let envelopes = envelopes.fold(0_u128, |sum, envelope| sum.wrapping_add(envelope.nameless));
        combine(known.chain([
            self.members[&acceptor].fingerprint,
            envelopes,
            self.seen.accepted_by(acceptor),
        ]))
    }

    fn deliver(&mut self, envelope: &Envelope) {
        self.handle(envelope.to, &StepEvent::Receives(envelope));
    }

    fn handle(&mut self, node: NodeId, event: &StepEvent<'_>) {
        let step = self.steps.after(node, &self.members[&node], event);
        self.apply_step(node, &step);
    }

    fn apply_step(&mut self, node: NodeId, step: &Step) {
        self.members.insert(node, step.member.clone());
        for envelope in &step.sent {
            if let Some(broken) = self.seen.add(node, &envelope.message) {
                self.broken.get_or_insert(broken);
            }
            let is_lost = match &envelope.message {
                // Proposers learn of another leader only from acceptors.
                Message::IAmLeader { .. } => true,
                Message::P2b(_) => self.votes == Votes::Lost,
                _ => !self.steps.is_member(envelope.to),
            };
            if !is_lost {
                let place = self
                    .envelopes
                    .partition_point(|other| other.fingerprint < envelope.fingerprint);
                self.envelopes.insert(place, envelope.clone());
            }
        }
    }

    fn deliver_all(&mut self) {
        let mut envelopes = VecDeque::from(std::mem::take(&mut self.envelopes));
        while let Some(envelope) = envelopes.pop_front() {
            self.deliver(&envelope);
            envelopes.extend(std::mem::take(&mut self.envelopes));
        }
    }

    /// Returns the commands that were chosen and decided so far.
    pub(crate) fn outcome(&self) -> Outcome {
        self.seen.outcome()
    }
}

/// Combines fingerprints in this order. Each step is a bijection.
fn combine(fingerprints: impl IntoIterator<Item = u128>) -> u128 {
    const ODD: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
    fingerprints.into_iter().fold(0, |all, one| {
        let mixed = (all ^ one).wrapping_mul(ODD);
        (mixed ^ mixed >> 67).wrapping_mul(ODD)
    })
}

impl StateSpace for PaxosModel {
    type Choice = Choice;

    fn fingerprint(&self) -> u128 {
        self.fingerprint
    }

    fn add_choices(&self, choices: &mut Vec<Choice>) {
        for envelope in &self.envelopes {
            if choices.last() != Some(&Choice::Deliver(envelope.fingerprint)) {
                choices.push(Choice::Deliver(envelope.fingerprint));
            }
        }
        if self.left.duplicates > 0 {
            choices.extend(
                self.envelopes
                    .iter()
                    .map(|envelope| Choice::Duplicate(envelope.fingerprint)),
            );
        }
        for (node, left) in self.steps.cluster.proposers.iter().zip(self.left.elections) {
            if left > 0 && self.members[node].role == "follower" {
                choices.push(Choice::Elect(*node));
            }
        }
        if self.left.crashes > 0 {
            choices.extend(self.steps.cluster.acceptors.iter().map(|node| Choice::Crash(*node)));
        }
    }

    fn after(self, choice: &Choice) -> Self {
        let mut next = self.clone();
        match choice {
            Choice::Deliver(envelope) | Choice::Duplicate(envelope) => {
                let Some(place) = next.envelopes.iter().position(|other| other.fingerprint == *envelope) else {
                    return next;
                };
                let envelope = next.envelopes[place].clone();
                if matches!(choice, Choice::Deliver(_)) {
                    next.envelopes.remove(place);
                } else {
                    next.left.duplicates -= 1;
                }
                let before = next.members[&envelope.to].fingerprint;
                next.deliver(&envelope);
                // A message that changes nothing may as well stay in flight.
                let is_unchanged = next.members[&envelope.to].fingerprint == before;
                if is_unchanged && next.envelopes.len() < self.envelopes.len() && next.broken == self.broken {
                    return self.clone();
                }
            }
            Choice::Elect(node) => {
                let place = self.steps.cluster.proposers.iter().position(|other| other == node);
                next.left.elections[place.expect("it is a proposer")] -= 1;
                next.handle(*node, &StepEvent::ElectionTimeout);
            }
            Choice::Crash(node) => {
                next.left.crashes -= 1;
                next.handle(*node, &StepEvent::Restarts);
            }
        }
        next.seal()
    }
}

impl Core for PaxosModel {
    fn broken(&self) -> Option<&'static str> {
        self.broken
    }
}
