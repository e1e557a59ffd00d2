//! A reader who plays at random: with requests that overlap, several faults at once, and moves by hand.

use kvs_player::{Command, Following, Player};
use kvs_process::model::{KVSOperation, Key, OperationKind, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input, Links};

use crate::apply;
use crate::support::catalog;

const ACTIONS: u32 = 12;
const MOVES_BY_HAND: u32 = 6;
const MOVES_THROUGHOUT: u32 = 60;
/// The pauses between two actions, in milliseconds. The short ones let requests overlap.
const PAUSES: [u64; 6] = [1, 30, 150, 700, 3_000, 9_000];
/// Stores with other options than their defaults, which give other kinds of captions.
const VARIANTS: [&str; 6] = [
    "replicated values=lww",
    "replicated delivery=causal",
    "raft replicas=5",
    "raft reads=local",
    "abd replicas=5",
    "primary-backup backups=2",
];

/// Returns each built-in store and some variants, as they follow `zoo` in a schedule.
pub(super) fn stores() -> Vec<&'static str> {
    let names = catalog().stores().iter().map(|store| store.name);
    names.chain(VARIANTS).collect()
}

/// Calls `check` after each action or move, with a player that has played its rounds to their end.
pub(super) fn play(store: &str, seed: u64, check: impl FnMut(&Player)) {
    play_as(Reader::new(store, seed, ""), check);
}

/// Like [`play`], in a store that has more keys than a sentence names.
pub(super) fn play_with_many_keys(store: &str, seed: u64, check: impl FnMut(&Player)) {
    play_as(Reader::new(store, seed, "fill 15"), check);
}

fn play_as(mut reader: Reader, mut check: impl FnMut(&Player)) {
    for _ in 0..ACTIONS {
        if reader.random.choose(10) == 0 {
            apply(&mut reader.player, Command::BeTheNetwork);
            for _ in 0..MOVES_BY_HAND {
                let command = reader.random_move();
                apply(&mut reader.player, command);
                check(&reader.player);
            }
            apply(&mut reader.player, Command::Play);
        } else {
            let input = reader.random_input();
            apply(&mut reader.player, Command::input(input));
            check(&after_rounds(&reader.player));
        }

        let pause = Span::from_ms(reader.pick(&PAUSES));
        let next = reader.player.now() + pause;
        apply(&mut reader.player, Command::Seek(next));
    }
}

/// Calls `check` after each move of a reader who is the network throughout.
pub(super) fn play_by_hand(store: &str, seed: u64, mut check: impl FnMut(&Player)) {
    let mut reader = Reader::new(store, seed, "");
    apply(&mut reader.player, Command::BeTheNetwork);
    for _ in 0..MOVES_THROUGHOUT {
        let mut command = reader.careful_move().unwrap_or_else(|| reader.random_move());
        // Waiting for nothing takes long to simulate, so the reader seldom does.
        if command == Command::StepForward && reader.player.next_move_label().is_none() && reader.random.choose(8) > 0 {
            command = Command::input(reader.random_call());
        }
        apply(&mut reader.player, command);
        check(&reader.player);
    }
}

/// Returns a copy of a player that has skipped to the end of the rounds of its latest action.
pub(super) fn after_rounds(player: &Player) -> Player {
    let mut copy = player.beside(player.recording().clone());
    apply(&mut copy, Command::SkipRounds);
    copy
}

/// Returns a player at the last input of a schedule, whose nodes are named after cities and people.
pub(super) fn open(text: &str) -> Player {
    let schedule = kvs_sim::schedule::Schedule::parse(text, &catalog().with_plain_names()).unwrap();
    let recording = schedule.run(&mut ()).recording;
    let last_input = recording.inputs().last().map_or(Time::ZERO, |(at, _)| at.time);
    let mut player = Player::at(recording, last_input);
    player.set_following(Following::Rounds);
    player.set_stops_by_hand(true);
    player
}

