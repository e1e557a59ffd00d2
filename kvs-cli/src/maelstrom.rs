//! Runs a store under [Maelstrom](https://github.com/jepsen-io/maelstrom), which tests distributed systems with its own
//! clients, network and faults. Its protocol is one JSON object per line, on standard input and output.
//!
//! Each process runs its share of the store's servers, and one client node for each Maelstrom client. Messages between
//! processes travel through Maelstrom's network, so that it can drop and delay them. The field `kvs` of such a message
//! holds the encoded content, and `type` holds the name that the playground shows for it.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write, stdin, stdout};
use std::path::Path;
use std::str::FromStr;
use std::sync::mpsc::{Sender, SyncSender, channel};
use std::sync::{Arc, PoisonError, RwLock};
use std::thread;

use kvs_process::data::to_bytes;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, Outcome, Value as StoreValue};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use serde_json::{Value, json};

use crate::client::{BlockingClient, HistoryHook, new_client};
use crate::data_folder::{DataFolder, error_at};
use crate::host::{Inbox, InboxMessage, NodeHost, Transport};
use crate::{Error, Result, assign_servers, error, log, text};

/// The kind of test that Maelstrom runs. The user has to specify it, because Maelstrom's messages don't say which one
/// it is, and `read` means something different in each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MaelstromWorkload {
    /// A map of registers: `read`, `write` and `cas`. Must be linearizable.
    LinKv,
    /// Messages that must eventually reach every node: `broadcast` and `read`.
    Broadcast,
    /// A set that only grows: `add` and `read`.
    GSet,
    /// A counter: `add` and `read`.
    PnCounter,
}

impl FromStr for MaelstromWorkload {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self> {
        match name {
            "lin-kv" => Ok(Self::LinKv),
            "broadcast" => Ok(Self::Broadcast),
            "g-set" => Ok(Self::GSet),
            "pn-counter" => Ok(Self::PnCounter),
            _ => Err(error("expected lin-kv, broadcast, g-set or pn-counter")),
        }
    }
}

/// The error codes that Maelstrom defines, as far as we use them.
#[derive(Clone, Copy)]
enum ErrorCode {
    Timeout = 0,
    NotSupported = 10,
    Unavailable = 11,
    Malformed = 12,
    NoSuchKey = 20,
    PreconditionFailed = 22,
}

/// The reply to a request that has failed.
struct ErrorReply {
    code: ErrorCode,
    text: String,
}

impl ErrorReply {
    fn new(code: ErrorCode, text: impl Into<String>) -> Self {
        Self {
            code,
            text: text.into(),
        }
    }

    fn into_body(self) -> Value {
        json!({ "type": "error", "code": self.code as u32, "text": self.text })
    }
}

impl From<KVStoreError> for ErrorReply {
    fn from(why: KVStoreError) -> Self {
        let code = match why {
            KVStoreError::KeyNotFound => ErrorCode::NoSuchKey,
            KVStoreError::ValueMismatch => ErrorCode::PreconditionFailed,
            KVStoreError::Unsupported => ErrorCode::NotSupported,
            _ => ErrorCode::Unavailable,
        };
        Self::new(code, why.to_string())
    }
}

/// Runs the servers that are assigned to this process, until standard input ends. They keep their files in the folder
/// `data`. If that is `None`, they lose everything in a crash.
pub(crate) fn run(config: &ClusterConfig, workload: MaelstromWorkload, data: Option<&Path>) -> Result<()> {
    let input = text::decode(stdin());
    let mut lines = BufReader::new(input).lines();

    let first_line = lines
        .next()
        .ok_or_else(|| error("the input ended before the message `init`"))?;
    let init = parse_message(first_line)?;
    let router = Arc::new(MaelstromRouter::new(config, &init)?);
    start_servers(config, data, &router)?;
    router.reply(&init, json!({ "type": "init_ok" }));

    let mut clients: BTreeMap<String, Sender<Value>> = BTreeMap::new();
    for line in lines {
        let message = parse_message(line)?;
        // Only messages between our own nodes have this field. All others are requests from Maelstrom's clients.
        if message["body"]["kvs"].is_string() {
            router.receive(&message)?;
            continue;
        }
        let name = message["src"].as_str().unwrap_or_default().to_owned();
        let client = clients
            .entry(name)
            .or_insert_with(|| start_client(config, workload, &router));
        // Sending can't fail, because the client's thread runs as long as this process.
        let _ = client.send(message);
    }
    Ok(())
}

