// This file is printed and explained in `book/src/load.md`. `cx.rule(rule, condition)` returns the condition, or
// `false` if that rule is turned off to show what breaks without it.

// ANCHOR: all
//! Chapter "Load": a database with a queue, and web servers that call it and retry.
//!
//! The first server is the database. Any others are web servers. Clients can send their requests to either.

use std::collections::VecDeque;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerStatus};

mod rules;
mod show;

pub use self::rules::{Rule, Tuning};
pub use self::show::{server, store};

const DATABASE: NodeId = NodeId(0);

#[derive(Clone, Debug, Default)]
struct Database {
    /// The first job is being worked on, and the others wait.
    queue: VecDeque<Job>,
    data: KeyValue,
    /// The replies to all writes, so that a retry doesn't write again.
    written: BTreeMap<RequestId, KVSResponse>,
}

#[derive(Clone, Debug)]
struct Job {
    id: RequestId,
    op: KVSOperation,
    /// The web server that has sent it. None if it comes straight from a client.
    via: Option<NodeId>,
    arrived: Instant,
}

impl Database {
    // ANCHOR: admit
    fn admit(&mut self, job: Job, cx: &mut Cx<'_>) {
        if cx.rule(Rule::Shed, self.queue.len() >= cx.options().room as usize) {
            return;
        }
        self.queue.push_back(job);
        if self.queue.len() == 1 {
            self.start_work(cx);
        }
    }
    // ANCHOR_END: admit

    // ANCHOR: start_work
    fn start_work(&mut self, cx: &mut Cx<'_>) {
        while let Some(job) = self.queue.front() {
            if cx.rule(Rule::Deadline, cx.now().since(job.arrived) > cx.options().longest_wait) {
                self.queue.pop_front();
                continue;
            }
            return cx.set_timer(Timer::WorkDone, cx.options().work);
        }
    }
    // ANCHOR_END: start_work

    fn finish_work(&mut self, cx: &mut Cx<'_>) {
        let Some(Job { id, op, via, .. }) = self.queue.pop_front() else { return };
        let response = self.execute(id, &op, cx);
        match via {
            Some(web_server) => cx.durably().send(web_server, Message::Answer(id, response)),
            None => cx.durably().reply(id, response),
        }
        self.start_work(cx);
    }

    fn execute(&mut self, id: RequestId, op: &KVSOperation, cx: &mut Cx<'_>) -> KVSResponse {
        if let Some(response) = self.written.get(&id) {
            return response.clone();
        }
        let response = self.data.apply_command(op);
        if op.is_write() {
            self.written.insert(id, response.clone());
            cx.save(&(&self.data, &self.written));
        }
        response
    }
}

const TIMEOUT: Span = Span::from_ms(300);
const RETRIES: u32 = 8;

#[derive(Clone, Debug, Default)]
struct WebServer {
    /// The requests without an answer, and how often each has been retried.
    calls: BTreeMap<RequestId, (KVSOperation, u32)>,
    tokens: u32,
}

impl WebServer {
    fn call(&mut self, id: RequestId, op: KVSOperation, cx: &mut Cx<'_>) {
        self.tokens = TOKENS_MAX.min(self.tokens + 1);
        self.calls.insert(id, (op, 0));
        self.attempt(id, cx);
    }

    fn attempt(&self, id: RequestId, cx: &mut Cx<'_>) {
        let Some((op, _)) = self.calls.get(&id) else { return };
        cx.send(DATABASE, Message::Query(id, op.clone()));
        cx.set_timer(Timer::Timeout(id), TIMEOUT);
    }

    fn on_answer(&mut self, id: RequestId, response: KVSResponse, cx: &mut Cx<'_>) {
        if self.calls.remove(&id).is_some() {
            cx.cancel_timer(Timer::Timeout(id));
            cx.reply(id, response);
        }
    }

    // ANCHOR: on_timeout
    fn on_timeout(&mut self, id: RequestId, cx: &mut Cx<'_>) {
        let Some((op, retries)) = self.calls.remove(&id) else { return };
        if retries == RETRIES || cx.rule(Rule::Budget, self.tokens < TOKENS_PER_RETRY) {
            return;
        }
        self.tokens = self.tokens.saturating_sub(TOKENS_PER_RETRY);
        self.calls.insert(id, (op, retries + 1));
        let pause = pause_before_retry(retries, cx);
        cx.set_timer(Timer::Retry(id), pause);
    }
    // ANCHOR_END: on_timeout
}

/// Each new request earns one token.
const TOKENS_PER_RETRY: u32 = 10;
const TOKENS_MAX: u32 = 100;

fn pause_before_retry(earlier_retries: u32, cx: &mut Cx<'_>) -> Span {
    let mut ms = 0;
    if cx.rule(Rule::Backoff, true) {
        ms = u32::min(100 << earlier_retries, 1_000);
    }
    if cx.rule(Rule::Jitter, true) {
        ms = cx.random_below(2 * ms);
    }
    Span::from_ms(ms.into())
}

/// One server. It uses only one of its two parts.
#[derive(Clone, Debug)]
pub struct Shop {
    database: Database,
    web: WebServer,
}

/// A message between a web server and the database.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "Execute this."
    Query(RequestId, KVSOperation),
    /// "Here is the result."
    Answer(RequestId, KVSResponse),
}

/// A timer of a server.
#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    /// The database has done the work for its first job.
    WorkDone,
    /// A web server has waited long enough for an answer.
    Timeout(RequestId),
    /// Its pause before a retry is over.
    Retry(RequestId),
}

type Cx<'a> = Context<'a, Shop>;

impl Process for Shop {
    type Message = Message;
    type Timer = Timer;
    type Options = Tuning;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let (data, written) = cx.load().unwrap_or_default();
        Self { database: Database { queue: VecDeque::new(), data, written }, web: WebServer::default() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if cx.me() == DATABASE {
            self.database.admit(Job { id, op, via: None, arrived: cx.now() }, cx);
        } else {
            self.web.call(id, op, cx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Query(id, op) => self.database.admit(Job { id, op, via: Some(from), arrived: cx.now() }, cx),
            Message::Answer(id, response) => self.web.on_answer(id, response, cx),
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::WorkDone => self.database.finish_work(cx),
            Timer::Timeout(id) => self.web.on_timeout(id, cx),
            Timer::Retry(id) => self.web.attempt(id, cx),
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let waiting = self.database.queue.len().saturating_sub(1) + self.web.calls.len();
        ServerStatus { waiting, ..ServerStatus::default() }
    }

    fn describe(message: &Message) -> Label<'_> {
        show::message(message)
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        show::timer(timer)
    }
}
// ANCHOR_END: all
