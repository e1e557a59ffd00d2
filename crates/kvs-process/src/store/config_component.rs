//! Locates the parts of a [`ClusterConfig`] that have options.
//!
//! Users see one flat list of options, but the values are spread over many structs, each of which implements
//! [`Options`]. A [`Component`] names one of these structs without borrowing it, so the same option can be read from
//! one configuration, such as the defaults, and written to another.

use strum::VariantArray;

use super::ClusterConfig;
use crate::options::{OptionValue, Options};
use crate::routing::map::Placement;

/// A part of a configuration that declares options. Users see the options in the order of these variants.
#[derive(Clone, Copy, VariantArray)]
pub(super) enum Component {
    /// The cluster as a whole, with options such as the number of clients.
    Cluster,
    Values,
    /// The number and size of the shards.
    Shards,
    /// How the servers of a sharded store assign keys, and treat requests for other shards.
    ShardedServers,
    /// The rules for moving keys between replica groups.
    KeyMoves,
    HashRing,
    Protocol,
    Servers,
    Clients,
    Links,
    Disks,
    Load,
}

impl Component {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::VARIANTS.iter().copied()
    }

    /// Returns the stored value of one of this component's options, even if the option is hidden from users.
    pub(super) fn read(self, config: &ClusterConfig, name: &str) -> Option<OptionValue> {
        self.options(config)?.get(name)
    }

    /// Stores a value without checking it or updating any other component. Does nothing if `config` lacks this
    /// component.
    pub(super) fn write(self, config: &mut ClusterConfig, name: &str, value: OptionValue) {
        if let Some(options) = self.options_mut(config) {
            options.set(name, value);
        }
    }

    /// Returns this component's options, or `None` if `config` lacks the component. For example, an unsharded store has
    /// no hash ring.
    pub(super) fn options(self, config: &ClusterConfig) -> Option<&dyn Options> {
        Some(match self {
            Self::Cluster => config,
            Self::Values => &*config.values,
            Self::Shards => config.sharding.as_ref()?,
            Self::ShardedServers => &config.sharding.as_ref()?.options,
            Self::KeyMoves => &config.sharding.as_ref()?.moves,
            Self::HashRing => match &config.sharding.as_ref()?.options.placement {
                Placement::Ring(ring) => ring,
                Placement::Modulo => return None,
            },
            Self::Protocol => &*config.protocol,
            Self::Servers => &config.server,
            Self::Clients => &config.client,
            Self::Links => &config.links,
            Self::Disks => &config.disks,
            Self::Load => &config.load,
        })
    }

    fn options_mut(self, config: &mut ClusterConfig) -> Option<&mut dyn Options> {
        Some(match self {
            Self::Cluster => config,
            Self::Values => &mut *config.values,
            Self::Shards => config.sharding.as_mut()?,
            Self::ShardedServers => &mut config.sharding.as_mut()?.options,
            Self::KeyMoves => &mut config.sharding.as_mut()?.moves,
            Self::HashRing => match &mut config.sharding.as_mut()?.options.placement {
                Placement::Ring(ring) => ring,
                Placement::Modulo => return None,
            },
            Self::Protocol => &mut *config.protocol,
            Self::Servers => &mut config.server,
            Self::Clients => &mut config.client,
            Self::Links => &mut config.links,
            Self::Disks => &mut config.disks,
            Self::Load => &mut config.load,
        })
    }
}
