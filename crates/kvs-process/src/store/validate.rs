//! Checks the constraints that involve several options.
//!
//! [`ClusterConfig::set`] only checks that a single value is in range, so a configuration can be inconsistent while its
//! options are set one by one. It is validated once all of them are set.

use super::error::check;
use super::shards::SHARDS_MAX;
use super::{ClusterConfig, OptionError};
use crate::routing::RoutingOptions;

/// The maximum number of servers in a sharded store.
const SERVERS_MAX: u32 = 48;

/// The maximum number of shards in a store with a proxy. This allows the letters `A` to `O`. The first server of a
/// shard `P` would be named `P1`, which is the proxy's name.
const SHARDS_WITH_PROXY_MAX: u32 = 15;

impl ClusterConfig {
    /// Checks that the options fit together, and returns the first problem if they don't.
    pub fn validate(&self) -> Result<(), OptionError> {
        let min = self.links.latency_min;
        let max = self.links.latency_max;
        check(min <= max, || {
            format!("latency-min ({min}) must not be longer than latency-max ({max})")
        })?;

        if self.routing == RoutingOptions::Leader {
            check(self.replication().may_have_leader(), || {
                "routing=leader needs a store with a leader".into()
            })?;
        }
        self.validate_proxy()?;
        self.values.validate(self)?;
        self.validate_shards()?;
        self.validate_effects()?;
        self.protocol.validate(self)
    }

    fn validate_proxy(&self) -> Result<(), OptionError> {
        if self.routing != RoutingOptions::Proxy {
            return Ok(());
        }
        check(self.sharding.is_some(), || {
            "routing=proxy needs shards: the proxy finds the shard of each key".into()
        })?;
        check(!self.has_groups() && !self.has_fixed_shards(), || {
            "routing=proxy needs shards of one server or with gossip: other servers don't accept forwarded requests"
                .into()
        })
    }

    fn validate_shards(&self) -> Result<(), OptionError> {
        let Some(shards) = &self.sharding else { return Ok(()) };
        let Some(servers) = self.sharded_server_count() else {
            return Ok(());
        };

        check((1..=SHARDS_MAX).contains(&shards.shards), || {
            format!("a store has 1 to {SHARDS_MAX} shards, not {}", shards.shards)
        })?;

        let uses_shard_letters = shards.replicas != 1;
        if self.proxy().is_some() && uses_shard_letters {
            check(shards.shards + shards.spares <= SHARDS_WITH_PROXY_MAX, || {
                format!(
                    "routing=proxy allows {SHARDS_WITH_PROXY_MAX} shards, spares included: the servers of shard P \
                     would clash with the proxy's name"
                )
            })?;
        }

        check(servers <= SERVERS_MAX, || {
            format!(
                "this needs {servers} servers, and the maximum is {SERVERS_MAX}: use fewer shards, spares or replicas"
            )
        })?;
        check(
            self.servers == servers && shards.replicas > 0 && shards.shards > 0,
            || "the number of servers doesn't match the shards and replicas".into(),
        )
    }
}
