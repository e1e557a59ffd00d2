//! Runs with few requests, and a fault that outlasts the store's timers.
//!
//! Servers forget with time: a tombstone expires, a hint is dropped, a sender gives up. In other runs, faults end long
//! before that, and the next write covers up what was lost.

use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_process::time::Span;

use super::RandomRun;
use crate::check::Violation;
use crate::{Input, Links, Pattern};

/// An outage lasts one of these multiples of the longest timer. Servers often count the rounds of a short timer.
const LENGTHS: [u64; 3] = [2, 32, 256];
/// The most events of a wait, unless the longest timer hasn't fired by then.
const EVENTS_MAX: u64 = 1_000;
/// The most events of any wait.
const EVENTS_LIMIT: u64 = 10_000;

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    for _ in 0..=run.random.below(2) {
        // A delete would leave the outage nothing to lose.
        send_a_few(run, |op| !matches!(op, KVSOperation::Delete(_)))?;
        let spreading =
            run.hunt.config.links.latency_max.saturating_mul(4) + longest_timer(run).min(Span::from_secs(1));
        run.let_pass(spreading)?;

        strike(run)?;
        send_a_few(run, |_| true)?;
        let length = run.random.pick(&LENGTHS, 1);
        outlast_timers(run, length)?;

        run.repair()?;
        run.let_pass(spreading.saturating_mul(2))?;
        for client in run.clients.clone() {
            run.read_keys(client, run.workload.keys)?;
        }
    }
    Ok(())
}

/// Sends up to three requests, each after the end of the one before it.
fn send_a_few(run: &mut RandomRun<'_>, is_wanted: fn(&KVSOperation) -> bool) -> Result<(), Violation> {
    for _ in 0..=run.random.below(3) {
        let client = run.any_client();
        if let Some(op) = run.draw_operation().filter(is_wanted) {
            run.call(client, op, None)?;
        }
    }
    Ok(())
}

/// Keeps one server from hearing of the others.
fn strike(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let victim = run.random.pick(&run.servers, NodeId(0));
    let others: Vec<NodeId> = run.servers.iter().copied().filter(|server| *server != victim).collect();
    let mut kinds = vec![Fault::Partition, Fault::Partition, Fault::Crash, Fault::Pause, Fault::Delay];
    kinds.retain(|kind| run.swarm.allowed.contains(*kind));
    match run.random.choose(&kinds) {
        Some(Fault::Partition) => run.act(Input::Cut(Links::Between(vec![vec![victim], others]))),
        Some(Fault::Crash) => run.act(Input::Crash(victim)),
        Some(Fault::Pause) => run.act(Input::Pause(victim)),
        Some(_) => {
            let pattern = Pattern { kind: None, from: Some(victim), to: None };
            run.delayed.push(pattern.clone());
            run.act(Input::Hold(pattern))
        }
        None => Ok(()),
    }
}

fn outlast_timers(run: &mut RandomRun<'_>, times: u64) -> Result<(), Violation> {
    let longest = longest_timer(run);
    let start = run.runner.world().events();
    let has_fired_by = run.now() + longest + Span::from_secs(1);
    run.run_until(longest.saturating_mul(times), &mut (), |runner, ()| {
        let budget = if runner.now() < has_fired_by { EVENTS_LIMIT } else { EVENTS_MAX };
        runner.world().events() - start > budget
    })
}

/// Returns the longest time that a server waits for, as far as that is known.
fn longest_timer(run: &RandomRun<'_>) -> Span {
    /// A timer that has almost run out says little about its length.
    const SHORTEST: Span = Span::from_ms(500);
    let config = &run.hunt.config;
    let timers = run.servers.iter().flat_map(|server| run.runner.world().timers(*server));
    let remaining = timers.map(|(_, due)| due.since(run.now()));
    remaining.chain(config.reacts_within()).chain(config.replication().tombstone_lifetime()).fold(SHORTEST, Span::max)
}
