//! Connects the gossiping cart to the simulator. The algorithm itself is in the parent module.
//!
//! This module describes messages and timers for pictures and failure reports, and converts between amounts and the
//! text values that clients use. [`server`] configures the cluster, and [`store`] adds the name and description for the
//! catalog.

use std::sync::LazyLock;

use kvs_zoo::catalog::{Store, StoreInfo};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Caption, Color, Grouping, Label, MessageKind, Pill, RoundContext, Routine, Wording};

use super::{Gossiper, Line, Message, Timer};

/// The highest amount that clients can write or read.
const AMOUNT_MAX: u32 = 999;

pub(super) const TRADE_OFF: &str =
    "Writes succeed even during a partition, but the other replicas are stale until gossip reaches them.";

const KINDS: &[MessageKind] = &[
    MessageKind::new("Rumor", Color::Data, "news about one item"),
    MessageKind::new("Known", Color::Ack, "the rumor was no news"),
    MessageKind::new("Cart", Color::Query, "a replica's whole cart").routine(Routine::OnceKnown),
];

/// Parses a client's value as an amount, capped at [`AMOUNT_MAX`]. Skips everything but digits, because random runs
/// write values such as `w7`.
pub(super) fn number(text: &Value) -> u32 {
    let digits = text.as_str().chars().filter_map(|character| character.to_digit(10));
    digits.fold(0, |number, digit| (10 * number + digit).min(AMOUNT_MAX))
}

/// Converts an amount to a value, or to `None` if it is 0. The values are kept in a static table because
/// `Process::values` must return references.
pub(super) fn text(amount: u32) -> Option<&'static Value> {
    static TEXTS: LazyLock<Vec<Value>> =
        LazyLock::new(|| (1..=AMOUNT_MAX).map(|amount| Value::abridged(&amount.to_string())).collect());
    TEXTS.get(amount.min(AMOUNT_MAX).checked_sub(1)? as usize)
}

pub(super) fn message(message: &Message) -> Label<'_> {
    let label = match message {
        Message::Rumor(item, line) => carrying(Label::new("Rumor", format!("{item}={}", line.amount)), item, *line),
        Message::Known(_) => Label::named("Known"),
        Message::Cart(cart) => {
            cart.iter().fold(Label::named("Cart"), |label, (item, line)| carrying(label, item, *line))
        }
    };
    label.among(KINDS).worded_by(message)
}

/// Attaches a line of the cart to a label, so that pictures can follow that write between replicas.
fn carrying<'a>(label: Label<'a>, item: &Key, line: Line) -> Label<'a> {
    match text(line.amount) {
        Some(value) => label.carrying(item, value),
        None => label,
    }
}

/// The words with which the animated pictures present a message.
impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Self::Rumor(item, line) => {
                let news = format!("{item}={}", line.amount);
                Pill::new(&news).grouped(Grouping::Spread(news))
            }
            Self::Known(_) => Pill::new("knew it").grouped(Grouping::Forwarding),
            Self::Cart(_) => Pill::new("my cart"),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext { sender, receiver, .. } = *round;
        Some(match self {
            Self::Rumor(item, line) => Caption::new(format!("The rumor {item}={} spreads by gossip.", line.amount))
                .because("A replica tells its news to random peers, until one of them knows it already."),
            Self::Known(item) => Caption::new(format!("{sender} has already heard about {item}.")),
            Self::Cart(_) => Caption::new(format!("{sender} sends its whole cart to {receiver}."))
                .because("This anti-entropy brings over whatever the rumors have missed."),
        })
    }
}

pub(super) fn timer(timer: &Timer) -> Label<'_> {
    match timer {
        Timer::Round => Label::new("Round", "time for rumors").idle(),
        Timer::AntiEntropy => Label::new("AntiEntropy", "time to send the cart").idle(),
    }
}

/// Configures three replicas, with clients that move on if their replica doesn't reply.
pub fn server() -> Servers<Gossiper> {
    let convergent = Claim::new(Guarantee::Convergence, &[]);
    Servers::new(3).routing(Failover).with_deletes().claiming(convergent).surviving(Survives::AllBut(1))
}

/// Returns the store `small-gossip`.
///
/// # Errors
///
/// Returns an error if its options don't fit together.
pub fn store() -> Result<Store, Error> {
    server().into_store(StoreInfo {
        title: "Gossip from scratch",
        summary: "The shopping cart that the book builds: keys are items, values are amounts, and replicas gossip.",
        promise: "Replicas that can reach each other end up with the same cart.",
        ..StoreInfo::named("small-gossip")
    })
}
