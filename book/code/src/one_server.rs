//! Chapter 1, "One server": a store that survives retries and crashes, and one that doesn't.

use std::collections::BTreeMap;

use kvs_zoo::prelude::*;

// ANCHOR: simple
/// A server that keeps a map in memory.
#[derive(Clone, Debug, Default)]
pub struct Simple(BTreeMap<Key, Value>);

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

    /// Shows the map in the picture.
    fn values(&self) -> ServerValues<'_> {
        self.0.iter().collect()
    }
}
// ANCHOR_END: simple

// ANCHOR: careful
/// A server that executes each request only once.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Careful {
    /// The same map as before. `apply_command` executes a get or a put.
    data: KeyValue,
    /// For each client: its latest request, and the reply to it.
    latest: BTreeMap<NodeId, (RequestId, KVSResponse)>,
}

impl Careful {
    /// Executes a request, unless it is a duplicate. Returns the reply, if one is needed.
    pub fn execute_once(&mut self, id: RequestId, op: &KVSOperation) -> Option<KVSResponse> {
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

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

/// Composes one server with clients that retry.
pub fn with_retries<P: Process<Options = ()>>(server: Servers<P>) -> KVSServer<KeyValue, Servers<P>, Sticky> {
    KVSServer::new(server, Sticky).replicas(1).option("retries", 3).option("retry-after", "300ms")
}

/// Returns the stores of this chapter.
pub(crate) fn stores() -> Result<[Store; 2], Error> {
    let simple = StoreInfo {
        title: "Chapter 1: Simple",
        summary: "One server keeps a map in memory, and executes every copy of a request.",
        ..StoreInfo::named("simple")
    };
    let careful = StoreInfo {
        title: "Chapter 1: Careful",
        summary: "One server remembers the latest request of each client, and replies only when its disk has the data.",
        ..StoreInfo::named("careful")
    };
    let linearizable = Claim::new(Guarantee::Linearizability, &[]);
    Ok([
        with_retries(Servers::<Simple>::new()).into_store(simple)?,
        with_retries(Servers::<Careful>::new().claiming(linearizable)).into_store(careful)?,
    ])
}
