//! Records all messages of a run, and checks the safety rules.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_core::stores::paxos::{Message, P2a, P2b};
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::Ballot;
use kvs_search::explore::exhaustive::fingerprint_of;

/// The proposals, votes and decisions so far.
#[derive(Clone, Default)]
pub(super) struct Seen {
    /// The number of acceptors that may fail.
    f: u32,
    proposed: BTreeMap<(u64, Ballot), LogCommand>,
    accepted: BTreeMap<(u64, Ballot), BTreeSet<NodeId>>,
    decided: BTreeMap<u64, LogCommand>,
    /// The fingerprint of everything that refers to no acceptor.
    pub(super) fingerprint: u128,
    /// A fingerprint of each acceptor's votes.
    by: BTreeMap<NodeId, u128>,
}

impl Seen {
    pub(super) fn new(f: u32) -> Self {
        Self { f, ..Self::default() }
    }

    pub(super) fn accepted_by(&self, acceptor: NodeId) -> u128 {
        self.by.get(&acceptor).copied().unwrap_or(0)
    }

    /// Adds a message. Returns the rule that it breaks, if any: a ballot has one command per slot, no proposal differs
    /// from a chosen command, and only chosen commands are decided.
    pub(super) fn add(self: &mut Arc<Self>, from: NodeId, message: &Message) -> Option<&'static str> {
        match message {
            Message::P2a(P2a { ballot, slot, command }) => {
                match self.proposed.get(&(*slot, *ballot)) {
                    Some(known) if known != command => return Some("two commands in one ballot"),
                    Some(_) => return None,
                    None => Arc::make_mut(self).proposed.insert((*slot, *ballot), command.clone()),
                };
            }
            Message::P2b(P2b {
                promised,
                ballot,
                slot,
                truncated,
            }) if promised == ballot && slot >= truncated => {
                if !Arc::make_mut(self)
                    .accepted
                    .entry((*slot, *ballot))
                    .or_default()
                    .insert(from)
                {
                    return None;
                }
            }
            Message::Decide { slot, command } => {
                match self.decided.get(slot) {
                    Some(known) if known != command => return Some("two decisions for one slot"),
                    Some(_) => {}
                    None => {
                        Arc::make_mut(self).decided.insert(*slot, command.clone());
                    }
                }
                if !self.chosen().any(|(of, _, chosen)| of == *slot && chosen == command) {
                    return Some("decided but not chosen");
                }
            }
            _ => return None,
        }
        Arc::make_mut(self).seal();
        let conflicts = self.chosen().any(|(slot, ballot, command)| {
            let later = self
                .proposed
                .range((slot, ballot)..)
                .take_while(|((of, _), _)| *of == slot);
            later.into_iter().any(|(_, other)| other != command)
        });
        conflicts.then_some("a proposal conflicts with a chosen command")
    }

    fn seal(&mut self) {
        self.fingerprint = fingerprint_of(&(&self.proposed, &self.decided));
        let mut by: BTreeMap<NodeId, Vec<(u64, Ballot)>> = BTreeMap::new();
        for (of, voters) in &self.accepted {
            voters.iter().for_each(|voter| by.entry(*voter).or_default().push(*of));
        }
        self.by = by.into_iter().map(|(voter, of)| (voter, fingerprint_of(&of))).collect();
    }

    /// Returns the commands that a majority of acceptors has accepted with one ballot.
    fn chosen(&self) -> impl Iterator<Item = (u64, Ballot, &LogCommand)> {
        let by_majority = self
            .accepted
            .iter()
            .filter(|(_, voters)| voters.len() > self.f as usize);
        by_majority.map(|((slot, ballot), _)| (*slot, *ballot, &self.proposed[&(*slot, *ballot)]))
    }

    /// Returns what was chosen, and what was announced as decided.
    pub(super) fn outcome(&self) -> Outcome {
        let chosen = self
            .chosen()
            .map(|(slot, ballot, command)| (slot, ballot, command.to_string()))
            .collect();
        let decided = self
            .decided
            .iter()
            .map(|(slot, command)| (*slot, command.to_string()))
            .collect();
        Outcome { chosen, decided }
    }
}

/// For each chosen command: its slot, its ballot, and the command as text.
pub(crate) type Chosen = BTreeSet<(u64, Ballot, String)>;
/// A slot and its decided command.
pub(crate) type Decided = (u64, String);

/// The chosen commands and the announced decisions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Outcome {
    pub(crate) chosen: Chosen,
    pub(crate) decided: BTreeSet<Decided>,
}
