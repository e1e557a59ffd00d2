//! An async process that runs a test's own code at each request.

use std::marker::PhantomData;
use std::sync::atomic::{AtomicU32, Ordering};

use kvs_zoo::asynchronous::{AsyncContext, AsyncProcess};
use kvs_zoo::prelude::*;
use tokio::time::sleep;

use crate::S1;

pub(crate) type Cx<H> = AsyncContext<Probe<H>>;

/// What a [`Probe`] does before it replies to a request. A panic in it fails the run.
pub(crate) trait Handler: Sized + Send + Sync + 'static {
    fn on_request(cx: &Cx<Self>) -> impl Future<Output = ()> + Send;
}

pub(crate) struct Idle;

impl Handler for Idle {
    async fn on_request(_: &Cx<Self>) {}
}

/// Stores nothing. It counts the calls of other servers, and slowly echoes them.
pub(crate) struct Probe<H> {
    pub(crate) calls: AtomicU32,
    handler: PhantomData<H>,
}

/// An action that sends a call to S1.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Greet;

impl<H: Handler> AsyncProcess for Probe<H> {
    type Call = u32;
    type Reply = u32;
    type Action = Greet;
    type Options = ();

    async fn boot(cx: &AsyncContext<Self>) -> Self {
        // A sync returns even if nothing was written.
        cx.sync().await;
        Self {
            calls: AtomicU32::new(0),
            handler: PhantomData,
        }
    }

    async fn on_request(&self, Request { id, op, .. }: Request, cx: &AsyncContext<Self>) {
        H::on_request(cx).await;
        cx.reply(id, KeyValue::default().apply_command(&op));
    }

    async fn on_call(&self, _: NodeId, number: u32, _: &AsyncContext<Self>) -> u32 {
        self.calls.fetch_add(1, Ordering::Relaxed);
        // Meanwhile, the caller may restart, and call again.
        sleep(Duration::from_millis(700)).await;
        number
    }

    fn state(&self, _: &AsyncContext<Self>) -> impl std::fmt::Debug {
        ("calls", &self.calls)
    }

    fn actions(&self) -> Vec<Greet> {
        vec![Greet]
    }

    async fn on_action(&self, Greet: Greet, cx: &AsyncContext<Self>) {
        cx.send(S1, 0);
    }
}

impl<H> Drop for Probe<H> {
    /// Checks that a process is dropped inside its runtime: outside, this panics.
    fn drop(&mut self) {
        tokio::spawn(async {});
    }
}
