//! Agreement on one slot: weak multi-valued consensus. The replicas decide whether the slot gets the request that a
//! majority has proposed (1) or stays empty (0).
//!
//! This module has no messages, clock or disk: it takes the messages received and returns the next one to send.

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::replication::{LogCommand, majority};
use serde::{Deserialize, Serialize};

use super::{AgreeOn, Coin, RabiaOptions, WithoutMajority, common_coin};

/// The number from which all replicas compute the common coin.
const COIN_SEED: u32 = 1;
/// The number of the replica set, which never changes.
const EPOCH: u32 = 1;

/// A replica's message about a slot. The replica may resend it, but never changes it, not even after a crash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Said {
    /// The request that the replica proposes for the slot.
    Proposal(LogCommand),
    /// The first round of a phase: the replica's current estimate of the outcome.
    State {
        /// The phase, from 1.
        phase: u32,
        /// Whether the slot gets the proposed request.
        value: bool,
    },
    /// The second round of a phase: the estimate that a majority has sent.
    Vote {
        /// The phase, from 1.
        phase: u32,
        /// None, written `?`, if no majority has sent the same estimate.
        vote: Option<bool>,
    },
}

/// The next step of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Send a message to all replicas.
    Say {
        /// The message.
        said: Said,
        /// Whether the coin chose the value.
        by_coin: bool,
    },
    /// The slot is decided.
    Decide(bool),
}

/// The parameters of an agreement.
#[derive(Clone, Copy, Debug)]
pub struct Parameters<'a> {
    /// The safety options.
    pub options: &'a RabiaOptions,
    /// The number of replicas.
    pub replicas: u32,
    /// The slot.
    pub slot: u64,
}

impl Parameters<'_> {
    /// Returns `f`, the number of replicas that may fail.
    pub(super) fn faulty_max(&self) -> u32 {
        self.replicas.saturating_sub(1) / 2
    }

    /// Returns `n - f`, the number of replicas to wait for. Waiting for more could block forever.
    pub(super) fn heard_min(&self) -> u32 {
        self.replicas - self.faulty_max()
    }

    /// Returns the common coin's result for a phase.
    pub fn coin(&self, phase: u32) -> bool {
        common_coin(COIN_SEED, EPOCH, self.slot, phase)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct PhaseMessages {
    states: SortedMap<NodeId, bool>,
    votes: SortedMap<NodeId, Option<bool>>,
}

/// The messages that a replica waits for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Awaited {
    /// Proposals.
    #[default]
    Proposals,
    /// The states of a phase.
    States(u32),
    /// The votes of a phase.
    Votes(u32),
    /// No messages: the slot is decided.
    Decided(bool),
}

/// One replica's view of the agreement on a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SlotAgreement {
    stage: Awaited,
    proposals: SortedMap<NodeId, LogCommand>,
    phases: SortedMap<u32, PhaseMessages>,
    /// The request that a majority has proposed, if another replica's state has named it, or the disk after a crash.
    held: Option<LogCommand>,
}

impl SlotAgreement {
    /// Restores the state after a crash from the replica's own messages and the request it had stored.
    pub fn restored(me: NodeId, said: &[Said], held: Option<LogCommand>, rules: Parameters<'_>) -> Self {
        let mut agreement = Self { held, ..Self::default() };
        for said in said {
            agreement.hear(me, said.clone(), rules);
            agreement.stage = match said {
                Said::Proposal(_) => Awaited::Proposals,
                Said::State { phase, .. } => Awaited::States(*phase),
                Said::Vote { phase, .. } => Awaited::Votes(*phase),
            };
        }
        agreement
    }

    /// Returns the messages that the replica waits for.
    pub fn stage(&self) -> Awaited {
        self.stage
    }

    /// Returns the current phase; 0 while the replica waits for proposals, and once the slot is decided.
    pub fn phase(&self) -> u32 {
        match self.stage {
            Awaited::Proposals | Awaited::Decided(_) => 0,
            Awaited::States(phase) | Awaited::Votes(phase) => phase,
        }
    }

    /// Records a message of any replica, this one included. Duplicates change nothing.
    pub fn hear(&mut self, from: NodeId, said: Said, rules: Parameters<'_>) {
        let is_final = rules.options.votes_are_frozen;
        match said {
            Said::Proposal(command) => {
                self.proposals.entry(from).or_insert(command);
            }
            Said::State { phase, value } => {
                self.phases.entry(phase).or_default().states.entry(from).or_insert(value);
            }
            Said::Vote { phase, vote } => {
                let votes = &mut self.phases.entry(phase).or_default().votes;
                let known = votes.entry(from).or_insert(vote);
                if !is_final {
                    *known = vote;
                }
            }
        }
    }

