//! Represents a run as a short list of moves: deliver a message, fire a timer, reboot a server, or send a request.
//!
//! A [`Play`] applies moves to a cluster in which time stands still, so a message waits until a move delivers it. A
//! move identifies its message by a [`MessageName`]: its link, its content, and the move that sent it. That way, the
//! move keeps its meaning when other moves are removed or a safety rule is switched on.
//!
//! In a puzzle, the reader makes the moves. For a failing run, [`reduce()`] finds the few moves that cause the failure,
//! which we call an *attack*. `recast` adapts an attack to the requests of a scene, and `vary` mutates it at random.

mod attack;
mod checked_play;
mod convert;
mod names;
mod random;
mod recast;
mod reduce;
mod reported_run;
mod vary;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_check::{Budget, Verdict};
use kvs_explain::story::Story;
use kvs_process::client::ClientNode;
use kvs_process::message::{Call, Timer};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge, Property};
use kvs_sim::schedule::Observations;
use kvs_sim::world::{Envelope, Observer};
use kvs_sim::{Fate, Input, ManualNetwork, Runner, StepCheck, waiting};
use serde::{Deserialize, Serialize};

pub use self::attack::Attack;
use self::names::{BOOT_ORIGIN, SentMessages};
pub use self::names::{MessageInfo, MessageName};
pub use self::recast::with_scene_requests;
pub use self::reduce::{needed_moves, reduce};
pub use self::reported_run::ReportedRun;
pub use self::vary::variation;
use crate::explore::{Counterexample, first_violation};

/// A client and an operation that it requests in a scene.
type SceneRequest = (NodeId, KVSOperation);

/// One step of a [`Play`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    /// A nonzero ID that is unique within the run. Later moves use it to refer to the messages that this move sends.
    pub id: u32,
    /// The delivery, reboot or other input.
    pub action: MoveInput,
}

/// What a [`Move`] does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MoveInput {
    /// A waiting message is delivered, duplicated or dropped.
    Message(Fate, MessageName),
    /// A server crashes, and restarts at once.
    Reboot(NodeId),
    /// Any other input, such as a request or a timer.
    Input(Input),
}

impl MoveInput {
    fn call(client: NodeId, op: &KVSOperation, to: Option<NodeId>) -> Self {
        let call = Call { op: op.clone(), to };
        Self::Input(Input::Call {
            client,
            call: call.into(),
        })
    }

    fn fire(node: NodeId, timer: &Timer) -> Self {
        Self::Input(Input::Fire {
            node,
            timer: timer.name().into(),
        })
    }
}

/// When a move from another run is replayed, how closely a message or request in this run must match the original.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fit {
    /// The waiting message must have the same content as the original, or have been sent by the same move.
    Strict,
    /// Like `Strict`, but falls back to the newest message of the same kind for the same receiver. Also, if the
    /// client that should send a read is busy, an idle client sends it instead.
    Loose,
}

/// A move that was made, with its time. The clock ticks just enough to give each move an instant of its own.
#[derive(Clone)]
struct TimedMove {
    made: Move,
    at: Time,
    /// The [position](kvs_sim::Replay::progress) of the run before and after the move.
    progress: Range<u64>,
}

/// A run that is made of moves. Cloning is cheap.
#[derive(Clone)]
pub struct Play {
    runner: Runner,
    network: Arc<ManualNetwork>,
    moves: Vec<TimedMove>,
    sent: SentMessages,
    observed: Observations,
}

impl Play {
    /// Starts a run in which no move has been made yet.
    pub fn new(config: &ClusterConfig, seed: u64, network: ManualNetwork) -> Self {
        Self::checked_from_start(config, seed, network, &mut ())
    }

    fn checked_from_start(
        config: &ClusterConfig,
        seed: u64,
        network: ManualNetwork,
        check: &mut dyn StepCheck,
    ) -> Self {
        let mut observed = Observations::default();
        let runner = network.start_checked(config, seed, &mut observed, check);
        let sent = SentMessages::at_boot(runner.world());
        Self {
            runner,
            network: network.into(),
            moves: Vec::new(),
            sent,
            observed,
        }
    }

