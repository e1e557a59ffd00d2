//! Runs a search on several threads, and within a time.

use alloc::string::String;
use core::num::{NonZeroU32, NonZeroUsize};
use core::time::Duration;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;
use std::{env, thread};

use kvs_process::store::guard::{SEED, catch, protect, warn};

use super::driver::Outcome;
use super::{Driver, Search, SearchProgress, SearchVerdict, SeedResult};

/// Shrinking has a budget of steps, which mostly take a few seconds. This limit is for stores with very slow steps.
const SHRINKING_TIME_MAX: Duration = Duration::from_secs(120);
/// That of a main thread on Linux and macOS.
const STACK_BYTES: usize = 8 << 20;

/// How much to search. None keeps what the [`Search`] says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// The seed of the first run.
    pub seed: Option<u64>,
    /// The most runs. If only a `time` is given, there is no such limit.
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
    /// Returns a sentence with the name of a variable whose value is invalid.
    pub fn from_environment() -> Result<Self, String> {
        Ok(Self {
            seed: variable("KVS_HUNT_SEED", "a number", |text| text.parse().ok())?,
            runs: variable("KVS_HUNT_RUNS", "a number from 1", |text| text.parse().ok().map(NonZeroU32::get))?,
            time: variable("KVS_HUNT_TIME", "a time such as 30s, 10min or 8h", parse_time)?,
            threads: variable("KVS_HUNT_THREADS", "a number from 1", |text| text.parse().ok())?,
        })
    }

    /// Takes what is missing from other limits. The runs and the time count as one setting.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        let Self { runs, time, .. } = if self.runs.is_some() || self.time.is_some() { self } else { other };
        Self { seed: self.seed.or(other.seed), runs, time, threads: self.threads.or(other.threads) }
    }
}

/// Parses a time such as `30s`, `10min` or `8h`.
pub fn parse_time(text: &str) -> Option<Duration> {
    humantime::parse_duration(text).ok()
}

fn variable<T>(name: &str, rule: &str, parse: fn(&str) -> Option<T>) -> Result<Option<T>, String> {
    let Some(value) = env::var_os(name).filter(|value| !value.is_empty()) else { return Ok(None) };
    value.to_str().and_then(parse).map(Some).ok_or_else(|| format!("{name} must be {rule}, not `{}`", value.display()))
}

impl Search {
    /// Searches on this thread and on further ones. A panic in a step fails its run. `show` is called on this thread.
    pub fn run_on_threads(&self, limits: Limits, show: &mut dyn FnMut(SearchProgress<'_>)) -> SearchVerdict {
        let mut search = self.clone();
        search.first_seed = limits.seed.unwrap_or(self.first_seed);
        search.runs = limits.runs.unwrap_or(if limits.time.is_some() { u32::MAX } else { self.runs });
        protect(&mut search.hunt.config);
        let verdict = match search.start() {
            Ok(driver) => search.conclude_in_time(search.drive(driver, limits, show), show),
            Err(why) => SearchVerdict::Invalid(why),
        };
        SEED.set(None);
        verdict
    }

    fn drive(&self, driver: Driver, limits: Limits, show: &mut dyn FnMut(SearchProgress<'_>)) -> Driver {
        let (driver, start) = (Mutex::new(driver), Instant::now());
        let lock = || driver.lock().unwrap_or_else(PoisonError::into_inner);
        let work = |show: &mut dyn FnMut(SearchProgress<'_>)| loop {
            let Some(batch) = lock().next_batch(1) else { return };
            let (index, seed) = (batch.runs.start, self.seed(batch.runs.start));
            SEED.set(Some(seed));
            // The world catches the panics of steps. One that arrives here belongs to no step, as in `random_command`.
            let results = catch(|| self.simulate(&batch)).unwrap_or_else(|why| {
                let outcome = Outcome::Aborted(format!("the search can't continue with seed {seed}: {why}"));
                vec![SeedResult { index, outcome, counterexample: None }]
            });
            lock().record(results);
            let passed = lock().passed();
            show(SearchProgress::Searching(passed));
            if limits.time.is_some_and(|time| start.elapsed() >= time) {
                return;
            }
        };
        let threads = limits.threads.or_else(|| thread::available_parallelism().ok()).map_or(1, NonZeroUsize::get);
        thread::scope(|scope| {
            for _ in 1..threads.min(self.runs as usize) {
                // The message about a hang names its thread, and a test's thread has the name of the test.
                let builder = thread::Builder::new().name(thread::current().name().unwrap_or("search").into());
                // If the system has no more threads, those that it has do the work.
                if builder.stack_size(STACK_BYTES).spawn_scoped(scope, || work(&mut |_| {})).is_err() {
                    break;
                }
            }
            work(show);
        });
        driver.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    fn conclude_in_time(&self, driver: Driver, show: &mut dyn FnMut(SearchProgress<'_>)) -> SearchVerdict {
        let start = Instant::now();
        SEED.set(Some(self.first_seed));
        let mut may_go_on = |progress: SearchProgress<'_>| {
            if let SearchProgress::Shrinking(seed, ..) = progress {
                SEED.set(Some(seed));
            }
            show(progress);
            let has_time = start.elapsed() < SHRINKING_TIME_MAX;
            if !has_time {
                warn(&format!("Shrinking stops after {SHRINKING_TIME_MAX:?}, with the smallest run so far."));
            }
            has_time
        };
        // Shrinking leads to new states, in which a `status` may panic. The failure must not get lost over that.
        catch(|| self.conclude(driver.clone(), &mut may_go_on)).unwrap_or_else(|why| {
            warn(&format!("The run can't be shrunk: {why}"));
            self.conclude(driver, &mut |_| false)
        })
    }
}
