//! Prints single statements in the syntax of the schedule language.
//!
//! Most statements take one line. A question or a task continues with a line for each answer or goal. The text never
//! ends in a newline, so that it can be embedded in a `button` line or an error message.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::{in_quotes, quoted};
use kvs_process::message::{Call, OpenTraffic};
use kvs_process::model::{DisplayValues, KVSOperation};
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;
use kvs_process::store::Names;
use kvs_process::time::Span;

use crate::schedule::tokens::fate_keyword;
use crate::schedule::{ExpectedOutcome, QuizAnswer, Statement, Task};
use crate::{Input, Links, Pattern};

impl Statement {
    /// Formats the statement as a line of a schedule, using `names` for the nodes.
    pub fn text(&self, names: &Names) -> String {
        NamedStatement { statement: self, names }.to_string()
    }
}

/// A statement, together with the node names that are needed to display it.
struct NamedStatement<'a> {
    statement: &'a Statement,
    names: &'a Names,
}

impl fmt::Display for NamedStatement<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |node: &NodeId| self.names.name(*node);
        match self.statement {
            Statement::Act(input) => self.write_input(f, input),
            Statement::Call { client, call, expect } => self.write_call(f, *client, call, expect.as_ref()),
            Statement::View { epoch, shards, to } => self.write_view(f, *epoch, shards, to),
            Statement::Join(nodes) => write!(f, "join {}", self.nodes(nodes)),
            Statement::AtLeader(fault) => write!(f, "{} leader", <&str>::from(fault)),
            Statement::Timeout(server) => write!(f, "timeout {}", self.names.name(*server)),
            Statement::Leave(nodes) => write!(f, "leave {}", self.nodes(nodes)),
            Statement::Links { links, changes } => {
                f.write_str("links")?;
                if let Some(links) = links {
                    write!(f, " {}", self.links(links))?;
                }
                changes
                    .iter()
                    .try_for_each(|(option, value)| write!(f, " {option}={value}"))
            }
            Statement::PacketLoss { requests, replies } => {
                f.write_str("packet-loss")?;
                if let Some(loss) = requests {
                    write!(f, " requests={}", OptionValue::Percent(*loss))?;
                }
                if let Some(loss) = replies {
                    write!(f, " replies={}", OptionValue::Percent(*loss))?;
                }
                Ok(())
            }
            Statement::Message { fate, pattern, choice } => {
                write!(f, "{} {}", fate_keyword(*fate), pattern_text(pattern, self.names))?;
                if let Some(contents) = &choice.contents {
                    write!(f, " with {}", in_quotes(contents))?;
                }
                if let Some(number) = choice.number {
                    write!(f, " #{number}")?;
                }
                Ok(())
            }

            Statement::Run(span) => write!(f, "run {span}"),
            Statement::Await { pattern, count: 1 } => write!(f, "await {}", pattern_text(pattern, self.names)),
            Statement::Await { pattern, count } => write!(f, "await {} #{count}", pattern_text(pattern, self.names)),
            Statement::Step(events) => write!(f, "step {events}"),
            Statement::At { time, events: None } => write!(f, "at {time}"),
            Statement::At {
                time,
                events: Some(events),
            } => write!(f, "at {time} after {events}"),
            Statement::Settle => f.write_str("settle"),

            Statement::Say(text) => write!(f, "say {}", in_quotes(text)),
            Statement::Ask { question, answers } => {
                write!(f, "ask {}", in_quotes(question))?;
                answers.iter().try_for_each(|answer| write!(f, "\n{answer}"))
            }
            Statement::Task(task) => self.write_task(f, task),
            Statement::Set { option, value } => write!(f, "set {option}={value}"),
            Statement::Note { node, text } => write!(f, "note {} {}", name(node), in_quotes(text)),

            Statement::ExpectStored { node, key, values } => {
                write!(f, "expect {} {key} = {}", name(node), DisplayValues(values))
            }
            Statement::ExpectAgree(true) => f.write_str("expect agree"),
            Statement::ExpectAgree(false) => f.write_str("expect disagree"),
            Statement::ExpectUp { node, up: true } => write!(f, "expect {} up", name(node)),
            Statement::ExpectUp { node, up: false } => write!(f, "expect {} down", name(node)),
            Statement::ExpectLast { client, expected } => {
                write!(f, "expect {} {}", name(client), outcome_text(expected))
            }
            Statement::ExpectVerdict { guarantee, holds } => {
                write!(
                    f,
                    "expect {} {}",
                    guarantee.name(),
                    if *holds { "holds" } else { "broken" }
                )
            }
            Statement::ExpectViolation(id) => write!(f, "expect invariant {} broken", quoted(id)),
            Statement::ExpectNotified { client, notices } => {
                write!(f, "expect heard {}", name(client))?;
                if notices.is_empty() {
                    return f.write_str(" nothing");
                }
                notices
                    .iter()
                    .try_for_each(|notice| write!(f, " {}", in_quotes(notice)))
            }
            Statement::ExpectMark { mark, node } => write!(f, "expect mark {} {}", quoted(mark), name(node)),
        }
    }
}

