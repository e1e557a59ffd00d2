//! A network that is operated by hand: time almost stands still, and messages wait until they are delivered.
//!
//! Such a run advances in *moves*, such as delivering one message or firing one timer. All messages are held as soon as
//! they are sent. After each move, a [`ManualNetwork`] delivers those that are configured to arrive automatically, so
//! that only the interesting messages need a move of their own.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::random::Probability;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, LoadOptions};
use kvs_process::time::Span;
use serde::{Deserialize, Serialize};

use crate::world::{Envelope, MessageStatus, Observer, World};
use crate::{Fate, Input, Pattern, Recording, Refusal, Runner, TICK};

/// The maximum number of automatic steps after a move, in case servers keep answering each other forever.
const STEPS_MAX: u32 = 500;
/// The most timers that fire automatically after a move. A timer may send the very message that fires it again.
const FIRINGS_MAX: u32 = 24;

/// Decides which messages arrive automatically. By default, these are a server's messages to itself, and all messages
/// from and to clients. All others wait to be delivered by hand.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualNetwork {
    /// Additional messages that arrive automatically, besides client traffic and a server's messages to itself.
    pub automatic: Vec<AutoDelivery>,
    /// Messages that must always be delivered by hand, even if they would otherwise arrive automatically.
    pub manual: Vec<Pattern>,
}

/// A rule that delivers some messages automatically.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutoDelivery {
    /// Selects the messages.
    pub pattern: Pattern,
    /// The name of a timer to fire at the receiver after each delivery.
    pub timer: Option<Arc<str>>,
}

impl ManualNetwork {
    /// Whether some messages from or to clients may have to be delivered by hand.
    pub fn holds_clients(&self, config: &ClusterConfig) -> bool {
        let may_match_client = |pattern: &Pattern| match (pattern.from, pattern.to) {
            (Some(from), Some(to)) => !config.is_server(from) || !config.is_server(to),
            _ => true,
        };
        self.manual.iter().any(may_match_client)
    }

    /// Starts a run in which all messages are held. Links don't lose or duplicate messages at random, and disk syncs
    /// and message processing take no time.
    pub fn start(&self, config: &ClusterConfig, seed: u64, observer: &mut dyn Observer) -> Runner {
        let mut config = ClusterConfig {
            load: LoadOptions::default(),
            ..config.clone()
        };
        config.links.loss = Probability::NEVER;
        config.links.duplication = Probability::NEVER;
        if config.may_use_disks() {
            config.disks.sync_latency = Span::ZERO;
        }

        let mut runner = Runner::new(Recording::new(config, seed), observer);
        let held = self.act(&mut runner, &[Input::Hold(Pattern::default())], observer);
        debug_assert!(held.is_ok(), "any run can hold its messages");
        runner
    }

    /// Applies the inputs of one move, delivers the automatic messages, and advances to the next instant. If the first
    /// input is refused, nothing changes.
    pub fn act(&self, runner: &mut Runner, inputs: &[Input], observer: &mut dyn Observer) -> Result<(), Refusal> {
        for input in inputs {
            match *input {
                Input::Message {
                    id,
                    fate: Fate::Deliver,
                } => deliver(runner, id, observer)?,
                _ => runner.act(input.clone(), observer)?,
            }
        }
        self.deliver_automatic(runner, observer)
    }

    /// Executes due events and delivers automatic messages until none are left, and then advances the time by a tick.
    fn deliver_automatic(&self, runner: &mut Runner, observer: &mut dyn Observer) -> Result<(), Refusal> {
        let now = runner.now();
        let mut firings = 0;
        for _ in 0..STEPS_MAX {
            if runner.has_step_by(now) {
                runner.step(observer);
                continue;
            }

            let next = waiting(runner.world()).find(|(_, envelope)| self.is_automatic(envelope, runner.config()));
            let Some((id, envelope)) = next else {
                runner.advance_to(now + TICK, observer);
                break;
            };
            let timer = self
                .auto_delivery(envelope)
                .and_then(|automatic| automatic.timer.clone());
            let node = envelope.to;
            deliver(runner, id, observer)?;
            if let Some(timer) = timer
                && firings < FIRINGS_MAX
            {
                firings += 1;
                // If the server has ignored the message, the timer may not be set, which is not an error.
                let _refused = runner.act(Input::Fire { node, timer }, observer);
            }
        }
        Ok(())
    }

    fn is_automatic(&self, envelope: &Envelope, config: &ClusterConfig) -> bool {
        let Envelope {
            from, to, ref message, ..
        } = *envelope;
        let is_automatic_by_default = from == to || !config.is_server(from) || !config.is_server(to);
        (is_automatic_by_default || self.auto_delivery(envelope).is_some())
            && !self.manual.iter().any(|pattern| pattern.matches(from, to, message))
    }

    fn auto_delivery(&self, Envelope { from, to, message, .. }: &Envelope) -> Option<&AutoDelivery> {
        self.automatic
            .iter()
            .find(|automatic| automatic.pattern.matches(*from, *to, message))
    }
}

/// Returns the messages that can be delivered, oldest first.
pub fn waiting(world: &World) -> impl DoubleEndedIterator<Item = (Sequence, &Envelope)> {
    world
        .in_flight()
        .into_iter()
        .filter(|(_, status, _)| *status != MessageStatus::Parked)
        .map(|(id, _, envelope)| (id, envelope))
}

/// Delivers a message. On a FIFO link, first drops the messages ahead of it, because it can't overtake them.
fn deliver(runner: &mut Runner, id: Sequence, observer: &mut dyn Observer) -> Result<(), Refusal> {
    for id in messages_ahead_of(id, runner.world()) {
        runner.act(Input::Message { id, fate: Fate::Drop }, observer)?;
    }
    runner.act(
        Input::Message {
            id,
            fate: Fate::Deliver,
        },
        observer,
    )
}

/// Returns the messages that are ahead of the message `id` on its FIFO link.
fn messages_ahead_of(id: Sequence, world: &World) -> Vec<Sequence> {
    if !world.would_overtake(id) {
        return Vec::new();
    }
    let Some((_, &Envelope { from, to, .. })) = waiting(world).find(|(other, _)| *other == id) else {
        return Vec::new();
    };

    let position = world.messages_before(id, from, to);
    waiting(world)
        .filter(|(_, envelope)| envelope.from == from && envelope.to == to)
        .map(|(other, _)| other)
        .filter(|other| world.messages_before(*other, from, to) < position)
        .collect()
}
