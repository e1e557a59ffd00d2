//! A primary and its backups. This is input for the other tests, which both compile and interpret it.
//! It uses every feature with which a file can describe its store.

use std::collections::BTreeSet;

use kvs_zoo::disk::SyncContext;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{
    Color, Field, Label, LogEntry, MessageKind, Routine, ServerRole, ServerStatus, ServerValues, Term,
};

const PRIMARY: NodeId = NodeId(0);
const KINDS: &[MessageKind] = &[MessageKind::new("Stored", Color::Ack, "a backup's length").routine(Routine::AsReply)];

rules! {
    pub(crate) enum Rule {
        /// On: a backup ignores a shorter log.
        /// Off: it can lose entries.
        KeepLonger = ("keep-longer", "Keep the longer log", "took a shorter log")
            .saying("keeps its log, which is longer"),
        /// On: the primary waits for its disk.
        SyncFirst = ("sync-first", "Sync first", "didn't wait for its disk"),
    }
}

options! {
    pub(crate) struct Options {
        /// The time between two copies of the log.
        #[option(option("resend", "Resend after").between(100, 5_000).varied(&["900ms"]))]
        pub resend: Span = Span::from_ms(500),
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// Whether the store claims to survive the loss of a server.
        #[option(option("boasts", "Boasts"))]
        pub boasts: bool = false,
        /// The most entries in a message.
        #[option(option("limit", "Limit").between(1, 1_000))]
        pub limit: u32 = 1_000,
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Server {
    is_primary: bool,
    log: Vec<(RequestId, KVSOperation)>,
    applied: usize,
    data: KeyValue,
    confirmed: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Message {
    Log(Vec<(RequestId, KVSOperation)>),
    Stored(usize),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Timer {
    Resend,
    Hurry,
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;
    type Options = Options;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let is_primary = cx.me() == PRIMARY;
        let log = cx.load().unwrap_or_default();
        cx.set_timer(Timer::Resend, cx.options().resend);
        Self { is_primary, log, applied: 0, data: KeyValue::default(), confirmed: BTreeSet::new() }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if !self.is_primary {
            return cx.redirect(request.id, Some(PRIMARY));
        }
        self.log.push((request.id, request.op));
        self.confirmed.clear();
        cx.save(&self.log);
        self.on_timer(Timer::Hurry, cx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Log(log) => {
                if !cx.rule(Rule::KeepLonger, log.len() < self.log.len()) {
                    self.log = log;
                    cx.save(&self.log);
                }
                cx.durably().send(from, Message::Stored(self.log.len()));
            }
            Message::Stored(length) if length == self.log.len() => {
                self.confirmed.insert(from);
                while self.confirmed.len() + 1 == cx.servers().len() && self.applied < length {
                    let (id, op) = &self.log[self.applied];
                    cx.reply(*id, self.data.apply_command(op));
                    self.applied += 1;
                }
            }
            Message::Stored(_) => {}
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Context<'_, Self>) {
        if self.is_primary && self.applied < self.log.len() {
            let Options { resend, rules, limit, .. } = cx.options().clone();
            let log = self.log.iter().take(limit as usize).cloned().collect();
            cx.durably_if(rules.is_on(Rule::SyncFirst)).broadcast(Message::Log(log));
            cx.set_timer(Timer::Resend, resend);
        }
    }

    fn actions(&self) -> Vec<Timer> {
        if self.is_primary { vec![Timer::Hurry] } else { Vec::new() }
    }

    fn status(&self) -> ServerStatus<'_> {
        let log = self.log.iter().map(|(id, op)| match op {
            KVSOperation::Delete(key) => LogEntry::custom(key),
            _ => LogEntry::of(*id, op.clone()).in_term(1_u32),
        });
        let role = if self.is_primary { ServerRole::Primary } else { ServerRole::Backup };
        let status = ServerStatus { waiting: self.log.len() - self.applied, ..ServerStatus::new(role) };
        status.in_term(1_u32).with_log(log, self.applied).with_fields(|| {
            vec![
                Field::server("confirmed by", self.confirmed.last().copied()),
                Field::text("last", self.log.last().map(|(id, op)| format!("{id}: {op}, {}", op.brief()))),
                Field::term("view", Some(Term::View(7))),
                Field::entry("first", Some(LogEntry::no_op())),
            ]
        })
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Log(log) => match log.last() {
                Some((_, KVSOperation::Put(key, value))) => Label::new("Log", format!("{value}")).carrying(key, value),
                _ => Label::named("Log"),
            },
            Message::Stored(length) => Label::new("Stored", format!("{length} entries")).among(KINDS),
        }
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        if *timer == Timer::Hurry { Label::action("Hurry", "hurries") } else { Label::new("Resend", "resend").idle() }
    }
}

fn all_have_the_applied_entries(servers: &[&Server]) -> Result<(), String> {
    let applied = servers.iter().map(|server| server.applied).max().unwrap_or(0);
    match servers.iter().find(|server| server.log.len() < applied) {
        Some(server) => Err(format!("a log has {} of {applied} entries", server.log.len())),
        None => Ok(()),
    }
}

pub(crate) fn server() -> Servers<Server> {
    Servers::<Server>::new(2)
        .routing(Leader)
        .with_deletes()
        .with_early_timers()
        .claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe]))
        .invariant("applied entries are copied", all_have_the_applied_entries)
        .eventually(|up| if up.iter().any(|server| server.is_primary) { Ok(()) } else { Err("no primary".into()) })
        .surviving_with(|options| options.boasts.then_some(Survives::AllBut(1)))
        .latency(Duration::from_millis(10), Duration::from_millis(70))
}

// The interpreter can't run this test, and must load the file anyway.
#[test]
fn the_compiled_store_keeps_its_claims() {
    hunt(&server()).runs(3).check_all().unwrap_or_else(|error| panic!("{error:>1}"));
}
