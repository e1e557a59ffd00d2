//! Shows on a server's card which keys a new shard map moves there, and which it moves away.
//!
//! If the card has a row for each key, the key's note says where it comes from or goes. Otherwise, the names of the
//! keys take the place of the values. Only if even those don't fit, they are counted.

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;
use kvs_process::status::StorageRef;

use super::values::{Line, Values};
use crate::geometry::Area;
use crate::keyspace::{KeyMove, shard_label};
use crate::markup::{Element, element};
use crate::stage::shapes::{Anchor, FONT_SIZE_MIN, Phrase, line_height};
use crate::stage::view::ClusterView;

/// The keys on a server that come from one other shard, or go to one.
pub(super) struct MovedKeys {
    is_incoming: bool,
    /// The name of the other shard.
    peer: String,
    pub(super) keys: Vec<Key>,
}

impl MovedKeys {
    /// Says where the keys come from or go, as in `from Tokyo`.
    pub(super) fn route(&self) -> String {
        let direction = if self.is_incoming { "from" } else { "to" };
        format!("{direction} {}", self.peer)
    }
}

/// Returns the moved keys that have reached a server, and those that it has yet to hand over.
pub(super) fn moves_of(view: &ClusterView<'_>, id: NodeId) -> Vec<MovedKeys> {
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
pub(super) struct MovingKeys<'a> {
    values: &'a Values<'a>,
    moves: Vec<MovedKeys>,
    staying: Vec<Key>,
}

/// A text that begins on a new line, such as `from Tokyo: name, pin`.
#[derive(Clone)]
struct KeyList<'a> {
    heading: String,
    keys: Vec<&'a Key>,
    /// Whether the keys stand out.
    is_moving: bool,
}

impl<'a> MovingKeys<'a> {
    /// Returns `None` if the server has no key that moves.
    pub(super) fn of(values: &'a Values<'a>) -> Option<Self> {
        let moves = moves_of(values.view, values.id);
        if moves.is_empty() {
            return None;
        }
        let mut staying = values.keys();
        staying.retain(|key| moves.iter().all(|moved| moved.keys.binary_search(key).is_err()));
        Some(Self { values, moves, staying })
    }

    /// Returns the lines of all keys, the moving ones first. Returns `None` if there are more than `lines_max`.
    pub(super) fn lines(&self, lines_max: usize) -> Option<Vec<Line>> {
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

    /// Draws the most detailed summary that fits into the `room`, in a font of at most this size.
    pub(super) fn draw_names(&self, room: Area, font_size: f64) -> Element {
        let sizes = [font_size, f64::midpoint(font_size, FONT_SIZE_MIN), FONT_SIZE_MIN];
        for summary in self.summaries() {
            if let Some(drawn) = sizes.into_iter().find_map(|size| draw_lists(&summary, room, size)) {
                return drawn;
            }
        }
        element("g")
    }

    /// Returns the ways to sum up the keys, from the most detailed to the shortest.
    fn summaries(&self) -> [Vec<KeyList<'_>>; 6] {
        let mut by_peer = Vec::new();
        let mut counts_by_peer = Vec::new();
        for moved in &self.moves {
            by_peer.push(KeyList::moving(
                format!("{}:", moved.route()),
                moved.keys.iter().collect(),
            ));
            counts_by_peer.push(KeyList::count(moved.keys.len(), &moved.route()));
        }

        let mut by_direction = Vec::new();
        let mut counts_by_direction = Vec::new();
        for (is_incoming, word) in [(true, "new"), (false, "leaving")] {
            let moves = self.moves.iter().filter(|moved| moved.is_incoming == is_incoming);
            let keys: Vec<&Key> = moves.flat_map(|moved| &moved.keys).collect();
            if !keys.is_empty() {
                counts_by_direction.push(KeyList::count(keys.len(), word));
                by_direction.push(KeyList::moving(format!("{word}:"), keys));
            }
        }

        let staying = KeyList {
            heading: "staying:".into(),
            keys: self.staying.iter().collect(),
            is_moving: false,
        };
        let with_staying = |rest| {
            by_peer
                .iter()
                .cloned()
                .chain((!self.staying.is_empty()).then_some(rest))
        };
        [
            with_staying(staying).collect(),
            with_staying(KeyList::count(self.staying.len(), "staying")).collect(),
            by_peer,
            by_direction,
            counts_by_peer,
            counts_by_direction,
        ]
    }
}

impl<'a> KeyList<'a> {
    fn moving(heading: String, keys: Vec<&'a Key>) -> Self {
        Self {
            heading,
            keys,
            is_moving: true,
        }
    }

    fn count(count: usize, words: &str) -> Self {
        Self::moving(format!("{count} {words}"), Vec::new())
    }

    /// Breaks the list into lines of this width. A single name may be wider.
    fn wrapped(&self, width: f64, size: f64) -> Vec<Phrase> {
        let append = |line: Phrase, words: &str| {
            if self.is_moving {
                line.strong(words)
            } else {
                line.muted(words)
            }
        };
        let mut lines = Vec::new();
        let mut line = Phrase::new().muted(&self.heading);
        for (index, key) in self.keys.iter().enumerate() {
            let comma = if index + 1 < self.keys.len() { "," } else { "" };
            let longer = append(line.clone(), &format!(" {key}{comma}"));
            if longer.width(size) <= width {
                line = longer;
            } else {
                lines.push(line);
                line = append(Phrase::new(), &format!("{key}{comma}"));
            }
        }
        lines.push(line);
        lines
    }
}

/// Returns `None` if the lists don't fit into the `room`.
fn draw_lists(lists: &[KeyList<'_>], room: Area, size: f64) -> Option<Element> {
    let lines: Vec<Phrase> = lists.iter().flat_map(|list| list.wrapped(room.width(), size)).collect();
    let height = line_height(size);
    if lines.len() as f64 * height > room.height() || lines.iter().any(|line| line.width(size) > room.width()) {
        return None;
    }

    let mut drawn = element("g");
    let mut row = Area {
        bottom: room.top + height,
        ..room
    };
    for line in lines {
        drawn = drawn.child(line.draw(Anchor::Start.place_in(row), size, Anchor::Start));
        row = row.lifted(-height);
    }
    Some(drawn)
}
