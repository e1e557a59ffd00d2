//! Invariants of Rabia, which follow the conjectures in the paper's Ivy proof.
//!
//! - **no equivocation**: a replica sends one proposal per slot, and one state and one vote per phase, even across
//!   crashes.
//! - **votes agree**: no two votes of a phase are for different values.
//! - **votes need a majority**: a replica votes for a value only if a majority had it as their state.
//! - **value locking**: once `f + 1` replicas have voted for a value, it is the state of all replicas in the next
//!   phase.
//! - **slot agreement**: a slot has the same content everywhere: either null, or what a majority proposed for it.
//! - **validity**: slots contain only requests that clients have sent, and no request is in two slots.
//! - **common coin**: a replica tosses the coin only if it received nothing but `?` votes, and the coin is the same
//!   everywhere.
//! - **request retention**: a replica that has sent state 1 for a slot, in any phase, has the slot's request, even
//!   after a crash.

use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, RequestId};
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::{LogCommand, majority};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Checked, Facts, Invariant, Loss, Step, WorldEvent, check, violated};

use super::agreement::Parameters;
use super::{Message, Missed, Rabia, RabiaOptions, Rule};
use crate::server::ReplicatedLog;
use crate::stores::shared_invariants::{LogProtocol, agreement};

/// A slot and a phase.
type SlotPhase = (u64, u32);

#[derive(Clone, Default)]
pub(super) struct RabiaInvariants {
    options: RabiaOptions,
    replicas: u32,
    /// Whether a request may be in two slots. That is possible with batches, or if its keys move; the request is then
    /// executed only once.
    may_repeat: bool,
    proposals: SortedMap<u64, SortedMap<NodeId, LogCommand>>,
    states: SortedMap<SlotPhase, SortedMap<NodeId, bool>>,
    votes: SortedMap<SlotPhase, SortedMap<NodeId, Option<bool>>>,
    /// The votes that have arrived at each replica, by phase and receiver.
    heard: SortedMap<(SlotPhase, NodeId), SortedMap<NodeId, Option<bool>>>,
    decisions: SortedMap<u64, (NodeId, LogCommand)>,
    /// The slot in which each request was executed.
    executed: SortedMap<RequestId, u64>,
}

impl Invariant for RabiaInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, facts: &Facts) -> Checked {
        match event {
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(Message::Vote { slot, phase, vote }) = message.get() =>
            {
                self.heard.entry(((*slot, *phase), *to)).or_default().insert(*from, *vote);
                Ok(())
            }
            WorldEvent::Sent { from, message, .. }
            | WorldEvent::Lost { from, message, why: Loss::Random | Loss::Cut, .. }
                if let Some(message) = message.get() =>
            {
                self.said(*from, message, facts)
            }
            _ => Ok(()),
        }
    }

    /// Checks that a replica that has sent state 1 for its open slot has the slot's request, even after a crash.
    /// It may be the only one.
    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(rabia) = step.server().and_then(agreement::<Rabia>) else { return Ok(()) };
        let slot = rabia.applied();
        let mut phases = self.states.range((slot, 1)..(slot, u32::MAX));
        let has_sent = phases.any(|(_, states)| states.get(&step.node) == Some(&true));
        // A replica with a damaged disk sends nothing for the slot any more.
        let is_bound = has_sent && self.options.rules.is_on(Rule::PersistVotes) && !rabia.is_silent();
        check(!is_bound || rabia.agreement().most_proposed(self.rules(slot)).is_some(), "request retention", || {
            format!("it has sent state 1 for slot {slot}, but lacks the request")
        })
    }
}

impl RabiaInvariants {
    pub(super) fn new(options: &RabiaOptions, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        let may_repeat = (options.batch_max > 1 && config.server.dedupe) || config.has_groups();
        Self { options: options.clone(), replicas: servers.end - servers.start, may_repeat, ..Self::default() }
    }

