//! Shows any serializable state as a tree of texts, and marks what the last step changed.

use kvs_process::data::quotes::quoted;
use kvs_process::store::Names;
use serde::Serialize;

use crate::model::content::{Content, Fields, content};

/// A node of the tree: one field or element of a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    /// Its name in its parent.
    pub label: String,
    /// Its value as a short text.
    pub value: String,
    /// Its fields or elements.
    pub children: Vec<Tree>,
}

/// How a field or element differs from the state before the last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldChange {
    /// It is unchanged.
    Same,
    /// It has another value.
    Changed,
    /// It is new.
    Added,
}

/// Converts a state to a tree.
pub fn tree(label: &str, state: &impl Serialize, names: &Names) -> Tree {
    plant(label.into(), &content(state).unwrap_or(Content::Nothing), names)
}

/// Compares a tree with the one before the last step; None if there was none.
pub fn change(tree: &Tree, before: Option<&Tree>) -> FieldChange {
    match before {
        None => FieldChange::Added,
        Some(before) if before == tree => FieldChange::Same,
        Some(_) => FieldChange::Changed,
    }
}

impl Tree {
    /// Returns the direct child with this label.
    pub fn part(&self, label: &str) -> Option<&Self> {
        self.children.iter().find(|child| child.label == label)
    }

    fn leaf(label: String, value: impl Into<String>) -> Self {
        Self { label, value: value.into(), children: Vec::new() }
    }

    fn branch(label: String, value: impl Into<String>, children: Vec<Self>) -> Self {
        Self { label, value: value.into(), children }
    }
}

fn plant(label: String, content: &Content, names: &Names) -> Tree {
    match content {
        Content::Nothing => Tree::leaf(label, "none"),
        Content::Bool(yes) => Tree::leaf(label, if *yes { "yes" } else { "no" }),
        Content::Number(number) => {
            let value = number_words(&label, *number, names);
            Tree::leaf(label, value)
        }
        Content::Text(text) => Tree::leaf(label, quoted(text)),
        Content::Bytes(length) => Tree::leaf(label, format!("{length} bytes")),
        Content::List(items) => collection(label, numbered(items, names)),
        Content::Map(entries) => {
            if let Some(clock) = vector_clock(entries, names) {
                return Tree::leaf(label, clock);
            }
            collection(label, entries.iter().map(|(key, value)| plant(key_words(key, names), value, names)).collect())
        }
        Content::Struct { fields, .. } => data(label, String::new(), fields, names),
        Content::Variant { name, fields } => data(label, spaced(name), fields, names),
    }
}

/// Converts the content of a struct or enum variant.
fn data(label: String, name: String, fields: &Fields, names: &Names) -> Tree {
    match fields {
        Fields::None => Tree::leaf(label, if name.is_empty() { "none".into() } else { name }),
        Fields::One(value) => {
            let inner = plant(label, value, names);
            let value =
                [name, inner.value].iter().filter(|part| !part.is_empty()).cloned().collect::<Vec<_>>().join(": ");
            Tree { value, ..inner }
        }
        Fields::Unnamed(items) => Tree::branch(label, name, numbered(items, names)),
        Fields::Named(fields) => {
            let children = fields.iter().map(|(field, value)| plant(spaced(field), value, names));
            Tree::branch(label, name, children.collect())
        }
    }
}

/// Converts values without names. Their labels are numbers, from 1.
fn numbered(items: &[Content], names: &Names) -> Vec<Tree> {
    (1..).zip(items).map(|(index, item): (usize, _)| plant(index.to_string(), item, names)).collect()
}

fn collection(label: String, children: Vec<Tree>) -> Tree {
    let value = match children.len() {
        0 => "none".into(),
        1 => "1 entry".into(),
        entries => format!("{entries} entries"),
    };
    Tree::branch(label, value, children)
}

/// Formats a number. The state stores times and nodes as plain numbers, so the field's name decides.
fn number_words(label: &str, number: i128, names: &Names) -> String {
    match label {
        "node" | "server" | "to" | "from" | "began at" => u32::try_from(number)
            .map_or_else(|_| number.to_string(), |node| names.name(kvs_process::process::NodeId(node)).into()),
        "time" | "last time" | "every" => u64::try_from(number)
            .map_or_else(|_| number.to_string(), |us| kvs_process::time::Time::from_us(us).to_string()),
        _ => number.to_string(),
    }
}

