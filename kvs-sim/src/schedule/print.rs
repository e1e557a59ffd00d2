//! Prints statements. [`parse`](super::parse) reads the text back to equal statements.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::{in_quotes, quoted};
use kvs_process::message::OpenTraffic;
use kvs_process::model::{KVSOperation, ShownValues};
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::Span;

use super::tokens::fate_word;
use super::{
    AllowedMove, ChapterRole, Control, Excerpt, Expected, Hole, Line, OptionControl, OrderTask, SceneButton,
    SceneHeader, Schedule, ShownCode, Slider, Statement, Suggestion, Task,
};
use crate::{Input, Links, Pattern};

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (word, text) in [("title", &self.header.title), ("rule", &self.header.rule)] {
            if let Some(text) = text {
                writeln!(f, "{word} {}", in_quotes(text))?;
            }
        }
        write!(f, "zoo {}", quoted(self.config.name()))?;
        for (option, value) in self.config.changes() {
            write!(f, " {}={value}", option.name)?;
        }
        writeln!(f, "\nseed {}", self.seed)?;
        // A change of options may have removed nodes that have a name.
        let names = self.names();
        let given = self.config.names.iter().filter(|(node, _)| names.node(node).is_some());
        let given: Vec<String> = given.map(|(node, name)| format!("{node}={name}")).collect();
        if !given.is_empty() {
            writeln!(f, "names {}", given.join(" "))?;
        }
        direction(&self.header, &names, f)?;
        lines(&self.lines, &names, f)?;
        let Some(second) = &self.fixed else { return Ok(()) };
        if second.config == self.config {
            writeln!(f, "instead")?;
            return lines(second.lines.get(self.before_last_text().len()..).unwrap_or_default(), &names, f);
        }
        write!(f, "fix")?;
        for (option, value) in second.config.changes_since(&self.config) {
            write!(f, " {}={value}", option.name)?;
        }
        writeln!(f)?;
        lines(&second.lines, &second.names(), f)
    }
}

fn lines(lines: &[Line], names: &Names, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    lines.iter().try_for_each(|line| writeln!(f, "{}", NamedStatement { statement: &line.statement, names }))
}

impl fmt::Display for Excerpt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.function)?;
        for (word, line) in [("from", &self.from), ("until", &self.until)] {
            if let Some(line) = line {
                write!(f, " {word} {}", in_quotes(line))?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Hole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "hole {}: {}", self.lines, in_quotes(&self.text))?;
        self.folds.iter().try_for_each(|(lines, label)| writeln!(f, "fold {lines}: {}", in_quotes(label)))?;
        self.attacks.iter().try_for_each(|path| writeln!(f, "attack {}", in_quotes(path)))?;
        if !self.sizes.is_empty() {
            f.write_str("servers")?;
            self.sizes.iter().try_for_each(|size| write!(f, " {size}"))?;
            writeln!(f)?;
        }
        self.code.iter().try_for_each(|line| writeln!(f, "| {line}"))?;
        for Suggestion { answer, code, changes } in &self.suggestions {
            writeln!(f, "suggestion {answer}")?;
            code.iter().try_for_each(|line| writeln!(f, "| {line}"))?;
            for (old, new) in changes {
                writeln!(f, "also {} -> {}", in_quotes(old), in_quotes(new))?;
            }
        }
        Ok(())
    }
}

