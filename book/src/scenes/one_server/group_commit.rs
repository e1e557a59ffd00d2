//! One server that saves its data only ten times a second.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerValues};

const TICK: Span = Span::from_ms(100);

type Cx<'a> = Context<'a, Server>;

#[derive(Clone, Debug)]
pub struct Server {
    data: KeyValue,
    /// Replies that have not been sent yet.
    replies: Vec<(RequestId, KVSResponse)>,
}

enum Event {
    Request(RequestId, KVSOperation),
    Tick,
}

impl Server {
    fn handle(&mut self, event: Event, cx: &mut Cx<'_>) {
        match event {
            Event::Request(id, op) => self.replies.push((id, self.data.apply_command(&op))),
            Event::Tick => {
                cx.save(&self.data);
                for (id, response) in self.replies.drain(..) {
                    cx.durably().reply(id, response);
                }
            }
        }
    }
}

impl Process for Server {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer((), TICK);
        Self { data: cx.load().unwrap_or_default(), replies: Vec::new() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let saved: Option<KeyValue> = cx.load();
        self.handle(Event::Request(id, op), cx);
        assert!(saved == cx.load(), "the server may save only at a tick");
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        self.handle(Event::Tick, cx);
        assert!(self.replies.is_empty(), "a tick must empty the list of replies");
        cx.set_timer((), TICK);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::new("Tick", "time to save").idle()
    }
}

pub fn server() -> Servers<Server> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(1).claiming(linearizable).surviving(Survives::TransientFaults)
}
