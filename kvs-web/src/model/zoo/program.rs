//! Writes a store as a Rust program. `book/code/tests/zoo.rs` compiles these, and compares them with the page.

use kvs_core::catalog::parts::{Composition, ValueKind};
use kvs_core::crdt::CRDTS;
use kvs_process::store::ClusterConfig;

use super::parts::{Slot, StoreType};

impl StoreType<'_> {
    /// Returns a program that builds the store, and searches it for a run that breaks one of its guarantees.
    pub fn program(&self) -> String {
        let values = match self.parts.values {
            // Only an option selects a broken merge, in Rust as on the page.
            ValueKind::Crdt(crdt) if !crdt.is_lattice => ValueKind::Crdt(CRDTS[0]),
            values => values,
        };
        let mut storage = self.name(Slot::Storage);
        let mut backend =
            if matches!(values, ValueKind::Crdt(_)) { format!("{storage}::default()") } else { storage.clone() };
        let mut backends = storage.clone();
        if let Some(shards) = self.parts.shards {
            backends = format!("{{{storage}, Sharded}}");
            storage = format!("Sharded<{storage}>");
            backend = format!("Sharded::new({shards}, {backend})");
        }
        let options = option_calls(self.without_options(values), self.config);
        let module = if let ValueKind::Crdt(crdt) = values { crdt.module } else { "values" };
        let values = values.menu().type_name;
        let without_parameters = values.split_once('<').map_or(values, |(name, _)| name);
        let router = self.name(Slot::Router);
        format!(
            r#"use kvs_zoo::backend::{backends};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{router};
use kvs_zoo::{module}::{without_parameters};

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

    /// Returns the store that `KVSServer::new` builds from these parts.
    fn without_options(&self, values: ValueKind) -> ClusterConfig {
        let config = Composition { values, ..self.parts }.config().routed(self.config.routing);
        // A search or a cluster brings its own clients.
        ClusterConfig { clients: self.config.clients, ..config }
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
