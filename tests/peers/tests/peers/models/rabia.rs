//! A model of one slot of Rabia: three replicas, two requests, and every order of messages.
//!
//! To merge equivalent states, a replica receives its own messages at once. A message for a later stage waits until
//! that stage, and is then delivered alone or together with another one. Messages for an earlier stage are dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_core::stores::rabia::agreement::{AgreementStage, AgreementStep, Parameters, SlotAgreement, SlotMessage};
use kvs_core::stores::rabia::{Coin, RabiaOptions, Rule};
use kvs_process::model::{ClientId, KVSOperation, Key, Request, RequestId, Value};
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_search::explore::exhaustive::{StateSpace, fingerprint_of};

use super::Core;

const REPLICAS: u32 = 3;

/// Returns a command that differs from others by its client.
pub(crate) fn command(client: u32) -> LogCommand {
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("v").expect("short"));
    let id = RequestId {
        client: ClientId {
            node: NodeId(client),
            session: 0,
        },
        sequence: 1,
    };
    let (called, context, seen) = Default::default();
    LogCommand::Op(
        Request {
            id,
            op,
            called,
            context,
            seen,
            epoch: 1,
        }
        .into(),
    )
}

#[derive(Clone)]
struct Replica {
    agreement: SlotAgreement,
    /// The messages that the replica has sent since its last restart, or has on disk.
    sent: Vec<SlotMessage>,
    decided: Option<bool>,
}

/// A message in flight.
#[derive(Clone, serde::Serialize)]
struct Envelope {
    from: u32,
    to: u32,
    message: SlotMessage,
    /// The request that comes with a state of 1.
    request: Option<LogCommand>,
}

/// The inputs and the bounds of a model.
pub(crate) struct Scenario {
    pub(crate) options: RabiaOptions,
    /// For each replica, the client whose request it proposes.
    pub(crate) proposed: [u32; 3],
    /// What the common coin shows in the first phases.
    pub(crate) coin: Vec<bool>,
    pub(crate) phases_max: u32,
    pub(crate) crashes: u8,
}

/// A state of the model.
#[derive(Clone)]
pub(crate) struct Slot {
    options: Arc<RabiaOptions>,
    /// The number of the slot, which determines the values of the common coin.
    number: u64,
    phases_max: u32,
    replicas: Vec<Replica>,
    envelopes: Vec<Envelope>,
    /// The number of crashes that may still happen.
    crashes: u8,
    /// All votes that were ever sent, including those before a crash.
    votes: BTreeMap<u32, Vec<bool>>,
    decisions: Vec<bool>,
    /// The commands that each replica has ever proposed, and the command that was decided.
    proposed: BTreeSet<(u32, u128)>,
    request: Option<u128>,
    broken: Option<&'static str>,
    fingerprint: u128,
}

/// A possible next step. If a replica tosses a private coin, `toss` is the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    Deliver {
        to: u32,
        place: usize,
        along: Option<usize>,
        toss: bool,
    },
    Crash {
        replica: u32,
        proposes: u32,
    },
}

fn parameters(options: &RabiaOptions, slot: u64) -> Parameters<'_> {
    Parameters {
        options,
        replicas: REPLICAS,
        slot,
    }
}

/// Orders stages. A message for an earlier stage than the replica's own has no effect.
fn order(stage: AgreementStage) -> u32 {
    match stage {
        AgreementStage::Proposals => 0,
        AgreementStage::States(phase) => 2 * phase - 1,
        AgreementStage::Votes(phase) => 2 * phase,
        AgreementStage::Decided(_) => u32::MAX,
    }
}

fn order_of(message: &SlotMessage) -> u32 {
    match message {
        SlotMessage::Proposal(_) => 0,
        SlotMessage::State { phase, .. } => 2 * phase - 1,
        SlotMessage::Vote { phase, .. } => 2 * phase,
    }
}

