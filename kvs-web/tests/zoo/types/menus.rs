//! Explores the menus to find every type of store.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use kvs_process::store::ClusterConfig;
use kvs_web::model::zoo::parts::StoreType;

use crate::page::{SLOTS, library};

/// Returns the stores that one choice in a menu leads to, by the name of their type. Other sizes don't count as other
/// types. Panics if a choice leads to another part, or if it fits but is missing from the page.
fn neighbors(store: &ClusterConfig) -> Vec<(String, ClusterConfig)> {
    let store_type = StoreType::from_config(store, library().catalog()).unwrap();
    let mut neighbors = Vec::new();
    for slot in SLOTS {
        for choice in store_type.choices(slot) {
            if let Err(reason) = &choice.store {
                let is_missing = reason.to_string().contains("This playground doesn't include");
                assert!(!is_missing, "Rust can compose {store:?} with {}", choice.name);
            }
            let Ok(neighbor) = choice.store else { continue };

            let neighbor_type = StoreType::from_config(&neighbor, library().catalog()).unwrap();
            assert_eq!(neighbor_type.name(slot), choice.name);
            if matches!(neighbor_type.parts.shards, None | Some(2)) {
                let [parts @ .., _replicas] = SLOTS.map(|slot| neighbor_type.name(slot));
                neighbors.push((parts.join(", "), neighbor));
            }
        }
    }
    neighbors
}

/// Returns a store of each type that the menus lead to, by name.
pub(super) fn all_types() -> BTreeMap<String, ClusterConfig> {
    let mut types = BTreeMap::new();
    let mut unexplored = vec![library().catalog().default_store().config()];
    while let Some(store) = unexplored.pop() {
        for (name, neighbor) in neighbors(&store) {
            if let Entry::Vacant(entry) = types.entry(name) {
                entry.insert(neighbor.clone());
                unexplored.push(neighbor);
            }
        }
    }
    types
}