fn parse_message(line: io::Result<String>) -> Result<Value> {
    let line = line.map_err(|why| input_error(&why))?;
    serde_json::from_str(&line).map_err(|why| error(format!("{line:?} is not valid JSON: {why}")))
}

fn input_error(why: &io::Error) -> Error {
    error(format!("standard input: {why}"))
}

/// Starts a thread for each server of this process. A storage fault in any of them ends the process.
fn start_servers(config: &ClusterConfig, data: Option<&Path>, router: &Arc<MaelstromRouter>) -> Result<()> {
    let servers = &router.servers[router.me];
    // Create all inboxes first, because a booting node may send messages.
    let mut inboxes = Vec::new();
    for &id in servers {
        let Inbox { sender, receiver } = Inbox::default();
        router.add(id, sender);
        inboxes.push(receiver);
    }

    let hosts = match data {
        Some(data) => boot_from_files(config, data, router)?,
        None => {
            let nodes = config.build();
            let new_host = |id: &NodeId| NodeHost::new(*id, nodes[id.index()].clone(), router.clone());
            servers.iter().map(new_host).collect()
        }
    };
    for (host, receiver) in hosts.into_iter().zip(inboxes) {
        thread::spawn(move || {
            if let Err(why) = host.run(&receiver) {
                log(why);
                std::process::exit(1);
            }
        });
    }
    Ok(())
}

/// Boots the servers of this process from their files.
fn boot_from_files(config: &ClusterConfig, data: &Path, router: &Arc<MaelstromRouter>) -> Result<Vec<NodeHost>> {
    let servers = &router.servers[router.me];
    // Maelstrom runs the same command for each process, on one machine, so they all share this folder.
    let folder = DataFolder::new(data, config)?;
    let members = folder.bootstrap_locally()?;
    let nodes = config.build();

    let mut hosts = Vec::new();
    for (&id, files) in servers.iter().zip(folder.open_nodes(servers, &members)?) {
        let mut host = NodeHost::with_files(id, nodes[id.index()].clone(), files, config, router.clone());
        host.boot().map_err(|why| error_at(&folder.node_path(id), why))?;
        folder.record_boot(id, &members)?;
        hosts.push(host);
    }
    Ok(hosts)
}

/// Starts a client node for a Maelstrom client. Requests sent to the returned channel are handled one at a time.
fn start_client(config: &ClusterConfig, workload: MaelstromWorkload, router: &Arc<MaelstromRouter>) -> Sender<Value> {
    // Prefer a server in this process, because a partition can't cut the client off from it.
    let (id, node) = new_client(config, u32::try_from(router.me).unwrap_or(0));
    let id = router.local_client_id(id);
    let inbox = Inbox::default();
    router.add(id, inbox.sender.clone());
    let ignore_history: HistoryHook = Arc::new(|_, _| {});
    let client = BlockingClient::start(id, node, inbox, router.clone(), ignore_history);

    let (sender, requests) = channel();
    let router = router.clone();
    thread::spawn(move || {
        for request in requests {
            let body = serve(workload, &client, &request).unwrap_or_else(ErrorReply::into_body);
            router.reply(&request, body);
        }
    });
    sender
}

