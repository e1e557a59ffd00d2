//! Writes a store as a Rust program. `book/code/tests/zoo.rs` compiles these, and compares them with the page.

use kvs_core::catalog;
use kvs_process::store::{Architecture, Shards, StorageOptions};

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
        let options = self.without_options(values).map(|plain| option_calls(plain, self.store)).unwrap_or_default();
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
    fn without_options(&self, values: &ValueType) -> Option<Architecture> {
        let mut store = catalog::find(self.backend.whole)?.architecture();
        self.backend.select(&mut store).ok()?;
        if let Some(shards) = self.shards {
            let replicas = store.servers - store.properties().nodes_without_copies;
            store = store.sharded(Shards { shards, replicas, ..Shards::default() });
        }
        store.storage = values.lattice.map_or(store.storage, StorageOptions::Lattice);
        // A search or a cluster brings its own clients.
        store.clients = self.store.clients;
        Some(store.routed(self.store.routing))
    }
}

/// Returns the calls of `option` that turn one store into another, each on a new line.
fn option_calls(mut store: Architecture, wanted: &Architecture) -> String {
    let mut calls = Vec::new();
    // Twice, because an option can bring others.
    for (option, value) in wanted.options().chain(wanted.options()) {
        if store.option(option.name) != Some(value) && store.set(option.name, &value.to_string()).is_ok() {
            calls.push(format!("\n        .option(\"{}\", \"{value}\")", option.name));
        }
    }
    calls.concat()
}
