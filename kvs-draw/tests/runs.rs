//! Helpers that play a schedule to its end.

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
