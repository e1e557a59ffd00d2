//! One server whose disk takes only ten writes a second.

use kvs_zoo::prelude::*;

use crate::support::{Verdict, code, hunt_in_code, submit};

/// The server's way to its disk and its clients.
pub type Cx<'a> = Context<'a, Server>;
/// Handles a get or a put.
pub type OnRequest = fn(&mut Server, RequestId, &KVSOperation, &mut Cx<'_>);
/// Runs every 100 ms.
pub type OnTick = fn(&mut Server, &mut Cx<'_>);

const TICK: Span = Span::from_ms(100);

/// The server.
#[derive(Clone, Debug)]
pub struct Server {
    /// The keys and values. After a crash, they are those that `cx.save` has brought to the disk.
    pub data: KeyValue,
    /// Replies that have not been sent yet.
    pub replies: Vec<(RequestId, KVSResponse)>,
    /// The data of the last save, and the earliest time for the next one.
    saved: (Option<KeyValue>, Instant),
}

impl Process for Server {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer((), TICK);
        let saved: Option<KeyValue> = cx.load();
        Self { data: saved.clone().unwrap_or_default(), replies: Vec::new(), saved: (saved, cx.now()) }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let (on_request, _) = code::<(OnRequest, OnTick)>();
        on_request(self, id, &op, cx);
        self.check_saves(cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        let (_, on_tick) = code::<(OnRequest, OnTick)>();
        cx.set_timer((), TICK);
        on_tick(self, cx);
        self.check_saves(cx);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }
}

impl Server {
    fn check_saves(&mut self, cx: &mut Cx<'_>) {
        let (on_disk, (saved, earliest)) = (cx.load(), &self.saved);
        if on_disk != *saved {
            assert!(cx.now() >= *earliest, "the server saves twice within {TICK}");
            // A clock that drifts rounds its timers.
            self.saved = (on_disk, cx.now() + Span::from_ms(99));
        }
    }
}

/// Judges the exercise `group_commit`.
pub fn judge(on_request: OnRequest, on_tick: OnTick) -> Verdict {
    submit((on_request, on_tick));
    let store = KVSServer::<KeyValue, _, _>::new(Servers::<Server>::new().surviving(Survives::TransientFaults), Sticky)
        .replicas(1);
    hunt_in_code(&store).without_varied_options().runs(300).check(Guarantee::Linearizability)?;
    let slow = store.option("sync-latency", "5s");
    check_request_during_save(&slow, |bob| matches!(bob.get("x"), Ok(Some(_))))?;
    // A hunt never writes a value twice.
    check_request_during_save(&slow, |bob| bob.put("x", "1").is_ok())
}

/// Plays a race that takes hundreds of random runs: Bob's request arrives while Alice's put is being saved, and a crash
/// undoes that save. The disk is so slow that the clients of a correct server time out.
fn check_request_during_save(
    store: &KVSServer<KeyValue, Servers<Server>, Sticky>,
    is_told_of_value: fn(&mut Client<'_, KeyValue>) -> bool,
) -> Verdict {
    let mut cluster = Cluster::new(store, Seed(1))?;
    let _timeout = cluster.client("Alice").put("x", "1");
    let was_told = is_told_of_value(&mut cluster.client("Bob"));
    cluster.crash("S1")?;
    cluster.restart("S1")?;
    let _timeout = cluster.client("Bob").get("x");
    if was_told {
        cluster.check(Guarantee::Linearizability)?;
        return Err("a reply relies on a value that is not on the disk yet, so a crash can take it back".into());
    }
    Ok(())
}
