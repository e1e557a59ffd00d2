//! Invariants of Raft, which the simulator checks against each message and after each step of a server.
//!
//! Leader append-only and log matching come from figure 3 of the Raft paper. That figure's other three properties are
//! among the [standard invariants](kvs_process::store::invariant::ConsensusInvariants).
//!
//! - **leader append-only**: a leader never changes or deletes entries of its own log.
//! - **log matching**: logs with an entry of the same index and term are equal up to that entry.
//! - **one vote per term**: a server votes for at most one candidate per term, even across crashes.
//! - **monotonic terms**: a server's term never decreases; after a crash, it is at least the highest term that the
//!   server has sent to others.
//! - **leader lease** (with leases): as long as a leader has a lease, a majority refuses to vote in a later term, if
//!   clocks run at nearly the same speed.
//! - **overlapping majorities**: any majority of one configuration and any majority of the next have a server in
//!   common.
//! - **commit quorum**: a majority of the members has every entry that a leader treats as committed. A member that is
//!   down counts if the entry is on its disk.
//! - **match index**: a follower has all entries up to the index that the leader has recorded as matched.
//! - **requested members** (once the run has settled): the members are those of the last requested configuration.
//! - **pre-vote quorum** (with pre-votes): a server starts an election only with the pre-votes of a majority for
//!   exactly that term.
//! - **election quorum**: a leader has the votes of a majority.
//! - **snapshot members**: a snapshot records the members from the last committed membership change that it covers.

use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::Disk;
use kvs_process::process::{NodeId, Server};
use kvs_process::replication::{LogCommand, Members, ReadMode};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated,
    violated_at,
};
use kvs_process::time::Instant;

use super::log::Entry;
use super::{Log, Message, Raft, RaftOptions, RaftRole, Rule};
use crate::consensus::AgreementProgress;
use crate::server::{ReplicatedLog, initial_group};
use crate::stores::shared_invariants::{LogProtocol, ReferenceMachine, agreement};

/// The state of a server after a step, kept for comparison with the state after its next step.
#[derive(Clone)]
struct RaftState {
    term: u64,
    leads: bool,
    committed: u64,
    log: Log,
}

impl RaftState {
    fn new(raft: &Raft) -> Self {
        // Cloning the log is cheap, because the copies share their entries.
        Self {
            term: raft.term(),
            leads: raft.leads(),
            committed: raft.committed(),
            log: raft.log().clone(),
        }
    }

    /// Whether the server led in this term.
    fn led_in(&self, term: u64) -> bool {
        self.leads && self.term == term
    }
}

/// The invariant checker for one Raft group, with the history that it collects during a run.
#[derive(Clone, Default)]
pub(super) struct RaftInvariants {
    previous: PreviousStates<RaftState>,
    /// Every entry that any log has had. Maps its index and term to the previous entry's term and its own command.
    entries: SortedMap<(u64, u64), (u64, LogCommand)>,
    /// Committed entries by index.
    committed: SortedMap<u64, Entry>,
    /// The candidate that a server has voted for in a term, according to its messages.
    votes: SortedMap<(NodeId, u64), NodeId>,
    /// The highest term that a server has sent to others.
    terms: SortedMap<NodeId, u64>,
    /// The pre-votes that each candidate has received for each term. None if pre-votes are switched off.
    pre_votes: Option<SortedMap<(NodeId, u64), SortedSet<NodeId>>>,
    /// Whether reads use leases and all clocks have always run at nearly the same speed.
    trusts_clocks: bool,
    /// A copy of `reference` from before it executed anything.
    initial_reference: ReferenceMachine,
    /// A state machine that executes all committed entries. Each server's data is compared with it.
    reference: ReferenceMachine,
    /// The node IDs of the group's servers.
    servers: Range<u32>,
    /// The members at the start: all servers except the spares.
    first_members: Members,
    /// The servers that crashed in the current step and had been the cluster's only member. Such a server is allowed to
    /// lose committed entries; see [`Self::forget_lost_entries`].
    crashed_alone: Vec<NodeId>,
}

