//! Part 5: clients send a request again.

use kvs_process::model::{KVSResponse, Value};
use kvs_sim::search::Search;

use crate::lab::common::random_crashes;
use crate::lab::failure::{Checked, LabFailure};
use crate::lab::grader::{Test, tests};
use crate::lab::run::{Run, S1, S2, S3, get, put, replies, requests};
use crate::lab::setup::Setup;

pub(super) const TESTS: &[Test] = tests! {
    lost_reply, "raft-proof.html#retries", "A retry of an executed request must get the reply again.";
    early_retry, "raft-proof.html#retries",
        "A request takes effect once, even if a copy arrives before it is committed.";
    late_retry, "raft-proof.html#retries",
        "A request takes effect once, even if a copy arrives after crashes and elections.";
    no_false_refusal, "raft-proof.html#retries",
        "A server must not refuse a request if another copy of it may still take effect.";
    => random_retries, "raft-proof.html#retries",
        "The store must be linearizable and make progress while clients retry.";
};

/// Starts a run in which S1 has committed `x=1`. The reply is lost, and a copy of the request is on its way to S1.
fn with_lost_reply(setup: &Setup) -> Result<Run, LabFailure> {
    let mut run = Run::with_leader(&setup.with_retries(), &[S2, S3])?;
    run.send(S1, put("x", "1"))?;
    run.deliver_and_keep(requests(S1))?;
    run.await_reply(S1, &[S2, S3])?;
    run.lose(replies())?;
    Ok(run)
}

fn expect_second_write(run: &mut Run) -> Checked {
    let read = run.serve(&get("x"))?;
    let reason = format!("`put x=2` came after the first copy of `put x=1`, but a get returns {read}");
    run.expect(read == KVSResponse::found(Some(Value::abridged("2"))), reason)
}

fn lost_reply(setup: &Setup) -> Checked {
    let mut run = with_lost_reply(setup)?;
    run.deliver(requests(S1))?;
    run.await_reply(S1, &[S2, S3])?;
    run.finish()
}

fn early_retry(setup: &Setup) -> Checked {
    let mut run = Run::with_leader(&setup.with_retries(), &[S2, S3])?;
    run.send(S1, put("x", "1"))?;
    run.send(S1, put("x", "2"))?;
    run.deliver_and_keep(requests(S1))?;
    run.deliver_oldest(requests(S1))?;
    run.lose(requests(S1))?;
    run.await_reply(S1, &[S2, S3])?;
    run.deliver(replies())?;
    expect_second_write(&mut run)
}

pub(super) fn late_retry(setup: &Setup) -> Checked {
    let mut run = with_lost_reply(setup)?;
    run.elect(S2, &[S1, S3])?;
    run.commit(S2, &[S1, S3], put("x", "2"))?;
    run.reboot(&[S1, S2, S3])?;
    run.elect(S1, &[S2, S3])?;
    // The crash has lost the copy, but the first client still waits, and sends S1 another one.
    expect_second_write(&mut run)
}

fn no_false_refusal(setup: &Setup) -> Checked {
    let mut run = with_lost_reply(setup)?;
    run.depose(S1, S2)?;
    run.deliver(requests(S1))?;
    run.deliver(replies())?;
    run.finish()
}

pub(super) fn random_retries(setup: &Setup) -> Result<Search, LabFailure> {
    random_crashes(&setup.with_retries())
}
