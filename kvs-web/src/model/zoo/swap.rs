//! Shows what difference it made that the reader swapped a part of the store.
//!
//! The [`PreviousStore`] keeps running out of sight, and gets the same requests and faults as the current store.
//! Comparing the two runs reveals writes that are now lost, replies that have changed, and the new cost of a put.

use kvs_player::Player;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::store::{Catalog, ClusterConfig};
use kvs_process::time::Time;
use kvs_sim::words::{counted, list};
use kvs_sim::world::World;
use kvs_sim::{Operation, Recording, Runner};

use super::cost::{RequestCost, RequestKind};
use super::parts::StoreType;
use super::stats::{REQUESTS_MAX, RequestStats};
use super::translate::translate_run;

/// The most steps that the previous store simulates in one call, so that the playground stays responsive.
const STEPS_MAX: u32 = 10_000;

/// The store that the reader has switched away from. It also gets every request and fault that comes after the swap.
pub struct PreviousStore {
    /// A copy of the reader's recording, used to detect when the run has changed and must be translated for the
    /// previous store again.
    recording: Recording,
    /// Simulates the translated run in the previous store.
    runner: Runner,
    /// The number of inputs at the time of the swap.
    inputs_at_swap: usize,
    /// What captions call the previous store: the name of the part that was swapped out, such as `Siblings`, or else
    /// "the old options".
    pub name: String,
    /// A sentence that compares how many messages a put waits for in the previous and the current store.
    cost: Option<String>,
}

impl PreviousStore {
    /// Repeats a run in the store that was shown before.
    pub fn new(recording: &Recording, old: &ClusterConfig, catalog: &Catalog) -> Self {
        let types = StoreType::from_config(old, catalog).zip(StoreType::from_config(&recording.config, catalog));
        let part = types.and_then(|(old, new)| old.difference_from(&new));
        let name = part.map_or_else(|| "the old options".into(), |part| format!("`{part}`"));

        let messages = |config| Some(RequestCost::measure(RequestKind::Put, config, catalog)?.messages);
        let cost = messages(old)
            .zip(messages(&recording.config))
            .map(|(before, now)| describe_cost(before, now, &name));

        let runner = Runner::new(translate_run(recording, old), &mut ());
        Self {
            recording: recording.clone(),
            runner,
            inputs_at_swap: recording.inputs().len(),
            name,
            cost,
        }
    }

    /// The configuration of the previous store.
    pub fn config(&self) -> &ClusterConfig {
        self.runner.config()
    }

    /// Whether the reader has done nothing since the swap.
    pub fn is_fresh(&self, player: &Player) -> bool {
        player.recording().inputs().len() == self.inputs_at_swap
    }

    /// Returns the previous store's statistics at the player's time. Each call simulates at most `STEPS_MAX` steps, and
    /// returns `None` if that wasn't enough to get there.
    pub fn stats(&mut self, player: &Player) -> Option<RequestStats> {
        if !self.catch_up(player) {
            return None;
        }
        Some(RequestStats::count(self.runner.history().operations(), player.now()))
    }

    /// Describes how the run's outcome differs from that in the previous store, and how many messages a put now waits
    /// for.
    pub fn summary(&mut self, player: &Player) -> Option<String> {
        if !self.catch_up(player) {
            return self.cost.clone();
        }
        let difference = self.lost_write(player).or_else(|| self.changed_reply(player));
        let Some(difference) = difference.or_else(|| self.same_replies(player)) else {
            return self.cost.clone();
        };
        Some(match &self.cost {
            Some(cost) => format!("{difference} {cost}"),
            None => difference,
        })
    }

    /// Describes the latest confirmed write that the current store has lost, but the previous store still has.
    pub fn lost_write(&mut self, player: &Player) -> Option<String> {
        let has_caught_up = self.catch_up(player);
        // The stored values are only comparable at the same instant. The previous store can lag behind, and it is ahead
        // if the reader has gone back in time.
        let is_in_sync = has_caught_up && !self.runner.has_step_by(player.now()) && self.runner.now() <= player.now();
        // A write can't be called lost while a server is down, because it may be on that server's disk.
        let are_all_up = player.config().server_ids().all(|server| player.world().is_up(server));
        if !is_in_sync || !are_all_up {
            return None;
        }

        let operations = requests(player)?;
        operations
            .iter()
            .rev()
            .find_map(|operation| self.describe_if_lost(operation, operations, player))
    }

