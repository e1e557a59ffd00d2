//! Invariants of Rabia, which follow the conjectures in the paper's Ivy proof. The simulator checks them against each
//! message and after each step of a replica. [`super::agreement`] explains phases, states and votes.
//!
//! - **no equivocation**: a replica sends one proposal per slot, and one state and one vote per phase, even across
//!   crashes.
//! - **votes agree**: no two votes of a phase are for different values.
//! - **votes need a majority**: a replica votes for a value only if a majority had it as their state.
//! - **value locking**: once `f + 1` replicas have voted for a value, it is the state of all replicas in the next
//!   phase.
//! - **slot agreement**: a slot has the same content everywhere: either nothing, or what a majority proposed for it.
//! - **validity**: slots contain only requests that clients have sent, and no request is in two slots.
//! - **common coin**: a replica tosses the coin only if it received nothing but `?` votes, and the coin is the same
//!   everywhere.
//! - **request retention**: a replica that has sent state 1 ("fill the slot") in any phase knows the request to fill
//!   the slot with, even after a crash.

use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, RequestId};
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::{LogCommand, majority};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    Invariant, InvariantResult, LossReason, ObservedStep, RunFacts, WorldEvent, check, violated,
};

use super::agreement::Parameters;
use super::{Message, MissedSlots, Rabia, RabiaOptions, Rule};
use crate::server::ReplicatedLog;
use crate::stores::shared_invariants::{LogProtocol, agreement};

/// A slot and a phase.
type SlotPhase = (u64, u32);

/// The invariant checker for one Rabia group, with the proposals, votes and decisions that it has seen during a run.
#[derive(Clone, Default)]
pub(super) struct RabiaInvariants {
    options: RabiaOptions,
    replicas: u32,
    /// Whether the same request may appear in two slots. That can happen with batches, or when keys move between
    /// shards. The request is still executed only once.
    may_repeat: bool,
    proposals: SortedMap<u64, SortedMap<NodeId, LogCommand>>,
    states: SortedMap<SlotPhase, SortedMap<NodeId, bool>>,
    votes: SortedMap<SlotPhase, SortedMap<NodeId, Option<bool>>>,
    /// The votes that have arrived at each replica, by phase and receiver.
    received_votes: SortedMap<(SlotPhase, NodeId), SortedMap<NodeId, Option<bool>>>,
    /// The decision for each slot, with the replica that announced it first.
    decisions: SortedMap<u64, (NodeId, LogCommand)>,
    /// The slot in which each request was executed.
    executed: SortedMap<RequestId, u64>,
}

impl Invariant for RabiaInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(Message::Vote { slot, phase, vote }) = message.get() =>
            {
                self.received_votes
                    .entry(((*slot, *phase), *to))
                    .or_default()
                    .insert(*from, *vote);
                Ok(())
            }
            WorldEvent::Sent { from, message, .. }
            | WorldEvent::Lost {
                from,
                message,
                why: LossReason::Random | LossReason::Cut,
                ..
            } if let Some(message) = message.get() => self.check_sent(*from, message, facts),
            _ => Ok(()),
        }
    }

    /// Checks that a replica that has sent state 1 ("fill the slot") for its current slot still knows the request to
    /// fill it with, even after a crash. All other replicas that know the request may be down.
    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(rabia) = step.server().and_then(agreement::<Rabia>) else {
            return Ok(());
        };
        let slot = rabia.applied();
        let mut phases = self.states.range((slot, 1)..(slot, u32::MAX));
        let has_sent = phases.any(|(_, states)| states.get(&step.node) == Some(&true));
        // A replica with a damaged disk is exempt, because it sends no more messages about this slot.
        let needs_request = has_sent && self.options.rules.is_on(Rule::PersistVotes) && !rabia.is_silent();
        if !needs_request {
            return Ok(());
        }

        check(
            rabia.agreement().majority_request(self.parameters(slot)).is_some(),
            "request retention",
            || format!("it has sent state 1 for slot {slot}, but lacks the request"),
        )
    }
}

impl RabiaInvariants {
    pub(super) fn new(options: &RabiaOptions, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        let may_repeat = (options.batch_max > 1 && config.server.dedupe) || config.has_groups();
        Self {
            options: options.clone(),
            replicas: servers.end - servers.start,
            may_repeat,
            ..Self::default()
        }
    }

