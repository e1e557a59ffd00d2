//! How long the checks wait before they expect replicas to agree.

use kvs_process::message::sharding::RESEND_INTERVAL as HANDOFF_RESEND;
use kvs_process::store::{ClusterConfig, Replication};
use kvs_process::time::Span;

use crate::check::run::{CheckedRun, is_running};

/// The number of protocol rounds that replicas get to converge. Gossip with random peers takes about 20 rounds to
/// bring an update to all of 1,000 replicas.
const SETTLING_ROUNDS: u64 = 30;
/// The settling time is multiplied by this if each shard runs its own consensus. The shards may have to work through
/// many shard maps in a row, and must reach agreement several times for each.
const SHARD_GROUPS_SLOWDOWN: u64 = 3;
/// The settling time is divided by this if requests go through a quorum or a shared log. Unlike gossip, such a protocol
/// doesn't depend on meeting random peers, and needs a few elections at most.
const ONE_COPY_SPEEDUP: u64 = 3;

/// Returns how long replicas may take to converge if nothing disturbs them. This is a fixed number of rounds of the
/// slowest protocol that the store uses.
pub fn settling_time(config: &ClusterConfig) -> Span {
    let gossip_interval = match config.replication() {
        Replication::Gossip { round, .. } => Some(round),
        _ => None,
    };
    let is_replicated = gossip_interval.is_some() || config.acts_as_one_copy() || config.servers > 1;
    let is_sharded = config.sharding.is_some();
    if !is_replicated && !is_sharded {
        return Span::ZERO;
    }

    let handoff_interval = is_sharded.then_some(HANDOFF_RESEND);
    let longest_interval = gossip_interval
        .max(config.reacts_within())
        .max(handoff_interval)
        .unwrap_or(Span::ZERO);
    let round_trip = config.links.latency_max + config.links.latency_max;
    (longest_interval + round_trip).saturating_mul(SETTLING_ROUNDS)
}

/// Returns how long it may take until all servers have a write that one of them has, if nothing disturbs them. This is
/// the [`settling_time`], adjusted for the way in which the store replicates.
pub fn catching_up_time(config: &ClusterConfig) -> Span {
    let settling = settling_time(config);
    if config.has_groups() {
        settling.saturating_mul(SHARD_GROUPS_SLOWDOWN)
    } else if config.acts_as_one_copy() {
        Span::from_us(settling.as_us() / ONE_COPY_SPEEDUP)
    } else {
        settling
    }
}

/// Whether some server may not have executed all decided writes: a server is down or paused, a link is cut, or too
/// little time has passed.
pub(super) fn may_lag(run: &CheckedRun<'_>) -> bool {
    let CheckedRun { world, config, .. } = run;
    config.server_ids().any(|server| !is_running(world, server))
        || world.cuts().next().is_some()
        || may_be_converging(run)
}

/// Whether updates may still be in flight, because not enough time has passed since the last disturbance.
pub(super) fn may_be_converging(run: &CheckedRun<'_>) -> bool {
    run.world.now().since(run.quiet_since) < catching_up_time(run.config)
}
