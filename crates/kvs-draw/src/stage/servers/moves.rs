//! Finds the keys that a new shard map moves to a server, and those that it moves away.

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;
use kvs_process::status::StorageRef;

use super::values::{Line, Values};
use crate::keyspace::{KeyMove, shard_label};
use crate::stage::view::ClusterView;

/// The keys on a server that come from one other shard, or go to one.
pub(in crate::stage) struct MovedKeys {
    is_incoming: bool,
    /// The name of the other shard.
    peer: String,
    pub(in crate::stage) keys: Vec<Key>,
}

impl MovedKeys {
    /// Says where the keys come from or go, as in `from Tokyo`.
    pub(in crate::stage) fn route(&self) -> String {
        let direction = if self.is_incoming { "from" } else { "to" };
        format!("{direction} {}", self.peer)
    }
}

/// Returns the moved keys that have reached a server, and those that it has yet to hand over.
pub(in crate::stage) fn moves_of(view: &ClusterView<'_>, id: NodeId) -> Vec<MovedKeys> {
    let (Some(server), Some(home)) = (view.world.node(id).as_server(), view.config.home_shard(id)) else {
        return Vec::new();
    };
    let leaving = leaving_keys(view, id);
    let is_here = |key: &&Key| server.storage().contains_key(key) || leaving.is_some_and(|keys| keys.contains_key(key));

    let mut moves = Vec::new();
    for KeyMove { from, to, keys } in view.key_moves() {
        if from.name != home && to.name != home {
            continue;
        }
        let is_incoming = to.name == home;
        moves.push(MovedKeys {
            is_incoming,
            peer: peer_name(view, if is_incoming { from } else { to }),
            keys: keys.iter().filter(is_here).cloned().collect(),
        });
    }
    moves.retain(|moved| !moved.keys.is_empty());
    moves
}

fn leaving_keys<'a>(view: &ClusterView<'a>, server: NodeId) -> Option<StorageRef<'a>> {
    view.world.node(server).status().shards?.leaving
}

fn peer_name(view: &ClusterView<'_>, shard: &Shard) -> String {
    let label = shard_label(view.player, &shard.name, &shard.nodes);
    if view.config.shard_size() == Some(1) {
        label.into()
    } else {
        format!("shard {label}")
    }
}

/// The keys of a server that gains or loses some.
pub(in crate::stage) struct MovingKeys<'a> {
    values: &'a Values<'a>,
    moves: Vec<MovedKeys>,
    staying: Vec<Key>,
}

impl<'a> MovingKeys<'a> {
    /// Returns `None` if the server has no key that moves.
    pub(in crate::stage) fn of(values: &'a Values<'a>) -> Option<Self> {
        let moves = moves_of(values.view, values.id);
        if moves.is_empty() {
            return None;
        }
        let mut staying = values.keys();
        staying.retain(|key| moves.iter().all(|moved| moved.keys.binary_search(key).is_err()));
        Some(Self { values, moves, staying })
    }

    /// Returns the number of keys that don't move.
    pub(in crate::stage) fn staying_count(&self) -> usize {
        self.staying.len()
    }

    /// Returns the lines of all keys, the moving ones first. Returns `None` if there are more than `lines_max`.
    pub(in crate::stage) fn lines(&self, lines_max: usize) -> Option<Vec<Line>> {
        let moving: usize = self.moves.iter().map(|moved| moved.keys.len()).sum();
        if moving + self.staying.len() > lines_max {
            return None;
        }
        let mut lines = Vec::new();
        for moved in &self.moves {
            for key in &moved.keys {
                let mut of_key = self.lines_of(key);
                of_key.first_mut()?.notes = vec![moved.route()];
                lines.extend(of_key);
            }
        }
        for key in &self.staying {
            let of_key = self.lines_of(key).into_iter();
            lines.extend(of_key.map(|line| Line {
                notes: Vec::new(),
                ..line
            }));
        }
        (lines.len() <= lines_max).then_some(lines)
    }

    fn lines_of(&self, key: &Key) -> Vec<Line> {
        match leaving_keys(self.values.view, self.values.id).filter(|leaving| leaving.contains_key(key)) {
            Some(leaving) => {
                let values = leaving.entry(key).values;
                values.iter().map(|value| self.values.line(key, value)).collect()
            }
            None => self.values.lines_of(key),
        }
    }
}
