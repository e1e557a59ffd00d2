//! Speaks the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom), a program that tests distributed systems
//! with its own clients, network and faults: one JSON object a line, on standard input and output.
//!
//! Each process runs its share of the store's servers, and one client node for each client of Maelstrom. Messages
//! between our nodes travel through Maelstrom's network, so that it can lose and delay them. Their `type` is the one
//! that the page shows.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write, stdin, stdout};
use std::path::Path;
use std::str::FromStr;
use std::sync::mpsc::{Sender, SyncSender, channel, sync_channel};
use std::sync::{Arc, PoisonError, RwLock};
use std::thread;

use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, Outcome, Value as StoreValue};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use serde_json::{Value, json};

use crate::client::{Client, new_client};
use crate::host::{Envelope, Host, Transport};
use crate::{Result, assign, error, log, text};

const QUEUE: usize = 4_096;

/// The workload of Maelstrom's clients. The user must name it, because the protocol doesn't, and `read` has another
/// meaning in each workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Workload {
    /// A map of registers: `read`, `write` and `cas`. Must be linearizable.
    LinKv,
    /// Messages that all nodes must get in the end: `broadcast` and `read`.
    Broadcast,
    /// A set that only grows: `add` and `read`.
    GSet,
    /// A counter: `add` and `read`.
    PnCounter,
}

impl FromStr for Workload {
    type Err = String;

    fn from_str(name: &str) -> std::result::Result<Self, String> {
        match name {
            "lin-kv" => Ok(Self::LinKv),
            "broadcast" => Ok(Self::Broadcast),
            "g-set" => Ok(Self::GSet),
            "pn-counter" => Ok(Self::PnCounter),
            _ => Err("expected lin-kv, broadcast, g-set or pn-counter".into()),
        }
    }
}

/// A refusal with one of Maelstrom's error codes.
type Refusal = (u32, String);

const TIMEOUT: u32 = 0;
const NOT_SUPPORTED: u32 = 10;
const UNAVAILABLE: u32 = 11;
const MALFORMED: u32 = 12;
const NO_SUCH_KEY: u32 = 20;
const NO_MATCH: u32 = 22;

/// Runs this process's share of a store, until the input ends. `data`: where its nodes keep their files; without it,
/// they forget all in a crash.
pub(crate) fn run(config: &ClusterConfig, workload: Workload, data: Option<&Path>) -> Result<()> {
    let unreadable = |why| error(format!("standard input: {why}"));
    let mut lines = BufReader::new(text::decode(stdin()).map_err(unreadable)?).lines();
    let mut next = || {
        let line = lines.next()?.map_err(unreadable);
        let parse = |line: String| {
            serde_json::from_str::<Value>(&line).map_err(|why| error(format!("{line:?} is not valid JSON: {why}")))
        };
        Some(line.and_then(parse))
    };
    let first: Value = next().ok_or_else(|| error("the input ended before the message `init`"))??;
    let (router, me) = Router::new(config, &first)?;
    let router = Arc::new(router);
    let names = Names::new(config);
    let built = config.build();
    for node in &router.nodes[me] {
        let (sender, inbox) = sync_channel(QUEUE);
        router.add(*node, sender);
        let (node, program, post) = (*node, built[node.index()].clone(), router.clone());
        let host = match data {
            Some(data) => Host::with_files(node, program, &data.join(names.name(node)), config, post),
            None => Ok(Host::new(node, program, post)),
        };
        let host = host.map_err(|why| error(why.to_string()))?;
        thread::spawn(move || {
            if let Err(why) = host.run(&inbox) {
                log(why);
                std::process::exit(1);
            }
        });
    }
    router.reply(&first, json!({ "type": "init_ok" }));

    let mut clients: BTreeMap<String, Sender<Value>> = BTreeMap::new();
    while let Some(message) = next() {
        let message = message?;
        if message["body"]["kvs"].is_string() {
            router.receive(&message)?;
            continue;
        }
        let name = message["src"].as_str().unwrap_or_default().to_owned();
        let client = clients.entry(name).or_insert_with(|| start_client(config, workload, me, &router));
        // The client runs as long as this process.
        let _ = client.send(message);
    }
    Ok(())
}

