//! A tokio runtime that runs only during the steps of its server.
#![allow(unexpected_cfgs, reason = "users set `tokio_unstable` for all crates")]

use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::Notify;
use tokio::{task, time};

use crate::guard::{catch_first, fail};
use crate::time::Instant;

/// How often tasks may be polled at one instant. Unlike a limit on real time, this fails the same runs on all machines.
const POLLS_MAX: u32 = 20_000;

/// A runtime without threads of its own, whose clock moves only when it is told to.
pub(super) struct SteppedRuntime {
    runtime: Runtime,
    /// The reading of the server's clock when the runtime started.
    started: Instant,
    /// How far tokio's clock has moved since then. Whole milliseconds are the resolution of its timers.
    uptime: Duration,
    /// If more time than this passes between two steps, the server was paused.
    gap_max: Duration,
    /// Notified when tokio has moved its clock.
    clock_moved: Arc<Notify>,
    has_started_thread: Arc<AtomicBool>,
}

impl SteppedRuntime {
    pub(super) fn new(now: Instant, seed: u32, tick: Duration) -> Self {
        if Handle::try_current().is_ok() {
            fail("it can't start its runtime inside another one: use `#[test]`, not `#[tokio::test]`".into());
        }
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        // `run_ready_tasks` depends on this.
        builder.event_interval(1);
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
        #[cfg(not(tokio_unstable))]
        let _ = seed;

        let clock_moved = Arc::new(Notify::new());
        builder.on_thread_unpark({
            let (clock_moved, last) = (clock_moved.clone(), Mutex::new(None));
            // After a wakeup, tokio parks once without moving its clock. A wakeup then would repeat that for ever.
            move || {
                let now = time::Instant::now();
                if last.lock().unwrap_or_else(PoisonError::into_inner).replace(now) != Some(now) {
                    clock_moved.notify_waiters();
                }
            }
        });
        // Unlike `on_thread_start`, this hook runs on the thread that starts the new one, and so within the step.
        let has_started_thread = Arc::new(AtomicBool::new(false));
        builder.thread_name_fn({
            let has_started_thread = has_started_thread.clone();
            move || {
                has_started_thread.store(true, Ordering::Relaxed);
                "blocking".into()
            }
        });
        let gap_max = whole_milliseconds(tick) + Duration::from_millis(2);
        match builder.build() {
            Ok(runtime) => {
                Self { runtime, started: now, uptime: Duration::ZERO, gap_max, clock_moved, has_started_thread }
            }
            Err(why) => fail(format!("it can't start its runtime: {why}")),
        }
    }

    /// Moves the clock from timer to timer until `now`, and then calls `event`, which may spawn a task. At each stop,
    /// runs all tasks until they wait. Fails the run if one panics, or never waits.
    pub(super) fn step(&mut self, now: Instant, event: impl FnOnce()) {
        let passed =
            whole_milliseconds(Duration::from_micros(now.since(self.started).as_us())).saturating_sub(self.uptime);
        self.uptime += passed;
        let step = async {
            if !passed.is_zero() {
                fire_timers_in_order(passed.min(self.gap_max), &self.clock_moved).await;
            }
            // A paused server runs nothing, and then finds all its timers due at once.
            if passed > self.gap_max {
                time::advance(passed - self.gap_max).await;
            }
            event();
            run_ready_tasks().await;
        };
        if let Err(panic) = catch_first(|| self.runtime.block_on(step)) {
            fail(panic.to_string());
        }
        if self.has_started_thread.load(Ordering::Relaxed) {
            fail("it uses `spawn_blocking` or `tokio::fs`, whose threads can't be simulated".into());
        }
    }
}

fn whole_milliseconds(duration: Duration) -> Duration {
    Duration::new(duration.as_secs(), duration.subsec_millis() * 1_000_000)
}

/// Lets time pass. The tasks that wake at its very end are ready, but haven't run yet.
async fn fire_timers_in_order(duration: Duration, clock_moved: &Notify) {
    // When all tasks wait, tokio moves its paused clock to the next timer, which is this one at the latest.
    let mut end = pin!(time::sleep(duration));
    loop {
        let mut moved = pin!(clock_moved.notified());
        poll_fn(|cx| if end.as_mut().poll(cx).is_ready() { Poll::Ready(()) } else { moved.as_mut().poll(cx) }).await;
        if end.is_elapsed() {
            return;
        }
        run_ready_tasks().await;
    }
}

/// Returns when all tasks wait, without moving the clock. Fails the run if they never do.
///
/// Tokio has no stable hook that it calls while tasks are ready. But with an event interval of 1, it polls one task
/// each time that the future of `block_on` yields. So if a new task ends after one yield, no other was in the queue.
async fn run_ready_tasks() {
    let mut polls = 0;
    while polls < POLLS_MAX {
        let (probe, before) = (tokio::spawn(async {}), polls);
        while !probe.is_finished() {
            task::yield_now().await;
            polls += 1;
        }
        // Tasks that were woken between two steps are in a queue of their own.
        if polls == before + 1 && Handle::current().metrics().global_queue_depth() == 0 {
            return;
        }
    }
    fail("a task never waits, which stops the simulated clock: its loop needs a `sleep` longer than zero".into());
}
