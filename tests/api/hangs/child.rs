//! A child process with a store that gets stuck in a chosen place.

use std::hint::black_box;
use std::process::{self, Child, Command, Stdio};
use std::sync::LazyLock;
use std::{env, fmt, io, thread};

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerStatus;

const BUG_VARIABLE: &str = "KVS_TEST_HANGS";

/// In a child process: what goes wrong and where, as in `blocks in boot`.
static BUG: LazyLock<String> = LazyLock::new(|| env::var(BUG_VARIABLE).unwrap_or_default());

/// Misbehaves if the bug of this process is in `place`.
pub(super) fn reach(place: &str) {
    let Some(behavior) = BUG.strip_suffix(place).and_then(|rest| rest.strip_suffix(" in ")) else {
        return;
    };
    // The message must get out even if the code is stuck inside `eprintln!`.
    let _stderr = io::stderr().lock();
    match behavior {
        "sleeps for 1s" => thread::sleep(Duration::from_secs(1)),
        "blocks" => block(),
        "allocates" => {
            let _memory: Vec<_> = (0..3000).map(|_| slowly_allocate_one_mib()).collect();
            block();
        }
        _ => panic!("unknown behavior: {behavior}"),
    }
}

/// Exits with success in the end, so that a test fails instead of hanging if the watchdog does nothing.
fn block() -> ! {
    thread::sleep(Duration::from_secs(30));
    process::exit(0);
}

fn slowly_allocate_one_mib() -> Vec<u8> {
    thread::sleep(Duration::from_millis(1));
    black_box(vec![1; 1 << 20])
}

#[derive(Clone)]
pub(super) struct Ping;

impl fmt::Debug for Ping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        reach("Debug");
        f.write_str("Ping")
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Alarm;

/// Reaches each place in which a bug can be. S2 sets a timer when it boots, and then pings S1.
#[derive(Clone, Debug)]
pub(super) struct Stuck;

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

pub(super) fn stuck() -> Servers<Stuck> {
    Servers::minimal(3).routing(RoundRobin).invariant("test", |_| {
        reach("invariant");
        Ok(())
    })
}

/// Runs the calling test again in a child process that has `bug`. There, this function calls `code` instead.
pub(super) fn spawn_child(bug: &str, time_limit: Duration, code: fn()) -> Child {
    if !BUG.is_empty() {
        code();
        process::exit(0);
    }

    Command::new(env::current_exe().unwrap())
        .args([thread::current().name().unwrap(), "--exact", "--include-ignored"])
        .env(BUG_VARIABLE, bug)
        .env("KVS_HANG_SECONDS", time_limit.as_secs_f64().to_string())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

/// Waits for a child. If it fails, the error is what it has written to stderr.
pub(super) fn wait_for(child: Child) -> Result<(), String> {
    let output = child.wait_with_output().unwrap();
    if output.status.success() {
        Ok(())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}
