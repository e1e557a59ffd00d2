//! Finds out whether an entry of a replicated log is chosen, which can be so before any server knows it.
//!
//! A store [states](kvs_process::status::ServerStatus::is_voter) that its entries are chosen by a majority in one term
//! or ballot. A later ballot may overwrite the evidence, so the votes are collected from the beginning of the run.
//! See section 2.2 of Lamport, *Paxos Made Simple*, and section 5.4.2 of Ongaro and Ousterhout, *In Search of an
//! Understandable Consensus Algorithm*.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry, Term};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::words::term_words;
use kvs_sim::world::{Observer, World};
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use crate::anomaly::follows_rules;
use crate::events::EventLog;
use crate::narrator::{Narrator, Quoting};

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

    /// Puts the fact into words, as Markdown.
    pub fn describe(&self, recording: &Recording) -> String {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        let is_safe = is_safe(recording);

        match self {
            Self::Open {
                proposal,
                rival,
                holders,
                among,
            } => {
                let rival = rival.as_ref().filter(|rival| !rival.term.identifies_entries());
                let rival = rival.map(|rival| format!(" {}.", rival.describe_score()));
                proposal.describe_open(*holders, *among) + &rival.unwrap_or_default()
            }
            Self::Unlearned(chosen) if chosen.term.identifies_entries() => {
                let outlook = if is_safe {
                    " Every future leader will have it."
                } else {
                    ""
                };
                let why = chosen.describe_votes(&narrator);
                format!(
                    "{} is committed, though no running server knows it: {why}.{outlook}",
                    chosen.name()
                )
            }
            Self::Unlearned(chosen) => {
                let outlook = if is_safe { " That can't change." } else { "" };
                let why = chosen.describe_votes(&narrator);
                let fact = format!("{} is chosen {}", chosen.value(), chosen.position());
                format!("{fact}, though no running replica has learned it: {why}.{outlook}")
            }
            Self::Contested(chosen, rival) => format!(
                "{} is already {} {}: {}.{}",
                chosen.value(),
                chosen.verb(),
                chosen.position(),
                chosen.describe_votes(&narrator),
                if is_safe {
                    format!(" So {} can't be.", rival.value())
                } else {
                    String::new()
                }
            ),
            Self::Conflict(one, other) => format!(
                "Both {} and {} are {} {}, in {} and in {}.",
                one.value(),
                other.value(),
                one.verb(),
                one.position(),
                term_words(one.term),
                term_words(other.term)
            ),
        }
    }
}

/// Whether a run meets the conditions under which a chosen entry stays chosen.
fn is_safe(recording: &Recording) -> bool {
    let loses_data = |input: &Input| matches!(input, Input::Wipe(_) | Input::FlipBit { .. } | Input::DamageFile { .. });
    follows_rules(&recording.config) && !recording.inputs().iter().any(|(_, input)| loses_data(input))
}

impl Proposal {
    fn is(&self, entry: &LogEntry) -> bool {
        self.index == entry.index && Some(self.term) == entry.term && Some(&self.command) == entry.command.as_ref()
    }

    fn value(&self) -> String {
        format!("`{}`", self.command.brief())
    }

    fn name(&self) -> String {
        format!("Entry {}, {},", self.index, self.value())
    }

    fn verb(&self) -> &'static str {
        if self.term.identifies_entries() {
            "committed"
        } else {
            "chosen"
        }
    }

    fn position(&self) -> String {
        let words = if self.term.identifies_entries() {
            "as entry"
        } else {
            "for slot"
        };
        format!("{words} {}", self.index)
    }

    fn describe_votes(&self, narrator: &Narrator<'_>) -> String {
        if self.voters.is_empty() {
            return "a majority has stored it with a later entry, in that entry's term".into();
        }
        let verb = if self.term.identifies_entries() {
            "stored"
        } else {
            "accepted"
        };
        format!(
            "{} {verb} it in {}",
            narrator.name_all(&self.voters),
            term_words(self.term)
        )
    }

    fn describe_score(&self) -> String {
        format!(
            "{} has {} in {}",
            self.value(),
            self.voters.len(),
            term_words(self.term)
        )
    }

    fn describe_open(&self, holders: usize, among: usize) -> String {
        let needed = among / 2 + 1;
        if !self.term.identifies_entries() {
            let rule = format!("That takes {needed} of {among} acceptors in one ballot");
            return format!(
                "Nothing is chosen for slot {} yet. {rule}, and {}.",
                self.index,
                self.describe_score()
            );
        }
        if holders < needed {
            return format!(
                "{} isn't committed yet: it is on only {holders} of {among} servers.",
                self.name()
            );
        }
        format!(
            "{} is on {holders} of {among} servers, but isn't committed: only {} stored it in its own {}.",
            self.name(),
            self.voters.len(),
            term_words(self.term)
        )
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
