//! A store as a value: a [`Store`] has a name, and a [`ClusterConfig`] has its protocol, components and options.

pub mod catalog;
mod claims;
pub mod component;
mod config;
mod custom;
mod difference;
mod effects;
mod environment;
mod error;
mod fault;
mod figure;
#[cfg(feature = "std")]
pub mod guard;
pub mod invariant;
mod named;
mod names;
mod node;
mod nodes;
mod options;
mod part;
mod protocol;
mod role;
mod servers;
mod shards;
mod sites;
mod survives;
mod validate;

pub use claims::{Claim, Guarantee};
pub use config::{ClusterConfig, StorageOptions};
pub use custom::{CustomParts, Guard, Specification};
pub use difference::ClaimChange;
pub use environment::{DiskOptions, LinkOptions, LoadOptions};
pub use error::{OptionError, check};
pub use fault::{Fault, Faults};
pub use figure::Figure;
pub use named::{Store, StoreInfo};
pub use names::{GivenNames, Names};
pub use node::{Node, Work};
pub use options::DistinctOptions;
pub use part::Part;
pub use protocol::{AnyProtocol, ErasedOptions, Properties, ProtocolChoice, StoreProtocol};
pub use role::Role;
pub use servers::{ProcessOptions, Servers};
pub use shards::Shards;
pub use sites::Sites;
pub use survives::Survives;
