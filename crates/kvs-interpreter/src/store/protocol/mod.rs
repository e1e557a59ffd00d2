//! The protocol of an editable store.
//!
//! [`EditableProtocol`] wraps a store's original protocol, and at first only delegates to it. Once a [`Program`] is
//! installed, it builds interpreted servers instead, and adds the invariants that check them.

mod file;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::{fmt, ptr};

use kvs_process::model::{KeyValue, OperationKinds};
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{ClusterView, InvariantList};
use kvs_process::store::{
    AnyProtocol, Claim, ClusterConfig, OptionError, PartNames, StoreProtocol, Survives, Testability,
};

pub(super) use self::file::compose;
use super::invariants::{CompiledInvariant, StepInvariant};
use super::options::InterpretedOptions;
use super::process::InterpretedServer;
use super::program::Program;
use super::source::Listing;

/// An interpreted step uses up as much of a search's budget as this many compiled steps.
const INTERPRETED_STEP_COST: u64 = 20;

impl Program {
    /// Returns a copy of `config` whose servers run this program.
    ///
    /// The copy is unchanged unless the store was made [`editable`](super::editable) with this program's listing.
    pub fn install(&self, config: &ClusterConfig) -> ClusterConfig {
        let mut config = config.clone();
        if let Some(editable) = config.protocol.downcast_ref::<EditableProtocol>()
            && ptr::eq(editable.listing, self.code.listing)
        {
            config.protocol = AnyProtocol::new(EditableProtocol {
                program: Some(self.clone()),
                ..editable.clone()
            });
        }
        config
    }
}

#[derive(Clone)]
pub(super) struct EditableProtocol {
    /// The store's original protocol. It still provides the options and guarantees after an edited program is
    /// installed.
    pub(super) original: AnyProtocol,
    pub(super) listing: &'static Listing,
    /// The installed program, or `None` if the servers run the compiled process.
    pub(super) program: Option<Program>,
}

impl StoreProtocol for EditableProtocol {
    fn part(&self) -> PartNames {
        self.original.part()
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let Some(program) = &self.program else {
            return self.original.build(config, servers);
        };
        config.servers_running::<InterpretedServer, KeyValue>(InterpretedOptions::new(program, self), servers)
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

        // The store's own invariants only see servers of the compiled type. Add an adapter that checks them on the
        // interpreted servers.
        if self.program.is_some()
            && let Some(compiled) = self.listing.compiled
        {
            for servers in config.groups() {
                let protocol = Arc::new(self.original.clone());
                list.add_for(
                    servers.clone(),
                    CompiledInvariant {
                        servers,
                        compiled,
                        protocol,
                    },
                );
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        self.original.operations()
    }

    fn testability(&self) -> Testability {
        let compiled = self.original.testability();
        if self.program.is_some() {
            Testability {
                can_encode: false,
                step_cost: INTERPRETED_STEP_COST,
                ..compiled
            }
        } else {
            compiled
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        self.original.validate(config)
    }
}

impl Options for EditableProtocol {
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

impl PartialEq for EditableProtocol {
    fn eq(&self, other: &Self) -> bool {
        self.original == other.original && self.program == other.program
    }
}

impl fmt::Debug for EditableProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.original.fmt(f)
    }
}