/// Prints the header lines that come after the store.
fn direction(front: &SceneHeader, names: &Names, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    if let Some(figure) = front.figure {
        writeln!(f, "figure {}", figure.name())?;
    }
    if !front.hidden.is_empty() {
        writeln!(f, "hide {}", front.hidden.join(" "))?;
    }
    if !front.card.is_empty() {
        writeln!(f, "card {}", front.card.join(" "))?;
    }
    moves(front, names, f)?;
    let extras = [
        ("quorums", front.shows_quorums),
        ("clocks", front.shows_clocks),
        ("people", front.shows_people),
        ("path", front.shows_path),
    ];
    for (extra, is_shown) in extras {
        if is_shown {
            writeln!(f, "show {extra}")?;
        }
    }
    if let Some(speed) = front.speed {
        writeln!(f, "speed {speed}")?;
    }
    if let Some(ShownCode { file, functions, hole }) = &front.listing {
        writeln!(f, "listing {} {}", in_quotes(file), functions.join(" "))?;
        if let Some(hole) = hole {
            write!(f, "{hole}")?;
        }
    }
    match &front.carry {
        Some(ChapterRole::Rule { number, topic }) => writeln!(f, "carry {number} {}", in_quotes(topic))?,
        Some(ChapterRole::All) => writeln!(f, "carry all")?,
        None => {}
    }
    if let Some(lattice) = &front.lattice {
        write!(f, "{lattice}")?;
    }
    for OrderTask { guarantee, text, done } in &front.orders {
        writeln!(f, "order {} {}: {}", guarantee.name(), in_quotes(text), in_quotes(done))?;
    }
    for SceneButton { label, statements } in &front.buttons {
        let label = label.as_deref().map_or_else(String::new, |label| in_quotes(label) + " ");
        let statements: Vec<String> = statements.iter().map(|statement| line(statement, names)).collect();
        writeln!(f, "button {label}{}", statements.join("; "))?;
    }
    for control in &front.controls {
        match control {
            Control::Setting(OptionControl { option, label, values, is_range }) => match &values[..] {
                [first, .., last] if *is_range => {
                    writeln!(f, "setting {option} {} {first} to {last}", in_quotes(label))?;
                }
                _ => writeln!(f, "setting {option} {} {}", in_quotes(label), values.join(" "))?,
            },
            Control::Dial(Slider { label, positions, start, template }) => {
                let [first, second, last, start] = [0, 1, positions.len() - 1, *start].map(|index| positions[index].0);
                let (label, step) = (in_quotes(label), second.abs_diff(first));
                writeln!(f, "dial {label} {first} to {last} by {step} from {start}: {template}")?;
            }
        }
    }
    Ok(())
}

/// Prints the header lines of a puzzle.
fn moves(front: &SceneHeader, names: &Names, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for AllowedMove { timer, nodes } in &front.allowed {
        match timer {
            Some((timer, label)) => write!(f, "allow fire {timer} {}", in_quotes(label))?,
            None => write!(f, "allow reboot")?,
        }
        nodes.iter().try_for_each(|node| write!(f, " {}", names.name(*node)))?;
        writeln!(f)?;
    }
    front.network.manual.iter().try_for_each(|each| writeln!(f, "allow deliver{}", pattern(each, names)))?;
    for request in front.finish.iter().flat_map(|finish| &finish.statements) {
        writeln!(f, "finish {}", line(request, names))?;
    }
    for automatic in &front.network.automatic {
        let timer = automatic.timer.as_ref().map(|timer| format!(": fire {timer}"));
        writeln!(f, "auto{}{}", pattern(&automatic.pattern, names), timer.unwrap_or_default())?;
    }
    Ok(())
}

pub(super) fn line(statement: &Statement, names: &Names) -> String {
    NamedStatement { statement, names }.to_string()
}

struct NamedStatement<'a> {
    statement: &'a Statement,
    names: &'a Names,
}

