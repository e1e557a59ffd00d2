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
use kvs_process::time::{Span, Time};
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

/// An observer that also looks at the run after each event and input. `()` does nothing.
pub trait StepCheck: Observer {
    /// Called after the start, and after each step.
    fn after_step(&mut self, runner: &Runner);
}

impl StepCheck for () {
    fn after_step(&mut self, _runner: &Runner) {}
}

/// A run in the middle of a move, and those who watch it.
struct MovingRun<'a> {
    runner: &'a mut Runner,
    observer: &'a mut dyn Observer,
    check: &'a mut dyn StepCheck,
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
        self.start_checked(config, seed, observer, &mut ())
    }

    /// Like [`start`](Self::start), with a check after each step.
    pub fn start_checked(
        &self,
        config: &ClusterConfig,
        seed: u64,
        observer: &mut dyn Observer,
        check: &mut dyn StepCheck,
    ) -> Runner {
        let mut config = ClusterConfig {
            load: LoadOptions::default(),
            ..config.clone()
        };
        config.links.loss = Probability::NEVER;
        config.links.duplication = Probability::NEVER;
        if config.may_use_disks() {
            config.disks.sync_latency = Span::ZERO;
        }

        let mut runner = Runner::new(Recording::new(config, seed), &mut (&mut *observer, &mut *check));
        check.after_step(&runner);
        let held = self.act_checked(&mut runner, &[Input::Hold(Pattern::default())], observer, check);
        debug_assert!(held.is_ok(), "any run can hold its messages");
        runner
    }

    /// Applies the inputs of one move, delivers the automatic messages, and advances to the next instant. If the first
    /// input is refused, nothing changes.
    pub fn act(&self, runner: &mut Runner, inputs: &[Input], observer: &mut dyn Observer) -> Result<(), Refusal> {
        self.act_checked(runner, inputs, observer, &mut ())
    }

    /// Like [`act`](Self::act), with a check after each step.
    pub fn act_checked(
        &self,
        runner: &mut Runner,
        inputs: &[Input],
        observer: &mut dyn Observer,
        check: &mut dyn StepCheck,
    ) -> Result<(), Refusal> {
        let mut run = MovingRun {
            runner,
            observer,
            check,
        };
        for input in inputs {
            match *input {
                Input::Message {
                    id,
                    fate: Fate::Deliver,
                } => run.deliver(id)?,
                _ => run.act(input.clone())?,
            }
        }
        self.deliver_automatic(&mut run)
    }

    /// Executes due events and delivers automatic messages until none are left, and then advances the time by a tick.
    fn deliver_automatic(&self, run: &mut MovingRun<'_>) -> Result<(), Refusal> {
        let now = run.runner.now();
        let mut firings = 0;
        for _ in 0..STEPS_MAX {
            if run.runner.has_step_by(now) {
                run.step();
                continue;
            }

            let config = run.runner.config();
            let next = waiting(run.runner.world()).find(|(_, envelope)| self.is_automatic(envelope, config));
            let Some((id, envelope)) = next else {
                run.advance_to(now + TICK);
                break;
            };
            let timer = self
                .auto_delivery(envelope)
                .and_then(|automatic| automatic.timer.clone());
            let node = envelope.to;
            run.deliver(id)?;
            if let Some(timer) = timer
                && firings < FIRINGS_MAX
            {
                firings += 1;
                // If the server has ignored the message, the timer may not be set, which is not an error.
                let _refused = run.act(Input::Fire { node, timer });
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

impl MovingRun<'_> {
    fn act(&mut self, input: Input) -> Result<(), Refusal> {
        self.runner.act(input, &mut (&mut *self.observer, &mut *self.check))?;
        self.check.after_step(self.runner);
        Ok(())
    }

    fn step(&mut self) {
        self.runner.step(&mut (&mut *self.observer, &mut *self.check));
        self.check.after_step(self.runner);
    }

    fn advance_to(&mut self, time: Time) {
        while self.runner.has_step_by(time) {
            self.step();
        }
        self.runner
            .advance_to(time, &mut (&mut *self.observer, &mut *self.check));
    }

    /// Delivers a message. On a FIFO link, first drops the messages ahead of it, because it can't overtake them.
    fn deliver(&mut self, id: Sequence) -> Result<(), Refusal> {
        for id in messages_ahead_of(id, self.runner.world()) {
            self.act(Input::Message { id, fate: Fate::Drop })?;
        }
        self.act(Input::Message {
            id,
            fate: Fate::Deliver,
        })
    }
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
