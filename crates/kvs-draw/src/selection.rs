//! The selected part of the picture.

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;

/// The part of the picture that the user has selected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Selection {
    /// Nothing is selected.
    #[default]
    Nothing,
    /// A server or a client.
    Node(NodeId),
    /// The link between two nodes, with the lower ID first.
    Link(NodeId, NodeId),
    /// A message in flight.
    Message(Sequence),
}
