//! The tests that the Paxos and Raft labs share. They know nothing about a protocol's messages or timers, and only
//! inject faults and send requests.

use kvs_process::store::Fault;
use kvs_search::search::Search;

use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::run::{TestRun, put};
use crate::lab::server::{S1, S2, S3, S4, S5, TestServer};
use crate::lab::setup::TestSetup;

// The numbers of random runs are small, so that the playground can grade a part of a lab in a few seconds.
const RUNS_WITH_CRASHES: u32 = 30;
const RUNS_WITH_PARTITIONS: u32 = 15;

/// Configures a search through random runs with five servers. No server crashes, because the reader only adds
/// persistence in a later part of the lab.
pub(crate) fn random_partitions(setup: &TestSetup) -> Result<Search, LabFailure> {
    let mut search = setup.with_servers(5).search(RUNS_WITH_PARTITIONS)?;
    search.settings.faults = search.settings.faults.without(&[Fault::Crash]);
    Ok(search)
}

/// Searches runs of three servers, with crashes as well as network faults.
pub(crate) fn random_crashes(setup: &TestSetup) -> Result<Search, LabFailure> {
    setup.search(RUNS_WITH_CRASHES)
}

/// Checks that the cluster survives the loss of a minority. Every server is lost at least once, so no server can be a
/// single point of failure.
pub(crate) fn any_minority_lost(setup: &TestSetup) -> ScriptResult {
    for server in [S1, S2, S3] {
        survive_loss(&setup.with_servers(3), &[server])?;
    }
    for pair in [[S1, S2], [S3, S4], [S5, S1]] {
        survive_loss(&setup.with_servers(5), &pair)?;
    }
    Ok(())
}

/// Writes a value, and crashes the `lost` servers. The others must still have the value, and accept new writes.
fn survive_loss(setup: &TestSetup, lost: &[TestServer]) -> ScriptResult {
    let mut run = TestRun::automatic(setup)?;
    run.serve(&put("x", "1"))?;
    for &server in lost {
        run.crash_permanently(server)?;
    }
    run.finish()
}

/// Writes a value, and reboots all servers, so that the value can only survive on disk.
pub(crate) fn all_restart(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::automatic(setup)?;
    run.serve(&put("x", "1"))?;
    run.reboot(&[S1, S2, S3])?;
    run.finish()
}
