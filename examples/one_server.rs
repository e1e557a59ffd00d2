//! Chapter 1, "One server": a store that survives retries and crashes, and two that don't.

use std::collections::BTreeMap;

use kvs_zoo::prelude::*;

// ANCHOR: simple
/// A server that keeps a map in memory.
#[derive(Clone, Debug, Default)]
struct Simple(BTreeMap<Key, Value>);

impl Process for Simple {
    type Message = (); // There is no other server to talk to.
    type Timer = ();
    type Options = ();

    /// Runs at the first start, and after each crash.
    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let reply = match op {
            KVSOperation::Get(key) => KVSResponse::found(self.0.get(&key).cloned()),
            KVSOperation::Put(key, value) => {
                self.0.insert(key, value);
                KVSResponse::PutOk
            }
            _ => KVSResponse::UNSUPPORTED,
        };
        cx.reply(id, reply);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}
// ANCHOR_END: simple

// ANCHOR: careful
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Careful {
    /// The same map as before. `apply_command` executes a get or a put.
    data: KeyValue,
    /// For each client: its latest request, and the reply to it.
    latest: BTreeMap<NodeId, (RequestId, KVSResponse)>,
}

impl Careful {
    /// Executes a request, unless it is a duplicate. Returns the reply, if one is needed.
    fn execute_once(&mut self, id: RequestId, op: &KVSOperation) -> Option<KVSResponse> {
        match self.latest.get(&id.client.node) {
            Some((latest, reply)) if id == *latest => Some(reply.clone()),
            Some((latest, _)) if id < *latest => None, // The client no longer waits.
            _ => {
                let reply = self.data.apply_command(op);
                self.latest.insert(id.client.node, (id, reply.clone()));
                Some(reply)
            }
        }
    }
}
// ANCHOR_END: careful

impl Process for Careful {
    type Message = ();
    type Timer = ();
    type Options = ();

    // ANCHOR: durable
    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.load().unwrap_or_default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if let Some(reply) = self.execute_once(id, &op) {
            cx.save(self); // Starts to write the data and the request IDs, as one.
            cx.durably().reply(id, reply); // Leaves only when the disk has them.
        }
    }
    // ANCHOR_END: durable

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

/// The exercise: a server that spares its disk, and saves at most once in 100 ms. Mend it.
#[derive(Clone, Debug)]
struct Thrifty {
    state: Careful,
    is_save_planned: bool,
}

impl Process for Thrifty {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self { state: cx.load().unwrap_or_default(), is_save_planned: false }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if let Some(reply) = self.state.execute_once(id, &op) {
            cx.reply(id, reply);
        }
        if !self.is_save_planned {
            self.is_save_planned = true;
            cx.set_timer((), Duration::from_millis(100));
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        self.is_save_planned = false;
        cx.save(&self.state);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

/// Runs one server with clients that retry, and checks every reply.
fn try_out<P: Process<Options = ()>>(name: &str, has_crashes: bool) -> Result<(), Error> {
    let store = KVSServer::<KeyValue, _, _>::new(Servers::<P>::new(), Sticky).replicas(1);
    let runs = hunt(&store.option("retries", 3).option("retry-after", "300ms")).runs(200);
    let runs = if has_crashes { runs } else { runs.without(Fault::Crash) };
    match runs.check(Guarantee::Linearizability) {
        Ok(summary) => println!("{name}: {summary}"),
        Err(Error::Failed(failure)) => println!("{name}: {}", failure.reason()),
        Err(error) => return Err(error),
    }
    Ok(())
}

fn main() -> Result<(), Error> {
    try_out::<Simple>("Simple, no crashes", false)?;
    try_out::<Careful>("Careful", true)?;
    try_out::<Thrifty>("Thrifty", true)
}
