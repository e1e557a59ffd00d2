//! Searches random runs with faults for one that fails.
//!
//! [`Hunt`] is a builder around the simulator's [`Search`]. When a run fails, [`report`] describes it and writes its
//! files. One of these is a [`saved_run`], which [`replay`] can check again as a regression test.

mod replay;
pub(crate) mod report;
mod saved_run;

use std::num::NonZeroUsize;
use std::time::{Duration, Instant};

use kvs_process::store::guard::{warn, watch};
use kvs_process::store::{Fault, Faults};
use kvs_search::explore::{CLIENTS_MIN, CheckTarget};
use kvs_search::search::{Limits, Search, SearchProgress, SearchVerdict, Shrinking};

use crate::erased_store::ErasedStore;
use crate::{Error, Guarantee, Seed, Summary, Testable};

/// If shrinking takes this long, the hunt prints the failure that it has found, so that it doesn't seem to hang.
const SHRINKING_NOTICE_DELAY: Duration = Duration::from_secs(5);

/// About how many requests a run has, unless [`Hunt::requests`] is called.
const DEFAULT_REQUESTS: u32 = 20;

/// The number of workload steps to generate for each request that the user asks for. The simulator measures a workload
/// in steps, and only some steps send a request.
const STEPS_PER_REQUEST: u32 = 2;

/// If a replayed run has no answered request, this many random runs are tried to check that the store can answer at
/// all.
const RUNS_AFTER_UNANSWERED_REPLAY: u32 = 20;

/// Prepares a search for a run in which a store fails. [`Hunt::check`] or [`Hunt::check_all`] starts it.
///
/// ```
/// use kvs_zoo::backend::Local;
/// use kvs_zoo::prelude::*;
///
/// let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky);
/// hunt(&store).runs(50).without(Fault::Crash).check(Guarantee::Linearizability)?;
///
/// // Without a journal, a crash loses the value: put, crash, restart, get.
/// let error = hunt(&store).check(Guarantee::Linearizability).unwrap_err();
/// assert_eq!(error.failure().unwrap().inputs(), 4);
/// # Ok::<(), Error>(())
/// ```
pub fn hunt(store: &impl Testable) -> Hunt {
    Hunt {
        store: store.erase(),
        limits: Limits::default(),
        requests: DEFAULT_REQUESTS,
        faults: Vec::new(),
        checks_progress: true,
        checks_invariants: true,
        varies_options: true,
        saved: None,
    }
}

/// A search through random runs of a store; see [`hunt`].
///
/// In each run, three clients send random requests while faults happen. Then all faults end, and the store gets time to
/// recover.
///
/// If the store has a leader, about half of the runs aim their faults at the leader. If it has none, many runs make
/// broadcasts reach only some servers. In a few runs, a fault lasts longer than the store's timers, and one run in 250
/// has several hundred writes. The search also mixes in batches of tiny runs, with a few requests and very late
/// messages, and short runs on slow disks. The [`Summary`] doesn't count those.
///
/// In half of the runs (alternating blocks of 100 seeds), the search also varies some options that you haven't set,
/// such as `crash-fate`.
///
/// If the store declares how many failed servers it [survives](crate::Servers::surviving), the search also checks that
/// it makes progress. Each run gets an alternative ending in which that many servers stay down or cut off, usually
/// including the leader. In that ending, the remaining servers must answer each kind of request within a minute of
/// retries, and the messages that a request causes must die down. Conditions that must
/// [eventually](crate::Servers::eventually) hold are checked there, too.
///
/// Before it reports a stall, the search tries 100 more runs, because a wrong reply would be a more informative
/// failure.
///
/// A search is deterministic: it finds the same run with any number of threads, and the same run as `kvs hunt` and the
/// playground. The one exception is that shrinking is cut short after two minutes, in which case the report says so.
///
/// # Environment
///
/// These variables override the code, so that the same test can run briefly for each commit and at length every night:
///
/// | variable | example | replaces |
/// |---|---|---|
/// | `KVS_HUNT_RUNS` | `10000` | [`runs`](Self::runs) and [`time`](Self::time) |
/// | `KVS_HUNT_TIME` | `10min`, for each hunt | likewise |
/// | `KVS_HUNT_SEED` | `$RANDOM` | [`seed`](Self::seed) |
/// | `KVS_HUNT_THREADS` | `1` | the default of [`threads`](Self::threads) |
#[derive(Clone, Debug)]
#[must_use = "`check` starts the search"]
pub struct Hunt {
    store: ErasedStore,
    limits: Limits,
    requests: u32,
    /// The faults that the user has turned on with [`with`](Self::with) (`true`) or off with [`without`](Self::without)
    /// (`false`). Later entries take precedence.
    faults: Vec<(Fault, bool)>,
    checks_invariants: bool,
    checks_progress: bool,
    varies_options: bool,
    /// The text of a saved run to check instead of random runs.
    saved: Option<String>,
}

