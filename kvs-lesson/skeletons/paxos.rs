//! The lab of the chapter "Paxos from scratch". Keep the names of the messages and the timer, and `server`.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Ballot, LogEntry, ServerRole, ServerStatus};

/// How long a proposer waits for a majority in each phase.
const TIMEOUT: Span = Span::from_ms(400);
/// After a refusal, a proposer waits for `cx.random_below(BACKOFF_MS)` milliseconds.
const BACKOFF_MS: u32 = 200;

type Cx<'a> = Context<'a, Server>;

#[derive(Clone, Debug, Default)]
pub struct Server {
    /// The first slots, as far as this server has learned them. They are executed with `data.apply_command(&op)`.
    chosen: Vec<Entry>,
    data: KeyValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    id: RequestId,
    op: KVSOperation,
}

/// The judge selects messages by their names, and never looks into one. A `Ballot` is `{ num, proposer_id }`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    Prepare { slot: usize, ballot: Ballot },
    Promise { slot: usize, ballot: Ballot, accepted: Option<(Ballot, Entry)> },
    Accept { slot: usize, ballot: Ballot, entry: Entry },
    Accepted { slot: usize, ballot: Ballot },
    Refused { slot: usize, ballot: Ballot, promised: Ballot },
    Chosen { slot: usize, entries: Vec<Entry> },
}

/// Runs while a request waits, and begins a new ballot. The judge also fires it early, to force a race.
#[derive(Clone, Debug, PartialEq)]
pub struct Retry;

impl Process for Server {
    type Message = Message;
    type Timer = Retry;
    type Options = ();

    /// Starts the server, also after a crash. `cx.load()` returns what `cx.save(&state)` has brought to the disk.
    fn boot(cx: &mut Cx<'_>) -> Self {
        Self::default()
    }

    /// Handles a get or a put. When it is executed, answer with `cx.reply(id, response)`.
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        cx.set_timer(Retry, TIMEOUT);
    }

    /// Handles what a server has sent with `cx.send(to, message)`.
    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {}

    fn on_timer(&mut self, _: Retry, cx: &mut Cx<'_>) {
        cx.set_timer(Retry, TIMEOUT);
    }

    /// Shows the server to the judge. Keep it true.
    fn status(&self) -> ServerStatus<'_> {
        let log = self.chosen.iter().map(|entry| LogEntry::of(entry.id, entry.op.clone()));
        ServerStatus::new(ServerRole::Replica).with_log(log, self.chosen.len())
    }
}

/// The store that the lab asks for. The judge chooses the number of servers, the clients and the network itself.
pub fn server() -> Servers<Server> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(3).claiming(linearizable).surviving(Survives::AnyMinority)
}
