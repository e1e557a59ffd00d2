//! Checks the data on the servers: whether replicas have converged, and whether every acknowledged write still exists.
//!
//! Neither has to be true at every moment, so a verdict stays undecided as long as servers may still be catching up.
//!
//! - [`compare`] finds replicas whose data differs.
//! - [`lost_writes`] works out from the history which writes must still exist, and [`copies`] searches the cluster for
//!   them.
//! - [`all_losses`] lists every lost write, for an explanation.
//! - [`timing`] says how long servers may take to catch up.

mod all_losses;
mod compare;
mod copies;
mod lost_writes;
mod timing;

use kvs_check::{Undecided, Verdict};
use kvs_process::model::{Key, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Names;
use kvs_process::time::Time;

pub use self::all_losses::all_lost_writes;
use self::compare::{ReplicaDifference, find_difference, holds_back_values};
pub use self::compare::{count_distinct_states, replica_groups};
pub use self::copies::has_copy;
use self::lost_writes::find_lost_write;
pub use self::lost_writes::is_write_lost;
pub use self::timing::{catching_up_time, settling_time};
use self::timing::{may_be_converging, may_lag};
use super::run::is_running;
use super::{CheckedRun, Proof};
use crate::world::World;

const HIDDEN_VALUES: Undecided = Undecided::NotYet("the servers don't show their values");

/// Checks whether all replicas have equal data once they have had enough time, and whether that data includes every
/// acknowledged write that was called at or after `excused_until`.
///
/// If replicas differ, the proof lists all writes of a key on which they differ.
pub fn convergence(run: &CheckedRun<'_>, excused_until: Time) -> Verdict<Proof> {
    let CheckedRun { world, config, .. } = run;
    if hides_values(world) {
        return Verdict::Undecided(HIDDEN_VALUES);
    }
    if config.server_ids().any(|server| !is_running(world, server)) {
        return Verdict::Undecided(Undecided::NotYet("a server is down"));
    }
    if config.server_ids().any(|server| is_resharding(world, server)) {
        return Verdict::Undecided(Undecided::NotYet("keys are still moving"));
    }

    let Some(ReplicaDifference { one, other, key }) = find_difference(world) else {
        return find_lost_write(run, excused_until, usize::MAX).map_or(Verdict::Holds, Verdict::Broken);
    };
    if world
        .cuts()
        .any(|(from, to)| config.is_server(from) && config.is_server(to))
    {
        return Verdict::Undecided(Undecided::NotYet("replicas are cut off from each other"));
    }
    if may_be_converging(run) {
        return Verdict::Undecided(Undecided::NotYet("replicas still differ: updates take time"));
    }

    let names = Names::new(config);
    let what = format!(
        "{} and {} have different data for {key}, although they have been connected for {}",
        names.name(one),
        names.name(other),
        world.now().since(run.quiet_since)
    );
    Verdict::Broken(Proof {
        operations: run.writes_of(&key),
        what,
    })
}

/// Checks that no acknowledged write is lost: each one must still be on a server or in a message. Skips writes that
/// were called before `excused_until` or that another write may have replaced. If the run is known to write at
/// most `keys_max` keys, the check needn't read its whole history.
pub(super) fn durability(run: &CheckedRun<'_>, excused_until: Time, keys_max: usize) -> Verdict<Proof> {
    if hides_values(run.world) {
        return Verdict::Undecided(HIDDEN_VALUES);
    }
    // Don't judge while servers may be lagging. An acknowledged write can be safe in the logs of a majority, although
    // the servers haven't executed it yet.
    if run.config.acts_as_one_copy() && may_lag(run) {
        return Verdict::Undecided(Undecided::NotYet("some servers may have to catch up"));
    }
    find_lost_write(run, excused_until, keys_max).map_or(Verdict::Holds, Verdict::Broken)
}

/// Whether there is nothing left to wait for: all servers run and have equal data, which includes every acknowledged
/// write.
pub fn have_caught_up(run: &CheckedRun<'_>) -> bool {
    let CheckedRun { world, config, .. } = run;
    let is_settled =
        |server| is_running(world, server) && !is_resharding(world, server) && !holds_back_values(world, server);
    config.server_ids().all(is_settled)
        && find_difference(world).is_none()
        && count_distinct_states(world) <= 1
        && find_lost_write(run, Time::ZERO, usize::MAX).is_none()
}

/// Whether the cluster has no copy of a value, although the servers have had enough time to execute its write.
pub(super) fn is_value_lost(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let may_still_appear = run.config.acts_as_one_copy() && may_lag(run);
    !may_still_appear && !has_copy(run, key, value)
}

fn hides_values(world: &World) -> bool {
    world
        .node_ids()
        .any(|node| world.node(node).as_server().is_some_and(Server::hides_values))
}

/// Whether a server has keys left to hand over or to receive after a change of the shard map.
fn is_resharding(world: &World, node: NodeId) -> bool {
    match world.node(node).status().shards {
        Some(shards) if shards.group.is_some() => !shards.is_settled,
        Some(shards) => shards.is_handing_over || shards.waits_for.is_some(),
        None => false,
    }
}
