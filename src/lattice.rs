//! Built-in lattices that you can use as building blocks for your own [`Crdt`](crate::Crdt).
//!
//! [`UpDownCounter`] is the counter of the playground's gossip store. It is also a complete `Crdt`:
//! `KVSServer::<UpDownCounter, _, _>::new(Gossip::default(), Sticky)`.
//!
//! The sets and maps have the usual methods of `BTreeSet` and `BTreeMap`. For a last-write-wins register, use
//! `Max<(HybridTimestamp, ReplicaId, T)>` with the timestamp and the ID of the [`Replica`]. Note that [`DomPair`] is
//! only a lattice if its clocks are totally ordered.
//!
//! The crate `kvs-core` has more types that implement [`Merge`](crate::Merge), which belong to the built-in stores.
//!
//! ```
//! use kvs_zoo::backend::Gossip;
//! use kvs_zoo::lattice::{MapUnion, Max, UpDownCounter};
//! use kvs_zoo::prelude::*;
//!
//! /// The votes for each answer, and the latest round that any voter has seen.
//! #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
//! struct Poll { votes: MapUnion<char, UpDownCounter>, round: Max<u32> }
//!
//! impl Merge for Poll {
//!     fn merge(&mut self, other: &Self) -> bool {
//!         // Not `||`, which would skip the second merge. The hunt finds that.
//!         self.votes.merge(&other.votes) | self.round.merge(&other.round)
//!     }
//! }
//!
//! impl Crdt for Poll {
//!     type Update = (char, u32);
//!
//!     fn update(&mut self, (answer, round): &(char, u32), replica: Replica) {
//!         self.votes.0.entry(*answer).or_default().update(&1, replica);
//!         self.round.merge(&Max(*round));
//!     }
//!
//!     fn random_update(random: &mut Random<'_>) -> (char, u32) {
//!         (random.pick(&['a', 'b']), random.below(5))
//!     }
//! }
//!
//! let store = KVSServer::<Poll, _, _>::new(Gossip::default(), RoundRobin);
//! hunt(&store).runs(10).check(Guarantee::Convergence)?;
//! # Ok::<(), Error>(())
//! ```

#[cfg(feature = "stores")]
pub use kvs_core::lattice::{DomPair, MapUnion, Max, Pair, SetUnion, UpDownCounter};
pub use kvs_process::model::{Dot, HybridTimestamp, Replica, ReplicaId, VectorClock};