impl Hunt {
    /// Sets the number of runs. The default is 500, which finds most mistakes. A rare race can take thousands, so try
    /// 10,000 once before you trust a protocol.
    pub fn runs(mut self, runs: u32) -> Self {
        self.limits.runs = Some(runs);
        self
    }

    /// Searches for this much real time. With [`runs`](Self::runs), the search ends at the first of the two limits.
    pub fn time(mut self, time: Duration) -> Self {
        self.limits.time = Some(time);
        self
    }

    /// Sets the number of threads. The default, or 0, is one for each core. With 1, all runs are on the calling thread,
    /// which a library with global state may need.
    pub fn threads(mut self, threads: usize) -> Self {
        self.limits.threads = NonZeroUsize::new(threads);
        self
    }

    /// Sets the seed of the first run. Later runs use the following numbers. The default is 1.
    pub fn seed(mut self, seed: Seed) -> Self {
        self.limits.seed = Some(seed.0);
        self
    }

    /// Sets about how many requests a run has. The default is 20. Runs with few faults have up to three times as many.
    pub fn requests(self, requests: u32) -> Self {
        Self { requests, ..self }
    }

    /// Adds a kind of fault. Each run has a random subset of the kinds that are on.
    ///
    /// Messages overtake each other even without faults. By default, every fault that a search can inject is on,
    /// except:
    ///
    /// - `FlippedBit` and `DamagedFile`.
    /// - `Wipe`, which is only on when a gossip store is checked against the guarantees that it claims.
    /// - `EarlyTimer`, which is only on if the store [tolerates it](crate::Servers::with_early_timers).
    /// - `Roaming`, which is off if you use your own [`Router`](crate::routing::Router) or check a session guarantee.
    pub fn with(mut self, fault: Fault) -> Self {
        self.faults.push((fault, true));
        self
    }

    /// Leaves out a kind of fault that the store isn't meant to survive.
    ///
    /// A failure is usually reported as a few moves, which can fire a timer at any moment. If your store relies on a
    /// lease, leave out `EarlyTimer` to get a run with real timing.
    pub fn without(mut self, fault: Fault) -> Self {
        self.faults.push((fault, false));
        self
    }

    /// Leaves out all faults. Add single ones again with [`with`](Self::with).
    pub fn without_faults(self) -> Self {
        Fault::ALL.into_iter().fold(self, Self::without)
    }

    /// Skips the check that the store keeps answering requests. This is useful if, for example, the store's timeouts
    /// are shorter than its network latency.
    pub fn without_progress(self) -> Self {
        Self {
            checks_progress: false,
            ..self
        }
    }

    /// Skips the checks of the servers' internal state: invariants, and laws such as those of a CRDT's merge. A run
    /// then goes on after a mistake, which shows how the mistake reaches a client.
    pub fn without_invariants(self) -> Self {
        Self {
            checks_invariants: false,
            ..self
        }
    }

