//! The nodes of a stage, in the order in which its layout counts them.

use kvs_layout::cluster::NodeKind;
use kvs_process::process::NodeId;
use kvs_process::store::Role;

use crate::stage::topology::is_chain;
use crate::stage::view::ClusterView;

/// The people, and then the servers in the author's order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::stage) struct Roster {
    nodes: Vec<NodeId>,
    /// The index of each node, by its ID.
    indices: Vec<Option<usize>>,
}

impl Roster {
    pub(in crate::stage) fn new(view: &ClusterView<'_>) -> Self {
        let mut servers = view.servers.clone();
        // The second person stands at the far end, and so does her site. One straight stroke then cuts both off.
        let config = view.config;
        if view.people.len() == 2 && !config.has_role(Role::Acceptor) && !is_chain(config) {
            let group_size = config.shard_size().unwrap_or(config.servers);
            servers.sort_by_key(|server| server.0 % group_size == 1);
        }
        view.arrange(&mut servers);
        let nodes = [&view.people[..], &servers].concat();
        let mut indices = vec![None; view.world.node_ids().len()];
        for (index, node) in nodes.iter().enumerate() {
            indices[node.index()] = Some(index);
        }
        Self { nodes, indices }
    }

    pub(in crate::stage) fn nodes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// Returns `None` if the node is hidden.
    pub(in crate::stage) fn index_of(&self, node: NodeId) -> Option<usize> {
        *self.indices.get(node.index())?
    }

    /// Returns the indices of those of the nodes that are shown.
    pub(in crate::stage) fn indices_of(&self, nodes: &[NodeId]) -> Vec<usize> {
        nodes.iter().filter_map(|node| self.index_of(*node)).collect()
    }

    /// Returns `None` if one of the nodes is hidden, or they are the same.
    pub(in crate::stage) fn pair_of(&self, one: NodeId, other: NodeId) -> Option<[usize; 2]> {
        (one != other).then_some([self.index_of(one)?, self.index_of(other)?])
    }

    pub(in crate::stage) fn kinds(&self, view: &ClusterView<'_>) -> Vec<NodeKind> {
        let config = view.config;
        let kind_of = |&node: &NodeId| {
            if !config.is_server(node) {
                return NodeKind::Person;
            }
            // With shards, it matters more which servers hold the same keys than which share a site.
            let group = match config.shard_size() {
                Some(size) => config
                    .shard_index(node)
                    .filter(|_| size > 1)
                    .map(|shard| shard as usize),
                None if config.has_role(Role::Acceptor) => {
                    let earlier = config.server_ids().take_while(|other| *other != node);
                    Some(earlier.filter(|other| config.role(*other) == config.role(node)).count())
                }
                None => None,
            };
            NodeKind::Server {
                tier: u8::from(config.proxy() != Some(node)),
                group,
            }
        };
        self.nodes.iter().map(kind_of).collect()
    }
}
