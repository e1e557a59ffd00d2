//! A store whose servers run either its compiled process, or a reader's text of it.

mod compiled;
mod difference;
mod effects;
mod host;
mod limits;
mod process;
mod program;
mod record;
mod reference;
mod text;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::invariant::InvariantList;
use kvs_process::machine::KeyValue;
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{NodeId, Server};
use kvs_process::zoo::{
    AnyProtocol, Architecture, Claim, OptionError, Part, Properties, Store, StoreProtocol, Survives,
};

pub use self::difference::Difference;
use self::process::{CompiledInvariant, Interpreted, Setup, StepInvariant};
pub use self::process::{DIFFERENCE, ERROR, PANIC, has_differed};
pub use self::program::Program;
pub use self::record::{StepId, StepRecord, last_step};
pub use self::text::Listing;

/// Returns a store that can also run a changed text of its listing.
///
/// The store's protocol must be [`Servers`](kvs_process::zoo::Servers) of the listing's process.
pub fn editable(store: &Store, listing: &'static Listing) -> Store {
    let mut defaults = store.architecture();
    defaults.protocol = AnyProtocol::new(Editable { compiled: defaults.protocol, listing, program: None });
    Store::new(**store, defaults)
}

/// Returns the listing of a store, if it is [`editable`].
pub fn listing(store: &Architecture) -> Option<&'static Listing> {
    Some(store.protocol.downcast_ref::<Editable>()?.listing)
}

#[derive(Clone)]
struct Editable {
    /// It has the options, and says what the store promises.
    compiled: AnyProtocol,
    listing: &'static Listing,
    /// None while the servers run the compiled process.
    program: Option<Program>,
}

impl StoreProtocol for Editable {
    fn part(&self) -> Part {
        self.compiled.part()
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let Some(program) = &self.program else { return self.compiled.build(store, servers) };
        store.servers_running::<Interpreted, KeyValue>(Setup::new(program, &self.compiled), servers)
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        self.compiled.claims(store)
    }

    fn survives(&self, store: &Architecture) -> Option<Survives> {
        self.compiled.survives(store)
    }

    fn invariants(&self, store: &Architecture, list: &mut InvariantList) {
        if self.program.is_some() {
            list.add(StepInvariant);
        }
        self.compiled.invariants(store, list);
        if self.program.is_some() {
            for servers in store.groups() {
                let (listing, protocol) = (self.listing, Arc::new(self.compiled.clone()));
                list.add_for(servers.clone(), CompiledInvariant { servers, listing, protocol });
            }
        }
    }

    fn properties(&self) -> Properties {
        let compiled = self.compiled.properties();
        if self.program.is_some() { Properties { lacks_serde: true, slowdown: Some(20), ..compiled } } else { compiled }
    }

    fn validate(&self, store: &Architecture) -> Result<(), OptionError> {
        self.compiled.validate(store)
    }
}

impl Options for Editable {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        self.compiled.specs()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        self.compiled.get(option)
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        self.compiled.set(option, value);
    }
}

impl PartialEq for Editable {
    fn eq(&self, other: &Self) -> bool {
        self.compiled == other.compiled && self.program == other.program
    }
}

impl fmt::Debug for Editable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.compiled.fmt(f)
    }
}
