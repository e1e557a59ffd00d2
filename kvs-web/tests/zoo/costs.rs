//! The page compares stores by the number of messages for which a put waits.

use std::collections::BTreeMap;

use kvs_web::model::zoo::cost::{RequestCost, RequestKind};

use crate::page::library;

fn synchronous(messages: usize) -> RequestCost {
    RequestCost {
        messages,
        spreads_later: false,
    }
}

fn with_background_replication(messages: usize) -> RequestCost {
    RequestCost {
        messages,
        spreads_later: true,
    }
}

#[test]
fn a_put_waits_for_more_messages_in_stores_that_coordinate() {
    let costs = BTreeMap::from_iter(RequestCost::measure_well_known(RequestKind::Put, library().catalog()));

    assert_eq!(costs["Local"], synchronous(2));
    assert_eq!(costs["Replicated"], with_background_replication(2));
    assert_eq!(costs["Sharded"], synchronous(4));
    assert_eq!(costs["Primary-backup"], synchronous(4));
    assert_eq!(costs["Linearizable"], synchronous(7));
}
