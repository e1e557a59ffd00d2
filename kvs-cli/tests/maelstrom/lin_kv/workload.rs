//! Clients that send random requests, and record them in a history.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use kvs_process::random::{Choose, Stream, StreamPurpose};
use serde_json::{Value, json};

use crate::maelstrom::{Client, Maelstrom, NODES, Result, lock, text};

// Maelstrom's error codes.
const TIMEOUT: u64 = 0;
const TEMPORARILY_UNAVAILABLE: u64 = 11;
const KEY_DOES_NOT_EXIST: u64 = 20;
const PRECONDITION_FAILED: u64 = 22;

const CLIENTS: usize = 6;
/// Each kind of operation must succeed more often than this, or the history proves too little.
const TOO_FEW_SUCCESSES: u32 = 20;

struct Operation {
    /// `read`, `write` or `cas`.
    function: &'static str,
    key: u32,
    /// The argument or the result, as it appears in the history.
    value: Value,
}

impl Operation {
    fn random(random: &mut Stream, round: u32) -> Self {
        // Two new keys replace the old ones every 20 rounds, so that checking stays quick.
        let key = round / 20 * 2 + random.choose(2);
        let from = random.choose(4);
        let to = random.choose(4);
        let (function, value) = match random.choose(3) {
            0 => ("read", Value::Null),
            1 => ("write", json!(to)),
            _ => ("cas", json!([from, to])),
        };
        Self { function, key, value }
    }

    fn request(&self) -> Value {
        let Self { function, key, value } = self;
        match *function {
            "read" => json!({ "type": "read", "key": key }),
            "write" => json!({ "type": "write", "key": key, "value": value }),
            _ => json!({ "type": "cas", "key": key, "from": value[0], "to": value[1] }),
        }
    }

    /// Takes in the reply, and returns Jepsen's name for the outcome: `ok`, `fail`, or `info` if it is unknown.
    fn complete(&mut self, reply: &Value) -> Result<&'static str> {
        match (text(&reply["type"]), reply["code"].as_u64()) {
            ("read_ok", _) => {
                self.value = reply["value"].clone();
                Ok("ok")
            }
            ("write_ok" | "cas_ok", _) => Ok("ok"),
            ("error", Some(KEY_DOES_NOT_EXIST)) if self.function == "read" => Ok("ok"),
            ("error", Some(TIMEOUT)) => Ok("info"),
            ("error", Some(TEMPORARILY_UNAVAILABLE | KEY_DOES_NOT_EXIST | PRECONDITION_FAILED)) => Ok("fail"),
            _ => Err(format!("an unexpected reply: {reply}").into()),
        }
    }
}

/// A history as Jepsen writes it.
#[derive(Default)]
pub(super) struct History {
    pub(super) text: String,
    pub(super) successes: BTreeMap<&'static str, u32>,
}

impl History {
    fn add(&mut self, process: usize, kind: &str, operation: &Operation) {
        let Operation { function, key, value } = operation;
        let value = value.to_string().replace(',', " ").replace("null", "nil");
        writeln!(
            self.text,
            "{{:process {process}, :type :{kind}, :f :{function}, :value [{key} {value}]}}"
        )
        .unwrap();
        if kind == "ok" {
            *self.successes.entry(*function).or_default() += 1;
        }
    }

    pub(super) fn has_enough(&self, function: &str) -> bool {
        self.successes
            .get(function)
            .is_some_and(|count| *count > TOO_FEW_SUCCESSES)
    }
}

fn send_random_requests(client: &Client, number: usize, history: &Mutex<History>, until: Instant) -> Result<()> {
    let mut random = Stream::new(number as u64, StreamPurpose::Workload);
    let mut process = number;
    for round in 0.. {
        // On a busy machine, it takes longer until enough of the rarest kind of request have succeeded.
        let extra_seconds = if lock(history).has_enough("cas") { 0 } else { 60 };
        if Instant::now() > until + Duration::from_secs(extra_seconds) {
            break;
        }

        let mut operation = Operation::random(&mut random, round);
        let node = NODES[random.choose(3) as usize];
        lock(history).add(process, "invoke", &operation);
        let reply = client.ask(node, operation.request())?;
        let outcome = operation.complete(&reply)?;
        lock(history).add(process, outcome, &operation);

        // In Jepsen, a process ends with its first unknown outcome.
        if outcome == "info" {
            process += CLIENTS;
        }
    }
    Ok(())
}

/// Runs all clients for at least eight seconds, during which the first node is isolated twice.
pub(super) fn run_workload(network: &Arc<Maelstrom>) -> History {
    let history = Mutex::new(History::default());
    let until = Instant::now() + Duration::from_secs(8);
    thread::scope(|scope| {
        for number in 0..CLIENTS {
            let client = network.client(&format!("c{}", number + 1));
            let history = &history;
            scope.spawn(move || send_random_requests(&client, number, history, until).unwrap());
        }
        for is_isolated in [true, false, true, false] {
            thread::sleep(Duration::from_millis(1_200));
            network.is_n1_isolated.store(is_isolated, Ordering::Relaxed);
        }
    });
    history.into_inner().unwrap()
}
