//! Invariants of the client table, in which a server keeps its last reply to each client so that it can recognize
//! retries.
//!
//! - **client table**: a server never forgets a request that it has executed, unless it crashes.

use alloc::sync::Arc;

use kvs_process::store::invariant::{Invariant, InvariantResult, ObservedStep, PreviousStates, violated};

use super::{LogProtocol, sessions};
use crate::storage::Sessions;

#[derive(Clone, Default)]
pub(in crate::stores) struct ClientTableInvariants {
    /// The protocol of the replicated log, or `None` if servers execute requests as they arrive.
    protocol: Option<Arc<dyn LogProtocol>>,
    /// Each server's [view number](LogProtocol::view) and client table after its previous step.
    previous: PreviousStates<(u32, Sessions)>,
}

impl ClientTableInvariants {
    pub(in crate::stores) fn new(protocol: Option<Arc<dyn LogProtocol>>) -> Self {
        Self {
            protocol,
            ..Self::default()
        }
    }
}

impl Invariant for ClientTableInvariants {
    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let table = match &self.protocol {
            Some(protocol) => protocol
                .log(server)
                .map(|log| (protocol.view(server), &log.machine().served)),
            None => sessions(server).map(|sessions| (0, sessions)),
        };
        let Some((view, sessions)) = table else { return Ok(()) };

        if self
            .previous
            .get(step.node)
            .is_some_and(|(old_view, old)| *old_view == view && old == sessions)
        {
            return Ok(());
        }
        let Some((old_view, old_sessions)) = self.previous.replace(step, (view, sessions.clone())) else {
            return Ok(());
        };
        // In a view change, a backup forgets the requests that the new primary never received. That is safe, because
        // none of them was acknowledged to a client.
        if old_view != view {
            return Ok(());
        }

        let mut executed = old_sessions.iter().map(|response| response.id);
        match executed.find(|id| sessions.last_sequence(id.client) < id.sequence) {
            None => Ok(()),
            Some(id) => violated(
                "client table",
                format!("the last request of {} was forgotten", id.client.node),
            ),
        }
    }
}