impl Slot {
    pub(crate) fn new(scenario: Scenario) -> Self {
        let Scenario {
            options,
            proposed,
            coin,
            phases_max,
            crashes,
        } = scenario;
        let options = Arc::new(options);
        let shows = |slot: &u64| {
            let rules = parameters(&options, *slot);
            (1..).zip(&coin).all(|(phase, wanted)| rules.coin(phase) == *wanted)
        };
        let number = (0..).find(shows).expect("some slot has these coin values");
        let fresh = Replica {
            agreement: SlotAgreement::default(),
            sent: Vec::new(),
            decided: None,
        };
        let replicas = vec![fresh; REPLICAS as usize];
        let mut slot = Self {
            options,
            number,
            phases_max,
            replicas,
            envelopes: Vec::new(),
            crashes,
            votes: BTreeMap::new(),
            decisions: Vec::new(),
            proposed: BTreeSet::new(),
            request: None,
            broken: None,
            fingerprint: 0,
        };
        for (replica, client) in (0..).zip(proposed) {
            slot.broadcast(replica, &SlotMessage::Proposal(command(client)));
        }
        slot.seal()
    }

    /// Computes the fingerprint of the state. Earlier messages of a replica matter only if it may crash and have to
    /// restore them.
    fn seal(mut self) -> Self {
        let rules = parameters(&self.options, self.number);
        let replica = |replica: &Replica| {
            let sent = if self.crashes > 0 {
                &replica.sent[..]
            } else {
                replica.sent.last().map_or(&[][..], std::slice::from_ref)
            };
            fingerprint_of(&(
                replica.agreement.stage(),
                replica.agreement.majority_request(rules),
                sent,
                replica.decided,
            ))
        };
        let replicas: Vec<u128> = self.replicas.iter().map(replica).collect();
        let mut envelopes: Vec<u128> = self.envelopes.iter().map(fingerprint_of).collect();
        envelopes.sort_unstable();
        let mut votes = self.votes.clone();
        votes.values_mut().for_each(|votes| votes.sort_unstable());
        let mut decisions = self.decisions.clone();
        decisions.sort_unstable();
        self.fingerprint = fingerprint_of(&(
            (replicas, envelopes, self.crashes, votes),
            (decisions, &self.proposed, self.request, self.broken),
        ));
        self
    }

    fn broadcast(&mut self, replica: u32, message: &SlotMessage) {
        if let SlotMessage::Proposal(command) = message {
            self.proposed.insert((replica, fingerprint_of(command)));
        }
        if let SlotMessage::Vote {
            phase,
            vote: Some(vote),
        } = message
        {
            let votes = self.votes.entry(*phase).or_default();
            if !votes.contains(vote) {
                votes.push(*vote);
            }
            if votes.len() > 1 {
                self.broken.get_or_insert("votes for both in one phase");
            }
        }
        let options = self.options.clone();
        let rules = parameters(&options, self.number);
        let sender = &mut self.replicas[replica as usize];
        sender.sent.push(message.clone());
        sender.agreement.record(NodeId(replica), message.clone(), rules);
        for to in (0..REPLICAS).filter(|to| *to != replica) {
            self.envelopes.push(self.envelope(replica, to, message));
        }
    }

    fn envelope(&self, from: u32, to: u32, message: &SlotMessage) -> Envelope {
        let rules = parameters(&self.options, self.number);
        let request = match message {
            SlotMessage::State { value: true, .. } => {
                self.replicas[from as usize].agreement.majority_request(rules).cloned()
            }
            _ => None,
        };
        Envelope {
            from,
            to,
            message: message.clone(),
            request,
        }
    }

    /// Lets a replica continue as far as it can after a message.
    fn advance(&mut self, replica: u32, toss: bool) {
        let options = self.options.clone();
        let rules = parameters(&options, self.number);
        loop {
            let agreement = &mut self.replicas[replica as usize].agreement;
            match agreement.advance(rules, &mut || toss) {
                Some(AgreementStep::Broadcast { message, .. }) => self.broadcast(replica, &message),
                Some(AgreementStep::Decide(value)) => {
                    self.replicas[replica as usize].decided = Some(value);
                    self.check_decision(replica, value, rules);
                }
                None => break,
            }
        }
        let least = order(self.replicas[replica as usize].agreement.stage());
        self.envelopes
            .retain(|envelope| envelope.to != replica || order_of(&envelope.message) >= least);
    }

