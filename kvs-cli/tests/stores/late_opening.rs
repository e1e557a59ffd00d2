//! A store whose mistake is in a step that changes no state: S1 answers each `Ask` with no value. It takes writes only
//! after 100 ms, so that a failure can't be told without times.

use kvs_zoo::prelude::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    Ask(RequestId),
    Answer(RequestId, Option<Value>),
}

#[derive(Clone, Debug)]
pub struct Server {
    opens: Instant,
    written_at: Option<Instant>,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self { opens: cx.now() + Span::from_ms(100), written_at: None }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        match (op, cx.me()) {
            (KVSOperation::Put(..), NodeId(0)) if cx.now() >= self.opens => {
                self.written_at = Some(cx.now());
                cx.reply(id, KVSResponse::PutOk);
            }
            (KVSOperation::Put(..), NodeId(1)) => cx.redirect(id, Some(NodeId(0))),
            (KVSOperation::Get(_), NodeId(1)) => cx.send(NodeId(0), Message::Ask(id)),
            _ => cx.refuse(id),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Ask(id) => cx.send(from, Message::Answer(id, None)),
            Message::Answer(id, value) => cx.reply(id, KVSResponse::found(value)),
        }
    }
}

pub fn server() -> Servers<Server> {
    Servers::new(2).claiming(Claim::new(Guarantee::Linearizability, &[]))
}
