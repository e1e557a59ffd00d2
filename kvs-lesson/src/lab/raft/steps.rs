//! The building blocks of the Raft lab's test scripts, as methods of [`TestRun`].
//!
//! Correct solutions differ: a leader may start its term with a no-op, send only a few entries at a time, and react to
//! a log mismatch either at once or with its next heartbeat. These steps therefore never assume a particular term or
//! index. Instead, they repeat an exchange of messages until it has had the intended effect.

use kvs_process::model::KVSOperation;
use kvs_process::status::{LogEntry, Term};
use kvs_process::time::Span;

use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::filter::{link, replies};
use crate::lab::run::{PROGRESS_TIMEOUT, TestRun, put};
use crate::lab::server::{S1, S2, S3, TestServer, join_names};
use crate::lab::setup::TestSetup;

/// How many elections a candidate may start to reach a term higher than those of its voters. No script leaves a server
/// this many terms behind.
const ELECTIONS_MAX: u32 = 8;
/// How many heartbeats a leader gets to repair a follower's log. This is more than twice the length of any script's
/// log, so a leader may go back and then forward one entry at a time.
pub(super) const HEARTBEATS_MAX: u32 = 24;
/// How often [`TestRun::await_leader`] looks for a leader.
const POLL_INTERVAL: Span = Span::from_ms(100);
/// The resolution with which an election timeout is measured.
const TICK: Span = Span::from_ms(10);

impl TestRun {
    /// Starts a run in which the script delivers the messages. S1 is already the leader, and `followers` have caught up
    /// with its log.
    pub(super) fn with_leader(setup: &TestSetup, followers: &[TestServer]) -> Result<Self, LabFailure> {
        let mut run = Self::manual(setup)?;
        run.elect(S1, followers)?;
        run.replicate(S1, followers)?;
        Ok(run)
    }

    /// Starts a run in which the old leader S1 and the new leader S3 have conflicting logs. See [`Self::diverge`].
    pub(super) fn with_diverged_logs(setup: &TestSetup) -> Result<Self, LabFailure> {
        let mut run = Self::with_leader(setup, &[S2, S3])?;
        run.diverge()?;
        Ok(run)
    }

    /// Makes the logs conflict. The leader S1 appends three entries that reach no follower. Then S3 takes over, and
    /// commits a write with S2. S1 ends up with the longest log, and still believes that it leads.
    pub(super) fn diverge(&mut self) -> ScriptResult {
        for value in ["1", "2", "3"] {
            self.request(S1, put("x", value))?;
        }
        self.elect(S3, &[S2])?;
        self.commit(S3, &[S2], put("x", "4"))
    }

    pub(super) fn leads(&self, server: TestServer) -> bool {
        self.status(server).leads
    }

    pub(super) fn term(&self, server: TestServer) -> Result<Term, LabFailure> {
        self.status(server)
            .term
            .ok_or_else(|| self.fail(format!("{server}'s status has no term")))
    }

    pub(super) fn log(&self, server: TestServer) -> Result<Vec<LogEntry>, LabFailure> {
        match self.status(server).log {
            Some(log) => Ok(log.collect()),
            None => Err(self.fail(format!("{server}'s status has no log"))),
        }
    }

    /// Returns the index of a server's last entry, which may be in its snapshot.
    pub(super) fn last_index(&self, server: TestServer) -> Result<u64, LabFailure> {
        Ok(self
            .log(server)?
            .last()
            .map_or(self.executed(server), |entry| entry.index))
    }

    pub(super) fn time_out(&mut self, server: TestServer) -> ScriptResult {
        self.fire(server, "Election")
    }

    pub(super) fn heartbeat(&mut self, leader: TestServer) -> ScriptResult {
        self.fire(leader, "Heartbeat")
    }

    /// Delivers the messages from `server` to `others`, and then the messages in the opposite direction.
    pub(super) fn round_trip(&mut self, server: TestServer, others: &[TestServer]) -> ScriptResult {
        for &other in others {
            self.deliver(link(server, other))?;
        }
        for &other in others {
            self.deliver(link(other, server))?;
        }
        Ok(())
    }

    /// Drops all messages between `server` and `others`, in both directions.
    pub(super) fn clear_links(&mut self, server: TestServer, others: &[TestServer]) -> ScriptResult {
        for &other in others {
            self.lose(link(server, other))?;
            self.lose(link(other, server))?;
        }
        Ok(())
    }

    /// Has `candidate` ask for votes in a term that is new to all `voters`. If it wins, its first messages as leader
    /// stay in flight.
    pub(super) fn campaign(&mut self, candidate: TestServer, voters: &[TestServer]) -> ScriptResult {
        let mut latest_term = self.term(candidate)?;
        for &voter in voters {
            latest_term = latest_term.max(self.term(voter)?);
        }

        for _ in 0..ELECTIONS_MAX {
            self.clear_links(candidate, voters)?;
            self.time_out(candidate)?;
            if self.term(candidate)? > latest_term {
                return self.round_trip(candidate, voters);
            }
        }
        Err(self.fail(format!("{candidate} doesn't begin a new term at each election timeout")))
    }

    /// Like [`Self::campaign`], but fails the test unless the candidate wins.
    pub(super) fn elect(&mut self, candidate: TestServer, voters: &[TestServer]) -> ScriptResult {
        self.campaign(candidate, voters)?;
        let voters = join_names(voters, " and ");
        let reason = format!("no progress: {candidate} should have won this election with the votes of {voters}");
        self.ensure(self.leads(candidate), reason)
    }

