//! Combines what the four roles of a server show.

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, Process};
use kvs_process::status::{ServerRole, ServerStatus, Wait};

use super::AllRoles;
use crate::consensus::{Agreement, AgreementProgress};

/// Returns the proposer's status, but with a combined log: the replica's chosen slots, followed by any later slots
/// that the acceptor has accepted.
pub(super) fn status(server: &AllRoles) -> ServerStatus<'_> {
    let mut status = server.proposer.status();
    if status.role == Some(ServerRole::Follower) {
        status.term = status.term.max(server.acceptor.promised().as_term());
    }

    let replica = server.replica.status();
    let log = replica
        .log
        .into_iter()
        .flatten()
        .chain(server.acceptor.entries_from(server.replica.chosen_end()));
    ServerStatus {
        log: Some(Box::new(log)),
        next_to_apply: replica.next_to_apply,
        ..status
    }
}

pub(super) fn waits(server: &AllRoles, me: NodeId) -> Vec<Wait> {
    let mut waits = server.proposer.phase_waits();
    waits.extend(server.replica.waits(me));
    if waits.is_empty() && server.proposer.leader().is_none() {
        waits.extend(server.proxy.leader_wait(me));
    }
    waits
}
