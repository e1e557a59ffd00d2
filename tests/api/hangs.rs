//! A user's code that never returns ends the process, with a message that says where it is stuck.

use std::hint::black_box;
use std::process::{self, Command};
use std::sync::LazyLock;
use std::{env, fmt, io, thread};

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerStatus;

const IS_CHILD: &str = "KVS_TEST_HANGS";

/// In a child process: what goes wrong and where, as in `blocks in boot`.
static BUG: LazyLock<String> = LazyLock::new(|| env::var(IS_CHILD).unwrap_or_default());

/// Goes wrong if the bug is in this place.
fn reach(place: &str) {
    let Some(bug) = BUG.strip_suffix(place).and_then(|rest| rest.strip_suffix(" in ")) else {
        return;
    };
    let _as_in_eprintln = io::stderr().lock();
    let mut memory = Vec::new();
    match bug {
        "dawdles" => return thread::sleep(Duration::from_secs(1)),
        "allocates" => memory.extend((0..3000).map(|_| {
            thread::sleep(Duration::from_millis(1));
            black_box(vec![1_u8; 1 << 20])
        })),
        _ => {}
    }
    // Not for ever, so that the test fails if nothing ends the process.
    thread::sleep(Duration::from_secs(30));
    process::exit(0);
}

#[derive(Clone)]
struct Ping;

impl fmt::Debug for Ping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        reach("Debug");
        f.write_str("Ping")
    }
}

#[derive(Clone, Debug, PartialEq)]
struct Alarm;

#[derive(Clone, Debug)]
struct Stuck;

impl Drop for Stuck {
    fn drop(&mut self) {
        reach("Drop");
    }
}

impl Process for Stuck {
    type Message = Ping;
    type Timer = Alarm;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(1) {
            reach("boot");
            cx.set_timer(Alarm, Span::from_ms(10));
        }
        Self
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if cx.me() == NodeId(1) && request.op.is_write() {
            reach("on_request");
        }
    }

    fn on_timer(&mut self, Alarm: Alarm, cx: &mut Context<'_, Self>) {
        reach("on_timer");
        cx.send(NodeId(0), Ping);
    }

    fn on_message(&mut self, _: NodeId, ping: Ping, _: &mut Context<'_, Self>) {
        reach("on_message");
        black_box(format!("{ping:?}"));
    }

    fn status(&self) -> ServerStatus<'_> {
        reach("status");
        ServerStatus::default()
    }
}

fn stuck() -> Servers<Stuck> {
    Servers::minimal(3).routing(RoundRobin).invariant("test", |_| {
        reach("invariant");
        Ok(())
    })
}

/// Runs the calling test again in a child process for each bug, where it calls `code`. With a limit of this many
/// seconds, the child must fail and print each of the texts once. Without texts, it must succeed.
fn assert_ends(seconds: &str, code: fn(), bugs: &[(&str, &[&str])]) {
    if !BUG.is_empty() {
        code();
        process::exit(0);
    }

    let test = thread::current();
    let check = |bug: &str, texts: &[&str]| {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args([test.name().unwrap(), "--exact", "--include-ignored"]);
        let child = command
            .env(IS_CHILD, bug)
            .env("KVS_HANG_SECONDS", seconds)
            .output()
            .unwrap();

        let errors = String::from_utf8_lossy(&child.stderr);
        println!("{bug}: {errors}");
        assert_eq!(child.status.success(), texts.is_empty(), "{bug}");
        for text in texts {
            assert_eq!(errors.matches(text).count(), 1, "{bug}: `{text}`");
        }
    };
    thread::scope(|scope| {
        for (bug, texts) in bugs {
            scope.spawn(|| check(bug, texts));
        }
    });
}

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
fn code_that_hangs_ends_the_process_with_one_message() {
    let bugs: &[(_, &[_])] = &[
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
    assert_ends("1", hunt_on_two_threads, bugs);
}

#[test]
#[cfg(target_os = "linux")]
fn loop_that_allocates_ends_before_its_time_is_up() {
    assert_ends(
        "600",
        hunt_on_two_threads,
        &[("allocates in boot", &["S2 boots has allocated 2 GiB"])],
    );
}

#[test]
fn clusters_and_direct_calls_are_watched() {
    let code = || {
        kvs_zoo::watch("the exam", || reach("test"));
        Cluster::new(&stuck(), Seed(5))
            .unwrap()
            .run_for(Duration::from_secs(1))
            .unwrap();
    };
    let bugs: &[(_, &[_])] = &[
        ("blocks in test", &["Your code has not returned for 1s, in the exam"]),
        ("blocks in on_timer", &["S2 handles a timer", "the cluster with seed 5"]),
    ];
    assert_ends("1", code, bugs);
}

#[test]
fn limit_of_zero_lets_a_step_take_its_time() {
    assert_ends(
        "0",
        || drop(Cluster::new(&stuck(), Seed(1))),
        &[("dawdles in boot", &[])],
    );
}

#[test]
fn waiting_for_a_worker_or_outside_of_the_simulator_is_no_hang() {
    let code = || {
        let work = || {
            for _ in 0..40 {
                Cluster::new(&stuck(), Seed(1)).unwrap();
                thread::sleep(Duration::from_millis(25));
            }
        };
        kvs_zoo::watch("the driver", || thread::spawn(work).join().unwrap());
        reach("test");
    };
    assert_ends("0.6", code, &[("dawdles in test", &[])]);
}
