//! Turns the data of a server into lines for its card, each with what a merge or a shard map decides by.

use kvs_explain::rounds::Cell;
use kvs_player::writes_at;
use kvs_process::model::{Dot, HybridTimestamp, KVSResponse, Key, MergeBasis, Value, ValuePart, VectorClock};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::map::ShardMap;
use kvs_process::status::{Field, FieldValue};
use kvs_sim::schedule::CardChoices;
use kvs_sim::words::{field_words, with_slot};

use crate::colors::{BAD_HUE, Hue, MUTED_HUE, hue_of_term};
use crate::stage::rumor::RumorState;
use crate::stage::view::ClusterView;
use crate::vocabulary::plain;

/// No card has room for more keys than this, unless its author has chosen them, so the others aren't even read.
const KEYS_MAX: usize = 6;
/// How many of a store's own fields a card shows, unless the author chooses.
pub(in crate::stage) const FIELDS_MAX: usize = 2;
/// Stands for the value of a field that has none.
const UNSET: &str = "–";
/// Stands before each value of a key but the first.
const SIBLING_LABEL: &str = "and ";

/// One line of a card, such as `cart = milk`.
pub(in crate::stage) struct Line {
    /// The words before the value, with their space.
    pub(in crate::stage) label: String,
    pub(in crate::stage) value: String,
    pub(in crate::stage) hue: Hue,
    /// If the value is a set: its elements, each with the color of its writer.
    pub(in crate::stage) elements: Vec<(String, Hue)>,
    /// The ways to write the small print after the value, from the most detailed to the shortest.
    pub(in crate::stage) notes: Vec<String>,
    pub(in crate::stage) cell: Cell,
}

impl Line {
    /// Creates the line of a field, such as `disk: synced`.
    fn of_field(name: &str, value: &str, hue: Hue) -> Self {
        Self {
            label: format!("{name}: "),
            value: value.into(),
            hue,
            elements: Vec::new(),
            notes: Vec::new(),
            cell: Cell::Field(name.into()),
        }
    }

    /// Whether the line continues the key of the line before it.
    pub(in crate::stage) fn is_sibling(&self) -> bool {
        self.label == SIBLING_LABEL
    }

    /// Whether the line has more than a name.
    pub(in crate::stage) fn is_set(&self) -> bool {
        self.value != UNSET
    }
}

/// The data of one server.
pub(in crate::stage) struct Values<'a> {
    pub(in crate::stage) view: &'a ClusterView<'a>,
    pub(in crate::stage) id: NodeId,
    pub(in crate::stage) server: &'a Server,
}

