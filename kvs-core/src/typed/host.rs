//! Runs a [`Process`]: the part that the simulator and the page have in common.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::marker::PhantomData;
use core::time::Duration;

use super::{Context, Process, RequestId, Setting, StateMachine};
use crate::choice::{Purpose, Stream};
use crate::process::{NodeId, SourceLine};

/// What a server has besides the state of its process.
#[derive(Clone)]
pub struct Host<T> {
    pub me: NodeId,
    pub servers: u32,
    /// The values of the process's options.
    pub settings: Arc<[(&'static str, Setting)]>,
    pub now: Duration,
    pub wall_clock: Duration,
    pub random: Stream,
    /// The running timers, the next one first.
    pub timers: Vec<(Duration, T)>,
    pub saved: Option<Vec<u8>>,
    /// Whether `saved` has to be written to the disk.
    pub has_saved: bool,
}

impl<T> Host<T> {
    pub(super) fn setting(&self, option: &str) -> Option<Setting> {
        self.settings.iter().find(|(name, _)| *name == option).map(|(_, setting)| *setting)
    }
}

pub enum Input<Message, Command> {
    Boot,
    Request(RequestId, Command),
    Message(NodeId, Message),
    /// The next timer is due.
    Wake,
}

pub enum Output<Message, Response> {
    Send(NodeId, Message),
    /// None for a refusal.
    Reply(RequestId, Option<Response>),
}

/// The outputs of a step, each with whether it waits for the disk, and the line that has made it.
pub type Outputs<P, M> = Vec<(Output<<P as Process<M>>::Message, <M as StateMachine>::Response>, bool, SourceLine)>;

/// A process with its host.
#[derive(Clone)]
pub struct Hosted<P: Process<M>, M: StateMachine> {
    /// None before the boot.
    pub process: Option<P>,
    pub host: Host<P::Timer>,
    machine: PhantomData<M>,
}

impl<P: Process<M>, M: StateMachine> Hosted<P, M> {
    pub fn new(me: NodeId, servers: u32) -> Self {
        let (now, wall_clock, random) = (Duration::ZERO, Duration::ZERO, Stream::new(0, Purpose::Workload));
        let (settings, timers) = (P::OPTIONS.into(), Vec::new());
        let host = Host { me, servers, settings, now, wall_clock, random, timers, saved: None, has_saved: false };
        Self { process: None, host, machine: PhantomData }
    }

    /// Sets the clocks, in µs, and the seed for the next step.
    pub fn prepare(&mut self, now: u64, wall_clock: u64, seed: u64) {
        self.host.now = Duration::from_micros(now);
        self.host.wall_clock = Duration::from_micros(wall_clock);
        self.host.random = Stream::new(seed, Purpose::Workload);
    }

    pub fn step(&mut self, input: Input<P::Message, M::Command>) -> Outputs<P, M> {
        let mut outputs = Vec::new();
        let mut cx = Context { host: &mut self.host, outputs: &mut outputs, is_durable: false };
        match (input, &mut self.process) {
            (Input::Boot, process) => *process = Some(P::boot(&mut cx)),
            (Input::Request(id, command), Some(process)) => process.on_request(id, command, &mut cx),
            (Input::Message(from, message), Some(process)) => process.on_message(from, message, &mut cx),
            (Input::Wake, Some(process)) if !cx.host.timers.is_empty() => {
                let (_, timer) = cx.host.timers.remove(0);
                process.on_timer(timer, &mut cx);
            }
            _ => {}
        }
        outputs
    }

    /// Returns the next timer, and when it is due.
    pub fn next_timer(&self) -> Option<&(Duration, P::Timer)> {
        self.host.timers.first()
    }
}
