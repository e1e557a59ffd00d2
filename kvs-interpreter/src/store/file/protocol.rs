//! The store that the file's function `server` composes. It acts as a compiled `Servers` does.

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
    Checked, ClusterView, ConsensusInvariants, Facts, Invariant, InvariantList, violated,
};
use kvs_process::store::{
    AnyProtocol, Claim, ClusterConfig, Fault, Guarantee, OptionError, PartNames, Store, StoreInfo, StoreProtocol,
    Survives, Testability, broken_invariant,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::{Description, Entry, TEXT_MAX, intern};
use crate::error::{self, TrapResult};
use crate::fuel::Fuel;
use crate::store::process::{ERROR, Interpreted, Setup};
use crate::store::program::Program;
use crate::view::shortened;

#[derive(Deserialize)]
struct Composition {
    claims: Vec<(Guarantee, Vec<Fault>)>,
    stated: Stated,
    router: String,
    replicas: u32,
    options: Vec<(String, String)>,
}

#[derive(Clone, Copy, Deserialize)]
struct Stated {
    takes_cas: bool,
    takes_deletes: bool,
    takes_concurrent_requests: bool,
    tolerates_early_timers: bool,
    lacks_clients: bool,
    has_invariant: bool,
    has_conditions: bool,
}

/// Runs the function `server`.
pub(in crate::store) fn compose(
    program: &Program,
    file: &Arc<Description>,
    info: StoreInfo,
) -> error::Result<ClusterConfig> {
    let (code, at) = (&program.code, file.composition.at);
    let Composition { claims, stated, router, replicas, mut options } =
        file.composition.get(&code.program, Vec::new(), &mut Fuel::full()).map_err(|trap| *trap.error)?;
    let protocol = Protocol {
        program: program.clone(),
        file: file.clone(),
        claims: claims.iter().map(|(guarantee, ended_by)| Claim::new(*guarantee, ended_by)).collect(),
        stated,
        options: file.settings_of(&code.options)?.iter().map(|it| (it.spec(&code.text), it.default)).collect(),
    };
    let routing = match router.as_str() {
        "leader" => RoutingOptions::Leader,
        "round-robin" => RoutingOptions::RoundRobin,
        _ => RoutingOptions::Sticky,
    };
    ClusterConfig::add_replicas_option(&mut options, replicas);
    let store = Store::new(info, ClusterConfig::without_retries(AnyProtocol::new(protocol)).routed(routing));
    let mut store = store.with_options(&options).map_err(|why| at.error(why))?;
    store.custom.fixed_options = options.into_iter().map(|(name, _)| name).collect();
    Ok(store)
}

#[derive(Clone)]
struct Protocol {
    program: Program,
    file: Arc<Description>,
    claims: Vec<Claim>,
    stated: Stated,
    options: Vec<(&'static OptionSpec, OptionValue)>,
}

impl Protocol {
    fn stated_survival(&self) -> TrapResult<Option<Survives>> {
        let code = &self.program.code;
        self.file.survives.get(&code.program, vec![self.file.options(&code.options, self)], &mut Fuel::full())
    }
}

impl StoreProtocol for Protocol {
    fn part(&self) -> PartNames {
        PartNames::PROCESS
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        config.servers_running::<Interpreted, KeyValue>(Setup::new(&self.program, self), servers)
    }

    fn claims(&self, _: &ClusterConfig) -> Vec<Claim> {
        self.claims.clone()
    }

    fn survives(&self, _: &ClusterConfig) -> Option<Survives> {
        // `validate` reports a trap.
        self.stated_survival().ok()?.or(self.stated.has_conditions.then_some(Survives::TransientFaults))
    }

    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        let check = || match complaint::<String>(|file| &file.eventually, servers.iter().copied(), cluster)? {
            Some(why) => Err(shortened(&why, TEXT_MAX)),
            None => Ok(()),
        };
        self.stated.has_conditions.then(check)
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        for servers in config.groups() {
            list.add_for(servers.clone(), ConsensusInvariants::default());
            if self.stated.has_invariant {
                list.add_for(servers.clone(), OwnInvariants(servers));
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        let stated = [
            (OperationKind::PutAndGet, !self.stated.lacks_clients),
            (OperationKind::Delete, self.stated.takes_deletes),
            (OperationKind::CompareAndSet, self.stated.takes_cas),
        ];
        stated
            .into_iter()
            .filter(|(_, is_taken)| *is_taken)
            .fold(OperationKinds::NONE, |kinds, (kind, _)| kinds.with(kind))
    }

    fn testability(&self) -> Testability {
        Testability {
            has_invariants: self.stated.has_invariant || self.stated.has_conditions,
            tolerates_early_timers: self.stated.tolerates_early_timers,
            takes_concurrent_requests: self.stated.takes_concurrent_requests,
            ..Testability::UNSTATED
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        self.stated_survival().map_err(|trap| OptionError::Contradiction(trap.error.to_string()))?;
        config.check_process_count()
    }
}

impl Options for Protocol {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        self.options.iter().map(|(spec, _)| *spec).collect()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        self.options.iter().find(|(spec, _)| spec.name == option).map(|(_, value)| *value)
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        if let Some((_, old)) = self.options.iter_mut().find(|(spec, _)| spec.name == option) {
            *old = value;
        }
    }
}

impl PartialEq for Protocol {
    fn eq(&self, other: &Self) -> bool {
        self.program == other.program && self.options.iter().all(|(spec, value)| other.get(spec.name) == Some(*value))
    }
}

impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.options.iter().map(|(spec, value)| (spec.name, value))).finish()
    }
}

/// Calls a check with the states of those servers that run, and returns what it complains of. The check is that of
/// their own text, which has their types. Fails if the check itself stops.
fn complaint<T: DeserializeOwned>(
    entry: fn(&Description) -> &Entry,
    servers: impl Iterator<Item = NodeId>,
    cluster: &dyn ClusterView,
) -> Result<Option<T>, String> {
    let running: Vec<_> = servers.filter_map(|node| cluster.node(node).get::<Interpreted>()?.own_view()).collect();
    let Some(first) = running.first() else { return Ok(None) };
    let states = running.iter().map(|server| server.state.clone()).collect::<Vec<_>>().into();
    let result = entry(&first.file).get(&first.code.program, vec![states], &mut Fuel::full());
    result.map_err(|trap| format!("its check stops in {}", trap.error))
}

/// The invariants that the file's function `server` states, for these servers.
#[derive(Clone)]
struct OwnInvariants(Range<u32>);

impl Invariant for OwnInvariants {
    fn after_step(&mut self, cluster: &dyn ClusterView, _: &Facts) -> Checked {
        match complaint::<(String, String)>(|file| &file.invariant, self.0.clone().map(NodeId), cluster) {
            Ok(None) => Ok(()),
            Ok(Some((name, why))) => broken_invariant(intern(&name).unwrap_or(ERROR), &shortened(&why, TEXT_MAX)),
            Err(why) => violated(ERROR, format!("an invariant can't be checked: {why}")),
        }
    }
}
