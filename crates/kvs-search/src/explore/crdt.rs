//! Checks a user-defined [`Crdt`](kvs_process::model::Crdt) on the states that its replicas reach during a run.
//!
//! Whenever a value changes at a replica, it must satisfy its own invariant, and three more checks apply:
//!
//! - Merging must obey the [laws](Law), such as commutativity, on a [sample](StateSample) of the key's states.
//! - The new state must include the replica's [earlier states](EarlierStates).
//! - If all replicas agree, their value must reflect the updates that clients have made.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::{BrokenLaw, ByReading, CustomOp, Flaw, KVSOperation, Key, Law, Merge, StoredCrdt};
use kvs_process::process::NodeId;
use kvs_process::random::Random;
use kvs_process::status::StorageRef;
use kvs_process::store::{AnyValueType, ClusterConfig, Guarantee, InitialState, Names};
use kvs_sim::check::{CheckedRun, PANIC, Violation, have_caught_up};
use kvs_sim::{Input, Operation, Runner};

use super::{CustomCheck, specification};

/// The maximum number of a key's states on which the merge laws are checked. It is small because the check takes cubic
/// time.
const SAMPLE_MAX: usize = 6;
/// Once a key has had this many states, the merge laws are only checked on its two newest states. Later states tend to
/// be larger, so they cost more to check, and they seldom reveal anything new.
const THOROUGH_STATES: usize = 40;

/// Configures a gossiping store to hold a user-defined CRDT. Each key starts as `initial`, and `request` draws a random
/// update.
pub fn use_crdt(
    config: &mut ClusterConfig,
    initial: StoredCrdt,
    request: impl Fn(&mut Random<'_>) -> KVSOperation + Send + Sync + 'static,
) {
    config.values = AnyValueType::new(InitialState::Crdt(initial));
    config.custom.has_own_storage = true;
    config.custom.specification = Some(specification(request, Guarantee::Convergence, || {
        Box::new(CrdtChecks::default())
    }));
}

#[derive(Default)]
struct CrdtChecks {
    /// The last checked value of each key at each replica, so that unchanged values can be skipped cheaply.
    checked: BTreeMap<(NodeId, Key), StoredCrdt>,
    samples: BTreeMap<Key, StateSample>,
    earlier_states: BTreeMap<(NodeId, Key), EarlierStates>,
}

impl CustomCheck for CrdtChecks {
    fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        let mut has_changed = false;
        for (node, key, stored) in values(runner) {
            let last = self.checked.insert((node, key.clone()), stored.clone());
            if last.is_some_and(|last| last.is_same(stored)) {
                continue;
            }

            check_for_flaw(node, key, stored, runner)?;
            self.samples.entry(key.clone()).or_default().add(stored)?;
            if !may_have_forgotten(runner) {
                self.earlier_states
                    .entry((node, key.clone()))
                    .or_default()
                    .add(stored)?;
            }
            has_changed = true;
        }

        // A later update can hide that an earlier one was lost, so check at every moment at which the replicas agree.
        if has_changed {
            check_agreed_values(runner)
        } else {
            Ok(())
        }
    }

    fn after_return(&mut self, runner: &Runner) -> Result<(), Violation> {
        check_agreed_values(runner)
    }
}

/// A few earlier states of a key at one replica. Merging any of them into a later state must change nothing.
#[derive(Default)]
struct EarlierStates {
    /// The number of states that the replica has had for this key.
    count: usize,
    /// The 1st, 2nd, 4th, 8th, ... state, so that the list stays short.
    states: Vec<HashedState>,
}

impl EarlierStates {
    /// Records a replica's new state, and checks that merging one of its earlier states into it changes nothing.
    /// Successive calls rotate through the earlier states.
    fn add(&mut self, stored: &StoredCrdt) -> Result<(), Violation> {
        let new = HashedState::new(ByReading(stored.clone()));
        self.count += 1;
        if let Some(index) = self.count.checked_rem(self.states.len()) {
            let old = &self.states[index];
            let broken = Law::Inflation.check([old, &new, &new], &mut |a, b| MergeCache::default().merge(a, b))?;
            if let Some(BrokenLaw { results, .. }) = broken {
                let states = format!(
                    "\n  old       = {old:?}\n  new       = {new:?}\n  old ⊔ new = {:?}",
                    results[0]
                );
                let what = format!("a late copy of a replica's old state changes its new one{states}");
                return Err(Violation::invariant(Law::Inflation.name(), what));
            }
        }

        if self.count.is_power_of_two() {
            self.states.push(new);
        }
        Ok(())
    }
}

/// A sample of the states that a key has had, at any replica. A delayed message can deliver an old state at any time,
/// so the merge laws, such as commutativity, must hold for every combination of these states.
#[derive(Default)]
struct StateSample {
    /// The digests of all states so far, including those that have left the sample.
    seen: BTreeSet<u64>,
    /// The sampled states, oldest first.
    states: Vec<HashedState>,
    merges: MergeCache,
}

