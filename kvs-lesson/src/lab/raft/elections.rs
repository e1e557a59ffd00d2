//! Part 1 of the Raft lab: terms, votes and heartbeats. No client sends a request, so a solution needs no log yet.
//!
//! [`TestRun`] checks the consensus invariants after each step, so a script can fail even where it has no assertion.
//! Rule numbers refer to the book's section "Raft on one page".

use kvs_process::time::Span;

use super::steps::expect_no_timer_restart;
use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::filter::link;
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::TestRun;
use crate::lab::server::{S1, S2, S3};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "first_leader",
        requirement: "The servers must elect a leader, and keep it while nothing fails.",
        section: "raft.html#who-leads",
        kind: TestKind::Script(first_leader),
    },
    Test {
        name: "majority_elects",
        requirement: "A candidate wins as soon as it has a majority of the votes, and not before (rule 1).",
        section: "raft.html#who-leads",
        kind: TestKind::Script(majority_elects),
    },
    Test {
        name: "one_vote",
        requirement: "A server votes for one candidate in a term (rule 2).",
        section: "raft.html#the-server-in-the-middle",
        kind: TestKind::Script(one_vote),
    },
    Test {
        name: "old_vote",
        requirement: "A vote counts only in its own term (rule 6).",
        section: "raft-log.html#messages-from-the-past",
        kind: TestKind::Script(old_vote),
    },
    Test {
        name: "split_vote",
        requirement: "Candidates that don't win must try again, at random times.",
        section: "raft-proof.html#will-it-ever-answer",
        kind: TestKind::Script(split_vote),
    },
    Test {
        name: "timer_runs_on",
        requirement: "A refused candidate or an old leader must not restart the election timer.",
        section: "raft-proof.html#raft-on-one-page",
        kind: TestKind::Script(timer_runs_on),
    },
    Test {
        name: "next_leader",
        requirement: "A leader that is cut off must be replaced, and must step down when it hears of the new term.",
        section: "raft.html#who-leads",
        kind: TestKind::Script(next_leader),
    },
];

/// Long enough for any election in progress to finish.
const SETTLE_TIME: Span = Span::from_secs(5);

fn first_leader(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::automatic(setup)?;
    run.wait(SETTLE_TIME)?;
    let leader = run.await_leader()?;
    let term = run.term(leader)?;
    run.wait(SETTLE_TIME)?;
    let still_leads = run.leads(leader) && run.term(leader)? == term;
    run.ensure(
        still_leads,
        format!("{leader} no longer leads {term}, although nothing has failed"),
    )
}

/// Checks that S1 doesn't win with two votes, but does with three. The run with four servers catches a candidate that
/// settles for exactly half. S2's duplicated vote catches one that counts replies instead of servers.
fn majority_elects(setup: &TestSetup) -> ScriptResult {
    for count in [4, 5] {
        let mut run = TestRun::manual(&setup.with_servers(count))?;
        run.time_out(S1)?;
        run.deliver(link(S1, S2))?;
        run.deliver_and_keep(link(S2, S1))?;
        run.deliver(link(S2, S1))?;
        run.ensure(
            !run.leads(S1),
            format!("S1 leads {count} servers, although only S2 has voted for it"),
        )?;

        run.round_trip(S1, &[S3])?;
        run.ensure(
            run.leads(S1),
            "no progress: S1 should lead, with its own vote and those of S2 and S3",
        )?;
    }
    Ok(())
}

/// S1 and S3 campaign in the same term. If S2 votes for both, that term has two leaders.
fn one_vote(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.time_out(S3)?;
    run.elect(S1, &[S2])?;
    // A heartbeat of the same term must not clear the vote.
    run.heartbeat(S1)?;
    run.deliver(link(S1, S2))?;
    run.round_trip(S3, &[S2])
}

fn old_vote(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(&setup.with_servers(5))?;
    run.time_out(S1)?;
    run.deliver(link(S1, S2))?;

    // S2's vote arrives now, and a duplicate arrives after S1 has started another election. S1 must not count either
    // copy in the new election.
    run.deliver_and_keep(link(S2, S1))?;
    run.campaign(S1, &[S3])?;
    run.deliver(link(S2, S1))?;
    run.ensure(
        !run.leads(S1),
        "S1 leads 5 servers, although only S3 has voted for it in this term",
    )
}

/// All servers time out together and vote for themselves, so the first election has no winner.
fn split_vote(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    for server in [S1, S2, S3] {
        run.time_out(server)?;
    }
    run.await_leader()?;
    Ok(())
}

fn timer_runs_on(setup: &TestSetup) -> ScriptResult {
    expect_no_timer_restart("a vote request that it must refuse", || {
        with_late_vote_request(setup, 1)
    })?;
    expect_no_timer_restart("a vote request from an earlier term", || {
        with_late_vote_request(setup, 2)
    })?;
    expect_no_timer_restart("a heartbeat from an earlier term", || {
        let mut run = TestRun::manual(setup)?;
        run.elect(S3, &[S2])?;
        run.elect(S1, &[S2])?;
        run.heartbeat(S3)?;
        Ok(run)
    })
}

/// Starts a run in which S2 has voted for S1 in `term`, and S3's vote request for term 1 is still in flight.
fn with_late_vote_request(setup: &TestSetup, term: u32) -> Result<TestRun, LabFailure> {
    let mut run = TestRun::manual(setup)?;
    run.time_out(S3)?;
    for _ in 0..term {
        run.time_out(S1)?;
    }
    run.deliver(link(S1, S2))?;
    Ok(run)
}

fn next_leader(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::automatic(setup)?;
    let old_leader = run.await_leader()?;
    let term = run.term(old_leader)?;
    run.cut_off(old_leader)?;
    run.await_leader()?;

    run.reconnect(old_leader)?;
    run.wait(SETTLE_TIME)?;
    run.ensure(
        run.term(old_leader)? > term,
        format!("{old_leader} stays in {term}, although a later term has a leader"),
    )
}
