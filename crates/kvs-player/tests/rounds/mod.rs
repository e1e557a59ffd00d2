//! The player follows each request and each fault round by round.

mod audit;
mod endings;
mod facts;
mod pace;
mod random_play;

use kvs_player::{Command, Followed, Following, Player, statements};
use kvs_sim::check::play;

use crate::apply;
use crate::support::parse_schedule;

const FRAME_MS: f64 = 20.0;

/// Returns a playing run of a store in which Bob has put `eggs` into the cart. Servers are named after cities.
fn settled(store: &str, seed: u64) -> Player {
    let mut schedule = parse_schedule(&format!("zoo {store}\nseed {seed}\nat 2s\nC2: put cart=eggs\nat 4s")).unwrap();
    schedule.config.store = schedule.config.store.map(|store| store.with_plain_names());
    let outcome = play(&schedule, &mut ());

    let mut player = Player::at(outcome.recording, outcome.end);
    player.ignore_recorded_inputs();
    player.set_following(Following::Rounds);
    apply(&mut player, Command::Play);
    player
}

/// Does what a statement of a schedule says, as if with a click.
fn act(player: &mut Player, statement: &str) {
    let Command::Continue(recording, _) = statements::parse_command(player, statement).unwrap() else {
        unreachable!("`{statement}` does nothing")
    };
    let new_inputs = &recording.inputs()[player.inputs_done()..];
    let inputs = new_inputs.iter().map(|(_, input)| input.clone()).collect();
    apply(player, Command::Inputs(inputs));
    apply(player, Command::Play);
}

fn play_frame(player: &mut Player) {
    let span = player.simulated_time(FRAME_MS);
    let _changes = player.advance_by(span, || true);
}

/// Plays to the end of the last round. Returns the caption of each round, with the milliseconds for which it is shown.
fn watch(player: &mut Player) -> Vec<(String, f64)> {
    let mut shown: Vec<(usize, String, f64)> = Vec::new();
    while let Some(followed) = player.followed().filter(|followed| followed.round().is_some()) {
        match shown.last_mut() {
            Some((index, _, ms)) if *index == followed.round_index => *ms += FRAME_MS,
            _ => shown.push((followed.round_index, player.narration().unwrap().to_string(), FRAME_MS)),
        }
        play_frame(player);
    }
    shown.into_iter().map(|(_, caption, ms)| (caption, ms)).collect()
}

fn captions(player: &mut Player) -> Vec<String> {
    watch(player).into_iter().map(|(caption, _)| caption).collect()
}

fn round_names(followed: Followed<'_>) -> Vec<&str> {
    followed.episode.rounds.iter().map(|round| &*round.name).collect()
}
