//! The door for values that replicas merge.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use kvs_check::Verdict;
use kvs_core::custom::{CustomOp, CustomValues, Encoded, Part};
use kvs_core::lattice::{BrokenLaw, check_laws};
use kvs_core::op::{KVSOperation as Op, Key};
use kvs_core::storage::StorageRef;
use kvs_core::time::Time;
use kvs_sim::check::invariants::Violation;
use kvs_sim::check::{Run, have_caught_up};
use kvs_sim::explore::CustomCheck;
use kvs_sim::{Input, Runner};
use serde::{Deserialize, Serialize};

use crate::blueprint::Blueprint;
use crate::data::{decode, decode_or_default, encode_state, to_bytes};
use crate::guard::fail;
use crate::violation::violation;
use crate::{Data, Guarantee, Merge, NodeId, Random, ReplicaId};

/// Your own type of values for [`Gossip`](crate::Gossip): a state-based CRDT.
///
/// Each key has one value, which starts as `Default`. A client sends an [`Update`](Self::Update) to one replica, which
/// applies it. Replicas send each other whole values, and [`Merge`] them. Shapiro et al., *Conflict-free Replicated
/// Data Types*, SSS 2011.
///
/// `hunt(&store).check(Guarantee::Convergence)` checks, on the states that runs reach:
///
/// - `merge` is commutative, associative and idempotent, and returns true exactly if it has changed the value.
/// - An update only adds: merging the old value with the updated one gives the updated one.
/// - Replicas become equal.
/// - Your own [`invariant`](Self::invariant) and [`check_updates`](Self::check_updates) hold.
///
/// ```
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
pub trait Crdt: Merge + Data + Default {
    /// What a client can do to a value, such as "add this item". Use `Self` if clients send values to be merged.
    type Update: Data;

    /// Applies an update at the replica that the client has asked.
    fn update(&mut self, update: &Self::Update, replica: Replica);

    /// Returns an update for a [`hunt`](crate::hunt()).
    fn random_update(random: &mut Random<'_>) -> Self::Update;

    /// Checks each value that a replica ever has.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn invariant(&self) -> Result<(), String> {
        Ok(())
    }

    /// Checks the value on which all replicas agree against all updates of its key. The laws can't tell whether a merge
    /// loses updates: this can.
    ///
    /// It is called only while every update has taken effect exactly once, so not after a timeout, a crash without a
    /// [`journal`](crate::KVSServer::journal), or a move of keys. The updates are in the order in which clients sent
    /// them. A replica need not have seen an earlier one when it applied a later one.
    ///
    /// # Errors
    ///
    /// Returns what is wrong. The run then fails.
    fn check_updates(&self, updates: &[Self::Update]) -> Result<(), String> {
        let _ = updates;
        Ok(())
    }
}

/// The replica that applies an update of a [`Crdt`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Replica {
    /// Its ID, for tags and counts. It gets a new one after a crash, in which it may have lost its earlier counts.
    pub id: ReplicaId,
    /// Its wall clock, since the run began. It can be wrong, jump back, and show the same time for two updates.
    pub wall_clock: Duration,
}

/// What a client sends.
#[derive(Serialize, Deserialize)]
pub(crate) enum Write<V, U> {
    Update(U),
    Merge(V),
}

impl<V: Crdt> Write<V, V::Update> {
    pub(crate) fn to(&self, key: Key) -> Op {
        let text = match self {
            Self::Update(update) => format!("{update:?}"),
            Self::Merge(value) => format!("merge {value:?}"),
        };
        let data = Encoded { bytes: to_bytes(self).into(), text: text.into() };
        Op::Custom(Arc::new(CustomOp { key, is_write: true, data }))
    }
}

/// Makes a store that gossips keep values of this type.
pub(crate) fn add_to<V: Crdt>(mut blueprint: Blueprint) -> Blueprint {
    blueprint.custom.values = Some(Part(Arc::new(Erased::<V>(PhantomData))));
    blueprint.request = Some(random_request::<V>);
    blueprint.invariants = Some(|| Box::new(Laws::<V> { seen: BTreeSet::new(), recent: BTreeMap::new() }));
    blueprint.guarantee = Some((Guarantee::Convergence, None));
    blueprint
}

/// Returns an update, mostly of one key. Reads would show nothing that the checks don't see.
fn random_request<V: Crdt>(random: &mut Random<'_>) -> Op {
    let key = Key::new(random.pick(&["k1", "k1", "k1", "k2"])).unwrap_or_default();
    Write::<V, _>::Update(V::random_update(random)).to(key)
}

fn joined<V: Crdt>(one: &V, other: &V) -> V {
    let mut joined = one.clone();
    joined.merge(other);
    joined
}

/// Checks the laws on these states, and says which one is broken.
fn laws<V: Crdt>(states: &[V]) -> Result<(), String> {
    check_laws(states).map_err(|law| match law {
        BrokenLaw::Idempotence(a) => {
            format!("merge is not idempotent\n  a     = {a:?}\n  a ⊔ a = {:?}", joined(&a, &a))
        }
        BrokenLaw::Commutativity(a, b) => {
            let (ab, ba) = (joined(&a, &b), joined(&b, &a));
            format!("merge is not commutative\n  a     = {a:?}\n  b     = {b:?}\n  a ⊔ b = {ab:?}\n  b ⊔ a = {ba:?}")
        }
        BrokenLaw::Associativity(a, b, c) => {
            let (left, right) = (joined(&joined(&a, &b), &c), joined(&a, &joined(&b, &c)));
            let states = format!("  a = {a:?}\n  b = {b:?}\n  c = {c:?}");
            format!("merge is not associative\n{states}\n  (a ⊔ b) ⊔ c = {left:?}\n  a ⊔ (b ⊔ c) = {right:?}")
        }
        BrokenLaw::Report(a, b) => {
            let ab = joined(&a, &b);
            let wrong = if ab == a { "true, but has not changed" } else { "false, but has changed" };
            format!("a.merge(&b) returns {wrong} a\n  a     = {a:?}\n  b     = {b:?}\n  a ⊔ b = {ab:?}")
        }
    })
}

