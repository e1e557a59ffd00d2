//! Replaces the node IDs in a report with the nodes' names, without touching user data that looks like an ID.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::data::quotes::outside_of_quotes;
use kvs_process::store::Names;
use kvs_sim::{Input, Recording};

/// Rewrites both forms of a node ID: `NodeId(0)`, and the `n0` inside the IDs of replicas and requests.
#[derive(Clone, Debug)]
pub(crate) struct Naming {
    names: Names,
    /// The words in the run's keys and values, which must not be replaced. They are printed without quotes, so a key
    /// `n0` would otherwise be mistaken for a node ID.
    user_words: SortedSet<String>,
}

impl Naming {
    pub(super) fn new(recording: &Recording) -> Self {
        let mut texts = Vec::new();
        for (_, input) in recording.inputs() {
            let Input::Call { call, .. } = input else { continue };
            for (key, value) in call.op.puts() {
                texts.push(key.as_str());
                texts.push(value.as_str());
            }
            if let Some(key) = call.op.key() {
                texts.push(key.as_str());
            }
        }
        let user_words = texts
            .iter()
            .flat_map(|text| text.split(is_separator))
            .map(String::from)
            .collect();
        Self {
            names: Names::new(&recording.config),
            user_words,
        }
    }

    pub(super) fn names(&self) -> &Names {
        &self.names
    }

    /// Replaces the IDs in a text, except between quotes.
    pub(crate) fn apply(&self, text: &str) -> String {
        outside_of_quotes(text, |part| self.apply_to_unquoted(part))
    }

    fn apply_to_unquoted(&self, text: &str) -> String {
        let mut named = String::new();
        for word in text.split_inclusive(is_separator) {
            if self.user_words.contains(word.trim_end_matches(is_separator)) {
                named += word;
            } else {
                named += &self.names.replace_ids(word);
            }
        }
        self.names.replace_debug_ids(&named)
    }
}

fn is_separator(character: char) -> bool {
    !character.is_alphanumeric()
}