    /// Describes the fate of `operation`, if it is a confirmed put that only the previous store has kept.
    fn describe_if_lost(&self, operation: &Operation, operations: &[Operation], player: &Player) -> Option<String> {
        let KVSOperation::Put(key, value) = operation.op() else {
            return None;
        };
        let is_confirmed = operation.is_answered() && outcome_by(operation, player.now()).is_some();
        let current_values = stored_values(player.world(), key);
        let previous_values = stored_values(self.runner.world(), key);
        // The write only counts as lost if the previous store has both this value and all the values of the current
        // store. Otherwise, the current store may have rightly overwritten it with a later write that the previous
        // store didn't accept.
        let previous_has_all =
            previous_values.contains(value) && current_values.iter().all(|winner| previous_values.contains(winner));
        if !is_confirmed || current_values.contains(value) || !previous_has_all {
            return None;
        }

        let winners: Vec<String> = current_values
            .iter()
            .filter_map(|winner| {
                let write = operations
                    .iter()
                    .rfind(|other| other.op().puts().contains(&(key, winner)))?;
                Some(format!("{}'s {winner}", player.names().name(write.client())))
            })
            .collect();
        let fate = if winners.is_empty() {
            "is gone".into()
        } else {
            format!("lost to {}", list(winners))
        };
        let writer = player.names().name(operation.client());
        Some(format!(
            "**{writer}'s confirmed {value} {fate}.** With {}, it was kept.",
            self.name
        ))
    }

    /// Says that the swap has made no difference to the clients, if both stores got the same requests and gave the same
    /// replies.
    fn same_replies(&self, player: &Player) -> Option<String> {
        let now = player.now();
        let current = requests(player).filter(|requests| (1..REQUESTS_MAX).contains(&requests.len()))?;
        let previous = self.runner.history().operations().get(..current.len())?;
        let is_same = |(new, old): (&Operation, &Operation)| {
            new.op() == old.op() && describe_reply(outcome_by(new, now)) == describe_reply(outcome_by(old, now))
        };
        current
            .iter()
            .zip(previous)
            .all(is_same)
            .then(|| format!("So far, clients get the same replies as with {}.", self.name))
    }

    /// Describes the latest request that both stores got in the same form, but answered differently.
    fn changed_reply(&self, player: &Player) -> Option<String> {
        let now = player.now();
        // Client IDs follow the server IDs, so the same client can have a different ID in each store.
        let client_index = |operation: &Operation, config: &ClusterConfig| operation.client().0 - config.servers;
        requests(player)?.iter().rev().find_map(|operation| {
            let old = self.runner.history().operations().iter().find(|old| {
                let is_same_client = client_index(old, self.config()) == client_index(operation, player.config());
                is_same_client && old.called == operation.called && old.op() == operation.op()
            })?;

            let reply = describe_reply(outcome_by(operation, now));
            let old_reply = describe_reply(outcome_by(old, now));
            let client = player.names().name(operation.client());
            (reply != old_reply).then(|| {
                format!(
                    "{client}'s `{}` now gets {reply}. With {}, it got {old_reply}.",
                    operation.op(),
                    self.name
                )
            })
        })
    }

    /// Simulates the previous store for at most `STEPS_MAX` steps, and returns whether it has caught up with the
    /// player. It also counts as caught up once its first [`REQUESTS_MAX`] requests have ended, because the statistics
    /// ignore later ones.
    fn catch_up(&mut self, player: &Player) -> bool {
        if self.recording != *player.recording() {
            self.recording = player.recording().clone();
            let run = translate_run(&self.recording, self.config());
            // Continue the simulation if only future inputs have changed. Otherwise, start over.
            let has_switched = self.runner.follow(&run);
            if !has_switched {
                self.runner = Runner::new(run, &mut ());
            }
        }

        for _ in 0..STEPS_MAX {
            let counted = self.runner.history().operations().get(..REQUESTS_MAX);
            let is_final = counted.is_some_and(|counted| counted.iter().all(|operation| operation.ended.is_some()));
            if is_final || !self.runner.has_step_by(player.now()) {
                return true;
            }
            self.runner.step(&mut ());
        }
        false
    }
}

/// Compares how many messages a put waits for before and after the part `name` was swapped out.
fn describe_cost(before: usize, now: usize, name: &str) -> String {
    let messages = counted(now, "message");
    if before == now {
        format!("Without faults, a put still waits for {messages}.")
    } else {
        format!("Without faults, a put now waits for **{messages}**. With {name}, it waited for {before}.")
    }
}

/// Returns the requests that have been called so far, up to [`REQUESTS_MAX`].
fn requests(player: &Player) -> Option<&[Operation]> {
    let operations = player.history().whole()?.operations();
    let called = operations.partition_point(|operation| operation.called <= player.now());
    Some(&operations[..called.min(REQUESTS_MAX)])
}

fn outcome_by(operation: &Operation, now: Time) -> Option<&Outcome> {
    operation
        .ended
        .as_ref()
        .filter(|ended| ended.at <= now)
        .map(|ended| &ended.outcome)
}

fn describe_reply(outcome: Option<&Outcome>) -> String {
    match outcome {
        Some(Outcome::Ok(response)) => response.quoted(),
        _ => "no reply".into(),
    }
}

/// Returns the values that any server has under a key.
fn stored_values(world: &World, key: &Key) -> Vec<Value> {
    let mut values = Vec::new();
    for server in world.node_ids().filter_map(|node| world.node(node).as_server()) {
        values.extend_from_slice(server.read(key).values().unwrap_or_default());
    }
    values.sort();
    values.dedup();
    values
}