/// Starts a client node for a client of Maelstrom. It handles one message after the other.
fn start_client(config: &ClusterConfig, workload: Workload, me: usize, router: &Arc<Router>) -> Sender<Value> {
    let (sender, messages) = channel::<Value>();
    let router = router.clone();
    // If possible with a server of this process, which a partition can't cut off.
    let (id, node) = new_client(config, u32::try_from(me).unwrap_or(0));
    let id = router.own(id);
    let (calls, inbox) = sync_channel(QUEUE);
    router.add(id, calls.clone());
    let client = Client::start((id, node), (calls, inbox), router.clone(), Arc::new(|_, _| {}));
    thread::spawn(move || {
        for message in messages {
            let body = serve(workload, &client, &message)
                .unwrap_or_else(|(code, text)| json!({ "type": "error", "code": code, "text": text }));
            router.reply(&message, body);
        }
    });
    sender
}

/// Handles a request of one of Maelstrom's clients. Returns the body of the reply.
fn serve(workload: Workload, client: &Client, message: &Value) -> std::result::Result<Value, Refusal> {
    let body = &message["body"];
    let request = body["type"].as_str().unwrap_or_default();
    let done = |outcome: &KVSResponse| match outcome.refusal() {
        None => Ok(json!({ "type": format!("{request}_ok") })),
        Some(why) => Err((code(why), why.to_string())),
    };
    match (workload, request) {
        (Workload::Broadcast, "topology") => Ok(json!({ "type": "topology_ok" })),
        (Workload::LinKv, "read") => {
            let response = call(client, KVSOperation::Get(key(&body["key"])?))?;
            match (response.refusal(), response.values()) {
                (Some(why), _) => Err((code(why), why.to_string())),
                (None, Some([value])) => Ok(json!({ "type": "read_ok", "value": parse(value.as_str()) })),
                (None, Some([])) => Err((NO_SUCH_KEY, "there is no such key".into())),
                _ => Err((NOT_SUPPORTED, "the key has several values, and this workload expects one".into())),
            }
        }
        (Workload::LinKv, "write") => {
            done(&call(client, KVSOperation::Put(key(&body["key"])?, value(&body["value"])?))?)
        }
        (Workload::LinKv, "cas") => {
            let op = KVSOperation::Cas(key(&body["key"])?, value(&body["from"])?, value(&body["to"])?);
            done(&call(client, op)?)
        }
        // A key for each element: adding it twice changes nothing.
        (Workload::Broadcast, "broadcast") => done(&put(client, &body["message"], &Value::Null)?),
        (Workload::GSet, "add") => done(&put(client, &body["element"], &Value::Null)?),
        // A key for each addition.
        (Workload::PnCounter, "add") => done(&put(client, &json!([message["src"], body["msg_id"]]), &body["delta"])?),
        (Workload::Broadcast, "read") => {
            let messages: Vec<Value> = all(client)?.iter().map(|kept| parse(kept.key.as_str())).collect();
            Ok(json!({ "type": "read_ok", "messages": messages }))
        }
        (Workload::GSet, "read") => {
            let elements: Vec<Value> = all(client)?.iter().map(|kept| parse(kept.key.as_str())).collect();
            Ok(json!({ "type": "read_ok", "value": elements }))
        }
        (Workload::PnCounter, "read") => {
            let deltas = all(client)?;
            let deltas = deltas.iter().flat_map(|kept| &kept.values).filter_map(|value| parse(value.as_str()).as_i64());
            Ok(json!({ "type": "read_ok", "value": deltas.sum::<i64>() }))
        }
        _ => Err((NOT_SUPPORTED, format!("this workload has no request {request:?}"))),
    }
}

fn code(why: KVStoreError) -> u32 {
    match why {
        KVStoreError::KeyNotFound => NO_SUCH_KEY,
        KVStoreError::ValueMismatch => NO_MATCH,
        KVStoreError::Unsupported => NOT_SUPPORTED,
        _ => UNAVAILABLE,
    }
}

fn call(client: &Client, op: KVSOperation) -> std::result::Result<KVSResponse, Refusal> {
    match client.call(op) {
        Outcome::Ok(response) => Ok(response),
        Outcome::Unavailable => Err((UNAVAILABLE, "no server replied".into())),
        Outcome::Maybe | Outcome::MaybeClosed => {
            Err((TIMEOUT, "no server replied; the request may still take effect".into()))
        }
    }
}

fn put(client: &Client, name: &Value, content: &Value) -> std::result::Result<KVSResponse, Refusal> {
    call(client, KVSOperation::Put(key(name)?, value(content)?))
}

