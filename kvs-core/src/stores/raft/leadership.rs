//! What a Raft leader keeps in memory during its term: the progress of each follower, and its heartbeat rounds.
//!
//! A *round* is one numbered heartbeat to each follower. It is *confirmed* once a majority has answered it, which
//! proves that no newer leader had been elected when it began. Reads and leases rely on that proof. A *learner* is a
//! joining server that receives the log but doesn't vote yet.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::replication::{Members, Votes};
use kvs_process::time::{Instant, Span};
use serde::Serialize;

use super::reads::WaitingRead;

/// A leader's volatile state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Leadership {
    me: NodeId,
    /// The other members, and the learners.
    pub(super) followers: SortedMap<NodeId, FollowerProgress>,
    /// The servers that have replied since the last election timeout.
    pub(super) responsive: Votes,
    /// The number of the latest heartbeat round.
    pub(super) round: u64,
    /// The number and start time of each heartbeat round, beginning with the last one that a majority has answered. The
    /// lease is measured from the start of that round.
    pub(super) round_starts: VecDeque<TimedRound>,
    /// The last confirmed round, and when it was confirmed.
    pub(super) confirmed: TimedRound,
    /// Reads that wait for a round to be confirmed.
    pub(super) reads: Vec<WaitingRead>,
    /// The round that a majority of the remaining members must answer before the leader removes a running server.
    pub(super) removal_round: Option<u64>,
}

/// The number of a heartbeat round, with the time when it started or was confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct TimedRound {
    pub(super) round: u64,
    pub(super) at: Instant,
}

impl Leadership {
    pub(super) fn new(me: NodeId, followers: impl Iterator<Item = NodeId>, last_index: u64, now: Instant) -> Self {
        let progress = FollowerProgress::new(last_index, now);
        let mut responsive = Votes::default();
        responsive.add(me);
        Self {
            me,
            followers: followers.map(|follower| (follower, progress)).collect(),
            responsive,
            round: 0,
            round_starts: VecDeque::new(),
            confirmed: TimedRound {
                round: 0,
                at: Instant::START,
            },
            reads: Vec::new(),
            removal_round: None,
        }
    }

