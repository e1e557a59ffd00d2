//! Views: which shards exist, and which servers belong to each.
//!
//! A [`ShardView`] never changes. Adding, moving or removing a server creates a new view with the next *epoch*, so
//! nodes can tell which of two views is newer.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::node_id::NodeId;

/// The name of a shard: letters, digits, `-` and `_`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ShardName(Arc<str>);

impl ShardName {
    /// The maximum length in characters.
    pub const CHARS_MAX: usize = 24;

    /// Creates a name; None if it is not valid.
    pub fn new(name: &str) -> Option<Self> {
        let has_valid_length = (1..=Self::CHARS_MAX).contains(&name.len());
        let has_valid_chars = name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        if has_valid_length && has_valid_chars {
            Some(Self(name.into()))
        } else {
            None
        }
    }

    /// Returns the name of the only shard in a store without sharding.
    pub fn whole() -> Self {
        Self("all".into())
    }

    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ShardName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A shard and its servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shard {
    /// The name, which never changes.
    pub name: ShardName,
    /// The servers that store the shard's keys.
    pub nodes: Arc<[NodeId]>,
}

impl Shard {
    /// Returns the shard's server at a site (a data center), or a fixed fallback if the shard has no server there.
    ///
    /// Server `n` is located at site `n % sites`, and `site` is also taken modulo `sites`. Returns `None` if the shard
    /// is empty or `sites` is 0.
    pub fn server_at(&self, site: u32, sites: u32) -> Option<NodeId> {
        let site = site.checked_rem(sites)?;
        let fallback_index = (site as usize).checked_rem(self.nodes.len())?;
        let local = self.nodes.iter().find(|node| node.0 % sites == site);
        local.or(self.nodes.get(fallback_index)).copied()
    }

    fn without(&self, node: NodeId) -> Self {
        let nodes = self.nodes.iter().copied().filter(|other| *other != node).collect();
        Self {
            name: self.name.clone(),
            nodes,
        }
    }
}

/// One version of the cluster's layout: which shards exist, and which servers belong to each.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardView {
    /// The sequence number of the view, starting at 1.
    pub epoch: u32,
    /// The shards.
    pub shards: Arc<[Shard]>,
}

impl ShardView {
    const SHARDS_MAX: usize = 64;

    /// Checks whether the view is valid by itself. Does not check the epoch or whether the servers exist.
    pub fn validate(&self) -> Result<(), ViewError> {
        if self.shards.is_empty() {
            return Err(ViewError::NoShards);
        }
        if self.shards.len() > Self::SHARDS_MAX {
            return Err(ViewError::TooManyShards);
        }

        let mut names: Vec<&str> = self.shards.iter().map(|shard| shard.name.as_str()).collect();
        names.sort();
        // A deserialized name has not been through `ShardName::new`, so check it here.
        if names.iter().any(|name| ShardName::new(name).is_none()) {
            return Err(ViewError::InvalidName);
        }
        if names.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(ViewError::SameName);
        }

        if self.shards.iter().any(|shard| shard.nodes.is_empty()) {
            return Err(ViewError::EmptyShard);
        }
        let mut nodes: Vec<NodeId> = self.nodes().collect();
        nodes.sort_unstable();
        if nodes.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(ViewError::DuplicateNode);
        }
        Ok(())
    }

    /// Returns all servers.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.shards.iter().flat_map(|shard| shard.nodes.iter().copied())
    }

    /// Returns the shard that a server belongs to.
    pub fn shard_of(&self, node: NodeId) -> Option<&Shard> {
        self.shards.iter().find(|shard| shard.nodes.contains(&node))
    }

    /// Returns the shard with this name.
    pub fn shard(&self, name: &ShardName) -> Option<&Shard> {
        self.shards.iter().find(|shard| shard.name == *name)
    }

    /// Returns the next view, in which `node` has moved to this shard. Creates the shard if it does not exist.
    pub fn with(&self, name: &ShardName, node: NodeId) -> Self {
        let mut next = self.without(node);
        let mut shards = next.shards.to_vec();
        match shards.iter_mut().find(|shard| shard.name == *name) {
            Some(shard) => {
                let mut nodes = shard.nodes.to_vec();
                nodes.push(node);
                nodes.sort_unstable();
                shard.nodes = nodes.into();
            }
            None => shards.push(Shard {
                name: name.clone(),
                nodes: vec![node].into(),
            }),
        }
        next.shards = shards.into();
        next
    }

    /// Returns the next view, in which `node` belongs to no shard. A shard without servers is removed.
    pub fn without(&self, node: NodeId) -> Self {
        let shards = self
            .shards
            .iter()
            .map(|shard| shard.without(node))
            .filter(|shard| !shard.nodes.is_empty());
        Self {
            epoch: self.epoch.saturating_add(1),
            shards: shards.collect(),
        }
    }
}

/// Why a view is not valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ViewError {
    /// There is no shard.
    #[error("a shard map needs at least one shard")]
    NoShards,
    /// A shard has no servers.
    #[error("a shard needs at least one server")]
    EmptyShard,
    /// There are too many shards.
    #[error("a shard map has at most {} shards", ShardView::SHARDS_MAX)]
    TooManyShards,
    /// Two shards have the same name.
    #[error("two shards have the same name")]
    SameName,
    /// A shard's name is not valid.
    #[error("a shard's name has 1 to {} letters, digits, `-` or `_`", ShardName::CHARS_MAX)]
    InvalidName,
    /// A server appears twice.
    #[error("a server can belong to only one shard")]
    DuplicateNode,
    /// The view names a node that does not exist or is not a server.
    #[error("the shard map names a server that doesn't exist")]
    UnknownNode,
    /// A shard has several servers, but the store has no replication to keep their copies equal.
    #[error("without replication, each shard has exactly one server")]
    NotReplicated,
    /// The view gives a shard a set of servers that doesn't match any consensus group. The servers of such a group can
    /// only join or leave together.
    #[error("the servers of a shard agree on an order, so they join and leave only together")]
    DividedGroup,
    /// The epoch is not one more than the newest view's. The field is the expected epoch.
    #[error("the next shard map must have epoch {0}: epochs count up by one")]
    WrongEpoch(u32),
}
