//! A tokio runtime that runs only during the steps of its server.
//!
//! Tokio's clock is paused. Each step advances it to the server's simulated time, fires the timers that are due on the
//! way, and runs the tasks until all of them are waiting.
#![allow(unexpected_cfgs, reason = "users set `tokio_unstable` for all crates")]

use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use kvs_process::data::fail;
use kvs_process::store::guard::{catch_first, resume};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::Notify;
use tokio::{task, time};

use crate::time::Instant;

/// The maximum number of times that tasks may be polled at one simulated instant before the run fails. Counting polls,
/// rather than real time, makes the same runs fail on every machine.
const POLLS_MAX: u32 = 20_000;

/// A server is considered to have been paused if the gap between two of its steps exceeds one tick plus this tolerance.
const TICK_TOLERANCE: Duration = Duration::from_millis(2);

/// A runtime without threads of its own, whose clock moves only when it is told to.
pub(super) struct SteppedRuntime {
    runtime: Runtime,
    /// The reading of the server's clock when the runtime started.
    started: Instant,
    /// How far tokio's clock has moved since `started`, in whole milliseconds, which is the resolution of its timers.
    uptime: Duration,
    /// If more time than this passes between two steps, the server was paused.
    gap_max: Duration,
    /// Notified when tokio has moved its clock.
    clock_moved: Arc<Notify>,
    has_started_thread: Arc<AtomicBool>,
}

impl SteppedRuntime {
    /// Starts a runtime. `tick` is the longest time between two steps of a server that isn't paused.
    pub(super) fn new(now: Instant, seed: u32, tick: Duration) -> Self {
        if Handle::try_current().is_ok() {
            fail("it can't start its runtime inside another one: use `#[test]`, not `#[tokio::test]`".into());
        }

        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        // Poll only one task per yield, which is how `run_ready_tasks` detects that all tasks are waiting.
        builder.event_interval(1);
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
        #[cfg(not(tokio_unstable))]
        let _ = seed;

        let clock_moved = notify_when_clock_moves(&mut builder);
        let has_started_thread = detect_new_threads(&mut builder);
        let runtime = builder
            .build()
            .unwrap_or_else(|error| fail(format!("it can't start its runtime: {error}")));
        let gap_max = whole_milliseconds(tick) + TICK_TOLERANCE;
        Self {
            runtime,
            started: now,
            uptime: Duration::ZERO,
            gap_max,
            clock_moved,
            has_started_thread,
        }
    }

    /// Advances tokio's clock to `now`, firing the timers on the way, and then calls `event`, which may spawn a task.
    /// After each timer and after `event`, runs the tasks until all of them are waiting. Fails the run if a task panics
    /// or never waits.
    pub(super) fn step(&mut self, now: Instant, event: impl FnOnce()) {
        let since_start = Duration::from_micros(now.since(self.started).as_us());
        let passed = whole_milliseconds(since_start).saturating_sub(self.uptime);
        self.uptime += passed;

        let step = async {
            if !passed.is_zero() {
                fire_timers_in_order(passed.min(self.gap_max), &self.clock_moved).await;
            }
            // A longer gap means that the server was paused. Skip the rest of the gap without running any tasks, so
            // that the timers in it all become due at once.
            if passed > self.gap_max {
                time::advance(passed - self.gap_max).await;
            }
            event();
            run_ready_tasks().await;
        };

        if let Err(panic) = catch_first(|| self.runtime.block_on(step)) {
            resume(panic, "");
        }
        if self.has_started_thread.load(Ordering::Relaxed) {
            fail("it uses `spawn_blocking` or `tokio::fs`, whose threads can't be simulated".into());
        }
    }
}

/// Returns a `Notify` that the runtime signals whenever it has advanced its clock.
fn notify_when_clock_moves(builder: &mut Builder) -> Arc<Notify> {
    let clock_moved = Arc::new(Notify::new());
    builder.on_thread_unpark({
        let clock_moved = clock_moved.clone();
        let last_unpark = Mutex::new(None);
        move || {
            let now = time::Instant::now();
            let previous = last_unpark.lock().unwrap_or_else(PoisonError::into_inner).replace(now);
            // Only notify if the clock has really moved. After any wakeup, tokio parks once without moving its clock.
            // Notifying then would cause another wakeup, over and over, and the clock would never advance.
            if previous != Some(now) {
                clock_moved.notify_waiters();
            }
        }
    });
    clock_moved
}

/// Returns a flag that the runtime sets when it starts a thread, as it does for `spawn_blocking`.
fn detect_new_threads(builder: &mut Builder) -> Arc<AtomicBool> {
    let has_started_thread = Arc::new(AtomicBool::new(false));
    // Use the thread naming hook, because it runs on the spawning thread, unlike `on_thread_start`. That guarantees
    // that the flag is set before the step ends.
    builder.thread_name_fn({
        let has_started_thread = has_started_thread.clone();
        move || {
            has_started_thread.store(true, Ordering::Relaxed);
            "blocking".into()
        }
    });
    has_started_thread
}

fn whole_milliseconds(duration: Duration) -> Duration {
    Duration::new(duration.as_secs(), duration.subsec_millis() * 1_000_000)
}

/// Advances the clock by `duration`, and runs the tasks at each timer on the way. Tasks that wake at the very end are
/// left ready for the caller to run.
async fn fire_timers_in_order(duration: Duration, clock_moved: &Notify) {
    // When all tasks are waiting, tokio advances its paused clock to the next timer. This sleep is such a timer, which
    // keeps the clock from advancing by more than `duration`.
    let mut end = pin!(time::sleep(duration));
    loop {
        // Wait until the time is up, or until the clock stops at an earlier timer.
        let mut moved = pin!(clock_moved.notified());
        poll_fn(|cx| {
            if end.as_mut().poll(cx).is_ready() {
                Poll::Ready(())
            } else {
                moved.as_mut().poll(cx)
            }
        })
        .await;
        if end.is_elapsed() {
            return;
        }
        run_ready_tasks().await;
    }
}

/// Runs the tasks until all of them are waiting, without moving the clock. Fails the run if that takes more than
/// `POLLS_MAX` polls.
///
/// To find out whether any task is ready, this spawns an empty probe task, since tokio has no stable hook for that.
/// With an event interval of 1, tokio polls one task each time we yield. So if the probe finishes after a single yield,
/// no other task was ahead of it in the queue.
async fn run_ready_tasks() {
    let mut polls = 0;
    while polls < POLLS_MAX {
        let probe = tokio::spawn(async {});
        let polls_before = polls;
        while !probe.is_finished() {
            task::yield_now().await;
            polls += 1;
        }

        let only_probe_ran = polls == polls_before + 1;
        // Check the global queue, too. Tasks that were woken between two steps wait there, and the probe only detects
        // tasks in the local queue.
        if only_probe_ran && Handle::current().metrics().global_queue_depth() == 0 {
            return;
        }
    }
    fail("a task never waits, which stops the simulated clock: its loop needs a `sleep` longer than zero".into());
}
