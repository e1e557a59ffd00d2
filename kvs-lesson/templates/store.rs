//! Three copies of the data. This store has a bug: test it.

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerValues;

#[derive(Clone, Debug)]
pub struct Server {
    data: KeyValue,
}

impl Process for Server {
    type Message = KVSOperation;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self { data: cx.load().unwrap_or_default() }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let response = self.data.apply_command(&request.op);
        if request.op.is_write() {
            cx.save(&self.data);
            cx.broadcast(request.op);
        }
        cx.durably().reply(request.id, response);
    }

    fn on_message(&mut self, _: NodeId, op: KVSOperation, cx: &mut Context<'_, Self>) {
        self.data.apply_command(&op);
        cx.save(&self.data);
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

/// Claims to act like a single copy, unless a disk is wiped.
pub fn server() -> Servers<Server> {
    let claim = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(3).claiming(claim)
}
