//! Describes the events and inputs of a run in English.
//!
//! The playground's log, the command line, reports and captions share these descriptions, and the helpers that format
//! lists, counts and durations.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::disk::FileDamage;
use kvs_process::message::Message;
use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::LossReason;
use kvs_process::store::{LinkOptions, Names};
use kvs_process::time::{Span, Time};

use crate::world::World;
use crate::{Fate, Input, Links, Pattern, TraceEntry, TraceEvent};

/// Describes a trace entry in a sentence. Returns `None` for a redundant entry, such as an input whose effect has an
/// entry of its own.
pub fn describe(entry: &TraceEntry, names: &Names) -> Option<String> {
    let name = |node: &NodeId| names.name(*node);
    Some(match &entry.event {
        TraceEvent::Sent { from, to, message, .. } => {
            message
                .label()
                .after(&format!("{} sends {} to {}", name(from), message.kind(), name(to)))
        }
        TraceEvent::Delivered { from, to, message, .. } => {
            message
                .label()
                .after(&format!("{} receives {} from {}", name(to), message.kind(), name(from)))
        }
        TraceEvent::Lost {
            from, to, message, why, ..
        } => {
            let why = match why {
                LossReason::Random => "the network lost it",
                LossReason::Cut => "the link is cut",
                LossReason::Down => "the receiver is down",
                LossReason::Dropped => "it was dropped",
                LossReason::Overload => "the receiver's queue is full",
            };
            format!("{} from {} to {} is lost: {why}", message.kind(), name(from), name(to))
        }
        TraceEvent::ToOutside {
            node,
            message: Message::Called(request),
        } => {
            format!("{} calls {}", name(node), request.op)
        }
        TraceEvent::ToOutside {
            node,
            message: Message::Noticed(noticed),
        } => {
            format!(
                "{} gets a notification from {}: {}",
                name(node),
                name(&noticed.server),
                noticed.notice
            )
        }
        TraceEvent::ToOutside {
            node,
            message: Message::Returned(returned),
        } => match &returned.outcome {
            Outcome::Ok(response) if response.refusal().is_some() => format!("{} is told: {response}", name(node)),
            Outcome::Ok(response @ KVSResponse::Custom(_)) => format!("{} is told: {response}", name(node)),
            Outcome::Ok(response) if !response.is_confirmation() => format!("{} reads {response}", name(node)),
            outcome => format!("{} returns: {outcome}", name(node)),
        },
        TraceEvent::Fired { node, timer } => format!("{}: {}", name(node), timer.label()),
        // Every node boots at the start of a run, so only later boots are worth mentioning.
        TraceEvent::Booted { .. } if entry.time == Time::ZERO => return None,
        TraceEvent::Booted { node } => format!("{} restarts", name(node)),
        TraceEvent::Crashed { node } => format!("{} crashes", name(node)),
        TraceEvent::Synced { node } => format!("{}: writes are on disk", name(node)),
        TraceEvent::Marked { node, mark, .. } => format!("{}: {}", name(node), mark.0),
        // These entries would be redundant, because their effect, such as a call or a crash, has its own entry.
        TraceEvent::FromOutside { .. }
        | TraceEvent::ToOutside { .. }
        | TraceEvent::Input(
            Input::Call { .. }
            | Input::Watch { .. }
            | Input::Crash(_)
            | Input::Restart(_)
            | Input::Fire { .. }
            | Input::Message { fate: Fate::Drop, .. }
            | Input::DropNext(_),
        ) => return None,
        TraceEvent::Input(input) => InputDescriber { names }.describe(input, None),
    })
}

