//! Runs a [`Search`] on several threads, optionally with a limit on real time.
//!
//! The threads share one [`Driver`], from which each takes one seed at a time. The calling thread works like the
//! others, but also reports progress, and shrinks the failure at the end. Each thread keeps its current seed in
//! [`SEED`], so that the report of a hang can name the run.

use alloc::string::ToString;
use alloc::vec::Vec;
use core::num::{NonZeroU32, NonZeroUsize};
use core::time::Duration;
use std::ffi::OsString;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;
use std::{env, thread};

use kvs_process::store::guard::{SEED, catch, protect, warn};

use super::driver::SeedOutcome;
use super::{Driver, Search, SearchProgress, SearchVerdict, SeedBatch, SeedResult, Shrinking};

/// The time limit for shrinking. It only matters for stores with very slow steps, because shrinking usually uses up its
/// budget of steps in a few seconds.
const SHRINKING_TIME_MAX: Duration = Duration::from_secs(120);
/// The stack size of the extra threads, which matches that of a main thread on Linux and macOS.
const STACK_BYTES: usize = 8 << 20;

/// Overrides how much a [`Search`] does, and on how many threads. A field that is `None` overrides nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The seed of the first run.
    pub seed: Option<u64>,
    /// The maximum number of runs. If only `time` is set, the number is unlimited.
    pub runs: Option<u32>,
    /// The real time after which no further run begins.
    pub time: Option<Duration>,
    /// The number of threads. The default is one for each core.
    pub threads: Option<NonZeroUsize>,
}

impl Limits {
    /// Reads `KVS_HUNT_SEED`, `KVS_HUNT_RUNS`, `KVS_HUNT_TIME` and `KVS_HUNT_THREADS`.
    ///
    /// # Errors
    ///
    /// Fails if a variable has a value that can't be parsed.
    pub fn from_environment() -> Result<Self, InvalidVariable> {
        Ok(Self {
            seed: parse_variable("KVS_HUNT_SEED", "a number", |text| text.parse().ok())?,
            runs: parse_variable("KVS_HUNT_RUNS", "a number from 1", |text| {
                text.parse().ok().map(NonZeroU32::get)
            })?,
            time: parse_variable("KVS_HUNT_TIME", "a time such as 30s, 10min or 8h", parse_time)?,
            threads: parse_variable("KVS_HUNT_THREADS", "a number from 1", |text| text.parse().ok())?,
        })
    }

    /// Fills in the missing limits from `other`. If `self` sets either `runs` or `time`, neither is taken from `other`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        let Self { runs, time, .. } = if self.runs.is_some() || self.time.is_some() {
            self
        } else {
            other
        };
        Self {
            seed: self.seed.or(other.seed),
            runs,
            time,
            threads: self.threads.or(other.threads),
        }
    }
}

/// Parses a time such as `30s`, `10min` or `8h`.
pub fn parse_time(text: &str) -> Option<Duration> {
    humantime::parse_duration(text).ok()
}

/// An environment variable has a value that can't be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{name} must be {expected}, not `{}`", .value.display())]
pub struct InvalidVariable {
    name: &'static str,
    expected: &'static str,
    value: OsString,
}

/// Parses an environment variable, unless it is unset or empty. `expected` describes the valid values for the error.
fn parse_variable<T>(
    name: &'static str,
    expected: &'static str,
    parse: fn(&str) -> Option<T>,
) -> Result<Option<T>, InvalidVariable> {
    let Some(value) = env::var_os(name).filter(|value| !value.is_empty()) else {
        return Ok(None);
    };
    match value.to_str().and_then(parse) {
        Some(parsed) => Ok(Some(parsed)),
        None => Err(InvalidVariable { name, expected, value }),
    }
}

