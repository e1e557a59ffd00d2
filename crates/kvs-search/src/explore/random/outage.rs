//! Runs with few requests, and a fault that outlasts the store's timers.
//!
//! Servers forget with time: a tombstone expires, a hint is dropped, a sender gives up. In other runs, faults end long
//! before that, and the next write covers up what was lost.

use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_process::time::Span;
use kvs_sim::check::Violation;
use kvs_sim::{Input, Links, Pattern};

use super::RandomRun;

/// The possible lengths of an outage, as multiples of the store's longest timer. The large multiples are for servers
/// that measure a long timeout by counting the ticks of a short timer.
const TIMER_MULTIPLES: [u64; 3] = [2, 32, 256];
/// An outage is cut short after this many events, provided that the longest timer has had time to fire.
const EVENTS_SOFT_LIMIT: u64 = 1_000;
/// An outage is cut short after this many events, even if the store's longest timer hasn't fired yet.
const EVENTS_HARD_LIMIT: u64 = 10_000;

/// Runs the fault phase: one or two long outages of a server. After each, clients read the keys to reveal any lost
/// data.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    for _ in 0..=run.random.below(2) {
        // Write some data first. Deletes are skipped, because they would leave the outage nothing to lose.
        send_requests(run, |op| !matches!(op, KVSOperation::Delete(_)))?;
        let replication_time = replication_time(run);
        run.wait(replication_time)?;

        isolate_server(run)?;
        send_requests(run, |_| true)?;
        outlast_timers(run)?;

        run.repair()?;
        run.wait(replication_time.saturating_mul(2))?;
        for client in run.clients.clone() {
            run.read_keys(client, run.workload.keys)?;
        }
    }
    Ok(())
}

/// Sends up to three requests, one at a time. Skips the drawn operations that `is_wanted` rejects.
fn send_requests(run: &mut RandomRun<'_>, is_wanted: fn(&KVSOperation) -> bool) -> Result<(), Violation> {
    for _ in 0..=run.random.below(3) {
        let client = run.any_client();
        if let Some(op) = run.draw_operation().filter(is_wanted) {
            run.call(client, op, None)?;
        }
    }
    Ok(())
}

/// Takes a random server out of the cluster: cuts it off, crashes it, pauses it, or holds back its messages.
fn isolate_server(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let target = run.any_server();
    let others: Vec<NodeId> = run.servers.iter().copied().filter(|server| *server != target).collect();
    let mut kinds = vec![
        Fault::Partition,
        Fault::Partition,
        Fault::Crash,
        Fault::Pause,
        Fault::Delay,
    ];
    kinds.retain(|kind| run.swarm.allowed.contains(*kind));

    match run.random.choose(&kinds) {
        Some(Fault::Partition) => run.act(Input::Cut(Links::Between(vec![vec![target], others]))),
        Some(Fault::Crash) => run.act(Input::Crash(target)),
        Some(Fault::Pause) => run.act(Input::Pause(target)),
        Some(Fault::Delay) => {
            let hold = run.register_hold(Pattern::sent_by(target));
            run.act(hold)
        }
        _ => Ok(()),
    }
}

/// Waits for a random multiple of the store's longest timer. Stops early if that takes too many events.
fn outlast_timers(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let multiple = run.random.one_of(TIMER_MULTIPLES);
    let longest = longest_timer(run);
    let events_before = run.runner.world().events();
    let has_fired_by = run.now() + longest + Span::from_secs(1);

    run.run_until(longest.saturating_mul(multiple), &mut (), |runner, ()| {
        let budget = if runner.now() < has_fired_by {
            EVENTS_HARD_LIMIT
        } else {
            EVENTS_SOFT_LIMIT
        };
        runner.world().events() - events_before > budget
    })
}

/// Estimates how long a write takes to reach all replicas: two round trips, plus a timer that may have to fire first.
fn replication_time(run: &RandomRun<'_>) -> Span {
    let round_trips = run.config.links.latency_max.saturating_mul(4);
    round_trips + longest_timer(run).min(Span::from_secs(1))
}

/// Estimates the longest timeout of any server, from the pending timers and from what the store declares.
fn longest_timer(run: &RandomRun<'_>) -> Span {
    /// A lower bound on the estimate. We only know how much time a pending timer has left, and that may be close to
    /// zero even for a long timer.
    const MINIMUM: Span = Span::from_ms(500);

    run.servers
        .iter()
        .flat_map(|server| run.runner.world().timers(*server))
        .map(|(_, due)| due.since(run.now()))
        .chain(run.config.reacts_within())
        .chain(run.config.replication().tombstone_lifetime())
        .fold(MINIMUM, Span::max)
}
