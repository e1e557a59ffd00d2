//! Writes a store as a Rust program. `book/code/tests/zoo.rs` compiles these, and compares them with the page.

use kvs_core::catalog;
use kvs_process::store::{ClusterConfig, Shards, StorageOptions};

use super::parts::{BROKEN_MERGES, SIBLINGS, Slot, StoreType, ValueType};

impl StoreType<'_> {
    /// Returns a program that builds the store, and searches it for a run that breaks one of its guarantees.
    pub fn program(&self) -> String {
        let values = if BROKEN_MERGES.contains(self.values) { &SIBLINGS } else { self.values };
        let mut storage = self.name(Slot::Storage);
        let mut backend = if values.lattice.is_some() { format!("{storage}::default()") } else { storage.clone() };
        if let Some(shards) = self.shards {
            storage = format!("Sharded<{storage}>");
            backend = format!("Sharded::new({shards}, {backend})");
        }
        let options = self.without_options(values).map(|plain| option_calls(plain, self.config)).unwrap_or_default();
        let (values, router) = (values.name, self.name(Slot::Router));
        format!(
            r#"use kvs_zoo::prelude::*;

pub fn store() -> KVSServer<{values}, {storage}, {router}> {{
    KVSServer::new({backend}, {router}){options}
}}

fn main() -> Result<(), Error> {{
    println!("{{}}", hunt(&store()).check_all()?);
    Ok(())
}}
"#
        )
    }

    /// Returns the store that `KVSServer::new` builds from these parts. None if the catalog lacks the backend.
    fn without_options(&self, values: &ValueType) -> Option<ClusterConfig> {
        let mut config = catalog::find(self.backend.whole)?.config();
        self.backend.select(&mut config).ok()?;
        if let Some(shards) = self.shards {
            let replicas = config.servers - config.properties().nodes_without_copies;
            config = config.sharded(Shards { shards, replicas, ..Shards::default() });
        }
        config.storage = values.lattice.map_or(config.storage, StorageOptions::Lattice);
        // A search or a cluster brings its own clients.
        config.clients = self.config.clients;
        Some(config.routed(self.config.routing))
    }
}

/// Returns the calls of `option` that turn one store into another, each on a new line.
fn option_calls(mut config: ClusterConfig, wanted: &ClusterConfig) -> String {
    let mut calls = Vec::new();
    // Twice, because an option can bring others.
    for (option, value) in wanted.options().chain(wanted.options()) {
        if config.option(option.name) != Some(value) && config.set(option.name, &value.to_string()).is_ok() {
            calls.push(format!("\n        .option(\"{}\", \"{value}\")", option.name));
        }
    }
    calls.concat()
}