    /// Records the request that came with a state of 1.
    pub fn hold(&mut self, request: LogCommand) {
        self.held = Some(request);
    }

    /// Returns the next message to send, or the decision, if enough messages have arrived. `toss` tosses the replica's
    /// own coin.
    pub fn turn(&mut self, rules: Parameters<'_>, toss: &mut dyn FnMut() -> bool) -> Option<Turn> {
        match self.stage {
            Awaited::Proposals if count(&self.proposals) < rules.heard_min() => None,
            Awaited::Proposals => Some(self.state(1, self.majority_proposal(rules).is_some(), false)),
            Awaited::States(phase) if count(&self.phases.get(&phase)?.states) < rules.heard_min() => None,
            Awaited::States(phase) => Some(self.vote(phase, rules, toss)),
            Awaited::Votes(phase) => {
                let votes = &self.phases.get(&phase)?.votes;
                if count(votes) < rules.heard_min() {
                    return None;
                }
                let for_value = |value| number(votes.values().filter(|vote| **vote == Some(value)));
                Some(match [true, false].map(|value| (value, for_value(value))) {
                    [(value, many), _] | [_, (value, many)] if many > rules.faulty_max() => {
                        self.stage = Awaited::Decided(value);
                        Turn::Decide(value)
                    }
                    [(value, some), _] | [_, (value, some)] if some > 0 => self.state(phase + 1, value, false),
                    _ => {
                        let is_common = rules.options.coin == Coin::Common;
                        let value = if is_common { rules.coin(phase) } else { toss() };
                        self.state(phase + 1, value, true)
                    }
                })
            }
            Awaited::Decided(_) => None,
        }
    }

    fn state(&mut self, phase: u32, value: bool, by_coin: bool) -> Turn {
        self.stage = Awaited::States(phase);
        Turn::Say { said: Said::State { phase, value }, by_coin }
    }

    /// Computes the vote from the states received so far. States that arrive later do not change it.
    fn vote(&mut self, phase: u32, rules: Parameters<'_>, toss: &mut dyn FnMut() -> bool) -> Turn {
        self.stage = Awaited::Votes(phase);
        let of_majority = self.of_majority(phase, rules);
        let vote = match rules.options.without_majority {
            WithoutMajority::Question => of_majority,
            WithoutMajority::Random => of_majority.or_else(|| Some(toss())),
        };
        Turn::Say { said: Said::Vote { phase, vote }, by_coin: false }
    }

    fn of_majority(&self, phase: u32, rules: Parameters<'_>) -> Option<bool> {
        let states = &self.phases.get(&phase)?.states;
        let many = |value: &bool| number(states.values().filter(|state| *state == value)) >= majority(rules.replicas);
        [true, false].into_iter().find(many)
    }

    /// For votes that are not frozen: returns a new vote if the states received since then change the result.
    pub(super) fn vote_again(&self, me: NodeId, rules: Parameters<'_>) -> Option<Turn> {
        let Awaited::Votes(phase) = self.stage else { return None };
        let mine = *self.phases.get(&phase)?.votes.get(&me)?;
        let vote = self.of_majority(phase, rules);
        (vote != mine).then_some(Turn::Say { said: Said::Vote { phase, vote }, by_coin: false })
    }

    /// Returns the request that a majority has proposed, as far as this replica knows.
    pub fn most_proposed(&self, rules: Parameters<'_>) -> Option<&LogCommand> {
        self.majority_proposal(rules).or(self.held.as_ref())
    }

    /// Returns the request that this replica has itself received in the proposals of a majority.
    fn majority_proposal(&self, rules: Parameters<'_>) -> Option<&LogCommand> {
        let many = |command: &&LogCommand| {
            number(self.proposals.values().filter(|other| other == command)) >= majority(rules.replicas)
        };
        self.proposals.values().find(many)
    }

    /// Returns the slot's request if 1 is decided; None if this replica does not have it.
    pub fn request(&self, me: NodeId, rules: Parameters<'_>) -> Option<&LogCommand> {
        match rules.options.agree_on {
            AgreeOn::Request => self.most_proposed(rules),
            AgreeOn::Bit => self.proposals.get(&me),
        }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
fn number(of: impl Iterator) -> u32 {
    of.count() as u32
}

fn count<T>(of: &SortedMap<NodeId, T>) -> u32 {
    number(of.keys())
}
