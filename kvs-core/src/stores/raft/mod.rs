//! Raft: a leader appends requests to its log and replicates the log to the other servers.
//!
//! Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm*, USENIX ATC 2014: figure 2, sections 5.2
//! to 5.4.2 and 7. From Ongaro's thesis (*Consensus: Bridging Theory and Practice*, Stanford 2014): membership changes
//! (chapter 4), the table of clients (6.3), reads (6.4), and pre-votes (9.6). Ongaro fixed a bug in the membership
//! changes on raft-dev on 10 July 2015; the fix is included. Section numbers here and in this folder refer to the paper
//! unless the thesis is named.
//!
//! **Guarantee**: linearizable and durable, whatever messages are lost, late or repeated and whichever servers crash.
//! The store makes progress while a majority is up and connected, if messages are faster than election timeouts.
//! Membership changes weaken none of this. Exceptions:
//!
//! - [`ReadMode::Lease`](kvs_process::replication::ReadMode::Lease) needs clocks that run at nearly the same speed.
//! - [`ReadMode::Local`](kvs_process::replication::ReadMode::Local) can return stale values.
//! - A lost disk voids the guarantee: a server that forgets its votes and its log can let two different entries be
//!   committed at the same index.
//!
//! Not implemented: leadership transfer (thesis, 3.10). A leader that leaves the cluster therefore causes an election.
//!
//! # Reading order
//!
//! 1. `message.rs` has the messages, and this file has a server's state.
//! 2. `election.rs` and `replication.rs` are the protocol. They keep their data in `log.rs` and `leadership.rs`.
//! 3. `reads.rs` takes the requests of clients, and `members.rs` adds and removes servers.
//!
//! Recovery is in `disk.rs`, display in `show.rs`, and the simulator's checks in `invariants.rs`.
//!
//! # State
//!
//! | | on disk | in memory |
//! |---|---|---|
//! | every server | `term`, `voted_for`, `log`, `snapshot` | `commit`, `applied`, `leader`, `heard_at`, `role` |
//! | candidate | – | the servers that voted for it |
//! | leader | – | `FollowerProgress` of each follower, and the reads that wait |
//!
//! A message leaves only once the disk holds the state that the message reveals. `log` holds the entries after
//! `snapshot`. `leader` is the current leader, if known, and `heard_at` the time of its last message.
//!
//! The newest membership entry in the log defines the members, whether or not it is committed. If there is no such
//! entry, the snapshot defines them. Initially, all servers except the spares are members. An administrator's request
//! for new members (`requested`) is kept only in memory, so a server that restarts has to be told again.
//!
//! # Damaged disks
//!
//! Each journal record repeats the term, the vote and the last position of the log. Damage to a record can therefore
//! destroy log entries, but not these three values. A server that has lost entries votes only for candidates that are
//! as up to date as its log was before the damage, and doesn't run for leader until it has caught up again. If every
//! copy of the three values is damaged, the server refuses to start. This follows Alagappan et al., *Protocol-Aware
//! Recovery for Consensus-Based Storage*, FAST 2018, sections 3.3 and 3.4.
//!
//! # Messages
//!
//! `PreVote` and `RequestVote` carry the last position of the sender's log. `AppendEntries` carries the position before
//! its entries, the leader's commit index and the number of its heartbeat round. `InstallSnapshot` also carries the
//! members. A follower replies to `AppendEntries` and `InstallSnapshot` with `AppendReply`.
//!
//! # Timers
//!
//! *Election*: fires after a random time between E and 2·E, where E is the `election_timeout` option. The timer
//! restarts when a server hears from the leader or grants a vote. On a server that is not a member, the timer runs only
//! while a leader is sending entries.
//!
//! *Heartbeat*: runs only at the leader.
//!
//! # Rules
//!
//! ```text
//! all       a greater term in any message (but a PreVote or a granted reply to one): adopt it; voted_for = none;
//!           follower; persist
//! Election  follower or candidate: request pre-votes for term + 1 (without pre-votes: become a candidate)
//!           leader: step down if no majority has replied for E
//! PreVote   granted if its term is greater than mine, its log is at least as up to date, and I have heard no leader
//!           for E.
//!           Persists nothing
//! majority of pre-votes   candidate: term += 1; vote for myself; persist; RequestVote to all
//! RequestVote   ignored while I hear a leader, if my log does not list the candidate as a member (or if reads use
//!           leases).
//!           Granted if the term is mine, I have voted for no one else, and its log is at least as up to date; persist,
//!           then reply
//! majority of votes       leader: append a no-op of the new term; AppendEntries to all, at once and at every heartbeat
//! request   leader: append, unless the log has it and it is not executed yet; send to all followers with nothing in
//!           flight
//!           follower: redirect to the leader
//! AppendEntries   of an earlier term: reject. If my entry at prev is missing or has another term: reject, and return
//!           the first index of that term (or the end of my log). Otherwise skip entries that I have, truncate my log
//!           at the first conflict, append the rest, persist, reply. commit = min(leader's commit, last new entry)
//! AppendReply     success: matched = the index in the reply, next = matched + 1
//!           rejected: next = after my last entry of the reply's term, or the index in the reply
//! commit    the greatest index that a majority of the members has stored, if that entry is of the leader's own term.
//!           This also commits all entries before it
//! apply     in log order; the table of clients makes each request take effect once, even if the log has it twice
//! snapshot  after `snapshot_every` executed entries the machine's state, with the table of clients, replaces them. A
//!           follower that needs older entries gets the snapshot
//! ```
//!
//! The leader sends new entries to a follower only after it has acknowledged the previous ones, so requests that arrive
//! in between share one message. Unacknowledged entries are sent again with the next heartbeat. The leader writes
//! entries to its own disk before it sends them (`durably`), so it may count itself towards the majority.
//!
//! # Members
//!
//! An administrator announces a view: the members that the cluster should have. The leader gets there by adding or
//! removing *one server at a time*, as in Ongaro's thesis. Majorities of two sets that differ by one server always
//! overlap, so the joint consensus of the paper (section 6) is not needed. We use this method because it breaks a
//! larger change into steps that users can watch.
//!
//! ```text
//! view      keep it if it is newer. The leader starts to send its log to each new server, a learner: it has no vote
//!           and does not count towards majorities
//! learner   has caught up if it took less than E to receive everything that was in the log; otherwise it must next
//!           receive what was added meanwhile
//! change    once the last change and an entry of the leader's own term are committed, append the next set of members:
//!           1. without a leaving server that is down; or else 2. with a learner that has caught up; or else, if all
//!           remaining learners are down, 3. without a leaving server, the leader last
//! members   take effect when the entry is in the log, committed or not; truncating the entry undoes the change
//! leader    that is not a member: keeps leading, does not count itself, steps down when the entry that removes it is
//!           committed
//! Election  a removed server starts one only if it does not know that its removal is committed; it does not count
//!           itself
//! removed   gets the newest entries once more, to learn of its removal. If that message is lost, the members ignore
//!           its vote requests
//! ```
//!
//! Servers grant votes to members and non-members alike: the candidate's log, which may be newer, decides who the
//! members are.
//!
//! # Reads
//!
//! A *round* is one heartbeat to each follower. The leader numbers its rounds, and replies repeat the number.
//!
//! | mode | rule |
//! |---|---|
//! | `Log` | a read gets a slot, as a write does |
//! | `ReadIndex` | the leader replies when a majority has answered a round that started after the read arrived |
//! | `Lease` | the leader replies at once if a majority has answered a round that started less than 0.9·E ago |
//! | `Local` | the contacted server replies from its own state |
//!
//! With `ReadIndex` and `Lease`, the leader must first commit an entry of its own term. It then replies from its own
//! state, which includes all committed entries. A lease is safe because a server that has answered a heartbeat votes
//! for no one else for one election timeout, even after a crash.
//!
//! # Guarantees and invariants
//!
//! | reads | linearizable | guarantee holds unless |
//! |---|---|---|
//! | `Log`, `ReadIndex` | yes | a disk is lost |
//! | `Lease` | yes | a disk is lost, or clocks run at different speeds |
//! | `Local` | no; durable only | – |
//!
//! `invariants.rs` checks the properties of figure 3, and the rules for crashes, leases and changes of members.
//!
//! # Pitfalls
//!
//! 1. *Committing an entry of an earlier term because a majority has it*: a later leader may still replace it (figure
//!    8).
//! 2. *Truncating the log on every AppendEntries*: a late message deletes acknowledged entries. Truncate only at a
//!    conflict.
//! 3. *Keeping the vote or the term in memory only*: a server that crashes between two vote requests can elect both
//!    candidates.
//! 4. *Voting for any candidate*: a leader that lacks committed entries overwrites them.
//! 5. *Reading from any server that believes it leads*: a newer leader may already have committed other writes.
//! 6. *Reading before an entry of the leader's own term is committed*: a new leader has all committed entries, but does
//!    not know which ones are committed.
//! 7. *Leaving the table of clients out of the snapshot*: a request that is retried later takes effect twice.
//! 8. *Forgetting lease promises in a crash*: a server that restarts must wait one election timeout before it votes for
//!    a new leader.
//! 9. *No pre-votes*: a server that was partitioned away returns with a high term and deposes a working leader, again
//!    and again.
//! 10. *A new leader changes the members before it has committed an entry*: a change by an earlier leader, which the
//!     new one has not received, may still take effect. Each set differs from the old one by one server, and so from
//!     the other by two: two majorities, two leaders.
//! 11. *Changing several members at once*: majorities of the old and the new set may not overlap, so there can be two
//!     leaders.
//! 12. *Counting an empty server as a member*: until it has the log, every commit needs one more of the other servers.
//! 13. *Obeying vote requests of removed servers*: they disrupt a working leader (disruptive servers).
//! 14. *Non-members never start elections*: if only the removed server has the entry that removes it, no other server
//!     can win.
//! 15. *Taking the members from committed entries only*: two leaders may then count majorities of different sets.
//! 16. *Waiting for a new server that never replies before removing a dead one*: the next crash can stop the store for
//!     good.
//! 17. *Removing a live server before dead ones*: too few servers may be left to commit the removal, and every later
//!     change waits for it.
//!
//! # Scenarios
//!
//! The `raft_*.kvs` files show a first write, a split vote, conflicting logs, the paper's figure 8 with and without the
//! commit rule, a snapshot, a stale read and its fix, leases and clocks, and a disruptive server with and without
//! pre-votes.
//!
//! For membership changes, they show a server that joins, one that votes before it has caught up, a leader that leaves,
//! a server that never learns of its removal, and two disjoint majorities along with the rule that prevents them.

