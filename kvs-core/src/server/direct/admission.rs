//! The requests that a [`DirectServer`] can't execute right away.
//!
//! A request for another shard's key is refused or forwarded. A request is *parked* if its key is still being handed
//! over, or if its client has [seen](super::seen) updates that the server lacks.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::model::{Request, Response};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use serde::Serialize;

use super::DirectServer;
use super::disk::Record;
use crate::server::OUTDATED;
use crate::sharding::{RequestSource, ShardAdmission};

/// Logged when a request has to wait because its client has seen updates that this replica doesn't have yet.
pub const PARKED: Mark = Mark("holds the request, because it lacks an earlier write");

/// A request that can't be executed yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct ParkedRequest {
    /// The node that gets the reply.
    from: NodeId,
    pub(super) request: Arc<Request>,
    /// Whether `from` has forwarded the request for a client.
    is_proxied: bool,
}

impl ParkedRequest {
    fn source(&self) -> RequestSource {
        if self.is_proxied {
            RequestSource::Proxy
        } else {
            RequestSource::Client
        }
    }
}

impl DirectServer {
    /// Returns true if the server may execute the request now. Otherwise, the request has been dealt with.
    pub(super) fn admit(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        cx: &mut Context<'_, Self>,
    ) -> bool {
        let is_admitted = self.admit_to_shard(from, request, source, cx);
        if is_admitted && !self.has_seen_updates(request, cx) {
            cx.mark(PARKED, u64::from(request.id.sequence));
            self.park(from, request, source);
            return false;
        }
        is_admitted
    }

    /// Returns true if sharding allows this server to execute the request now. If it returns false, the request has
    /// already been dealt with: it was queued for later, refused, forwarded, or dropped as outdated.
    fn admit_to_shard(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        cx: &mut Context<'_, Self>,
    ) -> bool {
        let Some(sharding) = &mut self.sharding else {
            return true;
        };
        if source == RequestSource::Client && sharding.has_forwarded_after(request.id) {
            cx.mark(OUTDATED, u64::from(request.id.sequence));
            return false;
        }

        match sharding.admit(from, request, source, self.options.journal, &mut cx.part()) {
            ShardAdmission::Execute => return true,
            ShardAdmission::Wait => self.park(from, request, source),
            ShardAdmission::Done => {}
            ShardAdmission::Persist(forwarded) => self.log(&Record::Forwarded(forwarded), cx),
        }
        false
    }

    fn park(&mut self, from: NodeId, request: &Arc<Request>, source: RequestSource) {
        let is_proxied = source == RequestSource::Proxy;
        let parked = ParkedRequest {
            from,
            request: request.clone(),
            is_proxied,
        };
        self.parked.insert(request.id.client, parked);
    }

    /// Whether a request waits for keys that another shard has not handed over yet.
    pub(super) fn awaits_handoff(&self, parked: &ParkedRequest) -> bool {
        self.sharding
            .as_ref()
            .is_some_and(|sharding| sharding.awaits_handoff(&parked.request, parked.source()))
    }

    /// Serves the parked requests that no longer need to wait.
    pub(super) fn serve_parked(&mut self, cx: &mut Context<'_, Self>) {
        let mut ready = Vec::new();
        for (client, parked) in &self.parked {
            if !self.awaits_handoff(parked) && self.has_seen_updates(&parked.request, cx) {
                ready.push(*client);
            }
        }

        for client in ready {
            if let Some(parked) = self.parked.remove(&client) {
                self.serve(parked.from, &parked.request, parked.source(), cx);
            }
        }
    }

    /// Passes the response to a forwarded request back to its client.
    pub(super) fn return_response(&self, from: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        let client = self
            .sharding
            .as_ref()
            .and_then(|sharding| sharding.client_of(from, response.id));
        if let Some(client) = client {
            cx.send_common(client, Message::Response(response));
        }
    }
}
