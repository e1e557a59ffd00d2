//! A run as a few moves, while time stands still: deliver a message, fire a timer, reboot a server, send a request.
//!
//! A reader makes them in a puzzle, and [`reduce`] finds them for a run that fails. A move names its
//! message by link, content and origin, so it keeps its meaning when other moves are left out or a rule is switched on.

mod convert;
mod harm;
mod reduce;
mod vary;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub use harm::in_story;
use kvs_check::{Budget, Verdict};
use kvs_process::client::ClientNode;
use kvs_process::data::SortedMap;
use kvs_process::message::RoundId;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
pub use reduce::{needed_moves, reduce};
use serde::{Deserialize, Serialize};
pub use vary::variation;
use xxhash_rust::xxh64::xxh64;

use crate::check::{CheckedRun, Judge};
use crate::manual::waiting;
use crate::schedule::Observations;
use crate::world::{Envelope, Observer, World};
use crate::{Fate, Input, ManualNetwork, Runner};

/// A move of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    /// Its number, by which later moves name the messages that it sends. It is unique in its run, and not 0.
    pub id: u32,
    /// The delivery, reboot or other input.
    pub action: MoveInput,
}

/// The input of a [`Move`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MoveInput {
    /// A message that waits is delivered, duplicated or dropped.
    Message(Fate, MessageName),
    /// A server crashes, and restarts at once.
    Reboot(NodeId),
    /// Any other input, such as a request or a timer.
    Input(Input),
}

/// Identifies a message, also in a run that differs a little.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageName {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Its [kind](kvs_process::message::Message::kind).
    pub kind: String,
    /// A hash of its content.
    pub content: u32,
    /// The move in which it was sent; 0 for the boot.
    pub origin: u32,
}

/// What is known of a message besides its content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageInfo {
    /// Its name.
    pub name: MessageName,
    /// The ballot that it is about, or else the term that its sender had.
    pub term: Option<Term>,
}

/// The messages of a run, by their IDs.
#[derive(Clone, Default)]
struct SentMessages(SortedMap<Sequence, MessageInfo>);

impl SentMessages {
    /// Notes the messages that are new in a world. They are of the move `origin`, or copies of the message `original`.
    fn note(&mut self, world: &World, origin: u32, original: Option<Sequence>) {
        let original = original.and_then(|id| self.0.get(&id)).cloned();
        for (id, _, Envelope { from, to, message, .. }) in world.in_flight() {
            self.0.entry(id).or_insert_with(|| {
                original.clone().unwrap_or_else(|| {
                    // Encoding plain data into memory does not fail.
                    let hash = xxh64(&postcard::to_allocvec(message).unwrap_or_default(), 0);
                    let (kind, content) = (message.kind().into(), (hash >> 32) as u32);
                    let term = match message.label().round() {
                        Some((RoundId::Prepare(ballot) | RoundId::Accept(ballot, _), _)) => ballot.as_term(),
                        _ => world.node(*from).status().term,
                    };
                    MessageInfo { name: MessageName { from: *from, to: *to, kind, content, origin }, term }
                })
            });
        }
    }
}

/// How closely a move must be followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fit {
    /// Its message has the same content, or else it was sent by the same move.
    Exact,
    /// Failing that, the newest message of its kind on its link will do. Another client may send its read.
    Loose,
}

/// A run that is made of moves. Cloning is cheap.
#[derive(Clone)]
pub struct Play {
    runner: Runner,
    network: Arc<ManualNetwork>,
    /// The moves, each with its instant.
    moves: Vec<(Move, Time)>,
    sent: SentMessages,
    observed: Observations,
}

impl Play {
    /// Starts a run without moves.
    pub fn new(config: &ClusterConfig, seed: u64, network: ManualNetwork) -> Self {
        let (mut observed, mut sent) = (Observations::default(), SentMessages::default());
        let runner = network.start(config, seed, &mut observed);
        sent.note(runner.world(), 0, None);
        Self { runner, network: network.into(), moves: Vec::new(), sent, observed }
    }

    /// Returns the same run before its first move.
    #[must_use]
    pub fn restarted(&self) -> Self {
        Self::new(self.runner.config(), self.runner.recording().seed, self.network().clone())
    }

    /// Returns the run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// Returns which messages arrive by themselves.
    pub fn network(&self) -> &ManualNetwork {
        &self.network
    }

    /// Returns the moves that were made.
    pub fn moves(&self) -> impl DoubleEndedIterator<Item = &Move> + ExactSizeIterator {
        self.moves.iter().map(|(made, _)| made)
    }

    /// Returns the events that expectations refer to.
    pub fn observed(&self) -> &Observations {
        &self.observed
    }

    /// Returns the messages that wait, oldest first.
    pub fn waiting(&self) -> impl DoubleEndedIterator<Item = (Sequence, &Envelope, &MessageInfo)> {
        waiting(self.runner.world()).filter_map(|(id, envelope)| Some((id, envelope, self.sent.0.get(&id)?)))
    }

    /// Returns what is known of a message that has waited.
    pub fn sent(&self, id: Sequence) -> Option<&MessageInfo> {
        self.sent.0.get(&id)
    }

