//! Translates between node IDs and the names that users see and type.

use alloc::string::String;
use alloc::vec::Vec;

use super::shards::shard_letter;
use super::{ClusterConfig, Role};
use crate::data::SortedMap;
use crate::process::NodeId;

/// The plain names of clients.
const PEOPLE: [&str; 8] = ["Alice", "Bob", "Carol", "Dave", "Erin", "Frank", "Grace", "Heidi"];
/// The plain names of servers that store values. If there are more such servers than cities, all servers keep their
/// standard names.
const CITIES: [&str; 12] = [
    "Berlin", "Tokyo", "Lima", "Oslo", "Cairo", "Delhi", "Quito", "Perth", "Lagos", "Seoul", "Rome", "Miami",
];

/// The names of a configuration's nodes. Each node has up to three, and is shown with the first one that it has:
///
/// 1. A [given name](super::GivenNames).
/// 2. A plain name, shown only if the store [asks for it](super::Store::with_plain_names). Clients are `Alice`, `Bob`,
///    …, and servers `Berlin`, `Tokyo`, …. A server without values is named after its role: `Views`, `Clock`,
///    `Proxy`, `Acceptor1`.
/// 3. A standard name. Clients are `C1`, `C2`, …; the replicas of a shard are `A1`, `A2`, …; the view service is
///    `VS`, the timestamp server `T1`; other servers have a letter for their role, such as `R1` for a
///    replica. In a shard, its letter comes first: `AL1` is a proposer of shard A. The replicas of shard C are `CR1`,
///    `CR2`, …, because `C1` is a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names {
    /// The standard name of each node. Like the other fields, this is indexed by node ID.
    standard: Vec<String>,
    /// The given name of each node, or else its plain name. An empty string if the node has neither.
    aliases: Vec<String>,
    /// Whether each node is shown with its alias instead of its standard name.
    shows_alias: Vec<bool>,
}

impl Names {
    /// Assigns names to all nodes of a configuration.
    pub fn new(config: &ClusterConfig) -> Self {
        let standard = standard_names(config);
        let mut aliases = vec![String::new(); standard.len()];
        for (node, given) in config.names.iter() {
            if let Some(index) = position(&standard, node) {
                aliases[index] = given.into();
            }
        }

        // Given names are always shown. Plain names are assigned even if they aren't shown, so that users can type
        // them.
        let mut shows_alias: Vec<bool> = aliases.iter().map(|alias| !alias.is_empty()).collect();
        add_plain_names(config, &mut aliases);
        if config.info().has_plain_names {
            for (is_shown, alias) in shows_alias.iter_mut().zip(&aliases) {
                *is_shown = !alias.is_empty();
            }
        }
        Self {
            standard,
            aliases,
            shows_alias,
        }
    }

    /// Returns the name to show for a node, or `outside` if the ID doesn't belong to the cluster.
    pub fn name(&self, node: NodeId) -> &str {
        self.shown(node.index()).unwrap_or("outside")
    }

    /// Returns the standard name of a node. Unlike the node's ID, this name keeps its meaning in a cluster of another
    /// size.
    pub fn standard(&self, node: NodeId) -> &str {
        self.standard.get(node.index()).map_or("outside", String::as_str)
    }

    /// Looks up a node by its standard name or its alias, ignoring case. Accepting both lets a schedule from the
    /// playground also run on the command line.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn node(&self, name: &str) -> Option<NodeId> {
        let index = position(&self.standard, name).or_else(|| position(&self.aliases, name))?;
        Some(NodeId(index as u32))
    }

    /// Iterates over the names to show, in the order of node IDs.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        (0..self.standard.len()).filter_map(|index| self.shown(index))
    }

    /// Replaces node IDs such as `n2` with names, except between double quotes. An unquoted key or value that looks
    /// like an ID is replaced, too.
    pub fn replace_ids(&self, text: &str) -> String {
        outside_of_quotes(text, |part| {
            self.replace_words(part, &|word| word.strip_prefix('n')?.parse().ok())
        })
    }

    /// Replaces the IDs of nodes as `Debug` prints them, such as `NodeId(0)`, except between double quotes.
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
        self.replace_words(text, &|word| self.standard.iter().position(|name| name == word))
    }

    /// Replaces each word that `index_of` recognizes as a node with that node's name.
    fn replace_words(&self, text: &str, index_of: &dyn Fn(&str) -> Option<usize>) -> String {
        let mut named = String::with_capacity(text.len());
        for part in text.split_inclusive(|character: char| !character.is_alphanumeric()) {
            let word = part.trim_end_matches(|character: char| !character.is_alphanumeric());
            named.push_str(index_of(word).and_then(|index| self.shown(index)).unwrap_or(word));
            named.push_str(&part[word.len()..]);
        }
        named
    }

    fn shown(&self, index: usize) -> Option<&str> {
        let names = if *self.shows_alias.get(index)? {
            &self.aliases
        } else {
            &self.standard
        };
        Some(&names[index])
    }
}

