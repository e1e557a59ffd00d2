//! The menus for the type of a store: the other choices for each of its parts, and why a choice doesn't fit.
//!
//! The parts are those that `KVSServer` has. A link has to name the store, so each choice leads to a store of the
//! catalog with some options.

use kvs_core::catalog::parts::{BackendKind, Composition, ValueKind};
use kvs_lesson::words::sentence;
use kvs_process::options::{OptionKind, OptionValue, Setting as _};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Catalog, ClusterConfig, MenuEntry};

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
    catalog: &'a Catalog,
    /// Its values, backend and shards.
    pub parts: Composition,
}

impl<'a> StoreType<'a> {
    /// Returns the type of a store. None if it is not composed of the built-in parts.
    pub fn of(config: &'a ClusterConfig, catalog: &'a Catalog) -> Option<Self> {
        Some(Self { config, catalog, parts: Composition::of(config)? })
    }

    /// Returns how many servers have a copy of each key.
    pub fn replicas(&self) -> u32 {
        count(self.config, "replicas").unwrap_or(1)
    }

    /// Returns the name of the part in a slot.
    pub fn name(&self, slot: Slot) -> String {
        match slot {
            Slot::Values => self.parts.values.menu().type_name.into(),
            Slot::Shards => shards_name(self.parts.shards),
            Slot::Storage => self.parts.backend.menu.type_name.into(),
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
                for values in ValueKind::in_menu() {
                    let MenuEntry { type_name, about } = values.menu();
                    offer(type_name, about, self.with_values(values));
                }
            }
            Slot::Shards => {
                for shards in [None, Some(2), Some(3), Some(4)] {
                    offer(&shards_name(shards), "", self.build(Composition { shards, ..self.parts }));
                }
            }
            Slot::Storage => {
                for &backend in BackendKind::ALL {
                    offer(backend.menu.type_name, backend.menu.about, self.with_backend(backend));
                }
            }
            Slot::Replicas if self.config.option("replicas").is_none() => {}
            Slot::Replicas => {
                for replicas in ["2", "3", "4", "5"] {
                    offer(replicas, "", self.with_option("replicas", replicas));
                }
            }
            Slot::Router => {
                let OptionKind::Choice(routers) = RoutingOptions::KIND else { return choices };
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
            Slot::Storage if self.parts.shards.is_some() => {
                Some(format!("Sharded<{}>", self.parts.backend.menu.type_name))
            }
            slot => Some(self.name(slot)),
        }
    }

    fn with_values(&self, values: ValueKind) -> Result<ClusterConfig, String> {
        if self.parts.backend.takes(values) {
            return self.build(Composition { values, ..self.parts });
        }
        let reason = match (values, self.parts.values) {
            (ValueKind::Crdt(_), _) => "Needs Gossip: only its replicas merge values.",
            (_, ValueKind::Crdt(_)) => "Gossip needs values that merge.",
            (ValueKind::Versioned, _) => "Needs InMemory, FlatFile or EmbeddedDb.",
            (_, ValueKind::Versioned) => "This engine stores versions.",
            _ => "Needs servers that agree on an order.",
        };
        Err(reason.into())
    }

    /// A backend that can't keep the values brings the first ones that it takes.
    fn with_backend(&self, backend: BackendKind) -> Result<ClusterConfig, String> {
        let mut candidates = [self.parts.values].into_iter().chain(ValueKind::in_menu());
        let values = candidates.find(|values| backend.takes(*values)).unwrap_or(self.parts.values);
        self.build(Composition { values, backend, ..self.parts })
    }

    fn with_router(&self, router: RoutingOptions) -> Result<ClusterConfig, String> {
        match router {
            RoutingOptions::RoundRobin | RoutingOptions::Leader if self.replicas() == 1 => {
                Err("Needs replicas: only one server has each key.".into())
            }
            RoutingOptions::Leader if !self.config.replication().may_have_leader() => {
                Err(format!("{} has no leader.", self.parts.backend.menu.type_name))
            }
            RoutingOptions::Proxy if self.parts.shards.is_none() => {
                Err("Needs shards: this router finds the shard of each key.".into())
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

    /// Builds the store that has these parts.
    fn build(&self, parts: Composition) -> Result<ClusterConfig, String> {
        validated(parts.config())?;
        let mut config = parts.find_in(self.catalog).ok_or("This playground doesn't include that store.")?;
        let is_same_store = config.name() == self.config.name();
        // The same store keeps the reader's options.
        if is_same_store && let Some(changed) = parts.select_in(self.config.clone()) {
            config = changed;
        }
        if !is_same_store || config.protocol.part() != self.config.protocol.part() {
            self.carry_over(&mut config);
        }
        validated(config)
    }

    /// Gives another store the clients, the network, the size and the router of this one, as far as they fit.
    fn carry_over(&self, other: &mut ClusterConfig) {
        other.clients = self.config.clients;
        other.links.clone_from(&self.config.links);
        // The picture has only the shards that the type names.
        let mut wanted = vec![("spares", "0".into())];
        if other.sharding.is_some() {
            // With a server for each role of Paxos in each shard, it would be too crowded.
            wanted.push(("roles", "together".into()));
        }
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
