//! Says what the anomaly needs, and what prevents it.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_core::disk::FileDamage;
use kvs_core::environment::LinkOptions;
use kvs_core::op::{KVSOperation, Outcome};
use kvs_core::process::NodeId;
use kvs_core::server::Message;
use kvs_core::time::Span;
use kvs_core::zoo::{Kind, OptionSpec, OptionValue};

use super::{list, span, term, time, values};
use crate::check::explain::contradiction::write_of;
use crate::check::explain::{Contradiction, Ending, Experiment, Explanation, Fact, Statement};
use crate::{Fate, Input, Links, Pattern};

impl Explanation {
    /// Says a fact, and how its experiment ends.
    pub fn tell(&self, fact: &Fact) -> String {
        // Several faults can have the same effect.
        let is_first = |effect: &&str| {
            let first = self.facts.iter().find(|it| self.effect(it) == Some(*effect));
            first.is_none_or(|first| self.state(first) == self.state(fact))
        };
        let is_crash_enough =
            matches!(fact.statement, Statement::Fault { is_crash_enough: true, down_since: None, .. });
        let crash = is_crash_enough.then(|| "A crash that spares the disk causes the anomaly, too.".into());
        let effect = self.effect(fact).filter(is_first).map(String::from);
        let guarantee = self.anomaly.guarantee;
        let is_unclaimed =
            |it: &&Experiment| it.recording.architecture.claims().iter().all(|it| it.guarantee != guarantee);
        let limit = fact.experiment.as_ref().filter(|_| fact.is_remedy()).filter(is_unclaimed);
        let limit = limit.map(|_| format!("Even then, the store doesn't guarantee {}.", term(guarantee)));
        let rest = [effect, self.result(fact), crash, limit];
        rest.into_iter().flatten().fold(self.state(fact), |text, next| format!("{text} {next}"))
    }

