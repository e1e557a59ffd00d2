//! Translates between node IDs and the names that users see and type.

use alloc::string::String;
use alloc::vec::Vec;

use super::{ClusterConfig, plain_names, standard_names};
use crate::data::quotes::outside_of_quotes;
use crate::process::NodeId;

/// The name for any ID that doesn't belong to the cluster, such as [`NodeId::OUTSIDE`].
const OUTSIDE: &str = "outside";

/// The names of a configuration's nodes.
///
/// Every node has a *standard name*, such as `C1` or `S2`. It can also have one of two kinds of alias:
///
/// - A [*given name*](super::GivenNames) comes from a schedule or a URL, and is always shown.
/// - A *plain name*, such as `Alice` or `Tokyo`, is assigned automatically. Users can always type it, but it is shown
///   only if the store [asks for that](super::Store::with_plain_names).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names {
    /// The names of each node, indexed by node ID.
    nodes: Vec<NodeNames>,
    shows_plain_names: bool,
}

impl Names {
    /// Assigns names to all nodes of a configuration.
    pub fn new(config: &ClusterConfig) -> Self {
        let mut nodes: Vec<_> = standard_names::assign(config)
            .into_iter()
            .map(|standard| NodeNames { standard, alias: None })
            .collect();

        for (standard, given) in config.names.iter().filter(|(_, given)| !given.is_empty()) {
            if let Some(node) = nodes.iter_mut().find(|node| node.has_standard_name(standard)) {
                node.alias = Some(NodeAlias::Given(given.into()));
            }
        }

        let plain_names = plain_names::assign(config, |node| nodes[node.index()].alias.is_some());
        for (node, plain) in plain_names {
            nodes[node.index()].alias = Some(NodeAlias::Plain(plain));
        }

        Self {
            nodes,
            shows_plain_names: config.info().has_plain_names,
        }
    }

    /// Returns the name to show for a node, or `outside` if the ID doesn't belong to the cluster.
    pub fn name(&self, node: NodeId) -> &str {
        self.shown(node.index()).unwrap_or(OUTSIDE)
    }

    /// Returns the standard name of a node, such as `C1`. Unlike a node ID, this name keeps its meaning if the
    /// cluster's size changes: `C1` is always the first client.
    pub fn standard(&self, node: NodeId) -> &str {
        self.nodes.get(node.index()).map_or(OUTSIDE, |node| &node.standard)
    }

    /// Looks up a node by its standard name or its alias, ignoring case. Accepting both lets a schedule from the
    /// playground also run on the command line.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn node(&self, name: &str) -> Option<NodeId> {
        let by_standard_name = self.nodes.iter().position(|node| node.has_standard_name(name));
        let index = by_standard_name.or_else(|| self.nodes.iter().position(|node| node.has_alias(name)))?;
        Some(NodeId(index as u32))
    }

    /// Iterates over the names to show, in the order of node IDs.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        (0..self.nodes.len()).filter_map(|index| self.shown(index))
    }

    /// Replaces node IDs such as `n2` with names, except between double quotes. An unquoted key or value that looks
    /// like an ID is replaced, too.
    pub fn replace_ids(&self, text: &str) -> String {
        outside_of_quotes(text, |part| {
            self.replace_words(part, &|word| word.strip_prefix('n')?.parse().ok())
        })
    }

    /// Replaces `Debug`-formatted node IDs, such as `NodeId(0)`, with the nodes' names. Text between double quotes is
    /// left alone.
    pub fn replace_debug_ids(&self, text: &str) -> String {
        outside_of_quotes(text, |part| {
            let mut replaced = String::from(part);
            for (index, name) in self.iter().enumerate() {
                replaced = replaced.replace(&format!("NodeId({index})"), name);
            }
            replaced
        })
    }

    /// Replaces the standard names in a text, such as `S1`, by the names that are shown.
    pub fn replace_standard(&self, text: &str) -> String {
        self.replace_words(text, &|word| self.nodes.iter().position(|node| node.standard == word))
    }

    /// Like [`replace_standard`](Self::replace_standard), for an author's text. Code between backticks stays as it is,
    /// and so do the words in `kept`.
    pub fn replace_standard_in_prose(&self, text: &str, kept: &[String]) -> String {
        outside_of_code(text, |prose| {
            replace_each_word(prose, |word| {
                if kept.iter().any(|kept| kept == word) {
                    word.into()
                } else {
                    self.replace_standard(word)
                }
            })
        })
    }

    /// Puts backticks around the words that [`replace_standard_in_prose`](Self::replace_standard_in_prose) would
    /// replace.
    pub fn protect_standard(&self, text: &str) -> String {
        outside_of_code(text, |prose| {
            replace_each_word(prose, |word| {
                if self.replace_standard(word) == word {
                    word.into()
                } else {
                    format!("`{word}`")
                }
            })
        })
    }

    /// Replaces each word that `index_of` recognizes as a node with that node's name.
    fn replace_words(&self, text: &str, index_of: &dyn Fn(&str) -> Option<usize>) -> String {
        replace_each_word(text, |word| {
            index_of(word)
                .and_then(|index| self.shown(index))
                .unwrap_or(word)
                .into()
        })
    }

    fn shown(&self, index: usize) -> Option<&str> {
        let node = self.nodes.get(index)?;
        Some(match &node.alias {
            Some(NodeAlias::Given(name)) => name,
            Some(NodeAlias::Plain(name)) if self.shows_plain_names => name,
            Some(NodeAlias::Plain(_)) | None => &node.standard,
        })
    }
}

fn replace_each_word(text: &str, replace: impl Fn(&str) -> String) -> String {
    let mut replaced = String::with_capacity(text.len());
    for part in text.split_inclusive(|character: char| !character.is_alphanumeric()) {
        let word = part.trim_end_matches(|character: char| !character.is_alphanumeric());
        replaced.push_str(&replace(word));
        replaced.push_str(&part[word.len()..]);
    }
    replaced
}

/// Applies `change` to the parts of a text that aren't between backticks.
fn outside_of_code(text: &str, change: impl Fn(&str) -> String) -> String {
    let parts = text.split('`').zip([false, true].into_iter().cycle());
    let changed = parts.map(|(part, is_code)| if is_code { part.into() } else { change(part) });
    changed.collect::<Vec<String>>().join("`")
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct NodeNames {
    standard: String,
    alias: Option<NodeAlias>,
}

impl NodeNames {
    fn has_standard_name(&self, name: &str) -> bool {
        self.standard.eq_ignore_ascii_case(name)
    }

    fn has_alias(&self, name: &str) -> bool {
        match &self.alias {
            Some(NodeAlias::Given(alias) | NodeAlias::Plain(alias)) => alias.eq_ignore_ascii_case(name),
            None => false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum NodeAlias {
    Given(String),
    Plain(String),
}
