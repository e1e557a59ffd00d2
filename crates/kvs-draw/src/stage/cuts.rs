//! The cuts that are in effect, as the reader or the author made them.
//!
//! The simulator only knows whether a link is cut, and not by how many walls. So the walls are read from the run's
//! inputs, which also keeps them right after a seek, an undo or a reload.

use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links};

use super::view::ClusterView;

/// The past [`Input::Cut`]s whose links are all still cut, oldest first.
pub struct Cuts<'a> {
    player: &'a Player,
    pub(super) standing: Vec<&'a Links>,
}

impl<'a> Cuts<'a> {
    /// Finds the cuts at the player's current moment.
    pub fn new(player: &'a Player) -> Self {
        let mut standing = Vec::new();
        if player.world().cuts().next().is_some() {
            for (_, input) in player.past_inputs() {
                match input {
                    Input::Cut(links) if !standing.contains(&links) => standing.push(links),
                    Input::Heal(links) => standing.retain(|cut| *cut != links),
                    Input::HealAll => standing.clear(),
                    _ => {}
                }
            }
        }
        standing.retain(|cut| {
            cut.directions()
                .iter()
                .all(|(from, to)| player.world().is_cut(*from, *to))
        });
        Self { player, standing }
    }

    /// Iterates over the links of each cut.
    pub fn iter(&self) -> impl Iterator<Item = &'a Links> {
        self.standing.iter().copied()
    }

    /// Whether a cut that is drawn as a wall parts two nodes.
    pub(super) fn has_wall_between(&self, view: &ClusterView<'_>, one: NodeId, other: NodeId) -> bool {
        self.iter().any(|cut| separates(cut, one, other) && is_wall(view, cut))
    }

    /// Returns the inputs that take back the cut with this index, and leave the others in effect.
    pub(crate) fn heal(&self, index: usize) -> Vec<Input> {
        let Some(&healed) = self.standing.get(index) else {
            return Vec::new();
        };
        if self.standing.len() == 1 && self.player.world().cuts().all(|(from, to)| separates(healed, from, to)) {
            return vec![Input::HealAll];
        }

        let directions = healed.directions();
        let mut inputs = vec![Input::Heal(healed.clone())];
        for &other in &self.standing {
            if other != healed && directions.iter().any(|(from, to)| separates(other, *from, *to)) {
                inputs.push(Input::Cut(other.clone()));
            }
        }
        inputs
    }

    /// Returns the inputs that take back the newest cut that stops messages from one node to another, if that cut
    /// is about more than their link.
    pub fn heal_wall_between(&self, from: NodeId, to: NodeId) -> Option<Vec<Input>> {
        let index = self
            .standing
            .iter()
            .rposition(|cut| is_partition(cut) && separates(cut, from, to))?;
        Some(self.heal(index))
    }

    /// Returns the inputs that move a client to a server, and to that server's side of every partition.
    pub fn move_client(&self, client: NodeId, server: NodeId) -> Vec<Input> {
        let mut inputs = vec![Input::Connect {
            client,
            server: Some(server),
        }];
        let crossed = || {
            self.standing
                .iter()
                .filter(|cut| is_partition(cut) && separates(cut, client, server))
        };
        if crossed().next().is_none() {
            return inputs;
        }

        let is_neighbor = |node: &NodeId| {
            !self
                .standing
                .iter()
                .any(|cut| is_partition(cut) && separates(cut, server, *node))
        };
        let neighbors = self.player.world().node_ids().filter(is_neighbor).collect();
        inputs.push(Input::Heal(Links::Between(vec![vec![client], neighbors])));

        for cut in crossed() {
            let mut sides = sides_of(cut).to_vec();
            for side in &mut sides {
                side.retain(|node| *node != client);
                if side.contains(&server) {
                    side.insert(side.partition_point(|node| *node < client), client);
                }
            }
            sides.retain(|side| !side.is_empty());
            if sides.len() > 1 {
                inputs.push(Input::Cut(Links::Between(sides)));
            }
        }
        inputs
    }
}

/// Returns the groups that a cut separates. A one-way cut has none.
pub(super) fn sides_of(cut: &Links) -> &[Vec<NodeId>] {
    match cut {
        Links::Between(sides) => sides,
        Links::OneWay { .. } => &[],
    }
}

/// Whether a cut is about more than a single link.
pub(super) fn is_partition(cut: &Links) -> bool {
    sides_of(cut).iter().map(Vec::len).sum::<usize>() > 2
}

/// Whether a cut is drawn as a wall. If a server is on neither side, messages can go around, so a wall would promise
/// too much.
pub(super) fn is_wall(view: &ClusterView<'_>, cut: &Links) -> bool {
    let has_side = |server: &NodeId| sides_of(cut).iter().any(|side| side.contains(server));
    view.servers.iter().all(has_side) && (is_partition(cut) || view.servers.len() == 2)
}

/// Whether a cut stops the messages from one node to another.
pub(super) fn separates(cut: &Links, sender: NodeId, receiver: NodeId) -> bool {
    match cut {
        Links::OneWay { from, to } => from.contains(&sender) && to.contains(&receiver),
        Links::Between(sides) => {
            let side_of = |node| sides.iter().position(|side| side.contains(&node));
            side_of(sender)
                .zip(side_of(receiver))
                .is_some_and(|(one, other)| one != other)
        }
    }
}