impl Invariant for RaftInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Sent { from, to, message, .. } if let Some(message) = message.get() => {
                self.check_sent(*from, *to, message)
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
                if self
                    .previous
                    .get(*node)
                    .is_some_and(|known| was_alone(*node, &known.log))
                {
                    self.crashed_alone.push(*node);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(raft) = agreement::<Raft>(server) else {
            return Ok(());
        };
        let before = self.previous.replace(step, RaftState::new(raft));
        self.check_server(step.node, before.as_ref(), raft, step.cluster)?;
        self.reference.check(server, raft.applied())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        for node in core::mem::take(&mut self.crashed_alone) {
            self.forget_lost_entries(node, &Raft::log_on_disk(cluster.disk(node)).unwrap_or_default());
        }
        Ok(())
    }

    /// Checks that the members are those of the last requested configuration.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        let requested = servers(cluster, &self.servers)
            .filter_map(|(_, raft)| raft.requested_members())
            .max_by_key(|requested| requested.view);
        let Some(requested) = requested else { return Ok(()) };
        let Some((leader, raft)) = leader(cluster, &self.servers) else {
            return Ok(());
        };
        if raft.members().servers == requested.servers {
            return Ok(());
        }
        violated_at(
            "requested members",
            leader,
            format!(
                "its members are {}, but view {} requests {requested}",
                raft.members(),
                requested.view
            ),
        )
    }
}

impl RaftInvariants {
    pub(super) fn new(options: &RaftOptions, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        let reference = ReferenceMachine::new(initial_group(config, NodeId(servers.start)));
        Self {
            servers: servers.clone(),
            first_members: Members::new(0, (servers.start..servers.end - options.spares).map(NodeId)),
            initial_reference: reference.clone(),
            pre_votes: options.pre_vote.then(SortedMap::new),
            trusts_clocks: options.reads == ReadMode::Lease,
            reference,
            ..Self::default()
        }
    }

    /// Forgets the entries that a cluster's only member has lost in a crash. `kept` is the log on its disk.
    ///
    /// A lone member commits an entry before the entry is on disk, but sends no message until then. So no other node
    /// has seen the lost entries, and losing them violates nothing.
    fn forget_lost_entries(&mut self, node: NodeId, kept: &Log) {
        let highest_term = self.terms.get(&node).copied().unwrap_or(0);
        self.entries
            .retain(|(index, term), _| *term <= highest_term || has_entry(kept, *index, *term));
        self.committed
            .retain(|index, committed| has_entry(kept, *index, committed.term));

        self.reference = self.initial_reference.clone();
        self.advance_reference();
    }

    /// Records the vote and the term that a message reveals, and checks that its sender votes once per term.
    fn check_sent(&mut self, from: NodeId, to: NodeId, message: &Message) -> InvariantResult {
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
        if !matches!(
            message,
            Message::PreVote { .. } | Message::PreVoteReply { granted: true, .. }
        ) {
            let highest_term = self.terms.entry(from).or_default();
            *highest_term = message.term().max(*highest_term);
        }
        Ok(())
    }

    /// Runs the checks that apply to what a server has changed in its last step.
    fn check_server(
        &mut self,
        node: NodeId,
        before: Option<&RaftState>,
        raft: &Raft,
        cluster: &dyn ClusterView,
    ) -> InvariantResult {
        let term = raft.term();
        let highest_term = self
            .terms
            .get(&node)
            .copied()
            .max(before.map(|before| before.term))
            .unwrap_or(0);
        check(term >= highest_term, "monotonic terms", || {
            format!("it is in term {term}, but was already in term {highest_term}")
        })?;

        let led = before.is_some_and(|before| before.led_in(term));
        // This comparison is quick if nothing has changed, because then both logs share their entries.
        let has_new_log = before.is_none_or(|before| before.log != *raft.log());
        if has_new_log {
            if raft.leads()
                && led
                && let Some(before) = before
            {
                check_append_only(&before.log, raft.log())?;
            }
            self.check_log_matching(before, raft)?;
        }
        self.execute_commits(before, raft);
        if has_new_log {
            check_overlapping_majorities(before, raft)?;
        }
        if before.is_none_or(|before| before.log.base() != raft.log().base()) {
            self.check_snapshot(raft.log())?;
        }

        if let Some(before) = before.filter(|before| before.leads && raft.committed() > before.committed) {
            check_commit_quorum(before, raft, cluster)?;
        }
        check_match_indices(raft, cluster)?;

        if raft.is_candidate() && before.is_some_and(|before| before.term < term) {
            self.check_pre_votes(node, raft)?;
        }
        if raft.leads() && !led {
            self.check_votes(node, before, raft)?;
        }
        self.check_leases(cluster)
    }

