//! Chapter "One server": request IDs, a write-ahead log and compare-and-set, with a switch on each rule.
//!
//! The code is explained in `book/src/one-server.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::disk::SyncContext;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{ServerStatus, ServerValues};
use kvs_zoo::values::KVStoreError;

mod rules;
mod show;

pub use self::rules::Rule;
pub use self::show::{server, server_with_cas, store, store_with_cas};

// ANCHOR: state
/// The server's memory. A crash erases it.
#[derive(Clone, Default, Deserialize)]
pub struct OneServer {
    data: BTreeMap<Key, Value>,
    /// For each client: its latest request, and the response to it.
    latest: BTreeMap<NodeId, (RequestId, KVSResponse)>,
}
// ANCHOR_END: state

type Cx<'a> = Context<'a, OneServer>;

impl Process for OneServer {
    type Message = ();
    type Timer = ();
    type Options = RuleSet<Rule>;

    // ANCHOR: boot
    /// Runs at the first start, and after each crash.
    fn boot(cx: &mut Cx<'_>) -> Self {
        let mut server = Self::default();
        let log = cx.disk().read(LOG).unwrap_or_default().to_vec();
        let mut rest = &log[..];
        while let Some((id, op)) = take_record(&mut rest) {
            let response = server.execute(&op);
            if cx.rule(Rule::RecoverIds, true) {
                server.latest.insert(id.client.node, (id, response));
            }
        }
        if cx.rule(Rule::CutTornEnd, !rest.is_empty()) {
            replace_log(&log[..log.len() - rest.len()], cx);
        }
        server
    }
    // ANCHOR_END: boot

    // ANCHOR: on_request
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if let Some((latest, response)) = self.latest.get(&id.client.node) {
            if cx.rule(Rule::IgnoreOldIds, id < *latest) {
                return;
            }
            if cx.rule(Rule::RepeatReply, id == *latest) {
                return reply(id, &op, response.clone(), cx);
            }
        }
        if op.is_write() {
            cx.disk().append(LOG, &record(id, &op));
        }
        let response = self.execute(&op);
        self.latest.insert(id.client.node, (id, response.clone()));
        reply(id, &op, response, cx);
    }
    // ANCHOR_END: on_request

    /// Does nothing, because there is no other server to get messages from.
    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    /// Shows the request IDs in the pictures.
    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    /// Shows the data in the pictures.
    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

impl OneServer {
    // ANCHOR: execute
    /// Executes a request in memory.
    pub fn execute(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Get(key) => KVSResponse::found(self.data.get(key).cloned()),
            KVSOperation::Put(key, value) => self.put(key, value),
            KVSOperation::Cas(key, expected, value) => self.compare_and_set(key, expected, value),
            _ => KVSResponse::UNSUPPORTED,
        }
    }

    fn put(&mut self, key: &Key, value: &Value) -> KVSResponse {
        self.data.insert(key.clone(), value.clone());
        KVSResponse::PutOk
    }
    // ANCHOR_END: execute

    // ANCHOR: compare_and_set
    fn compare_and_set(&mut self, key: &Key, expected: &Value, value: &Value) -> KVSResponse {
        match self.data.get(key) {
            Some(current) if current == expected => self.put(key, value),
            Some(_) => KVSResponse::Refused(KVStoreError::ValueMismatch),
            None => KVSResponse::Refused(KVStoreError::KeyNotFound),
        }
    }
    // ANCHOR_END: compare_and_set
}

// ANCHOR: reply
/// Sends the response to a request.
fn reply(id: RequestId, op: &KVSOperation, response: KVSResponse, cx: &mut Cx<'_>) {
    let waits = if op.is_write() { cx.rule(Rule::WritesWait, true) } else { cx.rule(Rule::ReadsWait, true) };
    if waits {
        cx.disk().sync(LOG);
        cx.disk().sync_directory(); // The file may be new.
        cx.when_synced().reply(id, response);
    } else {
        cx.reply(id, response);
    }
}
// ANCHOR_END: reply

const LOG: &str = "log";

/// Encodes a request for the log: a checksum, a length, and that many bytes.
fn record(id: RequestId, op: &KVSOperation) -> Vec<u8> {
    let body = to_bytes(&(id, op));
    to_bytes(&(checksum(&body), &body[..]))
}

/// Takes the first record off these bytes. Returns None if it is missing, incomplete or garbled.
fn take_record(bytes: &mut &[u8]) -> Option<(RequestId, KVSOperation)> {
    let ((sum, body), rest) = postcard::take_from_bytes::<(u32, &[u8])>(bytes).ok()?;
    if sum != checksum(body) {
        return None;
    }
    *bytes = rest;
    postcard::from_bytes(body).ok()
}

// ANCHOR: replace_log
/// Replaces the log so that a crash leaves either the old one or the new one.
fn replace_log(content: &[u8], cx: &mut Cx<'_>) {
    let disk = cx.disk();
    disk.truncate("log.new");
    disk.append("log.new", content);
    disk.sync("log.new");
    disk.rename("log.new", LOG);
    disk.sync_directory();
}
// ANCHOR_END: replace_log

/// Computes the hash FNV-1a.
fn checksum(bytes: &[u8]) -> u32 {
    bytes.iter().fold(0x811c_9dc5, |sum, byte| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
}

#[expect(clippy::expect_used, reason = "requests and bytes can always be encoded")]
fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("plain data")
}
