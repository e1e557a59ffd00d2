//! The steps of Raft's scripts.
//!
//! They name no term and no index, and repeat a round until it has had its effect. So a leader may begin with a no-op,
//! send few entries at a time, and answer a mismatch at once or with its next heartbeat.

use kvs_process::model::KVSOperation;
use kvs_process::status::{LogEntry, Term};
use kvs_process::time::Span;

use crate::lab::failure::{Checked, LabFailure};
use crate::lab::run::{PATIENCE, Run, S1, S2, S3, Server, join, link, put, replies};
use crate::lab::setup::Setup;

/// More than the terms by which a candidate of any script is behind.
const ELECTIONS_MAX: u32 = 8;
/// More than twice the entries of any script's log.
pub(super) const HEARTBEATS_MAX: u32 = 24;

/// Checks that the messages from S3 that a script leaves in flight don't restart the election timer of S2.
///
/// The grader can't see when a timer is due. So it measures that in one run, and in an equal run it delivers the
/// messages just before that moment.
pub(super) fn expect_timer_runs_on(messages: &str, script: impl Fn() -> Result<Run, LabFailure>) -> Checked {
    const STEP: Span = Span::from_ms(10);
    let mut undisturbed = script()?;
    let (term, mut timeout) = (undisturbed.term(S2)?, Span::ZERO);
    while undisturbed.term(S2)? == term {
        undisturbed
            .expect(timeout < PATIENCE, "no progress: S2 hears from no leader, but doesn't start an election")?;
        undisturbed.run_for(STEP)?;
        timeout += STEP;
    }

    let mut run = script()?;
    let in_flight = run.count(link(S3, S2));
    run.run_for(timeout - STEP - STEP)?;
    for _ in 0..in_flight {
        run.deliver_oldest(link(S3, S2))?;
    }
    let term = run.term(S2)?;
    run.run_for(STEP + STEP)?;
    run.expect(run.term(S2)? > term, format!("S2 should have timed out, but {messages} restarted its timer"))
}

impl Run {
    /// Starts a run by hand in which S1 leads, and all others have its log.
    pub(super) fn with_leader(setup: &Setup, followers: &[Server]) -> Result<Self, LabFailure> {
        let mut run = Self::by_hand(setup)?;
        run.elect(S1, followers)?;
        run.replicate(S1, followers)?;
        Ok(run)
    }

    pub(super) fn with_diverged_logs(setup: &Setup) -> Result<Self, LabFailure> {
        let mut run = Self::with_leader(setup, &[S2, S3])?;
        run.diverge()?;
        Ok(run)
    }

    /// Lets S3 take over from S1, and commit a write with S2. S1 doesn't hear of that, and has the longest log.
    pub(super) fn diverge(&mut self) -> Checked {
        for value in ["1", "2", "3"] {
            self.request(S1, put("x", value))?;
        }
        self.elect(S3, &[S2])?;
        self.commit(S3, &[S2], put("x", "4"))
    }

    pub(super) fn leads(&self, server: Server) -> bool {
        self.status(server).leads
    }

    pub(super) fn term(&self, server: Server) -> Result<Term, LabFailure> {
        self.status(server).term.ok_or_else(|| self.fail(format!("{server}'s status has no term")))
    }

    pub(super) fn log(&self, server: Server) -> Result<Vec<LogEntry>, LabFailure> {
        match self.status(server).log {
            Some(log) => Ok(log.collect()),
            None => Err(self.fail(format!("{server}'s status has no log"))),
        }
    }

    /// Returns the index of a server's last entry, which may be in its snapshot.
    pub(super) fn length(&self, server: Server) -> Result<u64, LabFailure> {
        Ok(self.log(server)?.last().map_or(self.executed(server), |entry| entry.index))
    }

    pub(super) fn time_out(&mut self, server: Server) -> Checked {
        self.fire(server, "Election")
    }

    pub(super) fn heartbeat(&mut self, leader: Server) -> Checked {
        self.fire(leader, "Heartbeat")
    }

    /// Delivers a server's messages to the others, and then theirs to it.
    pub(super) fn round_trip(&mut self, server: Server, others: &[Server]) -> Checked {
        for &other in others {
            self.deliver(link(server, other))?;
        }
        for &other in others {
            self.deliver(link(other, server))?;
        }
        Ok(())
    }

