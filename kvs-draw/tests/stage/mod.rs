//! The stage: what it shows is what has happened, and all of it can be read.

mod network;
mod nodes;

use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_draw::stage::{Interaction, Stage, StageOptions};

fn drawn(player: &Player, options: &StageOptions) -> Element {
    Stage::new(player, options, 748.0, 380.0).draw(&Interaction::default())
}