/// Describes an input in a sentence. `world` must be the state before the input, so that a message which the input
/// drops or delivers can still be looked up.
pub fn describe_input(input: &Input, world: &World, names: &Names) -> String {
    let mut message = None;
    if let Input::Message { id, .. } = input
        && let Some((.., envelope)) = world.in_flight().into_iter().find(|(other, ..)| other == id)
    {
        let text = envelope.message.label().text();
        message = Some(format!(
            "`{text}` from {} to {}",
            names.name(envelope.from),
            names.name(envelope.to)
        ));
    }
    InputDescriber { names }.describe(input, message.as_deref())
}

/// Describes inputs, using the display names of their nodes.
struct InputDescriber<'a> {
    names: &'a Names,
}

impl InputDescriber<'_> {
    /// Describes an input in a clause. For an [`Input::Message`], `message` is the description of that message.
    fn describe(&self, input: &Input, message: Option<&str>) -> String {
        let name = |node: &NodeId| self.names.name(*node);
        match input {
            Input::Call { client, call } => {
                let to = call.to.map(|to| format!(" to {}", name(&to))).unwrap_or_default();
                format!("{} sends {}{to}", name(client), call.op)
            }
            Input::Watch { client, watch } => {
                let change = if watch.is_on { "on" } else { "off" };
                format!(
                    "the subscription of {} at {} is turned {change}",
                    name(client),
                    name(&watch.server)
                )
            }
            Input::Traffic(Some(traffic)) => {
                format!(
                    "random traffic is turned on: every client sends a request every {}",
                    traffic.every
                )
            }
            Input::Traffic(None) => "random traffic is turned off".into(),
            Input::OpenTraffic(Some(traffic)) => {
                format!("clients begin to send {} requests a second", traffic.rate)
            }
            Input::OpenTraffic(None) => "open traffic is turned off".into(),
            Input::Fill(keys) => format!("{keys} keys are written"),
            Input::Cut(links) => format!("{} cut", self.links_with_verb(links)),
            Input::Heal(links) => format!("{} healed", self.links_with_verb(links)),
            Input::HealAll => "all links are healed".into(),
            Input::LinksEverywhere(options) => format!("all links are set to {}", describe_link_options(options)),
            Input::LinksBetween(links, options) => {
                format!(
                    "{} set to {}",
                    self.links_with_verb(links),
                    describe_link_options(options)
                )
            }
            Input::PacketLoss(loss) => format!("packet loss is set: {loss}"),
            Input::Crash(node) => format!("{} crashes", name(node)),
            Input::Restart(node) => format!("{} restarts", name(node)),
            Input::Wipe(node) => format!("{} loses its disk", name(node)),
            Input::Pause(node) => format!("{} is paused", name(node)),
            Input::Resume(node) => format!("{} is resumed", name(node)),
            Input::Slow { node, by: Span::ZERO } => format!("{} is back to normal speed", name(node)),
            Input::Slow { node, by } => format!("{} is slowed down by {} per message", name(node), span(*by)),
            Input::Clock { node, offset_us: 0 } => format!("{}'s clock is corrected", name(node)),
            Input::Clock { node, offset_us } => {
                let direction = if *offset_us < 0 { "behind" } else { "ahead" };
                format!(
                    "{}'s clock is set {} {direction}",
                    name(node),
                    span(Span::from_us(offset_us.unsigned_abs()))
                )
            }
            Input::ClockSpeed { node, percent } => format!("{}'s clock now runs at {percent}% speed", name(node)),
            Input::FlipBit { node, .. } => format!("a bit is flipped on {}'s disk", name(node)),
            Input::DamageFile { node, how, .. } => match how {
                FileDamage::Zeroed => format!("the end of a file on {} is overwritten with zeros", name(node)),
                FileDamage::Cut => format!("a file on {} is cut short", name(node)),
                FileDamage::Removed => format!("a file on {} is removed", name(node)),
            },
            Input::Fire { node, timer } => {
                format!("{}'s {timer} timer fires early", name(node))
            }
            Input::Hold(pattern) => format!("each {} is held back", self.pattern(pattern)),
            Input::Release(pattern) => format!("each {} is released", self.pattern(pattern)),
            Input::DropNext(pattern) => format!("the next {} is set to be dropped", self.pattern(pattern)),
            Input::Message { fate, .. } => {
                let fate = match fate {
                    Fate::Drop => "dropped",
                    Fate::Duplicate => "duplicated",
                    Fate::Hold => "held back",
                    Fate::Release => "released",
                    Fate::Deliver => "delivered",
                };
                format!("{} is {fate}", message.unwrap_or("a message"))
            }
            Input::View { view, to } => {
                let members: Vec<_> = view.nodes().collect();
                let map = format!("shard map {}, with {},", view.epoch, self.node_list(&members));
                if to.is_empty() {
                    format!("{map} is announced")
                } else {
                    format!("{map} is announced to {}", self.node_list(to))
                }
            }
            Input::Lost(shard) => format!("shard {shard} is declared lost"),
        }
    }

    /// Describes messages by their kind and link: `Rumor message from R1 to R2`.
    fn pattern(&self, Pattern { kind, from, to }: &Pattern) -> String {
        let mut text = match kind.as_deref() {
            // Leave out a kind that is called "Message", to avoid the phrase "Message message".
            Some(kind) if kind != "Message" => format!("{kind} message"),
            _ => "message".into(),
        };
        if let Some(from) = from {
            text += &format!(" from {}", self.names.name(*from));
        }
        if let Some(to) = to {
            text += &format!(" to {}", self.names.name(*to));
        }
        text
    }

    /// Begins a clause about some links: `the link between S1 and S2 is`.
    fn links_with_verb(&self, links: &Links) -> String {
        match links {
            Links::Between(groups) if let [one, other] = *groups.concat() => {
                let first = self.names.name(one.min(other));
                let second = self.names.name(one.max(other));
                format!("the link between {first} and {second} is")
            }
            Links::Between(groups) => {
                let groups = groups.iter().map(|nodes| format!("{{{}}}", self.node_list(nodes)));
                format!("the links between {} are", list(groups.collect()))
            }
            Links::OneWay { from, to } => {
                let senders = self.node_list(from);
                let receivers = self.node_list(to);
                if from.len() == 1 && to.len() == 1 {
                    format!("the link from {senders} to {receivers} (one way) is")
                } else {
                    format!("the links from {senders} to {receivers} (one way) are")
                }
            }
        }
    }

    fn node_list(&self, nodes: &[NodeId]) -> String {
        nodes
            .iter()
            .map(|node| self.names.name(*node))
            .collect::<Vec<_>>()
            .join(", ")
    }
}

