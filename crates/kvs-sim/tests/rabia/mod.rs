//! Rabia, a randomized consensus protocol without a leader.

mod cost;
mod ignored_messages;
mod recovery;

use kvs_process::model::{ClientId, KVSOperation, Key, Request, RequestId, Seen, Value, VectorClock};
use kvs_process::process::NodeId;
use kvs_process::replication::LogCommand;
use kvs_process::time::Time;

/// Returns a command that differs from others by its client.
fn command(client: u32) -> LogCommand {
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("v").expect("short"));
    let id = RequestId {
        client: ClientId {
            node: NodeId(client),
            session: 0,
        },
        sequence: 1,
    };
    LogCommand::Op(
        Request {
            id,
            op,
            called: Time::ZERO,
            context: VectorClock::default(),
            seen: Seen::default(),
            epoch: 1,
        }
        .into(),
    )
}
