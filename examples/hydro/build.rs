//! Lets Hydro write the code of a server, which `src/dataflow.rs` includes.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

use hydro_lang::prelude::*;

fn main() -> Result<(), Box<dyn Error>> {
    // Cargo also runs this again when `store` changes, because that is a dependency.
    println!("cargo::rerun-if-changed=build.rs");
    let mut flow = FlowBuilder::new();
    let servers = flow.cluster::<store::Server>();
    let output = store::store(servers.embedded_input("requests"), servers.embedded_input("ticks"));
    output.replies.assume_ordering(nondet!(/** replies may overtake each other */)).embedded_output("replies");
    output.contents.embedded_output("contents");
    let code = flow.with_cluster(&servers, "server").generate_embedded("store");
    fs::write(Path::new(&env::var("OUT_DIR")?).join("server.rs"), prettyplease::unparse(&code))?;
    Ok(())
}
