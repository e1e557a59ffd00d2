//! Commands of the state machine, such as batches and other operations on several keys.

mod accepted;
mod linearizability;
mod machine;
mod options;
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

fn set(name: &str, text: &str) -> BatchOperation {
    BatchOperation::Put(key(name), value(text))
}

fn batch(commands: &[BatchOperation]) -> KVSOperation {
    KVSOperation::Batch(commands.into())
}

fn found(text: &str) -> KVSResponse {
    let values = if text.is_empty() { Vec::new() } else { vec![value(text)] };
    KVSResponse::GetResult {
        values,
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
