//! Converts any serializable state into a tree of texts for the inspector, and finds what the last step changed.
//!
//! The tree is built from the output of `Serialize`, so a store needs no code of its own to be inspected. A few
//! heuristics make the result readable: node IDs become names, times get a unit, and a vector clock fits on one line.

use kvs_process::data::quotes::quoted;
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::Time;
use serde::Serialize;

use crate::model::serde_value::{Fields, SerdeValue, serialize};

/// A node of the tree: one field or element of a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    /// The field's name, the element's position, or the map's key.
    pub label: String,
    /// Its value as a short text.
    pub value: String,
    /// Its fields or elements.
    pub children: Vec<Tree>,
}

/// How a field or element differs from the state before the last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldChange {
    /// The value is unchanged.
    Same,
    /// The value has changed.
    Changed,
    /// The field or element didn't exist before.
    Added,
}

/// Converts a state to a tree.
pub fn tree(label: &str, state: &impl Serialize, names: &Names) -> Tree {
    convert(label.into(), &serialize(state).unwrap_or(SerdeValue::Nothing), names)
}

/// Compares a field with its state before the last step. `before` is `None` if the field didn't exist then.
pub fn change(tree: &Tree, before: Option<&Tree>) -> FieldChange {
    match before {
        None => FieldChange::Added,
        Some(before) if before == tree => FieldChange::Same,
        Some(_) => FieldChange::Changed,
    }
}

impl Tree {
    /// Returns the direct child with this label.
    pub fn child(&self, label: &str) -> Option<&Self> {
        self.children.iter().find(|child| child.label == label)
    }

    fn leaf(label: String, value: impl Into<String>) -> Self {
        Self {
            label,
            value: value.into(),
            children: Vec::new(),
        }
    }

    fn branch(label: String, value: impl Into<String>, children: Vec<Self>) -> Self {
        Self {
            label,
            value: value.into(),
            children,
        }
    }
}

fn convert(label: String, serialized: &SerdeValue, names: &Names) -> Tree {
    match serialized {
        SerdeValue::Nothing => Tree::leaf(label, "none"),
        SerdeValue::Bool(yes) => Tree::leaf(label, if *yes { "yes" } else { "no" }),
        SerdeValue::Number(number) => {
            let value = format_number(&label, *number);
            Tree::leaf(label, value)
        }
        SerdeValue::Text(text) => Tree::leaf(label, quoted(text)),
        SerdeValue::Bytes(length) => Tree::leaf(label, format!("{length} bytes")),
        SerdeValue::List(items) => collection(label, convert_items(items, names)),
        SerdeValue::Map(entries) => {
            if let Some(clock) = format_vector_clock(entries, names) {
                return Tree::leaf(label, clock);
            }
            collection(
                label,
                entries
                    .iter()
                    .map(|(key, value)| convert(format_key(key, names), value, names))
                    .collect(),
            )
        }
        SerdeValue::Struct {
            name: "NodeId",
            fields: Fields::One(id),
        } if let SerdeValue::Number(id) = **id
            && let Ok(id) = u32::try_from(id) =>
        {
            Tree::leaf(label, names.name(NodeId(id)))
        }
        SerdeValue::Struct { fields, .. } => convert_fields(label, String::new(), fields, names),
        SerdeValue::Variant { name, fields } => convert_fields(label, split_words(name), fields, names),
    }
}

/// Converts the fields of a struct or enum variant. `name` is the variant's name, and empty for a struct.
fn convert_fields(label: String, name: String, fields: &Fields, names: &Names) -> Tree {
    match fields {
        Fields::None => Tree::leaf(label, if name.is_empty() { "none".into() } else { name }),
        Fields::One(value) => {
            // A newtype gets no level of its own in the tree. Its name, if any, goes in front of the wrapped value.
            let inner = convert(label, value, names);
            let separator = if name.is_empty() || inner.value.is_empty() {
                ""
            } else {
                ": "
            };
            Tree {
                value: format!("{name}{separator}{}", inner.value),
                ..inner
            }
        }
        Fields::Unnamed(items) => Tree::branch(label, name, convert_items(items, names)),
        Fields::Named(fields) => {
            let children = fields
                .iter()
                .map(|(field, value)| convert(split_words(field), value, names));
            Tree::branch(label, name, children.collect())
        }
    }
}

/// Converts the elements of a list or tuple to trees, labeled 1, 2, 3 and so on.
fn convert_items(items: &[SerdeValue], names: &Names) -> Vec<Tree> {
    items
        .iter()
        .enumerate()
        .map(|(index, item)| convert((index + 1).to_string(), item, names))
        .collect()
}

fn collection(label: String, children: Vec<Tree>) -> Tree {
    let value = match children.len() {
        0 => "none".into(),
        1 => "1 entry".into(),
        entries => format!("{entries} entries"),
    };
    Tree::branch(label, value, children)
}

