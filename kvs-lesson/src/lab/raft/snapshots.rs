//! Part 6 of the Raft lab: replacing the beginning of the log with a snapshot.
//!
//! The option `snapshot_after` says how many executed entries trigger a snapshot. These tests set it so low that a few
//! writes are enough.
//!
//! [`TestRun`] checks the consensus invariants after each step, so a script can fail even where it has no assertion.
//! Rule numbers refer to the book's section "Raft on one page".

use kvs_search::search::Search;

use super::retries::{late_retry, random_retries};
use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::filter::link;
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::{TestRun, put};
use crate::lab::server::{S1, S2, S3, TestServer};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "short_logs",
        requirement: "Each server takes a snapshot when its log has `snapshot_after` executed entries.",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(short_logs),
    },
    Test {
        name: "snapshot_survives",
        requirement: "A server that restarts must begin with its snapshot.",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(snapshot_survives),
    },
    Test {
        name: "empty_log_votes",
        requirement: "The index and term of a snapshot stand in for its last entry (rule 9).",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(empty_log_votes),
    },
    Test {
        name: "far_behind",
        requirement: "If a follower needs entries that the leader has deleted, it must get the snapshot and save it.",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(far_behind),
    },
    Test {
        name: "late_snapshot",
        requirement: "A snapshot that arrives late must not undo commits or remove entries (rule 12).",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(late_snapshot),
    },
    Test {
        name: "entries_after_snapshot",
        requirement: "If a snapshot matches its log, a follower keeps the entries after it (rule 12).",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(entries_after_snapshot),
    },
    Test {
        name: "retry_after_snapshot",
        requirement: "A snapshot must contain the client table.",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Script(retry_after_snapshot),
    },
    Test {
        name: "random_snapshots",
        requirement: "The store must be linearizable and make progress, with snapshots and retries.",
        section: "reference/raft-lab.html#snapshots",
        kind: TestKind::Random(random_snapshots),
    },
];

/// A value for `snapshot_after` with which a log is empty whenever all of its entries are executed.
const EVERY_ENTRY: usize = 1;
/// A value for `snapshot_after` with which some executed entries can remain in the log.
const FEW_ENTRIES: usize = 3;

/// Starts a run in which S1 and S2 have `x=1` only in their snapshots, and S3 has missed all writes.
///
/// This fails if the servers take no snapshots. Every test in this module calls it first, even if it doesn't need the
/// run, so that a solution without snapshots passes no test.
fn with_snapshots(setup: &TestSetup, snapshot_after: usize) -> Result<TestRun, LabFailure> {
    let mut run = TestRun::with_leader(&setup.with_snapshot_after(snapshot_after), &[S2, S3])?;
    run.commit(S1, &[S2], put("x", "1"))?;
    for value in 1..=snapshot_after {
        run.commit(S1, &[S2], put("y", &value.to_string()))?;
    }
    for server in [S1, S2] {
        expect_short_log(&run, server, snapshot_after)?;
    }
    run.lose(link(S1, S3))?;
    Ok(run)
}

fn expect_short_log(run: &TestRun, server: TestServer, snapshot_after: usize) -> ScriptResult {
    let kept = run.log(server)?.len();
    let reason = format!("{server}'s log still has {kept} executed entries, and `snapshot_after` is {snapshot_after}");
    run.ensure(kept <= snapshot_after, reason)
}

fn short_logs(setup: &TestSetup) -> ScriptResult {
    let mut run = with_snapshots(setup, FEW_ENTRIES)?;
    run.cut_off(S3)?;
    run.finish()
}

fn snapshot_survives(setup: &TestSetup) -> ScriptResult {
    let mut run = with_snapshots(setup, FEW_ENTRIES)?;
    run.cut_off(S3)?;

    // A server doesn't have to sync its disk after taking a snapshot. One more entry forces it to.
    run.commit(S1, &[S2], put("z", "1"))?;
    run.reboot(&[S1, S2])?;
    for server in [S1, S2] {
        run.ensure(
            run.executed(server) > 0,
            format!("{server} restarts without a snapshot"),
        )?;
    }
    run.finish()
}