    /// Returns the same run before its first move.
    #[must_use]
    pub fn restarted(&self) -> Self {
        Self::new(
            self.runner.config(),
            self.runner.recording().seed,
            self.network().clone(),
        )
    }

    /// Returns the same run without the moves that were made after `end`.
    #[must_use]
    pub fn until(&self, end: Time) -> Self {
        let kept = self.moves.partition_point(|timed| timed.at <= end);
        if kept == self.moves.len() {
            return self.clone();
        }
        self.restarted().after(self.moves().take(kept))
    }

    /// Returns the run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// Returns the network settings, which say which messages are delivered without a move.
    pub fn network(&self) -> &ManualNetwork {
        &self.network
    }

    /// Returns the moves that were made.
    pub fn moves(&self) -> impl DoubleEndedIterator<Item = &Move> + ExactSizeIterator {
        self.moves.iter().map(|timed| &timed.made)
    }

    /// Describes the moves. Replays the run with the store's checks to find the move at which it fails, if any.
    /// `setup_len` is as for [`Story::of_moves`].
    pub fn story(&self, setup_len: usize) -> Story {
        let checks_invariants = true;
        let found = first_violation(self.runner().recording(), self.runner().now(), checks_invariants);
        self.story_with_failure(setup_len, found.as_ref().map(Counterexample::failure))
    }

    /// Like [`story`](Self::story), but the caller says when the run violates which property, if it does.
    pub fn story_with_failure(&self, setup_len: usize, failure: Option<(Time, Property)>) -> Story {
        let moves: Vec<_> = self
            .moves
            .iter()
            .map(|timed| (timed.at, timed.progress.clone()))
            .collect();
        Story::of_moves(self.runner(), &moves, setup_len, failure)
    }

    fn cloned_moves(&self) -> Vec<Move> {
        self.moves().cloned().collect()
    }

    /// Returns the recorded events against which a schedule's `expect` statements are checked.
    pub fn observed(&self) -> &Observations {
        &self.observed
    }

    /// Returns the messages that are waiting to be delivered, oldest first.
    pub fn waiting(&self) -> impl DoubleEndedIterator<Item = (Sequence, &Envelope, &MessageInfo)> {
        waiting(self.runner.world()).filter_map(|(id, envelope)| Some((id, envelope, self.sent.get(id)?)))
    }

    /// Returns the running server that leads in the latest term.
    pub fn leader(&self) -> Option<NodeId> {
        self.runner.leader()
    }

    /// Whether `client` exists and has no request in progress.
    pub fn is_idle(&self, client: NodeId) -> bool {
        let world = self.runner.world();
        client.index() < world.node_ids().len() && world.node(client).as_client().is_some_and(ClientNode::is_idle)
    }

    /// Checks whether a guarantee holds so far. Returns `None` if the check is undecided or doesn't apply to the store.
    pub fn holds(&self, guarantee: Guarantee) -> Option<bool> {
        let mut judge = Judge::new(self.runner.config());
        let judgment = judge.judge_only(guarantee, &CheckedRun::so_far(&self.runner), Budget::LIVE)?;
        match judgment.verdict {
            Verdict::Holds => Some(true),
            Verdict::Broken(_) => Some(false),
            Verdict::Undecided(_) => None,
        }
    }

    /// Makes a new move. Returns false, and changes nothing, if it isn't possible.
    pub fn act(&mut self, action: MoveInput) -> bool {
        let id = self.next_id();
        self.make(&Move { id, action }, &mut ())
    }

    fn next_id(&self) -> u32 {
        self.moves().map(|made| made.id).max().unwrap_or(0) + 1
    }

    /// Repeats a move from another run. Returns false, and changes nothing, if it isn't possible in this one.
    pub fn make(&mut self, wanted: &Move, observer: &mut dyn Observer) -> bool {
        self.make_with_fit(wanted, Fit::Strict, observer)
    }

