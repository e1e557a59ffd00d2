//! The clickable parts of the stage, and what a click on each of them does to the simulation.

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_sim::{Input, Links};
use serde::{Deserialize, Serialize};

use super::StageOptions;
use crate::player::Player;

/// How far a click sets a clock back.
const CLOCK_STEP_US: i64 = 500_000;
/// How far behind clicks can set a clock. A click that would exceed this resets the clock to the correct time.
const CLOCK_BEHIND_MAX_US: i64 = 1_500_000;

/// A part of the stage that the reader can click.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StagePart {
    /// A server or a client.
    Node(NodeId),
    /// The button for a server's menu.
    Menu(NodeId),
    /// A server's clock.
    Clock(NodeId),
    /// A person's button, by its index in [`StageOptions::buttons`].
    Button(usize),
    /// The link between two nodes.
    Link(NodeId, NodeId),
    /// The button that heals a partition.
    Wall,
    /// A message in flight.
    Message(Sequence),
    /// The background.
    Ground,
}

impl StagePart {
    /// Returns the simulator input for a click on this part, or None if the click opens a menu or does nothing.
    pub fn input(self, player: &Player, options: &StageOptions) -> Option<Input> {
        let world = player.world();
        match self {
            Self::Node(server) if world.is_up(server) => Some(Input::Crash(server)),
            Self::Node(server) => Some(Input::Restart(server)),
            Self::Clock(node) => {
                let set_back_us = world.clock_offset_us(node) - CLOCK_STEP_US;
                let offset_us = if set_back_us < -CLOCK_BEHIND_MAX_US {
                    0
                } else {
                    set_back_us
                };
                Some(Input::Clock { node, offset_us })
            }
            Self::Button(index) => Some(options.buttons.get(index)?.input(player)),
            Self::Link(a, b) if world.is_cut(a, b) || world.is_cut(b, a) => Some(Input::Heal(Links::pair(a, b))),
            Self::Link(a, b) => Some(Input::Cut(Links::pair(a, b))),
            Self::Wall => Some(Input::HealAll),
            Self::Menu(_) | Self::Message(_) | Self::Ground => None,
        }
    }
}