    fn rules(&self, slot: u64) -> Parameters<'_> {
        Parameters { options: &self.options, replicas: self.replicas, slot }
    }

    /// Checks a message as it leaves a replica.
    fn said(&mut self, from: NodeId, message: &Message, facts: &Facts) -> Checked {
        match message {
            Message::Proposal { slot, command } => {
                let known = self.proposals.entry(*slot).or_default().entry(from).or_insert_with(|| command.clone());
                check(known == command, "no equivocation", || {
                    format!("it proposed {known} for slot {slot}, and now {command}")
                })
            }
            Message::State { slot, phase, value, .. } => self.said_state(from, (*slot, *phase), *value),
            Message::Vote { slot, phase, vote } => self.said_vote(from, (*slot, *phase), *vote),
            Message::Decision { slot, command } => self.decided(from, *slot, command, facts),
            Message::CatchUpReply { missed: Missed::Decisions { from: first, commands }, .. } => {
                (*first..).zip(commands.iter()).try_for_each(|(slot, command)| self.decided(from, slot, command, facts))
            }
            Message::Forward { .. } | Message::CatchUp { .. } | Message::CatchUpReply { .. } => Ok(()),
        }
    }

    fn said_state(&mut self, from: NodeId, round: SlotPhase, value: bool) -> Checked {
        let (slot, phase) = round;
        let known = *self.states.entry(round).or_default().entry(from).or_insert(value);
        check(known == value, "no equivocation", || {
            format!("it has changed its state in phase {phase} of slot {slot}")
        })?;
        if phase <= 1 {
            return Ok(());
        }
        let before = (slot, phase - 1);
        self.decided_value_stays(before)?;
        // The votes that this replica has received, including its own.
        let mut heard = self.heard.get(&(before, from)).cloned().unwrap_or_default();
        heard.extend(self.votes.get(&before).and_then(|votes| votes.get(&from)).map(|own| (from, *own)));
        if heard.values().any(|vote| *vote == Some(value)) {
            return Ok(());
        }
        let rules = self.rules(slot);
        let questions = heard.values().filter(|vote| vote.is_none()).count();
        if questions < rules.heard_min() as usize {
            return violated(
                "common coin",
                format!("it tosses the coin in phase {phase} of slot {slot}, but received only {questions} votes of ?"),
            );
        }
        check(value == rules.coin(phase - 1), "common coin", || {
            format!("in phase {phase} of slot {slot}, its coin differs from the common one")
        })
    }

    fn said_vote(&mut self, from: NodeId, round: SlotPhase, vote: Option<bool>) -> Checked {
        let (slot, phase) = round;
        let votes = self.votes.entry(round).or_default();
        check(*votes.entry(from).or_insert(vote) == vote, "no equivocation", || {
            format!("it has changed its vote in phase {phase} of slot {slot}")
        })?;
        let Some(value) = vote else { return Ok(()) };
        check(!votes.values().any(|other| *other == Some(!value)), "votes agree", || {
            format!("phase {phase} of slot {slot} has votes for 0 and for 1")
        })?;
        let states = self.states.get(&round).into_iter().flat_map(SortedMap::values);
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
        self.decided_value_stays(round)
    }

    /// Checks that once `f + 1` replicas have voted for a value, all states of the next phase have that value.
    fn decided_value_stays(&self, round: SlotPhase) -> Checked {
        let (slot, phase) = round;
        let votes = || self.votes.get(&round).into_iter().flat_map(SortedMap::values);
        let is_decided = |value: &bool| {
            votes().filter(|vote| **vote == Some(*value)).count() > self.rules(slot).faulty_max() as usize
        };
        let Some(value) = [true, false].into_iter().find(is_decided) else { return Ok(()) };
        let next = self.states.get(&(slot, phase + 1)).into_iter().flat_map(SortedMap::values);
        match next.into_iter().any(|state| *state != value) {
            false => Ok(()),
            true => violated(
                "value locking",
                format!(
                    "phase {phase} of slot {slot} was decided, but another replica continues with a different value"
                ),
            ),
        }
    }

    fn decided(&mut self, from: NodeId, slot: u64, command: &LogCommand, facts: &Facts) -> Checked {
        if let Some((other, known)) = self.decisions.get(&slot) {
            return match known == command {
                true => Ok(()),
                false => violated("slot agreement", format!("slot {slot} is {command} here, but {known} at {other}")),
            };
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
            let is_of_server = matches!(request.op, KVSOperation::Move(_));
            check(is_of_server || facts.requests.contains_key(&request.id), "validity", || {
                format!("slot {slot} contains {}, which no client has requested", request.id)
            })?;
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
