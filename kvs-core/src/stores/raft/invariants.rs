//! Invariants of Raft. The first two are from figure 3 of the paper; its other three are among the
//! [standard ones](kvs_process::store::invariant::ConsensusInvariants).
//!
//! - **leader append-only**: a leader never changes or deletes entries of its own log.
//! - **log matching**: logs with an entry of the same index and term are equal up to that entry.
//! - **one vote per term**: a server votes for at most one candidate per term, even across crashes.
//! - **monotonic terms**: a server's term never decreases; after a crash, it is at least the highest term that the
//!   server has sent to others.
//! - **leader lease** (with leases): as long as a leader has a lease, a majority would vote in no later term, if clocks
//!   run at nearly the same speed.
//! - **overlapping majorities**: any majority of one configuration and any majority of the next have a server in
//!   common.
//! - **commit quorum**: a majority of the members has every entry that a leader treats as committed; on disk, if they
//!   are down.
//! - **match index**: a follower has all entries up to the index that the leader has recorded as matched.
//! - **requested members** (when quiet): the members are those of the last requested configuration.
//! - **pre-vote quorum** (with pre-votes): a server starts an election only with the pre-votes of a majority for
//!   exactly that term.
//! - **election quorum**: a leader has the votes of a majority.
//! - **snapshot members**: a snapshot has the members that were committed last before its end.

use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::Disk;
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::{LogCommand, Members, ReadMode};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};

use super::log::Entry;
use super::{Log, Message, Raft, RaftOptions};
use crate::consensus::AgreementProgress;
use crate::server::{ReplicatedLog, first_group};
use crate::stores::shared_invariants::{LogProtocol, Reference, agreement};

/// A server after a step.
#[derive(Clone)]
struct RaftState {
    term: u64,
    leads: bool,
    committed: u64,
    log: Log,
}

impl RaftState {
    fn of(raft: &Raft) -> Self {
        // Copies of a log share their entries.
        Self { term: raft.term(), leads: raft.leads(), committed: raft.committed(), log: raft.log().clone() }
    }

    /// Whether the server led in this term.
    fn led_in(&self, term: u64) -> bool {
        self.leads && self.term == term
    }
}

#[derive(Clone, Default)]
pub(super) struct RaftInvariants {
    past: PreviousStates<RaftState>,
    /// By index and term: the term of the previous entry, and the command.
    entries: SortedMap<(u64, u64), (u64, LogCommand)>,
    /// Committed entries by index.
    committed: SortedMap<u64, Entry>,
    /// The candidate that a server has voted for in a term, according to its messages.
    votes: SortedMap<(NodeId, u64), NodeId>,
    /// The highest term that a server has sent to others.
    terms: SortedMap<NodeId, u64>,
    /// By server and term: the servers whose pre-votes it has received. None if elections start without pre-votes.
    pre_votes: Option<SortedMap<(NodeId, u64), SortedSet<NodeId>>>,
    /// Whether reads use leases and all clocks have always run at nearly the same speed.
    trusts_clocks: bool,
    /// The state at the start, and after executing all committed entries.
    first: Reference,
    reference: Reference,
    /// The servers of the cluster, as numbers of nodes.
    servers: Range<u32>,
    /// The members at the start: the servers that are no spares.
    first_members: Members,
    /// Servers that crashed in the present step and were the only member at some time.
    crashed_alone: Vec<NodeId>,
}

impl Invariant for RaftInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Sent { from, to, message, .. } if let Some(message) = message.get() => {
                self.sent(*from, *to, message)
            }
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(Message::PreVoteReply { term, granted: true }) = message.get() =>
            {
                if let Some(votes) = &mut self.pre_votes {
                    votes.entry((*to, *term)).or_default().insert(*from);
                }
                Ok(())
            }
            WorldEvent::Crashed { node } => {
                if self.past.get(*node).is_some_and(|known| was_alone(*node, &known.log)) {
                    self.crashed_alone.push(*node);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(raft) = agreement::<Raft>(server) else { return Ok(()) };
        let before = self.past.replace(step, RaftState::of(raft));
        self.check_server(step.node, before.as_ref(), raft, step.cluster)?;
        self.reference.check(server, AgreementProgress::applied(raft))
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        for node in core::mem::take(&mut self.crashed_alone) {
            self.forget(node, &Raft::kept_log(cluster.disk(node)).unwrap_or_default());
        }
        Ok(())
    }

    /// Checks that the members are those of the last requested configuration.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        let rafts = || servers(cluster, &self.servers).map(|(_, raft)| raft);
        let asked = rafts().filter_map(Raft::asked_for).max_by_key(|asked| asked.view);
        let (Some(asked), Some((leader, raft))) = (asked, leader(cluster, &self.servers)) else { return Ok(()) };
        if raft.members().servers == asked.servers {
            return Ok(());
        }
        violated_at(
            "requested members",
            leader,
            format!("its members are {}, but view {} requests {asked}", raft.members(), asked.view),
        )
    }
}

