//! A background thread that detects hangs in a user's code.
//!
//! The watchdog polls the [`ThreadActivity`] of each registered thread. If a thread stays in one call for too long, the
//! watchdog reports where it is stuck. It then ends the whole process, because Rust can't kill a single thread.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;
use std::sync::LazyLock;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::Instant;
use std::{env, fs, process, thread};

use super::activity::{CallKind, ThreadActivity};
use super::warn;

/// The environment variable that sets how many seconds a call into a user's code may take. A value of 0 turns the
/// watchdog off.
const LIMIT_VARIABLE: &str = "KVS_HANG_SECONDS";
/// The default time limit for one call into a user's code. Most calls take microseconds, so this is enough even on a
/// very busy machine.
const DEFAULT_LIMIT: Duration = Duration::from_secs(10);

const KIB: u64 = 1 << 10;
const GIB: u64 = 1 << 30;

/// How many bytes the process's memory may grow by during a slow call before that call counts as hanging. Without this
/// limit, an endless loop that allocates could run out of memory before it reaches the time limit.
const GROWTH_MAX: u64 = 2 * GIB;
/// How long a call must have run before [`GROWTH_MAX`] applies.
const SLOW_CALL: Duration = Duration::from_secs(1);

/// How long the watchdog sleeps between checks of the threads.
const INTERVAL: Duration = Duration::from_millis(100);
/// If the watchdog's own sleep takes this long, we assume that a debugger or an overloaded machine suspended the whole
/// process. That time doesn't count toward any thread's time limit.
const OVERSLEPT: Duration = Duration::from_millis(500);
/// How long the watchdog waits for a report to be printed.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// Registers the calling thread with the watchdog, which watches it until the returned value is dropped.
pub(super) fn register() -> Arc<ThreadActivity> {
    static WATCHDOG: LazyLock<Sender<Arc<ThreadActivity>>> = LazyLock::new(|| {
        let (sender, receiver) = mpsc::channel();
        let _detached = thread::Builder::new()
            .name("watchdog".into())
            .spawn(move || run_watchdog(&receiver));
        sender
    });

    let activity = Arc::<ThreadActivity>::default();
    // A test's thread is named after the test. Report that name, because the test harness won't get to print it.
    if let Some(name) = thread::current().name().filter(|name| *name != "main") {
        activity.location().tasks.push(format!("the thread `{name}`"));
    }
    // Don't start the watchdog on WebAssembly, which has no threads. This also keeps the watchdog's code out of the
    // playground's binary.
    if cfg!(not(target_family = "wasm")) {
        // Ignore a failed send. It means that no watchdog is running, because the user disabled the time limit or the
        // watchdog thread couldn't be spawned.
        let _unwatched = WATCHDOG.send(activity.clone());
    }
    activity
}

/// The main loop of the watchdog thread.
fn run_watchdog(new_threads: &Receiver<Arc<ThreadActivity>>) {
    let Some(limit) = limit() else { return };
    let mut threads: Vec<WatchedThread> = Vec::new();
    loop {
        let start = Instant::now();
        thread::sleep(INTERVAL);
        let elapsed = if start.elapsed() < OVERSLEPT {
            INTERVAL
        } else {
            Duration::ZERO
        };

        // If the watchdog holds the only reference to an activity, its thread has exited.
        threads.retain(|thread| Arc::strong_count(&thread.activity) > 1);
        threads.extend(new_threads.try_iter().map(WatchedThread::new));

        let is_any_working = threads.iter().any(WatchedThread::is_working);
        for thread in &mut threads {
            let Some(problem) = thread.inspect(elapsed, limit, is_any_working) else {
                continue;
            };
            // The call may have returned just now, in which case the thread doesn't hang after all.
            if let Some(call) = thread.activity.call() {
                report(&thread.activity, call, problem);
                process::exit(1);
            }
        }
    }
}

/// Reads the time limit for one call from the environment. Returns `None` if the limit is disabled.
fn limit() -> Option<Duration> {
    let Ok(text) = env::var(LIMIT_VARIABLE) else {
        return Some(DEFAULT_LIMIT);
    };
    let Some(limit) = text
        .parse()
        .ok()
        .and_then(|seconds| Duration::try_from_secs_f64(seconds).ok())
    else {
        warn(&format!(
            "{LIMIT_VARIABLE} must be a number, not `{text}`. The limit stays at {DEFAULT_LIMIT:?}."
        ));
        return Some(DEFAULT_LIMIT);
    };
    (!limit.is_zero()).then_some(limit)
}

/// A thread, as the watchdog last saw it.
struct WatchedThread {
    activity: Arc<ThreadActivity>,
    progress: usize,
    stuck_for: Duration,
    /// The resident memory of the process, in bytes, when the thread was first seen to be stuck.
    bytes_before: Option<u64>,
}

impl WatchedThread {
    fn new(activity: Arc<ThreadActivity>) -> Self {
        Self {
            progress: activity.progress(),
            activity,
            stuck_for: Duration::ZERO,
            bytes_before: None,
        }
    }

    fn has_progressed(&self) -> bool {
        self.activity.progress() != self.progress
    }

    /// Whether this thread is doing work that another thread may be waiting for.
    fn is_working(&self) -> bool {
        self.has_progressed() || self.activity.call().is_some_and(|call| call != CallKind::Watched)
    }

    /// Updates how long the thread has been stuck. If the thread now counts as hanging, returns the reason, such as
    /// "has not returned for 10s".
    fn inspect(&mut self, elapsed: Duration, limit: Duration, is_any_working: bool) -> Option<String> {
        if self.has_progressed() || self.may_be_waiting(is_any_working) {
            *self = Self::new(self.activity.clone());
            return None;
        }

        self.stuck_for += elapsed;
        if self.stuck_for >= limit {
            return Some(format!("has not returned for {limit:?}"));
        }

        let bytes = resident_bytes()?;
        let bytes_before = *self.bytes_before.get_or_insert(bytes);
        let growth = bytes.saturating_sub(bytes_before);
        if self.stuck_for >= SLOW_CALL && growth >= GROWTH_MAX {
            return Some(format!("has allocated {} GiB", growth / GIB));
        }
        None
    }

    /// Whether the thread has a legitimate reason to make no progress.
    fn may_be_waiting(&self, is_any_working: bool) -> bool {
        match self.activity.call() {
            None | Some(CallKind::Exempt) => true,
            Some(CallKind::Watched) => is_any_working,
            Some(CallKind::Step | CallKind::Check | CallKind::Caught) => false,
        }
    }
}

/// Returns the resident memory of the process, or `None` on systems other than Linux.
fn resident_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let kibibytes = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"))?;
    let kibibytes: u64 = kibibytes.trim().parse().ok()?;
    Some(kibibytes * KIB)
}

/// Prints where a thread is stuck.
fn report(activity: &Arc<ThreadActivity>, call: CallKind, problem: String) {
    let activity = activity.clone();
    let (done_sender, done_receiver) = mpsc::channel::<()>();

    // Describing the event calls a user's code, which may be the very code that hangs. So print the essentials first,
    // and use a separate thread that we can give up on.
    let _detached = thread::Builder::new().spawn(move || {
        let location = activity.location().clone();
        warn(&location.describe(call, &problem));
        if let Some(event) = location.describe_event() {
            warn(&event);
        }
        warn(&format!(
            "Look for an endless loop or a deadlock. {LIMIT_VARIABLE}=0 lifts the limit."
        ));
        drop(done_sender);
    });
    let _done_or_stuck = done_receiver.recv_timeout(REPORT_TIMEOUT);
}