impl fmt::Display for NamedStatement<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |node: &NodeId| self.names.name(*node);
        match self.statement {
            Statement::Call { client, call, expect } => {
                write!(f, "{}: ", name(client))?;
                match &call.op {
                    // In a schedule, `v2` would be a value.
                    KVSOperation::PutIf(key, value, version) => write!(f, "put {key}={value} @{version}")?,
                    op => write!(f, "{op}")?,
                }
                if let Some(to) = &call.to {
                    write!(f, " -> {}", name(to))?;
                }
                match expect {
                    Some(expected) => write!(f, " expect {}", outcome(expected)),
                    None => Ok(()),
                }
            }
            Statement::Act(Input::Traffic(None)) => f.write_str("traffic off"),
            Statement::Act(Input::Traffic(Some(traffic))) => {
                write!(f, "traffic every {} keys {} reads {}%", traffic.every, traffic.keys, traffic.reads_percent)
            }
            Statement::Act(Input::OpenTraffic(None)) => f.write_str("open-traffic off"),
            Statement::Act(Input::OpenTraffic(Some(traffic))) => {
                let OpenTraffic { rate, keys, reads_percent, popular_percent } = traffic;
                write!(f, "open-traffic {rate}/s keys {keys} reads {reads_percent}%")?;
                if *popular_percent > 0 { write!(f, " popular {popular_percent}%") } else { Ok(()) }
            }
            Statement::Act(Input::Fill(keys)) => write!(f, "fill {keys}"),
            Statement::Act(Input::Watch { client, watch }) => {
                let verb = if watch.is_on { "subscribe" } else { "unsubscribe" };
                write!(f, "{}: {verb} ", name(client))?;
                if !watch.prefix.as_str().is_empty() {
                    write!(f, "{} ", watch.prefix)?;
                }
                write!(f, "-> {}", name(&watch.server))
            }
            Statement::View { epoch, shards, to } => {
                f.write_str("view ")?;
                if let Some(epoch) = epoch {
                    write!(f, "{epoch}: ")?;
                }
                for (index, shard) in shards.iter().enumerate() {
                    let glue = if index == 0 { "" } else { " | " };
                    write!(f, "{glue}{} = {}", shard.name, self.nodes(&shard.nodes))?;
                }
                if to.is_empty() { Ok(()) } else { write!(f, " -> {}", self.nodes(to)) }
            }
            Statement::Join(nodes) => write!(f, "join {}", self.nodes(nodes)),
            Statement::Leave(nodes) => write!(f, "leave {}", self.nodes(nodes)),
            Statement::Act(Input::Lost(shard)) => write!(f, "lost {shard}"),
            Statement::Act(Input::Cut(links)) => write!(f, "cut {}", self.links(links)),
            Statement::Act(Input::Heal(links)) => write!(f, "heal {}", self.links(links)),
            Statement::Act(Input::HealAll) => f.write_str("heal"),
            Statement::Act(Input::Crash(node)) => write!(f, "crash {}", name(node)),
            Statement::Act(Input::Restart(node)) => write!(f, "restart {}", name(node)),
            Statement::Act(Input::Wipe(node)) => write!(f, "wipe {}", name(node)),
            Statement::Act(Input::DamageFile { node, how, byte }) => write!(f, "{} {} {byte}", how.name(), name(node)),
            Statement::Act(Input::FlipBit { node, byte }) => write!(f, "flip-bit {} {byte}", name(node)),
            Statement::Act(Input::Pause(node)) => write!(f, "pause {}", name(node)),
            Statement::Act(Input::Resume(node)) => write!(f, "resume {}", name(node)),
            Statement::Act(Input::Clock { node, offset_us }) => {
                let sign = if *offset_us < 0 { '-' } else { '+' };
                write!(f, "clock {} {sign}{}", name(node), Span::from_us(offset_us.unsigned_abs()))
            }
            Statement::Act(Input::ClockSpeed { node, percent }) => write!(f, "clock {} {percent}%", name(node)),
            Statement::Act(Input::Slow { node, by }) => write!(f, "slow {} {by}", name(node)),
            Statement::Links { links, changes } => {
                f.write_str("links")?;
                if let Some(links) = links {
                    write!(f, " {}", self.links(links))?;
                }
                changes.iter().try_for_each(|(option, value)| write!(f, " {option}={value}"))
            }
            Statement::PacketLoss { requests, replies } => {
                f.write_str("packet-loss")?;
                let rates = [("requests", requests), ("replies", replies)];
                rates
                    .into_iter()
                    .filter_map(|(what, loss)| Some((what, (*loss)?)))
                    .try_for_each(|(what, loss)| write!(f, " {what}={}", OptionValue::Percent(loss)))
            }
            Statement::Act(Input::Fire { timer, node }) => write!(f, "fire {} {}", timer, name(node)),
            Statement::Message { fate, pattern: which, index } => {
                write!(f, "{}{}", fate_word(*fate), pattern(which, self.names))?;
                index.map_or(Ok(()), |index| write!(f, " #{index}"))
            }
            Statement::Act(Input::DropNext(which)) => write!(f, "drop next{}", pattern(which, self.names)),
            // All other inputs have statements of their own, which refer to the state of the run.
            Statement::Act(_) => Ok(()),
            Statement::Run(span) => write!(f, "run {span}"),
            Statement::Step(events) => write!(f, "step {events}"),
            Statement::At { time, events: None } => write!(f, "at {time}"),
            Statement::At { time, events: Some(events) } => write!(f, "at {time} after {events}"),
            Statement::Settle => f.write_str("settle"),
            Statement::Say(text) => write!(f, "say {}", in_quotes(text)),
            Statement::Ask { question, answers } => {
                write!(f, "ask {}", in_quotes(question))?;
                answers.iter().try_for_each(|answer| write!(f, "\n{answer}"))
            }
            Statement::Task(Task { text, goals, done, is_puzzle }) => {
                write!(f, "{} {}", if *is_puzzle { "puzzle" } else { "task" }, in_quotes(text))?;
                for goal in goals {
                    write!(f, "\n{}", line(goal, self.names).replacen("expect", "goal", 1))?;
                }
                done.as_deref().map_or(Ok(()), |done| write!(f, "\ndone {}", in_quotes(done)))
            }
            Statement::Set { option, value } => write!(f, "set {option}={value}"),
            Statement::Note { node, text } => write!(f, "note {} {}", name(node), in_quotes(text)),
            Statement::Highlight(part) => write!(f, "highlight {part}"),
            Statement::ExpectHeld { node, key, values } => {
                write!(f, "expect {} {key} = {}", name(node), ShownValues(values))
            }
            Statement::ExpectAgree(agree) => f.write_str(if *agree { "expect agree" } else { "expect disagree" }),
            Statement::ExpectUp { node, up } => write!(f, "expect {} {}", name(node), if *up { "up" } else { "down" }),
            Statement::ExpectLast { client, expected } => write!(f, "expect {} {}", name(client), outcome(expected)),
            Statement::ExpectVerdict { guarantee, holds } => {
                write!(f, "expect {} {}", guarantee.name(), if *holds { "holds" } else { "broken" })
            }
            Statement::ExpectViolation(id) => write!(f, "expect invariant {} broken", quoted(id)),
            Statement::ExpectHeard { client, notices } => {
                write!(f, "expect heard {}", name(client))?;
                if notices.is_empty() {
                    return f.write_str(" nothing");
                }
                notices.iter().try_for_each(|notice| write!(f, " {}", in_quotes(notice)))
            }
            Statement::ExpectMark { mark, node } => write!(f, "expect mark {} {}", quoted(mark), name(node)),
        }
    }
}

