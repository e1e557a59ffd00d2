//! Chapter "Gossip, and values that merge": a shopping cart that spreads by rumors and anti-entropy.
//!
//! Each key is an item, and its value says how many are wanted. The gossip follows Demers et al., *Epidemic Algorithms
//! for Replicated Database Maintenance*, 1987.
//!
//! The code is explained in `book/src/merge.md`. `cx.rule(rule, condition)` returns the condition, or `false` if that
//! rule is turned off to show what breaks without it.

// ANCHOR: all
use std::collections::BTreeSet;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerStatus, ServerValues};

mod rules;
mod show;

pub use self::rules::{Options, Rule};
pub use self::show::{server, store};

// ANCHOR: state
/// One replica.
#[derive(Clone, Debug)]
pub struct Gossiper {
    /// A line for each item. It survives a crash.
    cart: BTreeMap<Key, Line>,
    /// The items about which this replica has news to tell.
    rumors: BTreeSet<Key>,
}

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "Have you heard?"
    Rumor(Key, Line),
    /// "Yes, I have."
    Known(Key),
    /// "This is all that I have."
    Cart(BTreeMap<Key, Line>),
}

/// The two things that a replica does periodically.
#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    /// It is time to tell the rumors.
    Round,
    /// It is time to send the whole cart.
    AntiEntropy,
}
// ANCHOR_END: state

// ANCHOR: line
/// The state of one item. Lines are compared by their first field, and if that is equal, by the second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Line {
    /// How often the amount has been lowered.
    resets: u32,
    /// How many are wanted. A line with none is a tombstone.
    amount: u32,
}
// ANCHOR_END: line

// ANCHOR: merge
fn merge(mine: Line, theirs: Line) -> Line {
    mine.max(theirs)
}
// ANCHOR_END: merge

type Cx<'a> = Context<'a, Gossiper>;

impl Process for Gossiper {
    type Message = Message;
    type Timer = Timer;
    type Options = Options;

    // ANCHOR: on_request
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let response = match op {
            KVSOperation::Get(item) => KVSResponse::found(show::text(self.line(&item).amount).cloned()),
            KVSOperation::Put(item, text) => {
                self.change(item, show::number(&text), cx);
                KVSResponse::PutOk
            }
            KVSOperation::Delete(item) => {
                self.change(item, 0, cx);
                KVSResponse::DeleteOk
            }
            _ => KVSResponse::UNSUPPORTED,
        };
        cx.durably().reply(id, response);
    }
    // ANCHOR_END: on_request

    // ANCHOR: gossip
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::Round => {
                for item in &self.rumors {
                    for other in random_others(cx.options().fanout, cx) {
                        cx.send(other, Message::Rumor(item.clone(), self.line(item)));
                    }
                }
                cx.set_timer(Timer::Round, cx.options().round);
            }
            Timer::AntiEntropy => self.send_cart(cx),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Rumor(item, line) => {
                if !self.learn(item.clone(), line, cx) {
                    cx.send(from, Message::Known(item));
                }
            }
            Message::Known(item) => {
                self.rumors.remove(&item);
            }
            Message::Cart(cart) => {
                for (item, line) in cart {
                    self.learn(item, line, cx);
                }
            }
        }
    }
    // ANCHOR_END: gossip

    // ANCHOR: boot
    fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer(Timer::Round, cx.options().round);
        if cx.rule(Rule::AntiEntropy, true) {
            cx.set_timer(Timer::AntiEntropy, cx.options().cart_every);
        }
        Self { cart: cx.load().unwrap_or_default(), rumors: BTreeSet::new() }
    }
    // ANCHOR_END: boot

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus {
            spreading: self.rumors.len(),
            has_hot_rumor: Some(Box::new(|item| self.rumors.contains(item))),
            trade_off: Some(show::TRADE_OFF),
            ..ServerStatus::default()
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.cart.iter().filter_map(|(item, line)| Some((item, show::text(line.amount)?))).collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        show::message(message)
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        show::timer(timer)
    }
}

impl Gossiper {
    // ANCHOR: change
    fn change(&mut self, item: Key, amount: u32, cx: &mut Cx<'_>) {
        let old = self.line(&item);
        let mut new = Line { amount, ..old };
        if cx.rule(Rule::OnlyUpward, amount < old.amount) {
            new.resets += 1;
        }
        self.keep(item, new, cx);
    }
    // ANCHOR_END: change

    // ANCHOR: learn
    /// Merges another replica's line into the cart. Returns true if that was news.
    fn learn(&mut self, item: Key, theirs: Line, cx: &mut Cx<'_>) -> bool {
        let mine = self.line(&item);
        let merged = merge(mine, theirs);
        if merged != mine {
            self.keep(item, merged, cx);
        }
        merged != mine
    }

    fn keep(&mut self, item: Key, line: Line, cx: &mut Cx<'_>) {
        self.cart.insert(item.clone(), line);
        self.rumors.insert(item);
        cx.save(&self.cart);
    }

    fn line(&self, item: &Key) -> Line {
        self.cart.get(item).copied().unwrap_or_default()
    }
    // ANCHOR_END: learn

    // ANCHOR: send_cart
    fn send_cart(&self, cx: &mut Cx<'_>) {
        for other in random_others(1, cx) {
            cx.send(other, Message::Cart(self.cart.clone()));
        }
        cx.set_timer(Timer::AntiEntropy, cx.options().cart_every);
    }
    // ANCHOR_END: send_cart
}

/// Draws this many of the other replicas.
fn random_others(count: u32, cx: &mut Cx<'_>) -> Vec<NodeId> {
    let mut others: Vec<NodeId> = cx.servers().iter().copied().filter(|server| *server != cx.me()).collect();
    let all = u32::try_from(others.len()).unwrap_or(u32::MAX);
    (0..count.min(all)).map(|drawn| others.swap_remove(cx.random_below(all - drawn) as usize)).collect()
}
// ANCHOR_END: all
