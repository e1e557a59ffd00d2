//! How a [`Raft`] server handles client requests. A write always goes through the log, but a read can avoid that,
//! depending on the [`ReadMode`].
//!
//! To answer a read from its own state, a leader must be sure that it has not been replaced. It either waits until a
//! majority has answered a new round of heartbeats, or relies on a *lease*: a majority has answered so recently that it
//! won't vote for anyone else yet. See section 8 of the Raft paper, and sections 6.3 and 6.4 of Ongaro's thesis.

use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::process::StoreContext;
use kvs_process::replication::{LogCommand, READ_LOCALLY, ReadMode};
use kvs_process::time::Instant;
use serde::Serialize;

use super::{ALREADY_IN_LOG, Cx, READ_WAITS, Raft, RaftRole, Rule};

/// A read that waits until a majority has answered a heartbeat round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct WaitingRead {
    pub(super) request: Arc<Request>,
    pub(super) round: u64,
}

impl Raft {
    /// Takes a client's request: replies to it, appends it to the log, or redirects the client to the leader.
    pub(super) fn on_request(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        let mode = if cx.machine.needs_slot(request) {
            ReadMode::Log
        } else {
            self.options.reads
        };
        if mode != ReadMode::Local && !self.leads() {
            cx.redirect(request.id, self.leader);
            return;
        }

        match mode {
            ReadMode::Local => {
                cx.mark(READ_LOCALLY, u64::from(request.id.sequence));
                cx.read(request);
            }
            ReadMode::Lease if self.has_lease(cx.now()) => cx.read(request),
            ReadMode::Lease | ReadMode::ReadIndex => self.await_round(request, cx),
            ReadMode::Log => self.append_request(request, cx),
        }
    }

    fn append_request(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        // Don't append a retry of a request that is already in the log. Slow replies would otherwise cause more work,
        // which would slow the replies even more.
        if self.is_uncommitted(request) {
            cx.mark(ALREADY_IN_LOG, u64::from(request.id.sequence));
            return;
        }

        self.append(LogCommand::Op(request.clone()), cx);
        self.advance_commit(cx);
        self.replicate(cx);
    }

    /// Whether this request is in the log and not committed yet.
    fn is_uncommitted(&self, request: &Request) -> bool {
        let waiting = self.log.iter().rev().take_while(|(index, _)| *index > self.commit);
        waiting
            .flat_map(|(_, entry)| entry.command.requests())
            .any(|known| known.id == request.id)
    }

    /// Whether this leader has committed an entry of its own term. Only then does it know which earlier entries are
    /// committed.
    pub(super) fn has_committed_own_entry(&self) -> bool {
        self.log.term_at(self.commit) == Some(self.term)
    }

    /// Whether a majority has answered a round so recently that no other server can have been elected. `now` is this
    /// server's monotonic clock.
    pub(super) fn has_lease(&self, now: Instant) -> bool {
        let RaftRole::Leader(leadership) = &self.role else {
            return false;
        };
        let confirmed = leadership.confirmed_round(self.members());
        let began = if self.options.lease_from_request {
            leadership
                .round_starts
                .iter()
                .find(|start| start.round == confirmed)
                .map(|start| start.at)
        } else if confirmed > 0 {
            // A deliberate bug: the lease counts from the arrival of the replies. The followers started their timeouts
            // earlier, so they may vote for another leader while this one still trusts its lease.
            Some(leadership.confirmed.at)
        } else {
            None
        };
        self.has_committed_own_entry() && began.is_some_and(|began| now < began + self.options.lease())
    }

    /// Queues a read until a majority has answered a heartbeat round that starts after the read arrived. Reads that
    /// arrive during a round wait for the next one.
    fn await_round(&mut self, request: &Arc<Request>, cx: &mut Cx<'_>) {
        let members = self.members().clone();
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        cx.mark(READ_WAITS, u64::from(request.id.sequence));

        let is_round_open = leadership.confirmed_round(&members) < leadership.round;
        // A retry keeps its original round. Otherwise a client that retries often would never get a reply.
        if leadership.reads.iter().all(|read| read.request.id != request.id) {
            let joins_open_round = is_round_open && !cx.rule(Rule::ReadsStartRound, true);
            let round = if joins_open_round {
                leadership.round
            } else {
                leadership.round + 1
            };
            leadership.reads.push(WaitingRead {
                request: request.clone(),
                round,
            });
        }

        if !is_round_open {
            self.begin_round(cx);
        }
        self.serve_reads(cx);
    }

    /// Answers each waiting read whose heartbeat round a majority has answered. The reads needn't wait for anything
    /// else, because the leader has already executed all committed entries.
    pub(super) fn serve_reads(&mut self, cx: &mut Cx<'_>) {
        let members = self.members().clone();
        let has_committed_own_entry = self.has_committed_own_entry();
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        let confirmed = leadership.confirmed_round(&members);
        leadership.reads.retain(|read| {
            let is_confirmed = has_committed_own_entry && read.round <= confirmed;
            if is_confirmed {
                cx.read(&read.request);
            }
            !is_confirmed
        });

        // Reads that arrived during the last round need another one. Start it now instead of at the next heartbeat.
        let round = leadership.round;
        if confirmed == round && leadership.reads.iter().any(|read| read.round > round) {
            self.begin_round(cx);
        }
    }
}
