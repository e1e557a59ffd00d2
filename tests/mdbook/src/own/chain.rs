//! A chain of two servers. The head takes the writes, and the tail confirms them and answers the reads.

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerValues;

const HEAD: NodeId = NodeId(0);
const TAIL: NodeId = NodeId(1);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    version: u32,
    data: KeyValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    Copy { version: u32, data: KeyValue, id: RequestId },
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.load().unwrap_or_default()
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let owner = if request.op.is_write() { HEAD } else { TAIL };
        if cx.me() != owner {
            return cx.redirect(request.id, Some(owner));
        }
        let reply = self.data.apply_command(&request.op);
        if owner == TAIL {
            return cx.durably().reply(request.id, reply);
        }
        self.version += 1;
        cx.save(self);
        cx.durably().send(TAIL, Message::Copy { version: self.version, data: self.data.clone(), id: request.id });
    }

    fn on_message(&mut self, _: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        let Message::Copy { version, data, id } = message;
        if self.takes(version) {
            *self = Self { version, data };
            cx.save(self);
        }
        cx.durably().reply(id, KVSResponse::PutOk);
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

impl Server {
    /// Whether the tail takes the copy with this version.
    fn takes(&self, version: u32) -> bool {
        version > self.version
    }
}

/// Returns the store, which is linearizable unless a disk is wiped.
pub fn server() -> Servers<Server> {
    Servers::new(2).routing(Leader).claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]))
}