struct Reader {
    player: Player,
    random: Stream,
    /// The number of puts so far. Each has a value of its own.
    puts: u32,
}

impl Reader {
    /// Begins with a put, and with the statements in `setup`.
    fn new(store: &str, seed: u64, setup: &str) -> Self {
        let mut player = open(&format!("zoo {store}\nseed {seed}\nat 2s\nput cart=eggs\n{setup}"));
        apply(&mut player, Command::Seek(Time::ZERO + Span::from_secs(5)));
        Self {
            player,
            random: Stream::new(
                seed + 1_000 * store.bytes().map(u64::from).sum::<u64>(),
                StreamPurpose::Workload,
            ),
            puts: 0,
        }
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.random.choose(items.len().try_into().unwrap()) as usize]
    }

    fn random_input(&mut self) -> Input {
        let server = NodeId(self.random.choose(self.player.config().servers));
        let nodes: Vec<NodeId> = self.player.world().node_ids().filter(|node| *node != server).collect();
        let other = self.pick(&nodes);
        let world = self.player.world();
        if let Some(crashed) = world.node_ids().find(|node| !world.is_up(*node))
            && self.random.choose(4) == 0
        {
            return Input::Restart(crashed);
        }
        match self.random.choose(20) {
            0..3 if world.is_up(server) => Input::Crash(server),
            0..3 => Input::Restart(server),
            3 => Input::Cut(Links::OneWay {
                from: vec![server],
                to: vec![other],
            }),
            4 | 5 => {
                let (inside, outside): (Vec<_>, Vec<_>) =
                    world.node_ids().partition(|node| [server, other].contains(node));
                Input::Cut(Links::Between(vec![inside, outside]))
            }
            6 | 7 => Input::HealAll,
            8 | 9 if self.player.config().servers > 1 => {
                let peers = self.player.config().server_ids().filter(|peer| *peer != server);
                Input::Cut(Links::Between(vec![vec![server], peers.collect()]))
            }
            _ => self.random_call(),
        }
    }

    fn random_call(&mut self) -> Input {
        let clients: Vec<NodeId> = self.player.config().client_ids().collect();
        let client = self.pick(&clients);
        let key = Key::abridged(self.pick(&["cart", "cart", "cart", "pin"]));
        let op = match self.random.choose(12) {
            0 if self.player.config().supports(OperationKind::Delete) => KVSOperation::Delete(key),
            ..6 => KVSOperation::Get(key),
            _ => {
                self.puts += 1;
                KVSOperation::Put(key, Value::abridged(&format!("item{}", self.puts)))
            }
        };
        Input::call(client, op, None)
    }

    /// Delivers a single message, or fires a timer. Returns `None` to leave the move to [`Self::random_move`].
    fn careful_move(&mut self) -> Option<Command> {
        let mut waiting = self.player.sim().waiting_messages();
        waiting.retain(|message| !self.player.world().would_overtake(message.id));
        let timeouts = &self.player.position()?.timeouts;
        let choice = self.random.choose(100) as usize;
        match choice % 10 {
            0..6 => {
                let message = waiting.get(choice % waiting.len().max(1))?;
                Some(Command::input(Input::message(message.id, Fate::Deliver)))
            }
            6 => Some(Command::Inputs(
                timeouts.get(choice / 10 % timeouts.len().max(1))?.inputs.clone(),
            )),
            _ => None,
        }
    }

    fn random_move(&mut self) -> Command {
        let waiting: Vec<_> = self
            .player
            .sim()
            .waiting_messages()
            .iter()
            .map(|message| message.id)
            .collect();
        match self.random.choose(6) {
            0 | 1 => Command::input(self.random_input()),
            2 if !waiting.is_empty() => Command::input(Input::Message {
                id: self.pick(&waiting),
                fate: Fate::Drop,
            }),
            _ => Command::StepForward,
        }
    }
}
