//! Async code that the simulator can't go on with fails the run, with a reason that names the cause.
//!
//! A `Probe` is a server that runs the test's handler at each request.

use kvs_zoo::prelude::*;
use tokio::task::{spawn_blocking, yield_now};
use tokio::time::sleep;

use crate::probe::{Cx, Handler, Idle, Probe};
use crate::{assert_fails, store};

#[test]
fn task_that_yields_forever_fails_the_run() {
    struct Yields;
    impl Handler for Yields {
        async fn on_request(_: &Cx<Self>) {
            loop {
                yield_now().await;
            }
        }
    }

    let mut cluster = Cluster::new(&store::<Probe<Yields>>(), Seed(1)).unwrap();

    assert_fails(cluster.client("Alice").get("x"), "stops the simulated clock");
}

#[test]
fn tasks_that_wake_each_other_forever_fail_the_run() {
    struct TalksToItself;
    impl Handler for TalksToItself {
        async fn on_request(_: &Cx<Self>) {
            sleep(Duration::from_millis(3)).await;
            let (sender, mut receiver) = tokio::sync::mpsc::channel(1);
            tokio::spawn(async move { while sender.send(()).await.is_ok() {} });
            while receiver.recv().await.is_some() {}
        }
    }

    let mut cluster = Cluster::new(&store::<Probe<TalksToItself>>(), Seed(1)).unwrap();

    assert_fails(cluster.client("Alice").get("x"), "stops the simulated clock");
}

#[test]
fn first_of_two_panics_is_the_reason_of_the_failure() {
    struct PanicsTwice;
    impl Handler for PanicsTwice {
        async fn on_request(_: &Cx<Self>) {
            let task = tokio::spawn(async { panic!("the cause") });
            assert!(task.await.is_ok(), "a consequence");
        }
    }

    assert_fails(hunt(&store::<Probe<PanicsTwice>>()).check_assertions(), "the cause");
}

#[test]
fn blocking_thread_fails_the_run() {
    struct Blocks;
    impl Handler for Blocks {
        async fn on_request(_: &Cx<Self>) {
            drop(spawn_blocking(|| ()));
        }
    }

    assert_fails(hunt(&store::<Probe<Blocks>>()).check_assertions(), "`spawn_blocking`");
}

#[test]
fn search_inside_another_runtime_asks_for_a_plain_test() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();

    let result = runtime.block_on(async { hunt(&store::<Probe<Idle>>()).check_assertions() });

    assert_fails(result, "use `#[test]`");
}
