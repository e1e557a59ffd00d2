//! The replicas with which a replica gossips, indexed so that it can pick one at random.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::NodeId;

use super::Cx;

/// All replicas except this one.
///
/// The replicas share one list, and each skips its own entry. With a list per replica, memory would grow quadratically,
/// which is too much for a simulation of ten thousand replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Peers {
    replicas: Arc<[NodeId]>,
    /// This replica's index in `replicas`, or the length of the list if it isn't in there.
    own_index: u32,
}

impl Peers {
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub(super) fn new(replicas: Arc<[NodeId]>, me: NodeId) -> Self {
        let index = replicas
            .iter()
            .position(|replica| *replica == me)
            .unwrap_or(replicas.len());
        Self {
            replicas,
            own_index: index as u32,
        }
    }

    /// Returns all replicas, including this one.
    pub(super) fn replicas(&self) -> &[NodeId] {
        &self.replicas
    }

    /// Whether `node` is among the [`replicas`](Self::replicas).
    pub(super) fn includes(&self, node: NodeId) -> bool {
        self.replicas.contains(&node)
    }

    pub(super) fn count(&self) -> u32 {
        let all = u32::try_from(self.replicas.len()).unwrap_or(u32::MAX);
        if self.own_index < all { all - 1 } else { all }
    }

    /// Returns the peer at an index below [`count`](Self::count).
    pub(super) fn at(&self, index: u32) -> NodeId {
        let position = if index < self.own_index { index } else { index + 1 };
        self.replicas[position as usize]
    }

    /// Returns `size` different random peers. `size` must not exceed [`count`](Self::count).
    ///
    /// This is Floyd's sampling, which makes all sets of peers equally likely. Each draw is from a range that is one
    /// larger than the previous one. If it hits a peer that is already chosen, the peer that has just joined the range
    /// is taken instead.
    pub(super) fn sample(&self, size: u32, cx: &mut Cx<'_>) -> Vec<NodeId> {
        let mut chosen = Vec::new();
        for last in self.count() - size..self.count() {
            let drawn = self.at(cx.random_below(last + 1));
            let peer = if chosen.contains(&drawn) { self.at(last) } else { drawn };
            chosen.push(peer);
        }
        chosen
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = NodeId> {
        (0..self.count()).map(|index| self.at(index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peers_exclude_the_node_itself() {
        let replicas: Arc<[NodeId]> = (0..4).map(NodeId).collect();
        for me in 0..4 {
            let peers = Peers::new(replicas.clone(), NodeId(me));
            let expected: Vec<NodeId> = (0..4).filter(|other| *other != me).map(NodeId).collect();
            assert_eq!(peers.iter().collect::<Vec<_>>(), expected);
        }
        assert_eq!(Peers::new([NodeId(0)].into(), NodeId(0)).count(), 0);
    }
}