impl RaftInvariants {
    pub(super) fn new(options: &RaftOptions, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        let reference = Reference::new(first_group(config, NodeId(servers.start)));
        Self {
            servers: servers.clone(),
            first_members: Members::new(0, (servers.start..servers.end - options.spares).map(NodeId)),
            first: reference.clone(),
            pre_votes: options.pre_vote.then(SortedMap::new),
            trusts_clocks: options.reads == ReadMode::Lease,
            reference,
            ..Self::default()
        }
    }

    /// Handles a crash of a server that was the only member. Such a server commits an entry before its disk has it, but
    /// answers only once the disk has it. So no other server knows the entries that the disk has lost, or terms that
    /// the server led in without sending a message.
    fn forget(&mut self, node: NodeId, kept: &Log) {
        let told = self.terms.get(&node).copied().unwrap_or(0);
        let is_kept = |index: u64, term: u64| index <= kept.base().index || kept.term_at(index) == Some(term);
        self.entries.retain(|(index, term), _| *term <= told || is_kept(*index, *term));
        self.committed.retain(|index, committed| is_kept(*index, committed.term));
        let mut reference = self.first.clone();
        while let Some(next) = self.committed.get(&(reference.executed() + 1)) {
            reference.execute(&next.command);
        }
        self.reference = reference;
    }

    fn sent(&mut self, from: NodeId, to: NodeId, message: &Message) -> Checked {
        let vote = match message {
            Message::RequestVote { term, .. } => Some((*term, from)),
            Message::VoteReply { term, granted: true } => Some((*term, to)),
            _ => None,
        };
        if let Some((term, candidate)) = vote {
            let first = *self.votes.entry((from, term)).or_insert(candidate);
            check(first == candidate, "one vote per term", || {
                format!("it votes for {candidate} in term {term}, but has already voted for {first}")
            })?;
        }
        // Pre-votes are about a term that has not begun, so they don't bind the server.
        if !matches!(message, Message::PreVote { .. } | Message::PreVoteReply { granted: true, .. }) {
            let told = self.terms.entry(from).or_default();
            *told = message.term().max(*told);
        }
        Ok(())
    }

    fn check_server(
        &mut self,
        node: NodeId,
        before: Option<&RaftState>,
        raft: &Raft,
        cluster: &dyn ClusterView,
    ) -> Checked {
        let term = raft.term();
        let told = self.terms.get(&node).copied().max(before.map(|before| before.term)).unwrap_or(0);
        check(term >= told, "monotonic terms", || format!("it is in term {term}, but was already in term {told}"))?;
        let led = before.is_some_and(|before| before.led_in(term));
        // This comparison is quick if nothing has changed, because then both logs share their entries.
        let has_new_log = before.is_none_or(|before| before.log != *raft.log());
        if raft.leads()
            && led
            && has_new_log
            && let Some(before) = before
        {
            let first = raft.log().base().index + 1;
            let kept = before.log.iter().filter(|(index, _)| *index >= first);
            for (index, entry) in kept {
                check(raft.log().get(index) == Some(entry), "leader append-only", || {
                    format!("it leads, but has changed its own slot {index}")
                })?;
            }
        }
        if has_new_log {
            self.check_entries(before, raft)?;
        }
        self.execute_commits(before, raft);
        if has_new_log {
            check_changes(before, raft)?;
        }
        if before.is_none_or(|before| before.log.base() != raft.log().base()) {
            self.check_snapshot(raft.log())?;
        }
        if let Some(before) = before.filter(|before| before.leads && raft.committed() > before.committed) {
            check_majority(before, raft, cluster)?;
        }
        check_followers(raft, cluster)?;
        if raft.is_candidate() && before.is_some_and(|before| before.term < term) {
            self.check_candidate(node, raft)?;
        }
        if raft.leads() && !led {
            self.check_votes(node, before, raft)?;
        }
        self.check_leases(cluster)
    }

    /// Checks that a server starts an election only after a majority has granted pre-votes for exactly that term.
    fn check_candidate(&self, node: NodeId, raft: &Raft) -> Checked {
        let Some(votes) = &self.pre_votes else { return Ok(()) };
        let voters = votes.get(&(node, raft.term()));
        let has_granted = |server: &&NodeId| **server == node || voters.is_some_and(|voters| voters.contains(server));
        let (granted, term) = (raft.members().servers.iter().filter(has_granted).count(), raft.term());
        check(granted >= raft.members().majority() as usize, "pre-vote quorum", || {
            format!("it starts an election for term {term} with pre-votes of only {granted} servers")
        })
    }