    fn parameters(&self, slot: u64) -> Parameters<'_> {
        Parameters {
            options: &self.options,
            replicas: self.replicas,
            slot,
        }
    }

    /// Checks a message as it leaves a replica.
    fn check_sent(&mut self, from: NodeId, message: &Message, facts: &RunFacts) -> InvariantResult {
        match message {
            Message::Proposal { slot, command } => {
                let known = self
                    .proposals
                    .entry(*slot)
                    .or_default()
                    .entry(from)
                    .or_insert_with(|| command.clone());
                check(known == command, "no equivocation", || {
                    format!("it proposed {known} for slot {slot}, and now {command}")
                })
            }
            Message::State { slot, phase, value, .. } => self.check_state(from, (*slot, *phase), *value),
            Message::Vote { slot, phase, vote } => self.check_vote(from, (*slot, *phase), *vote),
            Message::Decision { slot, command } => self.check_decision(from, *slot, command, facts),
            Message::CatchUpReply {
                missed: MissedSlots::Decisions { from: first, commands },
                ..
            } => {
                for (slot, command) in (*first..).zip(commands.iter()) {
                    self.check_decision(from, slot, command, facts)?;
                }
                Ok(())
            }
            Message::Forward { .. } | Message::CatchUp { .. } | Message::CatchUpReply { .. } => Ok(()),
        }
    }

    /// Checks that a replica sends only one state per phase. After the first phase, that state must match a vote from
    /// the previous phase, or else the common coin.
    fn check_state(&mut self, from: NodeId, slot_phase: SlotPhase, value: bool) -> InvariantResult {
        let (slot, phase) = slot_phase;
        let known = *self.states.entry(slot_phase).or_default().entry(from).or_insert(value);
        check(known == value, "no equivocation", || {
            format!("it has changed its state in phase {phase} of slot {slot}")
        })?;
        if phase <= 1 {
            return Ok(());
        }

        let before = (slot, phase - 1);
        self.check_value_locking(before)?;

        // The votes that this replica has received, including its own.
        let mut received_votes = self.received_votes.get(&(before, from)).cloned().unwrap_or_default();
        if let Some(own) = self.votes.get(&before).and_then(|votes| votes.get(&from)) {
            received_votes.insert(from, *own);
        }
        if received_votes.values().any(|vote| *vote == Some(value)) {
            return Ok(());
        }

        // No vote was for this value, so the replica must have tossed the coin.
        let parameters = self.parameters(slot);
        let questions = received_votes.values().filter(|vote| vote.is_none()).count();
        if questions < parameters.quorum() as usize {
            return violated(
                "common coin",
                format!("it tosses the coin in phase {phase} of slot {slot}, but received only {questions} votes of ?"),
            );
        }
        check(value == parameters.coin(phase - 1), "common coin", || {
            format!("in phase {phase} of slot {slot}, its coin differs from the common one")
        })
    }

    /// Checks that a replica never changes its vote within a phase, and only votes for a value that a majority has sent
    /// as their state.
    fn check_vote(&mut self, from: NodeId, slot_phase: SlotPhase, vote: Option<bool>) -> InvariantResult {
        let (slot, phase) = slot_phase;
        let votes = self.votes.entry(slot_phase).or_default();
        check(*votes.entry(from).or_insert(vote) == vote, "no equivocation", || {
            format!("it has changed its vote in phase {phase} of slot {slot}")
        })?;

        let Some(value) = vote else { return Ok(()) };
        check(
            !votes.values().any(|other| *other == Some(!value)),
            "votes agree",
            || format!("phase {phase} of slot {slot} has votes for 0 and for 1"),
        )?;

        let states = self.states.get(&slot_phase).into_iter().flat_map(SortedMap::values);
        let supporters = states.filter(|state| **state == value).count();
        if supporters < majority(self.replicas) as usize {
            let bit = u8::from(value);
            return violated(
                "votes need a majority",
                format!(
                    "it votes {bit} in phase {phase} of slot {slot}, but only {supporters} replicas had that state"
                ),
            );
        }
        self.check_value_locking(slot_phase)
    }

    /// Checks that once `f + 1` replicas have voted for a value, all states of the next phase have that value.
    fn check_value_locking(&self, slot_phase: SlotPhase) -> InvariantResult {
        let (slot, phase) = slot_phase;
        let votes = || self.votes.get(&slot_phase).into_iter().flat_map(SortedMap::values);
        let is_decided = |value: &bool| {
            votes().filter(|vote| **vote == Some(*value)).count() > self.parameters(slot).faulty_max() as usize
        };
        let Some(value) = [true, false].into_iter().find(is_decided) else {
            return Ok(());
        };

        let mut next_states = self
            .states
            .get(&(slot, phase + 1))
            .into_iter()
            .flat_map(SortedMap::values);
        check(next_states.all(|state| *state == value), "value locking", || {
            format!("phase {phase} of slot {slot} was decided, but another replica continues with a different value")
        })
    }

    /// Checks that all replicas decide the same command for a slot, that a majority proposed that command, and that its
    /// requests came from clients.
    fn check_decision(&mut self, from: NodeId, slot: u64, command: &LogCommand, facts: &RunFacts) -> InvariantResult {
        if let Some((other, known)) = self.decisions.get(&slot) {
            return check(known == command, "slot agreement", || {
                format!("slot {slot} is {command} here, but {known} at {other}")
            });
        }
        self.decisions.insert(slot, (from, command.clone()));
        if *command == LogCommand::Noop {
            return Ok(());
        }

        let proposals = self.proposals.get(&slot).into_iter().flat_map(SortedMap::values);
        let supporters = proposals.filter(|proposal| *proposal == command).count();
        check(supporters >= majority(self.replicas) as usize, "slot agreement", || {
            format!("slot {slot} is {command}, but only {supporters} replicas proposed it")
        })?;

        for request in command.requests() {
            let is_from_server = matches!(request.op, KVSOperation::Move(_));
            check(
                is_from_server || facts.requests.contains_key(&request.id),
                "validity",
                || format!("slot {slot} contains {}, which no client has requested", request.id),
            )?;
            let known = *self.executed.entry(request.id).or_insert(slot);
            check(known == slot || self.may_repeat, "validity", || {
                format!("{} is executed in slot {known} and again in slot {slot}", request.id)
            })?;
        }
        Ok(())
    }
}

impl LogProtocol for RabiaOptions {
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog> {
        Some(server.get::<ReplicatedLog<Rabia>>()?)
    }

    fn has_batches(&self) -> bool {
        self.batch_max > 1
    }
}