    /// Checks that a server starts an election only after a majority has granted pre-votes for exactly that term.
    fn check_pre_votes(&self, node: NodeId, raft: &Raft) -> InvariantResult {
        let Some(votes) = &self.pre_votes else { return Ok(()) };
        let voters = votes.get(&(node, raft.term()));
        let has_granted = |server: &&NodeId| **server == node || voters.is_some_and(|voters| voters.contains(server));
        let granted = raft.members().servers.iter().filter(has_granted).count();
        let term = raft.term();
        check(granted >= raft.members().majority() as usize, "pre-vote quorum", || {
            format!("it starts an election for term {term} with pre-votes of only {granted} servers")
        })
    }

    /// Checks that a majority has voted for a new leader. A leader may change the members in the step in which it is
    /// elected, so a majority of either the old or the new members will do.
    fn check_votes(&self, node: NodeId, before: Option<&RaftState>, raft: &Raft) -> InvariantResult {
        let term = raft.term();
        let has_voted = |server: &&NodeId| **server == node || self.votes.get(&(**server, term)) == Some(&node);
        let votes = |members: &Members| members.servers.iter().filter(has_voted).count();
        let has_majority = |members: &Members| votes(members) >= members.majority() as usize;

        let is_elected =
            before.is_some_and(|before| has_majority(before.log.members())) || has_majority(raft.members());
        check(is_elected, "election quorum", || {
            format!("it leads in term {term} with only {} votes", votes(raft.members()))
        })
    }

    /// Checks log matching by induction: entries with the same index and term have the same command and the same
    /// previous term.
    fn check_log_matching(&mut self, before: Option<&RaftState>, raft: &Raft) -> InvariantResult {
        let is_known = |index: u64, term: u64| {
            before
                .is_some_and(|before| before.log.base() == raft.log().base() && before.log.term_at(index) == Some(term))
        };

        let mut previous = raft.log().base().term;
        for (index, entry) in raft.log().iter() {
            let is_old = is_known(index, entry.term) && is_known(index - 1, previous);
            if !is_old {
                let (known_previous, command) = self
                    .entries
                    .entry((index, entry.term))
                    .or_insert_with(|| (previous, entry.command.clone()));
                check(
                    *known_previous == previous && *command == entry.command,
                    "log matching",
                    || {
                        format!(
                            "slot {index} of term {} is {} after term {previous}, but elsewhere {command} after term \
                         {known_previous}",
                            entry.term, entry.command
                        )
                    },
                )?;
            }
            previous = entry.term;
        }
        Ok(())
    }

    /// Records the entries that a server has just committed, and executes the new ones on the reference machine.
    fn execute_commits(&mut self, before: Option<&RaftState>, raft: &Raft) {
        // A leader can commit an entry and replace it with a snapshot in the same step, so also look in the log from
        // before the step.
        let known = before.map_or(0, |before| before.committed);
        let led = before.filter(|before| before.led_in(raft.term()));
        for index in known + 1..=raft.committed() {
            let entry = raft
                .log()
                .get(index)
                .or_else(|| led.and_then(|before| before.log.get(index)));
            let Some(entry) = entry else { continue };
            self.committed.entry(index).or_insert_with(|| entry.clone());
        }
        self.advance_reference();
    }

    fn advance_reference(&mut self) {
        while let Some(next) = self.committed.get(&(self.reference.executed() + 1)) {
            self.reference.execute(&next.command);
        }
    }

