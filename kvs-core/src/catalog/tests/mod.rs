//! Tests of the built-in stores as values: their options, guarantees and names.

mod claims;
mod difference;
mod effects;
mod names;
mod options;

use super::*;

#[test]
fn every_store_is_found_by_its_names() {
    for known in stores() {
        assert_eq!(find(known.name), Some(known));
        assert_eq!(known.config().name(), known.name);
        assert_eq!(known.config().validate(), Ok(()));
    }
    assert_eq!(find("Paxos").map(|found| found.name), Some("linearizable"));
    assert_eq!(find("rabia").map(|found| found.name), Some("smr"));
}

#[test]
fn a_list_needs_a_store_and_distinct_names() {
    assert_eq!(install(Vec::new()), Err(InstallError::Empty));
    let other = Store::new(kvs_process::store::StoreInfo::named("Gossip"), stores::local::store().config());
    assert_eq!(install([built_in(), vec![other]].concat()), Err(InstallError::SameName("Gossip")));
}

#[test]
fn every_variant_of_a_store_survives_encoding() {
    for store in stores().iter().flat_map(catalog::variants) {
        let bytes = postcard::to_allocvec(&store).expect("plain data");
        assert_eq!(postcard::from_bytes(&bytes), Ok(store));
    }
}
