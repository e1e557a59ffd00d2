//! Finds out whether an entry of a replicated log is chosen, which can be so before any server knows it.
//!
//! A store [states](kvs_process::status::ServerStatus::is_voter) that its entries are chosen by a majority in one term
//! or ballot. A later ballot may overwrite the evidence, so the votes are collected from the beginning of the run.
//! See section 2.2 of Lamport, *Paxos Made Simple*, and section 5.4.2 of Ongaro and Ousterhout, *In Search of an
//! Understandable Consensus Algorithm*.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, Term};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::{Observer, World};
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use crate::anomaly::follows_rules;

/// The most work for collecting the votes. In a longer run, nothing is said.
const WORK_MAX: u64 = 200_000;
/// How many entries from the end of a log are looked at after a step.
const ENTRIES_MAX: usize = 32;

/// A fact about one position of a log that no single server can be sure of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    /// This entry is not chosen, and neither is any other at its index.
    Open {
        /// The entry that most servers have.
        proposal: Proposal,
        /// An entry with other contents that a server has at the same index, if there is one.
        rival: Option<Proposal>,
        /// How many servers have it now, in whichever term they got it.
        holders: usize,
        /// The number of voters.
        among: usize,
    },
    /// This entry is chosen, but no running server has learned that.
    Unlearned(Proposal),
    /// The first entry is chosen, although a server holds the second at the same index.
    Contested(Proposal, Proposal),
    /// Both entries are chosen, which takes a broken rule or a lost disk.
    Conflict(Proposal, Proposal),
}

/// An entry with its votes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The index in the log.
    pub index: u64,
    /// The term or ballot in which it was proposed.
    pub term: Term,
    /// The contents.
    pub command: LogCommand,
    /// The servers that have accepted it in that term or ballot.
    pub voters: Vec<NodeId>,
    /// Whether it has a majority, or comes before an entry that has one in a log whose entries depend on each other.
    is_chosen: bool,
}

impl Choice {
    /// Returns the most recent fact of this kind after `progress` steps of a run, if there is one.
    pub fn find(recording: &Recording, progress: u64) -> Option<Self> {
        let mut active = ActiveNodes::default();
        let mut replay = Replay::new(recording, &mut active);
        let groups = recording.config.groups();
        let mut polls: Vec<Poll> = groups
            .map(|servers| Poll::new(servers.map(NodeId).collect(), replay.sim().world()))
            .collect();
        polls.retain(|poll| !poll.voters.is_empty());

        let mut work = WorkMeter::default();
        while !polls.is_empty() && replay.progress() < progress {
            work.add_step(None, replay.sim().world());
            if work.spent() > WORK_MAX || !replay.step(recording, &mut active) {
                return None;
            }
            for node in active.0.drain(..) {
                for poll in polls.iter_mut().filter(|poll| poll.servers.contains(&node)) {
                    poll.note(node, replay.sim().world());
                }
            }
        }
        polls.iter().find_map(|poll| poll.choice(replay.sim().world()))
    }

    /// Like [`find`](Self::find), but only returns a [`Conflict`](Self::Conflict). It takes no time in a safe run.
    pub fn find_conflict(recording: &Recording, progress: u64) -> Option<Self> {
        if is_safe(recording) {
            return None;
        }
        Self::find(recording, progress).filter(Self::is_conflict)
    }

    fn is_conflict(&self) -> bool {
        matches!(self, Self::Conflict(..))
    }
}

/// Whether a run meets the conditions under which a chosen entry stays chosen.
pub(crate) fn is_safe(recording: &Recording) -> bool {
    let loses_data = |input: &Input| matches!(input, Input::Wipe(_) | Input::FlipBit { .. } | Input::DamageFile { .. });
    follows_rules(&recording.config) && !recording.inputs().iter().any(|(_, input)| loses_data(input))
}

impl Proposal {
    fn is(&self, entry: &LogEntry) -> bool {
        self.index == entry.index && Some(self.term) == entry.term && Some(&self.command) == entry.command.as_ref()
    }
}

/// The votes of one group of servers.
struct Poll {
    servers: Vec<NodeId>,
    voters: Vec<NodeId>,
    proposals: BTreeMap<u64, Vec<Proposal>>,
    /// The entries that each voter had accepted, but not learned, when it was last seen running.
    pending: SortedMap<NodeId, Vec<LogEntry>>,
    /// The first index that no server has ever executed.
    first_unexecuted: u64,
}

impl Poll {
    fn new(servers: Vec<NodeId>, world: &World) -> Self {
        let mut voters = servers.clone();
        voters.retain(|server| world.node(*server).status().is_voter);
        Self {
            servers,
            voters,
            proposals: BTreeMap::new(),
            pending: SortedMap::new(),
            first_unexecuted: 0,
        }
    }