    /// Uses the store's own option values in all runs, even for options that are
    /// [marked](kvs_process::options::OptionSpec::varied) to be varied. To keep just one option fixed, set it
    /// explicitly.
    pub fn without_varied_options(self) -> Self {
        Self {
            varies_options: false,
            ..self
        }
    }

    /// Checks the run that a [`Failure`](crate::Failure) has saved, in place of random ones. That makes a regression
    /// test: copy the file next to the test, and write `hunt(&store).replay(include_str!("lost_write.run")).check(…)?`.
    ///
    /// The replay is exactly the run that the failure's report describes. So it keeps failing in the same way
    /// until your code changes, even if a later release of this crate searches differently.
    ///
    /// Even a harmless change to your code, such as sending one more message, changes the run, which may then miss the
    /// bug by chance. So if the events differ from the saved ones, 300 similar runs are tried, too.
    /// The [`Summary`] says whether the run was replayed exactly.
    pub fn replay(self, saved: &str) -> Self {
        Self {
            saved: Some(saved.into()),
            ..self
        }
    }

    /// Runs the search, and checks everything that the store claims: its [guarantees](crate::Servers::claiming), its
    /// laws and invariants, and that it makes progress. `kvs hunt` and the playground run the same checks.
    ///
    /// # Errors
    ///
    /// Returns the same errors as [`check`](Self::check). Also returns [`Error::Invalid`] if the store claims nothing
    /// that could be checked.
    pub fn check_all(&self) -> Result<Summary, Error> {
        self.run(CheckTarget::Claims)
    }

    /// Like [`check_all`](Self::check_all), with this guarantee in place of the store's own. It must hold under all
    /// faults of the search.
    ///
    /// | the store has | guarantees that can be checked |
    /// |---|---|
    /// | your [`Crdt`](crate::Crdt) | `Convergence` |
    /// | your [`StateMachine`](crate::StateMachine) | `Linearizability` |
    /// | strings | `Linearizability`, `SequentialConsistency`, the causal and session guarantees |
    /// | strings that replicas merge, or in your [`Process`](crate::Process) | also `Convergence` |
    /// | strings in servers that show their [values](crate::Process::values) | also `Durability` |
    ///
    /// # Errors
    ///
    /// - [`Error::Failed`] has a run that fails, shrunk as far as the search can by leaving out requests and faults. A
    ///   panic in your code is such a failure.
    /// - [`Error::Invalid`] means that the store is misconfigured, or that the guarantee doesn't apply to it. It is
    ///   also returned if nothing was tested: if there was no run, if no run could be decided, if no write or no read
    ///   was ever answered, or if no read ever returned a value.
    pub fn check(&self, guarantee: Guarantee) -> Result<Summary, Error> {
        self.run(CheckTarget::Goal(guarantee))
    }

    /// Runs the search without a guarantee. It checks laws, invariants and progress, and that no code panics.
    ///
    /// # Errors
    ///
    /// Returns the same errors as [`check`](Self::check). Also returns [`Error::Invalid`] if there is nothing to check.
    /// That happens if a [`Process`](crate::Process) has no invariant and its status has neither a term nor a log, or
    /// if no server ever became leader or committed anything.
    pub fn check_invariants(&self) -> Result<Summary, Error> {
        self.run(CheckTarget::Invariants)
    }

    /// Like [`check_invariants`](Self::check_invariants), but doesn't require the store to have invariants. Use this
    /// for code that is only checked by its own assertions.
    ///
    /// # Errors
    ///
    /// As for [`check`](Self::check).
    pub fn check_assertions(&self) -> Result<Summary, Error> {
        self.run(CheckTarget::Assertions)
    }

    fn run(&self, target: CheckTarget) -> Result<Summary, Error> {
        let search = self.build_search(target)?;
        watch("a hunt", || match &self.saved {
            Some(saved) => self.check_saved_run(saved, &search),
            None => self.check_random_runs(&search, self.effective_limits()?),
        })
    }

