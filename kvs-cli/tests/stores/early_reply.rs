//! A server that replies before its data is on disk. That breaks its second claim, which no crash voids.

use kvs_zoo::prelude::*;

#[derive(Clone, Debug)]
pub struct Server {
    data: KeyValue,
}

impl Process for Server {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let data = cx.load().unwrap_or_default();
        Self { data }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let response = self.data.apply_command(&request.op);
        cx.save(&self.data);
        cx.reply(request.id, response);
    }

    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<'_, Self>) {}
}

pub fn server() -> Servers<Server> {
    Servers::new(1)
        .claiming(Claim::new(Guarantee::Linearizability, &[Fault::Crash, Fault::Wipe]))
        .claiming(Claim::new(Guarantee::MonotonicReads, &[Fault::Wipe]))
}