    /// Counts the votes of a server that has taken a step. A vote counts once it is on disk.
    fn note(&mut self, server: NodeId, world: &World) {
        let status = world.node(server).status();
        self.first_unexecuted = self.first_unexecuted.max(status.next_to_apply);
        if !status.is_voter || !world.is_up(server) || world.is_syncing(server) {
            return;
        }

        let latest_first = status.log.into_iter().flatten().rev().take(ENTRIES_MAX);
        let pending: Vec<LogEntry> = latest_first
            .filter(|entry| entry.state == EntryState::Accepted)
            .collect();
        let majority = self.voters.len() / 2 + 1;
        let mut follows_chosen = false;
        for entry in &pending {
            let Some(proposal) = self.proposal(entry) else { continue };
            // Each ballot of Paxos makes entries of its own, but a leader of Raft also hands out old ones.
            let is_chained = proposal.term.identifies_entries();
            if (!is_chained || status.term == entry.term) && !proposal.voters.contains(&server) {
                proposal.voters.push(server);
            }
            proposal.is_chosen |= follows_chosen || proposal.voters.len() >= majority;
            follows_chosen = is_chained && proposal.is_chosen;
            if proposal.is_chosen && proposal.voters.len() < majority {
                proposal.voters.clear();
            }
        }
        self.pending.insert(server, pending);
    }

    fn proposal(&mut self, entry: &LogEntry) -> Option<&mut Proposal> {
        let proposals = self.proposals.entry(entry.index).or_default();
        if !proposals.iter().any(|proposal| proposal.is(entry)) {
            proposals.push(Proposal {
                index: entry.index,
                term: entry.term?,
                command: entry.command.clone()?,
                voters: Vec::new(),
                is_chosen: false,
            });
        }
        proposals.iter_mut().find(|proposal| proposal.is(entry))
    }

    /// Returns a conflict, or else the fact about the latest index that has one. An index with a write comes first.
    fn choice(&self, world: &World) -> Option<Choice> {
        let has_write = |proposals: &[Proposal]| {
            let mut requests = proposals.iter().flat_map(|proposal| proposal.command.requests());
            requests.any(|request| request.op.is_write())
        };
        let mut latest: Vec<&Vec<Proposal>> = self.proposals.values().rev().take(ENTRIES_MAX).collect();
        latest.sort_by_key(|proposals| !has_write(proposals));
        let facts = latest.into_iter().filter_map(|proposals| self.judge(proposals, world));
        facts.min_by_key(|fact| !fact.is_conflict())
    }

    /// Returns the fact about one index, which has these proposals.
    fn judge(&self, proposals: &[Proposal], world: &World) -> Option<Choice> {
        let holders = |proposal: &Proposal| {
            let logs = self.pending.values();
            logs.filter(|log| log.iter().any(|entry| proposal.is(entry))).count()
        };
        let mut held = proposals.iter().filter(|proposal| holders(proposal) > 0);

        let Some(chosen) = proposals.iter().find(|proposal| proposal.is_chosen) else {
            let proposal = held.clone().max_by_key(|proposal| (holders(proposal), proposal.term))?;
            return (proposal.index >= self.first_unexecuted && !self.is_learned(proposal.index, world)).then(|| {
                Choice::Open {
                    proposal: proposal.clone(),
                    rival: held.find(|other| other.command != proposal.command).cloned(),
                    holders: holders(proposal),
                    among: self.voters.len(),
                }
            });
        };
        let differs = |other: &&Proposal| other.command != chosen.command;
        if let Some(other) = proposals.iter().filter(differs).find(|other| other.is_chosen) {
            return Some(Choice::Conflict(chosen.clone(), other.clone()));
        }
        if let Some(rival) = held.find(differs) {
            return Some(Choice::Contested(chosen.clone(), rival.clone()));
        }
        (!self.is_learned(chosen.index, world)).then(|| Choice::Unlearned(chosen.clone()))
    }

    fn is_learned(&self, index: u64, world: &World) -> bool {
        let mut running = self.servers.iter().filter(|server| world.is_up(**server));
        running.any(|server| {
            let status = world.node(*server).status();
            let mut log = status.log.into_iter().flatten();
            status.next_to_apply > index || log.any(|entry| entry.index == index && entry.state >= EntryState::Chosen)
        })
    }
}

/// Collects the nodes that may have changed.
#[derive(Default)]
struct ActiveNodes(Vec<NodeId>);

impl Observer for ActiveNodes {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Delivered { to: node, .. }
        | WorldEvent::Fired { node, .. }
        | WorldEvent::Booted { node }
        | WorldEvent::Synced { node } = event
        {
            self.0.push(node);
        }
    }
}
