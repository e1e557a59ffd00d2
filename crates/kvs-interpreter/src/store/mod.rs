//! Stores whose servers interpret source code.
//!
//! There are two kinds. An [`editable`] store has a compiled version, and interprets the reader's edits of its source.
//! A *standalone* store is [loaded](load) from a file, and has no compiled version.
//!
//! - `source` holds the original text, `code` type-checks an edit of it, and `mapping` converts between their types.
//! - `program` adds the settings for running the code, `protocol` installs it in a store, and `options` hands it to
//!   the servers.
//! - `process` is the server. It reaches the simulator through `host`, within the resource `limits`. `payload` wraps
//!   its messages and timers, and `invariants` reports its run-time errors.
//! - Statuses, labels and the store's own invariants come from `compiled`, or from `file` for a standalone store.
//! - To find the reader's mistake, `reference` repeats a step with correct code. `effects` compares the two
//!   `execution`s, `difference` puts the result into words, and `record` offers it to the debugger.

mod code;
mod compiled;
mod difference;
mod effects;
mod encoding;
mod execution;
mod file_state;
mod hooks;
mod host;
mod invariants;
mod limits;
mod mapping;
mod options;
mod payload;
mod process;
mod program;
mod protocol;
mod record;
mod reference;
mod sent;
mod source;

use alloc::vec::Vec;

use kvs_process::store::{AnyProtocol, ClusterConfig, Store, StoreInfo};

use self::code::Describer;
pub use self::difference::Difference;
pub use self::effects::Aspect;
pub use self::execution::StepId;
pub use self::invariants::{DIFFERENCE, ERROR, PANIC, has_differed};
pub use self::process::last_step;
pub use self::program::Program;
use self::protocol::EditableProtocol;
pub use self::record::StepRecord;
pub use self::source::Listing;
use self::source::standalone_library;
use crate::assist;
use crate::error::Error;
use crate::file_tests::file_notes;
use crate::suggestion::Completion;

/// Builds a standalone store from a source file. The store is named `path`, and is [`editable`].
///
/// The file must have an `impl Process`, and a function `server` that returns its `Servers`. Each call leaks a copy of
/// the text, because stores refer to their source by `&'static str`.
///
/// # Errors
///
/// Fails if the file has a syntax or type error, uses Rust that the interpreter doesn't cover, or has a failing test.
pub fn load(path: &str, text: &str) -> Result<Store, Error> {
    let listing = Listing::leak_standalone(path, text);
    let program = Program::new(listing, text, &[])?;
    let Describer::File(hooks) = &program.code.describer else {
        unreachable!("this listing is standalone")
    };

    let info = StoreInfo::named(listing.path);
    let mut defaults = protocol::compose(&program, hooks, info)?;
    defaults.custom.file = file_notes(standalone_library()?, text, &program.code.program)?;
    defaults.protocol = AnyProtocol::new(EditableProtocol {
        original: defaults.protocol,
        listing,
        program: Some(program),
    });
    Ok(Store::new(info, defaults))
}

/// Returns the editor's completions for the word that starts at the byte `offset` of an unfinished standalone file.
pub fn complete(text: &str, offset: usize) -> Vec<Completion> {
    standalone_library()
        .ok()
        .and_then(|files| assist::complete(files, text, offset))
        .unwrap_or_default()
}

/// Attaches the source code to a compiled store, so that an edited version can be [installed](Program::install).
///
/// The store's protocol must be the [`ProcessProtocol`](kvs_process::store::ProcessProtocol) for the `Process` type
/// that `listing` defines.
pub fn editable(store: &Store, listing: &'static Listing) -> Store {
    let mut defaults = store.config();
    defaults.protocol = AnyProtocol::new(EditableProtocol {
        original: defaults.protocol,
        listing,
        program: None,
    });
    Store::new(**store, defaults)
}

/// Returns the listing of a store, if it is [`editable`].
pub fn listing(config: &ClusterConfig) -> Option<&'static Listing> {
    Some(config.protocol.downcast_ref::<EditableProtocol>()?.listing)
}
