//! Serves the engine of `examples/my_engine.rs` as a real process, with its values in redb.
//!
//! ```sh
//! cargo run -p kvs-cli --example serve_my_engine -- 127.0.0.1:7000 data
//! kvs --server 127.0.0.1:7000 put x 1
//! ```

#[expect(dead_code, reason = "that example has a `main`, too")]
#[path = "../../examples/my_engine.rs"]
mod my_engine;

use std::env;
use std::path::PathBuf;

use kvs_cli::network::Deployment;
use kvs_cli::server::ProcessSettings;
use kvs_zoo::disk::StorageFault;
use kvs_zoo::engine::{Engine, Files, Incarnation, OnDisk};
use kvs_zoo::prelude::*;
use kvs_zoo::values::Versioned;

use self::my_engine::{Redb, fault};

/// Returns the data folder, which is the second command-line argument.
fn folder() -> PathBuf {
    env::args_os().nth(2).unwrap_or_else(|| "data".into()).into()
}

impl Engine for Redb {
    fn open(_files: &mut dyn Files, incarnation: Incarnation) -> Result<Self, StorageFault> {
        Self::open(&folder().join("values.redb"), incarnation).map_err(fault)
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let store = KVSServer::<Versioned, _, _>::new(OnDisk::<Redb>::new(), Sticky);
    let node = NodeId(0);
    let address = env::args().nth(1).unwrap_or_else(|| "127.0.0.1:7000".into());
    let cluster = Deployment {
        config: store.try_into()?,
        addresses: [(node, address)].into(),
    };

    let running = ProcessSettings::new(cluster, [node].into(), folder()).start()?;
    println!(
        "S1 accepts connections. Try `kvs --server {} put x 1`.",
        running.address()
    );
    Err(running.wait().into())
}
