//! A store whose servers run either its compiled process, or a reader's text of it.

mod compiled;
mod host;
mod process;
mod text;

use alloc::boxed::Box;
use alloc::string::{String, ToString};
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
use once_cell::race::OnceBox;

pub use self::process::{ERROR, PANIC, line_in};
use self::process::{Interpreted, Setup, TextInvariant};
use self::text::Code;
pub use self::text::Listing;
use crate::error::Result;

/// Returns a store that can also run a changed text of its listing.
///
/// The store's protocol must be [`Servers`](kvs_process::zoo::Servers) of the listing's process.
pub fn editable(store: &Store, listing: &'static Listing) -> Store {
    let mut defaults = store.architecture();
    defaults.protocol = AnyProtocol::new(Editable { compiled: defaults.protocol, listing, source: None });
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
    source: Option<Arc<Source>>,
}

struct Source {
    text: String,
    /// The runs of a search share one check.
    code: OnceBox<Result<Arc<Code>>>,
}

impl Editable {
    fn code(&self) -> Option<&Result<Arc<Code>>> {
        let Source { text, code } = self.source.as_deref()?;
        Some(code.get_or_init(|| Box::new(Code::new(self.listing, text).map(Arc::new))))
    }
}

impl StoreProtocol for Editable {
    fn part(&self) -> Part {
        self.compiled.part()
    }

    fn build(&self, store: &Architecture, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let Some(code) = self.code() else { return self.compiled.build(store, servers) };
        let setup = Setup { code: code.clone(), options: self.listing.compiled.encode_options(&self.compiled) };
        store.servers_running::<Interpreted, KeyValue>(setup, servers)
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        self.compiled.claims(store)
    }

    fn survives(&self, store: &Architecture) -> Option<Survives> {
        self.compiled.survives(store)
    }

    fn invariants(&self, store: &Architecture, list: &mut InvariantList) {
        self.compiled.invariants(store, list);
        if self.source.is_some() {
            for servers in store.groups() {
                let (listing, protocol) = (self.listing, Arc::new(self.compiled.clone()));
                list.add_for(servers.clone(), TextInvariant { servers, listing, protocol });
            }
        }
    }

    fn properties(&self) -> Properties {
        let compiled = self.compiled.properties();
        if self.source.is_some() { Properties { lacks_serde: true, slowdown: Some(20), ..compiled } } else { compiled }
    }

    fn validate(&self, store: &Architecture) -> core::result::Result<(), OptionError> {
        if let Some(Err(error)) = self.code() {
            return Err(OptionError::Contradiction(error.to_string()));
        }
        self.compiled.validate(store)
    }

    fn source(&self) -> Option<&str> {
        Some(&self.source.as_ref()?.text)
    }

    /// An empty text brings the compiled process back.
    fn set_source(&mut self, text: &str) {
        if text.is_empty() {
            self.source = None;
        } else if self.source() != Some(text) {
            self.source = Some(Arc::new(Source { text: text.into(), code: OnceBox::new() }));
        }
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
        self.compiled == other.compiled && self.source() == other.source()
    }
}

impl fmt::Debug for Editable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.compiled.fmt(f)
    }
}
