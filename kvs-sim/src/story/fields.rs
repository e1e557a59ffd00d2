//! Describes changes to the `Debug` fields of a server's process, in the [story](super) of a timed run.
//!
//! A story [falls back](super::data::shows_debug_fields) on these fields if a server exposes no other data. Some of
//! them change all the time. Only the whole run shows which ones, so [`omit_frequent_fields`] removes them at the end.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::store::Names;

use super::data::{abridge, field_name};
use super::facts::{FactKind, StoryFact};
use crate::words::list;

/// A field that changes more often than this at any one server, such as a tick counter, is left out of the story.
const FIELD_CHANGES_MAX: u32 = 8;

/// The fields that one step of a server has changed.
pub(super) struct FieldChanges {
    server: NodeId,
    fields: Vec<ChangedField>,
    /// The message or timer that caused the step, such as `its timer fires`.
    cause: Option<String>,
}

struct ChangedField {
    name: String,
    /// How a sentence mentions the field and its new value.
    phrase: String,
}

impl FieldChanges {
    /// Takes the changed fields as `Debug` prints them, one per line: `votes: 2`.
    pub(super) fn new(server: NodeId, lines: &[String], cause: Option<String>) -> Self {
        let fields = lines
            .iter()
            .map(|line| ChangedField {
                name: field_name(line).into(),
                phrase: abridge(line),
            })
            .collect();
        Self { server, fields, cause }
    }

    /// Returns a sentence such as "S1 now has `votes: 2`".
    pub(super) fn sentence(&self, names: &Names) -> String {
        let server = names.name(self.server);
        let fields = list(self.fields.iter().map(|field| field.phrase.clone()).collect());
        match &self.cause {
            Some(cause) => format!("After {cause}, {server} has {fields}"),
            None => format!("{server} now has {fields}"),
        }
    }
}

/// Rewrites the [`FactKind::Fields`] facts without the fields that change all the time. Removes the facts that have no
/// fields left.
pub(super) fn omit_frequent_fields(facts: &mut Vec<StoryFact>, names: &Names) {
    let frequent = frequent_field_names(facts);
    facts.retain_mut(|fact| {
        let FactKind::Fields(changes) = &mut fact.kind else {
            return true;
        };
        changes.fields.retain(|field| !frequent.contains(&field.name));
        if changes.fields.is_empty() {
            return false;
        }
        fact.text = changes.sentence(names);
        true
    });
}

fn frequent_field_names(facts: &[StoryFact]) -> Vec<String> {
    let mut change_counts: SortedMap<(NodeId, String), u32> = SortedMap::new();
    let mut frequent = Vec::new();
    for fact in facts {
        let FactKind::Fields(changes) = &fact.kind else {
            continue;
        };
        for field in &changes.fields {
            let count = change_counts.entry((changes.server, field.name.clone())).or_default();
            *count += 1;
            if *count > FIELD_CHANGES_MAX && !frequent.contains(&field.name) {
                frequent.push(field.name.clone());
            }
        }
    }
    frequent
}
