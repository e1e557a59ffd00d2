//! A network that is operated by hand: time stands still, and a message waits until it is delivered.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::random::Probability;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, LoadOptions};
use kvs_process::time::Span;
use serde::{Deserialize, Serialize};

use crate::world::{Envelope, MessageStatus, Observer, World};
use crate::{Fate, Input, Pattern, Recording, Refusal, Runner};

/// The time between two moves. It gives each its own instant, and is too short for a timer.
const TICK: Span = Span::from_us(10);
/// The most steps that follow from one move. Servers that answer each other for ever are cut short there.
const STEPS_MAX: u32 = 500;

/// Says which messages arrive by themselves. By default, those are a server's messages to itself, and those from and to
/// clients. All others wait.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManualNetwork {
    /// These arrive by themselves, too.
    pub automatic: Vec<AutoDelivery>,
    /// These wait in any case.
    pub manual: Vec<Pattern>,
}

/// Messages that arrive by themselves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutoDelivery {
    /// The messages.
    pub pattern: Pattern,
    /// A timer that fires at the receiver after each of them.
    pub timer: Option<Arc<str>>,
}

impl ManualNetwork {
    /// Whether a message from or to a client can wait.
    pub fn holds_clients(&self, config: &ClusterConfig) -> bool {
        let is_of_clients = |pattern: &Pattern| match (pattern.from, pattern.to) {
            (Some(from), Some(to)) => !config.is_server(from) || !config.is_server(to),
            _ => true,
        };
        self.manual.iter().any(is_of_clients)
    }

    /// Starts a run in which links lose nothing by themselves, and disks and servers take no time.
    pub(crate) fn start(&self, config: &ClusterConfig, seed: u64, observer: &mut dyn Observer) -> Runner {
        let mut config = ClusterConfig { load: LoadOptions::default(), ..config.clone() };
        (config.links.loss, config.links.duplication) = (Probability::NEVER, Probability::NEVER);
        config.disks.sync_latency = Span::ZERO;
        let mut runner = Runner::new(Recording::new(config, seed), observer);
        let held = self.act(&mut runner, &[Input::Hold(Pattern::default())], observer);
        debug_assert!(held.is_ok(), "any run can hold its messages");
        runner
    }

    /// Applies the inputs of one move, delivers what arrives by itself, and goes on to the next instant. If the first
    /// input is refused, nothing changes.
    pub(crate) fn act(
        &self,
        runner: &mut Runner,
        inputs: &[Input],
        observer: &mut dyn Observer,
    ) -> Result<(), Refusal> {
        for input in inputs {
            match *input {
                Input::Message { id, fate: Fate::Deliver } => deliver(runner, id, observer)?,
                _ => runner.act(input.clone(), observer)?,
            }
        }
        let now = runner.now();
        for _ in 0..STEPS_MAX {
            if runner.has_step_by(now) {
                runner.step(observer);
                continue;
            }
            let is_due = |(_, envelope): &(Sequence, &Envelope)| self.is_automatic(envelope, runner.config());
            let Some((id, envelope)) = waiting(runner.world()).find(is_due) else {
                runner.advance_to(now + TICK, observer);
                break;
            };
            let timer = self.listed(envelope).and_then(|automatic| automatic.timer.clone());
            let node = envelope.to;
            deliver(runner, id, observer)?;
            if let Some(timer) = timer {
                // A server that has ignored the message may not have the timer.
                let _is_set = runner.act(Input::Fire { node, timer }, observer);
            }
        }
        Ok(())
    }

    fn is_automatic(&self, envelope: &Envelope, config: &ClusterConfig) -> bool {
        let Envelope { from, to, ref message, .. } = *envelope;
        let is_by_default = from == to || !config.is_server(from) || !config.is_server(to);
        (is_by_default || self.listed(envelope).is_some())
            && !self.manual.iter().any(|pattern| pattern.matches(from, to, message))
    }

    fn listed(&self, Envelope { from, to, message, .. }: &Envelope) -> Option<&AutoDelivery> {
        self.automatic.iter().find(|automatic| automatic.pattern.matches(*from, *to, message))
    }
}

/// Returns the messages that can be delivered, oldest first.
pub(crate) fn waiting(world: &World) -> impl DoubleEndedIterator<Item = (Sequence, &Envelope)> {
    let sent = world.in_flight().into_iter().filter(|(_, status, _)| *status != MessageStatus::Parked);
    sent.map(|(id, _, envelope)| (id, envelope))
}

/// Delivers a message. If its link keeps the order of messages, those before it are lost.
fn deliver(runner: &mut Runner, id: Sequence, observer: &mut dyn Observer) -> Result<(), Refusal> {
    for id in ahead_of(id, runner.world()) {
        runner.act(Input::Message { id, fate: Fate::Drop }, observer)?;
    }
    runner.act(Input::Message { id, fate: Fate::Deliver }, observer)
}

/// Returns the messages that must arrive before this one, if they arrive at all.
fn ahead_of(id: Sequence, world: &World) -> Vec<Sequence> {
    let found = world.would_overtake(id).then(|| waiting(world).find(|(each, _)| *each == id));
    let Some((_, &Envelope { from, to, .. })) = found.flatten() else { return Vec::new() };
    let of_link = waiting(world).filter(|(_, other)| (other.from, other.to) == (from, to)).map(|(other, _)| other);
    of_link.filter(|other| world.messages_before(*other, from, to) < world.messages_before(id, from, to)).collect()
}
