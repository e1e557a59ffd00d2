//! A leader that lends a copy of its data to a cache, and promises to change nothing for a while.
//!
//! The roles are fixed, and one lease covers all keys. The speeds of the clocks may differ by a tenth.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerStatus, ServerValues};
use kvs_zoo::time::Time;

const LEADER: NodeId = NodeId(0);
const CACHE: NodeId = NodeId(1);
/// How long the cache trusts a grant.
const LEASE: Span = Span::from_ms(500);
/// How long the leader holds writes back. It is longer than the lease, because the leader's clock may run faster.
const PROMISE: Span = Span::from_ms(600);
/// A grant that takes less than this is of use to any cache.
const PROMPT: Span = Span::from_ms(100);

rules! {
    /// The rule that keeps the cache's reads fresh.
    pub enum Rule {
        /// On: a lease ends before the leader's promise. Off: it can last longer.
        EndInTime = ("end-in-time", "A lease ends in time", "counted a lease from its arrival"),
    }
}

type Cx<'a> = Context<'a, Server>;

#[derive(Clone, Debug, Default)]
pub struct Server {
    data: KeyValue,
    /// In the leader: the end of its promise, until that has passed.
    promised_until: Option<Instant>,
    /// In the leader: the writes that wait for the end of the promise.
    waiting: Vec<(RequestId, KVSOperation)>,
    /// In the cache: the end of its lease.
    valid_until: Instant,
    /// In the cache: when it has asked for its data. A grant that was asked for earlier has older data.
    asked: Instant,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "May I have a lease?" An instant means nothing after a restart, so it comes with the cache's incarnation.
    Ask { incarnation: u32, asked: Instant },
    /// "Yes, for this data." It repeats the fields of the request, and adds the leader's time of day.
    Grant { incarnation: u32, asked: Instant, granted: Time, data: KeyValue },
}

#[allow(unused_variables, reason = "the reader chooses among the times")]
impl Server {
    fn on_grant(&mut self, asked: Instant, granted: Time, cx: &mut Cx<'_>) {
        let start = if cx.rule(Rule::EndInTime, true) { asked } else { cx.now() };
        self.valid_until = start + LEASE;
    }

    fn read_cache(&mut self, id: RequestId, get: &KVSOperation, cx: &mut Cx<'_>) {
        if cx.now() < self.valid_until {
            return cx.reply(id, self.data.apply_command(get));
        }
        cx.send(LEADER, Message::Ask { incarnation: cx.incarnation(), asked: cx.now() });
        cx.redirect(id, Some(LEADER));
    }

    fn promise(&mut self, cx: &mut Cx<'_>) {
        self.promised_until = Some(cx.now() + PROMISE);
        cx.set_timer((), PROMISE);
    }

    fn execute(&mut self, id: RequestId, op: &KVSOperation, cx: &mut Cx<'_>) {
        let response = self.data.apply_command(op);
        cx.save(&self.data);
        cx.durably().reply(id, response);
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let mut server = Self { data: cx.load().unwrap_or_default(), ..Self::default() };
        if cx.me() == LEADER {
            // It may have granted a lease just before a crash.
            server.promise(cx);
        }
        server
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if cx.me() == CACHE && op.is_write() {
            cx.redirect(id, Some(LEADER));
        } else if cx.me() == CACHE {
            self.read_cache(id, &op, cx);
        } else if op.is_write() && self.promised_until.is_some() {
            self.waiting.push((id, op));
        } else {
            self.execute(id, &op, cx);
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            // New leases must not keep a write waiting forever.
            Message::Ask { incarnation, asked } if self.waiting.is_empty() => {
                self.promise(cx);
                let grant = Message::Grant { incarnation, asked, granted: cx.wall_clock(), data: self.data.clone() };
                cx.durably().send(CACHE, grant);
            }
            Message::Grant { incarnation, asked, granted, data }
                if incarnation == cx.incarnation() && asked >= self.asked =>
            {
                self.data = data;
                self.asked = asked;
                self.on_grant(asked, granted, cx);
                let is_prompt = cx.now() < asked + PROMPT;
                assert!(!is_prompt || self.valid_until > asked, "this grant came in time, but has started no lease");
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        // Only the clock ends a promise, even if a timer fires early.
        if let Some(end) = self.promised_until
            && cx.now() < end
        {
            return cx.set_timer((), end.since(cx.now()));
        }
        self.promised_until = None;
        for (id, op) in std::mem::take(&mut self.waiting) {
            self.execute(id, &op, cx);
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        let promise = self.promised_until.is_some().then_some("no writes");
        ServerStatus::default().with_fields(move || vec![Field::text("promise", promise)])
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Ask { .. } => Label::named("Ask"),
            Message::Grant { .. } => Label::named("Grant"),
        }
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::action("Promise", "ends its promise")
    }
}

pub fn server() -> Servers<Server> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(2).routing(RoundRobin).claiming(linearizable).surviving(Survives::TransientFaults).with_early_timers()
}
