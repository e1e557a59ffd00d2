//! Part 6: snapshots replace the beginning of the log.

use kvs_sim::search::Search;

use super::retries::{late_retry, random_retries};
use crate::lab::failure::{Checked, LabFailure};
use crate::lab::grader::{Test, tests};
use crate::lab::run::{Run, S1, S2, S3, Server, link, put};
use crate::lab::setup::Setup;

pub(super) const TESTS: &[Test] = tests! {
    short_logs, "reference/raft-lab.html#snapshots",
        "Each server takes a snapshot when its log has `snapshot_after` executed entries.";
    snapshot_survives, "reference/raft-lab.html#snapshots",
        "A server that restarts must begin with its snapshot.";
    empty_log_votes, "reference/raft-lab.html#snapshots",
        "The index and term of a snapshot stand in for its last entry (rule 9).";
    far_behind, "reference/raft-lab.html#snapshots",
        "If a follower needs entries that the leader has deleted, it must get the snapshot and save it.";
    late_snapshot, "reference/raft-lab.html#snapshots",
        "A snapshot that arrives late must not undo commits or remove entries (rule 12).";
    entries_after_snapshot, "reference/raft-lab.html#snapshots",
        "If a snapshot matches its log, a follower keeps the entries after it (rule 12).";
    retry_after_snapshot, "reference/raft-lab.html#snapshots",
        "A snapshot must contain the client table.";
    => random_snapshots, "reference/raft-lab.html#snapshots",
        "The store must be linearizable and make progress, with snapshots and retries.";
};

/// Starts a run in which S1 and S2 have `x=1` only in their snapshots. S3 has heard of no write.
///
/// Each test begins with it, so that servers without snapshots pass none.
fn with_snapshots(setup: &Setup, snapshot_after: usize) -> Result<Run, LabFailure> {
    let mut run = Run::with_leader(&setup.snapshot_after(snapshot_after), &[S2, S3])?;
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

fn expect_short_log(run: &Run, server: Server, snapshot_after: usize) -> Checked {
    let kept = run.log(server)?.len();
    let reason = format!("{server}'s log still has {kept} executed entries, and `snapshot_after` is {snapshot_after}");
    run.expect(kept <= snapshot_after, reason)
}

fn short_logs(setup: &Setup) -> Checked {
    let mut run = with_snapshots(setup, 3)?;
    run.cut_off(S3)?;
    run.finish()
}

fn snapshot_survives(setup: &Setup) -> Checked {
    let mut run = with_snapshots(setup, 3)?;
    run.cut_off(S3)?;
    // A server need not sync for a snapshot, but it must for the next entry.
    run.commit(S1, &[S2], put("z", "1"))?;
    run.reboot(&[S1, S2])?;
    for server in [S1, S2] {
        run.expect(run.executed(server) > 0, format!("{server} restarts without a snapshot"))?;
    }
    run.finish()
}

fn empty_log_votes(setup: &Setup) -> Checked {
    let mut run = with_snapshots(setup, 1)?;
    expect_defeat(&mut run)?;

    // Now the log that is behind has an entry of the same term, and the one that is ahead has none.
    let mut run = Run::with_leader(&setup.snapshot_after(1), &[S2, S3])?;
    run.request(S1, put("x", "1"))?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S3))?;
    run.commit(S1, &[S2], put("x", "2"))?;
    expect_defeat(&mut run)?;
    run.elect(S2, &[S3])
}

/// The invariants don't see an entry that is committed and deleted in one step.
fn expect_defeat(run: &mut Run) -> Checked {
    run.campaign(S3, &[S2])?;
    run.expect(!run.leads(S3), "S3 leads, although it lacks entries that are in S2's snapshot")
}

fn far_behind(setup: &Setup) -> Checked {
    for restarts in [false, true] {
        let mut run = with_snapshots(setup, 1)?;
        run.replicate(S1, &[S3])?;
        if restarts {
            run.reboot(&[S3])?;
            run.expect(run.length(S3)? == run.length(S1)?, "S3 confirmed S1's log, but loses it in a crash")?;
        }
        // Only a leader's data reaches a client.
        run.elect(S3, &[S1, S2])?;
        run.finish()?;
    }
    Ok(())
}

fn late_snapshot(setup: &Setup) -> Checked {
    /// Enough for a mismatch, the snapshot, entries after it, and their commit.
    const ROUNDS: u32 = 4;
    let mut run = with_snapshots(setup, 3)?;
    for round in 0..ROUNDS {
        run.request(S1, put("z", &round.to_string()))?;
        run.heartbeat(S1)?;
        // Each round repeats the messages of all earlier ones.
        for _ in 0..run.count(link(S1, S3)) {
            let stored = run.length(S3)?;
            run.repeat_oldest(link(S1, S3))?;
            run.deliver_oldest(link(S1, S3))?;
            run.expect(run.length(S3)? >= stored, "a late message makes S3 drop entries that it has confirmed")?;
        }
        run.deliver(link(S3, S1))?;
    }
    Ok(())
}

fn entries_after_snapshot(setup: &Setup) -> Checked {
    with_snapshots(setup, 1)?;
    let mut run = Run::with_leader(&setup.snapshot_after(1), &[S2, S3])?;
    for (value, follower) in [("1", S2), ("2", S3)] {
        run.request(S1, put("x", value))?;
        run.heartbeat(S1)?;
        run.deliver(link(S1, follower))?;
    }
    // S3's reply for both entries is late. S1 commits the first with S2, deletes it, and sends S3 the snapshot.
    let stored = run.length(S3)?;
    run.deliver(link(S2, S1))?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S3))?;
    run.expect(run.length(S3)? >= stored, "a snapshot makes S3 drop later entries, which it has confirmed")
}

fn retry_after_snapshot(setup: &Setup) -> Checked {
    with_snapshots(setup, 1)?;
    late_retry(&setup.snapshot_after(1))
}

fn random_snapshots(setup: &Setup) -> Result<Search, LabFailure> {
    with_snapshots(setup, 3)?;
    random_retries(&setup.snapshot_after(3))
}
