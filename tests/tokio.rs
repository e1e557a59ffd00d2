//! Tests of async stores: `cargo test --features tokio --test tokio`.
#![allow(clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

use std::sync::atomic::{AtomicU32, Ordering};

use kvs_zoo::Hunt;
use kvs_zoo::asynchronous::{AsyncContext, AsyncProcess, Tokio};
use kvs_zoo::prelude::*;
use tokio::task::{spawn_blocking, yield_now};
use tokio::time::{Instant, sleep, timeout};

const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const UNLOCKS_EARLY: u8 = 2;

/// S1 has the data, and S2 forwards requests.
struct Primary<const BUG: u8> {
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
        if cx.me() == NodeId(0) {
            return cx.reply(id, self.on_call(cx.me(), op, cx).await);
        }
        if let Ok(response) = timeout(Duration::from_millis(300), cx.call(NodeId(0), op)).await {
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

fn store<P: AsyncProcess>() -> Servers<Tokio<P>> {
    Servers::minimal(2).surviving(Survives::TransientFaults)
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: Result<T, Error>, reason: &str) {
    let error = result.unwrap_err();
    assert!(
        error.failure().is_some_and(|failure| failure.reason().contains(reason)),
        "expected `{reason}`: {error}"
    );
}

#[test]
fn only_a_store_that_awaits_its_disk_survives_crashes() {
    let check = |hunt: Hunt| hunt.without(Fault::Duplicate).check(Guarantee::Linearizability);
    let summary = check(hunt(&store::<Primary<RIGHT>>()).runs(50)).unwrap();
    assert!(summary.answered * 3 > summary.requests, "too few replies: {summary}");
    assert_eq!(summary.served_without, Some(0), "{summary}");

    assert_fails(check(hunt(&store::<Primary<NO_SYNC>>())), "not linearizable");
}

#[test]
fn other_tasks_run_during_a_sync() {
    let slow_disk = store::<Primary<UNLOCKS_EARLY>>().option("sync-latency", "200ms");
    assert_fails(
        hunt(&slow_disk)
            .without_progress()
            .without(Fault::Duplicate)
            .check(Guarantee::Linearizability),
        "not linearizable",
    );
}

#[test]
fn a_copy_of_a_call_is_handled_again() {
    let mut cluster = Cluster::new(&store::<Primary<RIGHT>>(), Seed(1)).unwrap();
    cluster.messages().from(NodeId(1)).to(NodeId(0)).hold().unwrap();
    assert_eq!(cluster.client("Alice").at(NodeId(1)).put("x", "1"), Err(Error::Unknown));
    cluster.messages().from(NodeId(1)).repeat().unwrap();

    for _ in 0..2 {
        cluster.client("Bob").at(NodeId(0)).put("x", "2").unwrap();
        cluster.messages().from(NodeId(1)).deliver().unwrap();
        assert_eq!(cluster.client("Bob").at(NodeId(0)).get("x"), Ok(Some("1".into())));
    }
}

const KEEPS_TIME: u8 = 0;
const MATCHES_REPLIES: u8 = 1;
const PANICS: u8 = 2;
const BLOCKS: u8 = 3;
const SENDS: u8 = 4;
const ORDERS_TIMERS: u8 = 5;
const WAKES_LATE: u8 = 6;
const YIELDS: u8 = 7;
const TALKS_TO_ITSELF: u8 = 8;

/// Checks one property of its runtime at each request.
struct Probe<const TEST: u8> {
    calls: AtomicU32,
}

#[derive(Clone, Debug, PartialEq)]
struct Greet;

impl<const TEST: u8> AsyncProcess for Probe<TEST> {
    type Call = u32;
    type Reply = u32;
    type Action = Greet;
    type Options = ();

    async fn boot(cx: &AsyncContext<Self>) -> Self {
        // A sync returns even if nothing was written.
        cx.sync().await;
        Self {
            calls: AtomicU32::new(0),
        }
    }

    async fn on_request(&self, Request { id, op, .. }: Request, cx: &AsyncContext<Self>) {
        match TEST {
            KEEPS_TIME => check_clock(cx).await,
            ORDERS_TIMERS => check_order_of_timers().await,
            WAKES_LATE => {
                let start = Instant::now();
                sleep(Duration::from_secs(5)).await;
                assert!(start.elapsed() < Duration::from_secs(10), "overslept");
            }
            YIELDS => loop {
                yield_now().await;
            },
            TALKS_TO_ITSELF => {
                sleep(Duration::from_millis(3)).await;
                let (sender, mut receiver) = tokio::sync::mpsc::channel(1);
                tokio::spawn(async move { while sender.send(()).await.is_ok() {} });
                while receiver.recv().await.is_some() {}
            }
            MATCHES_REPLIES => {
                let number = cx.random_below(1_000_000);
                assert_eq!(cx.call(NodeId(0), number).await, number);
            }
            PANICS => {
                let task = tokio::spawn(async { panic!("the cause") });
                assert!(task.await.is_ok(), "a consequence");
            }
            BLOCKS => drop(spawn_blocking(|| ())),
            _ => {}
        }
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
        cx.send(NodeId(0), 0);
    }
}

impl<const TEST: u8> Drop for Probe<TEST> {
    /// Panics outside a runtime.
    fn drop(&mut self) {
        tokio::spawn(async {});
    }
}

async fn check_clock<P: AsyncProcess>(cx: &AsyncContext<P>) {
    let start = Instant::now();
    let wall = cx.wall_clock();
    for _ in 0..200 {
        tokio::spawn(yield_now()).await.unwrap();
    }
    assert_eq!(cx.wall_clock(), wall, "a step lasts until all tasks wait");

    sleep(Duration::from_millis(25)).await;
    assert_eq!(start.elapsed(), Duration::from_millis(25));
    assert!((Span::from_ms(24)..=Span::from_ms(36)).contains(&cx.wall_clock().since(wall)));
}

async fn check_order_of_timers() {
    let ms = Duration::from_millis;
    for short in 1..8 {
        assert!(timeout(ms(short), sleep(ms(short + 1))).await.is_err());
        // The task sets its second timer only when the first has fired.
        let task = tokio::spawn(async move {
            sleep(ms(1)).await;
            yield_now().await;
            sleep(ms(short)).await;
        });
        assert!(timeout(ms(short + 2), task).await.is_ok());
    }
}

#[test]
fn tokio_has_the_clock_of_its_server() {
    let summary = hunt(&store::<Probe<KEEPS_TIME>>())
        .without_faults()
        .runs(3)
        .check_assertions()
        .unwrap();
    assert!(summary.answered * 2 > summary.requests, "{summary}");
}

#[test]
fn timers_within_one_tick_fire_in_order() {
    let summary = hunt(&store::<Probe<ORDERS_TIMERS>>())
        .without_faults()
        .runs(2)
        .check_assertions()
        .unwrap();
    assert!(summary.answered * 2 > summary.requests, "{summary}");
}

#[test]
fn no_timer_fires_during_a_pause() {
    let mut cluster = Cluster::new(&store::<Probe<WAKES_LATE>>(), Seed(1)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("x", "1").unwrap_err();

    cluster.pause(NodeId(0)).unwrap();
    cluster.run_for(Duration::from_secs(10)).unwrap();

    assert_fails(
        cluster
            .resume(NodeId(0))
            .and_then(|()| cluster.run_for(Duration::from_secs(1))),
        "overslept",
    );
}

#[test]
fn tasks_that_never_wait_fail_the_run() {
    let mut cluster = Cluster::new(&store::<Probe<YIELDS>>(), Seed(1)).unwrap();
    assert_fails(cluster.client("Alice").get("x"), "stops the simulated clock");

    let mut cluster = Cluster::new(&store::<Probe<TALKS_TO_ITSELF>>(), Seed(1)).unwrap();
    assert_fails(cluster.client("Alice").get("x"), "stops the simulated clock");
}

#[test]
fn a_call_gets_its_own_reply_despite_copies_and_crashes() {
    let summary = hunt(&store::<Probe<MATCHES_REPLIES>>())
        .runs(20)
        .check_assertions()
        .unwrap();
    assert!(summary.answered > 0, "{summary}");
}

#[test]
fn the_first_panic_of_a_task_fails_the_run() {
    assert_fails(hunt(&store::<Probe<PANICS>>()).check_assertions(), "the cause");
}

#[test]
fn a_thread_fails_the_run() {
    assert_fails(hunt(&store::<Probe<BLOCKS>>()).check_assertions(), "`spawn_blocking`");
}

#[test]
fn a_hunt_inside_a_runtime_says_what_to_do() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_fails(
        runtime.block_on(async { hunt(&store::<Probe<SENDS>>()).check_assertions() }),
        "use `#[test]`",
    );
}

#[test]
fn an_invariant_sees_what_an_action_has_sent() {
    fn is_never_called(servers: &[&Tokio<Probe<SENDS>>]) -> Result<(), String> {
        let mut booted = servers.iter().filter_map(|server| server.get());
        if booted.any(|server| server.calls.load(Ordering::Relaxed) > 0) {
            Err("called".into())
        } else {
            Ok(())
        }
    }
    let store = Servers::minimal(3).invariant("never called", is_never_called);

    let report = hunt(&store).check_invariants().unwrap_err().to_string();

    assert!(
        report.starts_with("the invariant \"never called\" is broken: called"),
        "{report}"
    );
    assert!(report.contains(r#"("calls", 1)"#), "{report}");
}
