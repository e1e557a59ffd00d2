//! The parts of the stage that take clicks.

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_sim::{Input, Links};
use serde::{Deserialize, Serialize};

use super::StageOptions;
use crate::player::Player;

/// How far a click sets a clock back, and the most that it can be behind, in microseconds.
const CLOCK_STEP_US: i64 = 500_000;
const CLOCK_BEHIND_MAX_US: i64 = 1_500_000;

/// A part of the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StagePart {
    /// A server or a person.
    Node(NodeId),
    /// The button for a server's menu.
    Menu(NodeId),
    /// A server's clock.
    Clock(NodeId),
    /// A person's button, by its position in the direction.
    Button(usize),
    /// A link.
    Link(NodeId, NodeId),
    /// The button that heals a partition.
    Wall,
    /// A message.
    Message(Sequence),
    /// The background.
    Ground,
}

impl StagePart {
    /// Returns the input that a click on a part stands for. None if the part has a menu, or does nothing.
    pub fn input(self, player: &Player, direction: &StageOptions) -> Option<Input> {
        let world = player.world();
        match self {
            Self::Node(server) if world.is_up(server) => Some(Input::Crash(server)),
            Self::Node(server) => Some(Input::Restart(server)),
            Self::Clock(node) => {
                let back = world.clock_offset_us(node) - CLOCK_STEP_US;
                Some(Input::Clock { node, offset_us: if back < -CLOCK_BEHIND_MAX_US { 0 } else { back } })
            }
            Self::Button(index) => Some(direction.buttons.get(index)?.input(player)),
            Self::Link(a, b) if world.is_cut(a, b) || world.is_cut(b, a) => Some(Input::Heal(Links::pair(a, b))),
            Self::Link(a, b) => Some(Input::Cut(Links::pair(a, b))),
            Self::Wall => Some(Input::HealAll),
            Self::Menu(_) | Self::Message(_) | Self::Ground => None,
        }
    }
}
