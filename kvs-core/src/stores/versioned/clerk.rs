//! The clerk: the client library for versioned values. It decides what a client can conclude from a response.
//!
//! The design follows the lab "kvsrv" of MIT 6.5840. A put names the version that it replaces, so a duplicate can't be
//! applied twice. But after a retry, a version conflict may be caused by the client's own first attempt. What the clerk
//! can conclude therefore depends on how many *copies* of the request it has put on the network:
//!
//! | response | condition | conclusion |
//! |---|---|---|
//! | ok | | the write happened |
//! | conflict | only one copy was sent, and the server has not restarted | the write did not happen |
//! | conflict | an earlier copy may have been executed | unknown, but final: no late copy can succeed |
//! | conflict with an older version | another copy may still arrive | unknown: the key may reach the version first |
//! | no such key | only one copy was sent, and the server has not restarted | the write did not happen |
//! | no such key | another copy may still arrive | unknown: the key may be created and reach that version first |
//! | none, after all retries | | unknown: a late copy can still succeed |
//!
//! A *conflict* means that the key has another version, or that it exists although the put was meant to create it.
//! "Unknown" is reported as [`Outcome::Maybe`], and "unknown, but final" as [`Outcome::MaybeClosed`].
//!
//! A request that the client itself drops doesn't count as a copy. The server executes each copy at most once: it
//! ignores duplicates made by the network, except after a restart.

use alloc::sync::Arc;

use kvs_process::client::{ClientLibrary, ClientNode, Connection};
use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{
    KVSOperation, KVSResponse, KVStoreError, Key, Outcome, Request, Response, Version, Versioned,
};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use serde::Serialize;

pub use super::options::TAKEN_FOR_SUCCESS;
pub use super::options::{ClerkOptions, Recovery};
use super::{ClerkMessage, PacketLossWrapper};

/// The client has dropped its own request.
pub const REQUEST_DROPPED: Mark = Mark("drops the request before sending it");
/// A put got a version conflict. It was sent only once, so it certainly didn't happen.
pub const CONFLICT_ON_ONLY_ATTEMPT: Mark = Mark("knows that the put failed, because it was sent only once");
/// A retried put got a version conflict, possibly because an earlier attempt succeeded.
pub const MAY_HAVE_ARRIVED: Mark = Mark("can't be sure, because an earlier attempt may have succeeded");
/// A put was refused, but the server has restarted and may have executed a copy of the put before that.
pub const BEFORE_RESTART: Mark = Mark("can't be sure, because a copy may have succeeded before a restart");
/// A put got a version conflict, possibly because the network duplicated it and the duplicate succeeded.
pub const COPIES_POSSIBLE: Mark = Mark("can't be sure, because the network may have duplicated the put");
/// A put was refused because its key doesn't exist. It was sent only once, so it certainly didn't happen.
pub const NO_KEY_ON_ONLY_ATTEMPT: Mark = Mark("knows that the put failed, because its only attempt found no key");
/// A put was refused because the key hasn't reached the expected version yet. A delayed copy of the put may still
/// succeed.
pub const MAY_STILL_ARRIVE: Mark = Mark("can't tell the outcome, because another copy may still succeed");

/// The client library of the versioned store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Clerk {
    #[serde(skip)]
    options: ClerkOptions,
    /// How often the server has crashed, as far as its responses have revealed.
    incarnation: u32,
    /// The version of each key that the client last read or wrote.
    known_versions: SortedMap<Key, Version>,
    /// The number of attempts for the current operation, including requests that the client dropped.
    attempt: u32,
    /// The number of attempts for the current operation that reached the network.
    copies_sent: u32,
    /// The value of `incarnation` when the current operation began.
    incarnation_at_start: u32,
}

impl ClientLibrary for Clerk {
    /// Starts the user's next operation. A put without a version gets the version that this client last read or wrote.
    fn start(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        let Some(call) = connection.waiting_calls_mut().pop_front() else {
            return;
        };
        self.attempt = 0;
        self.copies_sent = 0;
        self.incarnation_at_start = self.incarnation;

        let op = match call.op.clone() {
            KVSOperation::Put(key, value) => {
                let version = self.known_versions.get(&key).copied().unwrap_or(Version::ABSENT);
                KVSOperation::PutIf(key, value, version)
            }
            other => other,
        };
        let request = connection.announce(op, cx);
        connection.send(request, call.to, call, self, cx);
    }

    /// Sends a request, unless the client drops it.
    fn transmit(&mut self, server: NodeId, request: &Arc<Request>, cx: &mut Context<'_, ClientNode>) {
        self.attempt += 1;
        if PacketLossWrapper::new(self.options.request_loss).drops(cx) {
            cx.mark(REQUEST_DROPPED, u64::from(request.id.sequence));
            return;
        }
        self.copies_sent += 1;
        cx.send(
            server,
            ClerkMessage::Ask {
                request: request.clone(),
                attempt: self.attempt,
            }
            .into(),
        );
    }

    fn on_timeout(&mut self, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        // `retry` resends the request, or returns it if there are no retries left.
        let abandoned = connection.retry(self, cx);
        if let Some(pending) = abandoned {
            let may_take_effect = pending.request.op.is_write() && self.copies_sent > 0;
            connection.give_up(&pending, may_take_effect, cx);
        }
    }

    fn on_message(
        &mut self,
        _from: NodeId,
        message: &Message,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        if let Message::PacketLoss(loss) = message {
            self.options.request_loss = loss.requests;
        } else if let Some(ClerkMessage::Answer { response, incarnation }) = message.to_library() {
            self.on_answer(&response, incarnation, connection, cx);
        }
    }
}

