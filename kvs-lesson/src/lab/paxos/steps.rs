//! The building blocks of the Paxos lab's test scripts, as methods of [`TestRun`].
//!
//! The reader decides how ballots are numbered, so these steps never assume a particular ballot. Instead, they have a
//! proposer retry until its ballot is high enough.

use crate::lab::failure::ScriptResult;
use crate::lab::filter::{link, replies, sent_by};
use crate::lab::run::{TestRun, put};
use crate::lab::server::TestServer;

/// How many ballots a proposer may try in phase 1 before the test fails. In every script, fewer attempts are enough to
/// overtake the other proposers.
const ATTEMPTS_MAX: u32 = 8;

impl TestRun {
    /// Makes a proposer start a new ballot. Any `Prepare` and `Accept` messages of its old ballot are lost.
    pub(super) fn retry(&mut self, proposer: TestServer) -> ScriptResult {
        self.lose(sent_by(proposer).kind("Prepare"))?;
        self.lose(sent_by(proposer).kind("Accept"))?;
        self.fire(proposer, "Retry")?;
        if self.count(sent_by(proposer).kind("Prepare")) == 0 {
            // Some solutions back off after a timeout, and only start the new ballot when the timer fires again.
            self.fire(proposer, "Retry")?;
        }
        Ok(())
    }

    /// Delivers a proposer's messages of one kind to `acceptors`, and then delivers their replies in the same order.
    pub(super) fn ask(&mut self, proposer: TestServer, acceptors: &[TestServer], kind: &'static str) -> ScriptResult {
        for &acceptor in acceptors {
            self.deliver(link(proposer, acceptor).kind(kind))?;
        }
        for &acceptor in acceptors {
            for reply_kind in ["Promise", "Accepted", "Refused"] {
                self.deliver(link(acceptor, proposer).kind(reply_kind))?;
            }
        }
        Ok(())
    }

    /// Whether the proposer has an `Accept` in flight, which shows that it considers phase 1 complete.
    pub(super) fn is_in_phase_2(&self, proposer: TestServer) -> bool {
        self.count(sent_by(proposer).kind("Accept")) > 0
    }

    /// Runs phase 1 with a majority until it succeeds. The messages of phase 2 stay in flight.
    pub(super) fn prepare(&mut self, proposer: TestServer, acceptors: &[TestServer]) -> ScriptResult {
        for _ in 0..ATTEMPTS_MAX {
            self.ask(proposer, acceptors, "Prepare")?;
            if self.is_in_phase_2(proposer) {
                return Ok(());
            }
            self.retry(proposer)?;
        }
        let reason = format!("no progress: {proposer} reaches a majority {ATTEMPTS_MAX} times, but sends no `Accept`");
        Err(self.fail(reason))
    }

    /// Sends a put of `x` to a proposer, and runs phase 1.
    pub(super) fn propose(&mut self, proposer: TestServer, value: &str, acceptors: &[TestServer]) -> ScriptResult {
        self.request(proposer, put("x", value))?;
        self.prepare(proposer, acceptors)
    }

    /// Runs phase 2, and checks that the proposer learns a value. The caller must pick `acceptors` that complete a
    /// majority, and that haven't promised a higher ballot.
    pub(super) fn choose(&mut self, proposer: TestServer, acceptors: &[TestServer]) -> ScriptResult {
        self.ask(proposer, acceptors, "Accept")?;
        let reason = format!("no progress: a majority should have accepted, but {proposer}'s status shows no value");
        self.ensure(self.executed(proposer) > 0, reason)?;
        self.deliver(replies())
    }

    /// Sends a put of `x` to a proposer, and runs both phases.
    pub(super) fn decide(&mut self, proposer: TestServer, value: &str, acceptors: &[TestServer]) -> ScriptResult {
        self.propose(proposer, value, acceptors)?;
        self.choose(proposer, acceptors)
    }
}
