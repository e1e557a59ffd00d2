//! A client's state for the request whose response it is waiting for.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Serialize, Serializer};

use crate::data::SortedMap;
use crate::message::Call;
use crate::model::{Key, KeyEntry, Request};
use crate::process::NodeId;

/// A request that waits for its response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PendingOperation {
    /// The original request, before it was split among shards.
    pub request: Arc<Request>,
    /// The requests in flight. There is only one, except that a multi-key read has one per shard.
    pub(super) in_flight: Vec<SentRequest>,
    /// The results of a multi-key read so far.
    pub(super) partial_results: SortedMap<Key, KeyEntry>,
    pub(super) retries: u32,
    /// The user's call that caused the request.
    #[serde(rename = "is_named", serialize_with = "serialize_has_server")]
    pub call: Arc<Call>,
    /// The number of redirects since the last retry.
    pub(super) redirects: u32,
    /// The number of "wrong shard" refusals acted on since the last retry.
    #[serde(skip)]
    pub(super) reroutes: u32,
}

impl PendingOperation {
    /// Returns the server to which the request was last sent, or the first one if the request was split.
    pub(crate) fn server(&self) -> Option<NodeId> {
        self.in_flight.first().map(|sent| sent.server)
    }

    /// Whether a multi-key read has received a result for each of `keys`.
    pub(super) fn has_results_for(&self, keys: &[Key]) -> bool {
        keys.iter().all(|key| self.partial_results.contains_key(key))
    }

    /// Whether the user's call names a server, instead of leaving the choice to the router.
    pub(super) fn is_server_chosen_by_user(&self) -> bool {
        self.call.to.is_some()
    }
}

/// Serializes a call as a `bool` that says whether it names a server. The call's operation is left out, because
/// `PendingOperation::request` already has it.
fn serialize_has_server<S: Serializer>(call: &Arc<Call>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(call.to.is_some())
}

/// A request that was sent and has no response yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct SentRequest {
    /// The server to which the request was last sent.
    pub(super) server: NodeId,
    /// The server to which the latest attempt was first sent, before any redirects. A retry picks its target based on
    /// this server rather than on `server`. Otherwise, redirects to a dead leader could keep the client from trying the
    /// other servers.
    pub(super) initial_server: NodeId,
    pub(super) request: Arc<Request>,
    /// None unless the request is a write whose server has to pass a health check first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) health_check: Option<HealthCheck>,
}

impl SentRequest {
    pub(super) fn new(server: NodeId, request: Arc<Request>) -> Self {
        Self {
            server,
            initial_server: server,
            request,
            health_check: None,
        }
    }
}

/// The state of the health check that precedes a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum HealthCheck {
    /// No server has replied yet, so the write has not been sent.
    Unanswered,
    /// A server has replied, and the write has been sent to it.
    Passed,
}
