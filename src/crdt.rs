//! Composes a store with a user's type of values, and checks that type.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

/// Your own type of values for [`Gossip`](crate::backend::Gossip): a state-based CRDT.
///
/// Each key has one value, which starts as `Default`. A client sends an [`Update`](Crdt::Update) to one replica, which
/// applies it. Replicas send each other whole values, and [`Merge`](crate::Merge) them. Shapiro et al.,
/// *Conflict-free Replicated Data Types*, SSS 2011.
///
/// `hunt(&store).check(Guarantee::Convergence)` checks, on the states that runs reach:
///
/// - `merge` is commutative, associative and idempotent, and returns true exactly if it has changed the value.
/// - An update only adds: merging the old value with the updated one gives the updated one.
/// - Replicas become equal. If the type has a [`reading`](Crdt::reading), all these checks compare that.
/// - Your own [`invariant`](Crdt::invariant) and [`check_updates`](Crdt::check_updates) hold.
///
/// ```
/// use kvs_zoo::backend::Gossip;
/// use kvs_zoo::prelude::*;
///
/// /// A counter that keeps the greater of two counts. That is a lattice, but it loses concurrent increments.
/// #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
/// struct Counter(u32);
///
/// impl Merge for Counter {
///     fn merge(&mut self, other: &Self) -> bool {
///         let grows = other.0 > self.0;
///         self.0 = self.0.max(other.0);
///         grows
///     }
/// }
///
/// impl Crdt for Counter {
///     type Update = u32;
///
///     fn update(&mut self, amount: &u32, _replica: Replica) {
///         self.0 += amount; // The fix: one count for each `replica.id`.
///     }
///
///     fn random_update(random: &mut Random<'_>) -> u32 {
///         1 + random.below(3)
///     }
///
///     fn check_updates(&self, amounts: &[u32]) -> Result<(), String> {
///         let sum: u32 = amounts.iter().sum();
///         if self.0 == sum { Ok(()) } else { Err(format!("the sum is {sum}")) }
///     }
/// }
///
/// let store = KVSServer::<Counter, _, _>::new(Gossip::default(), Sticky);
/// let error = hunt(&store).check(Guarantee::Convergence).unwrap_err();
/// assert_eq!(error.failure().unwrap().inputs(), 2); // Two increments at different replicas.
/// ```
#[doc(inline)]
pub use kvs_process::model::Crdt;
use kvs_process::model::{Change, Compared, KVSOperation as Op, Key, Stored, check_laws};
use kvs_process::status::StorageRef;
use kvs_process::store::{AnyValueType, InitialState};
use kvs_sim::check::{Run, Violation, have_caught_up};
use kvs_sim::explore::{CustomCheck, specification};
use kvs_sim::{Input, Runner};

use crate::blueprint::Blueprint;
use crate::data::decode;
use crate::{Guarantee, NodeId, Random};

/// Makes a store that gossips keep values of this type.
pub(crate) fn add_to<V: Crdt>(mut blueprint: Blueprint) -> Blueprint {
    // The page, the judge and the invariants know the built-in registers by their option.
    if let Some(values) = kvs_core::crdt::CrdtType::of::<V>() {
        blueprint.config.values = AnyValueType::new(values);
        return blueprint;
    }
    blueprint.config.values = AnyValueType::new(InitialState::Crdt(Stored::new(V::default())));
    blueprint.config.custom.has_own_storage = true;
    blueprint.config.custom.specification = Some(specification(random_request::<V>, Guarantee::Convergence, || {
        Box::new(Laws::<V> {
            checked: BTreeMap::new(),
            seen: BTreeSet::new(),
            recent: BTreeMap::new(),
            values: PhantomData,
        })
    }));
    blueprint
}

/// Returns an update, mostly of one key. Reads would show nothing that the checks don't see.
fn random_request<V: Crdt>(random: &mut Random<'_>) -> Op {
    let key = Key::abridged(random.pick(&["k1", "k1", "k1", "k2"]));
    Change::<V, _>::Update(V::random_update(random)).to_op(key)
}

/// Checks the laws and a user's invariants on the states that replicas reach.
struct Laws<V> {
    /// The last value of each key at each replica, so that a step without changes encodes nothing.
    checked: BTreeMap<(NodeId, Key), Stored>,
    /// The digests of the states of each key.
    seen: BTreeSet<(Key, u64)>,
    /// The newest states of each key.
    recent: BTreeMap<Key, Vec<Compared>>,
    values: PhantomData<V>,
}

fn values(runner: &Runner) -> impl Iterator<Item = (NodeId, &Key, &Stored)> {
    let stores = runner.config().server_ids().filter_map(|node| {
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else { return None };
        Some(store.iter().map(move |(key, stored)| (node, key, stored)))
    });
    stores.flatten()
}

/// Whether each update so far has taken effect exactly once, and is still at some replica.
fn is_each_update_applied_once(runner: &Runner) -> bool {
    let may_lose = |input: &Input| match input {
        Input::Crash(_) => !runner.config().server.journal,
        input => matches!(input, Input::Wipe(_) | Input::View { .. }),
    };
    let mut writes = runner.history().operations().iter().filter(|operation| operation.op().is_write());
    !runner.inputs().iter().any(|(_, input)| may_lose(input))
        && writes.all(|write| write.ended.as_ref().is_some_and(|ended| ended.outcome.is_success()))
}

/// Returns the updates of a key. None if a client has also sent a whole value.
fn updates_of<V: Crdt>(key: &Key, runner: &Runner) -> Option<Vec<V::Update>> {
    let writes = runner.history().operations().iter().filter_map(|operation| match operation.op() {
        Op::Custom(op) if op.is_write && op.key == *key => Some(decode::<Change<V, V::Update>>(&op.data.bytes)),
        _ => None,
    });
    writes.map(|write| if let Change::Update(update) = write { Some(update) } else { None }).collect()
}

impl<V: Crdt> CustomCheck for Laws<V> {
    fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        /// The check of the laws takes cubic time in this number.
        const STATES_MAX: usize = 4;
        for (node, key, stored) in values(runner) {
            let last = self.checked.insert((node, key.clone()), stored.clone());
            if last.is_some_and(|last| last.is_same(stored)) || !self.seen.insert((key.clone(), stored.digest())) {
                continue;
            }
            let Some(value) = stored.get::<V>() else { continue };
            let broken = |why| format!("the invariant is broken: {why}\n  {node:?} has {key} = {value:?}");
            value.invariant().map_err(|why| Violation::of_invariant("Invariant", broken(why)))?;
            let recent = self.recent.entry(key.clone()).or_default();
            recent.insert(0, Compared(stored.clone()));
            recent.truncate(STATES_MAX);
            check_laws(recent).map_err(|law| Violation::of_invariant("Laws", law.explain()))?;
        }
        Ok(())
    }

    fn after_return(&mut self, runner: &Runner) -> Result<(), Violation> {
        if !is_each_update_applied_once(runner) || !have_caught_up(&Run::so_far(runner)) {
            return Ok(());
        }
        let agreed: BTreeMap<&Key, &Stored> = values(runner).map(|(_, key, value)| (key, value)).collect();
        let wrong = agreed.into_iter().find_map(|(key, value)| {
            let updates = updates_of::<V>(key, runner)?;
            let why = value.get::<V>()?.check_updates(&updates).err()?;
            Some(format!("replicas agree on a wrong value: {why}\n  {key} = {value:?}\n  updates: {updates:?}"))
        });
        wrong.map_or(Ok(()), |why| Err(Violation::of_invariant("Updates", why)))
    }
}