impl NamedStatement<'_> {
    fn nodes(&self, nodes: &[NodeId]) -> String {
        nodes.iter().map(|node| self.names.name(*node)).collect::<Vec<_>>().join(" ")
    }

    fn links(&self, links: &Links) -> String {
        match links {
            Links::Between(groups) => groups.iter().map(|group| self.nodes(group)).collect::<Vec<_>>().join(" | "),
            Links::OneWay { from, to } => format!("{} -> {}", self.nodes(from), self.nodes(to)),
        }
    }
}

/// Prints a pattern after a space.
fn pattern(pattern: &Pattern, names: &Names) -> String {
    let kind = pattern.kind.as_deref();
    let kind = kind.map_or_else(String::new, |kind| format!(" {kind}"));
    if !kind.is_empty() && pattern.from.is_none() && pattern.to.is_none() {
        return kind;
    }
    let end = |node: Option<NodeId>| node.map_or("*", |node| names.name(node));
    format!("{kind} {}->{}", end(pattern.from), end(pattern.to))
}

pub(super) fn outcome(expected: &Expected) -> String {
    match expected {
        Expected::Ok => "ok".into(),
        Expected::Unknown => "unknown".into(),
        Expected::UnknownClosed => "unknown-closed".into(),
        Expected::OkAt(version) => format!("ok @{version}"),
        Expected::RefusedAt(version) => format!("refused @{version}"),
        Expected::ValueAt(versioned) => format!("{} @{}", versioned.value, versioned.version),
        Expected::Unavailable => "unavailable".into(),
        Expected::Items(items) if items.is_empty() => "nothing".into(),
        Expected::Items(items) => {
            let shown = items.iter().map(|(key, values)| format!("{key} = {}", ShownValues(values)));
            shown.collect::<Vec<_>>().join(", ")
        }
        Expected::Pending => "pending".into(),
        Expected::Values(values) => ShownValues(values).to_string(),
        Expected::Refused => "refused".into(),
        Expected::Batch(results) => {
            let results: Vec<String> = results.iter().map(|result| ShownValues(result).to_string()).collect();
            format!("batch {{ {} }}", results.join(", "))
        }
    }
}
