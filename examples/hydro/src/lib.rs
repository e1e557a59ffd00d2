//! Runs the [Hydro](https://hydro.run) program of the crate `store` in the simulator.
//!
//! [`Hydro`] wraps the program as a [`Process`]. It turns requests, messages and timers into items of the program's
//! input streams, and turns the program's outputs into replies and messages.

mod dataflow;

use std::fmt;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Color, Label, MessageKind, ServerValues};
use send_wrapper::SendWrapper;
use store::Entry;

use crate::dataflow::{Dataflow, Input, Output};

/// The time between two items of the program's stream `ticks`.
const TICK: Span = Span::from_ms(500);

const KINDS: &[MessageKind] = &[MessageKind::new(
    "Gossip",
    Color::Data,
    "the sender's newest write to a key",
)];

/// Returns a store of three servers that run the program.
pub fn store() -> Servers<Hydro> {
    // A server that crashes before it gossips loses a write that it has confirmed.
    let claim = Claim::new(Guarantee::Convergence, &[Fault::Crash, Fault::Wipe]);
    // A dataflow isn't `Clone`, so the simulator copies a server by repeating its steps.
    Servers::minimal(3).routing(RoundRobin).claiming(claim)
}

/// One server. It saves nothing: after a crash, it gets the data of the others by gossip.
pub struct Hydro {
    /// A process must be `Send` and `Sync`, and a dataflow is neither. A search keeps each run on one thread, and the
    /// wrapper panics if another thread uses or drops the dataflow.
    dataflow: SendWrapper<Dataflow>,
    /// Maps the program's ID of each unanswered request to the simulator's ID.
    pending: BTreeMap<u64, RequestId>,
    next_id: u64,
    /// The last item of the program's stream `contents`.
    data: BTreeMap<Key, Value>,
}

impl Process for Hydro {
    type Message = Entry;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), TICK);
        let dataflow = SendWrapper::new(Dataflow::new(cx.me(), cx.servers()));
        Self {
            dataflow,
            pending: BTreeMap::new(),
            next_id: 0,
            data: BTreeMap::new(),
        }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let (key, value) = match request.op {
            KVSOperation::Get(key) => (key.to_string(), None),
            KVSOperation::Put(key, value) => (key.to_string(), Some(value.to_string())),
            _ => return cx.refuse(request.id),
        };

        let id = self.next_id;
        self.next_id += 1;
        self.pending.insert(id, request.id);
        self.step(
            Input::Request(store::Request {
                id,
                time: cx.wall_clock().as_us(),
                key,
                value,
            }),
            cx,
        );
    }

    fn on_message(&mut self, from: NodeId, entry: Entry, cx: &mut Context<'_, Self>) {
        self.step(Input::Gossip(from, entry), cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        cx.set_timer((), TICK);
        self.step(Input::Tick, cx);
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe((key, (_, value)): &Entry) -> Label<'_> {
        let label = Label::new("Gossip", format!("{key} = {value}"));
        label
            .among(KINDS)
            .carrying(&Key::abridged(key), &Value::abridged(value))
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::action("Tick", "sends its data to the other servers")
    }
}

impl Hydro {
    /// Feeds one input to the program, and acts on its outputs.
    ///
    /// All keys and values came from clients and are within the length limit, so `abridged` never shortens them.
    fn step(&mut self, input: Input, cx: &mut Context<'_, Self>) {
        for output in self.dataflow.run(input) {
            match output {
                Output::Reply(request, value) => {
                    let Some(id) = self.pending.remove(&request.id) else {
                        continue;
                    };
                    match request.value {
                        Some(_) => cx.reply(id, KVSResponse::PutOk),
                        None => cx.reply(id, KVSResponse::found(value.as_deref().map(Value::abridged))),
                    }
                }
                Output::Gossip(to, entry) => cx.send(to, entry),
                Output::Contents(data) => {
                    self.data = data
                        .iter()
                        .map(|(key, value)| (Key::abridged(key), Value::abridged(value)))
                        .collect();
                }
            }
        }
    }
}

/// Prints only the data, for failure reports and the playground's inspector.
impl fmt::Debug for Hydro {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hydro").field("data", &self.data).finish()
    }
}
