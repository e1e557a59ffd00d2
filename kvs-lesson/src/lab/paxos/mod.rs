//! The tests of the Paxos lab. Rule numbers refer to the book's section "Paxos on one page".
//!
//! Most scripts have two proposers compete for the first slot of the log, in an order that makes a faulty solution
//! choose two different values. Such a script needs no assertion, because [`TestRun`] checks after each step that the
//! servers agree. The steps that scripts are made of, such as `propose` and `choose`, are in [`steps`].

mod steps;

use kvs_process::routing::RoutingOptions;

use crate::lab::common::{all_restart, any_minority_lost, random_crashes, random_partitions};
use crate::lab::failure::ScriptResult;
use crate::lab::filter::{link, replies};
use crate::lab::grader::{Lab, LabPart, Test, TestKind};
use crate::lab::run::{PROGRESS_TIMEOUT, TestRun, get, put};
use crate::lab::server::{S1, S2, S3, S4, S5, TestServer};
use crate::lab::setup::TestSetup;

/// The lab of the chapter "Paxos from scratch".
pub static PAXOS: Lab = Lab {
    name: "paxos",
    title: "Paxos",
    skeleton: include_str!("../../../skeletons/paxos.rs"),
    parts: &[
        LabPart {
            title: "One proposer",
            tests: ONE_PROPOSER,
        },
        LabPart {
            title: "Rivals",
            tests: RIVALS,
        },
        LabPart {
            title: "Crashes",
            tests: CRASHES,
        },
    ],
    routing: RoutingOptions::Sticky,
};

const ONE_PROPOSER: &[Test] = &[
    Test {
        name: "put_and_get",
        requirement: "Two of three servers must decide one slot after the other.",
        section: "paxos-store.html#from-one-decision-to-a-store",
        kind: TestKind::Script(put_and_get),
    },
    Test {
        name: "majorities",
        requirement: "Each phase needs replies from more than half of the servers (rule 1).",
        section: "paxos.html#ask-first",
        kind: TestKind::Script(majorities),
    },
];

const RIVALS: &[Test] = &[
    Test {
        name: "chosen_stays",
        requirement: "A proposer adopts a reported value instead of its own (rules 1 and 3).",
        section: "paxos.html#ask-first",
        kind: TestKind::Script(chosen_stays),
    },
    Test {
        name: "promise_holds",
        requirement: "An acceptor refuses ballots below its promise (rule 2).",
        section: "paxos.html#ask-first",
        kind: TestKind::Script(promise_holds),
    },
    Test {
        name: "highest_report",
        requirement: "A proposer adopts the reported value with the highest ballot (rule 3).",
        section: "paxos.html#which-value",
        kind: TestKind::Script(highest_report),
    },
    Test {
        name: "same_ballot",
        requirement: "No two proposers use the same ballot (rule 4).",
        section: "paxos.html#where-ballots-come-from",
        kind: TestKind::Script(same_ballot),
    },
    Test {
        name: "late_accept",
        requirement: "An acceptor that accepts a ballot also promises it (rule 5).",
        section: "paxos-store.html#messages-from-the-past",
        kind: TestKind::Script(late_accept),
    },
    Test {
        name: "old_replies",
        requirement: "A reply counts only for its own ballot (rule 6).",
        section: "paxos-store.html#messages-from-the-past",
        kind: TestKind::Script(old_replies),
    },
    Test {
        name: "stale_read",
        requirement: "A read needs a slot, too (rule 9).",
        section: "paxos-store.html#from-one-decision-to-a-store",
        kind: TestKind::Script(stale_read),
    },
    Test {
        name: "duel",
        requirement: "Proposers that compete must all get their requests into the log.",
        section: "paxos-store.html#dueling-proposers",
        kind: TestKind::Script(duel),
    },
    Test {
        name: "any_minority_lost",
        requirement: "Any majority must be able to serve clients without losing a confirmed write.",
        section: "paxos-store.html#dueling-proposers",
        kind: TestKind::Script(any_minority_lost),
    },
    Test {
        name: "random_partitions",
        requirement: "The store must be linearizable and make progress on a bad network.",
        section: "paxos-proof.html#why-it-is-right",
        kind: TestKind::Random(random_partitions),
    },
];

