//! Builds a store from the `server` function of a standalone file.
//!
//! The `server` function returns a `Servers` builder with the store's replica count, routing, guarantees and
//! invariants. [`compose`] runs that function, and [`FileProtocol`] then behaves like the protocol of a compiled
//! `Servers`. The builder's closures can't outlive a run of the interpreter, so each check calls `server` again to get
//! them.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;

use kvs_process::model::{KeyValue, OperationKind, OperationKinds};
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::invariant::{
    ClusterView, ConsensusInvariants, Invariant, InvariantList, InvariantResult, RunFacts, violated,
};
use kvs_process::store::{
    AnyProtocol, Claim, ClusterConfig, Fault, Guarantee, OptionError, PartNames, Store, StoreInfo, StoreProtocol,
    Survives, Testability, broken_invariant,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::error::{self, Error, TrapResult};
use crate::fuel::Fuel;
use crate::store::hooks::{EntryPoint, FileHooks, TEXT_MAX, intern};
use crate::store::invariants::ERROR;
use crate::store::options::InterpretedOptions;
use crate::store::process::InterpretedServer;
use crate::store::program::Program;
use crate::view::shortened;

/// The contents of an interpreted `Servers` builder, without its closures. The fields must be in the same order as in
/// `library/file.rs`.
#[derive(Deserialize)]
struct ServersSummary {
    /// Each guarantee, with the faults under which it no longer holds.
    claims: Vec<(Guarantee, Vec<Fault>)>,
    flags: StoreFlags,
    routing: String,
    replicas: u32,
    /// The name and the value of each option that the builder sets.
    options: Vec<(String, String)>,
}

/// The properties that a file declares for its store. The fields must be in the same order as in `library/file.rs`.
#[derive(Clone, Copy, Deserialize)]
struct StoreFlags {
    takes_cas: bool,
    takes_deletes: bool,
    takes_concurrent_requests: bool,
    tolerates_early_timers: bool,
    lacks_clients: bool,
    has_invariant: bool,
    /// Whether the file declares a liveness condition with `Servers::eventually`.
    has_liveness_condition: bool,
}

/// Runs the file's `server` function, and returns the store's default configuration.
pub(in crate::store) fn compose(
    program: &Program,
    hooks: &Arc<FileHooks>,
    info: StoreInfo,
) -> error::Result<ClusterConfig> {
    let code = &program.code;
    let ServersSummary {
        claims,
        flags,
        routing,
        replicas,
        mut options,
    } = hooks
        .composition
        .call_as(&code.program, Vec::new(), &mut Fuel::full())
        .map_err(|trap| *trap.error)?;

    let settings = hooks.settings_of(&code.options)?;
    let protocol = FileProtocol {
        program: program.clone(),
        hooks: hooks.clone(),
        claims: claims
            .iter()
            .map(|(guarantee, ended_by)| Claim::new(*guarantee, ended_by))
            .collect(),
        flags,
        settings: settings
            .iter()
            .map(|setting| FileSetting {
                spec: setting.leak_spec(&code.text),
                value: setting.default,
            })
            .collect(),
    };
    let routing = match routing.as_str() {
        "failover" => RoutingOptions::Failover,
        "leader" => RoutingOptions::Leader,
        "round-robin" => RoutingOptions::RoundRobin,
        _ => RoutingOptions::Sticky,
    };
    let store = Store::new(
        info,
        ClusterConfig::without_retries(AnyProtocol::new(protocol)).routed(routing),
    );

    ClusterConfig::add_replicas_option(&mut options, replicas);
    let mut config = store
        .with_options(&options)
        .map_err(|error| hooks.composition.at.error(error.to_string()))?;
    config.custom.fixed_options = options.into_iter().map(|(name, _)| name).collect();
    Ok(config)
}

/// The protocol of a store that exists only as an interpreted file.
#[derive(Clone)]
struct FileProtocol {
    program: Program,
    hooks: Arc<FileHooks>,
    claims: Vec<Claim>,
    flags: StoreFlags,
    settings: Vec<FileSetting>,
}

/// One of the file's rules or options, with its current value.
#[derive(Clone)]
struct FileSetting {
    spec: &'static OptionSpec,
    value: OptionValue,
}

impl FileProtocol {
    /// Returns the faults that the file says its store survives with the current options.
    fn declared_survival(&self) -> TrapResult<Option<Survives>> {
        let code = &self.program.code;
        let options = self.hooks.options_value(&code.options, self);
        self.hooks
            .survives
            .call_as(&code.program, vec![options], &mut Fuel::full())
    }
}

impl StoreProtocol for FileProtocol {
    fn part(&self) -> PartNames {
        PartNames::PROCESS
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        config.servers_running::<InterpretedServer, KeyValue>(InterpretedOptions::new(&self.program, self), servers)
    }

    fn claims(&self, _: &ClusterConfig) -> Vec<Claim> {
        self.claims.clone()
    }

    fn survives(&self, _: &ClusterConfig) -> Option<Survives> {
        // An error can be ignored here, because `validate` reports it.
        let declared = self.declared_survival().ok()?;
        declared.or(self.flags.has_liveness_condition.then_some(Survives::TransientFaults))
    }

    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        if !self.flags.has_liveness_condition {
            return None;
        }
        Some(
            match run_check::<String>(|hooks| &hooks.eventually, servers.iter().copied(), cluster) {
                Ok(None) => Ok(()),
                Ok(Some(why)) => Err(shortened(&why, TEXT_MAX)),
                Err(error) => Err(error.to_string()),
            },
        )
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        for servers in config.groups() {
            list.add_for(servers.clone(), ConsensusInvariants::default());
            if self.flags.has_invariant {
                list.add_for(servers.clone(), FileInvariants(servers));
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        let mut kinds = OperationKinds::NONE;
        if !self.flags.lacks_clients {
            kinds = kinds.with(OperationKind::PutAndGet);
        }
        if self.flags.takes_deletes {
            kinds = kinds.with(OperationKind::Delete);
        }
        if self.flags.takes_cas {
            kinds = kinds.with(OperationKind::CompareAndSet);
        }
        kinds
    }

    fn testability(&self) -> Testability {
        Testability {
            has_invariants: self.flags.has_invariant || self.flags.has_liveness_condition,
            tolerates_early_timers: self.flags.tolerates_early_timers,
            takes_concurrent_requests: self.flags.takes_concurrent_requests,
            ..Testability::UNSTATED
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        self.declared_survival()
            .map_err(|trap| OptionError::Contradiction(trap.error.to_string()))?;
        config.check_process_count()
    }
}

impl Options for FileProtocol {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        self.settings.iter().map(|setting| setting.spec).collect()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        self.settings
            .iter()
            .find(|setting| setting.spec.name == option)
            .map(|setting| setting.value)
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        if let Some(setting) = self.settings.iter_mut().find(|setting| setting.spec.name == option) {
            setting.value = value;
        }
    }
}

impl PartialEq for FileProtocol {
    fn eq(&self, other: &Self) -> bool {
        self.program == other.program
            && self
                .settings
                .iter()
                .all(|FileSetting { spec, value }| other.get(spec.name) == Some(*value))
    }
}

impl fmt::Debug for FileProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map()
            .entries(
                self.settings
                    .iter()
                    .map(|FileSetting { spec, value }| (spec.name, value)),
            )
            .finish()
    }
}