    /// Checks that a snapshot records the members from the last committed membership change that it covers. It must not
    /// use a later change, which could still be deleted from the log.
    fn check_snapshot(&self, log: &Log) -> InvariantResult {
        let end = log.base().index;
        let found = log.base_members();
        // Skip the check if there is no snapshot, or if it covers entries that we never saw. That happens when a
        // cluster's only member commits and compacts an entry in one step.
        if end == 0 || self.reference.executed() < end {
            return Ok(());
        }

        let changed = self
            .committed
            .range(..=end)
            .rev()
            .find_map(|(_, committed)| match &committed.command {
                LogCommand::Members(members) => Some(members),
                _ => None,
            });
        let expected = changed.unwrap_or(&self.first_members);
        check(found.servers == expected.servers, "snapshot members", || {
            format!("its snapshot up to slot {end} has {found}, but {expected} were committed by then")
        })
    }

    /// Checks the lease of each leader that has one. Stops checking for good once the clocks have drifted too much.
    fn check_leases(&mut self, cluster: &dyn ClusterView) -> InvariantResult {
        self.trusts_clocks = self.trusts_clocks && cluster.has_bounded_drift();
        if !self.trusts_clocks {
            return Ok(());
        }

        for (node, raft) in servers(cluster, &self.servers) {
            if raft.has_lease(cluster.monotonic_clock(node)) {
                self.check_lease(node, raft, cluster)?;
            }
        }
        Ok(())
    }

    /// Checks that a majority has not voted in a later term than the leader's, and would refuse to. A server that is
    /// down counts as refusing, because it must honor the lease when it restarts.
    fn check_lease(&self, node: NodeId, leader: &Raft, cluster: &dyn ClusterView) -> InvariantResult {
        let term = leader.term();
        let members = leader.members();
        let has_voted_later = |server| {
            self.votes
                .range((server, term + 1)..=(server, u64::MAX))
                .next()
                .is_some()
        };
        let may_vote = |server| {
            running_server(cluster, server).is_some_and(|raft| !raft.is_bound_by_lease(cluster.monotonic_clock(server)))
        };

        let unbound = members
            .servers
            .iter()
            .filter(|&&server| has_voted_later(server) || may_vote(server))
            .count();
        check(
            members.servers.len() - unbound >= members.majority() as usize,
            "leader lease",
            || format!("{node} has a lease in term {term}, but {unbound} of {members} can vote in a later term"),
        )
    }
}

/// Returns the Raft state of a node, or None if the node is down.
fn running_server(cluster: &dyn ClusterView, node: NodeId) -> Option<&Raft> {
    if !cluster.is_up(node) {
        return None;
    }
    agreement(cluster.server(node)?)
}

/// Returns the servers of a cluster that are up.
fn servers<'a>(
    cluster: &'a dyn ClusterView,
    servers: &Range<u32>,
) -> impl Iterator<Item = (NodeId, &'a Raft)> + use<'a> {
    servers
        .clone()
        .map(NodeId)
        .filter_map(|node| Some((node, running_server(cluster, node)?)))
}

/// Returns the leader of the highest term, if there is one.
fn leader<'a>(cluster: &'a dyn ClusterView, among: &Range<u32>) -> Option<(NodeId, &'a Raft)> {
    servers(cluster, among)
        .filter(|(_, raft)| raft.leads())
        .max_by_key(|(_, raft)| raft.term())
}

/// Whether a log has the entry with this index and term, or a snapshot that covers the index.
fn has_entry(log: &Log, index: u64, term: u64) -> bool {
    index <= log.base().index || log.term_at(index) == Some(term)
}

/// Whether `node` has been the cluster's only member at any point in `log`, including at the end of the snapshot.
fn was_alone(node: NodeId, log: &Log) -> bool {
    let mut members = log.changes().map(|(_, members)| members).chain([log.base_members()]);
    members.any(|members| *members.servers == [node])
}

/// Checks that a leader still has all its earlier entries, except for those that a snapshot has replaced.
fn check_append_only(before: &Log, after: &Log) -> InvariantResult {
    for (index, entry) in before.iter().filter(|(index, _)| *index > after.base().index) {
        check(after.get(index) == Some(entry), "leader append-only", || {
            format!("it leads, but has changed its own slot {index}")
        })?;
    }
    Ok(())
}

