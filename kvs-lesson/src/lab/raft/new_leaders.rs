//! Part 3 of the Raft lab: keeping the logs consistent when the leader changes.
//!
//! Several scripts start from [`TestRun::with_diverged_logs`]. In that state, the old leader S1 has a long log of
//! uncommitted entries, while the new leader S3 has committed a different entry with S2.
//!
//! [`TestRun`] checks the consensus invariants after each step, so a script can fail even where it has no assertion.
//! Rule numbers refer to the book's section "Raft on one page".

use super::steps::{HEARTBEATS_MAX, expect_no_timer_restart};
use crate::lab::common::{any_minority_lost, random_partitions};
use crate::lab::failure::ScriptResult;
use crate::lab::filter::{link, replies};
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::{TestRun, get, put};
use crate::lab::server::{S1, S2, S3, S4, S5};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "old_leader",
        requirement: "A server rejects entries from the leader of an earlier term (rule 5).",
        section: "raft-log.html#messages-from-the-past",
        kind: TestKind::Script(old_leader),
    },
    Test {
        name: "log_behind",
        requirement: "A candidate whose log is behind gets no vote (rule 8).",
        section: "raft-log.html#not-every-server-may-lead",
        kind: TestKind::Script(log_behind),
    },
    Test {
        name: "long_old_log",
        requirement: "A log that ends in an earlier term is behind, even if it is longer (rule 9).",
        section: "raft-log.html#not-every-server-may-lead",
        kind: TestKind::Script(long_old_log),
    },
    Test {
        name: "short_new_log",
        requirement: "A log that ends in a later term is ahead, even if it is shorter (rule 9).",
        section: "raft-log.html#not-every-server-may-lead",
        kind: TestKind::Script(short_new_log),
    },
    Test {
        name: "refused_candidate",
        requirement: "A later term alone must not restart a follower's election timer.",
        section: "raft-proof.html#raft-on-one-page",
        kind: TestKind::Script(refused_candidate),
    },
    Test {
        name: "vote_stays",
        requirement: "Only a new term clears a vote; a message from the leader doesn't (rule 2).",
        section: "raft.html#the-server-in-the-middle",
        kind: TestKind::Script(vote_stays),
    },
    Test {
        name: "conflicts",
        requirement: "A follower drops the entries that its leader contradicts (rule 11).",
        section: "raft-repair.html#repairing-a-followers-log",
        kind: TestKind::Script(conflicts),
    },
    Test {
        name: "wrong_beginning",
        requirement: "Leader and follower must go back to where they agree (rule 10).",
        section: "raft-repair.html#repairing-a-followers-log",
        kind: TestKind::Script(wrong_beginning),
    },
    Test {
        name: "unchecked_commit",
        requirement: "A follower commits only entries that it has checked against the leader's log.",
        section: "raft-repair.html#repairing-a-followers-log",
        kind: TestKind::Script(unchecked_commit),
    },
    Test {
        name: "late_append",
        requirement: "A follower keeps entries that its leader doesn't contradict (rule 12).",
        section: "raft-repair.html#repairing-a-followers-log",
        kind: TestKind::Script(late_append),
    },
    Test {
        name: "old_copies",
        requirement: "A leader counts only copies that were confirmed in its term (rule 6).",
        section: "raft-log.html#messages-from-the-past",
        kind: TestKind::Script(old_copies),
    },
    Test {
        name: "figure_8",
        requirement: "A leader counts copies only for entries of its own term (rule 13).",
        section: "raft-repair.html#when-a-majority-is-not-enough",
        kind: TestKind::Script(figure_8),
    },
    Test {
        name: "figure_8_in_batches",
        requirement: "Rule 13 also holds before a leader's own entry arrives.",
        section: "raft-repair.html#when-a-majority-is-not-enough",
        kind: TestKind::Script(figure_8_in_batches),
    },
    Test {
        name: "old_leader_reads",
        requirement: "A leader that may have been replaced must not answer a read alone (rule 14).",
        section: "raft-repair.html#reads",
        kind: TestKind::Script(old_leader_reads),
    },
    Test {
        name: "leads_again",
        requirement: "A leader that steps down must start its election timer.",
        section: "raft-proof.html#will-it-ever-answer",
        kind: TestKind::Script(leads_again),
    },
    Test {
        name: "any_minority_lost",
        requirement: "Any majority must be able to serve clients without losing a confirmed write.",
        section: "raft-proof.html#will-it-ever-answer",
        kind: TestKind::Script(any_minority_lost),
    },
    Test {
        name: "random_partitions",
        requirement: "The store must be linearizable and make progress on a bad network.",
        section: "raft-proof.html#is-it-right-now",
        kind: TestKind::Random(random_partitions),
    },
];

