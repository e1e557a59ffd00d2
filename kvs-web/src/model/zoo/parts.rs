//! The type of a store, the other choices for each of its parts, and why a choice doesn't fit.
//!
//! A link has to name the store, so each type is a store of the catalog with some options.

use kvs_core::catalog;
use kvs_process::options::{Kind, OptionValue, Setting as _};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::component::values::Values;
use kvs_process::store::{ClusterConfig, StorageOptions};

use crate::model::sentence;

/// A `V` of the type.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ValueType {
    pub(super) name: &'static str,
    about: &'static str,
    /// Its value of the option `values`, if it merges.
    pub(super) lattice: Option<Values>,
}

const fn merging(name: &'static str, lattice: Values, about: &'static str) -> ValueType {
    ValueType { name, about, lattice: Some(lattice) }
}

const KEY_VALUE: ValueType = ValueType { name: "KeyValue", about: "A write replaces the value.", lattice: None };
const MACHINE: ValueType = ValueType { name: "KVStoreSMR", about: "Also batches and subscriptions.", lattice: None };
const VERSIONED: ValueType =
    ValueType { name: "Versioned", about: "A write names the version that it replaces.", lattice: None };
pub(super) const SIBLINGS: ValueType = merging("Siblings", Values::MvRegister, "Keeps all concurrent writes.");
const CAUSAL: ValueType = merging("Causal", Values::CausalWrapper, "A value names the writes that it depends on.");

const VALUES: &[ValueType] = &[
    KEY_VALUE,
    SIBLINGS,
    merging("LastWriteWins", Values::Lww, "Keeps the write with the latest timestamp."),
    CAUSAL,
    merging("SetUnion<Value>", Values::Set, "A set that only grows."),
    merging("UpDownCounter", Values::Counter, "A sum of what each replica has added."),
    MACHINE,
    VERSIONED,
];

/// The merges that break a law of lattices. Only an option selects them, on the page as in Rust.
pub(super) const BROKEN_MERGES: &[ValueType] = &[
    merging("LwwWrapper", Values::LwwWrapper, ""),
    merging("DomPair", Values::DomPair, ""),
    merging("JoinedClock", Values::JoinedClock, ""),
];

/// A `Storage` of the type, without `Sharded`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Backend {
    pub(super) name: &'static str,
    about: &'static str,
    /// The name of its protocol, or of its engine.
    part: &'static str,
    /// The store of the catalog that has it without shards.
    pub(super) whole: &'static str,
    /// The one that has it in shards.
    sharded: Option<&'static str>,
}

const fn backend([name, part, whole, about]: [&'static str; 4], sharded: Option<&'static str>) -> Backend {
    Backend { name, about, part, whole, sharded }
}

const GROUPS: Option<&str> = Some("sharded-raft");
const BACKENDS: &[Backend] = &[
    backend(["Local", "none", "local", "One server, no copies."], Some("sharded")),
    backend(["Gossip", "gossip", "replicated", "Replicas reply at once, and merge later."], Some("sharded-replicated")),
    backend(["MultiPaxos", "multi-paxos", "linearizable", "A majority votes on each request."], GROUPS),
    backend(["Raft", "raft", "raft", "An elected leader copies its log."], GROUPS),
    backend(["Rabia", "rabia", "smr", "Consensus without a leader."], GROUPS),
    backend(["PrimaryBackup", "primary-backup", "primary-backup", "A primary waits for its backups."], GROUPS),
    backend(["Chain", "chain", "primary-backup", "Writes pass from head to tail."], GROUPS),
    backend(["Abd", "majorities", "abd", "Majorities, without a log."], None),
    backend(["InMemory", "memory", "versioned", "One server with versions in memory."], None),
    backend(["FlatFile", "flat-file", "versioned", "One server with versions in a text file."], None),
    backend(["EmbeddedDb", "embedded", "versioned", "One server with versions in an LSM tree."], None),
];

impl Backend {
    /// Selects this backend in a store that offers several.
    pub(super) fn select(&self, config: &mut ClusterConfig) -> Result<(), String> {
        let option = ["ordering", "form", "engine"].into_iter().find(|option| config.option(option).is_some());
        option.map_or(Ok(()), |option| set(config, option, self.part))
    }
}

/// A place in the type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Slot {
    /// The values.
    Values,
    /// `Sharded` around the backend, or nothing.
    Shards,
    /// The backend.
    Storage,
    /// The number of replicas of the backend.
    Replicas,
    /// The router.
    Router,
}