/// Checks the invariants that the file declares, on the servers with these IDs.
#[derive(Clone)]
struct FileInvariants(Range<u32>);

impl Invariant for FileInvariants {
    fn after_step(&mut self, cluster: &dyn ClusterView, _: &RunFacts) -> InvariantResult {
        match run_check::<(String, String)>(|hooks| &hooks.invariant, self.0.clone().map(NodeId), cluster) {
            Ok(None) => Ok(()),
            Ok(Some((name, why))) => broken_invariant(intern(&name).unwrap_or(ERROR), &shortened(&why, TEXT_MAX)),
            Err(why) => violated(ERROR, format!("an invariant can't be checked: {why}")),
        }
    }
}

/// Runs one of the file's checks on the states of the running `servers`. Returns the violation that it finds, if any.
fn run_check<T: DeserializeOwned>(
    entry: fn(&FileHooks) -> &EntryPoint,
    servers: impl Iterator<Item = NodeId>,
    cluster: &dyn ClusterView,
) -> Result<Option<T>, FileCheckError> {
    let running: Vec<_> = servers
        .filter_map(|node| cluster.node(node).get::<InterpretedServer>()?.file_state())
        .collect();
    let Some(first) = running.first() else { return Ok(None) };
    let states = running
        .iter()
        .map(|server| server.state.clone())
        .collect::<Vec<_>>()
        .into();

    // Take the check from the code that the servers are running, and not from the original file. An edited program may
    // have changed the state type.
    entry(&first.hooks)
        .call_as(&first.code.program, vec![states], &mut Fuel::full())
        .map_err(|trap| FileCheckError(trap.error))
}

/// A run-time error inside one of the file's checks.
#[derive(Debug, thiserror::Error)]
#[error("its check stops in {0}")]
struct FileCheckError(Box<Error>);
