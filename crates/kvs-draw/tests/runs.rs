//! Helpers that play a schedule to its end.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kvs_player::Player;
use kvs_sim::check::play;
use kvs_sim::schedule::Schedule;

use crate::support::parse_schedule;

const RUNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/runs");

/// Reads a run that tests know in detail. Those of the book change with its text.
pub(crate) fn saved(name: &str) -> Schedule {
    parse_schedule(&fs::read_to_string(Path::new(RUNS).join(name).with_extension("kvs")).unwrap()).unwrap()
}

/// Returns a player at the end of a schedule's first half.
pub(crate) fn played(schedule: &Schedule) -> Player {
    let outcome = play(schedule, &mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::at(outcome.recording, outcome.end);
    player.finish_seek();
    player
}

pub(crate) fn run(text: &str) -> Player {
    played(&parse_schedule(text).unwrap())
}

/// Returns a schedule whose nodes have the longer names that the page gives them.
pub(crate) fn as_on_page(schedule: &Schedule) -> Schedule {
    let mut schedule = schedule.clone();
    schedule.config.store = schedule.config.store.map(|store| store.with_plain_names());
    schedule
}

pub(crate) fn run_on_page(text: &str) -> Player {
    played(&as_on_page(&parse_schedule(text).unwrap()))
}

/// Three shards with six keys, which a fourth shard joins.
pub(crate) struct SixKeys {
    /// The schedule up to the join.
    pub(crate) start: String,
    pub(crate) schedule: String,
    pub(crate) after: Player,
}

impl SixKeys {
    pub(crate) fn with_router(router: &str) -> Self {
        let start = format!(
            "
            zoo sharded shards=3 spares=1 clients=1 router={router}
            put apple=1 expect ok
            put banana=2 expect ok
            put cherry=3 expect ok
            put date=4 expect ok
            put elder=5 expect ok
            put fig=6 expect ok
            "
        );
        let schedule = format!("{start}\njoin S4\nsettle");
        Self {
            after: run(&schedule),
            start,
            schedule,
        }
    }

    /// Returns each key that another server stores after the join, with the old and the new server.
    pub(crate) fn moves(&self) -> Vec<(String, String, String)> {
        let pairs = holders(&run(&self.start)).into_iter().zip(holders(&self.after));
        let mut moves: Vec<_> = pairs.map(|((key, from), (_, to))| (key, from, to)).collect();
        moves.retain(|(_, from, to)| from != to);
        assert_ne!(moves, []);
        moves
    }
}

/// Returns the server that stores each key.
fn holders(player: &Player) -> BTreeMap<String, String> {
    let mut holders = BTreeMap::new();
    for server in player.config().server_ids() {
        let keys = player
            .world()
            .node(server)
            .as_server()
            .map(|shard| shard.storage().keys());
        for key in keys.unwrap_or_default() {
            holders.insert(key.to_string(), player.names().name(server).into());
        }
    }
    holders
}