impl Search {
    /// Runs the search on several threads. A panic in a step of the store counts as a failure of that run.
    /// `on_progress` is only called on the current thread.
    pub fn run_on_threads(&self, limits: Limits, on_progress: &mut dyn FnMut(SearchProgress<'_>)) -> SearchVerdict {
        let mut search = self.clone();
        search.first_seed = limits.seed.unwrap_or(self.first_seed);
        search.runs = limits
            .runs
            .unwrap_or(if limits.time.is_some() { u32::MAX } else { self.runs });
        protect(&mut search.settings.config);

        let verdict = match search.start() {
            Ok(driver) => {
                let driver = search.simulate_on_threads(driver, limits, on_progress);
                search.conclude_in_time(driver, on_progress)
            }
            Err(error) => SearchVerdict::Invalid(error.to_string()),
        };
        SEED.set(None);
        verdict
    }

    /// Simulates runs on all threads, until the driver needs no more or the time is up.
    fn simulate_on_threads(
        &self,
        driver: Driver,
        limits: Limits,
        on_progress: &mut dyn FnMut(SearchProgress<'_>),
    ) -> Driver {
        let start = Instant::now();
        let driver = Mutex::new(driver);
        let lock = || driver.lock().unwrap_or_else(PoisonError::into_inner);
        let work = |on_progress: &mut dyn FnMut(SearchProgress<'_>)| loop {
            let Some(batch) = lock().next_batch(1) else { return };
            let results = self.simulate_catching_panics(&batch);
            lock().record(results);
            let passed = lock().passed();
            on_progress(SearchProgress::Searching(passed));
            if limits.time.is_some_and(|time| start.elapsed() >= time) {
                return;
            }
        };

        let threads = limits
            .threads
            .or_else(|| thread::available_parallelism().ok())
            .map_or(1, NonZeroUsize::get);
        thread::scope(|scope| {
            for _ in 1..threads.min(self.runs as usize) {
                // The report of a hang names its thread. Reuse this thread's name, which identifies the running test.
                let name = thread::current().name().unwrap_or("search").into();
                let builder = thread::Builder::new().name(name).stack_size(STACK_BYTES);
                let spawned = builder.spawn_scoped(scope, || work(&mut |_| {}));
                if spawned.is_err() {
                    // Failing to spawn a thread is not fatal: the threads that are already running will do all the
                    // work.
                    break;
                }
            }
            work(on_progress);
        });
        driver.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    /// Simulates a batch of one run. The simulator itself catches panics in steps, so a panic that gets here comes from
    /// other code, such as a user's generator of requests. It aborts the search.
    fn simulate_catching_panics(&self, batch: &SeedBatch) -> Vec<SeedResult> {
        let index = batch.runs.start;
        let seed = self.seed(index);
        SEED.set(Some(seed));
        catch(|| self.simulate(batch)).unwrap_or_else(|why| {
            let outcome = SeedOutcome::Aborted(format!("the search can't continue with seed {seed}: {why}"));
            vec![SeedResult {
                index,
                outcome,
                counterexample: None,
            }]
        })
    }

    /// Like [`Self::conclude`], but stops shrinking after [`SHRINKING_TIME_MAX`].
    fn conclude_in_time(&self, driver: Driver, on_progress: &mut dyn FnMut(SearchProgress<'_>)) -> SearchVerdict {
        let start = Instant::now();
        SEED.set(Some(self.first_seed));
        let mut may_go_on = |progress: SearchProgress<'_>| {
            if let SearchProgress::Shrinking { seed, .. } = progress {
                SEED.set(Some(seed));
            }
            on_progress(progress);
            let has_time = start.elapsed() < SHRINKING_TIME_MAX;
            if !has_time {
                warn(&format!(
                    "Shrinking stops after {SHRINKING_TIME_MAX:?}, with the smallest run so far."
                ));
            }
            has_time
        };

        // Shrinking reaches new states, in which the store's `status` method may panic. Moves reach the most unusual
        // ones, so try again without them. If that panics too, report the original failure without shrinking it.
        let mut result = catch(|| self.conclude(driver.clone(), &mut may_go_on));
        if result.is_err() && self.shrinking == Shrinking::ToMoves {
            let timed = Self {
                shrinking: Shrinking::Timed,
                ..self.clone()
            };
            result = catch(|| timed.conclude(driver.clone(), &mut may_go_on));
        }
        result.unwrap_or_else(|why| {
            warn(&format!("The run can't be shrunk: {why}"));
            self.conclude(driver, &mut |_| false)
        })
    }
}
