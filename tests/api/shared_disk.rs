//! Syncing through a `SharedDisk`, the handle to its disk that a process can keep between steps.

use kvs_zoo::disk::{SharedDisk, SyncContext};
use kvs_zoo::prelude::*;

const WITH_SYNC: bool = true;
const WITHOUT_SYNC: bool = false;

/// Writes when a request arrives, and replies in a later step. A get returns "1" if the file exists.
#[derive(Debug)]
struct LateReplier<const SYNCS: bool> {
    disk: SharedDisk,
}

impl<const SYNCS: bool> Process for LateReplier<SYNCS> {
    type Message = ();
    type Timer = RequestId;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self { disk: cx.shared_disk() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if op.is_write() {
            self.disk.with(|disk| disk.append("file", b"1"));
            cx.set_timer(id, Duration::from_millis(1));
        } else {
            let value = self.disk.with(|disk| disk.read("file").map(|_| Value::abridged("1")));
            cx.reply(id, KVSResponse::found(value));
        }
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, id: RequestId, cx: &mut Context<'_, Self>) {
        if SYNCS {
            self.disk.with(|disk| disk.sync("file"));
        }
        cx.when_synced().reply(id, KVSResponse::PutOk);
    }
}

/// Puts a value, restarts the server, and reads the value back.
fn value_after_a_restart<const SYNCS: bool>() -> Option<String> {
    let store = Servers::<LateReplier<SYNCS>>::minimal(1);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.client("Alice").put("x", "1").unwrap();
    cluster.crash(NodeId(0)).unwrap();
    cluster.restart(NodeId(0)).unwrap();
    cluster.client("Alice").get("x").unwrap()
}

#[test]
fn sync_covers_the_write_of_an_earlier_step() {
    assert_eq!(value_after_a_restart::<WITH_SYNC>().as_deref(), Some("1"));
}

#[test]
fn crash_loses_a_write_that_was_not_synced() {
    assert_eq!(value_after_a_restart::<WITHOUT_SYNC>(), None);
}