impl Clerk {
    pub(super) fn new(options: ClerkOptions) -> Self {
        Self {
            options,
            incarnation: 0,
            known_versions: SortedMap::new(),
            attempt: 0,
            copies_sent: 0,
            incarnation_at_start: 0,
        }
    }

    /// Handles a response from a server that has crashed `incarnation` times.
    fn on_answer(
        &mut self,
        response: &Response,
        incarnation: u32,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        self.incarnation = self.incarnation.max(incarnation);
        let Some(pending) = connection.pending_for(response.id) else {
            return;
        };

        let sequence = u64::from(response.id.sequence);
        let Some(outcome) = self.conclude(&pending.request.op, &response.result, sequence, cx) else {
            return;
        };

        connection.take_pending(cx);
        // A put with an unknown outcome may still take effect after later operations. Operations within a session must
        // take effect in order, so the client starts a new session.
        if outcome == Outcome::Maybe {
            connection.start_session();
        }
        connection.report(response.id, outcome, cx);
    }

    /// Returns the outcome of `op` that follows from a response, or `None` if the clerk must wait for another response
    /// or for its timeout. `sequence` is the request's number, for the [`Mark`]s that explain the decision.
    fn conclude(
        &mut self,
        op: &KVSOperation,
        result: &KVSResponse,
        sequence: u64,
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<Outcome> {
        match (op, result) {
            (KVSOperation::PutIf(key, ..), KVSResponse::PutAt(version)) => {
                self.known_versions.insert(key.clone(), *version);
                Some(Outcome::Ok(result.clone()))
            }
            (KVSOperation::Get(key), _) => {
                match result {
                    KVSResponse::GetAt(Versioned { version, .. }) => {
                        self.known_versions.insert(key.clone(), *version);
                    }
                    KVSResponse::GetResult { values, .. } if values.is_empty() => {
                        self.known_versions.remove(key);
                    }
                    _ => {}
                }
                Some(Outcome::Ok(result.clone()))
            }
            (KVSOperation::PutIf(..), KVSResponse::Refused(KVStoreError::KeyNotFound)) => {
                Some(self.on_missing_key(sequence, cx))
            }
            (
                KVSOperation::PutIf(_, _, version),
                KVSResponse::Refused(error @ (KVStoreError::KeyAlreadyExists | KVStoreError::VersionMismatch { .. })),
            ) => Some(self.on_version_conflict(*version, *error, sequence, cx)),
            // A retry or a duplicate of the put may have succeeded, or may still succeed. So this error proves nothing.
            (KVSOperation::PutIf(..), KVSResponse::Refused(KVStoreError::StorageError))
                if !self.is_only_copy() || self.has_server_restarted() =>
            {
                None
            }
            (_, KVSResponse::Refused(_)) => Some(Outcome::Ok(result.clone())),
            // The response doesn't fit the operation.
            _ => None,
        }
    }

    /// Whether no other copy of the request can be in flight.
    fn is_only_copy(&self) -> bool {
        self.copies_sent == 1 && self.options.assumes_no_copies
    }

    /// Whether the server may have restarted during this operation, and so may have executed a duplicate.
    fn has_server_restarted(&self) -> bool {
        self.incarnation != self.incarnation_at_start
    }

    /// Decides what follows when a put is refused because its key doesn't exist.
    fn on_missing_key(&self, sequence: u64, cx: &mut Context<'_, ClientNode>) -> Outcome {
        let (mark, outcome) = if !self.is_only_copy() {
            // The key may be created and reach the expected version before another copy arrives.
            (MAY_STILL_ARRIVE, Outcome::Maybe)
        } else if self.has_server_restarted() {
            (BEFORE_RESTART, Outcome::MaybeClosed)
        } else {
            (
                NO_KEY_ON_ONLY_ATTEMPT,
                Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyNotFound)),
            )
        };
        cx.mark(mark, sequence);
        outcome
    }

    /// Decides what follows from a version conflict.
    fn on_version_conflict(
        &self,
        expected: Version,
        error: KVStoreError,
        sequence: u64,
        cx: &mut Context<'_, ClientNode>,
    ) -> Outcome {
        if self.options.recovery == Recovery::TakenForSuccess && self.attempt > 1 {
            cx.mark(TAKEN_FOR_SUCCESS, sequence);
            return Outcome::Ok(KVSResponse::PutAt(expected.next()));
        }

        // The put names a version that the key hasn't reached yet. Other puts may still bring the key to that version,
        // and a late copy of this put would then succeed.
        let is_yet_to_come = matches!(error, KVStoreError::VersionMismatch { actual, .. } if actual < expected);
        if is_yet_to_come && !self.is_only_copy() {
            cx.mark(MAY_STILL_ARRIVE, sequence);
            return Outcome::Maybe;
        }

        // No copy of the put can succeed from now on. The only question is whether an earlier copy already did.
        let (mark, outcome) = if !self.options.assumes_no_copies {
            (COPIES_POSSIBLE, Outcome::MaybeClosed)
        } else if self.copies_sent > 1 {
            (MAY_HAVE_ARRIVED, Outcome::MaybeClosed)
        } else if self.has_server_restarted() {
            (BEFORE_RESTART, Outcome::MaybeClosed)
        } else {
            (CONFLICT_ON_ONLY_ATTEMPT, Outcome::Ok(KVSResponse::Refused(error)))
        };
        cx.mark(mark, sequence);
        outcome
    }
}
