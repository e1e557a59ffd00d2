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
    let mut collector = RoundCollector {
        rounds: Vec::new(),
        limit,
    };
    let recent = &trace[trace.len().saturating_sub(ENTRIES_MAX)..];
    for (position, entry) in recent.iter().enumerate() {
        collector.read(position, &entry.event);
    }
    let mut rounds = collector.rounds;

    // Sort the rounds by their first reply. If voters refuse a round because a newer one reached them first, the newer
    // round then appears first.
    rounds.sort_by_key(|round| round.position);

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
    /// The value that the voters should store. Empty if the round only asks for promises or values.
    pub(super) value: String,
    pub(super) is_no_op: bool,
    /// The voters whose promise fails to report a value that they had accepted earlier.
    pub(super) forgetful_voters: Vec<NodeId>,
    /// Each change in a voter's status, such as pending, lost or agreed, oldest first. A voter's last entry is its
    /// current status.
    votes: Vec<(NodeId, Vote)>,
    /// The index in the trace of the round's first reply or, if there is none yet, of its first request. Rounds are
    /// sorted by this.
    position: usize,
    /// The first log slot that the leader asks about. A promise must report the voter's accepted values from this slot
    /// on.
    first_slot: u64,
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
    /// Creates a round from the leader's first request, which is at `position` in the trace.
    fn new(leader: NodeId, id: RoundId, step: RoundStep, position: usize) -> Self {
        let is_no_op = step == RoundStep::Store(None);
        let first_slot = match step {
            RoundStep::Ask { first_slot, .. } => first_slot,
            _ => 0,
        };
        let (words, value) = match step {
            RoundStep::Ask { words, .. } => (words, String::new()),
            RoundStep::Store(Some(value)) => ("store".into(), value),
            _ => ("store".into(), "no-op".into()),
        };
        let question = match id {
            RoundId::Accept(_, slot) => format!("slot {slot}: {value}?"),
            _ => words,
        };
        Self {
            leader,
            id,
            question,
            value,
            is_no_op,
            forgetful_voters: Vec::new(),
            votes: Vec::new(),
            position,
            first_slot,
        }
    }

    /// The slot of the log for which the round proposes a value, if it does.
    fn slot(&self) -> Option<u64> {
        match self.id {
            RoundId::Accept(_, slot) => Some(slot),
            _ => None,
        }
    }

    pub(super) fn stores_value(&self) -> bool {
        !self.value.is_empty()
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
        self.slot().is_some() && self.slot() == other.slot() && self.value != other.value
    }

    fn record_vote(&mut self, voter: NodeId, vote: Vote, position: usize) {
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
            self.position = position;
        }
        self.votes.push((voter, vote));
    }
}

/// Reads trace events in order, and keeps the `limit` rounds that were opened last.
struct RoundCollector {
    rounds: Vec<VoteRound>,
    limit: usize,
}

impl RoundCollector {
    fn read(&mut self, position: usize, event: &TraceEvent) {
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

        match step {
            RoundStep::Ask { .. } | RoundStep::Store(_) => {
                let index = match self.find(from, id) {
                    Some(index) => index,
                    None => self.open(VoteRound::new(from, id, step, position)),
                };
                let vote = match event {
                    TraceEvent::Lost {
                        why: LossReason::Cut, ..
                    } => Vote::Lost("cut off"),
                    TraceEvent::Lost { .. } => Vote::Lost("lost"),
                    _ => Vote::Pending,
                };
                self.rounds[index].record_vote(to, vote, position);
            }
            RoundStep::Yes { has, slots, first_slot } => {
                let Some(index) = self.find(to, id) else { return };
                // A promise needn't report slots that the voter has deleted, or that the leader didn't ask about.
                let first_slot = first_slot.max(self.rounds[index].first_slot);
                if matches!(id, RoundId::Prepare(_)) && self.omits_accepted_slot(from, &slots, first_slot) {
                    self.rounds[index].forgetful_voters.push(from);
                }
                self.rounds[index].record_vote(from, Vote::Yes(has), position);
            }
            RoundStep::No(promised) => {
                let Some(index) = self.find(to, id) else { return };
                self.rounds[index].record_vote(from, Vote::No(promised), position);
            }
        }
    }

    fn find(&self, leader: NodeId, id: RoundId) -> Option<usize> {
        self.rounds
            .iter()
            .position(|round| round.leader == leader && round.id == id)
    }

    /// Adds a round, dropping the oldest one if necessary. Returns the index of the new round.
    fn open(&mut self, round: VoteRound) -> usize {
        let excess = (self.rounds.len() + 1).saturating_sub(self.limit);
        self.rounds.drain(..excess);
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
