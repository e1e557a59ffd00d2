//! Helpers that drive a player without a page around it.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::message::Traffic;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording};

pub(crate) fn player(store: &str, options: &[(&str, &str)]) -> Player {
    let mut config = crate::library().catalog().find(store).expect("a store").config();
    for (name, value) in options {
        config.set(name, value).expect("an option");
    }
    Player::new(Recording::new(config, 7))
}

pub(crate) fn apply(player: &mut Player, command: Command) {
    let _changes = player.apply(command).expect("it is done");
}

pub(crate) fn traffic(player: &mut Player) {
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