    /// Returns how many members have replied since the last call, the leader included.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub(super) fn take_responsive(&mut self, members: &Members) -> u32 {
        let responsive = core::mem::take(&mut self.responsive);
        self.responsive.add(self.me);
        responsive.voters().filter(|server| members.contains(*server)).count() as u32
    }

    /// Returns the greatest log index or round number that a majority of the members has reached. `number_of` returns a
    /// follower's number. `mine` is the leader's own, and counts only if the leader is a member.
    pub(super) fn reached_by_majority(
        &self,
        members: &Members,
        mine: u64,
        number_of: impl Fn(&FollowerProgress) -> u64,
    ) -> u64 {
        let mut numbers: Vec<u64> = members
            .servers
            .iter()
            .map(|server| {
                if *server == self.me {
                    mine
                } else {
                    self.followers.get(server).map_or(0, &number_of)
                }
            })
            .collect();
        numbers.sort_unstable();
        numbers
            .iter()
            .rev()
            .nth(members.majority().saturating_sub(1) as usize)
            .copied()
            .unwrap_or(0)
    }

    /// Returns the last round that a majority of the members has answered.
    pub(super) fn confirmed_round(&self, members: &Members) -> u64 {
        self.reached_by_majority(members, self.round, |follower| follower.round)
    }

    /// Returns the last index that each follower is known to store.
    pub(super) fn matched(&self) -> impl Iterator<Item = (NodeId, u64)> + '_ {
        self.followers
            .iter()
            .map(|(follower, progress)| (*follower, progress.matched))
    }

    /// Starts the next round, and forgets the start times of the rounds before the last confirmed one.
    pub(super) fn begin_round(&mut self, members: &Members, now: Instant) {
        self.round += 1;
        self.round_starts.push_back(TimedRound {
            round: self.round,
            at: now,
        });

        let confirmed = self.confirmed_round(members);
        while self.round_starts.front().is_some_and(|start| start.round < confirmed) {
            self.round_starts.pop_front();
        }
    }

    /// Records that a follower has answered a round.
    pub(super) fn record_round(&mut self, from: NodeId, round: u64, members: &Members, now: Instant) {
        let Some(follower) = self.followers.get_mut(&from) else {
            return;
        };
        follower.round = follower.round.max(round);
        let confirmed = self.confirmed_round(members);
        if confirmed > self.confirmed.round {
            self.confirmed = TimedRound {
                round: confirmed,
                at: now,
            };
        }
    }

    /// Returns the servers to which the leader replicates its log.
    pub(super) fn followers(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.followers.keys().copied()
    }

    /// Starts to replicate to a server. Returns false if the leader already does.
    pub(super) fn start_replicating(&mut self, server: NodeId, progress: FollowerProgress) -> bool {
        let is_new = !self.followers.contains_key(&server);
        self.followers.entry(server).or_insert(progress);
        is_new
    }

    pub(super) fn stop_replicating(&mut self, server: NodeId) {
        self.followers.remove(&server);
    }

    /// Whether a follower has not replied for `timeout`.
    pub(super) fn is_silent(&self, server: NodeId, now: Instant, timeout: Span) -> bool {
        self.followers
            .get(&server)
            .is_some_and(|progress| now >= progress.heard_at + timeout)
    }

    /// Whether a follower's log is complete enough for it to vote.
    pub(super) fn has_caught_up(&self, server: NodeId) -> bool {
        self.followers
            .get(&server)
            .is_some_and(|progress| progress.catching_up.is_none())
    }

    /// Checks the progress of a learner (a joining server) after its reply. Returns true if it has just caught up.
    ///
    /// Each learner has a log index as its goal, and has caught up if it gets there within `timeout`. If it takes
    /// longer, the log may have grown a lot in the meantime, so the current end of the log, `last_index`, becomes the
    /// new goal.
    pub(super) fn update_learner(&mut self, server: NodeId, last_index: u64, now: Instant, timeout: Span) -> bool {
        let Some(progress) = self.followers.get_mut(&server) else {
            return false;
        };
        let Some(CatchingUp { upto, since }) = progress.catching_up else {
            return false;
        };
        if progress.matched < upto {
            return false;
        }

        let is_quick = now < since + timeout;
        progress.catching_up = if is_quick {
            None
        } else {
            Some(CatchingUp {
                upto: last_index,
                since: now,
            })
        };
        is_quick
    }
}

/// A leader's knowledge of one follower: the "volatile state on leaders" in figure 2 of the Raft paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct FollowerProgress {
    /// The index of the next entry to send.
    pub(super) next: u64,
    /// The last index that the follower is known to store.
    pub(super) matched: u64,
    /// The last index in flight: sent and not acknowledged.
    pub(super) in_flight: Option<u64>,
    /// The last heartbeat round that the follower has answered.
    pub(super) round: u64,
    /// When the follower last replied. Until its first reply: when the leader started to replicate to it.
    pub(super) heard_at: Instant,
    /// The log index that a joining server must reach before it may vote. None once it has caught up, and for all other
    /// followers.
    catching_up: Option<CatchingUp>,
}

/// The index that a learner must reach to have caught up, and when the leader set that goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct CatchingUp {
    upto: u64,
    since: Instant,
}

impl FollowerProgress {
    /// Progress of a follower whose log is unknown. The leader first tries to send what follows `last_index`.
    fn new(last_index: u64, now: Instant) -> Self {
        Self {
            next: last_index + 1,
            matched: 0,
            in_flight: None,
            round: 0,
            heard_at: now,
            catching_up: None,
        }
    }

    /// Progress of a learner: like [`new`](Self::new), with the goal to reach `last_index`.
    pub(super) fn for_learner(last_index: u64, now: Instant) -> Self {
        Self {
            catching_up: Some(CatchingUp {
                upto: last_index,
                since: now,
            }),
            ..Self::new(last_index, now)
        }
    }
}
