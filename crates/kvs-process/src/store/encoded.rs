//! A serializable form of a configuration, for sending it to another process or a web worker.
//!
//! A protocol and a value type are code, which can't be serialized. The encoded form has only their options and the
//! names of the store and the protocol. The receiver takes the code from its own [`Catalog`].

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::component::server::ServerOptions;
use super::{Catalog, ClusterConfig, DiskOptions, GivenNames, LinkOptions, LoadOptions, Shards, Store};
use crate::client::ClientOptions;
use crate::options::Options;
use crate::routing::RoutingOptions;

/// A [`ClusterConfig`] without its code. [`Catalog::decode`] restores the full configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedConfig {
    /// The name of the store, if it has one.
    pub store: Option<String>,
    protocol: String,
    /// The protocol's options, as `(name, value)` pairs.
    protocol_options: Vec<(String, String)>,
    /// The value type's options, as `(name, value)` pairs.
    value_options: Vec<(String, String)>,
    servers: u32,
    clients: u32,
    routing: RoutingOptions,
    sharding: Option<Shards>,
    server: ServerOptions,
    client: ClientOptions,
    own_clients: Vec<ClientOptions>,
    names: GivenNames,
    links: LinkOptions,
    disks: DiskOptions,
    load: LoadOptions,
}

impl From<&ClusterConfig> for EncodedConfig {
    fn from(config: &ClusterConfig) -> Self {
        Self {
            store: config.store.as_ref().map(|store| store.name.into()),
            protocol: config.protocol.part().name.into(),
            protocol_options: encode_options(&*config.protocol),
            value_options: encode_options(&*config.values),
            servers: config.servers,
            clients: config.clients,
            routing: config.routing,
            sharding: config.sharding.clone(),
            server: config.server.clone(),
            client: config.client.clone(),
            own_clients: config.client_overrides.clone(),
            names: config.names.clone(),
            links: config.links,
            disks: config.disks,
            load: config.load,
        }
    }
}

impl EncodedConfig {
    /// Restores the configuration using the code of `store`. Returns `None` if that store's protocol or value type
    /// doesn't match.
    pub fn decode_as(&self, store: &Store) -> Option<ClusterConfig> {
        let ClusterConfig {
            mut protocol,
            mut values,
            custom,
            ..
        } = store.config();
        if let Some(choice) = store.protocols {
            protocol = (choice.protocol)(&self.protocol)?;
        }
        set_all(&mut *protocol, &self.protocol_options)?;
        set_all(&mut *values, &self.value_options)?;
        let config = ClusterConfig {
            store: self.store.is_some().then(|| store.clone()),
            protocol,
            values,
            custom,
            servers: self.servers,
            clients: self.clients,
            routing: self.routing,
            sharding: self.sharding.clone(),
            server: self.server.clone(),
            client: self.client.clone(),
            client_overrides: self.own_clients.clone(),
            names: self.names.clone(),
            links: self.links,
            disks: self.disks,
            load: self.load,
        };

        // Check that `store` is the right store: encoding the restored configuration must give back `self`.
        (Self::from(&config) == *self).then_some(config)
    }
}

impl Catalog {
    /// Restores a configuration, or returns `None` if the catalog has no matching store.
    ///
    /// An unnamed configuration takes its code from the first store with a matching protocol and value type.
    pub fn decode(&self, encoded: &EncodedConfig) -> Option<ClusterConfig> {
        match &encoded.store {
            Some(name) => encoded.decode_as(&self.find(name)?),
            None => self
                .stores()
                .iter()
                .chain(self.unlisted())
                .find_map(|store| encoded.decode_as(store)),
        }
    }
}

fn encode_options(options: &dyn Options) -> Vec<(String, String)> {
    options
        .specs()
        .into_iter()
        .filter_map(|spec| {
            let value = options.get(spec.name)?;
            Some((spec.name.into(), value.to_string()))
        })
        .collect()
}

/// Sets options from `(name, value)` pairs. Returns `None` if a name is unknown or a value is invalid.
fn set_all(options: &mut dyn Options, texts: &[(String, String)]) -> Option<()> {
    for (name, text) in texts {
        // Fetch the specs again each time, because setting an option can make further options available.
        let spec = options.specs().into_iter().find(|spec| spec.name == name)?;
        options.set(name, spec.kind.parse(text)?);
    }
    Some(())
}
