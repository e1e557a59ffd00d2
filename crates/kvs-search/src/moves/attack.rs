//! The moves of a failing run as plain data, which can be sent to another thread, saved, and tried on changed code.

use alloc::vec::Vec;

use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::ClusterConfig;
use kvs_sim::{Fate, Input, ManualNetwork};
use serde::{Deserialize, Serialize};

use super::random::{Odds, pick};
use super::{Fit, MessageName, Move, MoveInput, Play};

/// The maximum number of extra messages that are delivered in a row, enough for a few new round trips.
const EXTRA_DELIVERIES_MAX: u32 = 12;
/// A nearby run delivers an extra message with a chance that is a random multiple of one in this many.
const ODDS_STEPS: u32 = 5;

/// A list of moves that breaks a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attack {
    /// The number of clients, which can be higher than in the store that was searched.
    clients: u32,
    network: ManualNetwork,
    moves: Vec<Move>,
}

impl Attack {
    /// Takes the moves of a run.
    pub fn new(play: &Play) -> Self {
        Self {
            clients: play.runner().config().clients,
            network: play.network().clone(),
            moves: play.cloned_moves(),
        }
    }

    /// Makes the moves, and skips any that aren't possible. The original store and seed give the original run.
    pub fn play(&self, config: &ClusterConfig, seed: u64) -> Play {
        self.start(config, seed).after(&self.moves)
    }

    /// Makes similar moves on a store whose code has changed. That store may wait for messages that the moves know
    /// nothing of, so other messages are delivered at random in between.
    pub fn play_nearby(&self, config: &ClusterConfig, seed: u64) -> Play {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let odds = Odds::new(random.choose(ODDS_STEPS), ODDS_STEPS);
        let mut extras = ExtraDeliveries {
            random,
            odds,
            moves: &self.moves,
            last_id: self.moves.iter().map(|made| made.id).max().unwrap_or(0),
        };

        let mut play = self.start(config, seed);
        for wanted in &self.moves {
            if !play.make_with_fit(wanted, Fit::Loose, &mut ()) {
                play = extras.lead_to(wanted, play.clone()).unwrap_or(play);
            }
            extras.deliver_some(&mut play);
        }
        play
    }

    /// Whether a move fires a timer, which it does without waiting until the timer is due.
    pub fn fires_timers(&self) -> bool {
        let fires = |made: &Move| matches!(made.action, MoveInput::Input(Input::Fire { .. }));
        self.moves.iter().any(fires)
    }

    fn start(&self, config: &ClusterConfig, seed: u64) -> Play {
        let config = ClusterConfig {
            clients: self.clients,
            ..config.clone()
        };
        Play::new(&config, seed, self.network.clone())
    }
}

/// Delivers random messages between the moves of an attack.
struct ExtraDeliveries<'a> {
    /// The attack's own moves. Their messages are left to them, because the failure depends on when they arrive.
    moves: &'a [Move],
    random: Stream,
    /// The chance of delivering one more message, although no move needs it.
    odds: Odds,
    /// The highest ID in use. Extra moves must not take the ID of a move that is still to come.
    last_id: u32,
}

impl ExtraDeliveries<'_> {
    /// Delivers messages until `wanted` is possible, and makes that move. Returns `None` if it stays impossible.
    fn lead_to(&mut self, wanted: &Move, mut play: Play) -> Option<Play> {
        for _ in 0..EXTRA_DELIVERIES_MAX {
            self.deliver_one(&mut play);
            if play.make_with_fit(wanted, Fit::Loose, &mut ()) {
                return Some(play);
            }
        }
        None
    }

    fn deliver_some(&mut self, play: &mut Play) {
        for _ in 0..EXTRA_DELIVERIES_MAX {
            if !self.odds.draw(&mut self.random) {
                break;
            }
            self.deliver_one(play);
        }
    }

    fn deliver_one(&mut self, play: &mut Play) {
        let waiting = play.waiting().map(|(.., info)| &info.name);
        let unknown = waiting.filter(|name| !self.has_move_for(name)).collect();
        let Some(name) = pick(unknown, &mut self.random) else {
            return;
        };
        self.last_id += 1;
        let delivery = Move {
            id: self.last_id,
            action: MoveInput::Message(Fate::Deliver, name.clone()),
        };
        play.make(&delivery, &mut ());
    }

    fn has_move_for(&self, message: &MessageName) -> bool {
        self.moves.iter().any(|made| match &made.action {
            MoveInput::Message(_, name) => name.to == message.to && name.content == message.content,
            MoveInput::Reboot(_) | MoveInput::Input(_) => false,
        })
    }
}
