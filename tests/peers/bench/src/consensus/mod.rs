//! Compares our Raft with raft-rs: the processor time of three servers, if the network and the disks take none.
//!
//! Each client writes a key and reads it back, and sends its next request as soon as it has a reply. Reads go through
//! the log. With many clients, both sides batch requests.

mod ours;
mod theirs;

use std::sync::Arc;

use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Request, RequestId, Response, Value};
use kvs_process::process::NodeId;

use crate::table::{Figures, Row};
use crate::timing::{compare, processor_time};

const SERVERS: u32 = 3;
/// The log is compacted after this many entries.
const SNAPSHOT_EVERY: u64 = 1_000;
const OPERATIONS: usize = 64_000;

pub fn rows() -> Vec<Row> {
    vec![
        Row::new("commit an operation, 1 client", "raft", commit(1)),
        Row::new("commit an operation, 64 clients", "raft", commit(64)),
    ]
}

fn commit(clients: u32) -> Figures {
    compare(
        OPERATIONS,
        || processor_time(|| run(ours::Cluster::new(clients), clients)),
        || processor_time(|| run(theirs::Cluster::new(clients), clients)),
    )
}

/// Servers that have elected a leader.
trait Store {
    /// Sends a request to the leader.
    fn submit(&mut self, request: Request);

    /// Runs the servers until a client gets a response.
    fn next_response(&mut self) -> Arc<Response>;
}

fn run(mut store: impl Store, clients: u32) {
    for node in (SERVERS..SERVERS + clients).map(NodeId) {
        store.submit(request(RequestId {
            client: ClientId { node, session: 0 },
            sequence: 1,
        }));
    }
    for _ in 0..OPERATIONS {
        let Response { id, result, .. } = &*store.next_response();
        match result {
            KVSResponse::PutOk if !is_read(*id) => {}
            KVSResponse::GetResult { values, .. } if *values == [value(id.sequence - 1)] => {}
            _ => panic!("wrong response to {id:?}: {result}"),
        }
        store.submit(request(RequestId {
            sequence: id.sequence + 1,
            ..*id
        }));
    }
}

fn is_read(id: RequestId) -> bool {
    id.sequence.is_multiple_of(2)
}

fn request(id: RequestId) -> Request {
    let key = Key::new(&format!("key-{}", id.client.node.0)).expect("it is short");
    let op = if is_read(id) {
        KVSOperation::Get(key)
    } else {
        KVSOperation::Put(key, value(id.sequence))
    };
    Request::new(id, op)
}

fn value(sequence: u32) -> Value {
    Value::new(&format!("value number {sequence}")).expect("it is short")
}
