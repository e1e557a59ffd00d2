//! A test host for protocols: drives one of three servers message by message, with a machine, a disk and a clock.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::{Disk, Honesty};
use kvs_process::message::{Message, PeerMessage, Timer};
use kvs_process::model::{ClientId, KVSOperation, Key, MachineState, Request, RequestId, Seen, Value, VectorClock};
use kvs_process::options::{OptionSpec, Options, switched_off};
use kvs_process::process::{ClockReadings, DetachedNode, Effect, Host, NodeId, SendWhen};
use kvs_process::random::Choose;
use kvs_process::time::{Instant, Time};

use super::{Agreement, ReplicaContext, Reply};
use crate::storage::{KVSCore, Machine};

/// A source of choices that always picks 0.
struct AlwaysZero;

impl Choose for AlwaysZero {
    fn choose(&mut self, _: u32) -> u32 {
        0
    }
}

/// The server under test.
pub(crate) const ME: NodeId = NodeId(0);
/// The second server, whose messages the test supplies.
pub(crate) const YOU: NodeId = NodeId(1);
/// The third server, whose messages the test also supplies.
pub(crate) const THIRD: NodeId = NodeId(2);
const CLIENT: ClientId = ClientId {
    node: NodeId(3),
    session: 0,
};

/// The environment of a protocol under test: its state machine, disk and clock.
pub(crate) struct TestHost {
    pub(crate) machine: Machine,
    pub(crate) disk: Arc<Disk>,
    pub(crate) now: Instant,
    /// The replies to clients from the last step.
    pub(crate) replies: Vec<Reply>,
    rules_off: Vec<&'static OptionSpec>,
}

impl Default for TestHost {
    fn default() -> Self {
        let dedupe = true;
        Self {
            machine: Machine::new(MachineState::new(KVSCore::default()), dedupe, None),
            disk: Arc::new(Disk::new(Honesty::Honest)),
            now: Instant::START,
            replies: Vec::new(),
            rules_off: Vec::new(),
        }
    }
}

impl TestHost {
    /// Creates a host that skips the safety rules that are switched off in `options`.
    pub(crate) fn with_options(options: &dyn Options) -> Self {
        Self {
            rules_off: switched_off(options),
            ..Self::default()
        }
    }

    /// Runs `act` as one step of the protocol, and returns the messages that it sends. Panics if a message is sent
    /// without waiting for the disk.
    pub(crate) fn step<A: Agreement>(
        &mut self,
        act: impl FnOnce(&mut ReplicaContext<'_, A>),
    ) -> Vec<(NodeId, A::Message)> {
        let mut effects = Vec::new();
        let mut choices = AlwaysZero;
        let clocks = ClockReadings {
            now: self.now,
            ..ClockReadings::default()
        };
        let disk = &mut self.disk;
        let mut detached = DetachedNode::new(self.rules_off.clone());
        let cx = detached.context(
            Host {
                me: ME,
                incarnation: 0,
                clocks,
                effects: &mut effects,
                disk,
                choices: &mut choices,
            },
            |message, _| Message::Peer(PeerMessage::new(message, A::describe)),
            |timer| Timer::new(timer, A::describe_timer),
        );
        self.replies = ReplicaContext::run(cx, &mut self.machine, act);

        let mut sent = Vec::new();
        for effect in effects {
            if let Effect::Send {
                to, message, leaves, ..
            } = effect
            {
                assert_ne!(
                    leaves,
                    SendWhen::AtOnce,
                    "{message} would leave before the disk has what it rests on"
                );
                sent.push((to, message.get::<A::Message>().unwrap().clone()));
            }
        }
        sent
    }
}

/// Creates a request from the only client.
pub(crate) fn request(sequence: u32, op: KVSOperation) -> Arc<Request> {
    Arc::new(Request {
        id: RequestId {
            client: CLIENT,
            sequence,
        },
        op,
        called: Time::default(),
        context: VectorClock::default(),
        seen: Seen::default(),
        epoch: 1,
    })
}

pub(crate) fn put() -> KVSOperation {
    KVSOperation::Put(Key::new("k").unwrap(), Value::new("x").unwrap())
}

pub(crate) fn get() -> KVSOperation {
    KVSOperation::Get(Key::new("k").unwrap())
}