/// A number of entries that takes several messages to send, if the leader uses small batches.
const LONG_BACKLOG: u32 = 6;

fn old_leader(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_diverged_logs(setup)?;
    let before = run.log(S2)?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S2))?;
    run.ensure(run.log(S2)? == before, "S2 changes its log for S1, whose term is over")
}

/// S3 campaigns although it has missed a committed entry. S2 must refuse to vote for it.
fn log_behind(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S2, S3], put("x", "1"))?;
    run.commit(S1, &[S2], put("x", "2"))?;
    run.campaign(S3, &[S2])
}

/// S1 has the longest log, but lacks the entry that S3 has committed, so S2 must not vote for it.
fn long_old_log(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_diverged_logs(setup)?;
    run.depose(S1, S2)?;
    run.campaign(S1, &[S2])
}

/// S1 must vote for S2, whose log is shorter but ends in a later term. See
/// <https://github.com/hashicorp/raft/issues/94>.
fn short_new_log(setup: &TestSetup) -> ScriptResult {
    TestRun::with_diverged_logs(setup)?.elect(S2, &[S1])
}

/// Checks that a server doesn't restart its election timer when it refuses a vote. Otherwise, a candidate that can't
/// win could keep the other servers from starting an election.
fn refused_candidate(setup: &TestSetup) -> ScriptResult {
    expect_no_timer_restart("a candidate whose log is behind", || {
        let mut run = TestRun::with_leader(setup, &[S2, S3])?;
        run.commit(S1, &[S2], put("x", "1"))?;
        run.time_out(S3)?;
        Ok(run)
    })
}

/// S2 votes for S1, receives its heartbeat, and must then refuse S3 in the same term.
///
/// `one_vote` tests the same rule, but can miss the bug if a new leader appends a no-op entry. That entry puts S2's log
/// ahead of S3's, so S2 refuses S3 even if it has forgotten its vote. In this test, S2 can't append the no-op, because
/// it lacks an earlier entry.
fn vote_stays(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S3], put("x", "1"))?;
    run.depose(S1, S2)?;
    run.deliver(link(S2, S3))?;

    run.time_out(S3)?;
    run.elect(S1, &[S2])?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S2))?;
    run.round_trip(S3, &[S2])
}

fn conflicts(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_diverged_logs(setup)?;
    run.clear_links(S3, &[S1])?;
    run.replicate(S3, &[S1])?;
    run.ensure(
        run.last_index(S1)? == run.last_index(S3)?,
        "S1 keeps entries that come after a conflict with S3's log",
    )?;
    run.finish()
}

fn wrong_beginning(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_diverged_logs(setup)?;
    // A new leader starts sending from the end of its own log. S1 has a different entry at that index, so it must
    // reject the message and make S2 back up.
    run.elect(S2, &[S3])?;
    run.clear_links(S2, &[S1])?;
    run.commit(S2, &[S1], put("y", "5"))?;
    run.finish()
}

/// Checks that a follower only commits entries that it has compared with the leader's log.
///
/// While repairing S1's log, the leader may go back further than necessary. A batch can then end before S1's
/// conflicting entries, but carry a commit index that covers them. S1 must not commit those entries.
fn unchecked_commit(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    for value in 1..=LONG_BACKLOG {
        run.request(S1, put("y", &value.to_string()))?;
    }
    run.await_reply(S1, &[S2, S3])?;
    run.deliver(replies())?;

    run.diverge()?;
    run.elect(S2, &[S3])?;
    run.replicate(S2, &[S1])
}

