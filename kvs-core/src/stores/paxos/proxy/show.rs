//! The proxy's status and waits, as pictures show them.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, ServerStatus, Wait};

use super::Proxy;
use crate::stores::paxos::PaxosNodes;

const WHY_PROXY: &str = "A proxy stores no data, and only passes requests and replies on.";

impl Proxy {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        ServerStatus {
            term: self.leader_ballot.as_term(),
            ..ServerStatus::new(ServerRole::Proxy)
        }
    }

    pub(super) fn server_waits(&self) -> Vec<Wait> {
        if self.pending.is_empty() {
            return Vec::new();
        }

        let PaxosNodes {
            proposers, replicas, ..
        } = &*self.cluster;
        let wait = if self.pending.values().all(|request| self.config.is_local_read(request)) {
            Wait::needing("answer a read", "a replica", replicas)
        } else {
            let sources = [&proposers[..], &replicas[..]].concat();
            Wait::needing("answer a request", "both a leader and a replica", &sources)
        };
        // The proxy can't tell how far a request has come, so only the role that holds a request names it.
        vec![wait.because(WHY_PROXY).blocking_all()]
    }

    /// On a server that plays all roles and doesn't lead: returns the wait for a leader, if a request is pending.
    pub(in crate::stores::paxos) fn leader_wait(&self, me: NodeId) -> Option<Wait> {
        if self.pending.is_empty() {
            return None;
        }
        let mut others = self.cluster.proposers.to_vec();
        others.retain(|proposer| *proposer != me);
        Some(Wait::needing("answer a request", "to hear from a leader", &others).blocking_all())
    }
}
