//! The menus with which the reader changes the parts of a `KVSServer<V, Storage, Router>`.
//!
//! Each menu lists all choices for one part. A choice that fits the other parts carries the resulting configuration,
//! and one that doesn't carries the reason. Configurations are always expressed as a store from the catalog plus
//! options, because shared links refer to stores by name.

use kvs_core::catalog::parts::{BackendKind, Composition, ValueKind};
use kvs_lesson::words::sentence;
use kvs_process::options::{OptionKind, OptionType as _, OptionValue};
use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Catalog, ClusterConfig, MenuEntry, OptionError};

/// The numbers of shards in the menu. `None` is a store without sharding.
const SHARD_COUNTS: [Option<u32>; 4] = [None, Some(2), Some(3), Some(4)];
/// The values of the `replicas` option in the menu.
const REPLICA_COUNTS: [u32; 5] = [2, 3, 4, 5, 7];

/// A part of the store's type that the reader can change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TypeSlot {
    /// The type of the stored values.
    Values,
    /// Whether the backend is wrapped in `Sharded`, and with how many shards.
    Shards,
    /// The backend.
    Storage,
    /// The number of replicas of the backend.
    Replicas,
    /// The router.
    Router,
}

/// One choice in the menu for a part of the store, such as its backend or router.
pub struct PartChoice {
    /// The part's name in Rust, or a number of shards or replicas.
    pub name: String,
    /// A sentence that describes the part. Empty for a number.
    pub description: String,
    /// Whether this is the store's current part.
    pub is_chosen: bool,
    /// The store that results from choosing this part, or the reason why the part doesn't fit the others.
    pub store: Result<ClusterConfig, PartError>,
}

/// Why a part doesn't fit the other parts of a store. The menu shows the message below the part's name.
#[derive(Debug, thiserror::Error)]
pub enum PartError {
    /// The values are CRDTs, but the backend doesn't merge.
    #[error("Needs Gossip: only its replicas merge values.")]
    NeedsGossip,
    /// The backend merges, but the values are not CRDTs.
    #[error("Gossip needs values that merge.")]
    NeedsCrdt,
    /// The values are versioned, but the backend is not a storage engine.
    #[error("Needs InMemory, FlatFile or EmbeddedDb.")]
    NeedsEngine,
    /// The backend is a storage engine, but the values have no versions.
    #[error("This engine stores versions.")]
    NeedsVersions,
    /// The values need a backend that orders requests.
    #[error("Needs servers that agree on an order.")]
    NeedsOrder,
    /// The router chooses among replicas, but there is only one.
    #[error("Needs replicas: only one server has each key.")]
    NeedsReplicas,
    /// The router looks for a leader, but the named backend has none.
    #[error("{0} has no leader.")]
    NeedsLeader(&'static str),
    /// The router is a proxy, but the store is not sharded.
    #[error("Needs shards: this router finds the shard of each key.")]
    NeedsShards,
    /// The router is a proxy, which doesn't support shards that order their requests.
    #[error("Needs shards of Local or Gossip.")]
    NeedsUnorderedShards,
    /// No store in the catalog has these parts.
    #[error("This playground doesn't include that store.")]
    NotInCatalog,
    /// The resulting options are invalid.
    #[error("{}", sentence(&.0.to_string()))]
    Option(#[from] OptionError),
}

/// Views a store's configuration as the Rust type `KVSServer<V, Storage, Router>`, in order to name its parts and to
/// offer alternatives for each of them.
#[derive(Clone, Copy, Debug)]
pub struct StoreType<'a> {
    pub(super) config: &'a ClusterConfig,
    catalog: &'a Catalog,
    /// Its values, backend and shards.
    pub parts: Composition,
}

impl<'a> StoreType<'a> {
    /// Returns the type of a store. `None` if it is not composed of the built-in parts.
    pub fn from_config(config: &'a ClusterConfig, catalog: &'a Catalog) -> Option<Self> {
        Some(Self {
            config,
            catalog,
            parts: Composition::from_config(config)?,
        })
    }

    /// Returns how many servers have a copy of each key.
    pub fn replicas(&self) -> u32 {
        self.config.option("replicas").and_then(u32::from_value).unwrap_or(1)
    }

    /// Returns the name of the part in a slot.
    pub fn name(&self, slot: TypeSlot) -> String {
        match slot {
            TypeSlot::Values => self.parts.values.menu().type_name.into(),
            TypeSlot::Shards => shards_name(self.parts.shards),
            TypeSlot::Storage => self.parts.backend.menu.type_name.into(),
            TypeSlot::Replicas => self.replicas().to_string(),
            TypeSlot::Router => format!("{:?}", self.config.routing),
        }
    }