    fn check_decision(&mut self, replica: u32, value: bool, rules: Parameters<'_>) {
        if !self.decisions.contains(&value) {
            self.decisions.push(value);
        }
        if self.decisions.len() > 1 {
            self.broken.get_or_insert("two decisions");
        }
        if !value {
            return;
        }
        let Some(own) = self.replicas[replica as usize]
            .agreement
            .request(NodeId(replica), rules)
        else {
            self.broken
                .get_or_insert("a decision for a request that the replica lacks");
            return;
        };
        let own = fingerprint_of(own);
        if self.proposed.iter().filter(|(_, command)| *command == own).count() < 2 {
            self.broken.get_or_insert("a request that no majority has proposed");
        }
        if *self.request.get_or_insert(own) != own {
            self.broken.get_or_insert("two requests");
        }
    }

    /// Crashes and restarts a replica. The others resend their messages to it.
    fn crash(&mut self, replica: u32, proposes: u32) {
        let options = self.options.clone();
        let rules = parameters(&options, self.number);
        let before = self.replicas[replica as usize].clone();
        self.envelopes.retain(|envelope| envelope.to != replica);
        if options.rules.is_on(Rule::PersistVotes) {
            let held = before.agreement.majority_request(rules).cloned();
            let agreement = SlotAgreement::restore(NodeId(replica), &before.sent, held, rules);
            self.replicas[replica as usize] = Replica { agreement, ..before };
        } else {
            let agreement = SlotAgreement::default();
            self.replicas[replica as usize] = Replica {
                agreement,
                sent: Vec::new(),
                decided: None,
            };
            self.broadcast(replica, &SlotMessage::Proposal(command(proposes)));
        }
        let least = order(self.replicas[replica as usize].agreement.stage());
        for other in (0..REPLICAS).filter(|other| *other != replica) {
            let sent = self.replicas[other as usize]
                .sent
                .iter()
                .filter(|message| order_of(message) >= least);
            let envelopes = sent.map(|message| self.envelope(other, replica, message));
            self.envelopes.extend(envelopes.collect::<Vec<_>>());
        }
    }
}

impl StateSpace for Slot {
    type Choice = Choice;

    fn fingerprint(&self) -> u128 {
        self.fingerprint
    }

    fn add_choices(&self, choices: &mut Vec<Choice>) {
        let is_tossed = self.options.coin == Coin::Private;
        let coin: &[bool] = if is_tossed { &[false, true] } else { &[false] };
        let is_bounded = |envelope: &Envelope| order_of(&envelope.message) <= 2 * self.phases_max;
        let is_due = |envelope: &Envelope| {
            order_of(&envelope.message) == order(self.replicas[envelope.to as usize].agreement.stage())
        };
        let due = self
            .envelopes
            .iter()
            .enumerate()
            .filter(|(_, envelope)| is_bounded(envelope) && is_due(envelope));
        let due: Vec<(usize, u32)> = due.map(|(place, envelope)| (place, envelope.to)).collect();
        for (at, (place, to)) in due.iter().enumerate() {
            let others = due[at + 1..]
                .iter()
                .filter(|(_, other)| other == to)
                .map(|(other, _)| Some(*other));
            for along in others.chain([None]) {
                choices.extend(coin.iter().map(|toss| Choice::Deliver {
                    to: *to,
                    place: *place,
                    along,
                    toss: *toss,
                }));
            }
        }
        if self.crashes > 0 {
            let open = (0..REPLICAS).filter(|replica| self.replicas[*replica as usize].decided.is_none());
            choices.extend(open.flat_map(|replica| [1, 2].map(|proposes| Choice::Crash { replica, proposes })));
        }
    }

    fn after(mut self, choice: &Choice) -> Self {
        match *choice {
            Choice::Deliver { to, place, along, toss } => {
                let rules = parameters(&self.options, self.number);
                // Remove the later index first, so that the earlier one stays valid.
                for place in along.into_iter().chain([place]) {
                    let Envelope {
                        from, message, request, ..
                    } = self.envelopes.remove(place);
                    let agreement = &mut self.replicas[to as usize].agreement;
                    agreement.record(NodeId(from), message, rules);
                    if let Some(request) = request {
                        agreement.record_request(request);
                    }
                }
                self.advance(to, toss);
            }
            Choice::Crash { replica, proposes } => {
                self.crashes -= 1;
                self.crash(replica, proposes);
            }
        }
        self.seal()
    }
}

impl Core for Slot {
    fn broken(&self) -> Option<&'static str> {
        self.broken
    }
}
