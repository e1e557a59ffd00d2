//! Invariants of the table of last replies.
//!
//! - **client table**: a server never forgets a request that it has executed, within one incarnation.

use alloc::sync::Arc;

use kvs_process::store::invariant::{Checked, Invariant, PreviousStates, Step, violated};

use super::{LogProtocol, sessions};
use crate::storage::Sessions;

#[derive(Clone, Default)]
pub(in crate::stores) struct ClientTableInvariants {
    /// None if servers execute requests as they arrive.
    protocol: Option<Arc<dyn LogProtocol>>,
    /// The last replies of each server, with the view whose state it has.
    served: PreviousStates<(u32, Sessions)>,
}

impl ClientTableInvariants {
    pub(in crate::stores) fn new(protocol: Option<Arc<dyn LogProtocol>>) -> Self {
        Self { protocol, ..Self::default() }
    }
}

impl Invariant for ClientTableInvariants {
    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let table = match &self.protocol {
            Some(protocol) => protocol.log(server).map(|log| (protocol.view(server), &log.machine().served)),
            None => sessions(server).map(|sessions| (0, sessions)),
        };
        let Some((view, sessions)) = table else { return Ok(()) };
        if self.served.get(step.node).is_some_and(|(known, served)| *known == view && served == sessions) {
            return Ok(());
        }
        // A backup may have applied operations that its next primary doesn't know. No client got an answer to these.
        let before = self.served.replace(step, (view, sessions.clone())).filter(|(known, _)| *known == view);
        let Some((_, before)) = before else { return Ok(()) };
        let mut served = before.iter().map(|served| served.id);
        match served.find(|id| sessions.last_sequence(id.client) < id.sequence) {
            None => Ok(()),
            Some(id) => violated("client table", format!("the last request of {} was forgotten", id.client.node)),
        }
    }
}
