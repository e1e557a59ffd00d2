//! A thread that says where a user's code hangs, and ends the process: one thread alone can't be stopped from outside.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;
use std::sync::LazyLock;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::Instant;
use std::{env, fs, process, thread};

use super::activity::{Activity, Call};
use super::warn;

/// The environment variable with the number of seconds that a call may take. 0 lifts all limits.
const LIMIT_VARIABLE: &str = "KVS_HANG_SECONDS";
/// Most calls take microseconds, so this is enough even on a very busy machine.
const DEFAULT_LIMIT: Duration = Duration::from_secs(10);

/// A loop that allocates could fill the memory before its time is up. So a call also hangs if it takes [`SLOW`], and
/// the process grows by this many bytes meanwhile.
const GROWTH_MAX: u64 = 2 << 30;
const SLOW: Duration = Duration::from_secs(1);

/// How long the watchdog sleeps between two rounds.
const INTERVAL: Duration = Duration::from_millis(100);
/// If a sleep takes this long, the whole process has stood still: in a debugger, or on an overloaded machine.
const OVERSLEPT: Duration = Duration::from_millis(500);
/// How long the watchdog waits for a report to be printed.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// Has the calling thread watched until it drops the result.
pub(super) fn register() -> Arc<Activity> {
    static WATCHDOG: LazyLock<Sender<Arc<Activity>>> = LazyLock::new(|| {
        let (sender, receiver) = mpsc::channel();
        let _detached = thread::Builder::new().name("watchdog".into()).spawn(move || patrol(&receiver));
        sender
    });
    let activity = Arc::<Activity>::default();
    // The thread of a test has that test's name, which the harness won't get to print.
    if let Some(name) = thread::current().name().filter(|name| *name != "main") {
        activity.place().tasks.push(format!("the thread `{name}`"));
    }
    // WebAssembly has no threads, and this keeps the watchdog's code out of the page.
    if cfg!(not(target_family = "wasm")) {
        // There is no watchdog if the user has lifted the limit, or if the system has refused its thread.
        let _unwatched = WATCHDOG.send(activity.clone());
    }
    activity
}

fn patrol(new_threads: &Receiver<Arc<Activity>>) {
    let Some(limit) = limit() else { return };
    let mut threads: Vec<WatchedThread> = Vec::new();
    loop {
        let start = Instant::now();
        thread::sleep(INTERVAL);
        let passed = if start.elapsed() < OVERSLEPT { INTERVAL } else { Duration::ZERO };
        threads.retain(|thread| Arc::strong_count(&thread.activity) > 1);
        threads.extend(new_threads.try_iter().map(WatchedThread::new));

        let is_any_working = threads.iter().any(WatchedThread::is_working);
        for thread in &mut threads {
            if let Some(problem) = thread.inspect(passed, limit, is_any_working) {
                report(&thread.activity, problem);
                process::exit(1);
            }
        }
    }
}

fn limit() -> Option<Duration> {
    let Ok(text) = env::var(LIMIT_VARIABLE) else { return Some(DEFAULT_LIMIT) };
    let Some(limit) = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()) else {
        warn(&format!("{LIMIT_VARIABLE} must be a number, not `{text}`. The limit stays at {DEFAULT_LIMIT:?}."));
        return Some(DEFAULT_LIMIT);
    };
    (!limit.is_zero()).then_some(limit)
}

/// A thread, as the watchdog last saw it.
struct WatchedThread {
    activity: Arc<Activity>,
    progress: usize,
    stuck_for: Duration,
    /// The size of the process when the thread got stuck.
    bytes_before: Option<u64>,
}

impl WatchedThread {
    fn new(activity: Arc<Activity>) -> Self {
        Self { progress: activity.progress(), activity, stuck_for: Duration::ZERO, bytes_before: None }
    }

    fn has_moved(&self) -> bool {
        self.activity.progress() != self.progress
    }

    /// Whether another thread may be waiting for this one.
    fn is_working(&self) -> bool {
        self.has_moved() || self.activity.call().is_some_and(|call| call != Call::Watched)
    }

    /// Returns the problem if the thread hangs.
    fn inspect(&mut self, passed: Duration, limit: Duration, is_any_working: bool) -> Option<String> {
        if self.has_moved() || self.activity.call().is_none_or(|call| call == Call::Watched && is_any_working) {
            *self = Self::new(self.activity.clone());
            return None;
        }
        self.stuck_for += passed;
        if self.stuck_for >= limit {
            return Some(format!("has not returned for {limit:?}"));
        }
        let bytes = resident_bytes()?;
        let growth = bytes.saturating_sub(*self.bytes_before.get_or_insert(bytes));
        (self.stuck_for >= SLOW && growth >= GROWTH_MAX).then(|| format!("has allocated {} GiB", growth >> 30))
    }
}

/// Returns the memory that the process uses. None on other systems than Linux.
fn resident_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let kibibytes = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"))?;
    Some(kibibytes.trim().parse::<u64>().ok()? << 10)
}

/// Prints where a thread is, if it is in a call.
fn report(activity: &Arc<Activity>, problem: String) {
    let Some(call) = activity.call() else { return };
    let (activity, (printing, printed)) = (activity.clone(), mpsc::channel::<()>());
    // The code that names the event may be the very code that hangs. So it gets a thread, and a later line.
    let _detached = thread::Builder::new().spawn(move || {
        let place = activity.place().clone();
        warn(&place.describe(call, &problem));
        if let Some(event) = place.describe_event() {
            warn(&event);
        }
        warn(&format!("Look for an endless loop or a deadlock. {LIMIT_VARIABLE}=0 lifts the limit."));
        drop(printing);
    });
    let _done_or_stuck = printed.recv_timeout(REPORT_TIMEOUT);
}
