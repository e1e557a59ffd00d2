//! Tokio's timers follow the simulated clock of their server, which wakes them at a tick every 10 ms.
//!
//! Each test has a handler that runs inside the server at each request. A failed assertion there fails the run.

use kvs_zoo::prelude::*;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep, timeout};

use crate::probe::{Cx, Handler, Probe};
use crate::{S1, assert_fails, store};

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

#[test]
fn time_passes_only_while_all_tasks_wait() {
    struct ReadsClocks;
    impl Handler for ReadsClocks {
        async fn on_request(cx: &Cx<Self>) {
            let start = Instant::now();
            let wall_start = cx.wall_clock();

            for _ in 0..200 {
                tokio::spawn(yield_now()).await.unwrap();
            }
            assert_eq!(cx.wall_clock(), wall_start, "busy tasks take no time");

            sleep(ms(25)).await;
            assert_eq!(start.elapsed(), ms(25));
            let slept = cx.wall_clock().since(wall_start);
            let up_to_a_tick_late = Span::from_ms(24)..=Span::from_ms(36);
            assert!(up_to_a_tick_late.contains(&slept), "{slept}");
        }
    }

    let search = hunt(&store::<Probe<ReadsClocks>>()).without_faults().runs(3);
    let summary = search.check_assertions().unwrap();

    assert!(summary.answered * 2 > summary.requests, "too few replies: {summary}");
}

#[test]
fn timers_within_one_tick_fire_in_order() {
    struct RacesTimers;
    impl Handler for RacesTimers {
        async fn on_request(_: &Cx<Self>) {
            for delay in 1..8 {
                let too_slow = timeout(ms(delay), sleep(ms(delay + 1))).await;
                assert!(too_slow.is_err(), "a longer sleep beats a timeout of {delay} ms");

                // The task sets its second timer only when the first has fired.
                let task = tokio::spawn(async move {
                    sleep(ms(1)).await;
                    yield_now().await;
                    sleep(ms(delay)).await;
                });
                let in_time = timeout(ms(delay + 2), task).await;
                assert!(in_time.is_ok(), "a longer timeout beats sleeps of 1 + {delay} ms");
            }
        }
    }

    let search = hunt(&store::<Probe<RacesTimers>>()).without_faults().runs(2);
    let summary = search.check_assertions().unwrap();

    assert!(summary.answered * 2 > summary.requests, "too few replies: {summary}");
}

#[test]
fn no_timer_fires_during_a_pause() {
    struct Sleeps;
    impl Handler for Sleeps {
        async fn on_request(_: &Cx<Self>) {
            let start = Instant::now();
            sleep(Duration::from_secs(5)).await;
            assert!(start.elapsed() < Duration::from_secs(10), "overslept");
        }
    }

    let mut cluster = Cluster::new(&store::<Probe<Sleeps>>(), Seed(1)).unwrap();
    // Alice gives up while the handler still sleeps.
    assert_eq!(cluster.client("Alice").at(S1).put("x", "1"), Err(Error::Unknown));

    cluster.pause(S1).unwrap();
    cluster.run_for(Duration::from_secs(10)).unwrap();
    let resumed = cluster
        .resume(S1)
        .and_then(|()| cluster.run_for(Duration::from_secs(1)));

    assert_fails(resumed, "overslept");
}
