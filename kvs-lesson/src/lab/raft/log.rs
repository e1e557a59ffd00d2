//! Part 2 of the Raft lab: replicating and committing entries under a single leader, S1.
//!
//! [`TestRun`] checks the consensus invariants after each step, so a script can fail even where it has no assertion.
//! Rule numbers refer to the book's section "Raft on one page".

use crate::lab::failure::ScriptResult;
use crate::lab::filter::{link, replies};
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::{TestRun, put};
use crate::lab::server::{S1, S2, S3, S4};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "put_and_get",
        requirement: "Every server must execute each put. A later get must return the value that was written.",
        section: "raft-log.html#when-is-a-write-safe",
        kind: TestKind::Script(put_and_get),
    },
    Test {
        name: "majority_commits",
        requirement: "An entry is committed only when a majority has it (rule 4).",
        section: "raft-log.html#when-is-a-write-safe",
        kind: TestKind::Script(majority_commits),
    },
    Test {
        name: "follower_lost",
        requirement: "The leader and one follower are a majority of three.",
        section: "raft-proof.html#will-it-ever-answer",
        kind: TestKind::Script(follower_lost),
    },
    Test {
        name: "lost_appends",
        requirement: "A leader must send entries again until the follower has them.",
        section: "raft-proof.html#will-it-ever-answer",
        kind: TestKind::Script(lost_appends),
    },
];

fn put_and_get(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S2, S3], put("x", "1"))?;
    for server in [S1, S2, S3] {
        run.ensure(
            run.executed(server) > 0,
            format!("{server}'s status shows no committed entry after a put"),
        )?;
    }
    run.finish()
}

/// Checks that the leader doesn't commit an entry that only two servers have. The run with four servers catches a
/// leader that settles for exactly half. S2's duplicated reply catches one that counts replies instead of servers.
fn majority_commits(setup: &TestSetup) -> ScriptResult {
    for count in [4, 5] {
        let mut run = TestRun::with_leader(&setup.with_servers(count), &[S2, S3, S4])?;
        run.request(S1, put("x", "1"))?;
        run.heartbeat(S1)?;
        run.deliver(link(S1, S2))?;
        run.deliver_and_keep(link(S2, S1))?;
        run.replicate(S1, &[S2])?;

        let is_pending = run.executed(S1) < run.last_index(S1)? && run.count(replies()) == 0;
        run.ensure(
            is_pending,
            format!("S1 commits or answers a put that only 2 of {count} servers have"),
        )?;
    }
    Ok(())
}

/// Cuts off each follower in turn, so the leader can't depend on a particular one.
fn follower_lost(setup: &TestSetup) -> ScriptResult {
    for (lost, other) in [(S2, S3), (S3, S2)] {
        let mut run = TestRun::with_leader(setup, &[S2, S3])?;
        run.cut_off(lost)?;
        run.commit(S1, &[other], put("x", "1"))?;
        run.finish()?;
    }
    Ok(())
}

/// S3 misses two writes, and must catch up without any new request to prompt the leader.
fn lost_appends(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S2], put("x", "1"))?;
    run.commit(S1, &[S2], put("x", "2"))?;
    run.lose(link(S1, S3))?;
    run.replicate(S1, &[S3])?;
    run.finish()
}
