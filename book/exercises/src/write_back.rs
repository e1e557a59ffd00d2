//! ABD on three replicas. The judge coordinates the writes, and the exercise coordinates the reads.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;

use crate::support::{Verdict, answered, code, hunt_in_code, submit};

/// Handles a replica's answer to a read.
pub type OnAnswer = fn(&mut Read, NodeId, Answer) -> Next;

/// Two of the three replicas.
pub const MAJORITY: usize = 2;

/// A value with its version. Of two, the greater one is the newer.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamped {
    version: u32,
    value: Option<Value>,
}

/// A coordinator's notes on one read. They begin empty.
#[derive(Clone, Debug, Default)]
pub struct Read {
    /// The values that replicas have sent.
    pub found: BTreeMap<NodeId, Stamped>,
    /// The value that the read is going to return.
    pub chosen: Option<Stamped>,
    /// The replicas that have stored it.
    pub stored: BTreeSet<NodeId>,
}

/// A replica's answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    /// "This is my value."
    Found(Stamped),
    /// "I have the value that you sent, or a newer one."
    Stored,
}

/// The coordinator's next step.
#[derive(Clone, Debug)]
pub enum Next {
    /// Wait for more answers.
    Wait,
    /// Send this value to all replicas, which answer with [`Answer::Stored`].
    Store(Stamped),
    /// End the read, and send this value to the client.
    Reply(Stamped),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Message {
    Ask(RequestId, Key),
    Store(RequestId, Key, Stamped),
    Answer(RequestId, Answer),
}

#[derive(Clone, Debug)]
struct Round {
    key: Key,
    /// The value to write; None in a read.
    value: Option<Value>,
    notes: Read,
}

#[derive(Clone, Debug, Default)]
struct Server {
    data: BTreeMap<Key, Stamped>,
    rounds: BTreeMap<RequestId, Round>,
    /// The result of the last request that this server has coordinated.
    returned: Option<(Key, Stamped)>,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let (key, value) = match op {
            KVSOperation::Get(key) => (key, None),
            KVSOperation::Put(key, value) => (key, Some(value)),
            _ => return cx.refuse(id),
        };
        send_to_all(&Message::Ask(id, key.clone()), cx);
        self.rounds.insert(id, Round { key, value, notes: Read::default() });
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Ask(id, key) => cx.send(from, Message::Answer(id, Answer::Found(self.get(&key)))),
            Message::Store(id, key, stamped) => {
                self.data.insert(key.clone(), stamped.max(self.get(&key)));
                cx.send(from, Message::Answer(id, Answer::Stored));
            }
            Message::Answer(id, answer) => self.on_answer(id, from, answer, cx),
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().filter_map(|(key, stamped)| Some((key, stamped.value.as_ref()?))).collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Answer(_, answer) => Label::debug(answer, "Answer"),
            _ => Label::debug(message, "Message"),
        }
    }
}

impl Server {
    fn get(&self, key: &Key) -> Stamped {
        self.data.get(key).cloned().unwrap_or_default()
    }

    fn on_answer(&mut self, id: RequestId, from: NodeId, answer: Answer, cx: &mut Context<'_, Self>) {
        let Some(Round { key, value, notes }) = self.rounds.get_mut(&id) else { return };
        let next = match value {
            Some(value) => continue_write(value, notes, from, answer),
            None => code::<OnAnswer>()(notes, from, answer),
        };
        match next {
            Next::Wait => {}
            Next::Store(stamped) => send_to_all(&Message::Store(id, key.clone(), stamped), cx),
            Next::Reply(stamped) => {
                let found = KVSResponse::found(stamped.value.clone());
                cx.reply(id, if value.is_some() { KVSResponse::PutOk } else { found });
                self.returned = Some((key.clone(), stamped));
                self.rounds.remove(&id);
            }
        }
    }

    fn invariant(servers: &[&Self]) -> Result<(), String> {
        for (key, stamped) in servers.iter().filter_map(|server| server.returned.as_ref()) {
            if servers.iter().filter(|server| server.get(key) >= *stamped).count() < MAJORITY {
                let value = stamped.value.as_ref().map_or("", Value::as_str);
                return Err(format!("a read has returned {key}={value}, but no majority has it: the next may miss it"));
            }
        }
        Ok(())
    }
}