/// Formats a number. Times are serialized as plain numbers, so only the field's label can identify them.
fn format_number(label: &str, number: i128) -> String {
    match label {
        "time" | "last time" | "every" if let Ok(us) = u64::try_from(number) => Time::from_us(us).to_string(),
        _ => number.to_string(),
    }
}

/// Formats a map key in one line.
fn format_key(key: &SerdeValue, names: &Names) -> String {
    format_inline(&convert(String::new(), key, names))
}

/// Formats a tree in one line, such as `R1 · 3`, leaving out the children that are zero or empty.
fn format_inline(tree: &Tree) -> String {
    if tree.children.is_empty() {
        return tree.value.clone();
    }
    tree.children
        .iter()
        .map(format_inline)
        .filter(|part| part != "0" && part != "none")
        .collect::<Vec<_>>()
        .join(" · ")
}

/// Formats a map as a vector clock, such as `R1:2 R2:1`, if its keys are replica IDs.
fn format_vector_clock(entries: &[(SerdeValue, SerdeValue)], names: &Names) -> Option<String> {
    let mut parts = Vec::new();
    for (key, value) in entries {
        let SerdeValue::Struct { name: "ReplicaId", .. } = key else {
            return None;
        };
        let SerdeValue::Number(count) = value else { return None };
        parts.push(format!("{}:{count}", format_key(key, names)));
    }
    (!parts.is_empty()).then(|| parts.join("  "))
}

/// Splits `last_sequence` and `LastSequence` into words.
fn split_words(name: &str) -> String {
    let mut words = String::new();
    let mut last_was_lowercase = false;
    for character in name.chars() {
        if character == '_' {
            words.push(' ');
        } else if character.is_ascii_uppercase() && last_was_lowercase {
            words.push(' ');
            words.push(character.to_ascii_lowercase());
        } else {
            words.push(character);
        }
        last_was_lowercase = character.is_ascii_lowercase();
    }
    words
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kvs_player::{Command, Player};
    use kvs_process::data::SortedMap;
    use kvs_process::message::Call;
    use kvs_process::model::{KVSOperation, Key, Value};
    use kvs_process::process::NodeId;
    use kvs_process::time::Time;
    use kvs_sim::{Input, Recording};

    use super::*;

    #[test]
    fn a_server_shows_its_values_and_what_the_last_step_changed() {
        let mut player = Player::new(Recording::new(
            kvs_core::catalog::built_in().get("replicated").config(),
            1,
        ));
        let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("x").expect("short"));
        let call = Input::Call {
            client: NodeId(3),
            call: Arc::new(Call { op, to: None }),
        };
        let names = player.names().clone();
        let show = |player: &Player| tree("R1", &**player.world().node(NodeId(0)), &names);
        let before = show(&player);
        assert_eq!(change(&before, Some(&show(&player))), FieldChange::Same);
        let _changes = player.apply(Command::input(call)).expect("a client is there");
        let _changes = player.apply(Command::Seek(Time::from_us(200_000))).expect("a seek");
        let after = show(&player);
        assert_eq!(change(&after, Some(&before)), FieldChange::Changed);
        let text = format!("{after:?}");
        assert!(text.contains("R1:1"), "the vector clock is shown in one line: {text}");
        assert!(text.contains("\"x\""), "{text}");
    }

    #[test]
    fn only_the_id_of_a_node_gets_its_name() {
        #[derive(Serialize)]
        struct State {
            from: u64,
            leader: Option<NodeId>,
            slots: SortedMap<u64, bool>,
            votes: SortedMap<NodeId, bool>,
        }
        let names = Names::new(&kvs_core::catalog::built_in().get("replicated").config());
        let state = State {
            from: 1,
            leader: Some(NodeId(1)),
            slots: SortedMap::from([(1, true)]),
            votes: SortedMap::from([(NodeId(1), true)]),
        };

        let tree = tree("state", &state, &names);

        let field = |label| tree.child(label).expect(label);
        assert_eq!(field("from").value, "1");
        assert_eq!(field("leader").value, "R2");
        assert_eq!(field("slots").children[0].label, "1");
        assert_eq!(field("votes").children[0].label, "R2");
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
            let parts = tree
                .children
                .iter()
                .map(|part| format!(" {}={}", part.label, part.value));
            tree.value.clone() + &parts.collect::<String>()
        };
        assert_eq!(words(Kind::Empty), "Empty");
        assert_eq!(
            [Some(5), None].map(|part| words(Kind::OnePart(part))),
            ["One part: 5", "One part: none"]
        );
        assert_eq!(words(Kind::Parts(1, true)), "Parts 1=1 2=yes");
        assert_eq!(words(Kind::Named { first_name: "" }), "Named first name=\"\"");
        let map = SortedMap::from([("a", vec![1, 2]), ("b", Vec::new())]);
        let tree = tree("map", &map, &names);
        let parts: Vec<_> = tree
            .children
            .iter()
            .map(|part| (part.label.as_str(), part.value.as_str()))
            .collect();
        assert_eq!(
            (tree.value.as_str(), parts),
            ("2 entries", vec![("a", "2 entries"), ("b", "none")])
        );
    }
}