/// S2 has all of its entries in a snapshot, and must still recognize that S3's log is behind.
fn empty_log_votes(setup: &TestSetup) -> ScriptResult {
    let mut run = with_snapshots(setup, EVERY_ENTRY)?;
    expect_defeat(&mut run)?;

    // This time, S3 has one entry of the current term. Its log looks longer than S2's empty one, but is still behind.
    let mut run = TestRun::with_leader(&setup.with_snapshot_after(EVERY_ENTRY), &[S2, S3])?;
    run.request(S1, put("x", "1"))?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S3))?;
    run.commit(S1, &[S2], put("x", "2"))?;
    expect_defeat(&mut run)?;
    run.elect(S2, &[S3])
}

/// Checks that S3 can't win S2's vote. This needs an explicit assertion, because the invariants never see an entry that
/// is committed and moved into a snapshot in the same step.
fn expect_defeat(run: &mut TestRun) -> ScriptResult {
    run.campaign(S3, &[S2])?;
    run.ensure(
        !run.leads(S3),
        "S3 leads, although it lacks entries that are in S2's snapshot",
    )
}

fn far_behind(setup: &TestSetup) -> ScriptResult {
    for restarts in [false, true] {
        let mut run = with_snapshots(setup, EVERY_ENTRY)?;
        run.replicate(S1, &[S3])?;
        if restarts {
            run.reboot(&[S3])?;
            run.ensure(
                run.last_index(S3)? == run.last_index(S1)?,
                "S3 confirmed S1's log, but loses it in a crash",
            )?;
        }

        // Clients only read from the leader, so S3 has to lead for the test to see its data.
        run.elect(S3, &[S1, S2])?;
        run.finish()?;
    }
    Ok(())
}

fn late_snapshot(setup: &TestSetup) -> ScriptResult {
    /// One round each for the leader to find the mismatch, send the snapshot, send later entries, and commit them.
    const ROUNDS: u32 = 4;
    let mut run = with_snapshots(setup, FEW_ENTRIES)?;
    for round in 0..ROUNDS {
        run.request(S1, put("z", &round.to_string()))?;
        run.heartbeat(S1)?;

        // A copy of each message stays in flight, so each round also redelivers the messages of all earlier rounds.
        for _ in 0..run.count(link(S1, S3)) {
            let stored = run.last_index(S3)?;
            run.duplicate_oldest(link(S1, S3))?;
            run.deliver_oldest(link(S1, S3))?;
            run.ensure(
                run.last_index(S3)? >= stored,
                "a late message makes S3 drop entries that it has confirmed",
            )?;
        }
        run.deliver(link(S3, S1))?;
    }
    Ok(())
}

fn entries_after_snapshot(setup: &TestSetup) -> ScriptResult {
    with_snapshots(setup, EVERY_ENTRY)?;
    let mut run = TestRun::with_leader(&setup.with_snapshot_after(EVERY_ENTRY), &[S2, S3])?;
    for (value, follower) in [("1", S2), ("2", S3)] {
        run.request(S1, put("x", value))?;
        run.heartbeat(S1)?;
        run.deliver(link(S1, follower))?;
    }

    // S3 has both entries, but its reply is delayed. Meanwhile, S1 commits the first entry with S2, replaces it with a
    // snapshot, and sends that snapshot to S3.
    let stored = run.last_index(S3)?;
    run.deliver(link(S2, S1))?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S3))?;
    run.ensure(
        run.last_index(S3)? >= stored,
        "a snapshot makes S3 drop later entries, which it has confirmed",
    )
}

fn retry_after_snapshot(setup: &TestSetup) -> ScriptResult {
    with_snapshots(setup, EVERY_ENTRY)?;
    late_retry(&setup.with_snapshot_after(EVERY_ENTRY))
}

fn random_snapshots(setup: &TestSetup) -> Result<Search, LabFailure> {
    with_snapshots(setup, FEW_ENTRIES)?;
    random_retries(&setup.with_snapshot_after(FEW_ENTRIES))
}