mod captions;
mod disk;
mod election;
mod invariants;
mod leadership;
mod log;
mod members;
mod message;
mod options;
mod reads;
mod replication;
mod show;
mod store;
#[cfg(test)]
mod tests;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Event, Mark, NodeId, Protocol};
use kvs_process::replication::{Members, Votes};
use kvs_process::routing::view::ShardView;
use kvs_process::status::{ServerStatus, Wait};
use kvs_process::time::Instant;
pub use log::{Entry, Log, Position};
pub use message::{AppendResult, Message, Timer};
pub use options::{RaftOptions, Rule};
use serde::Serialize;

use self::disk::RaftJournal;
use self::leadership::Leadership;
pub use self::store::store;
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext};
use crate::storage::MachineSnapshot;

// Marks are notes that a server leaves in the event log, to explain what it did in a step.

/// A candidate received votes from a majority.
pub const ELECTED: Mark = Mark("wins the election");
/// A follower's election timeout has passed.
pub const LEADER_SILENT: Mark = Mark("has not heard from a leader in time");
/// A candidate's election timeout has passed, for example after a split vote.
pub const NOT_ELECTED: Mark = Mark("has not received enough votes in time");
/// A leader steps down: it has seen a greater term.
pub const DEPOSED: Mark = Mark("learns of a newer term");
/// A leader steps down: too few members have replied since its last election timeout.
pub const NO_MAJORITY: Mark = Mark("has not heard from a majority in time (check quorum, an extension of Raft)");
/// A vote was refused: this server voted for another candidate in the same term.
pub const REFUSED_VOTE: Mark = Mark("refuses, because it has already voted in this term");
/// A vote or a pre-vote was refused: the candidate's log is less up to date.
pub const OUTDATED_LOG: Mark = Mark("refuses, because the candidate's log is behind its own");
/// A vote or a pre-vote was refused: this server still hears from a leader.
pub const LEADER_HEARD: Mark = Mark("supports no election until its leader has been silent for a whole timeout");
/// A message from an earlier term was ignored.
pub const OLD_TERM: Mark = Mark("rejects the message as outdated");
/// The consistency check of AppendEntries failed: the entry before the new ones is missing or has another term.
pub const LOG_MISMATCH: Mark = Mark("refuses, because its log doesn't match the leader's");
/// Conflicting entries were replaced with the leader's.
pub const OVERWRITTEN: Mark = Mark("deletes the entries that conflict with the leader's");
/// Executed entries were replaced with a snapshot.
pub const COMPACTED: Mark = Mark("replaces executed entries with a snapshot");
/// A snapshot from the leader was installed.
pub const INSTALLED: Mark = Mark("installs a snapshot");
/// Disk damage has destroyed some of the server's log entries.
pub const LOST_ENTRIES: Mark = Mark("can't lead for now, because its disk is damaged");
/// A majority has stored an entry from an earlier term, but that is not enough to commit the entry.
pub const NOT_YET_COMMITTED: Mark = Mark("can't commit yet, because the entry is from an earlier term");
/// A retried request was dropped: its first copy is in the log and not executed yet.
pub const ALREADY_IN_LOG: Mark = Mark("ignores the request, because it is already in the log");
/// A read waits until a majority confirms that this server still leads.
pub const READ_WAITS: Mark = Mark("holds the read until a majority confirms that it still leads");

