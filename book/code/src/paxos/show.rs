//! Connects the book's Paxos to the simulator. The algorithm itself is in the parent module.
//!
//! This module describes servers and messages for pictures and failure reports. [`server`] configures the cluster, and
//! [`store`] adds the name and description for the catalog.

mod captions;

use std::fmt;

use kvs_zoo::catalog::{Store, StoreInfo};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{
    Color, Field, Figure, Label, LogEntry, MessageKind, Payload, RoundId, RoundStep, ServerRole, ServerStatus, Term,
    Wait,
};

use super::{Body, Entry, Message, Phase, Proposal, SmallPaxos};

const KINDS: &[MessageKind] = &[
    MessageKind::new("Prepare", Color::Election, "a proposer asks what has been accepted"),
    MessageKind::new("Promise", Color::Election, "an acceptor reports its value"),
    MessageKind::new("Accept", Color::Data, "a proposer asks to accept a value"),
    MessageKind::new("Accepted", Color::Ack, "an acceptor has accepted the value"),
    MessageKind::new("Refused", Color::Rejection, "an acceptor refuses a ballot"),
    MessageKind::new("Chosen", Color::Transfer, "chosen values, for a server that is behind"),
];

/// Shows the values that a server knows to be chosen as its log. Pictures number the slots from 1.
pub(super) fn status(server: &SmallPaxos) -> ServerStatus<'_> {
    let chosen = server.chosen.iter().map(|entry| LogEntry::of(entry.id, entry.op.clone()));
    let mut status = ServerStatus::new(ServerRole::Replica).with_log(chosen, server.chosen.len());
    status = with_accepted(status, server);
    status.waiting = server.waiting.len();
    status.is_voter = true;
    status.with_fields(|| acceptor(server))
}

/// Extends the log in `status` with the values that the server has accepted, but doesn't yet know to be chosen.
fn with_accepted<'a>(mut status: ServerStatus<'a>, server: &'a SmallPaxos) -> ServerStatus<'a> {
    let accepted = server.saved.slots.range(server.chosen.len()..).filter_map(|(slot, acceptor)| {
        let Proposal { ballot, entry } = acceptor.accepted.as_ref()?;
        let index = *slot as u64 + 1;
        let term = Some(Term::Ballot(*ballot));
        Some(LogEntry { index, term, ..LogEntry::of(entry.id, entry.op.clone()) })
    });
    if let Some(chosen) = status.log.take() {
        status.log = Some(Box::new(chosen.chain(accepted)));
    }
    status
}

/// Shows what the server has promised and accepted in the highest slot that it has heard of.
fn acceptor(server: &SmallPaxos) -> Vec<Field> {
    let last = server.saved.slots.last_key_value();
    let accepted = last.and_then(|(slot, acceptor)| {
        let Proposal { ballot, entry } = acceptor.accepted.as_ref()?;
        Some(LogEntry { index: *slot as u64 + 1, term: ballot.as_term(), ..LogEntry::of(entry.id, entry.op.clone()) })
    });

    vec![
        Field::term("promised", last.and_then(|(_, acceptor)| acceptor.promised.as_term())),
        Field::entry("accepted", accepted),
    ]
}

pub(super) fn waits(server: &SmallPaxos, servers: &[NodeId]) -> Vec<Wait> {
    let Some(attempt) = &server.attempt else { return Vec::new() };
    let slot = server.chosen.len() + 1;
    let (goal, label, reason) = match attempt.phase {
        Phase::Preparing { .. } => (
            format!("propose a value for slot {slot}"),
            "promises",
            "If a value is already chosen, every majority includes an acceptor that has accepted it.",
        ),
        Phase::Proposing { .. } => (
            format!("decide slot {slot}"),
            "votes",
            "A value needs a majority, so that every later majority includes an acceptor that has it.",
        ),
    };
    let wait = Wait::quorum(goal, servers.len() / 2 + 1, servers)
        .called("acceptor")
        .counting(format!("{label} for slot {slot}"))
        .answered_by(attempt.voters.iter().copied())
        .blocking(server.waiting.iter().map(|entry| entry.id));
    vec![wait.because(reason)]
}