    /// Returns all choices for a slot, including those that don't fit the other parts.
    pub fn choices(&self, slot: TypeSlot) -> Vec<PartChoice> {
        let mut choices = Vec::new();
        match slot {
            TypeSlot::Values => {
                for values in ValueKind::in_menu() {
                    let MenuEntry { type_name, description } = values.menu();
                    choices.push(self.choice(slot, type_name, Some(description), self.with_values(values)));
                }
            }
            TypeSlot::Shards => {
                for shards in SHARD_COUNTS {
                    let store = self.build(Composition { shards, ..self.parts });
                    choices.push(self.choice(slot, &shards_name(shards), None, store));
                }
            }
            TypeSlot::Storage => {
                for &backend in BackendKind::ALL {
                    let MenuEntry { type_name, description } = backend.menu;
                    choices.push(self.choice(slot, type_name, Some(description), self.with_backend(backend)));
                }
            }
            TypeSlot::Replicas if self.config.option("replicas").is_none() => {}
            TypeSlot::Replicas => {
                for replicas in REPLICA_COUNTS {
                    choices.push(self.replica_choice(replicas));
                }
            }
            TypeSlot::Router => {
                for router in all_routers() {
                    let name = format!("{router:?}");
                    choices.push(self.choice(slot, &name, Some(describe_router(router)), self.with_router(router)));
                }
            }
        }
        choices
    }

    /// Creates the menu entry for a number of replicas. In Paxos, the entry also sets the number of acceptors.
    fn replica_choice(&self, replicas: u32) -> PartChoice {
        let name = replicas.to_string();
        let store = self.with_option("replicas", &name);
        if self.config.option("f").is_none() {
            return self.choice(TypeSlot::Replicas, &name, None, store);
        }

        let (failures, description) = if replicas < 5 {
            ("1", "with 3 acceptors")
        } else {
            ("2", "with 5 acceptors")
        };
        let store = store.and_then(|mut store| {
            store.set("f", failures)?;
            store.validate()?;
            Ok(store)
        });
        let description = (replicas != self.replicas()).then_some(description);
        self.choice(TypeSlot::Replicas, &name, description, store)
    }

    /// Creates a menu entry that switches to `store` when chosen. If `name` is already the part in `slot`, the entry
    /// keeps the current configuration instead.
    fn choice(
        &self,
        slot: TypeSlot,
        name: &str,
        description: Option<&str>,
        store: Result<ClusterConfig, PartError>,
    ) -> PartChoice {
        let is_chosen = name == self.name(slot);
        PartChoice {
            name: name.into(),
            description: description.unwrap_or_default().into(),
            is_chosen,
            store: if is_chosen { Ok(self.config.clone()) } else { store },
        }
    }

    /// Finds the most important part in which this store differs from `other`, and returns the name of that part in
    /// this store. `None` if all parts are the same.
    pub fn difference_from(&self, other: &Self) -> Option<String> {
        let slots = [
            TypeSlot::Storage,
            TypeSlot::Shards,
            TypeSlot::Values,
            TypeSlot::Router,
            TypeSlot::Replicas,
        ];
        match slots.into_iter().find(|slot| self.name(*slot) != other.name(*slot))? {
            TypeSlot::Replicas => Some(format!("{} replicas", self.replicas())),
            TypeSlot::Storage if self.parts.shards.is_some() => {
                Some(format!("Sharded<{}>", self.parts.backend.menu.type_name))
            }
            slot => Some(self.name(slot)),
        }
    }

    fn with_values(&self, values: ValueKind) -> Result<ClusterConfig, PartError> {
        if self.parts.backend.supports(values) {
            return self.build(Composition { values, ..self.parts });
        }
        Err(match (values, self.parts.values) {
            (ValueKind::Crdt(_), _) => PartError::NeedsGossip,
            (_, ValueKind::Crdt(_)) => PartError::NeedsCrdt,
            (ValueKind::Versioned, _) => PartError::NeedsEngine,
            (_, ValueKind::Versioned) => PartError::NeedsVersions,
            _ => PartError::NeedsOrder,
        })
    }

    /// Returns the store with `backend` swapped in. If `backend` doesn't support the current value type, the store also
    /// gets the first value type in the menu that is supported.
    fn with_backend(&self, backend: BackendKind) -> Result<ClusterConfig, PartError> {
        let mut candidates = [self.parts.values].into_iter().chain(ValueKind::in_menu());
        let values = candidates
            .find(|values| backend.supports(*values))
            .unwrap_or(self.parts.values);
        self.build(Composition {
            values,
            backend,
            ..self.parts
        })
    }

