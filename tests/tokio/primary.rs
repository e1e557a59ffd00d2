//! An async store for the other tests, with a choice of bugs.

use kvs_zoo::asynchronous::{AsyncContext, AsyncProcess};
use kvs_zoo::prelude::*;
use tokio::time::timeout;

use crate::S1;

pub(crate) const RIGHT: u8 = 0;
/// Replies to a write without waiting for the disk.
pub(crate) const NO_SYNC: u8 = 1;
/// Unlocks its data before it waits for the disk.
pub(crate) const UNLOCKS_EARLY: u8 = 2;

/// S1 has the data, and S2 forwards requests.
pub(crate) struct Primary<const BUG: u8> {
    data: tokio::sync::Mutex<KeyValue>,
}

impl<const BUG: u8> AsyncProcess for Primary<BUG> {
    type Call = KVSOperation;
    type Reply = KVSResponse;
    type Action = ();
    type Options = ();
    const TICK: Duration = Duration::from_millis(100);

    async fn boot(cx: &AsyncContext<Self>) -> Self {
        Self {
            data: cx.disk().load::<KeyValue>().unwrap().unwrap_or_default().into(),
        }
    }

    async fn on_request(&self, Request { id, op, .. }: Request, cx: &AsyncContext<Self>) {
        if cx.me() == S1 {
            return cx.reply(id, self.on_call(cx.me(), op, cx).await);
        }
        if let Ok(response) = timeout(Duration::from_millis(300), cx.call(S1, op)).await {
            cx.reply(id, response);
        }
    }

    async fn on_call(&self, _: NodeId, op: KVSOperation, cx: &AsyncContext<Self>) -> KVSResponse {
        let mut data = self.data.lock().await;
        let response = data.apply_command(&op);
        if op.is_write() {
            cx.disk().save(&*data).unwrap();
            if BUG == UNLOCKS_EARLY {
                drop(data);
            }
            if BUG != NO_SYNC {
                cx.sync().await;
            }
        }
        response
    }
}