/// A part that a slot offers.
pub struct Choice {
    /// Its name in Rust, or a number.
    pub name: String,
    /// A sentence about it. Empty for a number.
    pub about: String,
    /// Whether the store has it now.
    pub is_chosen: bool,
    /// The store with this part, or why it doesn't fit.
    pub store: Result<ClusterConfig, String>,
}

/// A store as `KVSServer<V, Storage, Router>`.
#[derive(Clone, Copy, Debug)]
pub struct StoreType<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) values: &'static ValueType,
    pub(super) backend: &'static Backend,
    /// The number of shards, if the backend is `Sharded`.
    pub shards: Option<u32>,
}

impl<'a> StoreType<'a> {
    /// Returns the type of a store. None if it is not composed of the built-in parts.
    pub fn of(config: &'a ClusterConfig) -> Option<Self> {
        let values = match config.storage {
            StorageOptions::Core => &KEY_VALUE,
            StorageOptions::Smr(_) => &MACHINE,
            StorageOptions::Versioned(_) => &VERSIONED,
            StorageOptions::Lattice(own) => VALUES.iter().chain(BROKEN_MERGES).find(|it| it.lattice == Some(own))?,
            StorageOptions::Transactions(_) => return None,
        };
        let part = match config.option("engine") {
            Some(OptionValue::Choice(engine)) => engine,
            _ => config.protocol.part().name,
        };
        let backend = BACKENDS.iter().find(|backend| backend.part == part)?;
        let is_built_in = [Some(backend.whole), backend.sharded, Some("sharded-causal")].contains(&Some(config.name()));
        is_built_in.then_some(Self { config, values, backend, shards: count(config, "shards") })
    }

    /// Returns how many servers have a copy of each key.
    pub fn replicas(&self) -> u32 {
        count(self.config, "replicas").unwrap_or(1)
    }

    /// Returns the name of the part in a slot.
    pub fn name(&self, slot: Slot) -> String {
        match slot {
            Slot::Values => self.values.name.into(),
            Slot::Shards => shards_name(self.shards),
            Slot::Storage => self.backend.name.into(),
            Slot::Replicas => self.replicas().to_string(),
            Slot::Router => format!("{:?}", self.config.routing),
        }
    }

    /// Returns all parts for a slot, also those that don't fit the other parts.
    pub fn choices(&self, slot: Slot) -> Vec<Choice> {
        let mut choices = Vec::new();
        let mut offer = |name: &str, about: &str, store| {
            let is_chosen = name == self.name(slot);
            let store = if is_chosen { Ok(self.config.clone()) } else { store };
            choices.push(Choice { name: name.into(), about: about.into(), is_chosen, store });
        };
        match slot {
            Slot::Values => {
                for values in VALUES {
                    offer(values.name, values.about, self.with_values(values));
                }
            }
            Slot::Shards => {
                for shards in [None, Some(2), Some(3), Some(4)] {
                    offer(&shards_name(shards), "", Self { shards, ..*self }.build());
                }
            }
            Slot::Storage => {
                for backend in BACKENDS {
                    offer(backend.name, backend.about, Self { backend, ..*self }.build());
                }
            }
            Slot::Replicas if self.config.option("replicas").is_none() => {}
            Slot::Replicas => {
                for replicas in ["2", "3", "4", "5"] {
                    offer(replicas, "", self.with_option("replicas", replicas));
                }
            }
            Slot::Router => {
                let Kind::Choice(routers) = RoutingOptions::KIND else { return choices };
                for router in
                    routers.iter().filter_map(|(name, _)| RoutingOptions::from_value(OptionValue::Choice(name)))
                {
                    offer(&format!("{router:?}"), about_router(router), self.with_router(router));
                }
            }
        }
        choices
    }

    /// Names what this store has in place of another one: the part that matters most among those that differ.
    pub fn difference_from(&self, other: &Self) -> Option<String> {
        let slots = [Slot::Storage, Slot::Shards, Slot::Values, Slot::Router, Slot::Replicas];
        match slots.into_iter().find(|slot| self.name(*slot) != other.name(*slot))? {
            Slot::Replicas => Some(format!("{} replicas", self.replicas())),
            Slot::Storage if self.shards.is_some() => Some(format!("Sharded<{}>", self.backend.name)),
            slot => Some(self.name(slot)),
        }
    }