    /// Checks that a majority of the members has voted for a new leader. In the step in which it is elected, it
    /// may also change the members.
    fn check_votes(&self, node: NodeId, before: Option<&RaftState>, raft: &Raft) -> Checked {
        let term = raft.term();
        let has_voted = |server: &&NodeId| **server == node || self.votes.get(&(**server, term)) == Some(&node);
        let votes = |members: &Members| members.servers.iter().filter(has_voted).count();
        let mut members = before.map(|before| before.log.members()).into_iter().chain([raft.members()]);
        check(members.any(|members| votes(members) >= members.majority() as usize), "election quorum", || {
            format!("it leads in term {term} with only {} votes", votes(raft.members()))
        })
    }

    /// Checks log matching by induction: entries with the same index and term have the same command and the same
    /// previous term.
    fn check_entries(&mut self, before: Option<&RaftState>, raft: &Raft) -> Checked {
        let is_known = |index: u64, term: u64| {
            before
                .is_some_and(|before| before.log.base() == raft.log().base() && before.log.term_at(index) == Some(term))
        };
        let mut previous = raft.log().base().term;
        for (index, entry) in raft.log().iter() {
            let is_old = is_known(index, entry.term) && is_known(index - 1, previous);
            if !is_old {
                let known = self.entries.entry((index, entry.term));
                let (known, command) = known.or_insert_with(|| (previous, entry.command.clone()));
                check(*known == previous && *command == entry.command, "log matching", || {
                    format!(
                        "slot {index} of term {} is {} after term {previous}, but elsewhere {command} after term \
                         {known}",
                        entry.term, entry.command
                    )
                })?;
            }
            previous = entry.term;
        }
        Ok(())
    }

    /// Executes the entries that a server is the first to commit on the reference state.
    fn execute_commits(&mut self, before: Option<&RaftState>, raft: &Raft) {
        // A leader's snapshot may have replaced the entry in this step, so also look in its previous log.
        let known = before.map_or(0, |before| before.committed);
        let led = before.filter(|before| before.led_in(raft.term()));
        for index in known + 1..=raft.committed() {
            let entry = raft.log().get(index).or_else(|| led.and_then(|before| before.log.get(index)));
            let Some(entry) = entry else { continue };
            self.committed.entry(index).or_insert_with(|| entry.clone());
        }
        while let Some(next) = self.committed.get(&(self.reference.executed() + 1)) {
            self.reference.execute(&next.command);
        }
    }

    /// Checks that a snapshot has the members of the last committed change that it covers. A later change may
    /// still be deleted from the log.
    fn check_snapshot(&self, log: &Log) -> Checked {
        let (end, found) = (log.base().index, log.base_members());
        // A single member can commit an entry and replace it in one step. Then the entry is not known here.
        if end == 0 || self.reference.executed() < end {
            return Ok(());
        }
        let changed = self.committed.range(..=end).rev().find_map(|(_, committed)| match &committed.command {
            LogCommand::Members(members) => Some(members),
            _ => None,
        });
        let expected = changed.unwrap_or(&self.first_members);
        check(found.servers == expected.servers, "snapshot members", || {
            format!("its snapshot up to slot {end} has {found}, but {expected} were committed by then")
        })
    }

    /// Checks that as long as a leader has a lease, a majority has voted in no later term, and would not. A server
    /// that is down must know its lease when it starts.
    fn check_leases(&mut self, cluster: &dyn ClusterView) -> Checked {
        if !self.trusts_clocks {
            return Ok(());
        }
        self.trusts_clocks = cluster.has_bounded_drift();
        for (node, leader) in
            servers(cluster, &self.servers).filter(|(node, raft)| raft.has_lease(cluster.stopwatch(*node)))
        {
            let (term, members) = (leader.term(), leader.members());
            let has_left =
                |server: &&NodeId| self.votes.range((**server, term + 1)..=(**server, u64::MAX)).next().is_some();
            let is_free = |server: &&NodeId| {
                let raft = cluster.server(**server).and_then(agreement::<Raft>);
                cluster.is_up(**server) && raft.is_some_and(|raft| !raft.is_bound_by_lease(cluster.stopwatch(**server)))
            };
            let left = members.servers.iter().filter(|server| has_left(server) || is_free(server)).count();
            check(
                !self.trusts_clocks || members.servers.len() - left >= members.majority() as usize,
                "leader lease",
                || format!("{node} has a lease in term {term}, but {left} of {members} can vote in a later term"),
            )?;
        }
        Ok(())
    }
}