/// The leader starts to replicate its log to a new server.
pub const JOINS: Mark = Mark("sends its log to a joining server");
/// A learner has caught up.
pub const CATCHES_UP: Mark = Mark("sees that a joining server has caught up");
/// The leader stops replicating to a removed server, after one last message.
pub const LEAVES: Mark = Mark("tells a server that it was removed");
/// A server has learned that it was removed from the cluster.
pub const RETIRED: Mark = Mark("learns that it is no longer a member");

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum RaftRole {
    /// Replicates the leader's log.
    Follower,
    /// Collects pre-votes.
    PreCandidate(Votes),
    /// Collects votes.
    Candidate(Votes),
    /// Appends requests to the log and replicates it.
    Leader(Box<Leadership>),
}

type Cx<'a> = ReplicaContext<'a, Raft>;

/// A Raft server: its log, its role and its votes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Raft {
    #[serde(skip)]
    options: Arc<RaftOptions>,
    /// All servers of the cluster, including those that are not members.
    #[serde(skip)]
    servers: Arc<[NodeId]>,
    #[serde(skip)]
    me: NodeId,

    // On disk:
    term: u64,
    voted_for: Option<NodeId>,
    log: Log,
    #[serde(skip)]
    snapshot: Arc<MachineSnapshot>,
    /// Where the log ended before disk damage destroyed entries. Zero if the disk was never damaged.
    #[serde(skip)]
    last_before_damage: Position,

    // In memory:
    /// The last index that is known to be committed.
    commit: u64,
    /// The last index that the state machine has executed.
    applied: u64,
    leader: Option<NodeId>,
    /// When the last message from a leader arrived.
    heard_at: Option<Instant>,
    /// The members that an administrator requested last.
    requested: Option<Members>,
    role: RaftRole,
    #[serde(skip)]
    journal: RaftJournal,
}

