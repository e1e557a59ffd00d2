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

pub use catalog::{Catalog, CatalogError, UnknownStore};
pub use claims::{Claim, Guarantee};
pub use config::ClusterConfig;
pub use custom::{CaughtPanic, CustomParts, DrawRequest, FileNotes, Guard, SkippedTest, Specification};
pub use difference::ClaimChange;
pub use distinct_options::DistinctOptions;
pub use encoded::EncodedConfig;
pub use environment::{DiskOptions, LinkOptions, LoadOptions};
pub use error::{OptionError, check};
pub use fault::{Fault, Faults};
pub use figure::Figure;
pub use given_names::GivenNames;
pub use named::{Store, StoreInfo};
pub use names::Names;
pub use node::{Node, WorkKind};
pub use part::{MenuEntry, PartNames};
pub use process::{NamedInvariant, ProcessOptions, ProcessProtocol, StateCheck, broken_invariant};
pub use properties::{Commit, Membership, Replication, Resharding, Testability, Vocabulary};
pub use protocol::{AnyProtocol, ProtocolChoice, StoreProtocol};
pub use role::Role;
pub use shards::Shards;
pub use sites::Sites;
pub use survives::Survives;
pub use values::{AnyValueType, CausalityTracking, ConflictResolution, InitialState, Merging, ValueType};