    /// Returns the running server that leads in the latest term.
    pub fn leader(&self) -> Option<NodeId> {
        let status = |server| self.runner.world().node(server).status();
        let leaders = self.runner.config().server_ids().filter(|server| status(*server).leads);
        leaders.max_by_key(|server| status(*server).term)
    }

    /// Whether a client waits for no reply.
    pub fn is_idle(&self, client: NodeId) -> bool {
        let world = self.runner.world();
        client.index() < world.node_ids().len() && world.node(client).as_client().is_some_and(ClientNode::is_idle)
    }

    /// Judges a guarantee on the run so far. None if that is undecided, or if the store isn't checked for it.
    pub fn holds(&self, guarantee: Guarantee) -> Option<bool> {
        let mut judge = Judge::new(self.runner.config());
        match judge.judge_only(guarantee, &CheckedRun::so_far(&self.runner), Budget::LIVE)?.verdict {
            Verdict::Holds => Some(true),
            Verdict::Broken(_) => Some(false),
            Verdict::Undecided(_) => None,
        }
    }

    /// Makes a new move. Returns false, and changes nothing, if it isn't possible.
    pub fn act(&mut self, action: MoveInput) -> bool {
        self.make(&Move { id: self.next_id(), action }, &mut ())
    }

    fn next_id(&self) -> u32 {
        self.moves().map(|made| made.id).max().unwrap_or(0) + 1
    }

    /// Makes a move of another run. Returns false, and changes nothing, if it isn't possible in this one.
    pub fn make(&mut self, wanted: &Move, observer: &mut dyn Observer) -> bool {
        self.make_with(wanted, Fit::Exact, observer)
    }

    /// Returns this run after those of the moves that are possible.
    #[must_use]
    pub fn after<'a>(self, moves: impl IntoIterator<Item = &'a Move>) -> Self {
        self.after_with(moves, Fit::Exact)
    }

    fn after_with<'a>(mut self, moves: impl IntoIterator<Item = &'a Move>, fit: Fit) -> Self {
        for wanted in moves {
            self.make_with(wanted, fit, &mut ());
        }
        self
    }

    fn make_with(&mut self, wanted: &Move, fit: Fit, observer: &mut dyn Observer) -> bool {
        let Some((action, inputs)) = self.resolve(&wanted.action, fit) else { return false };
        let at = self.runner.now();
        let acted = self.network.act(&mut self.runner, &inputs, &mut (observer, &mut self.observed));
        if acted.is_err() {
            return false;
        }
        let original = match inputs[..] {
            [Input::Message { id, fate: Fate::Duplicate }] => Some(id),
            _ => None,
        };
        self.sent.note(self.runner.world(), wanted.id, original);
        self.moves.push((Move { id: wanted.id, action }, at));
        true
    }

    /// Returns what an action is in this run, and its inputs. None if its message or its client isn't there for it.
    fn resolve(&self, action: &MoveInput, fit: Fit) -> Option<(MoveInput, Vec<Input>)> {
        Some(match action {
            MoveInput::Message(fate, name) => {
                let (id, found) = self.find_with(name, fit)?;
                (MoveInput::Message(*fate, found.name.clone()), [Input::Message { id, fate: *fate }].into())
            }
            MoveInput::Reboot(node) => (action.clone(), [Input::Crash(*node), Input::Restart(*node)].into()),
            MoveInput::Input(Input::Call { client, call }) => {
                let client = match fit {
                    _ if self.is_idle(*client) => *client,
                    Fit::Loose if !call.op.is_write() => {
                        self.runner.config().client_ids().find(|it| self.is_idle(*it))?
                    }
                    Fit::Loose | Fit::Exact => return None,
                };
                let input = Input::Call { client, call: call.clone() };
                (MoveInput::Input(input.clone()), [input].into())
            }
            MoveInput::Input(input) => (action.clone(), [input.clone()].into()),
        })
    }

    /// Finds the waiting message that a move means.
    pub fn find(&self, name: &MessageName) -> Option<(Sequence, &MessageInfo)> {
        self.find_with(name, Fit::Exact)
    }

    fn find_with(&self, wanted: &MessageName, fit: Fit) -> Option<(Sequence, &MessageInfo)> {
        let likeness = |name: &MessageName| {
            (name.content == wanted.content, name.origin == wanted.origin, name.kind == wanted.kind)
        };
        let fits = |name: &MessageName| {
            let (is_equal, has_origin, has_kind) = likeness(name);
            (name.from, name.to) == (wanted.from, wanted.to)
                && (is_equal || has_origin || (has_kind && fit == Fit::Loose))
        };
        let candidates = self.waiting().map(|(id, _, sent)| (id, sent)).filter(|(_, sent)| fits(&sent.name));
        candidates.max_by_key(|(_, sent)| likeness(&sent.name))
    }

    /// Returns the action that applies an input. None if it is about a message that doesn't wait.
    pub fn action_of(&self, input: &Input) -> Option<MoveInput> {
        Some(match *input {
            Input::Message { id, fate } => MoveInput::Message(fate, self.sent(id)?.name.clone()),
            _ => MoveInput::Input(input.clone()),
        })
    }
}
