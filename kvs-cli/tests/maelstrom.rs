//! Plays Maelstrom's side of its protocol, as [its documentation](https://github.com/jepsen-io/maelstrom/tree/main/doc)
//! describes it: starts the processes, carries their messages, loses some of them, and sends requests as its clients
//! do. `book/src/reference/node.md` has the command for Maelstrom itself.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt::Write as _;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use kvs_check::foreign::{CheckOptions, KeySource, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use kvs_process::random::{Choose, Probability, Stream, StreamPurpose};
use serde_json::{Value, json};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

// Maelstrom's error codes.
const TIMEOUT: u64 = 0;
const TEMPORARILY_UNAVAILABLE: u64 = 11;
const KEY_DOES_NOT_EXIST: u64 = 20;
const PRECONDITION_FAILED: u64 = 22;

/// The network of a test, with the processes that it connects.
struct Maelstrom {
    processes: Vec<Child>,
    inputs: Vec<Mutex<ChildStdin>>,
    clients: Mutex<BTreeMap<String, Sender<Value>>>,
    requests: AtomicU64,
    luck: Mutex<Stream>,
    /// Whether the first process is cut off from the others.
    is_cut: AtomicBool,
}

impl Maelstrom {
    /// Starts three processes and initializes them.
    fn start(arguments: &[&str]) -> Result<Arc<Self>> {
        let mut processes = Vec::new();
        let mut inputs = Vec::new();
        let mut outputs = Vec::new();
        for _ in 0..3 {
            let mut command = Command::new(crate::KVS);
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
        let net = Arc::new(Self {
            processes,
            inputs,
            clients: Mutex::default(),
            requests: AtomicU64::new(0),
            luck: Mutex::new(Stream::new(7, StreamPurpose::Network)),
            is_cut: AtomicBool::new(false),
        });

        for output in outputs {
            let net = Arc::downgrade(&net);
            thread::spawn(move || {
                for line in output.lines().map_while(std::result::Result::ok) {
                    let message: Value = serde_json::from_str(&line).expect("a process prints only JSON");
                    let Some(net) = net.upgrade() else { return };
                    net.carry(&message);
                }
            });
        }

        let starter = net.client("c0");
        for place in 1..=3 {
            let node = format!("n{place}");
            let body = json!({ "type": "init", "node_id": node, "node_ids": ["n1", "n2", "n3"] });
            assert_eq!(starter.ask(&node, body)?["type"], "init_ok");
        }
        Ok(net)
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
        let is_between = from.starts_with('n');
        let is_cut = self.is_cut.load(Ordering::Relaxed) && (from == "n1" || to == "n1");
        if is_between && (is_cut || lock(&self.luck).chance(Probability::from_percent(2))) {
            return;
        }
        let place = to
            .strip_prefix('n')
            .and_then(|place| place.parse::<usize>().ok())
            .expect("messages go to n1, n2 or n3");
        // The process may have ended with the test.
        let _ = writeln!(lock(&self.inputs[place - 1]), "{message}");
    }

    fn client(self: &Arc<Self>, name: &str) -> Client {
        let (sender, replies) = channel();
        lock(&self.clients).insert(name.to_owned(), sender);
        Client {
            net: self.clone(),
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
    net: Arc<Maelstrom>,
    name: String,
    replies: Receiver<Value>,
}

impl Client {
    /// Sends a request, and returns the body of the reply.
    fn ask(&self, node: &str, mut body: Value) -> Result<Value> {
        let id = self.net.requests.fetch_add(1, Ordering::Relaxed);
        body["msg_id"] = json!(id);
        self.net.carry(&json!({ "src": self.name, "dest": node, "body": body }));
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

/// A history as Jepsen writes it.
#[derive(Default)]
struct History {
    text: String,
    processes: usize,
    counts: BTreeMap<(&'static str, &'static str), u32>,
}

impl History {
    fn add(&mut self, process: usize, kind: &'static str, f: &'static str, key: u32, value: &Value) {
        let value = value.to_string().replace(',', " ").replace("null", "nil");
        writeln!(
            self.text,
            "{{:process {process}, :type :{kind}, :f :{f}, :value [{key} {value}]}}"
        )
        .expect("memory");
        *self.counts.entry((f, kind)).or_default() += 1;
    }
}

/// Sends random reads, writes and compare-and-sets, as the workload `lin-kv` does.
fn load(client: &Client, number: usize, history: &Mutex<History>, until: Instant) -> Result<()> {
    let mut luck = Stream::new(number as u64, StreamPurpose::Workload);
    let mut process = number;
    for round in 0.. {
        // On a busy machine, it takes longer until enough of the rarest kind of request have succeeded.
        let has_enough = lock(history)
            .counts
            .get(&("cas", "ok"))
            .is_some_and(|count| *count > 20);
        if Instant::now() > until + Duration::from_secs(if has_enough { 0 } else { 60 }) {
            return Ok(());
        }

        // New keys replace old ones, so that checking stays quick.
        let key = round / 20 * 2 + luck.choose(2);
        let from = luck.choose(4);
        let to = luck.choose(4);
        let (f, value, body) = match luck.choose(3) {
            0 => ("read", Value::Null, json!({ "type": "read", "key": key })),
            1 => ("write", json!(to), json!({ "type": "write", "key": key, "value": to })),
            _ => (
                "cas",
                json!([from, to]),
                json!({ "type": "cas", "key": key, "from": from, "to": to }),
            ),
        };

        lock(history).add(process, "invoke", f, key, &value);
        let reply = client.ask(&format!("n{}", luck.choose(3) + 1), body)?;
        let mut history = lock(history);
        match (text(&reply["type"]), reply["code"].as_u64()) {
            ("read_ok", _) => history.add(process, "ok", f, key, &reply["value"]),
            ("write_ok" | "cas_ok", _) => history.add(process, "ok", f, key, &value),
            ("error", Some(KEY_DOES_NOT_EXIST)) if f == "read" => history.add(process, "ok", f, key, &Value::Null),
            ("error", Some(TIMEOUT)) => {
                history.add(process, "info", f, key, &value);
                // In Jepsen, a process ends with its first unknown outcome.
                process = history.processes;
                history.processes += 1;
            }
            ("error", Some(TEMPORARILY_UNAVAILABLE | KEY_DOES_NOT_EXIST | PRECONDITION_FAILED)) => {
                history.add(process, "fail", f, key, &value);
            }
            _ => return Err(format!("an unexpected reply: {reply}").into()),
        }
    }
    Ok(())
}

#[test]
fn lin_kv_is_linearizable_with_raft() -> Result<()> {
    const CLIENTS: usize = 6;
    let net = Maelstrom::start(&["raft", "--maelstrom", "lin-kv"])?;
    let history = Mutex::new(History {
        processes: CLIENTS,
        ..History::default()
    });

    let until = Instant::now() + Duration::from_secs(8);
    thread::scope(|scope| {
        let clients = (0..CLIENTS).map(|number| {
            let client = net.client(&format!("c{}", number + 1));
            let history = &history;
            scope.spawn(move || load(&client, number, history, until))
        });
        let clients: Vec<_> = clients.collect();
        for is_cut in [true, false, true, false] {
            thread::sleep(Duration::from_millis(1_200));
            net.is_cut.store(is_cut, Ordering::Relaxed);
        }
        clients
            .into_iter()
            .try_for_each(|client| client.join().expect("no client panics"))
    })?;

    let history = lock(&history);
    for f in ["read", "write", "cas"] {
        let successes = history.counts.get(&(f, "ok")).copied().unwrap_or(0);
        assert!(
            successes > 20,
            "{successes} successful requests {f}: {:?}",
            history.counts
        );
    }

    let mut reader = Reader::default();
    reader.read(history.text.as_bytes())?;
    let options = CheckOptions {
        model: Some(ModelName::CasRegister),
        keys: Some(KeySource::InValues),
        ..CheckOptions::default()
    };
    let (_, verdict) = reader.finish()?.judge(&options, Budget::PATIENT)?;
    assert!(matches!(verdict, Verdict::Holds), "{verdict:?}\n{}", history.text);
    Ok(())
}

/// Asks every node until each gives this reply.
fn converge(client: &Client, expected: &dyn Fn(&Value) -> bool) -> Result<()> {
    let began = Instant::now();
    for node in ["n1", "n2", "n3"] {
        loop {
            let reply = client.ask(node, json!({ "type": "read" }))?;
            if expected(&reply) {
                break;
            }
            if began.elapsed() > Duration::from_secs(20) {
                return Err(format!("{node} still replies {reply}").into());
            }
            thread::sleep(Duration::from_millis(50));
        }
    }
    Ok(())
}

/// Adds to different nodes, one of which is cut off meanwhile. Then all nodes must agree.
fn add_and_converge(workload: &str, add: &dyn Fn(i64) -> Value, expected: &dyn Fn(&Value) -> bool) -> Result<()> {
    let net = Maelstrom::start(&["replicated", "--maelstrom", workload])?;
    let client = net.client("c1");
    for number in 0..12 {
        net.is_cut.store((4..8).contains(&number), Ordering::Relaxed);
        let reply = client.ask(&format!("n{}", number % 3 + 1), add(number))?;
        assert!(text(&reply["type"]).ends_with("_ok"), "{reply}");
    }
    converge(&client, expected)
}

/// Whether a list has the numbers from 0 to 11, in any order.
fn has_all(list: &Value) -> bool {
    let mut numbers: Vec<i64> = list
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_i64)
        .collect();
    numbers.sort_unstable();
    numbers == (0..12).collect::<Vec<_>>()
}

#[test]
fn broadcast_reaches_all_nodes() -> Result<()> {
    let add = |number| json!({ "type": "broadcast", "message": number });
    add_and_converge("broadcast", &add, &|reply| has_all(&reply["messages"]))
}

#[test]
fn a_set_converges() -> Result<()> {
    add_and_converge(
        "g-set",
        &|number| json!({ "type": "add", "element": number }),
        &|reply| has_all(&reply["value"]),
    )
}

#[test]
fn a_counter_converges() -> Result<()> {
    let add = |number| json!({ "type": "add", "delta": if number % 2 == 0 { number } else { -1 } });
    add_and_converge("pn-counter", &add, &|reply| reply["value"] == 24)
}
