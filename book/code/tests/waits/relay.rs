//! A store that never replies, and states each kind of wait.

use kvs_zoo::prelude::*;
use kvs_zoo::status::Wait;

#[derive(Clone, Debug, Default)]
pub(crate) struct Relay {
    request: Option<RequestId>,
    heard: Vec<NodeId>,
}

impl Process for Relay {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.request = Some(request.id);
        cx.explain("asks the others");
        cx.broadcast(());
    }

    fn on_message(&mut self, from: NodeId, (): (), cx: &mut Context<'_, Self>) {
        if self.request.is_some() {
            self.heard.push(from);
        } else {
            cx.send(from, ());
        }
    }

    fn waits(&self, me: NodeId, servers: &[NodeId], _options: &Self::Options) -> Vec<Wait> {
        vec![
            Wait::all("reply", servers).answered_by([me, me]).answered_by(self.heard.iter().copied()),
            Wait::quorum(format!("elect {me}"), 2, &servers[1..]).called("voter").answered_by([me]).blocking_all(),
            Wait::needing("write", "the lock", &[]).blocking(self.request).because("Writers take turns."),
        ]
    }
}

pub(crate) fn server() -> Servers<Relay> {
    Servers::new(3).claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]))
}
