//! Replaces the IDs of nodes in a report by their names, and leaves a user's data as it is.

use alloc::borrow::ToOwned;
use alloc::collections::BTreeSet;
use alloc::string::String;

use kvs_process::model::Key;
use kvs_process::store::{Names, outside_of_quotes};

use crate::{Input, Recording};

/// Gives the names of nodes to `NodeId(0)`, and to the `n0` that IDs of replicas and requests contain.
#[derive(Clone, Debug)]
pub(super) struct Naming {
    names: Names,
    /// The words of the keys and values in the run, which are printed without quotes.
    data: BTreeSet<String>,
}

fn is_separator(sign: char) -> bool {
    !sign.is_alphanumeric()
}

impl Naming {
    pub(super) fn of(recording: &Recording) -> Self {
        let ops = recording.inputs().iter().filter_map(|(_, input)| match input {
            Input::Call { call, .. } => Some(&call.op),
            _ => None,
        });
        let texts = ops.flat_map(|op| {
            let puts = op.puts().into_iter().flat_map(|(key, value)| [key.as_str(), value.as_str()]);
            puts.chain(op.key().map(Key::as_str))
        });
        let data = texts.flat_map(|text| text.split(is_separator)).map(String::from).collect();
        Self { names: Names::new(&recording.config), data }
    }

    /// Replaces the IDs in a text, except between quotes.
    pub(super) fn apply(&self, text: &str) -> String {
        outside_of_quotes(text, |part| self.apply_to_all(part))
    }

    fn apply_to_all(&self, text: &str) -> String {
        let word = |part: &str| match self.data.contains(part.trim_end_matches(is_separator)) {
            true => part.to_owned(),
            false => self.names.replace_ids(part),
        };
        let named: String = text.split_inclusive(is_separator).map(word).collect();
        self.names.replace_debug_ids(&named)
    }
}
