//! How a [`DirectServer`] handles a client's request.
//!
//! A retry is answered from memory. Otherwise the server executes the request, journals any change, and replies.

use alloc::borrow::Cow;
use alloc::sync::Arc;

use kvs_process::message::Message;
use kvs_process::model::{
    KVSOperation, KVSResponse, KVStoreError, Keyless, Request, Response, StoredCrdt, VectorClock,
};
use kvs_process::process::{Context, NodeId, StoreContext, SyncContext};
use kvs_process::store::component::server::CONFIRMED_EARLY;

use super::DirectServer;
use crate::server::{OUTDATED, REPEATED};
use crate::sharding::RequestSource;
use crate::storage::{Entries, RequestStatus};

impl DirectServer {
    /// Handles a client's request. The reply goes to `from`.
    pub(super) fn serve(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        cx: &mut Context<'_, Self>,
    ) {
        // Don't deduplicate multi-key reads. They are split into several requests with the same ID, which would be
        // mistaken for retries.
        let dedupes = self.options.dedupe && !request.op.is_splittable();
        match self.served.status(request.id) {
            RequestStatus::Outdated if dedupes => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
            RequestStatus::Repeated(response) if dedupes => {
                cx.mark(REPEATED, u64::from(request.id.sequence));
                return self.reply(from, response, cx);
            }
            _ => {}
        }

        // Only shards and causal replicas ever refuse a request, or make it wait.
        let is_admitted = self.admit(from, request, source, cx);
        if !is_admitted {
            return;
        }

        let result = self.execute(request, cx);
        let response = Arc::new(Response {
            id: request.id,
            result,
            seen: self.seen_in_response(request, cx),
        });
        if dedupes {
            self.served.remember(response.clone());
        }
        if self.options.journal && request.op.is_write() {
            self.log_write(request, dedupes.then_some(&response), cx);
            if !self.options.sync_before_reply {
                cx.mark(CONFIRMED_EARLY, u64::from(request.id.sequence));
            }
        }
        self.reply(from, response, cx);
    }

    /// Executes a request, and gossips the change.
    fn execute(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        let entries = self.entries_for(request);
        match &request.op {
            KVSOperation::Get(key) => entries.as_storage().read(key),
            KVSOperation::Keyless(Keyless::Read) => self.read_object(),
            KVSOperation::Custom(op)
                if !op.is_write
                    && let Entries::Lattice(store) = &*entries =>
            {
                store
                    .get(&op.key)
                    .map_or_else(KVSResponse::nothing, StoredCrdt::read_whole)
            }
            KVSOperation::MGet(keys) => entries.as_storage().read_several(keys),
            KVSOperation::GetAll => self.read_all(&entries, cx.me()),
            _ => self.write(request, cx),
        }
    }

    /// Sends a response. If the options require it, the response is held until the disk is synced, so that a crash
    /// can't undo a write that the client has been told about.
    #[track_caller]
    fn reply(&self, to: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        cx.durably_if(self.options.syncs_first())
            .send_common(to, Message::Response(response));
    }

    /// Returns the values that a request sees. Reads don't see versions that are [held back](super::visibility) for
    /// their dependencies, but writes do.
    pub(super) fn entries_for(&self, request: &Request) -> Cow<'_, Entries> {
        match &self.visibility {
            Some(visibility) if !request.op.is_write() => {
                Cow::Owned(Entries::Lattice(visibility.shown_to(&request.seen)))
            }
            _ => Cow::Borrowed(&self.entries),
        }
    }

    /// Reads all keys of this server's shard.
    fn read_all(&self, entries: &Entries, me: NodeId) -> KVSResponse {
        let view = self.sharding.as_ref().map(|sharding| sharding.map().view());
        let shard = view.and_then(|view| view.shard_of(me));
        // An unsharded store answers as a single shard named "all", in the first epoch.
        KVSResponse::All {
            shard: shard.map_or("all", |shard| shard.name.as_str()).into(),
            epoch: view.map_or(1, |view| view.epoch),
            items: entries.as_storage().all(),
        }
    }

    /// Reads the single object of a store without keys, such as a set or a counter.
    fn read_object(&self) -> KVSResponse {
        let values = match &self.entries {
            Entries::Lattice(store) => store.object_values(),
            Entries::Core(_) => None,
        };
        match values {
            Some(values) => KVSResponse::GetResult {
                values,
                context: VectorClock::default(),
            },
            None => KVSResponse::Refused(KVStoreError::Unsupported),
        }
    }
}
