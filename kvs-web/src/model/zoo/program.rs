//! Writes the store that the reader has composed as a Rust program, for "Copy as Rust".
//!
//! `book/code/tests/zoo.rs` compiles such programs, and checks that they build the same stores as the playground.

use kvs_core::catalog::parts::{Composition, ValueKind};
use kvs_core::crdt::CRDTS;
use kvs_process::store::ClusterConfig;

use super::parts::{StoreType, TypeSlot};

impl StoreType<'_> {
    /// Returns a program that builds the store, and searches it for a run that breaks one of its guarantees.
    pub fn program(&self) -> String {
        let values = match self.parts.values {
            // A CRDT with a deliberately broken merge can only be selected through an option. So the generated program
            // names the first regular CRDT as its value type, and `option_calls` adds the option.
            ValueKind::Crdt(crdt) if !crdt.is_lattice => ValueKind::Crdt(CRDTS[0]),
            values => values,
        };

        // The backend appears three times in the program: as an import, as a type, and as a value.
        let name = self.name(TypeSlot::Storage);
        let mut backend_imports = name.clone();
        let mut backend_type = name.clone();
        let mut backend_value = if matches!(values, ValueKind::Crdt(_)) {
            format!("{name}::default()")
        } else {
            name.clone()
        };
        if let Some(shards) = self.parts.shards {
            backend_imports = format!("{{{name}, Sharded}}");
            backend_type = format!("Sharded<{name}>");
            backend_value = format!("Sharded::new({shards}, {backend_value})");
        }

        let options = option_calls(self.without_options(values), self.config);
        let module = if let ValueKind::Crdt(crdt) = values {
            crdt.module
        } else {
            "values"
        };
        let values_type = values.menu().type_name;
        let values_import = values_type.split_once('<').map_or(values_type, |(name, _)| name);
        let router = self.name(TypeSlot::Router);
        format!(
            r#"use kvs_zoo::backend::{backend_imports};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{router};
use kvs_zoo::{module}::{values_import};

pub fn store() -> KVSServer<{values_type}, {backend_type}, {router}> {{
    KVSServer::new({backend_value}, {router}){options}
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
        let config = Composition { values, ..self.parts }
            .config()
            .routed(self.config.routing);
        // A search or a cluster chooses its own number of clients, so the program needs no option for that.
        ClusterConfig {
            clients: self.config.clients,
            ..config
        }
    }
}

/// Returns the Rust source of the `.option(…)` calls that turn `config` into `wanted`, one call per line.
fn option_calls(mut config: ClusterConfig, wanted: &ClusterConfig) -> String {
    let mut calls = Vec::new();
    // Make two passes, because setting one option can make others available.
    for (option, value) in wanted.options().chain(wanted.options()) {
        if config.option(option.name) == Some(value) {
            continue;
        }
        if config.set(option.name, &value.to_string()).is_ok() {
            calls.push(format!("\n        .option(\"{}\", \"{value}\")", option.name));
        }
    }
    calls.concat()
}