    /// Makes the given moves in order, skipping any that aren't possible, and returns the resulting run.
    #[must_use]
    pub fn after<'a>(self, moves: impl IntoIterator<Item = &'a Move>) -> Self {
        self.after_with_fit(moves, Fit::Strict)
    }

    fn after_with_fit<'a>(mut self, moves: impl IntoIterator<Item = &'a Move>, fit: Fit) -> Self {
        for wanted in moves {
            self.make_with_fit(wanted, fit, &mut ());
        }
        self
    }

    fn make_with_fit(&mut self, wanted: &Move, fit: Fit, observer: &mut dyn Observer) -> bool {
        self.make_checked(wanted, fit, observer, &mut ())
    }

    fn make_checked(
        &mut self,
        wanted: &Move,
        fit: Fit,
        observer: &mut dyn Observer,
        check: &mut dyn StepCheck,
    ) -> bool {
        let Some((action, inputs)) = self.resolve(&wanted.action, fit) else {
            return false;
        };
        let at = self.runner.now();
        let start = self.runner.replay().progress();
        let acted = self
            .network
            .act_checked(&mut self.runner, &inputs, &mut (observer, &mut self.observed), check);
        if acted.is_err() {
            return false;
        }

        self.sent.record(self.runner.world(), wanted.id, &inputs);
        self.moves.push(TimedMove {
            made: Move { id: wanted.id, action },
            at,
            progress: start..self.runner.replay().progress(),
        });
        true
    }

    /// Adapts an action to this run, and returns it with the simulator inputs that carry it out.
    ///
    /// Returns `None` if no waiting message matches, or if no suitable client is idle.
    fn resolve(&self, action: &MoveInput, fit: Fit) -> Option<(MoveInput, Vec<Input>)> {
        Some(match action {
            MoveInput::Message(fate, name) => {
                let (id, found) = self.find_with_fit(name, fit)?;
                (
                    MoveInput::Message(*fate, found.name.clone()),
                    vec![Input::Message { id, fate: *fate }],
                )
            }
            MoveInput::Reboot(node) => (action.clone(), vec![Input::Crash(*node), Input::Restart(*node)]),
            MoveInput::Input(Input::Call { client, call }) => {
                let client = if self.is_idle(*client) {
                    *client
                } else if fit == Fit::Loose && !call.op.is_write() {
                    self.idle_client()?
                } else {
                    return None;
                };
                let input = Input::Call {
                    client,
                    call: call.clone(),
                };
                (MoveInput::Input(input.clone()), vec![input])
            }
            MoveInput::Input(input) => (action.clone(), vec![input.clone()]),
        })
    }

    fn idle_client(&self) -> Option<NodeId> {
        self.runner.config().client_ids().find(|client| self.is_idle(*client))
    }

    /// Finds the waiting message that `name` refers to.
    pub fn find(&self, name: &MessageName) -> Option<(Sequence, &MessageInfo)> {
        self.find_with_fit(name, Fit::Strict)
    }

    fn find_with_fit(&self, wanted: &MessageName, fit: Fit) -> Option<(Sequence, &MessageInfo)> {
        let fits = |name: &MessageName| {
            let is_same_message = name.content == wanted.content || name.origin == wanted.origin;
            let is_strict_match = name.from == wanted.from && is_same_message;
            name.to == wanted.to && (is_strict_match || (fit == Fit::Loose && name.kind == wanted.kind))
        };
        // Prefer a message from the same sender, then one with the same content, then one that was sent by the same
        // move, then one of the same kind. The newest message wins a tie.
        let likeness = |name: &MessageName| {
            (
                name.from == wanted.from,
                name.content == wanted.content,
                name.origin == wanted.origin,
                name.kind == wanted.kind,
            )
        };
        self.waiting()
            .map(|(id, _, info)| (id, info))
            .filter(|(_, info)| fits(&info.name))
            .max_by_key(|(_, info)| likeness(&info.name))
    }

    /// Converts a simulator input into the input of a move. Returns `None` if it refers to an unknown message.
    pub fn to_move_input(&self, input: &Input) -> Option<MoveInput> {
        Some(match *input {
            Input::Message { id, fate } => MoveInput::Message(fate, self.sent.get(id)?.name.clone()),
            _ => MoveInput::Input(input.clone()),
        })
    }
}
