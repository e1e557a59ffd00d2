//! S1 hands its data over to S2. The bug: S2 also applies a second copy of the handoff, so a deleted key comes back.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;

const OLD_OWNER: NodeId = NodeId(0);
const NEW_OWNER: NodeId = NodeId(1);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    Handoff(BTreeMap<Key, Value>, BTreeSet<RequestId>),
    Received,
}

#[derive(Clone, Debug, Default)]
pub struct Server {
    is_owner: bool,
    data: BTreeMap<Key, Value>,
    executed: BTreeSet<RequestId>,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut server = Self::default();
        if cx.me() == OLD_OWNER {
            server.is_owner = true;
            cx.set_timer((), Span::from_ms(2000));
        }
        server
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if self.executed.contains(&id) {
            return;
        }
        if !self.is_owner {
            let other = if cx.me() == OLD_OWNER { NEW_OWNER } else { OLD_OWNER };
            return cx.redirect(id, Some(other));
        }

        self.executed.insert(id);
        match op {
            KVSOperation::Get(key) => cx.reply(id, KVSResponse::found(self.data.get(&key).cloned())),
            KVSOperation::Put(key, value) => {
                self.data.insert(key, value);
                cx.reply(id, KVSResponse::PutOk);
            }
            KVSOperation::Delete(key) => {
                self.data.remove(&key);
                cx.reply(id, KVSResponse::DeleteOk);
            }
            _ => cx.refuse(id),
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.is_owner = false;
        cx.send(NEW_OWNER, Message::Handoff(self.data.clone(), self.executed.clone()));
        cx.set_timer((), Span::from_ms(300));
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        let Message::Handoff(data, executed) = message else {
            return cx.cancel_timer(());
        };
        for (key, value) in data {
            self.data.entry(key).or_insert(value);
        }
        self.executed.extend(executed);
        self.is_owner = true;
        cx.send(from, Message::Received);
    }
}

pub fn server() -> Servers<Server> {
    let claim = Claim::new(Guarantee::Linearizability, &[Fault::Wipe, Fault::Crash]);
    Servers::new(2).with_deletes().claiming(claim)
}
