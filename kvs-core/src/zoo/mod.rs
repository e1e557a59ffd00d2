//! The stores of the zoo. Each is a named choice of components, with its guarantees and the options that a user can
//! change.

mod architecture;
pub mod catalog;
mod claims;
mod components;
mod custom;
mod difference;
mod effects;
mod error;
mod names;
mod nodes;
mod options;
mod part;
mod role;
mod shards;
mod sites;
mod validate;

pub use architecture::{Architecture, OrderingOptions, ReplicationOptions, StorageOptions};
pub use catalog::StoreKind;
pub use claims::{Claim, Guarantee};
pub use components::StoreComponent;
pub use custom::CustomParts;
pub use difference::ClaimChange;
pub use error::OptionError;
pub use names::{GivenNames, Names};
pub use options::{DistinctOptions, options};
pub use part::Part;
pub use role::Role;
pub use shards::Shards;
pub use sites::Sites;

pub use crate::options::{Condition, Kind, OptionSpec, OptionValue, parse_span};