/// Formats a map key in one line.
fn key_words(key: &Content, names: &Names) -> String {
    match key {
        Content::Number(number) => number_words("node", *number, names),
        key => {
            let tree = plant(String::new(), key, names);
            flat(&tree)
        }
    }
}

/// Formats a tree in one line, such as `R1 · 3`.
fn flat(tree: &Tree) -> String {
    if tree.children.is_empty() {
        return tree.value.clone();
    }
    tree.children.iter().map(flat).filter(|part| part != "0" && part != "none").collect::<Vec<_>>().join(" · ")
}

/// Formats a map as a vector clock, such as `R1:2 R2:1`, if its keys are replica IDs.
fn vector_clock(entries: &[(Content, Content)], names: &Names) -> Option<String> {
    let parts = entries.iter().map(|(key, value)| match (key, value) {
        (Content::Struct { name: "ReplicaId", .. }, Content::Number(count)) => {
            Some(format!("{}:{count}", key_words(key, names)))
        }
        _ => None,
    });
    let parts: Vec<String> = parts.collect::<Option<_>>()?;
    (!parts.is_empty()).then(|| parts.join("  "))
}

/// Splits `last_sequence` and `LastSequence` into words.
fn spaced(name: &str) -> String {
    let mut words = String::new();
    let mut last_was_small = false;
    for character in name.chars() {
        if character == '_' {
            words.push(' ');
        } else if character.is_ascii_uppercase() && last_was_small {
            words.push(' ');
            words.push(character.to_ascii_lowercase());
        } else {
            words.push(character);
        }
        last_was_small = character.is_ascii_lowercase();
    }
    words
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kvs_draw::command::Command;
    use kvs_draw::player::Player;
    use kvs_process::data::SortedMap;
    use kvs_process::message::Call;
    use kvs_process::model::{KVSOperation, Key, Value};
    use kvs_process::process::NodeId;
    use kvs_process::time::Time;
    use kvs_sim::{Input, Recording};

    use super::*;

    #[test]
    fn a_server_shows_its_values_and_what_the_last_step_changed() {
        let mut player = Player::new(Recording::new(kvs_core::catalog::built_in().get("replicated").config(), 1));
        let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("x").expect("short"));
        let call = Input::Call { client: NodeId(3), call: Arc::new(Call { op, to: None }) };
        let names = player.names().clone();
        let show = |player: &Player| tree("R1", &**player.world().node(NodeId(0)), &names);
        let before = show(&player);
        assert_eq!(change(&before, Some(&show(&player))), FieldChange::Same);
        let _changes = player.apply(Command::Input(call)).expect("a client is there");
        let _changes = player.apply(Command::Seek(Time::from_us(200_000))).expect("a seek");
        let after = show(&player);
        assert_eq!(change(&after, Some(&before)), FieldChange::Changed);
        let text = format!("{after:?}");
        assert!(text.contains("R1:1"), "the vector clock is shown in one line: {text}");
        assert!(text.contains("\"x\""), "{text}");
    }

    #[test]
    fn every_kind_of_value_becomes_a_tree() {
        #[derive(Serialize)]
        enum Kind {
            Empty,
            OnePart(Option<u32>),
            Parts(u8, bool),
            Named { first_name: &'static str },
        }
        let names = Names::new(&kvs_core::catalog::built_in().get("local").config());
        let words = |kind: Kind| {
            let tree = tree("kind", &kind, &names);
            let parts = tree.children.iter().map(|part| format!(" {}={}", part.label, part.value));
            tree.value.clone() + &parts.collect::<String>()
        };
        assert_eq!(words(Kind::Empty), "Empty");
        assert_eq!([Some(5), None].map(|part| words(Kind::OnePart(part))), ["One part: 5", "One part: none"]);
        assert_eq!(words(Kind::Parts(1, true)), "Parts 1=1 2=yes");
        assert_eq!(words(Kind::Named { first_name: "" }), "Named first name=\"\"");
        let map = SortedMap::from([("a", vec![1, 2]), ("b", Vec::new())]);
        let tree = tree("map", &map, &names);
        let parts: Vec<_> = tree.children.iter().map(|part| (part.label.as_str(), part.value.as_str())).collect();
        assert_eq!((tree.value.as_str(), parts), ("2 entries", vec![("a", "2 entries"), ("b", "none")]));
    }
}
