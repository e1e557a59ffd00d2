//! Plays Maelstrom's side of its protocol, as [its documentation](https://github.com/jepsen-io/maelstrom/tree/main/doc)
//! describes it: starts the processes, carries their messages, loses some of them, and sends requests as its clients
//! do. `book/src/reference/node.md` has the command for Maelstrom itself.

mod convergence;
mod lin_kv;
mod malformed;

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use kvs_process::random::{Probability, Stream, StreamPurpose};
use serde_json::{Value, json};

use crate::KVS;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const NODES: [&str; 3] = ["n1", "n2", "n3"];
const NETWORK_SEED: u64 = 7;

/// The network of a test, with the processes that it connects.
struct Maelstrom {
    processes: Vec<Child>,
    inputs: Vec<Mutex<ChildStdin>>,
    clients: Mutex<BTreeMap<String, Sender<Value>>>,
    requests: AtomicU64,
    random: Mutex<Stream>,
    is_n1_isolated: AtomicBool,
}

impl Maelstrom {
    /// Starts three processes and initializes them.
    fn start(arguments: &[&str]) -> Result<Arc<Self>> {
        let mut processes = Vec::new();
        let mut inputs = Vec::new();
        let mut outputs = Vec::new();
        for _ in NODES {
            let mut command = Command::new(KVS);
            let mut process = command
                .arg("serve")
                .args(arguments)
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .spawn()?;
            inputs.push(Mutex::new(process.stdin.take().ok_or("no input")?));
            outputs.push(BufReader::new(process.stdout.take().ok_or("no output")?));
            processes.push(process);
        }
        let network = Arc::new(Self {
            processes,
            inputs,
            clients: Mutex::default(),
            requests: AtomicU64::new(0),
            random: Mutex::new(Stream::new(NETWORK_SEED, StreamPurpose::Network)),
            is_n1_isolated: AtomicBool::new(false),
        });

        for output in outputs {
            let network = Arc::downgrade(&network);
            thread::spawn(move || {
                for line in output.lines().map_while(std::result::Result::ok) {
                    let message: Value = serde_json::from_str(&line).expect("a process prints only JSON");
                    let Some(network) = network.upgrade() else { return };
                    network.carry(&message);
                }
            });
        }

        let starter = network.client("c0");
        for node in NODES {
            let body = json!({ "type": "init", "node_id": node, "node_ids": NODES });
            assert_eq!(starter.ask(node, body)?["type"], "init_ok");
        }
        Ok(network)
    }

    /// Delivers a message. Between processes it may be lost.
    fn carry(&self, message: &Value) {
        let from = text(&message["src"]);
        let to = text(&message["dest"]);
        if let Some(client) = lock(&self.clients).get(to) {
            // The client may have given up.
            let _ = client.send(message["body"].clone());
            return;
        }
        let is_between_nodes = from.starts_with('n');
        let is_cut = self.is_n1_isolated.load(Ordering::Relaxed) && (from == "n1" || to == "n1");
        if is_between_nodes && (is_cut || lock(&self.random).chance(Probability::from_percent(2))) {
            return;
        }
        let index = NODES.iter().position(|node| *node == to).expect(to);
        // The process may have ended with the test.
        let _ = writeln!(lock(&self.inputs[index]), "{message}");
    }

    fn client(self: &Arc<Self>, name: &str) -> Client {
        let (sender, replies) = channel();
        lock(&self.clients).insert(name.to_owned(), sender);
        Client {
            network: self.clone(),
            name: name.to_owned(),
            replies,
        }
    }
}

impl Drop for Maelstrom {
    fn drop(&mut self) {
        for process in &mut self.processes {
            // An error means that it has ended.
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

struct Client {
    network: Arc<Maelstrom>,
    name: String,
    replies: Receiver<Value>,
}

impl Client {
    /// Sends a request, and returns the body of the reply.
    fn ask(&self, node: &str, mut body: Value) -> Result<Value> {
        let id = self.network.requests.fetch_add(1, Ordering::Relaxed);
        body["msg_id"] = json!(id);
        self.network
            .carry(&json!({ "src": self.name, "dest": node, "body": body }));
        loop {
            let reply = self.replies.recv_timeout(Duration::from_secs(20))?;
            if reply["in_reply_to"] == id {
                return Ok(reply);
            }
        }
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
