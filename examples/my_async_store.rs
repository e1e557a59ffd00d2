//! An async store: S1 has the data, and the other servers forward requests to it.
//! `cargo run --features tokio --example my_async_store`
#![allow(clippy::expect_used, reason = "a panic fails the test")]

use kvs_zoo::asynchronous::{AsyncContext, AsyncProcess, Tokio};
use kvs_zoo::prelude::*;
use tokio::sync::Mutex;
use tokio::time::timeout;

const PRIMARY: NodeId = NodeId(0);

rules! {
    enum Rule {
        /// On: a write is on disk before the reply. Off: a crash can undo a confirmed write.
        SyncFirst = ("sync-first", "Sync before replying", "did not wait for its disk"),
    }
}

struct Server {
    data: Mutex<KeyValue>,
}

impl Server {
    async fn execute(&self, op: &KVSOperation, cx: &AsyncContext<Self>) -> KVSResponse {
        // The lock is held during the sync, so that no read sees a write that a crash can still undo.
        let mut data = self.data.lock().await;
        let response = data.apply_command(op);
        if op.is_write() {
            cx.disk().save(&*data).expect("the disk is not damaged");
            if cx.rule(Rule::SyncFirst, true) {
                cx.sync().await;
            }
        }
        response
    }
}

impl AsyncProcess for Server {
    type Call = KVSOperation; // Any type with `Clone` and `Debug`.
    type Reply = KVSResponse; // Likewise.
    type Action = ();
    type Options = RuleSet<Rule>; // Without rules: `()`.

    async fn boot(cx: &AsyncContext<Self>) -> Self {
        Self {
            data: Mutex::new(load(cx)),
        }
    }

    async fn on_request(&self, Request { id, op, .. }: Request, cx: &AsyncContext<Self>) {
        if cx.me() == PRIMARY {
            cx.reply(id, self.execute(&op, cx).await);
        } else if let Ok(response) = timeout(Duration::from_millis(500), cx.call(PRIMARY, op)).await {
            cx.reply(id, response);
        }
        // After a timeout, the primary may still execute the request. So there is no reply, not even a refusal.
    }

    async fn on_call(&self, _from: NodeId, op: KVSOperation, cx: &AsyncContext<Self>) -> KVSResponse {
        self.execute(&op, cx).await
    }

    /// Returns the state that reports show. This method is optional.
    fn state(&self, cx: &AsyncContext<Self>) -> impl std::fmt::Debug {
        load(cx)
    }
}

fn load(cx: &AsyncContext<Server>) -> KeyValue {
    cx.disk().load().expect("the disk is not damaged").unwrap_or_default()
}

fn main() -> Result<(), Error> {
    let store = Servers::<Tokio<Server>>::minimal(2).surviving(Survives::TransientFaults);

    // Leave out duplicates, which the primary would execute twice. Over TCP and without retries, there are none.
    let summary = hunt(&store)
        .runs(20)
        .without(Fault::Duplicate)
        .check(Guarantee::Linearizability)?;
    println!("{summary}\n");

    let hasty = store.option("sync-first", "off");
    let error = hunt(&hasty)
        .without(Fault::Duplicate)
        .check(Guarantee::Linearizability)
        .expect_err("a write is lost");
    println!("{error}");
    Ok(())
}
