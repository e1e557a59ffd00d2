//! The catalog holds valid stores, and finds each of them again by its name or its encoding.

use kvs_process::store::{Catalog, CatalogError, EncodedConfig, Store, StoreInfo};

use crate::catalog::built_in;
use crate::stores;

#[test]
fn every_store_is_found_by_its_name() {
    let catalog = built_in();
    for known in catalog.stores() {
        assert_eq!(catalog.find(known.name).as_ref(), Some(known));
        assert_eq!(known.config().name(), known.name);
    }
}

#[test]
fn store_is_found_by_an_alias() {
    let catalog = built_in();

    assert_eq!(catalog.get("Paxos").name, "linearizable");
    assert_eq!(catalog.get("rabia").name, "smr");
}

#[test]
fn every_store_is_valid_by_default() {
    for store in built_in().stores() {
        assert_eq!(store.config().validate(), Ok(()), "{}", store.name);
    }
}

#[test]
fn a_catalog_needs_a_store() {
    assert_eq!(Catalog::new([]).err(), Some(CatalogError::Empty));
}

#[test]
fn a_catalog_needs_distinct_names() {
    let other = Store::new(StoreInfo::named("Gossip"), stores::local::store().config());
    assert_eq!(built_in().with([other]).err(), Some(CatalogError::SameName("Gossip")));
}

#[test]
fn every_variant_of_a_store_survives_encoding() {
    let catalog = built_in();
    for config in catalog.stores().iter().flat_map(Store::variants) {
        let bytes = postcard::to_allocvec(&EncodedConfig::from(&config)).expect("plain data");
        let encoded = postcard::from_bytes(&bytes).unwrap();

        assert_eq!(catalog.decode(&encoded), Some(config));
    }
}
