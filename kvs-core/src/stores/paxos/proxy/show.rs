//! The proxy's status and waits, as pictures show them.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, ServerStatus, Wait};

use super::Proxy;
use crate::stores::paxos::PaxosNodes;

const WHY_PROXY: &str = "A proxy stores no data, and only passes requests and replies on.";

pub(super) fn status(proxy: &Proxy) -> ServerStatus<'_> {
    ServerStatus {
        term: proxy.leader_ballot.as_term(),
        ..ServerStatus::new(ServerRole::Proxy)
    }
}

pub(super) fn waits(proxy: &Proxy) -> Vec<Wait> {
    if proxy.pending.is_empty() {
        return Vec::new();
    }

    let PaxosNodes {
        proposers, replicas, ..
    } = &*proxy.cluster;
    let wait = if proxy
        .pending
        .values()
        .all(|request| proxy.config.is_local_read(request))
    {
        Wait::needing("answer a read", "a replica", replicas)
    } else {
        let sources = [&proposers[..], &replicas[..]].concat();
        Wait::needing("answer a request", "both a leader and a replica", &sources)
    };
    // The proxy can't tell how far a request has come, so it leaves naming the request to the role that holds it.
    vec![wait.because(WHY_PROXY).blocking_all()]
}

impl Proxy {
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
