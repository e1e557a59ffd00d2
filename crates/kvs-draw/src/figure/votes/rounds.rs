//! Reconstructs rounds of voting from the messages in a run's trace.
//!
//! In a *round*, a leader sends one question to all voters, such as a prepare or an accept request of Paxos. Each
//! message's label says which round it belongs to, and whether it asks, agrees or refuses. A vote counts as soon as the
//! voter sends it, even if it never reaches the leader.

use kvs_process::message::{RoundId, RoundStep};
use kvs_process::process::NodeId;
use kvs_process::status::Ballot;
use kvs_process::store::invariant::LossReason;
use kvs_sim::{TraceEntry, TraceEvent};

/// How many of the latest trace entries are read.
const ENTRIES_MAX: usize = 8_000;

/// Returns at most `limit` of the latest rounds, in the order in which voters began to answer them.
pub(super) fn latest_rounds(trace: &[TraceEntry], limit: usize) -> Vec<VoteRound> {
    let mut collector = RoundCollector::default();
    let recent = &trace[trace.len().saturating_sub(ENTRIES_MAX)..];
    for (entry_index, entry) in recent.iter().enumerate() {
        collector.read(entry_index, &entry.event);
    }

    // Drop old rounds only now. Otherwise, a resent request would open its round again, without the earlier votes.
    let mut rounds = collector.rounds;
    rounds.drain(..rounds.len().saturating_sub(limit));

    // Sort the rounds by their first reply. If voters refuse a round because a newer one reached them first, the newer
    // round then appears first.
    rounds.sort_by_key(|round| round.entry_index);

    // In a quorum read or write, the leader is a replica too, and votes without sending itself a message.
    for round in &mut rounds {
        if matches!(round.id, RoundId::Read(_) | RoundId::Write(_)) && round.vote(round.leader).is_none() {
            round.votes.push((round.leader, Vote::Yes("own copy".into())));
        }
    }
    rounds
}

/// A round of voting: a request that a leader sends to all voters, and their replies.
pub(super) struct VoteRound {
    pub(super) leader: NodeId,
    pub(super) id: RoundId,
    /// What the leader asks for, in a few words.
    pub(super) question: String,
    request: RoundRequest,
    /// The voters whose promise fails to report a value that they had accepted earlier.
    pub(super) forgetful_voters: Vec<NodeId>,
    /// Each change in a voter's status, such as pending, lost or agreed, oldest first. A voter's last entry is its
    /// current status.
    votes: Vec<(NodeId, Vote)>,
    /// The index of the round's first reply or, if there is none yet, of its first request, among the recent trace
    /// entries that [`latest_rounds`] reads. Rounds are sorted by this.
    entry_index: usize,
}

/// The request that a round's leader sends to the voters.
enum RoundRequest {
    /// Make a promise, or report a value. A promise must list the voter's accepted values from `first_slot` on.
    Ask { first_slot: u64 },
    /// Store this value.
    Store(String),
    /// Store a no-op, which fills a log slot without changing any data.
    NoOp,
}

impl RoundRequest {
    /// Returns the text of the value to store, if there is one.
    fn value(&self) -> Option<&str> {
        match self {
            Self::Ask { .. } => None,
            Self::Store(value) => Some(value),
            Self::NoOp => Some("no-op"),
        }
    }
}

/// One voter's reply in a round, or the reason why there is none.
#[derive(Clone, PartialEq)]
pub(super) enum Vote {
    /// The leader's request was sent, but the voter hasn't replied yet.
    Pending,
    /// The leader's request was lost, for this reason.
    Lost(&'static str),
    /// The voter refused, because it has promised this higher ballot.
    No(Ballot),
    /// The voter agreed, and reported that it has this value. The text is empty if it reported none.
    Yes(String),
}

impl Vote {
    fn is_reply(&self) -> bool {
        matches!(self, Self::Yes(_) | Self::No(_))
    }
}

impl VoteRound {
    /// Creates a round from the leader's first request.
    fn new(leader: NodeId, id: RoundId, step: RoundStep, entry_index: usize) -> Self {
        let (words, request) = match step {
            RoundStep::Ask { words, first_slot } => (words, RoundRequest::Ask { first_slot }),
            RoundStep::Store(Some(value)) => ("store".into(), RoundRequest::Store(value)),
            // Replies never open a round, so this is `Store(None)`.
            _ => ("store".into(), RoundRequest::NoOp),
        };
        let question = match id {
            RoundId::Accept(_, slot) => format!("slot {slot}: {}?", request.value().unwrap_or_default()),
            _ => words,
        };
        Self {
            leader,
            id,
            question,
            request,
            forgetful_voters: Vec::new(),
            votes: Vec::new(),
            entry_index,
        }
    }

    /// The slot of the log for which the round proposes a value, if it does.
    fn slot(&self) -> Option<u64> {
        match self.id {
            RoundId::Accept(_, slot) => Some(slot),
            _ => None,
        }
    }

    /// The ballot in which the round proposes a value, if it does.
    pub(super) fn proposing_ballot(&self) -> Option<Ballot> {
        match self.id {
            RoundId::Accept(ballot, _) => Some(ballot),
            _ => None,
        }
    }

    pub(super) fn stores_value(&self) -> bool {
        self.request.value().is_some()
    }

    pub(super) fn is_no_op(&self) -> bool {
        matches!(self.request, RoundRequest::NoOp)
    }