/// S2 receives all of the leader's messages a second time. The older messages lack the latest entries, but S2 must not
/// remove those entries from its log.
fn late_append(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.heartbeat(S1)?;
    for value in ["1", "2"] {
        run.request(S1, put("x", value))?;
        run.heartbeat(S1)?;
    }
    run.deliver_and_keep(link(S1, S2))?;

    let stored = run.last_index(S2)?;
    for _ in 0..run.count(link(S1, S2)) {
        run.deliver_oldest(link(S1, S2))?;
        run.ensure(
            run.last_index(S2)? >= stored,
            "a late message makes S2 drop entries that it has confirmed",
        )?;
    }
    run.finish()
}

/// S1 leads in two terms, and writes different entries at the same indexes in each. In the second term, it must not
/// count an acknowledgment that S2 sent in the first.
fn old_copies(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(&setup.with_servers(5), &[S2, S3, S4, S5])?;
    for value in ["1", "2", "3", "4"] {
        run.request(S1, put("x", value))?;
    }
    run.heartbeat(S1)?;
    run.deliver(link(S1, S2))?;
    run.deliver_and_keep(link(S2, S1))?;

    // S3 overwrites S1's copies of the entries that S2 has acknowledged. S1 then leads again, and reuses their indexes.
    run.elect(S3, &[S4, S5])?;
    run.clear_links(S3, &[S1])?;
    run.commit(S3, &[S1, S4], put("x", "5"))?;
    run.elect(S1, &[S4, S5])?;
    run.request(S1, put("x", "6"))?;
    run.replicate(S1, &[S4])?;
    run.deliver(link(S2, S1))?;
    run.ensure(
        run.executed(S1) < run.last_index(S1)?,
        "S1 commits an entry that only 2 of 5 servers have",
    )
}

/// Figure 8 of the Raft paper, with three servers: an entry from an earlier term can be overwritten even after it has
/// reached a majority.
fn figure_8(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.request(S1, put("x", "1"))?;
    run.elect(S3, &[S2])?;
    run.request(S3, put("x", "2"))?;

    run.depose(S1, S2)?;
    run.elect(S1, &[S2])?;
    run.replicate(S1, &[S2])?;
    run.heartbeat(S1)?;

    // S1 and S2, a majority, now have `x=1`. But S3's last entry is from a later term, so unless S1 has also replicated
    // an entry of its new term, S3 can still win and overwrite `x=1`.
    run.depose(S3, S2)?;
    run.campaign(S3, &[S2])?;
    run.finish()
}

/// S1 is reelected, and appends an entry in its new term. If it sends small batches, its old entries reach S2 first,
/// and it must not commit them until the new entry has followed.
fn figure_8_in_batches(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    // Some solutions only commit their no-op at the next heartbeat. Let that happen before measuring `committed`.
    run.heartbeat(S1)?;
    for value in 1..=LONG_BACKLOG {
        run.request(S1, put("x", &value.to_string()))?;
    }
    let committed = run.executed(S1);
    let last_old_index = run.last_index(S1)?;

    run.depose(S1, S2)?;
    run.elect(S1, &[S2])?;
    run.request(S1, put("y", "1"))?;
    for _ in 0..HEARTBEATS_MAX {
        run.round_trip(S1, &[S2])?;
        if run.last_index(S2)? > last_old_index {
            break;
        }
        run.ensure(
            run.executed(S1) == committed,
            "S1 commits entries before an entry of its own term reaches a majority",
        )?;
        run.heartbeat(S1)?;
    }
    Ok(())
}

/// Sends a read to the old leader S1, which doesn't know that S3 has taken over and changed `x`. If S1 answers from its
/// own data, the read is stale.
fn old_leader_reads(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S2, S3], put("x", "1"))?;
    run.elect(S3, &[S2])?;
    run.commit(S3, &[S2], put("x", "2"))?;
    run.request(S1, get("x"))?;
    run.deliver(replies())?;
    run.finish()
}

fn leads_again(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(setup, &[S2, S3])?;
    run.commit(S1, &[S3], put("x", "1"))?;
    // Once S3 is cut off, only S1 can win an election, because S2 lacks the write.
    run.cut_off(S3)?;
    run.depose(S1, S2)?;
    run.finish()
}
