//! The server of versioned values. It handles requests from clerks: an engine checks the version and stores the value.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use serde::Serialize;

use super::packet_loss::PacketLossWrapper;
use super::{ClerkMessage, Message, Node, ServerProgram, Timer};
use crate::command::KVStoreError;
use crate::custom::Part;
use crate::op::{KVSOperation, KVSResponse};
use crate::process::{Context, Event, EventOf, Mark, NodeId};
use crate::request::{Request, Response, Seen};
use crate::sorted::SortedMap;
use crate::storage::StorageRef;
use crate::storage::engine::CustomEngine;
use crate::storage::versioned::{Insert, KeyValueServer, VersionedOptions};
use crate::time::Span;

/// The server has executed a request and dropped its own response.
pub const ANSWER_DROPPED: Mark = Mark("executed, but the reply is dropped");
/// The server has ignored a duplicate request.
pub const COPY_DROPPED: Mark = Mark("duplicate request: ignored");
/// Not safe: the version was checked, but the value will be stored in a later step.
pub const CHECKED: Mark = Mark("version checked: stores the value later");

/// The delay between checking the version and storing the value, if these are two steps.
const INSERTED_AFTER: Span = Span::from_ms(5);

/// A server of versioned values. A crash loses everything but the engine's files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct VersionedServer {
    #[serde(skip)]
    options: VersionedOptions,
    /// A user's engine, in place of the one that the options name.
    #[serde(skip)]
    custom: Option<Part<dyn CustomEngine>>,
    store: KeyValueServer,
    /// The newest request received from each client: session, sequence number, attempt.
    heard: SortedMap<NodeId, (u32, u32, u32)>,
    /// The puts whose versions have been checked and whose values are not stored yet, oldest first.
    checked: VecDeque<(NodeId, Arc<Request>)>,
}

impl ServerProgram for VersionedServer {
    fn step(&mut self, event: EventOf<Node>, cx: &mut Context<'_, Node>) {
        match event {
            Event::Boot => self.on_boot(cx),
            Event::Receive { from, message: Message::Clerk(ClerkMessage::Ask { request, attempt }) } => {
                self.on_request(from, &request, attempt, cx);
            }
            Event::Receive { message: Message::PacketLoss(loss), .. } => self.options.reply_loss = loss.replies,
            Event::Timer(Timer::Insert) => self.on_insert(cx),
            // For other nodes.
            Event::Receive { .. } | Event::Timer(_) => {}
        }
    }

    fn storage(&self) -> StorageRef<'_> {
        StorageRef::Versioned(&self.store)
    }
}

impl VersionedServer {
    /// Creates a server that has not started.
    pub fn new(options: VersionedOptions, custom: Option<Part<dyn CustomEngine>>) -> Self {
        Self { options, custom, store: KeyValueServer::default(), heard: SortedMap::new(), checked: VecDeque::new() }
    }

    /// Opens the store on the disk.
    fn on_boot(&mut self, cx: &mut Context<'_, Node>) {
        let incarnation = cx.incarnation();
        self.store = match KeyValueServer::open_with(self.custom.as_deref(), &self.options, cx.disk(), incarnation) {
            Ok(store) => store,
            Err(fault) => return cx.refuse_to_start(fault),
        };
        if !self.store.is_empty() {
            cx.mark(super::RECOVERED, self.store.iter().len() as u64);
        }
    }

    /// Handles a request from a clerk.
    fn on_request(&mut self, from: NodeId, request: &Arc<Request>, attempt: u32, cx: &mut Context<'_, Node>) {
        let heard = (request.id.client.session, request.id.sequence, attempt);
        if self.options.drops_copies && self.heard.get(&from).is_some_and(|newest| heard <= *newest) {
            cx.mark(COPY_DROPPED, u64::from(request.id.sequence));
            return;
        }
        self.heard.insert(from, heard);
        let result = match &request.op {
            KVSOperation::PutIf(key, _, version) if self.options.insert == Insert::AfterCheck => {
                let Some(refused) = self.store.check(cx.disk(), key, *version) else {
                    cx.mark(CHECKED, u64::from(request.id.sequence));
                    self.checked.push_back((from, request.clone()));
                    cx.set_timer(Timer::Insert, INSERTED_AFTER);
                    return;
                };
                refused
            }
            KVSOperation::PutIf(key, value, version) => self.store.put(cx.disk(), key, value, *version),
            KVSOperation::Get(key) => self.store.get(cx.disk(), key),
            _ => KVSResponse::Refused(KVStoreError::Unsupported),
        };
        self.respond(from, request, result, cx);
    }

    /// Stores the values whose versions have been checked.
    fn on_insert(&mut self, cx: &mut Context<'_, Node>) {
        for (from, request) in core::mem::take(&mut self.checked) {
            if let KVSOperation::PutIf(key, value, _) = &request.op {
                let result = self.store.insert(cx.disk(), key, value);
                self.respond(from, &request, result, cx);
            }
        }
    }

    /// Sends a response, unless the server drops it. The response waits for synced writes, so that a crash can't undo
    /// what it says.
    fn respond(&self, to: NodeId, request: &Arc<Request>, result: KVSResponse, cx: &mut Context<'_, Node>) {
        if PacketLossWrapper::new(self.options.reply_loss).drops(cx) {
            cx.mark(ANSWER_DROPPED, u64::from(request.id.sequence));
            return;
        }
        let (id, incarnation) = (request.id, cx.incarnation());
        let response = Arc::new(Response { id, result, seen: Seen::default() });
        // Waits only for what the engine has synced. An engine that forgets to sync can lose acknowledged writes.
        cx.when_synced().send(to, ClerkMessage::Answer { response, incarnation });
    }
}
