//! Documents the [`Crdt`] trait, and installs a user's CRDT as the value type of a store.

use kvs_process::model::{CrdtWrite, KVSOperation as Op, Key, StoredCrdt};
use kvs_process::store::AnyValueType;
use kvs_search::explore::use_crdt;

use crate::Random;
use crate::erased_store::ErasedStore;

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
/// - Replicas become equal. If the type has a [`reading`](Crdt::reading), all these checks compare readings instead of
///   states.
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

/// Makes `V` the value type of a gossip store.
pub(crate) fn add_to<V: Crdt>(mut store: ErasedStore) -> ErasedStore {
    // A built-in CRDT is selected through the store's option, because that is how the playground, the checker and the
    // invariants recognize it.
    if let Some(values) = kvs_core::crdt::CrdtType::for_register::<V>() {
        store.config.values = AnyValueType::new(values);
        return store;
    }

    use_crdt(&mut store.config, StoredCrdt::new(V::default()), random_request::<V>);
    store
}

/// Returns a random update. Most go to the same key, so that they conflict. No reads are needed, because the checks
/// inspect the replicas directly.
fn random_request<V: Crdt>(random: &mut Random<'_>) -> Op {
    let key = Key::abridged(random.pick(&["k1", "k1", "k1", "k2"]));
    CrdtWrite::<V, _>::Update(V::random_update(random)).to_op(key)
}
