//! Checks a saved run again, as a regression test.
//!
//! If the store's code has changed since the run was saved, the same inputs may lead to different events, and miss the
//! bug by luck. In that case, many similar runs are tried, too.

use kvs_process::store::guard::catch;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, RandomRuns, Tally, replay_checked, stall_after};
use kvs_search::moves::{Play, ReportedRun};
use kvs_search::search::Search;
use kvs_sim::{Recording, Runner};

use super::report;
use super::saved_run::{SavedRun, Script};
use crate::erased_store::ErasedStore;
use crate::{Error, Replayed, Summary};

/// How many seeds are tried if the run no longer happens exactly as it was saved.
const NEARBY_RUNS: u64 = 300;

/// If the saved run is timed, each of the [`NEARBY_RUNS`] lasts at least this much longer.
const EXTRA_TIME_MIN: Span = Span::from_secs(1);

/// Applies the checks of `search` to the run that is saved in `text`.
pub(super) fn check(text: &str, search: &Search, store: &ErasedStore) -> Result<Summary, Error> {
    let saved =
        SavedRun::parse(text, search.settings.config.clone()).map_err(|error| Error::Invalid(error.to_string()))?;
    let Recording { config, seed, .. } = &saved.recording;

    // The search that found the run may have varied some options, so the checks must use the saved values.
    let settings = RandomRuns {
        config: config.clone(),
        ..search.settings.clone()
    };
    let mut replays = Replays {
        settings,
        store,
        tally: Tally::default(),
    };

    let is_exact = saved.replays_exactly();
    let nearby_runs = if is_exact { 0 } else { NEARBY_RUNS };
    let nearby_seeds = (0..nearby_runs).map(|offset| seed.wrapping_add(offset));
    match &saved.script {
        Script::Moves(attack) => {
            replays.check_moves(&guarded(|| attack.play(config, *seed))?)?;
            for seed in nearby_seeds {
                replays.check_moves(&guarded(|| attack.play_nearby(config, seed))?)?;
            }
        }
        Script::Timed(script) => {
            replays.check(&saved.recording, saved.until, ReportedRun::timed)?;
            // With other latencies and timeouts, the same steps can take longer, so allow at least twice the time.
            let until = saved.until + saved.until.since(Time::ZERO).max(EXTRA_TIME_MIN);
            for seed in nearby_seeds {
                let nearby = guarded(|| script.play(config, seed, until))?;
                replays.check(&nearby, until, ReportedRun::timed)?;
            }
        }
    }

    let mut summary = Summary::new(&replays.settings, &replays.tally);
    summary.replayed = Some(if is_exact { Replayed::AsSaved } else { Replayed::Nearby });
    Ok(summary)
}

/// Checks the runs that come from one saved run, and counts those that pass.
struct Replays<'a> {
    settings: RandomRuns,
    store: &'a ErasedStore,
    tally: Tally,
}

impl Replays<'_> {
    fn check_moves(&mut self, play: &Play) -> Result<(), Error> {
        let runner = play.runner();
        self.check(runner.recording(), runner.now(), |found| {
            ReportedRun::from_moves(&play.until(found.at), found)
        })
    }

    /// Checks one run. If it violates safety, `to_reported` gives it the form in which it is reported.
    fn check(
        &mut self,
        recording: &Recording,
        until: Time,
        to_reported: impl FnOnce(Counterexample) -> ReportedRun,
    ) -> Result<(), Error> {
        let mut checks = self.settings.checks();
        if let Some(mut found) = replay_checked(&mut checks, recording, until) {
            // Leave the inputs after the failure out of the report.
            found.recording.truncate(found.at.into());
            return Err(report::failed_run(&to_reported(found), self.store));
        }

        if self.settings.checks_progress
            && let Some(stall) = stall_after(recording, &mut self.tally)
        {
            return Err(report::failed_run(&ReportedRun::timed(stall), self.store));
        }

        let runner = Runner::until(recording.clone(), until);
        self.tally.add(&runner, &checks, &self.settings.guarantees());
        Ok(())
    }
}

/// Plays a script. One that was saved for another store can make the user's code panic.
fn guarded<T>(play: impl FnOnce() -> T) -> Result<T, Error> {
    catch(play).map_err(|panic| Error::Invalid(format!("this is no saved run of this store: {panic}")))
}
