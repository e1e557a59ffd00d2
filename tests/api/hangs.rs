//! A watchdog ends the process if a user's code never returns, and says where the code is stuck.
//!
//! Each test therefore runs its code in a child process, with a bug such as `blocks in boot`. The bug strikes
//! where the code calls `reach("boot")`. In the store `stuck`, the server S2 sets a timer when it boots, and then pings
//! the server S1.

mod child;

use std::thread;

use kvs_zoo::prelude::*;

use self::child::{reach, spawn_child, stuck, wait_for};

#[track_caller]
fn assert_contains_once(stderr: &str, text: &str) {
    assert_eq!(stderr.matches(text).count(), 1, "expected `{text}` once in:\n{stderr}");
}

/// Both threads get stuck, but only one message may appear.
fn hunt_on_two_threads() {
    let search = || {
        hunt(&stuck())
            .seed(Seed(17))
            .runs(1)
            .without_faults()
            .check_assertions()
            .unwrap()
    };
    thread::scope(|scope| {
        scope.spawn(search);
        search();
    });
}

#[test]
fn hang_in_a_search_prints_one_message_that_names_the_place() {
    let expected_by_bug: [(&str, &[&str]); 8] = [
        (
            "blocks in boot",
            &["The step in which S2 boots has not returned for 1s in the run with seed 17"],
        ),
        ("blocks in on_request", &["S2 handles a request", "seed 17", "`put"]),
        ("blocks in on_timer", &["S2 handles a timer", "seed 17", "`Alarm`"]),
        (
            "blocks in on_message",
            &["S1 handles a message from S2", "seed 17", "`Ping`"],
        ),
        (
            "blocks in invariant",
            &["an invariant or a `status` has not returned", "seed 17"],
        ),
        ("blocks in status", &["has not returned", "seed 17"]),
        ("blocks in Drop", &["outside of any step has not returned", "seed 17"]),
        ("blocks in Debug", &["has not returned", "seed 17"]),
    ];

    // All children start first, so that they wait for their limit at the same time.
    let children = expected_by_bug.map(|(bug, _)| spawn_child(bug, Duration::from_secs(1), hunt_on_two_threads));

    for (child, (bug, texts)) in children.into_iter().zip(expected_by_bug) {
        let stderr = wait_for(child).expect_err(bug);
        for text in texts {
            assert_eq!(stderr.matches(text).count(), 1, "{bug}: `{text}` in:\n{stderr}");
        }
    }
}

#[test]
fn hang_in_a_cluster_names_the_step_with_the_seed() {
    let child = spawn_child("blocks in on_timer", Duration::from_secs(1), || {
        let mut cluster = Cluster::new(&stuck(), Seed(5)).unwrap();
        cluster.run_for(Duration::from_secs(1)).unwrap();
    });

    let stderr = wait_for(child).unwrap_err();

    assert_contains_once(&stderr, "S2 handles a timer");
    assert_contains_once(&stderr, "the cluster with seed 5");
}

#[test]
fn hang_in_a_watched_call_names_the_call() {
    let child = spawn_child("blocks in test", Duration::from_secs(1), || {
        kvs_zoo::watch("the exam", || reach("test"));
    });

    let stderr = wait_for(child).unwrap_err();

    assert_contains_once(&stderr, "Your code has not returned for 1s, in the exam");
}

#[cfg(target_os = "linux")]
#[test]
fn loop_that_allocates_is_ended_before_the_time_limit() {
    let child = spawn_child("allocates in boot", Duration::from_secs(600), hunt_on_two_threads);

    let stderr = wait_for(child).unwrap_err();

    assert_contains_once(&stderr, "S2 boots has allocated 2 GiB");
}

#[test]
fn time_limit_of_zero_allows_a_slow_step() {
    let child = spawn_child("sleeps for 1s in boot", Duration::ZERO, || {
        Cluster::new(&stuck(), Seed(1)).unwrap();
    });

    assert_eq!(wait_for(child), Ok(()));
}

fn boot_clusters_for_a_second() {
    for _ in 0..40 {
        Cluster::new(&stuck(), Seed(1)).unwrap();
        thread::sleep(Duration::from_millis(25));
    }
}

#[test]
fn waiting_for_a_thread_that_makes_progress_is_not_a_hang() {
    let child = spawn_child("no bug", Duration::from_millis(600), || {
        kvs_zoo::watch("the driver", || {
            thread::spawn(boot_clusters_for_a_second).join().unwrap();
        });
    });

    assert_eq!(wait_for(child), Ok(()));
}

#[test]
fn sleeping_after_a_watched_call_has_returned_is_not_a_hang() {
    let child = spawn_child("sleeps for 1s in test", Duration::from_millis(600), || {
        kvs_zoo::watch("the driver", || drop(Cluster::new(&stuck(), Seed(1))));
        reach("test");
    });

    assert_eq!(wait_for(child), Ok(()));
}
