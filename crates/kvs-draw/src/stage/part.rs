//! The clickable parts of the stage, and what a click on each of them does to the simulation.

use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_sim::{Fate, Input, Links};
use serde::{Deserialize, Serialize};

use super::cuts::Cuts;
use super::options::StageOptions;
use crate::Selection;

/// How far a click sets a clock back.
const CLOCK_STEP_US: i64 = 500_000;
/// How far behind clicks can set a clock. A click that would exceed this resets the clock to the correct time.
const CLOCK_BEHIND_MAX_US: i64 = 1_500_000;

/// The action that a gesture asks for.
#[derive(Clone, Debug, PartialEq)]
pub enum Intent {
    /// To apply these inputs as one action.
    Apply(Vec<Input>),
    /// To open the menu of this part.
    OpenMenu(Selection),
    /// Something that can't be done. The sentence says why.
    Impossible(String),
}

/// A part of the stage that the reader can click.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StagePart {
    /// A server or a client.
    Node(NodeId),
    /// The button that crashes or restarts a server.
    Power(NodeId),
    /// A server's clock.
    Clock(NodeId),
    /// A person's button, by its index in [`StageOptions::buttons`].
    Button(usize),
    /// The link between two nodes.
    Link(NodeId, NodeId),
    /// The button that heals a wall, by the wall's index among the [`Cuts`].
    Wall(usize),
    /// A message in flight.
    Message(Sequence),
    /// The button on a waiting message that opens its menu.
    MessageMenu(Sequence),
    /// The button that makes a node's timer expire.
    Timeout(NodeId),
    /// The background.
    Ground,
}

impl StagePart {
    /// Returns what a click on this part means. A click on a node never changes the run, and one on a message only
    /// does if the reader is the network.
    pub fn intent(self, player: &Player, options: &StageOptions) -> Option<Intent> {
        let world = player.world();
        let input = match self {
            Self::Ground => return None,
            Self::Node(node) => return Some(Intent::OpenMenu(Selection::Node(node))),
            Self::Message(id) if player.is_by_hand() => return Some(deliver(id, player)),
            Self::Message(id) | Self::MessageMenu(id) => return Some(Intent::OpenMenu(Selection::Message(id))),
            Self::Timeout(node) => {
                let timeout = player
                    .position()?
                    .timeouts
                    .iter()
                    .find(|timeout| timeout.node == node)?;
                return Some(Intent::Apply(timeout.inputs.clone()));
            }
            Self::Link(a, b) if options.has_link_menus => return Some(Intent::OpenMenu(Selection::Link(a, b))),
            Self::Wall(index) => return Some(Intent::Apply(Cuts::new(player).heal(index))),

            Self::Power(server) if world.is_up(server) => Input::Crash(server),
            Self::Power(server) => Input::Restart(server),
            Self::Clock(node) => {
                let set_back_us = world.clock_offset_us(node) - CLOCK_STEP_US;
                let offset_us = if set_back_us < -CLOCK_BEHIND_MAX_US {
                    0
                } else {
                    set_back_us
                };
                Input::Clock { node, offset_us }
            }
            Self::Button(index) => options.buttons.get(index)?.input(player),
            Self::Link(a, b) if world.is_cut(a, b) || world.is_cut(b, a) => Input::Heal(Links::pair(a, b)),
            Self::Link(a, b) => Input::Cut(Links::pair(a, b)),
        };
        Some(Intent::Apply(vec![input]))
    }
}

fn deliver(id: Sequence, player: &Player) -> Intent {
    match player.message(id) {
        Some((_, receiver, _)) if player.world().is_paused(receiver) => {
            let name = player.names().name(receiver);
            Intent::Impossible(format!("{name} is paused. Resume it first."))
        }
        _ => Intent::Apply(vec![Input::Message {
            id,
            fate: Fate::Deliver,
        }]),
    }
}
