//! Tests of the stage, the animated picture of the cluster.

mod choices;
mod clients;
mod consensus;
mod links;
mod messages;
mod moves;
mod quorums;
mod rumors;
mod servers;
mod stories;
mod traces;
mod values;
mod walls;

use kvs_draw::markup::Element;
use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_player::Player;

use crate::runs::run;

fn drawn(player: &Player, options: &StageOptions) -> Element {
    Stage::new(player, options, 748.0, 640.0).draw(&Interaction::default())
}

/// Draws a run as the zoo does on a phone.
fn drawn_on_phone(player: &Player) -> Element {
    Stage::new(player, &StageOptions::for_free_play(player), 368.0, 440.0).draw(&Interaction::default())
}

/// Draws the end of a schedule with the default options.
fn stage_after(schedule: &str) -> Element {
    drawn(&run(schedule), &StageOptions::default())
}

/// C1 has replaced `x=1` with `x=2`, but R3 has missed that, and C2 has read from R3.
fn stage_after_a_stale_read() -> Element {
    let player = run("
        zoo abd read-quorum=1 read-writes-back=off
        put x=1 expect ok
        run 1s
        cut R3 | R1 R2
        put x=2 -> R1 expect ok
        C2: get x -> R3 expect 1
    ");
    drawn(&player, &StageOptions::for_free_play(&player))
}
