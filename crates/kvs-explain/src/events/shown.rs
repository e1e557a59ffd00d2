//! The keys and fields that a server shows, and how they differ between two moments.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Key, Value};
use kvs_process::process::{NodeId, Server, fields, split_field};
use kvs_process::status::FieldValue;
use kvs_process::store::{ClusterConfig, Names, Node};
use kvs_sim::words::field_words;
use kvs_sim::world::World;

/// A key or a field of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Shown {
    /// The key, or the name of the field. It is empty for a state without either.
    pub name: String,
    pub content: Content,
    /// Both of them as a sentence quotes them, such as `x = 1` or `votes: 2`.
    pub line: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// The values of a key. The server may hide them from readers.
    Values {
        values: Vec<Value>,
        is_held_back: bool,
    },
    Field(FieldValue),
}

/// A key or a field that has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Item {
    pub old: Option<Shown>,
    pub new: Option<Shown>,
}

impl Shown {
    /// Returns the values of a key, or nothing for a field.
    pub(crate) fn values(&self) -> &[Value] {
        match &self.content {
            Content::Values { values, .. } => values,
            Content::Field(_) => &[],
        }
    }

    pub(crate) fn is_held_back(&self) -> bool {
        matches!(self.content, Content::Values { is_held_back: true, .. })
    }

    /// Whether this is a field with the `Debug` text of an empty list, set or map.
    pub(crate) fn is_empty_collection(&self) -> bool {
        matches!(&self.content, Content::Field(FieldValue::Text(text)) if text == "[]" || text == "{}")
    }

    /// Whether the free text of a field has this key as a word.
    pub(super) fn mentions(&self, key: &str) -> bool {
        let mut words = self.line.split(|character: char| !character.is_alphanumeric());
        !key.is_empty() && words.any(|word| word == key)
    }

    /// Adds to the line of a key its siblings, and the timestamp or version that resolves its conflicts.
    fn of_key(key: &Key, mut line: String, server: &Server, siblings: &[(&Key, &Value)]) -> Self {
        let own_siblings = siblings.iter().filter(|(other, _)| *other == key);
        let mut values: Vec<Value> = own_siblings.map(|(_, value)| (*value).clone()).collect();
        if values.len() > 1 {
            let texts: Vec<&str> = values.iter().map(Value::as_str).collect();
            line = format!("{key} = {{{}}}", texts.join(", "));
        } else {
            values = server.storage().entry(key).values.to_vec();
        }

        let mut is_held_back = false;
        if let Some(stored) = server.storage().crdt(key) {
            if let Some(timestamp) = stored.timestamp() {
                line += &format!(" (timestamp {timestamp})");
            } else if let Some(version) = stored.version() {
                line += &format!(" v{}", version.lamport);
            }
            is_held_back = server.held_back(key).is_some();
        }
        if is_held_back {
            line += " (held back)";
        }
        Self {
            name: key.as_str().into(),
            content: Content::Values { values, is_held_back },
            line,
        }
    }

    fn of_debug_field(line: String) -> Self {
        let (name, value) = split_field(&line).unwrap_or(("", &line));
        Self {
            name: name.into(),
            content: Content::Field(FieldValue::Text(value.into())),
            line,
        }
    }
}

impl Item {
    pub(crate) fn name(&self) -> &str {
        let shown = self.new.as_ref().or(self.old.as_ref());
        shown.map_or("", |shown| &shown.name)
    }
}

/// Returns the data of a server, with one line per key or field. Returns no lines while the server is down.
pub fn contents(world: &World, node: NodeId) -> Vec<String> {
    match &**world.node(node) {
        Node::Server(server) if world.is_up(node) && server.has_storage() => server.lines(),
        Node::Server(server) if world.is_up(node) => fields(server),
        _ => Vec::new(),
    }
}

/// Returns a server's keys, followed by those that it has yet to hand over to another shard.
pub(super) fn shown_keys(server: &Server) -> Vec<Shown> {
    let siblings = server.siblings().unwrap_or_default();
    let mut shown = Vec::new();
    for (key, line) in server.keyed_lines() {
        shown.push(Shown::of_key(&key, line, server, &siblings));
    }

    if let Some(leaving) = server.status().shards.and_then(|shards| shards.leaving) {
        for (key, line) in leaving.lines() {
            shown.push(Shown {
                name: key.as_str().into(),
                content: Content::Values {
                    values: leaving.entry(&key).values.to_vec(),
                    is_held_back: false,
                },
                line: line + " (to be handed over)",
            });
        }
    }
    shown
}

/// Returns the fields of a server's status or, as a last resort, the `Debug` fields of a user's process.
pub(super) fn shown_fields(server: &Server, config: &ClusterConfig, names: &Names) -> Vec<Shown> {
    let has_log = server.status().log.is_some();
    let stated = server.status().into_fields();

    // `Debug` text only means something to the author of the code, who runs it with a guard against panics.
    let is_users = config.custom.guard.is_some() && server.hides_values();
    if is_users && stated.is_empty() && !has_log && server.state().is_some() {
        return fields(server).into_iter().map(Shown::of_debug_field).collect();
    }

    let mut shown = Vec::new();
    for field in stated {
        match field.value {
            // The log already has the entry.
            None | Some(FieldValue::Entry(_)) => {}
            Some(value) => shown.push(Shown {
                name: field.name.into(),
                line: format!("{}: {}", field.name, field_words(&value, names)),
                content: Content::Field(value),
            }),
        }
    }
    shown
}

pub(super) fn changed_items(old: &[Shown], new: &[Shown]) -> Vec<Item> {
    if old == new {
        return Vec::new();
    }
    let namesake = |shown: &Shown, others: &[Shown]| others.iter().find(|other| other.name == shown.name).cloned();

    let mut items = Vec::new();
    for shown in new.iter().filter(|shown| !old.contains(shown)) {
        items.push(Item {
            old: namesake(shown, old),
            new: Some(shown.clone()),
        });
    }
    for shown in old.iter().filter(|shown| namesake(shown, new).is_none()) {
        items.push(Item {
            old: Some(shown.clone()),
            new: None,
        });
    }
    items
}