/// Learns the highest version from a majority, and stores the value with the next one.
fn continue_write(value: &Value, notes: &mut Read, from: NodeId, answer: Answer) -> Next {
    match answer {
        Answer::Found(stamped) => _ = notes.found.insert(from, stamped),
        Answer::Stored => _ = notes.stored.insert(from),
    }
    match (&notes.chosen, notes.found.values().max()) {
        (Some(chosen), _) if notes.stored.len() >= MAJORITY => Next::Reply(chosen.clone()),
        (None, Some(newest)) if notes.found.len() >= MAJORITY => {
            let stamped = Stamped { version: newest.version + 1, value: Some(value.clone()) };
            notes.chosen = Some(stamped.clone());
            Next::Store(stamped)
        }
        _ => Next::Wait,
    }
}

fn send_to_all(message: &Message, cx: &mut Context<'_, Server>) {
    for &server in cx.servers() {
        cx.send(server, message.clone());
    }
}

/// Judges the exercise `write_back`.
pub fn judge(on_answer: OnAnswer) -> Verdict {
    submit(on_answer);
    let servers = Servers::<Server>::new().with_invariant(Server::invariant).surviving(Survives::AnyMinority);
    let store = KVSServer::<KeyValue, _, _>::new(servers, RoundRobin);
    hunt_in_code(&store).runs(100).without(Fault::Crash).check(Guarantee::Linearizability)?;

    // The read must ask a replica that has missed the write.
    for [lagging, lost, other] in [["S1", "S2", "S3"], ["S2", "S3", "S1"], ["S3", "S1", "S2"]] {
        let mut cluster = Cluster::new(&store, Seed(1))?;
        cluster.cut([lagging], [lost, other])?;
        cluster.client("Alice").at(other).put("x", "1")?;
        cluster.heal()?;
        cluster.cut([lost], [lagging, other])?;
        answered("while one replica is cut off", cluster.client("Bob").at(lagging).get("x"))?;
        cluster.check(Guarantee::Linearizability)?;
    }
    for first in 1..=3 {
        for second in 1..=3 {
            for third in 1..=3 {
                let versions = [first, second, third];
                Race { found: versions, versions, ..Race::default() }.explore(on_answer)?;
            }
        }
    }
    Ok(())
}

/// One read, whose answers arrive in each possible order, also twice. Some orders take hundreds of random runs.
#[derive(Clone, Default)]
struct Race {
    read: Read,
    /// The version that each replica had when it was asked, and the one that it is known to have now.
    found: [u32; 3],
    versions: [u32; 3],
    /// The versions that the coordinator has written back.
    sent: BTreeSet<u32>,
    steps: Vec<(NodeId, Answer, Next)>,
}

impl Race {
    /// All three values, and a majority of confirmations.
    const ANSWERS_MAX: usize = 5;

    fn explore(&self, on_answer: OnAnswer) -> Verdict {
        if self.steps.len() == Self::ANSWERS_MAX {
            return Ok(());
        }
        for replica in (0..3).map(NodeId) {
            let found = Stamped { version: self.found[replica.index()], value: None };
            self.clone().deliver(replica, Answer::Found(found), on_answer)?;
            for &version in &self.sent {
                let mut race = self.clone();
                race.versions[replica.index()] = version.max(self.versions[replica.index()]);
                race.deliver(replica, Answer::Stored, on_answer)?;
            }
        }
        Ok(())
    }

    fn deliver(mut self, replica: NodeId, answer: Answer, on_answer: OnAnswer) -> Verdict {
        let next = on_answer(&mut self.read, replica, answer.clone());
        self.steps.push((replica, answer, next.clone()));
        match next {
            Next::Wait => {}
            Next::Store(stamped) => _ = self.sent.insert(stamped.version),
            Next::Reply(stamped) => return self.check_reply(stamped.version),
        }
        self.explore(on_answer)
    }

    fn check_reply(&self, version: u32) -> Verdict {
        let mut report = if version > newest_of_a_majority(self.versions) {
            String::from("a read returns a value, but no majority has it")
        } else if version < newest_of_a_majority(self.found) {
            format!("not linearizable: a read returns version {version}, but the replicas had {:?}", self.found)
        } else {
            return Ok(());
        };
        for (replica, answer, next) in &self.steps {
            report += &format!("\n  S{} answers {answer:?}, and the coordinator says {next:?}", replica.0 + 1);
        }
        Err(report.into())
    }
}

/// Returns the highest version that a majority has reached.
fn newest_of_a_majority(mut versions: [u32; 3]) -> u32 {
    versions.sort_unstable();
    versions[versions.len() - MAJORITY]
}
