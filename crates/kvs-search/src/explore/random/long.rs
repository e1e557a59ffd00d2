//! Long runs, with hundreds of requests and almost no faults.
//!
//! Runs of other styles never get far enough to compact a log or fill a table, because their faults make many requests
//! time out.

use kvs_process::store::Fault;
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_sim::check::Violation;

use super::RandomRun;
use super::operations::ReadOrWrite::{Read, Write};

/// How many requests a long run sends per unit of the workload's length, [`moves`](super::RequestMix::moves).
const REQUESTS_PER_MOVE: u32 = 12;
const REQUESTS_MAX: u32 = 500;
/// The number of keys. Half of them are written only at the start, so that no later write hides their loss.
const KEYS: u32 = 8;

/// Runs the fault phase. Servers restart only near its end, because a restart could empty the in-memory tables that the
/// run is meant to fill up.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let usual = run.workload.moves.saturating_mul(REQUESTS_PER_MOVE).min(REQUESTS_MAX);
    let requests = u64::from(usual) / run.config.protocol.testability().step_cost;
    send(run, requests / 10, KEYS)?;
    send(run, requests - requests / 10, KEYS / 2)?;
    read_all_keys(run)?;

    if run.swarm.allowed.contains(Fault::Crash) {
        for server in run.servers.clone() {
            run.reboot(server)?;
            run.wait(run.election_time())?;
        }
        read_all_keys(run)?;
    }
    Ok(())
}

/// Sends random requests for the first `keys` keys, one at a time.
fn send(run: &mut RandomRun<'_>, requests: u64, keys: u32) -> Result<(), Violation> {
    run.workload.keys = keys;
    let mut sent = 0;
    while sent < requests {
        let calls = if run.config.has_transactions() {
            let first = run.random.one_of([Write, Read]);
            run.draw_transaction([first, Write])
        } else {
            let client = run.any_client();
            run.draw_operation().map(|op| vec![Input::call(client, op, None)])
        };

        sent += calls.as_ref().map_or(1, |calls| calls.len() as u64);
        match calls {
            Some(calls) => run.act_all(calls)?,
            // A protocol without clients takes no requests, so let it run for a while instead.
            None => run.wait(Span::from_ms(200))?,
        }
        run.await_idle_clients()?;
    }
    Ok(())
}

fn read_all_keys(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let client = run.any_client();
    run.read_keys(client, KEYS)
}