const CRASHES: &[Test] = &[
    Test {
        name: "value_survives",
        requirement: "A value must be on disk before `Accepted` is sent (rules 7 and 8).",
        section: "paxos-store.html#what-must-be-on-disk",
        kind: TestKind::Script(value_survives),
    },
    Test {
        name: "promise_survives",
        requirement: "A promise must be on disk before it is sent (rules 7 and 8).",
        section: "paxos-store.html#what-must-be-on-disk",
        kind: TestKind::Script(promise_survives),
    },
    Test {
        name: "ballot_survives",
        requirement: "A proposer never reuses a ballot after a crash (rules 7 and 8).",
        section: "paxos-store.html#what-must-be-on-disk",
        kind: TestKind::Script(ballot_survives),
    },
    Test {
        name: "all_restart",
        requirement: "Servers that restart must relearn the log and continue.",
        section: "paxos-store.html#what-must-be-on-disk",
        kind: TestKind::Script(all_restart),
    },
    Test {
        name: "random_crashes",
        requirement: "The store must be linearizable and make progress despite crashes.",
        section: "paxos-proof.html#why-it-is-right",
        kind: TestKind::Random(random_crashes),
    },
];

fn put_and_get(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.cut_off(S3)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.finish()
}

/// Checks that a proposer waits for a majority in each phase, by letting only two servers reply at first. The run with
/// four servers catches a proposer that settles for exactly half. A duplicated reply catches one that counts replies
/// instead of servers.
fn majorities(setup: &TestSetup) -> ScriptResult {
    for count in [4, 5] {
        let mut run = TestRun::manual(&setup.with_servers(count))?;
        run.request(S1, put("x", "1"))?;
        ask_with_duplicate(&mut run, "Prepare")?;
        let has_proposed = run.is_in_phase_2(S1);
        run.ensure(
            !has_proposed,
            format!("S1 sends `Accept` without the promises of 3 of {count} servers"),
        )?;

        run.prepare(S1, &[S1, S2, S3])?;
        ask_with_duplicate(&mut run, "Accept")?;
        run.ensure(
            run.executed(S1) == 0,
            format!("S1 learns a value that only 2 of {count} servers have accepted"),
        )?;
        run.choose(S1, &[S3])?;
    }
    Ok(())
}

/// Delivers S1's messages of one kind to S1 itself and to S2. The reply from S2 arrives twice.
fn ask_with_duplicate(run: &mut TestRun, kind: &'static str) -> ScriptResult {
    run.deliver(link(S1, S2).kind(kind))?;
    run.deliver_and_keep(link(S2, S1))?;
    run.ask(S1, &[S1, S2], kind)
}

/// Checks that a chosen value stays chosen. S3 starts proposing after S1's value has been chosen, and must adopt that
/// value, which it only learns from S2's promise.
fn chosen_stays(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.decide(S3, "2", &[S3, S2])?;
    run.finish()
}

fn promise_holds(setup: &TestSetup) -> ScriptResult {
    overtake(setup, &[])
}

/// S3 gets a promise from S2 while S1 is between its two phases. After the `rebooted` servers restart, both proposers
/// run phase 2, in which S2 must refuse S1.
fn overtake(setup: &TestSetup, rebooted: &[TestServer]) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    run.request(S3, put("x", "2"))?;
    // In a faulty solution, S3's first ballot could equal S1's. The test `same_ballot` looks for that bug, so avoid it
    // here by moving S3 to its next ballot.
    run.retry(S3)?;
    run.prepare(S3, &[S3, S2])?;

    run.reboot(rebooted)?;
    run.ask(S1, &[S1, S2], "Accept")?;
    run.choose(S3, &[S3, S2])
}

