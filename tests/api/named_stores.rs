//! `into_store` gives a configured store a name, under which a catalog can list it.

use kvs_zoo::backend::{Abd, Sharded};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

use crate::{assert_starts_with, why_invalid};

#[test]
fn named_store_has_the_options_that_were_set_as_its_defaults() {
    let server = KVSServer::new(Sharded::new(2, Abd), Sticky).replicas(5);

    let config = server.into_store(StoreInfo::named("big-abd")).unwrap().config();

    assert_eq!(config.name(), "big-abd");
    assert_eq!(config.servers, 10, "two shards of five replicas");
    assert_eq!(config.changes().count(), 0, "options differ from their defaults");
}

#[test]
fn store_with_an_invalid_name_is_refused() {
    let server = KVSServer::new(Sharded::new(2, Abd), Sticky).replicas(5);

    let why = why_invalid(server.into_store(StoreInfo::named("Big ABD")));

    assert_starts_with(&why, "`Big ABD` can't name a store");
}
