//! The description of a store: everything that the simulator needs to build a cluster, and to check its behavior.
//!
//! - A [`ClusterConfig`] is the central type. It holds the size and the options of a cluster, and two parts that are
//!   code: a [`StoreProtocol`], which builds the servers, and a [`ValueType`], which defines what they store.
//! - A [`Store`] is a default configuration with a name, and a [`Catalog`] looks up stores by name.
//! - A configuration states what to check: its [`Claim`]s to clients, how many failed servers it [`Survives`], and
//!   each [`invariant`] of the servers' internal state.
//! - [`ClusterConfig::build`] creates the [`Node`]s of a cluster, and [`Names`] gives them names for display.

mod build;
mod catalog;
mod claims;
mod cluster_options;
pub mod component;
mod conditions;
mod config;
mod config_component;
mod custom;
mod difference;
mod distinct_options;
mod encoded;
mod environment;
mod error;
mod fault;
mod figure;
mod given_names;
#[cfg(feature = "std")]
pub mod guard;
mod introduction;
pub mod invariant;
mod named;
mod names;
mod node;
mod options;
mod part;
mod plain_names;
mod process;
mod properties;
mod protocol;
mod role;
mod set_option;
mod shards;
mod sites;
mod standard_names;
mod survives;
mod topology;
mod validate;
mod values;

use alloc::vec::Vec;

pub use self::catalog::{Catalog, CatalogError, UnknownStore};
pub use self::claims::{Claim, Guarantee};
use self::component::server::ServerOptions;
pub use self::custom::{CaughtPanic, CustomParts, DrawRequest, FileNotes, Guard, SkippedTest, Specification};
pub use self::difference::ClaimChange;
pub use self::distinct_options::DistinctOptions;
pub use self::encoded::EncodedConfig;
pub use self::environment::{DiskOptions, LinkOptions, LoadOptions};
pub use self::error::{OptionError, check};
pub use self::fault::{Fault, Faults};
pub use self::figure::Figure;
pub use self::given_names::GivenNames;
pub use self::named::{Store, StoreInfo};
pub use self::names::Names;
pub use self::node::{Node, WorkKind};
pub use self::part::{MenuEntry, PartNames};
pub use self::process::{NamedInvariant, ProcessOptions, ProcessProtocol, StateCheck, broken_invariant};
pub use self::properties::{Commit, Membership, Replication, Resharding, Testability, Vocabulary};
pub use self::protocol::{AnyProtocol, ProtocolChoice, StoreProtocol};
pub use self::role::Role;
pub use self::shards::Shards;
pub use self::sites::Sites;
pub use self::survives::Survives;
pub use self::values::{AnyValueType, CausalityTracking, ConflictResolution, InitialState, Merging, ValueType};
use crate::client::ClientOptions;
use crate::routing::RoutingOptions;

/// Everything that is needed to start a cluster: its protocol, its size, and the options of its servers, clients, links
/// and disks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// The named store that this configuration was derived from, if any.
    pub store: Option<Store>,
    /// The protocol of the servers, with its options.
    pub protocol: AnyProtocol,
    /// The number of servers: all nodes that are not clients, whatever their role.
    pub servers: u32,
    /// The number of clients.
    pub clients: u32,
    /// How a client chooses among the servers that store a key.
    pub routing: RoutingOptions,
    /// How keys are divided among servers, or `None` if all servers store all keys.
    pub sharding: Option<Shards>,
    /// The type of the values, with its options.
    pub values: AnyValueType,
    /// The server options for retries and crashes.
    pub server: ServerOptions,
    /// The client options, for example for retries.
    pub client: ClientOptions,
    /// Per-client overrides of `client`, by client index. Clients beyond the end of the list use `client`.
    pub client_overrides: Vec<ClientOptions>,
    /// Custom display names for nodes. They don't affect what happens in a run.
    pub names: GivenNames,
    /// The latency, loss and duplication of links.
    pub links: LinkOptions,
    /// The latency and faults of disks.
    pub disks: DiskOptions,
    /// How long servers take to process messages.
    pub load: LoadOptions,
    /// The parts that a user has written in Rust. They can't be expressed in a URL or a schedule.
    pub custom: CustomParts,
}