/// Labels a message, and attaches the writes that it carries so that pictures can follow them between servers.
pub(super) fn message(message: &Message) -> Label<'_> {
    let (kind, entries): (_, &[Entry]) = match &message.body {
        Body::Prepare => ("Prepare", &[]),
        Body::Promise(None) => ("Promise", &[]),
        Body::Promise(Some(report)) => ("Promise", std::slice::from_ref(&report.entry)),
        Body::Accept(entry) => ("Accept", std::slice::from_ref(entry)),
        Body::Accepted => ("Accepted", &[]),
        Body::PrepareRefused(_) | Body::AcceptRefused(_) => ("Refused", &[]),
        Body::Chosen(entries) => ("Chosen", entries),
    };

    let mut label = Label::lazy(kind, message).among(KINDS).worded_by(message);
    for entry in entries {
        if let KVSOperation::Put(key, value) = &entry.op {
            label = label.carrying(key, value);
        }
    }
    label
}

pub(super) fn timer() -> Label<'static> {
    Label::new("Retry", "time to try again").because(captions::WHY_TIMEOUT)
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slot = self.slot + 1;
        let ballot = self.ballot;
        match &self.body {
            Body::Prepare | Body::Accepted => write!(f, "ballot {ballot}"),
            Body::Promise(None) => write!(f, "ballot {ballot}, no value yet"),
            Body::Promise(Some(report)) => {
                write!(f, "ballot {ballot}, accepted {} in {}", value(&report.entry), report.ballot)
            }
            Body::Accept(entry) => write!(f, "{}, ballot {ballot}", value(entry)),
            Body::PrepareRefused(promised) | Body::AcceptRefused(promised) => write!(f, "promised {promised}"),
            Body::Chosen(_) => write!(f, "slot {slot}"),
        }
    }
}

impl Payload for Message {
    fn brief(&self) -> Option<String> {
        Some(match &self.body {
            Body::Prepare => self.ballot.to_string(),
            Body::Promise(None) => "none".into(),
            Body::Promise(Some(report)) => format!("{}, {}", value(&report.entry), report.ballot),
            Body::Accept(entry) => value(entry),
            Body::Accepted | Body::PrepareRefused(_) | Body::AcceptRefused(_) | Body::Chosen(_) => String::new(),
        })
    }

    /// Returns the voting round that this message belongs to, and its part in that round.
    fn round(&self) -> Option<(RoundId, RoundStep)> {
        let slot = self.slot as u64 + 1;
        let prepare = RoundId::Prepare(self.ballot);
        let accept = RoundId::Accept(self.ballot, slot);
        Some(match &self.body {
            Body::Prepare => (prepare, RoundStep::Ask { words: format!("slot {slot}: promise?"), first_slot: slot }),
            Body::Promise(None) => (prepare, RoundStep::yes("")),
            Body::Promise(Some(report)) => {
                (prepare, RoundStep::Yes { has: value(&report.entry), slots: vec![slot], first_slot: slot })
            }
            Body::PrepareRefused(promised) => (prepare, RoundStep::No(*promised)),
            Body::Accept(entry) => (accept, RoundStep::Store(Some(value(entry)))),
            Body::Accepted => (accept, RoundStep::yes("")),
            Body::AcceptRefused(promised) => (accept, RoundStep::No(*promised)),
            Body::Chosen(_) => return None,
        })
    }
}

/// Returns a short text for an entry. The chapter's examples compete for the key `seat`, so that key is omitted.
fn value(entry: &Entry) -> String {
    match &entry.op {
        KVSOperation::Put(key, value) if key.as_str() == "seat" => value.to_string(),
        op => op.brief(),
    }
}

/// Configures three servers, with clients that move on if their server doesn't reply. The store claims to be
/// linearizable unless a disk is wiped.
pub fn server() -> Servers<SmallPaxos> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    // Without backoff, two proposers can outbid each other forever, so the store can't promise progress.
    Servers::<SmallPaxos>::new(3)
        .routing(Failover)
        .surviving_with(|options| options.backoff.then_some(Survives::AnyMinority))
        .claiming(linearizable)
}

/// Returns the store `small-paxos`.
///
/// # Errors
///
/// Returns an error if its options don't fit together.
pub fn store() -> Result<Store, Error> {
    server().into_store(StoreInfo {
        title: "Paxos from scratch",
        summary: "The Paxos that the book builds: any server proposes, and a majority decides each slot of a log.",
        figure: Some(Figure::Votes),
        ..StoreInfo::named("small-paxos")
    })
}