fn all(client: &Client) -> std::result::Result<Arc<[KeyEntry]>, Refusal> {
    match call(client, KVSOperation::GetAll)? {
        KVSResponse::All { items, .. } => Ok(items),
        other => Err((NOT_SUPPORTED, format!("unexpected reply from the store: {other}"))),
    }
}

fn key(name: &Value) -> std::result::Result<Key, Refusal> {
    Key::new(&name.to_string()).map_err(|why| (MALFORMED, why.to_string()))
}

fn value(content: &Value) -> std::result::Result<StoreValue, Refusal> {
    StoreValue::new(&content.to_string()).map_err(|why| (MALFORMED, why.to_string()))
}

/// Reads what [`key`] and [`value`] have written.
fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or(Value::Null)
}

/// Carries messages between the nodes of this process, and over Maelstrom's network to those of others.
struct Router {
    /// The names of all processes, and their servers.
    processes: Vec<String>,
    nodes: Vec<Vec<NodeId>>,
    servers: u32,
    me: usize,
    here: RwLock<BTreeMap<NodeId, SyncSender<Envelope>>>,
}

impl Router {
    /// Reads the message `init`. Returns the router and this process's place among all.
    fn new(config: &ClusterConfig, init: &Value) -> Result<(Self, usize)> {
        let body = &init["body"];
        let processes = body["node_ids"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let processes: Vec<String> = processes.map(str::to_owned).collect();
        let me = processes.iter().position(|process| body["node_id"] == **process);
        let me = me.ok_or_else(|| error(format!("the first message is not a valid `init`: {init}")))?;
        let mut nodes = assign(config, processes.len());
        nodes.resize(processes.len(), Vec::new());
        Ok((Self { processes, nodes, servers: config.servers, me, here: RwLock::default() }, me))
    }

    fn add(&self, node: NodeId, inbox: SyncSender<Envelope>) {
        self.here.write().unwrap_or_else(PoisonError::into_inner).insert(node, inbox);
    }

    /// Changes a client's ID so that it names this process: any server can then reply to it.
    fn own(&self, client: NodeId) -> NodeId {
        let count = self.processes.len();
        let id = client.index() / count * count - count + self.me;
        NodeId(u32::try_from(id).unwrap_or(client.0))
    }

    fn process(&self, node: NodeId) -> Option<usize> {
        if node.0 < self.servers {
            return self.nodes.iter().position(|nodes| nodes.contains(&node));
        }
        Some(node.index() % self.processes.len())
    }

    fn receive(&self, message: &Value) -> Result<()> {
        let envelope = message["body"]["kvs"].as_str().and_then(decode);
        let (from, to, message) = envelope.ok_or_else(|| error(format!("can't decode this message: {message}")))?;
        self.deliver(from, to, message);
        Ok(())
    }

    fn deliver(&self, from: NodeId, to: NodeId, message: Message) {
        if let Some(inbox) = self.here.read().unwrap_or_else(PoisonError::into_inner).get(&to) {
            // Lost if the node can't keep up.
            let _ = inbox.try_send(Envelope { from, message });
        }
    }

    fn reply(&self, request: &Value, mut body: Value) {
        body["in_reply_to"] = request["body"]["msg_id"].clone();
        self.print(&request["src"], &body);
    }

    fn print(&self, to: &Value, body: &Value) {
        let line = json!({ "src": self.processes[self.me], "dest": to, "body": body });
        // Without a reader, the process ends soon: its input ends, too.
        let _ = writeln!(stdout().lock(), "{line}");
    }
}

impl Transport for Router {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        match self.process(to) {
            Some(process) if process == self.me => self.deliver(from, to, message),
            Some(process) => {
                let kind = message.kind();
                let envelope = encode(&(from, to, message));
                self.print(&json!(self.processes[process]), &json!({ "type": kind, "kvs": envelope }));
            }
            None => {}
        }
    }
}

/// Writes a message in hexadecimal digits. JSON itself has no maps with keys other than text.
fn encode(envelope: &(NodeId, NodeId, Message)) -> String {
    let bytes = postcard::to_allocvec(envelope).unwrap_or_default();
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn decode(digits: &str) -> Option<(NodeId, NodeId, Message)> {
    let pairs = digits.as_bytes().chunks(2);
    let bytes = pairs.map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok());
    postcard::from_bytes(&bytes.collect::<Option<Vec<u8>>>()?).ok()
}