fn highest_report(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(&setup.with_servers(5))?;
    run.propose(S1, "1", &[S1, S2, S3])?;
    run.ask(S1, &[S1, S2], "Accept")?;

    // Only S1 and S2 have accepted "1". The other three servers now choose "2" in a higher ballot.
    run.request(S5, put("x", "2"))?;
    run.retry(S5)?;
    run.prepare(S5, &[S5, S4, S3])?;
    run.choose(S5, &[S5, S4, S3])?;

    // The promises report "1", "2" and "1", so adopting the first, the last or the most common value is wrong.
    run.retry(S1)?;
    run.prepare(S1, &[S1, S3, S2])?;
    run.choose(S1, &[S1, S3, S2])
}

/// Checks that two proposers never use the same ballot. If the first ballots of S1 and S3 are equal, S2 may accept both
/// of their values.
fn same_ballot(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    run.propose(S3, "2", &[S3, S2])?;
    run.ask(S1, &[S1, S2], "Accept")?;
    run.choose(S3, &[S3, S2])
}

/// S2 receives an old `Accept` after a newer one, and must not overwrite the chosen value.
fn late_accept(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.propose(S1, "1", &[S1, S2])?;
    // S2 accepts a ballot whose first phase it has missed.
    run.propose(S3, "2", &[S3, S1])?;
    run.choose(S3, &[S3, S2])?;
    run.ask(S1, &[S2], "Accept")?;
    run.decide(S2, "3", &[S2, S1])
}

/// Checks that a proposer ignores replies to its earlier ballots. In each phase, S2's reply arrives only after S1 has
/// moved on to a new ballot.
fn old_replies(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.request(S1, put("x", "1"))?;
    run.deliver(link(S1, S2))?;
    run.retry(S1)?;
    run.ask(S1, &[S1], "Prepare")?;
    run.deliver(link(S2, S1))?;
    let has_proposed = run.is_in_phase_2(S1);
    run.ensure(
        !has_proposed,
        "S1 sends `Accept`, although S2's promise was for an earlier ballot",
    )?;

    run.prepare(S1, &[S1, S2])?;
    run.deliver(link(S1, S2))?;
    run.retry(S1)?;
    run.prepare(S1, &[S1, S3])?;
    run.ask(S1, &[S1], "Accept")?;
    run.deliver(link(S2, S1))?;
    run.ensure(
        run.executed(S1) == 0,
        "S1 learns a value, although S2 accepted it only in an earlier ballot",
    )
}

/// Sends a read to S3, which has missed a write. If S3 answers from its own data, it violates linearizability.
fn stale_read(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.request(S3, get("x"))?;
    run.deliver(replies())?;
    run.finish()
}

/// All three servers propose at the same moment, and must not keep preempting each other.
fn duel(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::automatic(setup)?;
    for (server, value) in [(S1, "1"), (S2, "2"), (S3, "3")] {
        run.send(server, put("x", value))?;
    }
    run.wait(PROGRESS_TIMEOUT)?;
    let decided = run.executed(S1).max(run.executed(S2)).max(run.executed(S3));
    run.ensure(
        decided >= 3,
        format!("no progress: after {PROGRESS_TIMEOUT}, {decided} of 3 requests have a slot"),
    )?;
    run.finish()
}

/// Like [`chosen_stays`], but S2, the only server in both majorities, reboots in between.
fn value_survives(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.decide(S1, "1", &[S1, S2])?;
    run.reboot(&[S2])?;
    run.decide(S3, "2", &[S3, S2])
}

fn promise_survives(setup: &TestSetup) -> ScriptResult {
    overtake(setup, &[S2])
}

/// Checks that a proposer doesn't reuse a ballot after a crash. S1 asks for promises, reboots, and only then receives
/// them. If it has reused its ballot, it mistakes them for new promises.
fn ballot_survives(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::manual(setup)?;
    run.request(S1, put("x", "1"))?;
    for acceptor in [S2, S3] {
        run.deliver(link(S1, acceptor))?;
    }

    run.reboot(&[S1])?;
    run.request(S1, put("x", "2"))?;
    for acceptor in [S2, S3] {
        run.deliver(link(acceptor, S1))?;
    }
    let has_proposed = run.is_in_phase_2(S1);
    run.ensure(
        !has_proposed,
        "S1 sends `Accept` with promises that it asked for before its crash",
    )
}
