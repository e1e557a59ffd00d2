use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::str::FromStr;

use serde::{Deserialize, Serialize};

use super::shards::shard_letter;
use super::{Architecture, OptionError, Role};
use crate::process::NodeId;
use crate::sorted::SortedMap;

/// The names that a story gives to nodes, written as `C1:Alice,R1:Berlin`. A name for a node that the store lacks has
/// no effect, so the same names serve any store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GivenNames(Vec<(String, String)>);

impl GivenNames {
    /// The name under which [`Architecture::set`] and links take them.
    pub const OPTION: &str = "names";

    /// Gives a name to the node with this standard name.
    ///
    /// # Errors
    /// A name has 3 to 12 letters, so that it differs from all standard names. No node or name may occur twice.
    pub fn give(&mut self, node: &str, name: &str) -> Result<(), OptionError> {
        let is_word = (3..=12).contains(&name.chars().count()) && name.chars().all(char::is_alphabetic);
        let is_node = !node.is_empty() && node.chars().all(|character| character.is_ascii_alphanumeric());
        let is_new =
            !self.iter().any(|(old, given)| old.eq_ignore_ascii_case(node) || given.eq_ignore_ascii_case(name));
        if !(is_word && is_node && is_new) {
            let expected = "different words of 3 to 12 letters for different nodes".into();
            return Err(OptionError::BadValue { name: Self::OPTION, expected, got: name.into() });
        }
        self.0.push((node.into(), name.into()));
        Ok(())
    }

    /// Iterates over the standard names, each with its given name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(node, name)| (node.as_str(), name.as_str()))
    }

    /// Whether no node has a given name.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromStr for GivenNames {
    type Err = OptionError;

    fn from_str(text: &str) -> Result<Self, OptionError> {
        let mut names = Self::default();
        for pair in text.split_terminator(',') {
            let (node, name) = pair.split_once(':').unwrap_or(("", pair));
            names.give(node, name)?;
        }
        Ok(names)
    }
}

impl fmt::Display for GivenNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut pairs = self.iter().enumerate();
        pairs.try_for_each(|(index, (node, name))| write!(f, "{}{node}:{name}", if index == 0 { "" } else { "," }))
    }
}

/// The names of an architecture's nodes: clients are `C1`, `C2`, …; the replicas of a shard are `A1`, `A2`, …; the view
/// service is `VS`, a service `KV`, the timestamp server `T1`; other servers have a letter for
/// their role, such as `R1` for a replica. In a shard, its letter comes first: `AL1` is a proposer of shard A.
/// [`GivenNames`] replace these standard names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names {
    names: Vec<String>,
    /// The standard names of the nodes that have a given one.
    replaced: Vec<(usize, String)>,
}

impl Names {
    /// The names of an architecture's nodes.
    pub fn new(architecture: &Architecture) -> Self {
        let (letter, first) = (architecture.info().letter, architecture.info().first_number);
        let mut counts: SortedMap<(Role, Option<char>), u32> = SortedMap::new();
        let has_groups = architecture.shard_size().is_some_and(|size| size > 1);
        let server = |node: NodeId| {
            let role = architecture.role(node);
            let shard = architecture.shard_index(node).filter(|_| has_groups).map(shard_letter);
            let count = counts.entry((role, shard)).or_default();
            *count += 1;
            let of_shard = shard.map(String::from).unwrap_or_default();
            match role {
                Role::ViewService => format!("{of_shard}VS"),
                Role::Service => String::from("KV"),
                Role::TimestampServer => String::from("T1"),
                // `L` for leader, which a proposer is or tries to become. `P` is taken by proxies.
                Role::Proposer => format!("{of_shard}L{count}"),
                Role::Acceptor => format!("{of_shard}A{count}"),
                Role::Proxy => format!("{of_shard}P{count}"),
                _ if shard.is_some() => format!("{of_shard}{count}"),
                _ => format!("{letter}{}", *count - 1 + first),
            }
        };
        let servers = architecture.server_ids().map(server);
        let clients = (1..=architecture.clients).map(|index| format!("C{index}"));
        let mut names: Vec<String> = servers.chain(clients).collect();
        let mut replaced = Vec::new();
        for (node, given) in architecture.names.iter() {
            if let Some(index) = names.iter().position(|name| name.eq_ignore_ascii_case(node)) {
                replaced.push((index, core::mem::replace(&mut names[index], given.into())));
            }
        }
        Self { names, replaced }
    }

    /// Returns the name of a node.
    pub fn name(&self, node: NodeId) -> &str {
        self.names.get(node.index()).map_or("outside", String::as_str)
    }

    /// Replaces the IDs of nodes in a text, such as `n2`, by their names. A key or value of this form is replaced, too.
    pub fn replace_ids(&self, text: &str) -> String {
        let mut named = String::with_capacity(text.len());
        for part in text.split_inclusive(|character: char| !character.is_alphanumeric()) {
            let word = part.trim_end_matches(|character: char| !character.is_alphanumeric());
            let index = word.strip_prefix('n').and_then(|digits| digits.parse::<usize>().ok());
            named.push_str(index.and_then(|index| self.names.get(index)).map_or(word, String::as_str));
            named.push_str(&part[word.len()..]);
        }
        named
    }

    /// Returns the node with this given or standard name, in upper or lower case.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn node(&self, name: &str) -> Option<NodeId> {
        let replaced = || self.replaced.iter().find(|(_, known)| known.eq_ignore_ascii_case(name)).map(|pair| pair.0);
        let index = self.names.iter().position(|known| known.eq_ignore_ascii_case(name)).or_else(replaced)?;
        Some(NodeId(index as u32))
    }

    /// All names, in the order of nodes.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_replaced_only_where_they_name_a_node() {
        let store = crate::catalog::get("replicated").architecture();
        let names = Names::new(&store);
        let text = "n0 has request 1 of n3, session 2, but n2 lacks it: n9, in3, n, no “n1”";
        assert_eq!(names.replace_ids(text), "R1 has request 1 of C1, session 2, but R3 lacks it: n9, in3, n, no “R2”");
    }
}
