//! The custom names that a schedule or a URL gives to nodes.
//!
//! Every node has a *standard name*, such as `C1` for the first client. A given name replaces it for display. See
//! [`Names`](super::Names) for how the two are combined.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::ops::RangeInclusive;
use core::str::FromStr;

use serde::{Deserialize, Serialize};

use super::OptionError;

/// The allowed length of a given name, in characters.
const NAME_LENGTH: RangeInclusive<usize> = 2..=12;

/// Custom display names for nodes, written as `C1:Alice,R1:Berlin`. Each pair is a node's standard name and the name to
/// show instead.
///
/// A pair is ignored if the store has no such node, so the same list can be used with any store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GivenNames(Vec<(String, String)>);

impl GivenNames {
    /// The name of the option that sets these names, in URLs and in [`ClusterConfig::set`](super::ClusterConfig::set).
    pub const OPTION: &str = "names";

    /// Gives a name to the node with this standard name.
    ///
    /// # Errors
    ///
    /// Fails unless the name has 2 to 12 letters and digits, begins with a letter, and doesn't look like a standard
    /// name. Also fails if the node or the name is already in the list.
    pub fn give(&mut self, node: &str, name: &str) -> Result<(), OptionError> {
        if let Some(rule) = self.broken_rule(node, name) {
            return Err(OptionError::BadValue {
                name: Self::OPTION,
                expected: rule.into(),
                got: name.into(),
            });
        }

        self.0.push((node.into(), name.into()));
        Ok(())
    }

    /// Describes the first rule that a pair breaks, if any.
    fn broken_rule(&self, node: &str, name: &str) -> Option<&'static str> {
        let is_node = !node.is_empty() && node.chars().all(|character| character.is_ascii_alphanumeric());
        let is_named = self.iter().any(|(known, _)| known.eq_ignore_ascii_case(node));
        if !is_node {
            Some("pairs of a node and its name, such as C1:Alice")
        } else if !name.starts_with(char::is_alphabetic) || !name.chars().all(is_part_of_name) {
            Some("words of letters and digits that begin with a letter")
        } else if !NAME_LENGTH.contains(&name.chars().count()) {
            Some("words of 2 to 12 characters")
        } else if looks_standard(name) {
            Some("words that can't be mistaken for an ID such as C1 or VS")
        } else if is_named || self.is_taken(name) {
            Some("a different name for each node, and only one")
        } else {
            None
        }
    }

    /// Iterates over the standard names, each with its given name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(node, name)| (node.as_str(), name.as_str()))
    }

    /// Whether no node has a given name.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether some node has been given this name, ignoring case.
    pub(super) fn is_taken(&self, name: &str) -> bool {
        self.iter().any(|(_, given)| given.eq_ignore_ascii_case(name))
    }
}

/// Whether a character is a letter, a digit, or a mark that combines with a letter.
fn is_part_of_name(character: char) -> bool {
    character.is_alphanumeric() || (character != '_' && unicode_ident::is_xid_continue(character))
}

/// Whether `name` looks like a built-in node name of some store, such as `C1` or `VS`.
fn looks_standard(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    let letters = name.trim_end_matches(|character: char| character.is_ascii_digit());
    let ends_with_number = letters.len() < name.len();
    if ends_with_number {
        // For example `S1`, `AL1` (a proposer of shard A) or `CR1` (a replica of shard C).
        matches!(letters.as_bytes(), [_] | [_, b'L' | b'A' | b'P'] | b"CR")
    } else {
        // Services have no number. For example, `AVS` is the view service of shard A.
        matches!(letters.as_bytes(), b"KV" | b"VS" | [_, b'V', b'S'])
    }
}

impl FromStr for GivenNames {
    type Err = OptionError;

    fn from_str(text: &str) -> Result<Self, OptionError> {
        let mut names = Self::default();
        for pair in text.split_terminator(',') {
            // If the colon is missing, `give` rejects the empty node name.
            let (node, name) = pair.split_once(':').unwrap_or(("", pair));
            names.give(node, name)?;
        }
        Ok(names)
    }
}

impl fmt::Display for GivenNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (node, name)) in self.iter().enumerate() {
            if index > 0 {
                f.write_str(",")?;
            }
            write!(f, "{node}:{name}")?;
        }
        Ok(())
    }
}
