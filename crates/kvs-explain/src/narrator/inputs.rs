//! The sentences for what the user does to a cluster, such as cutting links.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::disk::FileDamage;
use kvs_process::message::Label;
use kvs_process::options::OptionValue;
use kvs_process::process::NodeId;
use kvs_process::store::{LinkOptions, Names};
use kvs_process::time::Span;
use kvs_sim::words::{list, span};
use kvs_sim::{Fate, Input, Links, Pattern};

use super::{NAMED_MAX, Quoting, messages};
use crate::events::{MessageOutcome, Transmission};

/// Describes an input in a sentence, without its period. `message` is the message that the input acts on, if that is
/// known. Returns `None` if the step of some node says what the input does.
pub(crate) fn describe(input: &Input, message: Option<&Transmission>, names: &Names) -> Option<String> {
    InputDescriber { names }.describe(input, message)
}

/// Describes one of the messages that match a pattern, without an article: `Rumor message from R1 to R2`.
pub fn describe_pattern(Pattern { kind, from, to }: &Pattern, names: &Names) -> String {
    let mut text = match kind.as_deref() {
        Some(kind) if kind != Label::UNNAMED_MESSAGE => format!("{kind} message"),
        _ => "message".into(),
    };
    if let Some(from) = from {
        text += &format!(" from {}", names.name(*from));
    }
    if let Some(to) = to {
        text += &format!(" to {}", names.name(*to));
    }
    text
}

/// Describes inputs, using the display names of their nodes.
struct InputDescriber<'a> {
    names: &'a Names,
}

impl InputDescriber<'_> {
    fn describe(&self, input: &Input, message: Option<&Transmission>) -> Option<String> {
        let name = |node: &NodeId| self.names.name(*node);
        Some(match input {
            Input::Call { .. } | Input::Crash(_) | Input::Restart(_) | Input::Fire { .. } => return None,
            Input::Connect { client, server } => {
                let server = server.map_or("the usual server", |server| self.names.name(server));
                format!("{} now sends requests to {server}", self.names.name(*client))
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
            Input::Cut(Links::Between(sides)) if sides.concat().len() > 2 => self.partition(sides),
            Input::Cut(links) => format!("{} cut", self.links_with_verb(links)),
            Input::Heal(links) => format!("{} healed", self.links_with_verb(links)),
            Input::HealAll => "the network heals, and all links work again".into(),
            Input::LinksEverywhere(options) => format!("all links are set to {}", describe_link_options(options)),
            Input::LinksBetween(links, options) => {
                format!(
                    "{} set to {}",
                    self.links_with_verb(links),
                    describe_link_options(options)
                )
            }
            Input::PacketLoss(loss) => format!("packet loss is set: {loss}"),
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
            Input::Hold(pattern) => format!("each {} is held back", describe_pattern(pattern, self.names)),
            Input::Release(pattern) => format!("each {} is released", describe_pattern(pattern, self.names)),
            Input::DropNext(pattern) => format!(
                "the next {} is set to be dropped",
                describe_pattern(pattern, self.names)
            ),
            Input::Message { fate, .. } => self.fate(*fate, message),
            Input::View { view, to } => {
                let members: Vec<_> = view.nodes().collect();
                let audience = if to.is_empty() {
                    String::new()
                } else {
                    format!(" to {}", self.node_list(to))
                };
                format!(
                    "shard map {} is announced{audience}. Its servers are {}",
                    view.epoch,
                    self.node_list(&members)
                )
            }
            Input::ByHand(true) => "time stands still, and messages are delivered by hand".into(),
            Input::ByHand(false) => "time runs again, and messages arrive by themselves".into(),
            Input::Lost(shard) => format!("shard {shard} is declared lost"),
        })
    }

    fn partition(&self, sides: &[Vec<NodeId>]) -> String {
        let [one, other] = sides else {
            let sides: Vec<String> = sides.iter().map(|side| self.node_list(side)).collect();
            return format!(
                "a partition splits the network into {} parts: {}",
                sides.len(),
                sides.join("; ")
            );
        };
        let (few, many) = if one.len() <= other.len() {
            (one, other)
        } else {
            (other, one)
        };
        let others = if many.len() <= NAMED_MAX {
            self.node_list(many)
        } else if few.len() + many.len() == self.names.iter().count() {
            "all the others".into()
        } else {
            format!("{} other nodes", many.len())
        };
        format!("a partition cuts off {} from {others}", self.node_list(few))
    }

    fn fate(&self, fate: Fate, message: Option<&Transmission>) -> String {
        let verb = match fate {
            Fate::Drop => "loses",
            Fate::Duplicate => "duplicates",
            Fate::Hold => "holds back",
            Fate::Release => "releases",
            Fate::Deliver => "delivers",
        };
        let Some(Transmission {
            from,
            to,
            message,
            outcome,
            ..
        }) = message
        else {
            return format!("the network {verb} a message");
        };
        let route = format!("from {} to {}", self.names.name(*from), self.names.name(*to));
        let message = messages::quote(message, Quoting::Full);
        match (fate, outcome) {
            (Fate::Deliver, MessageOutcome::Lost(_, why)) => {
                format!("{message} {route} is {}", messages::loss(*why, 1))
            }
            _ => format!("the network {verb} {message} on its way {route}"),
        }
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
                let groups: Vec<String> = groups.iter().map(|nodes| self.node_list(nodes)).collect();
                format!("the links that connect {} are", groups.join(" with "))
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
        list(nodes.iter().map(|node| self.names.name(*node).into()).collect())
    }
}

fn describe_link_options(links: &LinkOptions) -> String {
    let loss = OptionValue::Percent(links.loss);
    let duplication = OptionValue::Percent(links.duplication);
    let latency_min = span(links.latency_min);
    let latency_max = span(links.latency_max);
    format!("{loss} loss, {duplication} duplication and delays of {latency_min} to {latency_max}")
}