fn describe_link_options(links: &LinkOptions) -> String {
    let loss = OptionValue::Percent(links.loss);
    let duplication = OptionValue::Percent(links.duplication);
    let latency_min = span(links.latency_min);
    let latency_max = span(links.latency_max);
    format!("{loss} loss, {duplication} duplication and delays of {latency_min} to {latency_max}")
}

/// Joins words as in "a, b and c".
pub fn list(mut words: Vec<String>) -> String {
    let last = words.pop().unwrap_or_default();
    if words.is_empty() {
        last
    } else {
        format!("{} and {last}", words.join(", "))
    }
}

/// Formats a count with a noun whose plural ends in "s": `1 message`, `2 messages`.
pub fn counted(count: usize, noun: &str) -> String {
    if count == 1 {
        format!("1 {noun}")
    } else {
        format!("{count} {noun}s")
    }
}

/// Formats a duration in whole milliseconds: `35 ms`, `1.25 s`.
pub(crate) fn span(span: Span) -> String {
    match span.as_us() / 1_000 {
        ms @ ..1_000 => format!("{ms} ms"),
        ms => format!("{} s", ms as f64 / 1_000.0),
    }
}

/// Formats an instant in whole milliseconds.
pub(crate) fn time(time: Time) -> String {
    span(time.since(Time::ZERO))
}
