//! Commands of the state machine, such as batches and other operations on several keys.

mod accepted;
mod foreign_disk;
mod history;
mod linearizability;
mod machine;
mod machine_snapshots;
mod options;
mod random_steps;
mod split_by_key;
mod syntax;

use kvs_process::model::{
    BatchOperation, ClientId, KVSOperation, KVSResponse, Key, Request, RequestId, Seen, Value, VectorClock,
};
use kvs_process::process::NodeId;
use kvs_process::time::Time;

fn key(name: &str) -> Key {
    Key::new(name).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}

fn put(name: &str, text: &str) -> KVSOperation {
    KVSOperation::Put(key(name), value(text))
}

/// A put inside a batch.
fn set(name: &str, text: &str) -> BatchOperation {
    BatchOperation::Put(key(name), value(text))
}

fn batch(commands: &[BatchOperation]) -> KVSOperation {
    KVSOperation::Batch(commands.into())
}

fn get(name: &str) -> KVSOperation {
    KVSOperation::Get(key(name))
}

fn found(text: &str) -> KVSResponse {
    KVSResponse::GetResult {
        values: vec![value(text)],
        context: VectorClock::default(),
    }
}

fn not_found() -> KVSResponse {
    KVSResponse::GetResult {
        values: Vec::new(),
        context: VectorClock::default(),
    }
}

fn request(client: u32, sequence: u32, op: KVSOperation) -> Request {
    Request {
        called: Time::ZERO,
        id: RequestId {
            client: ClientId {
                node: NodeId(client),
                session: 0,
            },
            sequence,
        },
        op,
        context: VectorClock::default(),
        seen: Seen::default(),
        epoch: 1,
    }
}
