//! Part 4 of the Raft lab: persistence. The scripts reboot a server right after it has told others about its vote, term
//! or log, and check that it still remembers.
//!
//! [`TestRun`] checks the consensus invariants after each step, so a script can fail even where it has no assertion.
//! Rule numbers refer to the book's section "Raft on one page".

use crate::lab::common::{all_restart, random_crashes};
use crate::lab::failure::ScriptResult;
use crate::lab::filter::link;
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::{TestRun, put};
use crate::lab::server::{S1, S2, S3};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "vote_survives",
        requirement: "A vote must be on disk before it is sent (rules 3 and 7).",
        section: "raft.html#the-server-in-the-middle",
        kind: TestKind::Script(vote_survives),
    },
    Test {
        name: "term_survives",
        requirement: "A term must be on disk before a message names it (rule 7).",
        section: "raft-log.html#saved-is-not-the-same-as-on-disk",
        kind: TestKind::Script(term_survives),
    },
    Test {
        name: "entries_survive",
        requirement: "A copy of an entry, even the leader's, counts only after it is on disk (rule 7).",
        section: "raft-log.html#saved-is-not-the-same-as-on-disk",
        kind: TestKind::Script(entries_survive),
    },
    Test {
        name: "repair_survives",
        requirement: "A changed log must be saved even if it hasn't grown (rule 7).",
        section: "raft-log.html#saved-is-not-the-same-as-on-disk",
        kind: TestKind::Script(repair_survives),
    },
    Test {
        name: "all_restart",
        requirement: "Servers that restart must rebuild their data and continue.",
        section: "raft-log.html#saved-is-not-the-same-as-on-disk",
        kind: TestKind::Script(all_restart),
    },
    Test {
        name: "random_crashes",
        requirement: "The store must be linearizable and make progress despite crashes.",
        section: "raft-proof.html#is-it-right-now",
        kind: TestKind::Random(random_crashes),
    },
];

/// Checks that a vote survives a reboot. S1 and S3 campaign in the same term, so a server that forgets its vote for S1
/// would elect S3 as a second leader.
fn vote_survives(setup: &TestSetup) -> ScriptResult {
    // A candidate votes for itself, so S1 has a vote to remember, too.
    for voter in [S2, S1] {
        let mut run = TestRun::manual(setup)?;
        run.time_out(S3)?;
        run.elect(S1, &[S2])?;
        run.reboot(&[voter])?;
        run.lose(link(voter, S3))?;
        run.round_trip(S3, &[voter])?;
    }
    Ok(())
}

fn term_survives(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.elect(S1, &[S2])?;

    // S3 misses the vote request, and learns the term from a heartbeat. This catches a server that only saves its term
    // when it votes.
    run.lose(link(S1, S3))?;
    run.heartbeat(S1)?;
    run.deliver(link(S1, S3))?;
    let term = run.term(S3)?;
    let has_replied = run.count(link(S3, S1)) > 0;

    // S3 only has to remember the term if it has used it in a reply.
    run.reboot(&[S3])?;
    run.ensure(
        !has_replied || run.term(S3)? >= term,
        format!("S3 replied in {term}, but forgets that term in a crash"),
    )
}

/// Commits an entry that only S1 and S2 store, and checks that each of them still has it after a reboot.
fn entries_survive(setup: &TestSetup) -> ScriptResult {
    for server in [S2, S1] {
        let mut run = TestRun::with_leader(setup, &[S2, S3])?;
        run.commit(S1, &[S2], put("x", "1"))?;
        let confirmed = run.last_index(server)?;
        run.reboot(&[server])?;
        run.ensure(
            run.last_index(server)? >= confirmed,
            format!("{server} loses a committed entry in a crash"),
        )?;
    }
    Ok(())
}

/// The new leader S3 replaces S1's conflicting entries, which makes S1's log shorter. This catches a server that only
/// saves its log when it grows.
fn repair_survives(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_diverged_logs(setup)?;
    run.replicate(S3, &[S1])?;
    let repaired = run.last_index(S1)?;
    run.reboot(&[S1])?;
    run.ensure(
        run.last_index(S1)? == repaired,
        "S1 confirmed S3's entries, but has a different log after a crash",
    )
}
