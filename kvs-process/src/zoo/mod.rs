//! A store as a value: a [`Store`] has a name, and an [`Architecture`] has its protocol, components and options.

mod architecture;
mod claims;
mod custom;
mod difference;
mod effects;
mod error;
mod figure;
mod names;
mod nodes;
mod options;
mod part;
mod protocol;
mod role;
mod servers;
mod shards;
mod sites;
mod store;
mod survives;
mod validate;

pub use architecture::{Architecture, StorageOptions};
pub use claims::{Claim, Guarantee};
pub use custom::{CustomParts, Guard, Specification};
pub use difference::ClaimChange;
pub use error::{OptionError, check};
pub use figure::Figure;
pub use names::{GivenNames, Names};
pub use options::DistinctOptions;
pub use part::Part;
pub use protocol::{AnyProtocol, ErasedOptions, Properties, ProtocolChoice, StoreProtocol};
pub use role::Role;
pub use servers::{ProcessOptions, Servers};
pub use shards::Shards;
pub use sites::Sites;
pub use store::{Store, StoreInfo};
pub use survives::Survives;

pub use crate::options::{Condition, Kind, OptionSpec, OptionValue, parse_span};