impl Values<'_> {
    /// Returns the keys that have a value or a tombstone, as far as the author shows them.
    pub(in crate::stage) fn keys(&self) -> Vec<Key> {
        let mut keys = self.server.storage().keys();
        for deleted in self.server.status().tombstones {
            if !keys.contains(deleted) {
                keys.push(deleted.clone());
            }
        }
        let chosen = &self.view.options.cards.keys;
        if chosen.is_empty() {
            return keys;
        }
        chosen.iter().filter(|key| keys.contains(key)).cloned().collect()
    }

    /// Returns at most `lines_max` lines, and the number of those that it leaves out.
    pub(in crate::stage) fn lines(&self, lines_max: usize) -> (Vec<Line>, usize) {
        let keys = self.keys();

        // The keys that the reader cares about are the last to be left out, but all keep their order.
        let mut ranked: Vec<usize> = (0..keys.len()).collect();
        ranked.sort_by_key(|index| {
            (
                Some(&keys[*index]) != self.view.latest_key,
                !self.view.options.is_main_key(&keys[*index]),
            )
        });
        let mut shown = Vec::new();
        let keys_max = KEYS_MAX.max(self.view.options.cards.keys.len());
        let mut left_out = keys.len().saturating_sub(keys_max);
        for index in ranked.into_iter().take(keys_max) {
            let lines = self.lines_of(&keys[index]);
            // Some of a key's siblings would pass for its whole value. Only the first key is worth that.
            if !shown.is_empty() && shown.len() + lines.len() > lines_max {
                left_out += lines.len();
                continue;
            }
            for line in lines {
                if shown.len() < lines_max {
                    shown.push((index, line));
                } else {
                    left_out += 1;
                }
            }
        }
        shown.sort_by_key(|(index, _)| *index);
        (shown.into_iter().map(|(_, line)| line).collect(), left_out)
    }

    /// Returns a line for each value of a stored key, or one that says why it has none.
    pub(in crate::stage) fn lines_of(&self, key: &Key) -> Vec<Line> {
        let mut lines = self.merged_lines(key).unwrap_or_else(|| self.plain_lines(key));
        if lines.is_empty() {
            lines.push(self.missing(key));
        }
        for line in &mut lines[1..] {
            line.label = SIBLING_LABEL.into();
        }
        if self.view.options.cards.has_field(CardChoices::CLOCK) {
            // The clock has a line of its own.
            lines.iter_mut().for_each(|line| line.notes.clear());
        }
        if let Some(newer) = self.server.held_back(key) {
            lines[0].notes = vec![format!("{newer} is held back"), format!("{newer} waits")];
        } else if let [only] = &mut lines[..] {
            only.notes = self.notes_of_single_value(key, std::mem::take(&mut only.notes));
        }
        lines
    }

    /// Chooses the small print of a key's only value. `basis` says what a merge would decide by.
    fn notes_of_single_value(&self, key: &Key, basis: Vec<String>) -> Vec<String> {
        let why_here = self.why_in_shard(key);
        if self.view.latest_key.is_some_and(|latest| latest != key) {
            // The story isn't about this key.
            Vec::new()
        } else if !why_here.is_empty() && (basis.is_empty() || !self.view.recent_writes.has_several_to(key)) {
            why_here
        } else if let Some(describe) = self.server.status().describe_version {
            describe(key).into_iter().collect()
        } else {
            basis
        }
    }

    /// Whether the server keeps several values of the latest key, because none of their writes has seen another.
    pub(in crate::stage) fn has_siblings(&self) -> bool {
        let Some(key) = self.view.latest_key else { return false };
        let parts = self.server.storage().parts(key);
        parts
            .iter()
            .any(|part| matches!(part.basis, MergeBasis::Sibling { .. }))
    }

    /// Whether the server has nothing under the key that a client has used last.
    pub(in crate::stage) fn lacks_latest_key(&self) -> bool {
        let key = self.view.latest_key;
        key.is_some_and(|key| self.server.read(key).values() == Some(&[]))
    }

    fn merged_lines(&self, key: &Key) -> Option<Vec<Line>> {
        let parts = self.server.storage().parts(key);
        let first = parts.first().filter(|_| self.server.held_back(key).is_none())?;
        if first.value.is_some() && matches!(first.basis, MergeBasis::ClockOfSet(_)) {
            return Some(vec![Line {
                notes: self.basis_words(key, &first.basis),
                ..self.set_line(key, &parts)
            }]);
        }
        Some(parts.iter().map(|part| self.part_line(key, part, &parts)).collect())
    }

    /// Returns one line for all elements of a set, such as `cart = {eggs, milk}`.
    fn set_line(&self, key: &Key, parts: &[ValuePart]) -> Line {
        let values = parts.iter().filter_map(|part| part.value.as_ref());
        let words: Vec<&str> = values.clone().map(Value::as_str).collect();
        let colored = values.map(|value| (plain(value.as_str()), self.view.hue_of_value(key, value)));
        Line {
            elements: colored.collect(),
            ..self.labeled(key, format!("{{{}}}", words.join(", ")), Hue::None)
        }
    }

    /// Returns the line for one of `all` parts of a key.
    fn part_line(&self, key: &Key, part: &ValuePart, all: &[ValuePart]) -> Line {
        let mut line = match &part.value {
            Some(value) => self.line(key, value),
            None => self.missing(key),
        };
        line.notes = self.basis_words(key, &part.basis);

        // Siblings with equal values differ only in who has written them.
        if let MergeBasis::Sibling {
            dot,
            writer: Some(writer),
        } = part.basis
            && all.iter().any(|other| other != part && other.value == part.value)
        {
            let name = self.view.name(writer);
            let [_, dot] = self.dot_words(dot);
            line.notes = vec![format!("by {name}, dot {dot}"), format!("by {name}"), name.into()];
            line.hue = self.view.hue_of(writer);
        }
        line
    }

    fn plain_lines(&self, key: &Key) -> Vec<Line> {
        if let Some(siblings) = self.server.siblings() {
            let of_key = siblings.iter().filter(|(other, _)| *other == key);
            return of_key.map(|(_, value)| self.line(key, value)).collect();
        }
        match self.server.read(key) {
            KVSResponse::GetAt(versioned) => {
                let mut line = self.line(key, &versioned.value);
                line.value += &self.view.version_suffix(versioned.version);
                vec![line]
            }
            response => match response.values() {
                Some(values) => values.iter().map(|value| self.line(key, value)).collect(),
                None => vec![self.labeled(key, response.to_string(), MUTED_HUE)],
            },
        }
    }

    pub(in crate::stage) fn line(&self, key: &Key, value: &Value) -> Line {
        self.labeled(key, plain(value.as_str()), self.view.hue_of_value(key, value))
    }

    fn missing(&self, key: &Key) -> Line {
        let words = if self.server.held_back(key).is_some() {
            "none"
        } else if self.view.config.workload().object().is_some() {
            "empty"
        } else {
            "✕ deleted"
        };
        self.labeled(key, words.into(), MUTED_HUE)
    }

    fn labeled(&self, key: &Key, value: String, hue: Hue) -> Line {
        Line {
            label: label_of(key),
            value,
            hue,
            elements: Vec::new(),
            notes: Vec::new(),
            cell: Cell::Key(key.to_string()),
        }
    }

    fn basis_words(&self, key: &Key, basis: &MergeBasis) -> Vec<String> {
        match basis {
            MergeBasis::Clock(clock) | MergeBasis::ClockOfSet(clock) => {
                let [long, short] = self.per_replica(&self.entries_of(clock), " ", |count| format!(":{count}"));
                vec![format!("clock {long}"), format!("clock {short}"), short]
            }
            MergeBasis::Sibling { dot, .. } => {
                let [long, short] = self.dot_words(*dot);
                vec![format!("dot {long}"), format!("dot {short}"), short]
            }
            MergeBasis::Counts(counts) => self.per_replica(counts, ", ", |count| format!(" {count:+}")).into(),
            MergeBasis::Timestamp(timestamp) => {
                let time = timestamp_words(*timestamp);
                match self.rank_of_timestamp(key) {
                    Some(rank) => vec![format!("{rank} timestamp: {time}"), format!("{rank}: {time}"), time],
                    None => vec![format!("written at {time}"), format!("at {time}"), time],
                }
            }
            MergeBasis::Lamport(time, replica) => {
                let name = self.view.name(*replica);
                vec![
                    format!("version {time}, {name}"),
                    format!("v{time} {name}"),
                    format!("v{time}"),
                ]
            }
        }
    }

    /// Writes a dot as the book does, `(Berlin, 2)`, and with an initial. A replica that has crashed counts from 1
    /// again, so its name gets a prime for each crash.
    fn dot_words(&self, Dot { replica, count }: Dot) -> [String; 2] {
        let primes = "′".repeat(replica.incarnation as usize);
        [
            format!("({}{primes}, {count})", self.view.name(replica.node)),
            format!("({}{primes},{count})", self.view.initials(replica.node)),
        ]
    }

    /// Says whether the timestamp of a key would lose or win a merge, if another server has a different one.
    fn rank_of_timestamp(&self, key: &Key) -> Option<&'static str> {
        let own = timestamp_of(self.server, key)?;
        let nodes = self.view.servers.iter().map(|server| self.view.world.node(*server));
        let timestamps = nodes.filter_map(|node| timestamp_of(node.as_server()?, key));
        let rival = timestamps.filter(|other| *other != own).max()?;
        Some(if rival > own { "earlier" } else { "later" })
    }

    fn entries_of(&self, clock: &VectorClock) -> Vec<(NodeId, i128)> {
        let mut replicas: Vec<NodeId> = clock.iter().map(|(replica, _)| replica.node).collect();
        replicas.dedup();
        let entry = |replica: NodeId| (replica, writes_at(clock, replica).into());
        replicas.into_iter().map(entry).collect()
    }

    /// Lists a number for each replica, once with full names, and once with initials.
    fn per_replica(&self, entries: &[(NodeId, i128)], separator: &str, words: fn(i128) -> String) -> [String; 2] {
        let list = |name_of: &dyn Fn(NodeId) -> String| {
            let entries: Vec<String> = entries
                .iter()
                .map(|(replica, count)| name_of(*replica) + &words(*count))
                .collect();
            entries.join(separator)
        };
        [
            list(&|replica| self.view.name(replica).into()),
            list(&|replica| self.view.initials(replica)),
        ]
    }

    /// Says where the hash of a key points, by this server's own shard map.
    fn why_in_shard(&self, key: &Key) -> Vec<String> {
        let shards = self.server.status().shards;
        shards.map_or_else(Vec::new, |shards| hash_words(self.view, self.id, shards.map, key))
    }

    /// Returns the lines of the fields that the author has asked for, or else of the server's first fields.
    pub(in crate::stage) fn field_lines(&self) -> Vec<Line> {
        let offered = self.server.status().into_fields();
        let wanted = &self.view.options.cards.fields;
        if wanted.is_empty() {
            let changing = offered
                .iter()
                .filter(|field| !self.view.options.idle_fields.contains(&field.name));
            return changing.map(|field| self.field_line(field)).collect();
        }
        let line_of = |word: &String| match offered.iter().find(|field| field.is_named(word)) {
            Some(field) => Some(self.field_line(field)),
            None if word == "disk" => Some(self.disk_line()),
            None if word == CardChoices::RUMORS => Some(self.rumor_line()),
            None if word == CardChoices::CLOCK => Some(self.clock_line()),
            None => None,
        };

        // The author can't choose a field that the server only has for a while.
        let permanent = self.view.player.first_world().node(self.id).status().into_fields();
        let temporary = offered.iter().skip(permanent.len()).map(|field| self.field_line(field));
        wanted.iter().filter_map(line_of).chain(temporary).collect()
    }

    fn disk_line(&self) -> Line {
        let disk = self.view.world.disk(self.id);
        if disk.last_write() > disk.durable() {
            Line::of_field("disk", "behind", BAD_HUE)
        } else {
            Line::of_field("disk", "synced", MUTED_HUE)
        }
    }

    /// Returns the vector clock of the latest key, which covers all its siblings, or else its timestamp.
    fn clock_line(&self) -> Line {
        let wordings = self
            .view
            .latest_key
            .map(|key| self.clock_words(key))
            .unwrap_or_default();
        let value = if wordings.is_empty() { UNSET } else { "" };
        Line {
            notes: wordings,
            ..Line::of_field(CardChoices::CLOCK, value, MUTED_HUE)
        }
    }

    fn clock_words(&self, key: &Key) -> Vec<String> {
        if let Some(timestamp) = timestamp_of(self.server, key) {
            return vec![timestamp_words(timestamp)];
        }
        let entries = self.entries_of(&self.server.storage().entry(key).context);
        if entries.is_empty() {
            return Vec::new();
        }
        self.per_replica(&entries, " ", |count| format!(":{count}")).into()
    }

    fn rumor_line(&self) -> Line {
        let (words, hue) = match self.view.rumor().and_then(|rumor| rumor.state_of(self.id)) {
            Some(RumorState::Unheard) => ("not heard", MUTED_HUE),
            Some(RumorState::Spreading) => ("spreads it", Hue::None),
            Some(RumorState::Stopped) => ("stopped", Hue::None),
            None => (UNSET, MUTED_HUE),
        };
        Line::of_field("rumor", words, hue)
    }

    fn field_line(&self, field: &Field) -> Line {
        let mut line = Line::of_field(field.name, UNSET, MUTED_HUE);
        match &field.value {
            None => {}
            Some(FieldValue::Entry(entry)) => {
                let (label, hue) = self.view.entry_words(entry);
                line.value = with_slot(label, entry);
                line.hue = hue;
                let terms = entry.term.iter();
                line.notes = terms
                    .flat_map(|term| [format!("in {}", term.number()), term.number()])
                    .collect();
                line.cell = Cell::Entry(self.latest_index());
            }
            Some(value) => {
                line.value = field_words(value, self.view.player.names());
                line.hue = if let FieldValue::Term(term) = value {
                    hue_of_term(*term)
                } else {
                    Hue::None
                };
            }
        }
        line
    }

    fn latest_index(&self) -> u64 {
        let last = self
            .view
            .world
            .node(self.id)
            .status()
            .log
            .and_then(|mut log| log.next_back());
        last.map_or(0, |entry| entry.index)
    }
}