impl Protocol for Raft {
    type Message = Message;
    type Timer = Timer;
}

impl Agreement for Raft {
    fn step(&mut self, event: Event<Message, Timer>, cx: &mut Cx<'_>) {
        match event {
            Event::Boot => self.on_boot(cx),
            Event::Timer(Timer::Election) => self.on_election_timeout(cx),
            Event::Timer(Timer::Heartbeat) => self.on_heartbeat(cx),
            Event::Receive { from, message } => {
                if self.servers.contains(&from) {
                    self.on_message(from, &message, cx);
                }
            }
        }
    }

    fn submit(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        self.on_request(request, cx);
    }

    fn announce(&mut self, views: &[Arc<ShardView>], cx: &mut Cx<'_>) {
        if let Some(newest) = views.last() {
            self.request_members(newest, cx);
        }
    }

    fn waits(&self, _me: NodeId) -> Vec<Wait> {
        self.role_waits()
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl AgreementProgress for Raft {
    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
    }

    fn applied(&self) -> Option<u64> {
        Some(self.applied)
    }

    fn orders_requests(&self) -> bool {
        self.leads()
    }
}

impl Raft {
    /// Creates a server that has not booted. The last `options.spares` servers are not members at first.
    pub fn new(options: Arc<RaftOptions>, servers: Arc<[NodeId]>, me: NodeId) -> Self {
        let member_count = servers.len().saturating_sub(options.spares as usize);
        let members = Members::new(1, servers.iter().copied().take(member_count));
        Self {
            options,
            servers,
            me,
            term: 0,
            voted_for: None,
            log: Log::new(Position::default(), members, Vec::new()),
            snapshot: Arc::default(),
            last_before_damage: Position::default(),
            commit: 0,
            applied: 0,
            leader: None,
            heard_at: None,
            requested: None,
            role: RaftRole::Follower,
            journal: RaftJournal::default(),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, cx: &mut Cx<'_>) {
        self.observe_term(from, message, cx);
        match *message {
            Message::PreVote { term, last } => self.on_pre_vote(from, term, last, cx),
            Message::PreVoteReply { term, granted } => self.on_pre_vote_reply(from, term, granted, cx),
            Message::RequestVote { term, last } => self.on_request_vote(from, term, last, cx),
            Message::VoteReply { term, granted } => self.on_vote_reply(from, term, granted, cx),
            Message::AppendEntries {
                term,
                prev,
                ref entries,
                commit,
                round,
            } => {
                if term < self.term {
                    self.reject_old_leader(from, term, round, cx);
                } else {
                    self.follow(from, term, cx);
                    self.on_append_entries(from, prev, entries, commit, round, cx);
                }
            }
            Message::AppendReply { term, round, result } => {
                self.on_append_reply(from, term, round, result, cx);
            }
            Message::InstallSnapshot {
                term,
                last,
                ref machine,
                ref members,
                round,
            } => {
                if term < self.term {
                    self.reject_old_leader(from, term, round, cx);
                } else {
                    self.follow(from, term, cx);
                    self.on_install_snapshot(from, last, machine, members.clone(), round, cx);
                }
            }
        }
    }

    /// Returns the other members. The iterator doesn't borrow `self`.
    fn peers(&self) -> impl Iterator<Item = NodeId> + use<> {
        let servers = self.members().servers.clone();
        let me = self.me;
        (0..servers.len())
            .map(move |index| servers[index])
            .filter(move |server| *server != me)
    }

    fn majority(&self) -> u32 {
        self.members().majority()
    }

    /// Returns the log.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// Whether the server leads, as far as it knows.
    fn leads(&self) -> bool {
        matches!(self.role, RaftRole::Leader(_))
    }

    /// Returns the commit index: the last index that this server knows to be committed.
    pub fn committed(&self) -> u64 {
        self.commit
    }
}
