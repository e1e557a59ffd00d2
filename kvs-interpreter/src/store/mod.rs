//! A store whose servers run a text: a reader's change of a compiled process, or a file by itself.

mod compiled;
mod difference;
mod effects;
mod file;
mod host;
mod limits;
mod process;
mod program;
mod record;
mod reference;
mod text;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::{KeyValue, OperationKinds};
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{ClusterView, InvariantList};
use kvs_process::store::{
    AnyProtocol, Claim, ClusterConfig, OptionError, PartNames, Store, StoreInfo, StoreProtocol, Survives, Testability,
};

pub use self::difference::Difference;
use self::process::{CompiledInvariant, Interpreted, Setup, StepInvariant};
pub use self::process::{DIFFERENCE, ERROR, PANIC, has_differed};
pub use self::program::Program;
pub use self::record::{StepId, StepRecord, last_step};
pub use self::text::Listing;
use self::text::{Describer, whole_library};
use crate::assist;
use crate::error::Error;
use crate::file_tests::file_notes;
use crate::suggestion::Completion;

/// Returns the store of a file that has no compiled twin. Its name is `path`, and it is [`editable`].
///
/// The file has an `impl Process`, and a function `server` that returns its `Servers`. A copy of the text is never
/// freed, because stores name their texts for as long as the program runs.
///
/// # Errors
///
/// Returns the mistakes, the parts that the interpreter doesn't cover, or the places at which its `#[test]` functions
/// fail.
pub fn load(path: &str, text: &str) -> Result<Store, Error> {
    let listing = Listing::of_file(path, text);
    let (program, info) = (Program::new(listing, text, &[])?, StoreInfo::named(listing.path));
    let Describer::File(file) = &program.code.describer else { unreachable!("this listing has no twin") };
    let mut defaults = file::compose(&program, file, info)?;
    defaults.custom.file = file_notes(whole_library()?, text, &program.code.program)?;
    defaults.protocol = AnyProtocol::new(Editable { original: defaults.protocol, listing, program: Some(program) });
    Ok(Store::new(info, defaults))
}

/// Returns the names that can stand at the byte `offset` of an unfinished file for [`load`], where a word begins.
pub fn complete(text: &str, offset: usize) -> Vec<Completion> {
    whole_library().ok().and_then(|files| assist::complete(files, text, offset)).unwrap_or_default()
}

/// Returns a store that can also run a changed text of its listing.
///
/// The store's protocol must be the [`ProcessProtocol`](kvs_process::store::ProcessProtocol) of the listing's process.
pub fn editable(store: &Store, listing: &'static Listing) -> Store {
    let mut defaults = store.config();
    defaults.protocol = AnyProtocol::new(Editable { original: defaults.protocol, listing, program: None });
    Store::new(**store, defaults)
}

/// Returns the listing of a store, if it is [`editable`].
pub fn listing(config: &ClusterConfig) -> Option<&'static Listing> {
    Some(config.protocol.downcast_ref::<Editable>()?.listing)
}

#[derive(Clone)]
struct Editable {
    /// It has the options, and says what the store promises.
    original: AnyProtocol,
    listing: &'static Listing,
    /// None while the servers run the compiled process.
    program: Option<Program>,
}

impl StoreProtocol for Editable {
    fn part(&self) -> PartNames {
        self.original.part()
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let Some(program) = &self.program else { return self.original.build(config, servers) };
        config.servers_running::<Interpreted, KeyValue>(Setup::new(program, self), servers)
    }

    fn claims(&self, config: &ClusterConfig) -> Vec<Claim> {
        self.original.claims(config)
    }

    fn survives(&self, config: &ClusterConfig) -> Option<Survives> {
        self.original.survives(config)
    }

    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        self.original.eventually(servers, cluster)
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        if self.program.is_some() {
            list.add(StepInvariant);
        }
        self.original.invariants(config, list);
        if let (Some(_), Some(twin)) = (&self.program, self.listing.twin) {
            for servers in config.groups() {
                let protocol = Arc::new(self.original.clone());
                list.add_for(servers.clone(), CompiledInvariant { servers, twin, protocol });
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        self.original.operations()
    }

    fn testability(&self) -> Testability {
        let compiled = self.original.testability();
        if self.program.is_some() { Testability { can_encode: false, step_cost: 20, ..compiled } } else { compiled }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        self.original.validate(config)
    }
}

impl Options for Editable {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        self.original.specs()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        self.original.get(option)
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        self.original.set(option, value);
    }
}

impl PartialEq for Editable {
    fn eq(&self, other: &Self) -> bool {
        self.original == other.original && self.program == other.program
    }
}

impl fmt::Debug for Editable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.original.fmt(f)
    }
}