    /// Loses what is in flight between a server and the others.
    pub(super) fn clear_links(&mut self, server: Server, others: &[Server]) -> Checked {
        for &other in others {
            self.lose(link(server, other))?;
            self.lose(link(other, server))?;
        }
        Ok(())
    }

    /// Lets a server ask for votes, in a term that is new to all voters. If it wins, its first entries stay in flight.
    pub(super) fn campaign(&mut self, candidate: Server, voters: &[Server]) -> Checked {
        let mut latest = self.term(candidate)?;
        for &voter in voters {
            latest = latest.max(self.term(voter)?);
        }
        for _ in 0..ELECTIONS_MAX {
            self.clear_links(candidate, voters)?;
            self.time_out(candidate)?;
            if self.term(candidate)? > latest {
                return self.round_trip(candidate, voters);
            }
        }
        Err(self.fail(format!("{candidate} doesn't begin a new term at each election timeout")))
    }

    /// Like `campaign`, for a candidate that must win.
    pub(super) fn elect(&mut self, candidate: Server, voters: &[Server]) -> Checked {
        self.campaign(candidate, voters)?;
        let voters = join(voters, " and ");
        let reason = format!("no progress: {candidate} should have won this election with the votes of {voters}");
        self.expect(self.leads(candidate), reason)
    }

    /// Tells a leader of a later term, by a request for its vote. No log changes, and no server wins.
    pub(super) fn depose(&mut self, leader: Server, candidate: Server) -> Checked {
        self.clear_links(candidate, &[leader])?;
        self.time_out(candidate)?;
        self.deliver(link(candidate, leader))?;
        self.clear_links(candidate, &[leader])?;
        self.expect(!self.leads(leader), format!("{leader} still leads, although it has heard of a later term"))
    }

    /// Exchanges messages until these followers have the leader's entries, and have executed as many of them.
    pub(super) fn replicate(&mut self, leader: Server, followers: &[Server]) -> Checked {
        for _ in 0..HEARTBEATS_MAX {
            self.round_trip(leader, followers)?;
            if self.have_caught_up(leader, followers)? {
                return Ok(());
            }
            self.heartbeat(leader)?;
        }
        let followers = join(followers, " or ");
        Err(self.fail(format!(
            "no progress: after {HEARTBEATS_MAX} heartbeats, {followers} still lacks entries or commits of {leader}"
        )))
    }

    fn have_caught_up(&self, leader: Server, followers: &[Server]) -> Result<bool, LabFailure> {
        let executed = self.executed(leader);
        let mut open = self.log(leader)?;
        open.retain(|entry| entry.index > executed);
        for &follower in followers {
            let log = self.log(follower)?;
            let has_entries = open.iter().all(|entry| log.iter().any(|own| own.is_copy_of(entry)));
            if !has_entries || self.executed(follower) < executed {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Sends a write to the leader, which must commit it with these followers, and reply.
    pub(super) fn commit(&mut self, leader: Server, followers: &[Server], write: KVSOperation) -> Checked {
        self.request(leader, write)?;
        self.await_reply(leader, followers)?;
        self.deliver(replies())
    }

    /// Replicates a leader's log to a majority. Its reply to the last request stays in flight.
    pub(super) fn await_reply(&mut self, leader: Server, followers: &[Server]) -> Checked {
        self.replicate(leader, followers)?;
        if self.executed(leader) < self.length(leader)? {
            // A leader may count the copies only when its timer fires.
            self.heartbeat(leader)?;
            self.replicate(leader, followers)?;
        }
        let has_replied = self.count(replies()) > 0 && self.executed(leader) == self.length(leader)?;
        let reason = format!("no progress: a majority has {leader}'s whole log, but {leader} doesn't commit and reply");
        self.expect(has_replied, reason)
    }

    /// Waits in real time until a connected server leads. Of several, returns the one with the latest term.
    pub(super) fn await_leader(&mut self) -> Result<Server, LabFailure> {
        let deadline = self.now() + PATIENCE;
        while self.now() < deadline {
            self.wait(Span::from_ms(100))?;
            let leaders = self.connected.iter().copied().filter(|server| self.leads(*server));
            if let Some(leader) = leaders.max_by_key(|leader| self.status(*leader).term) {
                return Ok(leader);
            }
        }
        Err(self.fail(format!("no progress: a majority is connected, but elects no leader in {PATIENCE}")))
    }
}