impl NamedStatement<'_> {
    fn write_input(&self, f: &mut fmt::Formatter<'_>, input: &Input) -> fmt::Result {
        let name = |node: &NodeId| self.names.name(*node);
        match input {
            Input::Traffic(None) => f.write_str("traffic off"),
            Input::Traffic(Some(traffic)) => {
                write!(
                    f,
                    "traffic every {} keys {} reads {}%",
                    traffic.every, traffic.keys, traffic.reads_percent
                )
            }
            Input::OpenTraffic(None) => f.write_str("open-traffic off"),
            Input::OpenTraffic(Some(traffic)) => {
                let OpenTraffic {
                    rate,
                    keys,
                    reads_percent,
                    popular_percent,
                } = traffic;
                write!(f, "open-traffic {rate}/s keys {keys} reads {reads_percent}%")?;
                if *popular_percent > 0 {
                    write!(f, " popular {popular_percent}%")?;
                }
                Ok(())
            }
            Input::Fill(keys) => write!(f, "fill {keys}"),
            Input::Watch { client, watch } => {
                let verb = if watch.is_on { "subscribe" } else { "unsubscribe" };
                write!(f, "{}: {verb} ", name(client))?;
                if !watch.prefix.as_str().is_empty() {
                    write!(f, "{} ", watch.prefix)?;
                }
                write!(f, "-> {}", name(&watch.server))
            }
            Input::Lost(shard) => write!(f, "lost {shard}"),
            Input::Connect { client, server } => match server {
                Some(server) => write!(f, "connect {} -> {}", name(client), name(server)),
                None => write!(f, "connect {}", name(client)),
            },
            Input::Cut(links) => write!(f, "cut {}", self.links(links)),
            Input::Heal(links) => write!(f, "heal {}", self.links(links)),
            Input::ByHand(true) => f.write_str("by-hand"),
            Input::ByHand(false) => f.write_str("by-hand off"),
            Input::HealAll => f.write_str("heal"),
            Input::Crash(node) => write!(f, "crash {}", name(node)),
            Input::Restart(node) => write!(f, "restart {}", name(node)),
            Input::Wipe(node) => write!(f, "wipe {}", name(node)),
            Input::DamageFile { node, how, byte } => write!(f, "{} {} {byte}", how.name(), name(node)),
            Input::FlipBit { node, byte } => write!(f, "flip-bit {} {byte}", name(node)),
            Input::Pause(node) => write!(f, "pause {}", name(node)),
            Input::Resume(node) => write!(f, "resume {}", name(node)),
            Input::Clock { node, offset_us } => {
                let sign = if *offset_us < 0 { '-' } else { '+' };
                write!(
                    f,
                    "clock {} {sign}{}",
                    name(node),
                    Span::from_us(offset_us.unsigned_abs())
                )
            }
            Input::ClockSpeed { node, percent } => write!(f, "clock {} {percent}%", name(node)),
            Input::Slow { node, by } => write!(f, "slow {} {by}", name(node)),
            Input::Fire { timer, node } => write!(f, "fire {timer} {}", name(node)),
            Input::DropNext(pattern) => write!(f, "drop next {}", pattern_text(pattern, self.names)),
            // The remaining inputs don't appear in `Statement::Act`, because they have statement variants of their own.
            _ => Ok(()),
        }
    }

    fn write_call(
        &self,
        f: &mut fmt::Formatter<'_>,
        client: NodeId,
        call: &Call,
        expect: Option<&ExpectedOutcome>,
    ) -> fmt::Result {
        write!(f, "{}: {}", self.names.name(client), operation_text(&call.op))?;
        if let Some(server) = call.to {
            write!(f, " -> {}", self.names.name(server))?;
        }
        if let Some(expected) = expect {
            write!(f, " expect {}", outcome_text(expected))?;
        }
        Ok(())
    }

    fn write_view(
        &self,
        f: &mut fmt::Formatter<'_>,
        epoch: Option<u32>,
        shards: &[Shard],
        to: &[NodeId],
    ) -> fmt::Result {
        f.write_str("view ")?;
        if let Some(epoch) = epoch {
            write!(f, "{epoch}: ")?;
        }
        for (index, shard) in shards.iter().enumerate() {
            let separator = if index == 0 { "" } else { " | " };
            write!(f, "{separator}{} = {}", shard.name, self.nodes(&shard.nodes))?;
        }
        if !to.is_empty() {
            write!(f, " -> {}", self.nodes(to))?;
        }
        Ok(())
    }

    fn write_task(&self, f: &mut fmt::Formatter<'_>, task: &Task) -> fmt::Result {
        let keyword = if task.is_puzzle { "puzzle" } else { "task" };
        write!(f, "{keyword} {}", in_quotes(&task.text))?;
        for goal in &task.goals {
            // A goal is written like an expectation, except for the keyword.
            write!(f, "\n{}", goal.text(self.names).replacen("expect", "goal", 1))?;
        }
        if let Some(done) = &task.done {
            write!(f, "\ndone {}", in_quotes(done))?;
        }
        for (condition, done) in &task.conditional_done {
            // So is a condition, which may also be written like a `set` statement.
            let statement = condition.text(self.names);
            let (_keyword, condition) = statement.split_once(' ').unwrap_or_default();
            write!(f, "\ndone {} if {condition}", in_quotes(done))?;
        }
        Ok(())
    }

    fn nodes(&self, nodes: &[NodeId]) -> String {
        nodes
            .iter()
            .map(|node| self.names.name(*node))
            .collect::<Vec<_>>()
            .join(" ")
    }

    fn links(&self, links: &Links) -> String {
        match links {
            Links::Between(groups) => groups
                .iter()
                .map(|group| self.nodes(group))
                .collect::<Vec<_>>()
                .join(" | "),
            Links::OneWay { from, to } => format!("{} -> {}", self.nodes(from), self.nodes(to)),
        }
    }
}