/// Handles a request of one of Maelstrom's clients. Returns the body of the reply.
fn serve(workload: MaelstromWorkload, client: &BlockingClient, message: &Value) -> Result<Value, ErrorReply> {
    let body = &message["body"];
    let request = body["type"].as_str().unwrap_or_default();
    let field = |name: &str| {
        let missing = || ErrorReply::new(ErrorCode::Malformed, format!("{request} needs the field `{name}`"));
        body.get(name).ok_or_else(missing)
    };
    let write = |op| match call(client, op)?.refusal() {
        None => Ok(json!({ "type": format!("{request}_ok") })),
        Some(why) => Err(ErrorReply::from(why)),
    };

    match (workload, request) {
        (MaelstromWorkload::LinKv, "read") => {
            let value = read_register(client, field("key")?)?;
            Ok(json!({ "type": "read_ok", "value": value }))
        }
        (MaelstromWorkload::LinKv, "write") => write(put(field("key")?, field("value")?)?),
        (MaelstromWorkload::LinKv, "cas") => write(KVSOperation::Cas(
            to_key(field("key")?)?,
            to_value(field("from")?)?,
            to_value(field("to")?)?,
        )),

        // Each message or element is stored as a key, so adding it twice changes nothing.
        (MaelstromWorkload::Broadcast, "broadcast") => write(put(field("message")?, &Value::Null)?),
        (MaelstromWorkload::Broadcast, "read") => Ok(json!({ "type": "read_ok", "messages": read_keys(client)? })),
        (MaelstromWorkload::Broadcast, "topology") => Ok(json!({ "type": "topology_ok" })),
        (MaelstromWorkload::GSet, "add") => write(put(field("element")?, &Value::Null)?),
        (MaelstromWorkload::GSet, "read") => Ok(json!({ "type": "read_ok", "value": read_keys(client)? })),

        // Each addition gets a unique key, and the counter is the sum of all values.
        (MaelstromWorkload::PnCounter, "add") => {
            let delta = to_delta(field("delta")?)?;
            write(put(&json!([message["src"], field("msg_id")?]), &json!(delta))?)
        }
        (MaelstromWorkload::PnCounter, "read") => Ok(json!({ "type": "read_ok", "value": read_sum(client)? })),

        _ => Err(ErrorReply::new(
            ErrorCode::NotSupported,
            format!("this workload has no request {request:?}"),
        )),
    }
}

fn read_register(client: &BlockingClient, key: &Value) -> Result<Value, ErrorReply> {
    let response = call(client, KVSOperation::Get(to_key(key)?))?;
    if let Some(why) = response.refusal() {
        return Err(why.into());
    }
    match response.values() {
        Some([value]) => to_json(value.as_str()),
        Some([]) => Err(ErrorReply::new(ErrorCode::NoSuchKey, "there is no such key")),
        _ => Err(ErrorReply::new(
            ErrorCode::NotSupported,
            "the key has several values, and this workload expects one",
        )),
    }
}

fn read_keys(client: &BlockingClient) -> Result<Vec<Value>, ErrorReply> {
    read_all(client)?
        .iter()
        .map(|entry| to_json(entry.key.as_str()))
        .collect()
}

fn read_sum(client: &BlockingClient) -> Result<i64, ErrorReply> {
    let mut sum: i64 = 0;
    for value in read_all(client)?.iter().flat_map(|entry| &entry.values) {
        let delta = to_delta(&to_json(value.as_str())?)?;
        let too_large = || ErrorReply::new(ErrorCode::NotSupported, "the counter doesn't fit in 64 bits");
        sum = sum.checked_add(delta).ok_or_else(too_large)?;
    }
    Ok(sum)
}

fn read_all(client: &BlockingClient) -> Result<Arc<[KeyEntry]>, ErrorReply> {
    match call(client, KVSOperation::GetAll)? {
        KVSResponse::All { items, .. } => Ok(items),
        other => Err(ErrorReply::new(
            ErrorCode::NotSupported,
            format!("unexpected reply from the store: {other}"),
        )),
    }
}

fn call(client: &BlockingClient, op: KVSOperation) -> Result<KVSResponse, ErrorReply> {
    match client.call(op) {
        Outcome::Ok(response) => Ok(response),
        Outcome::Unavailable => Err(ErrorReply::new(ErrorCode::Unavailable, "no server replied")),
        Outcome::Maybe | Outcome::MaybeClosed => Err(ErrorReply::new(
            ErrorCode::Timeout,
            "no server replied; the request may still take effect",
        )),
    }
}

fn put(key: &Value, value: &Value) -> Result<KVSOperation, ErrorReply> {
    Ok(KVSOperation::Put(to_key(key)?, to_value(value)?))
}

fn to_key(json: &Value) -> Result<Key, ErrorReply> {
    Key::new(&json.to_string()).map_err(|why| ErrorReply::new(ErrorCode::Malformed, why.to_string()))
}

