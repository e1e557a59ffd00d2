//! Random walks, which test a reader's code in situations that no scene has.
//!
//! A [variation](super::variations) of a puzzle only repeats the requests of its scene, so it misses code that is right
//! for just one key or one write. In a walk, any client sends any request to any server, transactions overlap, and the
//! operator starts actions such as a compaction. Time stands still, so a walk costs far less than a run of the search.

use std::collections::BTreeSet;

use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, OperationKind, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_search::moves::{MessageName, Move, MoveInput, Play};
use kvs_sim::{Fate, Input};

/// How many moves a walk tries. Some of them are impossible, such as a delivery while no message waits.
const WALK_MOVES: u32 = 100;
/// The most moves that a detour tries. After more, the rest of its attack would seldom work.
const DETOUR_MOVES_MAX: u32 = 10;
/// It takes three keys to catch code that only looks at the first and the last.
pub(super) const KEYS_MAX: usize = 3;
/// The keys that follow those of the scene.
const SPARE_KEYS: [&str; KEYS_MAX] = ["note", "list", "plan"];

/// The requests of a scene. Random moves prefer their keys, which the reader knows.
type SceneRequests = [(NodeId, KVSOperation)];

/// Continues `start` with random moves.
pub(super) fn random_walk(start: &Play, requests: &SceneRequests, keys_max: usize, random: &mut Stream) -> Play {
    Walk::new(start.clone(), last_id(start), requests, keys_max, random).take(WALK_MOVES)
}

/// Repeats `attack` with a few random moves inserted, so that it meets servers that have other data, too.
pub(super) fn with_detour(attack: &Play, requests: &SceneRequests, keys_max: usize, random: &mut Stream) -> Play {
    let position = low_index_below(attack.moves().len(), random);
    let length = 1 + random.choose(DETOUR_MOVES_MAX);
    let start = attack.restarted().after(attack.moves().take(position));
    let detour = Walk::new(start, last_id(attack), requests, keys_max, random).take(length);
    detour.after(attack.moves().skip(position))
}

struct Walk<'a> {
    play: Play,
    /// The highest move ID that is taken, also by the moves that will follow the walk.
    last_id: u32,
    random: &'a mut Stream,
    keys: Vec<Key>,
    /// The clients that have begun a transaction, and have yet to commit it.
    in_transaction: BTreeSet<NodeId>,
    /// The messages that are held back, so that they arrive long after newer ones.
    delayed: Vec<MessageName>,
}

impl<'a> Walk<'a> {
    fn new(play: Play, last_id: u32, requests: &SceneRequests, keys_max: usize, random: &'a mut Stream) -> Self {
        let scene_keys = requests.iter().filter_map(|(_, op)| op.key().cloned());
        let mut keys = Vec::new();
        for key in scene_keys.chain(SPARE_KEYS.map(Key::abridged)) {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
        // Some walks get fewer keys, so that their requests collide more often.
        keys.truncate(1 + index_below(keys_max, random));

        Self {
            play,
            last_id,
            random,
            keys,
            in_transaction: BTreeSet::new(),
            delayed: Vec::new(),
        }
    }

    /// Tries this many moves, and returns the run.
    fn take(mut self, moves: u32) -> Play {
        for _ in 0..moves {
            let Some(action) = self.draw_move() else { continue };
            self.last_id += 1;
            let id = self.last_id;
            self.play.make(&Move { id, action }, &mut ());
        }
        self.play
    }

    /// Returns `None` if no move of the drawn kind is possible, or if a message is delayed instead.
    fn draw_move(&mut self) -> Option<MoveInput> {
        let server = NodeId(self.random.choose(self.play.runner().config().servers));
        let waiting = self.play.waiting().map(|(.., info)| &info.name);
        let message = pick(waiting.filter(|name| !self.delayed.contains(name)), self.random).cloned();

        // Most requests and timers cause several messages, which would pile up unless deliveries were more likely.
        let kinds = if message.is_some() { 30 } else { 8 };
        match self.random.choose(kinds) {
            0..=2 => self.draw_request(server),
            3..=6 => self.draw_timer(server).or_else(|| self.draw_request(server)),
            7 => {
                let late = pick(self.delayed.iter(), self.random)?;
                Some(MoveInput::Message(Fate::Deliver, late.clone()))
            }
            8..=10 => {
                self.delayed.extend(message);
                None
            }
            11 => Some(MoveInput::Message(Fate::Duplicate, message?)),
            _ => Some(MoveInput::Message(Fate::Deliver, message?)),
        }
    }

    fn draw_timer(&mut self, node: NodeId) -> Option<MoveInput> {
        let world = self.play.runner().world();
        let timers = world.timers(node).into_iter().map(|(timer, _)| timer);
        let timer = pick(timers.chain(world.node(node).actions()), self.random)?;
        let timer = timer.name().into();
        Some(MoveInput::Input(Input::Fire { node, timer }))
    }

    fn draw_request(&mut self, server: NodeId) -> Option<MoveInput> {
        let config = self.play.runner().config();
        if !config.has_clients() {
            return None;
        }
        // The first clients are busier, so that several of their transactions fit into one of another client.
        let idle: Vec<NodeId> = config
            .client_ids()
            .filter(|client| self.play.is_idle(*client))
            .collect();
        let client = *idle.get(low_index_below(idle.len(), self.random))?;
        let op = self.draw_operation(client)?;
        let call = Call { op, to: Some(server) }.into();
        Some(MoveInput::Input(Input::Call { client, call }))
    }

    fn draw_operation(&mut self, client: NodeId) -> Option<KVSOperation> {
        let config = self.play.runner().config();
        if config.has_transactions() && self.in_transaction.insert(client) {
            return Some(KVSOperation::Transaction(TransactionOp::Begin));
        }

        let key = pick(self.keys.iter(), self.random)?.clone();
        // Each put gets its own value, so that the checkers can tell which one a read has seen.
        let value = Value::abridged(&format!("v{}", self.last_id));
        Some(match self.random.choose(3) {
            0 if self.in_transaction.remove(&client) => KVSOperation::Transaction(TransactionOp::Commit),
            0 if config.supports(OperationKind::Delete) => KVSOperation::Delete(key),
            1 => KVSOperation::Get(key),
            _ => KVSOperation::Put(key, value),
        })
    }
}

fn last_id(play: &Play) -> u32 {
    play.moves().map(|made| made.id).max().unwrap_or(0)
}

fn pick<T>(items: impl Iterator<Item = T>, random: &mut Stream) -> Option<T> {
    let items: Vec<T> = items.collect();
    let index = index_below(items.len(), random);
    items.into_iter().nth(index)
}

/// Like [`index_below`], but the lower an index is, the more likely it is drawn.
fn low_index_below(len: usize, random: &mut Stream) -> usize {
    let highest = index_below(len, random);
    index_below(highest + 1, random)
}

fn index_below(len: usize, random: &mut Stream) -> usize {
    random.choose(u32::try_from(len).unwrap_or(u32::MAX)) as usize
}