impl StateSample {
    /// Adds a state to the sample, and checks the merge laws on its combinations with the other sampled states.
    fn add(&mut self, stored: &StoredCrdt) -> Result<(), Violation> {
        let state = HashedState::new(ByReading(stored.clone()));
        let is_new = self.seen.insert(state.digest);
        if !is_new {
            return Ok(());
        }

        if self.seen.len() > THOROUGH_STATES {
            // Keep only the newest state, so that the sample has two once `state` is added.
            self.states.drain(..self.states.len() - 1);
            self.merges.results.clear();
        } else if self.states.len() == SAMPLE_MAX {
            // Evict an arbitrary state rather than the oldest, so that some old states stay in the sample. The digest
            // serves as a random number that is the same in every replay.
            let random = usize::from(state.digest.to_le_bytes()[0]);
            self.states.remove(random % (SAMPLE_MAX - 1));
        }
        self.states.push(state);

        match Law::check_last(&self.states, &mut |a, b| self.merges.merge(a, b))? {
            // `Violation::user_written` would keep reports from mistaking a user's string, such as "n2", for a node ID
            // and replacing it with that node's name. That isn't needed here: `broken` prints the user's states with
            // `Debug`, which puts strings in quotes, and reports leave quoted text alone.
            Some(broken) => Err(Violation::invariant(broken.law.name(), broken.to_string())),
            None => Ok(()),
        }
    }
}

/// A state of the CRDT, with a hash that identifies it.
#[derive(Clone)]
struct HashedState {
    digest: u64,
    value: ByReading,
}

impl HashedState {
    fn new(value: ByReading) -> Self {
        Self {
            digest: value.0.digest(),
            value,
        }
    }
}

impl PartialEq for HashedState {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl fmt::Debug for HashedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

/// Caches the results of merges, because checking the laws merges the same pairs of states again and again.
#[derive(Default)]
struct MergeCache {
    /// The results of [`Self::merge`], by the digests of the two operands.
    results: BTreeMap<(u64, u64), (HashedState, bool)>,
}

impl MergeCache {
    /// Merges `b` into a copy of `a`. Returns the merged state, and whether the merge has reported a change.
    fn merge(&mut self, a: &HashedState, b: &HashedState) -> Result<(HashedState, bool), Violation> {
        let digests = (a.digest, b.digest);
        if let Some(known) = self.results.get(&digests) {
            return Ok(known.clone());
        }

        let mut merged = a.value.clone();
        let has_changed = merged.merge(&b.value);
        if let Some(what) = merged.0.panic() {
            let states = format!("\n  in the merge of {a:?}\n  with {b:?}");
            return Err(Violation::user_written(PANIC, what + &states));
        }

        let result = (HashedState::new(merged), has_changed);
        self.results.insert(digests, result.clone());
        Ok(result)
    }
}

/// Reports the [`Flaw`] of a value at the replica `node`, if it has one.
fn check_for_flaw(node: NodeId, key: &Key, stored: &StoredCrdt, runner: &Runner) -> Result<(), Violation> {
    let Some(Flaw { name, mut description }) = stored.flaw() else {
        return Ok(());
    };
    if name == Flaw::INVARIANT {
        description += &state_line(key, stored, runner);
    }
    Err(Violation {
        node: Some(node),
        ..Violation::user_written(name, description)
    })
}

/// Checks that the values reflect all updates, if the replicas agree on them.
fn check_agreed_values(runner: &Runner) -> Result<(), Violation> {
    if !is_each_update_applied_once(runner) || !have_caught_up(&CheckedRun::so_far(runner)) {
        return Ok(());
    }

    let agreed: BTreeMap<&Key, &StoredCrdt> = values(runner).map(|(_, key, value)| (key, value)).collect();
    for (key, value) in agreed {
        let writes = writes_of(key, runner);
        if let Err(why) = value.check_updates(&writes) {
            let state = state_line(key, value, runner);
            let updates: Vec<String> = writes.iter().map(|write| write.data.to_string()).collect();
            let what = format!(
                "replicas agree on a wrong value: {why}{state}\n  updates: [{}]",
                updates.join(", ")
            );
            return Err(Violation::user_written("Updates", what));
        }
    }
    Ok(())
}

/// Formats a key and its value as an extra line for the description of a violation.
fn state_line(key: &Key, value: &StoredCrdt, runner: &Runner) -> String {
    let state = Names::new(runner.config()).replace_ids(&format!("{value:?}"));
    format!("\n  {key} = {state}")
}

/// Returns every key of every replica, with its current value.
fn values(runner: &Runner) -> impl Iterator<Item = (NodeId, &Key, &StoredCrdt)> {
    let stores = runner.config().server_ids().filter_map(|node| {
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else {
            return None;
        };
        Some(store.iter().map(move |(key, stored)| (node, key, stored)))
    });
    stores.flatten()
}

/// Whether a replica may have lost a state that it had.
fn may_have_forgotten(runner: &Runner) -> bool {
    runner
        .inputs()
        .iter()
        .any(|(_, input)| matches!(input, Input::Crash(_) | Input::Wipe(_) | Input::View { .. }))
}

/// Whether each update so far is known to have taken effect exactly once, and to still exist at some replica.
fn is_each_update_applied_once(runner: &Runner) -> bool {
    let may_lose_updates = |input: &Input| match input {
        Input::Crash(_) => !runner.config().server.journal,
        input => matches!(input, Input::Wipe(_) | Input::View { .. }),
    };
    if runner.inputs().iter().any(|(_, input)| may_lose_updates(input)) {
        return false;
    }
    runner
        .history()
        .operations()
        .iter()
        .filter(|operation| operation.op().is_write())
        .all(Operation::is_answered)
}

fn writes_of<'a>(key: &Key, runner: &'a Runner) -> Vec<&'a CustomOp> {
    let writes = runner
        .history()
        .operations()
        .iter()
        .filter_map(|operation| match operation.op() {
            KVSOperation::Custom(op) if op.is_write && op.key == *key => Some(&**op),
            _ => None,
        });
    writes.collect()
}