    /// Returns the text to show for the value that the round stores, if any.
    pub(super) fn value_label(&self) -> &str {
        self.request.value().unwrap_or_default()
    }

    pub(super) fn vote(&self, voter: NodeId) -> Option<&Vote> {
        self.votes
            .iter()
            .rfind(|(node, _)| *node == voter)
            .map(|(_, vote)| vote)
    }

    pub(super) fn has_yes(&self, voter: NodeId) -> bool {
        matches!(self.vote(voter), Some(Vote::Yes(_)))
    }

    pub(super) fn count_yes(&self, voters: &[NodeId]) -> usize {
        voters.iter().filter(|voter| self.has_yes(**voter)).count()
    }

    pub(super) fn count_no(&self, voters: &[NodeId]) -> usize {
        voters
            .iter()
            .filter(|voter| matches!(self.vote(**voter), Some(Vote::No(_))))
            .count()
    }

    /// Whether the two rounds propose different values for the same slot.
    pub(super) fn contradicts(&self, other: &Self) -> bool {
        self.slot().is_some() && self.slot() == other.slot() && self.request.value() != other.request.value()
    }

    fn record_vote(&mut self, voter: NodeId, vote: Vote, entry_index: usize) {
        // A yes is final, and a no can only be replaced by a yes. In particular, resending the request doesn't erase a
        // reply.
        let keeps_earlier_reply = match self.vote(voter) {
            Some(Vote::Yes(_)) => true,
            Some(Vote::No(_)) => !matches!(vote, Vote::Yes(_)),
            _ => false,
        };
        if keeps_earlier_reply {
            return;
        }

        let is_first_reply = vote.is_reply() && !self.votes.iter().any(|(_, earlier)| earlier.is_reply());
        if is_first_reply {
            self.entry_index = entry_index;
        }
        self.votes.push((voter, vote));
    }
}

/// A request or a reply that belongs to the round `id`.
struct RoundMessage {
    from: NodeId,
    to: NodeId,
    id: RoundId,
    step: RoundStep,
    /// The message's index among the recent trace entries.
    entry_index: usize,
}

/// Reads trace events in order, and lists the rounds in the order in which they were opened.
#[derive(Default)]
struct RoundCollector {
    rounds: Vec<VoteRound>,
}

impl RoundCollector {
    fn read(&mut self, entry_index: usize, event: &TraceEvent) {
        let (TraceEvent::Sent {
            from, to, ref message, ..
        }
        | TraceEvent::Lost {
            from, to, ref message, ..
        }) = *event
        else {
            return;
        };
        let Some((id, step)) = message.label().round() else {
            return;
        };

        let message = RoundMessage {
            from,
            to,
            id,
            step,
            entry_index,
        };
        match message.step {
            RoundStep::Ask { .. } | RoundStep::Store(_) => self.read_request(message, event),
            RoundStep::Yes { .. } | RoundStep::No(_) => self.read_reply(message),
        }
    }

    /// Records that a request was sent or lost, and opens its round if that is new.
    fn read_request(&mut self, request: RoundMessage, event: &TraceEvent) {
        let index = match self.find(request.from, request.id) {
            Some(index) => index,
            None => self.open(VoteRound::new(
                request.from,
                request.id,
                request.step,
                request.entry_index,
            )),
        };
        let vote = match event {
            TraceEvent::Lost {
                why: LossReason::Cut, ..
            } => Vote::Lost("cut off"),
            TraceEvent::Lost { .. } => Vote::Lost("lost"),
            _ => Vote::Pending,
        };
        self.rounds[index].record_vote(request.to, vote, request.entry_index);
    }

    /// Records a voter's reply, unless its round began before the entries that are read.
    fn read_reply(&mut self, reply: RoundMessage) {
        let Some(index) = self.find(reply.to, reply.id) else {
            return;
        };
        let voter = reply.from;
        let vote = match reply.step {
            RoundStep::Yes { has, slots, first_slot } => {
                // A promise needn't report slots that the voter has deleted, or that the leader didn't ask about.
                let first_slot = match self.rounds[index].request {
                    RoundRequest::Ask { first_slot: asked } => first_slot.max(asked),
                    RoundRequest::Store(_) | RoundRequest::NoOp => first_slot,
                };
                if matches!(reply.id, RoundId::Prepare(_)) && self.omits_accepted_slot(voter, &slots, first_slot) {
                    self.rounds[index].forgetful_voters.push(voter);
                }
                Vote::Yes(has)
            }
            RoundStep::No(promised) => Vote::No(promised),
            RoundStep::Ask { .. } | RoundStep::Store(_) => return,
        };
        self.rounds[index].record_vote(voter, vote, reply.entry_index);
    }

    fn find(&self, leader: NodeId, id: RoundId) -> Option<usize> {
        self.rounds
            .iter()
            .rposition(|round| round.leader == leader && round.id == id)
    }

    /// Adds a round, and returns its index.
    fn open(&mut self, round: VoteRound) -> usize {
        self.rounds.push(round);
        self.rounds.len() - 1
    }

    /// Whether `reported`, the slots listed in a voter's promise, lacks a slot in which that voter has accepted a
    /// value. Slots before `first_slot` don't count.
    fn omits_accepted_slot(&self, voter: NodeId, reported: &[u64], first_slot: u64) -> bool {
        self.rounds
            .iter()
            .filter(|round| round.has_yes(voter))
            .filter_map(VoteRound::slot)
            .any(|slot| slot >= first_slot && !reported.contains(&slot))
    }
}