    /// Returns the limits of the search, with the environment variables applied.
    fn effective_limits(&self) -> Result<Limits, Error> {
        let limits = Limits::from_environment().map_err(Error::invalid)?.or(self.limits);
        // A thread count that is set in code takes precedence over the environment, because code that asks for one
        // thread may not work on several.
        Ok(Limits {
            threads: self.limits.threads.or(limits.threads),
            ..limits
        })
    }

    fn build_search(&self, target: CheckTarget) -> Result<Search, Error> {
        if self.requests == 0 {
            return Err(Error::invalid(
                "`requests(0)` tests nothing: ask for 1 or more, or use `Servers::without_clients`",
            ));
        }

        let set_by_user: Vec<&str> = self.store.options.iter().map(|(name, _)| name.as_str()).collect();
        let mut search = Search::new(self.store.config(CLIENTS_MIN)?, target, &set_by_user);

        let settings = &mut search.settings;
        for &(fault, is_on) in &self.faults {
            settings.faults = if is_on {
                settings.faults.with(&[fault])
            } else {
                settings.faults.without(&[fault])
            };
        }
        if let Some(fault) = settings
            .faults
            .iter()
            .find(|fault| !Faults::INJECTABLE.contains(*fault))
        {
            return Err(Error::Invalid(format!(
                "a search can't inject `Fault::{fault:?}`: leave it out"
            )));
        }

        settings.workload.moves = self.requests.saturating_mul(STEPS_PER_REQUEST);
        settings.checks_progress = self.checks_progress;
        settings.checks_invariants = self.checks_invariants;
        if !self.varies_options {
            settings.varied_options.clear();
        }
        // Moves can fire timers early.
        if self.faults.contains(&(Fault::EarlyTimer, false)) && !settings.faults.contains(Fault::EarlyTimer) {
            search.shrinking = Shrinking::Timed;
        }
        Ok(search)
    }

    fn check_saved_run(&self, saved: &str, search: &Search) -> Result<Summary, Error> {
        // This runs nothing. It only verifies that the requested checks apply to the store.
        search.start().map_err(Error::invalid)?;

        let summary = replay::check(saved, search, &self.store)?;
        if !summary.guarantees.is_empty() && summary.answered == 0 {
            // No request was answered in the replay. The saved faults may be to blame, or the store may never answer at
            // all, in which case it must not pass. A few random runs tell the two cases apart.
            let limits = Limits {
                runs: Some(RUNS_AFTER_UNANSWERED_REPLAY),
                ..self.limits
            };
            self.check_random_runs(search, limits)?;
        }
        Ok(summary)
    }

    fn check_random_runs(&self, search: &Search, limits: Limits) -> Result<Summary, Error> {
        let mut shrinking_since = None;
        let mut has_warned = false;
        let verdict = search.run_on_threads(limits, &mut |progress| {
            let SearchProgress::Shrinking { seed, found, .. } = progress else {
                return;
            };
            let started = shrinking_since.get_or_insert_with(Instant::now);
            if !has_warned && started.elapsed() >= SHRINKING_NOTICE_DELAY {
                has_warned = true;
                let name = found.violation.name();
                let reason = found.summary();
                warn(&format!(
                    "The run with seed {seed} fails ({name}): {reason}\nLooking for a smaller run…"
                ));
            }
        });

        match verdict {
            SearchVerdict::Passed(summary) => Ok(*summary),
            SearchVerdict::Failed {
                run,
                seed,
                nondeterminism: Some(why),
                ..
            } => Err(report::unrepeatable_run(&run.counterexample, Seed(seed), &why)),
            SearchVerdict::Failed { run, seed, .. } => Err(report::shrunk_run(&run, Seed(seed), search, &self.store)),
            SearchVerdict::Invalid(why) => Err(Error::Invalid(why)),
        }
    }
}
