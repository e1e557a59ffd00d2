//! A user's own `StateMachine` on the built-in replication protocols.

mod key_value;
mod mistakes;
mod replication;

use kvs_zoo::Hunt;
use kvs_zoo::backend::Backend;
use kvs_zoo::prelude::*;

fn hunt_machine<M: StateMachine>(backend: impl Backend<M>) -> Hunt {
    hunt(&KVSServer::new(backend, Sticky))
}