/// Checks that majorities of successive configurations overlap.
fn check_overlapping_majorities(before: Option<&RaftState>, raft: &Raft) -> InvariantResult {
    if before.is_some_and(|before| before.log.last_change_index() == raft.log().last_change_index()) {
        return Ok(());
    }
    let mut last = raft.log().base_members();
    for (index, next) in raft.log().changes().rev() {
        if !last.majorities_overlap(next) {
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
fn check_match_indices(raft: &Raft, cluster: &dyn ClusterView) -> InvariantResult {
    for (node, matched) in raft.matched() {
        let Some(follower) = running_server(cluster, node) else {
            continue;
        };
        // A damaged disk may lose entries. That is safe, because the follower still votes as if it had them.
        if cluster.disk(node).has_rotted() {
            continue;
        }
        let Some(term) = raft.log().term_at(matched) else {
            continue;
        };

        check(
            follower.term() > raft.term() || has_entry(follower.log(), matched, term),
            "match index",
            || format!("it counts slot {matched} as replicated to {node}, which has another entry there"),
        )?;
    }
    Ok(())
}

/// Checks that a majority of the members has each committed entry; for members that are down, their disks count.
/// In one step, a leader may change the members several times and commit entries in between, so a majority of any of
/// these member sets suffices.
fn check_commit_quorum(before: &RaftState, raft: &Raft, cluster: &dyn ClusterView) -> InvariantResult {
    let committed = raft.committed();
    let known = raft.log().term_at(committed).or_else(|| before.log.term_at(committed));
    let Some(term) = known else { return Ok(()) };
    if raft.term() != before.term {
        return Ok(());
    }

    let is_holder = |server: NodeId| {
        let is_stored = match running_server(cluster, server) {
            Some(raft) => has_entry(raft.log(), committed, term),
            None => Raft::log_on_disk(cluster.disk(server)).is_some_and(|log| has_entry(&log, committed, term)),
        };
        // A server with a damaged disk counts, because it still votes as if it had the entries that it has lost.
        is_stored || cluster.disk(server).has_rotted()
    };
    let holders = |members: &Members| members.servers.iter().filter(|server| is_holder(**server)).count();
    let is_majority = |members: &Members| holders(members) >= members.majority() as usize;

    let mut member_sets = raft
        .log()
        .changes()
        .take_while(|(index, _)| *index > before.log.last().index)
        .map(|(_, members)| members)
        .chain([before.log.members(), raft.members()]);
    if member_sets.any(is_majority) {
        return Ok(());
    }

    let members = raft.members();
    let holders = holders(members);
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
        let Some(raft) = agreement::<Raft>(server) else {
            return false;
        };
        raft.leads() && raft.has_committed_own_entry() && raft.applied == raft.log().last().index
    }

    fn was_alone(&self, node: NodeId, server: &Server) -> bool {
        agreement::<Raft>(server).is_some_and(|raft| was_alone(node, raft.log()))
    }

    fn last_slot_on(&self, disk: &Disk) -> u64 {
        Raft::log_on_disk(disk).map_or(0, |log| log.last().index)
    }

    /// A server must catch up only if the leader counts it as a voting member.
    fn must_catch_up(&self, node: NodeId, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
        leader(cluster, servers).is_none_or(|(_, raft)| raft.members().contains(node))
    }
}

impl Raft {
    fn term(&self) -> u64 {
        self.term
    }

    /// Whether the server collects votes to become leader.
    fn is_candidate(&self) -> bool {
        matches!(self.role, RaftRole::Candidate(_))
    }

    /// Returns, if this server leads, the index up to which each follower is known to store the log.
    fn matched(&self) -> impl Iterator<Item = (NodeId, u64)> + '_ {
        let leadership = match &self.role {
            RaftRole::Leader(leadership) => Some(leadership),
            RaftRole::Follower | RaftRole::PreCandidate(_) | RaftRole::Candidate(_) => None,
        };
        leadership.into_iter().flat_map(|leadership| leadership.matched())
    }

    /// Returns the members that an administrator requested last, as far as this server knows.
    fn requested_members(&self) -> Option<&Members> {
        self.requested.as_ref()
    }

    /// Whether a lease keeps this server from voting for anyone else. `now` is its monotonic clock.
    fn is_bound_by_lease(&self, now: Instant) -> bool {
        self.options.rules.is_on(Rule::HeedLeader) && self.has_granted_lease(now)
    }
}
