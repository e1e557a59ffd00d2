//! Recovery of the versioned server. Its storage engine decides which values survive a crash.

use kvs_process::process::{Context, Mark, StoreContext};

use crate::server::{RECOVERED, STARTS_EMPTY};
use crate::storage::engine::EngineOptions;
use crate::stores::versioned::{KeyValueServer, VersionedServer};

/// A server that has lost its data numbers versions from 1 again, but in a new generation.
pub const NEW_GENERATION: Mark = Mark("adds a new suffix to its versions, so that no old version matches");

/// Opens the store on the server's disk. If that fails, the server refuses to start.
pub(super) fn recover(cx: &mut Context<'_, VersionedServer>) -> KeyValueServer {
    let (options, custom) = cx.options();
    let incarnation = cx.incarnation();
    let store = KeyValueServer::open_with(custom.as_deref(), options, cx.disk(), incarnation);
    let store = store.unwrap_or_else(|fault| {
        cx.refuse_to_start(fault);
        KeyValueServer::default()
    });
    if !store.values().is_empty() {
        cx.mark(RECOVERED, store.values().len() as u64);
    } else if incarnation > 0 && custom.is_none() && options.engine == EngineOptions::Memory {
        cx.mark(STARTS_EMPTY, 0);
        if options.counts_generations {
            cx.mark(NEW_GENERATION, 0);
        }
    }
    store
}