/// Returns the words before the value of a key.
pub(in crate::stage) fn label_of(key: &Key) -> String {
    // A state machine without keys lists its state under the empty key.
    if key.as_str().is_empty() {
        String::new()
    } else {
        format!("{} = ", plain(key.as_str()))
    }
}

/// Returns the ways to say on a server's card where a shard map puts a key.
pub(in crate::stage) fn hash_words(view: &ClusterView<'_>, server: NodeId, map: &ShardMap, key: &Key) -> Vec<String> {
    let count = map.view().shards.len();
    if count == 1 {
        Vec::new()
    } else if map.ring().is_some() {
        let is_home = view.config.home_shard(server).as_ref() == Some(&map.shard_of(key).name);
        let place = if is_home { "here" } else { "elsewhere" };
        vec![format!("“{key}” hashes {place}"), format!("hashes {place}")]
    } else {
        let remainder = map.owner(key);
        vec![
            format!("hash mod {count} = {remainder}"),
            format!("mod {count} = {remainder}"),
        ]
    }
}

/// Returns the timestamp of a key, if it has a single one.
fn timestamp_of(server: &Server, key: &Key) -> Option<HybridTimestamp> {
    match &server.storage().parts(key)[..] {
        [only] if let MergeBasis::Timestamp(timestamp) = only.basis => Some(timestamp),
        _ => None,
    }
}

/// Formats a timestamp in milliseconds, which is enough to tell a reader's writes apart.
fn timestamp_words(timestamp: HybridTimestamp) -> String {
    let ms = timestamp.time.as_us() / 1_000;
    let seconds = format!("{}.{:03} s", ms / 1_000, ms % 1_000);
    match timestamp.count {
        0 => seconds,
        count => format!("{seconds} +{count}"),
    }
}