fn to_value(json: &Value) -> Result<StoreValue, ErrorReply> {
    StoreValue::new(&json.to_string()).map_err(|why| ErrorReply::new(ErrorCode::Malformed, why.to_string()))
}

fn to_delta(json: &Value) -> Result<i64, ErrorReply> {
    let malformed = || ErrorReply::new(ErrorCode::Malformed, format!("a delta is a whole number, not {json}"));
    json.as_i64().ok_or_else(malformed)
}

/// The inverse of [`to_key`] and [`to_value`]. Fails if another client has stored the text.
fn to_json(text: &str) -> Result<Value, ErrorReply> {
    serde_json::from_str(text).map_err(|_| {
        ErrorReply::new(
            ErrorCode::NotSupported,
            format!("the store has {text:?}, which is not JSON"),
        )
    })
}

/// Delivers messages directly within this process, and over Maelstrom's network to other processes.
struct MaelstromRouter {
    /// The names that Maelstrom has given to the processes, such as `n1`.
    processes: Vec<String>,
    /// The servers of each process, in the order of `processes`.
    servers: Vec<Vec<NodeId>>,
    server_count: u32,
    /// The index of this process in `processes`.
    me: usize,
    local_inboxes: RwLock<BTreeMap<NodeId, SyncSender<InboxMessage>>>,
}

impl MaelstromRouter {
    /// Creates a router for the processes that Maelstrom's `init` message lists.
    fn new(config: &ClusterConfig, init: &Value) -> Result<Self> {
        let body = &init["body"];
        let processes: Vec<String> = body["node_ids"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(str::to_owned)
            .collect();
        let me = processes
            .iter()
            .position(|process| body["node_id"] == **process)
            .ok_or_else(|| error(format!("the first message is not a valid `init`: {init}")))?;

        let mut servers = assign_servers(config, processes.len());
        servers.resize(processes.len(), Vec::new());
        Ok(Self {
            processes,
            servers,
            server_count: config.servers,
            me,
            local_inboxes: RwLock::default(),
        })
    }

    fn add(&self, node: NodeId, inbox: SyncSender<InboxMessage>) {
        self.local_inboxes
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(node, inbox);
    }

    /// Adjusts a client's random ID so that `id % process_count` is the index of this process. Any server can then tell
    /// from the ID which process to reply to. The ID only ever gets smaller, so it can't overflow.
    fn local_client_id(&self, client: NodeId) -> NodeId {
        let count = self.processes.len();
        let lower_multiple = (client.index() / count - 1) * count;
        let id = lower_multiple + self.me;
        NodeId(u32::try_from(id).unwrap_or(client.0))
    }

    /// Returns the index of the process that runs a node.
    fn process(&self, node: NodeId) -> Option<usize> {
        if node.0 < self.server_count {
            return self.servers.iter().position(|servers| servers.contains(&node));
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
        if let Some(inbox) = self
            .local_inboxes
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&to)
        {
            // The message is dropped if the node can't keep up.
            let _ = inbox.try_send(InboxMessage { from, message });
        }
    }

    fn reply(&self, request: &Value, mut body: Value) {
        body["in_reply_to"] = request["body"]["msg_id"].clone();
        self.print(&request["src"], &body);
    }

    fn print(&self, to: &Value, body: &Value) {
        let line = json!({ "src": self.processes[self.me], "dest": to, "body": body });
        // If the write fails, Maelstrom is gone. Our input then ends too, which stops the process.
        let _ = writeln!(stdout().lock(), "{line}");
    }
}

impl Transport for MaelstromRouter {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        match self.process(to) {
            Some(process) if process == self.me => self.deliver(from, to, message),
            Some(process) => {
                let kind = message.kind();
                // Plain JSON won't do, because messages may contain maps whose keys aren't strings.
                let envelope = hex::encode(to_bytes(&(from, to, message)));
                self.print(
                    &json!(self.processes[process]),
                    &json!({ "type": kind, "kvs": envelope }),
                );
            }
            None => {}
        }
    }
}

/// Decodes a sender, a receiver and a message from hexadecimal digits.
fn decode(digits: &str) -> Option<(NodeId, NodeId, Message)> {
    postcard::from_bytes(&hex::decode(digits).ok()?).ok()
}