    fn with_router(&self, router: RoutingOptions) -> Result<ClusterConfig, PartError> {
        match router {
            RoutingOptions::RoundRobin | RoutingOptions::Leader | RoutingOptions::Failover if self.replicas() == 1 => {
                Err(PartError::NeedsReplicas)
            }
            RoutingOptions::Leader if !self.config.replication().may_have_leader() => {
                Err(PartError::NeedsLeader(self.parts.backend.menu.type_name))
            }
            RoutingOptions::Proxy if self.parts.shards.is_none() => Err(PartError::NeedsShards),
            RoutingOptions::Proxy if self.config.is_ordered() => Err(PartError::NeedsUnorderedShards),
            _ => self.with_option("routing", &router.to_value().to_string()),
        }
    }

    fn with_option(&self, option: &str, value: &str) -> Result<ClusterConfig, PartError> {
        let mut store = self.config.clone();
        store.set(option, value)?;
        store.validate()?;
        Ok(store)
    }

    /// Builds the store that has these parts.
    fn build(&self, parts: Composition) -> Result<ClusterConfig, PartError> {
        parts.config().validate()?;
        let mut config = parts.find_in(self.catalog).ok_or(PartError::NotInCatalog)?;

        // If the parts lead to the same catalog entry, keep the options that the reader has set.
        let is_same_store = config.name() == self.config.name();
        if is_same_store && let Some(changed) = parts.select_in(self.config.clone()) {
            config = changed;
        }
        if !is_same_store || config.protocol.part() != self.config.protocol.part() {
            config = self.carry_over(config);
        }

        config.validate()?;
        Ok(config)
    }

    /// Copies this store's clients, network, number of replicas and router to `other`, skipping any that `other`
    /// doesn't support.
    fn carry_over(&self, mut other: ClusterConfig) -> ClusterConfig {
        other.clients = self.config.clients;
        other.links.clone_from(&self.config.links);

        // Leave out the spare servers that wait to become a new shard, so that the picture shows exactly as many shards
        // as the menu says.
        let mut wanted = vec![("spares", "0".into())];
        // The run's faults would miss new servers for the roles of Paxos. In each shard, they would crowd the picture.
        let has_separate_roles = self.config.option("roles") == Some(OptionValue::Choice("separate"));
        if other.sharding.is_some() || !has_separate_roles {
            wanted.push(("roles", "together".into()));
        }
        if self.replicas() > 1 {
            wanted.push(("replicas", self.name(TypeSlot::Replicas)));
        }
        // Keep the reader's choice of router if there are replicas to route among. A proxy is a server in the picture,
        // so it shouldn't come or go with another part.
        let is_chosen = self.config.routing != self.config.store_defaults().routing;
        let has_proxy = self.config.routing == RoutingOptions::Proxy;
        if other.routing == RoutingOptions::Proxy && !has_proxy {
            wanted.push(("routing", "sticky".into()));
        } else if has_proxy || (is_chosen && other.option("replicas").is_some()) {
            wanted.push(("routing", self.config.routing.to_value().to_string()));
        }

        // Skip any option that the other store rejects.
        for (option, value) in wanted {
            let other_type = StoreType {
                config: &other,
                ..*self
            };
            if let Ok(changed) = other_type.with_option(option, &value) {
                other = changed;
            }
        }
        other
    }
}

/// Returns the most replicas that a store accepts with its other options, or `None` if it has no such option.
pub fn replicas_max(config: &ClusterConfig) -> Option<u32> {
    let (option, value) = config.options().find(|(option, _)| option.name == "replicas")?;
    let OptionKind::Count { max, .. } = option.kind else {
        return None;
    };
    let is_accepted = |replicas: &u32| {
        let mut store = config.clone();
        store.set(option.name, &replicas.to_string()).is_ok() && store.validate().is_ok()
    };
    let counts: Vec<u32> = (u32::from_value(value)?..=max).collect();
    counts[..counts.partition_point(is_accepted)].last().copied()
}

fn all_routers() -> impl Iterator<Item = RoutingOptions> {
    let choices = match RoutingOptions::KIND {
        OptionKind::Choice(choices) => choices,
        _ => &[],
    };
    choices
        .iter()
        .filter_map(|(name, _)| RoutingOptions::from_value(OptionValue::Choice(name)))
}

fn describe_router(router: RoutingOptions) -> &'static str {
    match router {
        RoutingOptions::Sticky => "Each client stays with one replica.",
        RoutingOptions::RoundRobin => "Each request goes to the next replica.",
        RoutingOptions::Leader => "Clients look for the leader, and stay with it.",
        RoutingOptions::Proxy => "A proxy forwards each request to its shard.",
        RoutingOptions::Failover => "A client moves on if its replica doesn't reply.",
    }
}

fn shards_name(shards: Option<u32>) -> String {
    match shards {
        None => "no shards".into(),
        Some(1) => "1 shard".into(),
        Some(count) => format!("{count} shards"),
    }
}