/// Returns the servers of a cluster that are up.
fn servers<'a>(
    cluster: &'a dyn ClusterView,
    servers: &Range<u32>,
) -> impl Iterator<Item = (NodeId, &'a Raft)> + use<'a> {
    let up = servers.clone().map(NodeId).filter(|node| cluster.is_up(*node));
    up.filter_map(|node| Some((node, agreement::<Raft>(cluster.server(node)?)?)))
}

/// Returns the leader of the highest term, if there is one.
fn leader<'a>(cluster: &'a dyn ClusterView, among: &Range<u32>) -> Option<(NodeId, &'a Raft)> {
    servers(cluster, among).filter(|(_, raft)| raft.leads()).max_by_key(|(_, raft)| raft.term())
}

/// Whether a server was the only member at some time since its snapshot.
fn was_alone(node: NodeId, log: &Log) -> bool {
    let mut members = log.changes().map(|(_, members)| members).chain([log.base_members()]);
    members.any(|members| *members.servers == [node])
}

/// Checks that majorities of successive configurations overlap.
fn check_changes(before: Option<&RaftState>, raft: &Raft) -> Checked {
    if before.is_some_and(|before| before.log.members_at() == raft.log().members_at()) {
        return Ok(());
    }
    let mut last = raft.log().base_members();
    for (index, next) in raft.log().changes().rev() {
        if !last.always_meet(next) {
            return violated(
                "overlapping majorities",
                format!("slot {index} changes the members from {last} to {next}, which can have separate majorities"),
            );
        }
        last = next;
    }
    Ok(())
}

/// Checks that a follower has all entries that the leader has recorded as matched, unless a later leader has deleted
/// them since.
fn check_followers(raft: &Raft, cluster: &dyn ClusterView) -> Checked {
    for (node, matched) in raft.matched().filter(|(node, _)| cluster.is_up(*node)) {
        // Its vote protects entries that a damaged disk has lost.
        let is_intact = |_: &&Server| !cluster.disk(node).has_rotted();
        let server = cluster.server(node).filter(is_intact);
        let Some(follower) = server.and_then(agreement::<Raft>) else { continue };
        let is_there =
            follower.log().base().index >= matched || follower.log().term_at(matched) == raft.log().term_at(matched);
        check(
            follower.term() > raft.term() || raft.log().term_at(matched).is_none() || is_there,
            "match index",
            || format!("it counts slot {matched} as replicated to {node}, which has another entry there"),
        )?;
    }
    Ok(())
}

/// Checks that a majority of the members has each committed entry; for members that are down, their disks count.
/// In one step, a leader may change the members several times and commit entries in between, so a majority of any of
/// these member sets suffices.
fn check_majority(before: &RaftState, raft: &Raft, cluster: &dyn ClusterView) -> Checked {
    let committed = raft.committed();
    let known = raft.log().term_at(committed).or_else(|| before.log.term_at(committed));
    let Some(term) = known.filter(|_| raft.term() == before.term) else { return Ok(()) };
    let is_in = |log: &Log| log.base().index >= committed || log.term_at(committed) == Some(term);
    let has = |server: &NodeId| match cluster
        .server(*server)
        .and_then(agreement::<Raft>)
        .filter(|_| cluster.is_up(*server))
    {
        Some(raft) => is_in(raft.log()),
        None => Raft::kept_log(cluster.disk(*server)).is_some_and(|log| is_in(&log)),
    };
    // The vote of a server with a damaged disk protects entries that it has lost.
    let protects = |server: &NodeId| has(server) || cluster.disk(*server).has_rotted();
    let holders = |members: &Members| members.servers.iter().filter(|server| protects(server)).count();
    let is_majority = |members: &Members| holders(members) >= members.majority() as usize;
    let new = raft.log().changes().take_while(|(index, _)| *index > before.log.last().index);
    let mut members = new.map(|(_, members)| members).chain([before.log.members(), raft.members()]);
    if members.any(is_majority) {
        return Ok(());
    }
    let (holders, members) = (holders(raft.members()), raft.members());
    violated(
        "commit quorum",
        format!("it treats slot {committed} as committed, but only {holders} of the {members} have it"),
    )
}

impl LogProtocol for RaftOptions {
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog> {
        Some(server.get::<ReplicatedLog<Raft>>()?)
    }

    fn has_replayed_log(&self, server: &Server) -> bool {
        let Some(raft) = agreement::<Raft>(server) else { return false };
        raft.leads() && raft.knows_commit() && raft.applied() == raft.log().last().index
    }

    fn was_alone(&self, node: NodeId, server: &Server) -> bool {
        agreement::<Raft>(server).is_some_and(|raft| was_alone(node, raft.log()))
    }

    fn last_slot_on(&self, disk: &Disk) -> u64 {
        Raft::kept_log(disk).map_or(0, |log| log.last().index)
    }

    /// Only voting members must, according to the leader.
    fn must_catch_up(&self, node: NodeId, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        leader(cluster, servers).is_none_or(|(_, raft)| raft.members().has(node))
    }
}
