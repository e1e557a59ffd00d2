//! Part 5 of the Raft lab: executing each request only once, even if the client retries it.
//!
//! Executing the same put twice in a row has no visible effect. To expose a repeat, a script puts `x=2` between two
//! copies of `put x=1`, and checks that `x` is still 2 at the end.

use kvs_process::model::{KVSResponse, Value};
use kvs_search::search::Search;

use crate::lab::common::random_crashes;
use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::filter::{replies, requests_to};
use crate::lab::grader::{Test, TestKind};
use crate::lab::run::{TestRun, get, put};
use crate::lab::server::{S1, S2, S3};
use crate::lab::setup::TestSetup;

pub(super) const TESTS: &[Test] = &[
    Test {
        name: "lost_reply",
        requirement: "A retry of an executed request must get the reply again.",
        section: "raft-proof.html#retries",
        kind: TestKind::Script(lost_reply),
    },
    Test {
        name: "early_retry",
        requirement: "A request takes effect once, even if a copy arrives before it is committed.",
        section: "raft-proof.html#retries",
        kind: TestKind::Script(early_retry),
    },
    Test {
        name: "late_retry",
        requirement: "A request takes effect once, even if a copy arrives after crashes and elections.",
        section: "raft-proof.html#retries",
        kind: TestKind::Script(late_retry),
    },
    Test {
        name: "no_false_refusal",
        requirement: "A server must not refuse a request if another copy of it may still take effect.",
        section: "raft-proof.html#retries",
        kind: TestKind::Script(no_false_refusal),
    },
    Test {
        name: "random_retries",
        requirement: "The store must be linearizable and make progress while clients retry.",
        section: "raft-proof.html#retries",
        kind: TestKind::Random(random_retries),
    },
];

/// Starts a run in which S1 has committed `x=1`. The reply is lost, and a copy of the request is on its way to S1.
fn with_lost_reply(setup: &TestSetup) -> Result<TestRun, LabFailure> {
    let mut run = TestRun::with_leader(&setup.with_retries(), &[S2, S3])?;
    run.send(S1, put("x", "1"))?;
    run.deliver_and_keep(requests_to(S1))?;
    run.await_reply(S1, &[S2, S3])?;
    run.lose(replies())?;
    Ok(run)
}

/// Checks that `x` is 2, which means that no retry of `put x=1` has been executed again.
fn expect_second_write(run: &mut TestRun) -> ScriptResult {
    let read = run.serve(&get("x"))?;
    let reason = format!("`put x=2` came after the first copy of `put x=1`, but a get returns {read}");
    run.ensure(read == KVSResponse::found(Some(Value::abridged("2"))), reason)
}

fn lost_reply(setup: &TestSetup) -> ScriptResult {
    let mut run = with_lost_reply(setup)?;
    run.deliver(requests_to(S1))?;
    run.await_reply(S1, &[S2, S3])?;
    run.finish()
}

fn early_retry(setup: &TestSetup) -> ScriptResult {
    let mut run = TestRun::with_leader(&setup.with_retries(), &[S2, S3])?;
    run.send(S1, put("x", "1"))?;
    run.send(S1, put("x", "2"))?;

    // S1 receives `x=1`, `x=2` and `x=1` again before it can commit any of them.
    run.deliver_and_keep(requests_to(S1))?;
    run.deliver_oldest(requests_to(S1))?;
    run.lose(requests_to(S1))?;

    run.await_reply(S1, &[S2, S3])?;
    run.deliver(replies())?;
    expect_second_write(&mut run)
}

pub(super) fn late_retry(setup: &TestSetup) -> ScriptResult {
    let mut run = with_lost_reply(setup)?;
    run.elect(S2, &[S1, S3])?;
    run.commit(S2, &[S1, S3], put("x", "2"))?;
    run.reboot(&[S1, S2, S3])?;
    run.elect(S1, &[S2, S3])?;

    // The duplicate of `put x=1` that was in flight was lost in the reboot. But its client is still waiting for a
    // reply, and will send it to S1 again.
    expect_second_write(&mut run)
}

/// A retry of a committed write reaches S1 after S1 has stepped down. S1 must not refuse it, because a refusal tells
/// the client that the write will never take effect.
fn no_false_refusal(setup: &TestSetup) -> ScriptResult {
    let mut run = with_lost_reply(setup)?;
    run.depose(S1, S2)?;
    run.deliver(requests_to(S1))?;
    run.deliver(replies())?;
    run.finish()
}

pub(super) fn random_retries(setup: &TestSetup) -> Result<Search, LabFailure> {
    random_crashes(&setup.with_retries())
}