fn standard_names(config: &ClusterConfig) -> Vec<String> {
    let letter = config.info().letter;
    let uses_shard_letters = config.shard_size().is_some_and(|size| size > 1);
    // Servers are numbered separately for each role within each shard.
    let mut counts: SortedMap<(Role, Option<char>), u32> = SortedMap::new();

    let mut names = Vec::with_capacity(config.servers as usize + config.clients as usize);
    for server in config.server_ids() {
        let role = config.role(server);
        let shard = if uses_shard_letters {
            config.shard_index(server).map(shard_letter)
        } else {
            None
        };
        let count = counts.entry((role, shard)).or_default();
        *count += 1;

        let prefix = shard.map(String::from).unwrap_or_default();
        names.push(match role {
            Role::ViewService => format!("{prefix}VS"),
            Role::TimestampServer => String::from("T1"),
            // Proposers get `L` for "leader", because `P` is taken by proxies.
            Role::Proposer => format!("{prefix}L{count}"),
            Role::Acceptor => format!("{prefix}A{count}"),
            Role::Proxy => format!("{prefix}P{count}"),
            _ => match shard {
                Some('C') => format!("CR{count}"),
                Some(shard) => format!("{shard}{count}"),
                None => format!("{letter}{count}"),
            },
        });
    }
    names.extend((1..=config.clients).map(|number| format!("C{number}")));
    names
}

/// Fills the empty entries of `names` with plain names.
///
/// A plain name depends on the node's position among the nodes with the same role. So the second server is Tokyo even
/// if the first server has a given name.
fn add_plain_names(config: &ClusterConfig, names: &mut [String]) {
    let roles: Vec<Role> = (0..).take(names.len()).map(|node| config.role(NodeId(node))).collect();
    let count = |role: Role, roles: &[Role]| roles.iter().filter(|other| **other == role).count();
    let has_enough_cities = count(Role::Server, &roles) + count(Role::Replica, &roles) <= CITIES.len();

    let mut displaced = Vec::new();
    for (index, role) in roles.iter().copied().enumerate() {
        let has_given_name = !names[index].is_empty();
        let keeps_standard_name = role != Role::Client && !has_enough_cities;
        if has_given_name || keeps_standard_name {
            continue;
        }

        let rank = count(role, &roles[..index]);
        let numbered = |word: &str| {
            if count(role, &roles) == 1 {
                word.into()
            } else {
                format!("{word}{}", rank + 1)
            }
        };
        let (name, fallbacks): (String, &[&str]) = match role {
            Role::Client => (PEOPLE.get(rank).copied().unwrap_or_default().into(), &PEOPLE),
            Role::Server | Role::Replica => (CITIES[rank].into(), &CITIES),
            Role::ViewService => (numbered("Views"), &[]),
            Role::TimestampServer => (numbered("Clock"), &[]),
            Role::Proposer => (numbered("Proposer"), &[]),
            Role::Acceptor => (numbered("Acceptor"), &[]),
            Role::Proxy => (numbered("Proxy"), &[]),
        };
        if config.names.is_taken(&name) {
            displaced.push((index, fallbacks));
        } else {
            names[index] = name;
        }
    }

    // If a node's plain name was given to another node, it gets the first name that is still free.
    for (index, fallbacks) in displaced {
        let free = fallbacks
            .iter()
            .copied()
            .find(|name| !config.names.is_taken(name) && position(names, name).is_none());
        names[index] = free.unwrap_or_default().into();
    }
}

/// Finds the index of a name, ignoring case. Empty entries never match.
fn position(names: &[String], name: &str) -> Option<usize> {
    names
        .iter()
        .position(|known| !known.is_empty() && known.eq_ignore_ascii_case(name))
}

/// Applies `change` to the parts of a text that aren't between double quotes. An unclosed quote ends with its line.
pub fn outside_of_quotes(text: &str, change: impl Fn(&str) -> String) -> String {
    let mut changed = String::new();
    let mut is_quoted = false;
    let mut follows_backslash = false;
    for part in text.split_inclusive(['"', '\\', '\n']) {
        if is_quoted {
            changed += part;
        } else {
            changed += &change(part);
        }

        // A backslash escapes the delimiter that ends this part only if there is nothing between the two.
        let is_escaped = follows_backslash && part.len() == 1;
        if part.ends_with('\n') {
            is_quoted = false;
        } else if part.ends_with('"') && !is_escaped {
            is_quoted = !is_quoted;
        }
        follows_backslash = part.ends_with('\\') && !is_escaped;
    }
    changed
}

impl ClusterConfig {
    /// Names the replicas of shards after their sites and shards, such as `TokyoB`, unless they have a given name.
    pub fn name_by_site(&mut self) {
        let Some(shards) = &self.sharding else { return };
        if !(2..=CITIES.len()).contains(&(shards.replicas as usize)) {
            return;
        }

        let shard_count = shards.shards + shards.spares;
        let names = Names::new(self);
        for shard in 0..shard_count {
            let replicas: Vec<NodeId> = self
                .server_ids()
                .filter(|&server| self.shard_index(server) == Some(shard))
                .filter(|&server| matches!(self.role(server), Role::Server | Role::Replica))
                .collect();
            for (replica, site) in replicas.into_iter().zip(CITIES) {
                let name = format!("{site}{}", shard_letter(shard));
                // This fails if the replica already has a given name, which it should keep.
                let _already_named = self.names.give(names.standard(replica), &name);
            }
        }
    }
}
