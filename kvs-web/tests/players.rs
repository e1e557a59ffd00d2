//! Helpers that drive a player without a page around it.

use kvs_player::{Command, Player};
use kvs_process::message::Traffic;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording};

use crate::support::parse_schedule;

const SEED: u64 = 7;

pub(crate) fn player(store: &str, options: &[(&str, &str)]) -> Player {
    let mut config = crate::library().catalog().find(store).expect("a store").config();
    for (name, value) in options {
        config.set(name, value).expect("an option");
    }
    Player::new(Recording::new(config, SEED))
}

/// Runs a schedule whose expectations must hold, and returns a player at its end.
pub(crate) fn player_after(schedule: &str) -> Player {
    let outcome = parse_schedule(schedule).unwrap().run(&mut ());
    assert_eq!(outcome.failure, None, "{schedule}");
    let mut player = Player::new(outcome.recording);
    apply(&mut player, Command::Seek(outcome.end));
    player.finish_seek();
    player
}

pub(crate) fn apply(player: &mut Player, command: Command) {
    let _changes = player.apply(command).unwrap();
}

/// Makes the clients send random requests from now on.
pub(crate) fn start_traffic(player: &mut Player) {
    let traffic = Traffic {
        every: Span::from_ms(250),
        keys: 3,
        reads_percent: 50,
    };
    apply(player, Command::input(Input::Traffic(Some(traffic))));
}

pub(crate) fn seconds(seconds: u64) -> Time {
    Time::from_us(seconds * 1_000_000)
}
