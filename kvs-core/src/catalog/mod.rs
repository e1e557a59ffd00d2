//! The built-in stores, and the list of stores that links, schedules, the page and `kvs` can name.
//!
//! It has the [built-in](built_in) stores, unless the program has [installed](install) another list when it started.

#[cfg(test)]
mod tests;

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::options::OptionSpec;
pub use kvs_process::store::catalog::{InstallError, add, install};
use kvs_process::store::{ClusterConfig, Store, catalog};

use crate::stores;

/// Returns the built-in stores, in the order in which a newcomer should meet them.
pub fn built_in() -> Vec<Store> {
    vec![
        stores::local::store(),
        stores::replicated::store(),
        stores::sharded::store(),
        stores::sharded_replicated::store(),
        stores::sharded_causal::store(),
        stores::primary_backup::store(),
        stores::abd::store(),
        stores::raft::store(),
        stores::sharded_raft::store(),
        stores::paxos::store(),
        stores::rabia::store(),
        stores::versioned::store(),
        stores::transactions::store(),
    ]
}

/// Makes the built-in stores the default list. The functions of this module do that themselves. Call it before you
/// parse a schedule or decode a recording, if you have called none of them: the simulator knows no store.
pub fn default_to_built_in() {
    catalog::default_to(built_in);
}

/// Returns the listed stores.
pub fn stores() -> &'static [Store] {
    default_to_built_in();
    catalog::stores()
}

/// Returns the store of schedules and elements that name none: `replicated`, or else the first one.
#[expect(clippy::expect_used, reason = "an empty list can't be installed")]
pub fn default_store() -> &'static Store {
    default_to_built_in();
    catalog::default_store().expect("the list has a store")
}

/// Returns the store with this name or other name, in upper or lower case.
pub fn find(name: &str) -> Option<&'static Store> {
    default_to_built_in();
    catalog::find(name)
}

/// Returns the store with this name, for names that stand in the source code.
///
/// # Panics
///
/// Panics if the catalog has no such store.
#[track_caller]
pub fn get(name: &str) -> &'static Store {
    default_to_built_in();
    catalog::get(name)
}

/// Returns the options of all stores. Different components can have options with the same name.
pub fn options() -> impl Iterator<Item = &'static OptionSpec> {
    default_to_built_in();
    catalog::options()
}

/// Returns the kinds of the messages that the nodes of all stores send to each other.
pub fn message_kinds() -> Vec<&'static str> {
    default_to_built_in();
    catalog::message_kinds()
}

/// Returns the names of the timers of all stores and their clients.
pub fn timer_names() -> Vec<&'static str> {
    default_to_built_in();
    catalog::timer_names()
}

/// Returns this configuration as a variant of the store from which the fewest options lead to it, so that a link or a
/// schedule can name it. None if no store leads to it.
pub fn identify(config: &ClusterConfig) -> Option<ClusterConfig> {
    let variant = |store: &Store| {
        let mut variant = store.config();
        if let Some(choice) = store.protocols {
            variant.set(choice.option.name, config.protocol.part().name).ok()?;
        }
        // Twice, because an option can bring others, or reset them.
        for (option, value) in config.options().chain(config.options()) {
            // The comparison below shows whether an option that the store lacks makes a difference.
            let _is_set = variant.set(option.name, &value.to_string());
        }
        (variant == ClusterConfig { store: Some(store.clone()), ..config.clone() }).then_some(variant)
    };
    stores().iter().filter_map(variant).min_by_key(|variant| variant.changes().count())
}