    /// Makes `leader` step down by sending it a vote request from a later term. The reply is lost, so `candidate`
    /// doesn't win, and no log changes.
    pub(super) fn depose(&mut self, leader: TestServer, candidate: TestServer) -> ScriptResult {
        self.clear_links(candidate, &[leader])?;
        self.time_out(candidate)?;
        self.deliver(link(candidate, leader))?;
        self.clear_links(candidate, &[leader])?;
        self.ensure(
            !self.leads(leader),
            format!("{leader} still leads, although it has heard of a later term"),
        )
    }

    /// Exchanges messages until `followers` have all of the leader's entries, and have executed as many as the leader.
    pub(super) fn replicate(&mut self, leader: TestServer, followers: &[TestServer]) -> ScriptResult {
        for _ in 0..HEARTBEATS_MAX {
            self.round_trip(leader, followers)?;
            if self.have_caught_up(leader, followers)? {
                return Ok(());
            }
            self.heartbeat(leader)?;
        }

        let followers = join_names(followers, " or ");
        Err(self.fail(format!(
            "no progress: after {HEARTBEATS_MAX} heartbeats, {followers} still lacks entries or commits of {leader}"
        )))
    }

    fn have_caught_up(&self, leader: TestServer, followers: &[TestServer]) -> Result<bool, LabFailure> {
        let executed = self.executed(leader);
        let mut unexecuted = self.log(leader)?;
        unexecuted.retain(|entry| entry.index > executed);

        for &follower in followers {
            let log = self.log(follower)?;
            let has_entries = unexecuted
                .iter()
                .all(|entry| log.iter().any(|copy| copy.is_copy_of(entry)));
            if !has_entries || self.executed(follower) < executed {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Sends a write to the leader, which must commit it with these followers, and reply.
    pub(super) fn commit(&mut self, leader: TestServer, followers: &[TestServer], write: KVSOperation) -> ScriptResult {
        self.request(leader, write)?;
        self.await_reply(leader, followers)?;
        self.deliver(replies())
    }

    /// Replicates the leader's log to `followers`, and checks that the leader commits all of it and replies. The reply
    /// stays in flight.
    pub(super) fn await_reply(&mut self, leader: TestServer, followers: &[TestServer]) -> ScriptResult {
        self.replicate(leader, followers)?;
        if self.executed(leader) < self.last_index(leader)? {
            // Some solutions only advance the commit index when the heartbeat timer fires.
            self.heartbeat(leader)?;
            self.replicate(leader, followers)?;
        }

        let has_replied = self.count(replies()) > 0 && self.executed(leader) == self.last_index(leader)?;
        let reason = format!("no progress: a majority has {leader}'s whole log, but {leader} doesn't commit and reply");
        self.ensure(has_replied, reason)
    }

    /// Lets the cluster run by itself until a connected server is the leader, and returns that server. If several claim
    /// to lead, returns the one with the latest term.
    pub(super) fn await_leader(&mut self) -> Result<TestServer, LabFailure> {
        let deadline = self.now() + PROGRESS_TIMEOUT;
        while self.now() < deadline {
            self.wait(POLL_INTERVAL)?;
            let leaders = self.connected.iter().copied().filter(|server| self.leads(*server));
            if let Some(leader) = leaders.max_by_key(|leader| self.status(*leader).term) {
                return Ok(leader);
            }
        }
        Err(self.fail(format!(
            "no progress: a majority is connected, but elects no leader in {PROGRESS_TIMEOUT}"
        )))
    }
}

/// Checks that S2 doesn't restart its election timer when it receives the messages from S3 that `script` leaves in
/// flight. `description` names these messages if the check fails.
///
/// The grader can't see when a timer is due, so it plays the script twice. The first run measures when S2 times out.
/// The second delivers the messages just before that moment, and S2 must still time out on schedule.
pub(super) fn expect_no_timer_restart(
    description: &str,
    script: impl Fn() -> Result<TestRun, LabFailure>,
) -> ScriptResult {
    let timeout = time_until_election(script()?)?;

    let mut run = script()?;
    let in_flight = run.count(link(S3, S2));
    // `timeout` is rounded up by as much as one tick, so stopping two ticks early is safely before the timer fires.
    let margin = TICK + TICK;
    run.run_for(timeout - margin)?;
    for _ in 0..in_flight {
        run.deliver_oldest(link(S3, S2))?;
    }

    let term = run.term(S2)?;
    run.run_for(margin)?;
    run.ensure(
        run.term(S2)? > term,
        format!("S2 should have timed out, but {description} restarted its timer"),
    )
}

/// Measures how long S2 takes to start an election if it receives no messages, rounded up to a whole [`TICK`].
fn time_until_election(mut run: TestRun) -> Result<Span, LabFailure> {
    let term = run.term(S2)?;
    let mut elapsed = Span::ZERO;
    while run.term(S2)? == term {
        run.ensure(
            elapsed < PROGRESS_TIMEOUT,
            "no progress: S2 hears from no leader, but doesn't start an election",
        )?;
        run.run_for(TICK)?;
        elapsed += TICK;
    }
    Ok(elapsed)
}