struct Erased<V>(PhantomData<V>);

impl<V: Crdt> CustomValues for Erased<V> {
    fn update(&self, state: Option<&Encoded>, update: &Encoded, id: ReplicaId, now: Time) -> Encoded {
        let old: V = decode_or_default(state);
        let mut new = old.clone();
        match decode::<Write<V, V::Update>>(&update.bytes) {
            Write::Update(update) => {
                new.update(&update, Replica { id, wall_clock: Duration::from_micros(now.as_us()) });
            }
            Write::Merge(value) => _ = new.merge(&value),
        }
        let both = joined(&old, &new);
        if both != new {
            fail(laws(&[old.clone(), new.clone()]).err().unwrap_or_else(|| {
                let states = format!("  old       = {old:?}\n  new       = {new:?}\n  old ⊔ new = {both:?}");
                format!("the update {update} is undone by a merge with the old value\n{states}")
            }));
        }
        let encoded = encode_state(&new);
        // Replicas compare digests of these bytes.
        if *to_bytes(&decode::<V>(&encoded.bytes)) != *encoded.bytes {
            fail("equal values have different encodings: use `BTreeMap` and `BTreeSet`, not their hashed forms".into());
        }
        encoded
    }

    fn merge(&self, mine: &Encoded, other: &Encoded) -> Option<Encoded> {
        let (old, theirs): (V, V) = (decode(&mine.bytes), decode(&other.bytes));
        let merged = joined(&old, &theirs);
        match (merged == old, merged == theirs) {
            // `PartialEq` ignores a part of the value. Replicas must still end with the same bytes.
            (true, true) => (other < mine).then(|| other.clone()),
            (true, false) => None,
            (false, true) => Some(other.clone()),
            (false, false) => Some(encode_state(&merged)),
        }
    }
}

/// Checks the laws and a user's invariants on the states that replicas reach.
struct Laws<V> {
    seen: BTreeSet<(Key, Arc<[u8]>)>,
    /// The newest states of each key.
    recent: BTreeMap<Key, Vec<V>>,
}

/// Iterates over the values at all replicas.
fn values(runner: &Runner) -> impl Iterator<Item = (NodeId, &Key, &Encoded)> {
    let stores = runner.architecture().server_ids().filter_map(|node| {
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else { return None };
        Some(store.iter().filter_map(move |(key, stored)| Some((node, key, stored.custom()?))))
    });
    stores.flatten()
}

/// Whether each update so far has taken effect exactly once, and is still at some replica.
fn is_each_update_applied_once(runner: &Runner) -> bool {
    let may_lose = |input: &Input| match input {
        Input::Crash(_) => !runner.architecture().server.journal,
        input => matches!(input, Input::Wipe(_) | Input::View { .. }),
    };
    let mut writes = runner.history().operations().iter().filter(|operation| operation.op().is_write());
    !runner.inputs().iter().any(|(_, input)| may_lose(input))
        && writes.all(|write| write.ended.as_ref().is_some_and(|ended| ended.outcome.is_success()))
}

/// Returns the updates of a key. None if a client has also sent a whole value.
fn updates_of<V: Crdt>(key: &Key, runner: &Runner) -> Option<Vec<V::Update>> {
    let writes = runner.history().operations().iter().filter_map(|operation| match operation.op() {
        Op::Custom(op) if op.key == *key => Some(decode::<Write<V, V::Update>>(&op.data.bytes)),
        _ => None,
    });
    writes.map(|write| if let Write::Update(update) = write { Some(update) } else { None }).collect()
}

impl<V: Crdt> CustomCheck for Laws<V> {
    fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        /// The check of the laws takes cubic time in this number.
        const STATES_MAX: usize = 4;
        for (node, key, encoded) in values(runner) {
            if !self.seen.insert((key.clone(), encoded.bytes.clone())) {
                continue;
            }
            let value: V = decode(&encoded.bytes);
            let broken = |why| format!("the invariant is broken: {why}\n  {node:?} has {key} = {encoded}");
            value.invariant().map_err(|why| violation("Invariant", broken(why), runner))?;
            let recent = self.recent.entry(key.clone()).or_default();
            recent.insert(0, value);
            recent.truncate(STATES_MAX);
            laws(recent).map_err(|why| violation("Laws", why, runner))?;
        }
        Ok(())
    }

    fn judge(&mut self, runner: &Runner) -> Verdict<Violation> {
        if !is_each_update_applied_once(runner) || !have_caught_up(&Run::so_far(runner)) {
            return Verdict::Holds;
        }
        let agreed: BTreeMap<&Key, &Encoded> = values(runner).map(|(_, key, value)| (key, value)).collect();
        let wrong = agreed.into_iter().find_map(|(key, value)| {
            let updates = updates_of::<V>(key, runner)?;
            let why = decode::<V>(&value.bytes).check_updates(&updates).err()?;
            Some(format!("replicas agree on a wrong value: {why}\n  {key} = {value}\n  updates: {updates:?}"))
        });
        wrong.map_or(Verdict::Holds, |why| Verdict::Broken(violation("Updates", why, runner)))
    }
}