impl fmt::Display for QuizAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let keyword = if self.is_right { "right" } else { "wrong" };
        write!(f, "{keyword} {}: {}", in_quotes(&self.text), in_quotes(&self.why))
    }
}

/// Formats a message pattern, such as `Rumor`, `Rumor R1->*` or `R1->R2`.
pub(super) fn pattern_text(pattern: &Pattern, names: &Names) -> String {
    let from = pattern.from.map_or("*", |node| names.name(node));
    let to = pattern.to.map_or("*", |node| names.name(node));
    match pattern.kind.as_deref() {
        Some(kind) if pattern.from.is_none() && pattern.to.is_none() => kind.into(),
        Some(kind) => format!("{kind} {from}->{to}"),
        None => format!("{from}->{to}"),
    }
}

/// Formats the outcome of an operation as it is written after `expect`.
pub(crate) fn outcome_text(expected: &ExpectedOutcome) -> String {
    match expected {
        ExpectedOutcome::Ok => "ok".into(),
        ExpectedOutcome::Unknown => "unknown".into(),
        ExpectedOutcome::UnknownClosed => "unknown-closed".into(),
        ExpectedOutcome::OkAt(version) => format!("ok @{version}"),
        ExpectedOutcome::RefusedAt(version) => format!("refused @{version}"),
        ExpectedOutcome::ValueAt(versioned) => format!("{} @{}", versioned.value, versioned.version),
        ExpectedOutcome::Unavailable => "unavailable".into(),
        ExpectedOutcome::Items(items) if items.is_empty() => "nothing".into(),
        ExpectedOutcome::Items(items) => {
            let items: Vec<String> = items
                .iter()
                .map(|(key, values)| format!("{key} = {}", DisplayValues(values)))
                .collect();
            items.join(", ")
        }
        ExpectedOutcome::Pending => "pending".into(),
        ExpectedOutcome::Values(values) => DisplayValues(values).to_string(),
        ExpectedOutcome::Refused => "refused".into(),
        ExpectedOutcome::Batch(results) => {
            let results: Vec<String> = results.iter().map(|result| DisplayValues(result).to_string()).collect();
            format!("batch {{ {} }}", results.join(", "))
        }
    }
}

pub(super) fn operation_text(op: &KVSOperation) -> String {
    match op {
        // The operation's own `Display` writes a version as `if v2`, but schedules spell it `@2`.
        KVSOperation::PutIf(key, value, version) => format!("put {key}={value} @{version}"),
        op => format!("{op}"),
    }
}
