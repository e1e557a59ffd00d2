//! Chapter "Consensus at work": a lock service with leases, jobs that hold the lock, and the storage that they write.
//!
//! The first server is the lock service, and the last is the storage. On the others, a put starts a job, which takes
//! the lock and then writes. A real service would be replicated, so the tests also run [`Lock`] on Raft and Paxos.
//!
//! The code is explained in `book/src/consensus.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerStatus, ServerValues, Wait};
use kvs_zoo::time::Time;

mod machine;
mod rules;
mod show;

pub use self::machine::Acquire;
pub use self::rules::Rule;
pub use self::show::{server, store};

const LOCK_SERVICE: NodeId = NodeId(0);
/// How long a job works before it writes.
const WORK: Span = Span::from_ms(200);
const RETRY: Span = Span::from_ms(500);

// ANCHOR: lock
const LEASE: Span = Span::from_secs(1);

/// A lock that expires.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Lock {
    taken_until: Time,
    /// How often the lock has been granted.
    token: u32,
}

impl Lock {
    /// The only command. Returns the number of the grant, if the client has got the lock.
    fn acquire(&mut self, now: Time) -> Option<u32> {
        if now < self.taken_until {
            return None;
        }
        self.taken_until = now + LEASE;
        self.token += 1;
        Some(self.token)
    }
}
// ANCHOR_END: lock

/// One server: the lock service (which uses `lock`), a worker (`job`), or the storage (`data`).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Fencing {
    lock: Lock,
    /// The token that this server has last granted or accepted.
    last_token: u32,
    /// The highest value that `last_token` has had. It is only kept for `invariant` to check.
    highest_token: u32,
    /// The token of this worker's last write that the storage refused. It is only kept for `invariant` to check.
    refused_token: Option<u32>,
    job: Option<Job>,
    /// The storage's files.
    data: KeyValue,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Job {
    id: RequestId,
    put: KVSOperation,
    token: Option<u32>,
}

/// A message between a job and one of the two services.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "May I have the lock?"
    Acquire,
    /// "Yes, with this token."
    Granted(u32),
    /// "Store this. Here is my token."
    Write(KVSOperation, u32),
    /// "I have stored the write with this token."
    Stored(u32),
    /// "I haven't stored the write with this token."
    Denied(u32),
}

type Cx<'a> = Context<'a, Fencing>;

impl Process for Fencing {
    type Message = Message;
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        // The first grant gets token 33, to match the figures of Kleppmann's "How to do distributed locking".
        cx.load().unwrap_or_else(|| Self { lock: Lock { token: 32, ..Lock::default() }, ..Self::default() })
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if cx.me() == storage(cx) && !op.is_write() {
            return cx.durably().reply(id, self.data.apply_command(&op));
        }
        if cx.me() == storage(cx) || cx.me() == LOCK_SERVICE || !op.is_write() {
            return cx.refuse(id);
        }
        self.job = Some(Job { id, put: op, token: None });
        self.continue_job(cx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match (message, &mut self.job) {
            (Message::Acquire, _) => self.on_acquire(from, cx),
            (Message::Write(put, token), _) => self.on_write(from, &put, token, cx),
            (Message::Granted(token), Some(job @ Job { token: None, .. })) => {
                job.token = Some(token);
                cx.set_timer((), WORK);
            }
            (Message::Stored(token), Some(job)) if job.token == Some(token) => cx.reply(job.id, KVSResponse::PutOk),
            (Message::Denied(token), Some(job)) if job.token == Some(token) => {
                self.refused_token = Some(token);
                cx.refuse(job.id);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        self.continue_job(cx);
    }

    fn status(&self) -> ServerStatus<'_> {
        let token = (self.last_token > 0).then_some(self.last_token);
        ServerStatus::default().with_fields(move || vec![Field::text("token", token)])
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &Self::Options) -> Vec<Wait> {
        show::waits(self)
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        show::message(message)
    }
}

impl Fencing {
    /// Asks for the lock until the job has it. Then writes.
    fn continue_job(&self, cx: &mut Cx<'_>) {
        let Some(job) = &self.job else { return };
        if let Some(token) = job.token {
            cx.send(storage(cx), Message::Write(job.put.clone(), token));
        } else {
            cx.send(LOCK_SERVICE, Message::Acquire);
            cx.set_timer((), RETRY);
        }
    }

    fn on_acquire(&mut self, job: NodeId, cx: &mut Cx<'_>) {
        let Some(token) = self.lock.acquire(cx.wall_clock()) else { return };
        self.record_token(token);
        cx.save(self);
        cx.durably().send(job, Message::Granted(token));
    }

    fn on_write(&mut self, job: NodeId, put: &KVSOperation, token: u32, cx: &mut Cx<'_>) {
        let must_refuse = cx.rule(Rule::CheckTokens, token < self.last_token);
        if must_refuse {
            return cx.send(job, Message::Denied(token));
        }
        self.data.apply_command(put);
        self.record_token(token);
        cx.save(self);
        cx.durably().send(job, Message::Stored(token));
    }

    fn record_token(&mut self, token: u32) {
        self.last_token = token;
        self.highest_token = self.highest_token.max(token);
    }

    fn invariant(servers: &[&Self]) -> Result<(), String> {
        for server in servers {
            if server.last_token < server.highest_token {
                return Err(format!(
                    "a write with token {} was accepted after one with token {}",
                    server.last_token, server.highest_token
                ));
            }
            if servers.iter().any(|job| job.refused_token == Some(server.lock.token)) {
                return Err(format!("token {} was refused, although it is the latest", server.lock.token));
            }
        }
        Ok(())
    }
}

fn storage(cx: &Cx<'_>) -> NodeId {
    cx.servers()[cx.servers().len() - 1]
}
