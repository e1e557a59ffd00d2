//! The methods of [`Connection`] that turn responses into the result of the pending request.
//!
//! Most requests are complete with their first response. A multi-key read gets a response from each shard, and may need
//! a second round to make the values causally consistent with each other.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{Connection, PendingOperation, SentRequest};
use crate::client::ClientNode;
use crate::message::Message;
use crate::model::{KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, Merge, Request, Response};
use crate::process::{Context, Mark, NodeId, StoreContext};

/// A multi-key read has returned values that depend on newer versions of other keys, so the client rereads those keys.
pub const SECOND_ROUND: Mark = Mark("reads again, because one value depends on a newer version of another");

impl Connection {
    /// Updates the session and the router from a response to the pending request. Returns false, and changes nothing,
    /// if the response belongs to a request that is no longer pending.
    pub fn accept(&mut self, from: NodeId, response: &Response) -> bool {
        let Some(pending) = self.pending_for(response.id) else {
            return false;
        };
        let request = pending.request.clone();
        if !pending.is_server_chosen_by_user() {
            match response.result {
                KVSResponse::Refused(KVStoreError::Declined) => self.router.on_declined(from),
                _ => self.router.on_response(from),
            }
        }
        self.record_seen(&request.op, response);
        true
    }

    /// [Accepts](Self::accept) a response, and returns the result of the pending request once it is complete. A
    /// multi-key read needs a result for every key; any other request needs only one response.
    pub fn collect(
        &mut self,
        from: NodeId,
        response: &Response,
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<KVSResponse> {
        if !self.accept(from, response) {
            return None;
        }
        let request = self.pending.as_ref()?.request.clone();
        let (KVSOperation::MGet(keys), KVSResponse::Items(items)) = (&request.op, &response.result) else {
            return Some(response.result.clone());
        };

        // Take the operation out for a moment, because `read_dependencies` changes it while borrowing `self`.
        let mut pending = self.pending.take()?;
        pending
            .partial_results
            .extend(items.iter().map(|item| (item.key.clone(), item.clone())));
        pending
            .in_flight
            .retain(|sent| sent.server != from || !covers_all_keys(items, &sent.request.op));
        if pending.has_results_for(keys) {
            // `read_dependencies` discards stale results and requests them again, so the read may no longer be complete
            // afterward.
            self.read_dependencies(&mut pending, cx);
        }

        let result = pending
            .has_results_for(keys)
            .then(|| KVSResponse::Items(pending.partial_results.values().cloned().collect()));
        self.pending = Some(pending);
        result
    }

    /// Reads a key again if its value is older than a version that another value in the result depends on. The second
    /// read waits for that version. This is the second round of `get_trans` in Lloyd et al. 2011, section 5.
    fn read_dependencies(&self, pending: &mut PendingOperation, cx: &mut Context<'_, ClientNode>) {
        let Some(seen) = &self.seen.versions else { return };
        let is_stale = |entry: &&KeyEntry| {
            seen.0
                .get(&entry.key)
                .is_some_and(|version| entry.version < Some(*version))
        };
        let stale: Vec<Key> = pending
            .partial_results
            .values()
            .filter(is_stale)
            .map(|entry| entry.key.clone())
            .collect();
        if stale.is_empty() {
            return;
        }

        for key in &stale {
            pending.partial_results.remove(key);
        }
        cx.mark(SECOND_ROUND, stale.len() as u64);

        let op = KVSOperation::MGet(stale.into());
        let seen = self.seen.clone();
        let reread = Arc::new(Request {
            op,
            seen,
            ..(*pending.request).clone()
        });
        pending.in_flight = self.route(&reread);
        for SentRequest { server, request, .. } in &pending.in_flight {
            cx.send(*server, Message::Request(request.clone()));
        }
    }

    /// Remembers the causal contexts, versions and time in a response, so that later requests can carry them.
    fn record_seen(&mut self, op: &KVSOperation, response: &Response) {
        if let KVSOperation::Get(key) = op
            && let KVSResponse::GetResult { context, .. } = &response.result
        {
            self.contexts.entry(key.clone()).or_default().merge(context);
        }
        for KeyEntry { key, context, .. } in response.result.items() {
            self.contexts.entry(key.clone()).or_default().merge(context);
        }

        self.seen.updates.merge(&response.seen.updates);
        self.seen.time = self.seen.time.max(response.seen.time);

        if let Some(new) = &response.seen.versions {
            Arc::make_mut(self.seen.versions.get_or_insert_default()).merge(new);
        }
    }
}

/// Whether the response covers every key of the request.
fn covers_all_keys(items: &[KeyEntry], op: &KVSOperation) -> bool {
    op.keys().iter().all(|key| items.iter().any(|item| item.key == *key))
}
