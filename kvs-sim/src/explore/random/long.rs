//! Long runs. Faults make requests time out, so other runs end before a log is compacted or a table is full.

use alloc::vec::Vec;

use kvs_process::fault::Fault;
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::time::Span;

use super::RandomRun;
use crate::Input;
use crate::check::Violation;

/// The number of requests for each move of a usual run, and the most requests.
const REQUESTS_PER_MOVE: u32 = 12;
const REQUESTS_MAX: u32 = 500;
/// A server restarts after one of so many requests.
const REQUESTS_PER_RESTART: u32 = 200;

/// Runs the fault phase: clients take turns, and each waits for the one before it.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let mut sent = 0;
    while sent < run.workload.moves.saturating_mul(REQUESTS_PER_MOVE).min(REQUESTS_MAX) as usize {
        let calls = if run.hunt.architecture.has_transactions() {
            let writes = [run.random.one_in(2), true];
            run.draw_transaction(writes)
        } else {
            let client = run.random.pick(&run.clients, NodeId(run.hunt.architecture.servers));
            run.draw_operation().map(|op| vec![Input::Call { client, call: Call { op, to: None }.into() }])
        };
        sent += calls.as_ref().map_or(1, Vec::len);
        match calls {
            Some(calls) => calls.into_iter().try_for_each(|call| run.act(call))?,
            None => run.let_pass(Span::from_ms(200))?,
        }
        run.await_idle_clients()?;
        if run.has.contains(Fault::Crash) && run.random.one_in(REQUESTS_PER_RESTART) {
            let server = run.random.pick(&run.servers, NodeId(0));
            run.act(Input::Crash(server))?;
            run.act(Input::Restart(server))?;
        }
    }
    Ok(())
}