    fn with_values(&self, values: &'static ValueType) -> Result<ClusterConfig, String> {
        let reason = match (values.lattice, self.values.lattice) {
            (Some(_), Some(_)) => return Self { values, ..*self }.build(),
            (Some(_), None) => "Needs Gossip: only its replicas merge values.",
            (None, Some(_)) => "Gossip needs values that merge.",
            _ if *values == VERSIONED => "Needs InMemory, FlatFile or EmbeddedDb.",
            _ if *self.values == VERSIONED => "This engine stores versions.",
            _ if *values == MACHINE => "On this page, it needs Rabia without shards.",
            _ => "On this page, Rabia runs it only in shards.",
        };
        Err(reason.into())
    }

    fn with_router(&self, router: RoutingOptions) -> Result<ClusterConfig, String> {
        match router {
            RoutingOptions::RoundRobin | RoutingOptions::Leader if self.replicas() == 1 => {
                Err("Needs replicas: only one server has each key.".into())
            }
            RoutingOptions::Leader if !self.config.properties().may_have_leader => {
                Err(format!("{} has no leader.", self.backend.name))
            }
            RoutingOptions::Proxy if self.shards.is_none() => {
                Err("Needs shards: it finds the shard of each key.".into())
            }
            RoutingOptions::Proxy if self.config.is_ordered() => Err("Needs shards of Local or Gossip.".into()),
            _ => self.with_option("routing", &router.to_value().to_string()),
        }
    }

    fn with_option(&self, option: &str, value: &str) -> Result<ClusterConfig, String> {
        let mut store = self.config.clone();
        set(&mut store, option, value)?;
        validated(store)
    }

    /// Builds the store that has these parts. A backend that can't keep the values brings its own.
    fn build(&self) -> Result<ClusterConfig, String> {
        let name = self.name_in_catalog()?;
        let listed = catalog::find(name).ok_or("This page lacks that store.")?;
        let mut store = if name == self.config.name() { self.config.clone() } else { listed.page_config() };
        self.backend.select(&mut store)?;
        if let Some((lattice, _)) = self.values.lattice.zip(store.option("values")) {
            set(&mut store, "values", &lattice.to_string())?;
        }
        if let Some(shards) = self.shards {
            set(&mut store, "shards", &shards.to_string())?;
        }
        if name != self.config.name() || store.protocol.part() != self.config.protocol.part() {
            self.carry_over(&mut store);
        }
        validated(store)
    }

    fn name_in_catalog(&self) -> Result<&'static str, &'static str> {
        match self.backend.sharded {
            _ if self.shards.is_none() => Ok(self.backend.whole),
            None => Err("In Rust, this storage can have shards. On this page, it can't."),
            Some("sharded-replicated") if *self.values == CAUSAL => Ok("sharded-causal"),
            Some("sharded-replicated") if self.values.lattice.and_then(Values::only_key).is_some() => {
                Err("Shards can't divide the one set or counter of this page.")
            }
            Some(name) => Ok(name),
        }
    }

    /// Gives another store the clients, the network, the size and the router of this one, as far as they fit.
    fn carry_over(&self, other: &mut ClusterConfig) {
        other.clients = self.config.clients;
        other.links.clone_from(&self.config.links);
        // The picture has only the shards that the type names.
        let mut wanted = vec![("spares", "0".into())];
        if self.replicas() > 1 {
            wanted.push(("replicas", self.name(Slot::Replicas)));
        }
        let has_choice = other.option("replicas").is_some() || self.config.routing == RoutingOptions::Proxy;
        if has_choice && self.config.routing != self.config.with_defaults().routing {
            wanted.push(("routing", self.config.routing.to_value().to_string()));
        }
        for (option, value) in wanted {
            if let Ok(changed) = (StoreType { config: other, ..*self }).with_option(option, &value) {
                *other = changed;
            }
        }
    }
}

fn about_router(router: RoutingOptions) -> &'static str {
    match router {
        RoutingOptions::Sticky => "Each client stays with one replica.",
        RoutingOptions::RoundRobin => "Each request goes to the next replica.",
        RoutingOptions::Leader => "Clients look for the leader, and stay with it.",
        RoutingOptions::Proxy => "A proxy forwards each request to its shard.",
    }
}

fn shards_name(shards: Option<u32>) -> String {
    match shards {
        None => "no shards".into(),
        Some(1) => "1 shard".into(),
        Some(count) => format!("{count} shards"),
    }
}

fn count(config: &ClusterConfig, option: &str) -> Option<u32> {
    u32::from_value(config.option(option)?)
}

fn set(config: &mut ClusterConfig, option: &str, value: &str) -> Result<(), String> {
    config.set(option, value).map_err(|error| sentence(&error.to_string()))
}

fn validated(config: ClusterConfig) -> Result<ClusterConfig, String> {
    config.validate().map_err(|error| sentence(&error.to_string()))?;
    Ok(config)
}
