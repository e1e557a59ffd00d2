//! A multi-value register uses the IDs of requests to decide which writes of a client a deletion covers.

use kvs_core::lattice::MvRegister;
use kvs_process::model::{ClientId, Merge, RequestId, VectorClock};
use kvs_process::process::NodeId;

use super::replica;

const CLIENT: ClientId = ClientId {
    node: NodeId(9),
    session: 0,
};
const VALUE: u32 = 1;

fn request(sequence: u32) -> RequestId {
    RequestId {
        client: CLIENT,
        sequence,
    }
}

/// Returns a register in which request 1 wrote a value that was then deleted.
fn deleted_write() -> MvRegister<u32> {
    let mut deleted = MvRegister::default();
    deleted.put(replica(0), VALUE, &VectorClock::default(), Some(request(1)));
    deleted.delete(&deleted.context().clone(), None);
    deleted
}

#[test]
fn deletion_drops_an_earlier_write_of_its_client_without_having_read_it() {
    let mut register = MvRegister::default();
    register.put(replica(0), VALUE, &VectorClock::default(), Some(request(1)));

    register.delete(&VectorClock::default(), Some(request(2)));

    assert_eq!(register.versions().count(), 0);
}

#[test]
fn merge_drops_the_retry_of_a_deleted_write() {
    let mut register = MvRegister::default();
    register.put(replica(1), VALUE, &VectorClock::default(), Some(request(1)));

    register.merge(&deleted_write());

    assert_eq!(register.versions().count(), 0);
}

#[test]
fn merge_keeps_the_write_that_follows_a_deleted_one() {
    let mut register = MvRegister::default();
    register.put(replica(1), VALUE, &VectorClock::default(), Some(request(2)));

    register.merge(&deleted_write());

    assert_eq!(register.versions().count(), 1);
}