    /// Says the rule of the store behind an event, or what a fault of this kind can do to it in any run.
    fn effect(&self, fact: &Fact) -> Option<&'static str> {
        match &fact.statement {
            Statement::Event(event) | Statement::Fault { loss: Some(event), .. } => self.rule(event),
            Statement::Fault { input: Input::ClockSpeed { percent, .. }, .. } => match percent {
                ..100 => Some("With a slow clock, a server's timers fire late."),
                100 => None,
                _ => Some("With a fast clock, a server's timers fire early."),
            },
            _ => None,
        }
    }

    /// Says how the experiment of a fact ends.
    pub fn result(&self, fact: &Fact) -> Option<String> {
        let experiment = fact.experiment.as_ref()?;
        let change = match &fact.statement {
            Statement::Option { option, .. } => {
                format!("with {}={}", option.name, experiment.recording.architecture.option(option.name)?)
            }
            Statement::NoFault => "without them".into(),
            Statement::BetterStore { left_out: 0, .. } | Statement::BetterOption(..) => {
                "of the same requests and faults".into()
            }
            Statement::BetterStore { left_out, .. } => {
                let steps = if *left_out == 1 { "step" } else { "steps" };
                format!(
                    "of the same requests and faults, except for {left_out} {steps} about this store's own messages, \
                     timers, files or members"
                )
            }
            Statement::Fault { input: Input::View { .. }, .. } => "without this change".into(),
            Statement::Fault { input, message, .. } => {
                format!("without this {}", self.fault(input, message.as_ref()).0)
            }
            Statement::Event(_) | Statement::Unaware(..) => return None,
        };
        let others = experiment.also_without.iter().filter_map(|other| match other {
            Statement::Fault { at, input, message, .. } => {
                let of = match input {
                    Input::Crash(node) | Input::Wipe(node) | Input::Pause(node) => format!(" of {}", self.name(*node)),
                    _ => String::new(),
                };
                Some(format!("without the {}{of} at {}", self.fault(input, message.as_ref()).0, time(*at)))
            }
            Statement::Option { option, .. } => {
                Some(format!("with {}={}", option.name, experiment.recording.architecture.option(option.name)?))
            }
            _ => None,
        });
        let others = match &*experiment.also_without {
            all @ [Statement::Fault { at: first, .. }, _, .., Statement::Fault { at: last, .. }] => {
                vec![format!("without {} other faults between {} and {}", all.len(), time(*first), time(*last))]
            }
            _ => others.collect(),
        };
        let change = list([vec![change], others].concat());
        let ending = match &experiment.ending {
            Ending::Recurs if experiment.recording.seed == self.seed => "the anomaly also happens".into(),
            Ending::Recurs => "the anomaly also happens, with another seed".into(),
            Ending::Replies(replies) => {
                let replies: Vec<String> = replies.iter().map(|(index, it)| self.gets(*index, it.as_ref())).collect();
                let server = experiment.elsewhere.map(|server| format!("from another server, {}", self.name(server)));
                let early = experiment.early.map(|at| format!("as early as {}", time(at)));
                let how = Vec::from_iter(
                    server.into_iter().chain(early).filter(|_| fact.is_cause() && fact.event().is_none()),
                );
                match &*replies {
                    [only] if !how.is_empty() => format!("{only}, but gets that answer {}", how.join(", ")),
                    [one, other] if one == other => format!("{one} both times"),
                    _ => replies.join(", and "),
                }
            }
            Ending::Allowed if self.architecture.transactions().is_some() => {
                format!(
                    "the clients get the same values, but from versions that {} allows",
                    term(self.anomaly.guarantee)
                )
            }
            Ending::Allowed => {
                format!("the replies are the same, but in an order that {} allows", term(self.anomaly.guarantee))
            }
            Ending::Unsent(index) => {
                format!(
                    "{} is still waiting for an earlier reply, and has not sent this “{}”",
                    self.client(*index),
                    self.operations[*index].op()
                )
            }
            Ending::Gone => "this anomaly is gone".into(),
            Ending::Kept => format!("{} is not lost", self.written(self.anomaly.subject)),
            Ending::Converged => "the replicas become equal".into(),
        };
        let is_other = |(index, outcome): &(usize, Option<Outcome>)| {
            let (Contradiction::Missed { key, write, .. }, Some(Outcome::Ok(response))) =
                (&self.contradiction, outcome)
            else {
                return false;
            };
            let written = write_of(&self.operations[*write], key).filter(|_| *index == self.anomaly.subject);
            written.zip(response.values()).is_some_and(|(write, found)| !write.is_in(found))
        };
        let note = match &experiment.ending {
            _ if experiment.is_broken => format!(" That run still breaks {}.", term(self.anomaly.guarantee)),
            ending if fact.is_remedy() && ending.is_silent() => " A missing answer is not a wrong one.".into(),
            Ending::Replies(replies) if replies.len() > 1 || replies.iter().any(is_other) => {
                format!(
                    " {} {}.",
                    if replies.len() > 1 { "These replies satisfy" } else { "That reply satisfies" },
                    term(self.anomaly.guarantee)
                )
            }
            _ => String::new(),
        };
        Some(format!("In a replay {change}, {ending}.{note}"))
    }

    /// Returns the name of a fact's experiment: `Without the cut`.
    pub fn title(&self, fact: &Fact) -> String {
        match &fact.statement {
            Statement::Fault { input, message, .. } => format!("Without the {}", self.fault(input, message.as_ref()).0),
            Statement::Option { option, .. } => format!("With the default of “{}”", option.label),
            Statement::BetterOption(option, value) => format!("With “{}” {}", option.label, label(option, *value)),
            Statement::BetterStore { store, .. } => store.title.into(),
            Statement::NoFault | Statement::Event(_) | Statement::Unaware(..) => "Without faults".into(),
        }
    }

    /// Says a fact.
    pub(super) fn state(&self, fact: &Fact) -> String {
        match &fact.statement {
            Statement::Event(event) => self.event(event),
            Statement::Unaware(one, other) => {
                let [(first, mine), (second, theirs)] = [*one, *other].map(|it| (self.client(it), self.written(it)));
                if let KVSOperation::Delete(key) = self.operations[*one].op() {
                    let rule = "This store deletes only values that the client has read or written.";
                    return format!("{first} deleted {key} without having read {}. {rule}", self.write(*other));
                }
                let writes = match first == second {
                    true => format!("{first} wrote {mine} and {theirs} in two sessions, which count as two clients"),
                    false => format!("{first} wrote {mine} and {second} wrote {theirs}"),
                };
                let rule = "This store keeps such values side by side, until a client that has read them writes.";
                format!("{writes}. Neither client had read the other one's write. {rule}")
            }
            Statement::Fault { at, until, input, message, down_since, loss, .. } => {
                let what = match (input, down_since) {
                    (Input::Wipe(node), Some(since)) => {
                        format!("{}, down since {}, lost its disk", self.name(*node), time(*since))
                    }
                    _ => self.fault(input, message.as_ref()).1,
                };
                let at = time(*at);
                match (loss, until.map(time), input) {
                    (Some(loss), ..) => self.event(loss),
                    (_, Some(until), Input::Crash(_) | Input::Wipe(_)) => {
                        format!("At {at}, {what}. It restarted at {until}.")
                    }
                    (_, Some(until), _) => format!("At {at}, {what}, until {until}."),
                    (_, None, _) => format!("At {at}, {what}."),
                }
            }
            Statement::Option { option, value, mark } => {
                let is = format!("The option “{}” is {}", option.label, label(option, *value));
                match mark {
                    Some((at, node, mark)) => format!("{is}: at {}, {} {}.", time(*at), self.name(*node), mark.0),
                    None => format!("{is}. ({})", option.help),
                }
            }
            Statement::NoFault if fact.experiment.is_some() => "The faults of this run are not needed.".into(),
            Statement::NoFault => "No fault is needed: this run has none.".into(),
            Statement::BetterOption(option, value) => {
                let verb = if option.kind == Kind::Switch { "turn" } else { "set" };
                let to = if option.kind == Kind::Switch {
                    value.to_string()
                } else {
                    format!("to {}", label(option, *value))
                };
                format!("To prevent the anomaly, {verb} “{}” {to} ({}={value}).", option.label, option.name)
            }
            Statement::BetterStore { store, .. } => format!("{} prevents the anomaly.", store.title),
        }
    }

    /// Says what the client of an operation gets in an experiment.
    fn gets(&self, index: usize, outcome: Option<&Outcome>) -> String {
        let (client, op) = (self.client(index), self.operations[index].op());
        match (outcome, op) {
            (Some(Outcome::Ok(response)), KVSOperation::Get(key)) if let Some(found) = response.values() => {
                // Open traffic goes on in a replay that takes longer.
                let is_new = |value| self.operations.iter().all(|it| !it.op().puts().contains(&(key, value)));
                let note =
                    if found.iter().any(is_new) { ", which the random traffic goes on to write there" } else { "" };
                format!("{client} reads {}{note}", values(key, found))
            }
            (Some(Outcome::Ok(response)), KVSOperation::MGet(_))
                if let Some(item) =
                    response.items().iter().find(|item| Some(&item.key) == self.contradiction.key()) =>
            {
                format!("{client} reads {}", values(&item.key, &item.values))
            }
            // The client names the version that it knows, which can be another one there.
            (Some(Outcome::Ok(response)), KVSOperation::PutIf(key, value, _)) if response.refusal().is_none() => {
                format!("{client} gets “{response}” for its write of {key}={value}")
            }
            (Some(Outcome::Ok(response)), _) if response.refusal().is_some() => format!("{client}'s “{op}” is refused"),
            (Some(Outcome::Ok(response)), _)
                if response.is_confirmation() && self.architecture.versioned().is_none() =>
            {
                format!("{client}'s “{op}” succeeds")
            }
            (Some(Outcome::Ok(response)), _) => format!("{client} gets “{response}” for “{op}”"),
            _ if op.is_write() => format!("{client} gets no confirmation for “{op}”"),
            _ => format!("{client} gets no answer to “{op}”"),
        }
    }

    /// Returns a noun for a fault, and a clause that tells it.
    fn fault(&self, input: &Input, message: Option<&Pattern>) -> (&'static str, String) {
        let name = |node: &NodeId| self.name(*node);
        let percent = |probability| OptionValue::Percent(probability);
        let lossy = |links: String, it: &LinkOptions| {
            let (loss, copies) = (percent(it.loss), percent(it.duplication));
            let delays = format!("delays of {} to {}", span(it.latency_min), span(it.latency_max));
            ("change of the links", format!("{links} were set to {loss} loss, {copies} duplication and {delays}"))
        };
        match input {
            Input::Cut(Links::Between(groups)) if let [one, other] = *groups.concat() => {
                ("cut", format!("the link between {} and {} was cut", name(&one.min(other)), name(&one.max(other))))
            }
            Input::Cut(Links::OneWay { from, to }) if let ([from], [to]) = (&**from, &**to) => {
                ("cut", format!("the link from {} to {} was cut, in this direction only", name(from), name(to)))
            }
            Input::Cut(links) => ("cut", format!("{} were cut", self.links(links))),
            Input::Crash(node) => ("crash", format!("{} crashed", name(node))),
            Input::Wipe(node) => ("lost disk", format!("{} crashed and lost its disk", name(node))),
            Input::Pause(node) => ("pause", format!("{} was paused", name(node))),
            Input::Slow { node, by } => {
                ("slow server", format!("{} became {} slower per message", name(node), span(*by)))
            }
            Input::Clock { node, offset_us } => {
                let (by, way) =
                    (span(Span::from_us(offset_us.unsigned_abs())), if *offset_us < 0 { "behind" } else { "ahead" });
                ("wrong clock", format!("the clock of {} was set {by} {way}", name(node)))
            }
            Input::ClockSpeed { node, percent } => {
                ("wrong clock", format!("the clock of {} began to run at {percent} % speed", name(node)))
            }
            Input::FlipBit { node, .. } => ("flipped bit", format!("a bit flipped on the disk of {}", name(node))),
            Input::DamageFile { node, how, .. } => {
                let how = if *how == FileDamage::Removed { "went missing" } else { "lost its end" };
                ("damage", format!("a file of {} {how}", name(node)))
            }
            Input::Fire { node, timer } => {
                ("early timer", format!("the timer “{}” of {} fired early", timer.name(), name(node)))
            }
            Input::Hold(pattern) => ("delay", format!("the network began to hold back each {}", self.message(pattern))),
            Input::DropNext(pattern) => ("loss", format!("the next {} was set to be dropped", self.message(pattern))),
            Input::Message { fate, .. } => {
                let (noun, verb) = match fate {
                    Fate::Drop => ("loss", "dropped"),
                    Fate::Duplicate => ("duplicate", "duplicated"),
                    Fate::Hold | Fate::Release => ("delay", "held back"),
                    Fate::Deliver => ("early message", "delivered at once"),
                };
                (noun, format!("one {} was {verb}", self.message(message.unwrap_or(&Pattern::default()))))
            }
            Input::LinksEverywhere(options) => lossy("all links".into(), options),
            Input::LinksBetween(links, options) => lossy(self.links(links), options),
            Input::PacketLoss(loss) => {
                let (requests, replies) = (percent(loss.requests), percent(loss.replies));
                ("packet loss", format!("packet loss was set to {requests} of requests and {replies} of replies"))
            }
            Input::Lost(shard) => ("lost shard", format!("shard {shard} was declared lost")),
            Input::View { view, .. } => {
                let members: Vec<String> = view.nodes().map(|node| name(&node).into()).collect();
                ("new members", format!("the members changed to {}", list(members)))
            }
            // Requests and repairs are no suspects.
            _ => ("fault", "a fault happened".into()),
        }
    }

    fn links(&self, links: &Links) -> String {
        let group = |nodes: &[NodeId]| nodes.iter().map(|node| self.name(*node)).collect::<Vec<_>>().join(", ");
        match links {
            Links::OneWay { from, to } => format!("the links from {} to {} (one way)", group(from), group(to)),
            Links::Between(groups) => {
                format!(
                    "the links between {}",
                    list(groups.iter().map(|nodes| format!("{{{}}}", group(nodes))).collect())
                )
            }
        }
    }

    /// Describes a message by its kind and link: `Rumor message from R1 to R2`.
    fn message(&self, Pattern { kind, from, to }: &Pattern) -> String {
        let kind = kind.and_then(|kind| Message::KINDS.get(usize::from(kind))).filter(|kind| **kind != "Message");
        let end = |word: &str, node: &Option<NodeId>| node.map(|node| format!(" {word} {}", self.name(node)));
        let parts = [kind.map(|kind| format!("{kind} ")), Some("message".into()), end("from", from), end("to", to)];
        parts.into_iter().flatten().collect()
    }
}

/// Returns the value of an option as the page shows it: `off`, `“Local”`.
fn label(option: &OptionSpec, value: OptionValue) -> String {
    match (option.kind, value) {
        (Kind::Choice(names), OptionValue::Choice(chosen)) => {
            format!("“{}”", names.iter().find(|(name, _)| *name == chosen).map_or(chosen, |(_, label)| label))
        }
        _ => value.to_string(),
    }
}
