//! Checks a saved run again, as a regression test.
//!
//! If the store's code has changed since the run was saved, the same inputs may lead to different events, and miss the
//! bug by luck. In that case, the saved requests and faults are also tried with many other seeds.

use kvs_process::store::guard::catch;
use kvs_process::time::{Span, Time};
use kvs_sim::explore::{Tally, replay_checked, stall_after};
use kvs_sim::search::Search;
use kvs_sim::{Recording, Runner};

use super::report::{self, StoryForm};
use super::saved_run::SavedRun;
use crate::erased_store::ErasedStore;
use crate::{Error, Replayed, Summary};

/// How many seeds are tried if the run no longer happens exactly as it was saved.
const NEARBY_RUNS: u64 = 300;

/// Each of the [`NEARBY_RUNS`] lasts at least this much longer than the saved run.
const EXTRA_TIME_MIN: Span = Span::from_secs(1);

/// Applies the checks of `search` to the run that is saved in `text`.
pub(super) fn check(text: &str, search: &Search, store: &ErasedStore) -> Result<Summary, Error> {
    let saved =
        SavedRun::parse(text, search.settings.config.clone()).map_err(|error| invalid_run(&error.to_string()))?;
    let recording = &saved.recording;

    // The search that found the run may have varied some options, so the checks must use the saved values.
    let mut search = search.clone();
    search.settings.config = recording.config.clone();
    let mut tally = Tally::default();
    check_run(recording, saved.until, &search, store, &mut tally)?;

    let is_exact = saved.replays_exactly();
    if !is_exact {
        // With other latencies and timeouts, the same steps can take longer, so allow at least twice the time.
        let extra_time = saved.until.since(Time::ZERO).max(EXTRA_TIME_MIN);
        let until = saved.until + extra_time;
        for offset in 0..NEARBY_RUNS {
            let seed = recording.seed.wrapping_add(offset);
            let nearby = catch(|| saved.script.play(&recording.config, seed, until))
                .map_err(|panic| invalid_run(&panic.to_string()))?;
            check_run(&nearby, until, &search, store, &mut tally)?;
        }
    }

    let mut summary = Summary::new(&search.settings, &tally);
    summary.replayed = Some(if is_exact { Replayed::AsSaved } else { Replayed::Nearby });
    Ok(summary)
}

/// Checks one run, and adds it to `tally` if it passes.
fn check_run(
    recording: &Recording,
    until: Time,
    search: &Search,
    store: &ErasedStore,
    tally: &mut Tally,
) -> Result<(), Error> {
    let mut checks = search.settings.checks();
    if let Some(mut found) = replay_checked(&mut checks, recording, until) {
        // Leave the inputs after the failure out of the report.
        found.recording.truncate(found.at.into());
        return Err(report::failed_run(&found, StoryForm::for_search(search), store));
    }

    if search.settings.checks_progress
        && let Some(stall) = stall_after(recording, tally)
    {
        return Err(report::failed_run(&stall, StoryForm::Recorded, store));
    }

    tally.add(
        &Runner::until(recording.clone(), until),
        &checks,
        &search.settings.guarantees(),
    );
    Ok(())
}

fn invalid_run(reason: &str) -> Error {
    Error::Invalid(format!("this is no saved run of this store: {reason}"))
}
