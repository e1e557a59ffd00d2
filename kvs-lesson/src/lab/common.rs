//! The tests that both labs have.

use kvs_process::store::Fault;
use kvs_sim::search::Search;

use crate::lab::failure::{Checked, LabFailure};
use crate::lab::run::{Run, S1, S2, S3, S4, S5, put};
use crate::lab::setup::Setup;

/// The numbers of random runs on three and on five servers. With them, a part takes a few seconds in the page.
const RUNS_OF_THREE: u32 = 30;
const RUNS_OF_FIVE: u32 = 15;

pub(crate) fn random_partitions(setup: &Setup) -> Result<Search, LabFailure> {
    let mut search = setup.servers(5).search(RUNS_OF_FIVE)?;
    search.hunt.faults = search.hunt.faults.without(&[Fault::Crash]);
    Ok(search)
}

pub(crate) fn random_crashes(setup: &Setup) -> Result<Search, LabFailure> {
    setup.search(RUNS_OF_THREE)
}

pub(crate) fn any_minority_lost(setup: &Setup) -> Checked {
    for (count, lost) in [(3, &[S1][..]), (3, &[S2]), (3, &[S3]), (5, &[S1, S2]), (5, &[S3, S4]), (5, &[S5, S1])] {
        let mut run = Run::in_real_time(&setup.servers(count))?;
        run.serve(&put("x", "1"))?;
        for &server in lost {
            run.crash_for_good(server)?;
        }
        run.finish()?;
    }
    Ok(())
}

pub(crate) fn all_restart(setup: &Setup) -> Checked {
    let mut run = Run::in_real_time(setup)?;
    run.serve(&put("x", "1"))?;
    run.reboot(&[S1, S2, S3])?;
    run.finish()
}
