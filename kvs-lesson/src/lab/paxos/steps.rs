//! The steps of the scripts of Paxos. They name no ballot: a proposer tries again until its own is high enough.

use crate::lab::failure::Checked;
use crate::lab::run::{Run, Server, link, put, replies, sent_by};

/// More than the ballots by which a proposer of any script is behind.
const ATTEMPTS_MAX: u32 = 8;

impl Run {
    /// Lets a proposer give up its ballot, whose questions are lost, and begin the next one.
    pub(super) fn retry(&mut self, proposer: Server) -> Checked {
        self.lose(sent_by(proposer).kind("Prepare"))?;
        self.lose(sent_by(proposer).kind("Accept"))?;
        self.fire(proposer, "Retry")?;
        if self.count(sent_by(proposer).kind("Prepare")) == 0 {
            // It may back off after a timeout, too.
            self.fire(proposer, "Retry")?;
        }
        Ok(())
    }

    /// Delivers a proposer's questions of one kind to these acceptors, and then their answers, in this order.
    pub(super) fn ask(&mut self, proposer: Server, acceptors: &[Server], question: &'static str) -> Checked {
        for &acceptor in acceptors {
            self.deliver(link(proposer, acceptor).kind(question))?;
        }
        for &acceptor in acceptors {
            for answer in ["Promise", "Accepted", "Refused"] {
                self.deliver(link(acceptor, proposer).kind(answer))?;
            }
        }
        Ok(())
    }

    pub(super) fn is_in_phase_2(&self, proposer: Server) -> bool {
        self.count(sent_by(proposer).kind("Accept")) > 0
    }

    /// Runs phase 1 with a majority until it succeeds. The messages of phase 2 stay in flight.
    pub(super) fn prepare(&mut self, proposer: Server, acceptors: &[Server]) -> Checked {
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
    pub(super) fn propose(&mut self, proposer: Server, value: &str, acceptors: &[Server]) -> Checked {
        self.request(proposer, put("x", value))?;
        self.prepare(proposer, acceptors)
    }

    /// Runs phase 2 with a majority that has promised no higher ballot, so that the proposer must learn a value.
    pub(super) fn choose(&mut self, proposer: Server, acceptors: &[Server]) -> Checked {
        self.ask(proposer, acceptors, "Accept")?;
        let reason = format!("no progress: a majority should have accepted, but {proposer}'s status shows no value");
        self.expect(self.executed(proposer) > 0, reason)?;
        self.deliver(replies())
    }

    /// Sends a put of `x` to a proposer, and runs both phases.
    pub(super) fn decide(&mut self, proposer: Server, value: &str, acceptors: &[Server]) -> Checked {
        self.propose(proposer, value, acceptors)?;
        self.choose(proposer, acceptors)
    }
}
