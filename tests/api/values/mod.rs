//! CRDTs as the values of a store that gossips.

mod built_in_counter;
mod dominating_pair;
mod hash_set;
mod readings;
mod timestamps;
mod users_counter;

use kvs_zoo::Summary;
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;

/// Runs the default search on replicas that gossip values of type `V`.
fn check_convergence<V: Crdt>() -> Result<Summary, Error> {
    hunt(&KVSServer::<V, _, _>::new(Gossip::default(), Sticky)).check(Guarantee::Convergence)
}
