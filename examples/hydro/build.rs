//! Compiles the Hydro program in the crate `store` to plain Rust for one server.
//!
//! The result is written to `$OUT_DIR/server.rs`, which `src/dataflow.rs` includes.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

use hydro_lang::prelude::*;

fn main() -> Result<(), Box<dyn Error>> {
    // Cargo also reruns this script when `store` changes, because that crate is a build dependency.
    println!("cargo::rerun-if-changed=build.rs");

    // The names of the inputs and outputs become parameters and fields in the generated code.
    let mut flow = FlowBuilder::new();
    let servers = flow.cluster::<store::Server>();
    let output = store::store(servers.embedded_input("requests"), servers.embedded_input("ticks"));
    output
        .replies
        .assume_ordering(nondet!(/** replies may overtake each other */))
        .embedded_output("replies");
    output.contents.embedded_output("contents");

    let code = flow.with_cluster(&servers, "server").generate_embedded("store");
    fs::write(
        Path::new(&env::var("OUT_DIR")?).join("server.rs"),
        prettyplease::unparse(&code),
    )?;
    Ok(())
}
