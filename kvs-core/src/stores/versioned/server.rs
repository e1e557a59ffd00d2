//! The server of versioned values.
//!
//! It ignores duplicates that the network has made, but executes every retry that a clerk (the client library) sends.
//! That is safe because a put names the version that it replaces, and so can succeed only once.

pub(super) mod disk;

use alloc::sync::Arc;

use kvs_process::data::{CustomPart, SortedMap};
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, KVStoreError, Request, Response, Seen, Sender};
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext, SyncContext};
use kvs_process::status::{ServerStatus, ServerValues, StorageRef};
use serde::Serialize;

use super::storage::KeyValueServer;
use super::{ClerkMessage, PacketLossWrapper, Rule, VersionedOptions};
use crate::server::ONE_COPY;
use crate::storage::engine::CustomEngine;

/// The server has executed a request and dropped its own response.
pub const REPLY_DROPPED: Mark = Mark("handles the request, but drops its reply");
/// The server has ignored a request that is a duplicate or is outdated.
pub const COPY_DROPPED: Mark = Mark("ignores the request, because it is a duplicate or outdated");
/// A put names a version other than the key's current one.
pub const VERSION_CONFLICT: Mark = Mark("refuses the put, because the key doesn't have the expected version");

/// A server of versioned values. A crash loses everything but the engine's files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct VersionedServer {
    #[serde(skip)]
    options: VersionedOptions,
    store: KeyValueServer,
    /// The latest request attempt received from each sender. An incoming attempt that isn't newer than this one is a
    /// duplicate or outdated.
    latest_attempts: SortedMap<Sender, AttemptId>,
}

/// Identifies one attempt at a request. The derived order is the order in which a sender makes its attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct AttemptId {
    session: u32,
    sequence: u32,
    attempt: u32,
}

impl Process for VersionedServer {
    type Message = ();
    type Timer = ();
    /// The store's options and, optionally, a user-defined storage engine to use instead of the built-in one.
    type Options = (VersionedOptions, Option<CustomPart<dyn CustomEngine>>);

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let store = disk::recover(cx);
        let (options, _) = cx.options();
        Self {
            options: *options,
            store,
            latest_attempts: SortedMap::new(),
        }
    }

    /// Handles a plain request, which has no attempt number, as a first attempt.
    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.serve(request.id.client.node, &request, 1, cx);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        if let Message::PacketLoss(loss) = message {
            self.options.reply_loss = loss.replies;
        } else if let Some(ClerkMessage::Ask { request, attempt }) = message.to_library() {
            self.serve(from, &request, attempt, cx);
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus {
            trade_off: Some(ONE_COPY),
            ..ServerStatus::default()
        }
    }

    fn values(&self) -> ServerValues<'_> {
        ServerValues::Storage(StorageRef::Versioned(self.store.values()))
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

impl VersionedServer {
    /// Handles a request from a clerk.
    fn serve(&mut self, from: NodeId, request: &Request, attempt: u32, cx: &mut Context<'_, Self>) {
        let sender = request.id.client.sender();
        let received = AttemptId {
            session: request.id.client.session,
            sequence: request.id.sequence,
            attempt,
        };
        let is_stale = self
            .latest_attempts
            .get(&sender)
            .is_some_and(|newest| received <= *newest);
        if cx.rule(Rule::DropCopies, is_stale) {
            cx.mark(COPY_DROPPED, u64::from(request.id.sequence));
            return;
        }
        self.latest_attempts.insert(sender, received);

        let result = match &request.op {
            KVSOperation::PutIf(key, value, version) => self.store.put(cx.disk(), key, value, *version),
            KVSOperation::Get(key) => self.store.get(cx.disk(), key),
            _ => KVSResponse::Refused(KVStoreError::Unsupported),
        };
        if let Some(KVStoreError::VersionMismatch { .. } | KVStoreError::KeyAlreadyExists) = result.refusal() {
            cx.mark(VERSION_CONFLICT, u64::from(request.id.sequence));
        }
        self.respond(from, request, result, cx);
    }

    /// Sends a response, or drops it to simulate packet loss. The response is held back until pending disk syncs have
    /// finished, so that a crash can't undo a write that it acknowledges.
    fn respond(&self, to: NodeId, request: &Request, result: KVSResponse, cx: &mut Context<'_, Self>) {
        if PacketLossWrapper::new(self.options.reply_loss).drops(cx) {
            cx.mark(REPLY_DROPPED, u64::from(request.id.sequence));
            return;
        }

        let incarnation = cx.incarnation();
        let response = Arc::new(Response {
            id: request.id,
            result,
            seen: Seen::default(),
        });
        // This only waits for the syncs that the engine has requested, so an engine that forgets to sync can lose
        // acknowledged writes.
        cx.when_synced()
            .send_common(to, ClerkMessage::Answer { response, incarnation });
    }
}
