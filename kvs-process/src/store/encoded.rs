//! A configuration as plain data, for another process or a web worker.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::component::server::ServerOptions;
use super::{Catalog, ClusterConfig, DiskOptions, GivenNames, LinkOptions, LoadOptions, Shards, Store};
use crate::client::ClientOptions;
use crate::options::Options;
use crate::routing::RoutingOptions;

/// A [`ClusterConfig`] in which names stand for the parts that are code. [`Catalog::decode`] restores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedConfig {
    /// The name of the store, if it has one.
    pub store: Option<String>,
    protocol: String,
    protocol_options: Vec<(String, String)>,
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
            protocol_options: as_text(&*config.protocol),
            value_options: as_text(&*config.values),
            servers: config.servers,
            clients: config.clients,
            routing: config.routing,
            sharding: config.sharding.clone(),
            server: config.server.clone(),
            client: config.client.clone(),
            own_clients: config.own_clients.clone(),
            names: config.names.clone(),
            links: config.links,
            disks: config.disks,
            load: config.load,
        }
    }
}

impl EncodedConfig {
    /// Returns the configuration with the code of this store. None if that has another protocol or other values.
    pub fn decode_as(&self, store: &Store) -> Option<ClusterConfig> {
        let ClusterConfig { store: own, mut protocol, mut values, custom, .. } = store.config();
        if let Some(choice) = store.protocols {
            protocol = (choice.protocol)(&self.protocol)?;
        }
        set_all(&mut *protocol, &self.protocol_options)?;
        set_all(&mut *values, &self.value_options)?;
        let config = ClusterConfig {
            store: own.filter(|_| self.store.is_some()),
            protocol,
            values,
            custom,
            servers: self.servers,
            clients: self.clients,
            routing: self.routing,
            sharding: self.sharding.clone(),
            server: self.server.clone(),
            client: self.client.clone(),
            own_clients: self.own_clients.clone(),
            names: self.names.clone(),
            links: self.links,
            disks: self.disks,
            load: self.load,
        };
        (Self::from(&config) == *self).then_some(config)
    }
}

impl Catalog {
    /// Restores a configuration. For one without a name, any store with the same protocol and values serves. None if
    /// the catalog has no such store.
    pub fn decode(&self, encoded: &EncodedConfig) -> Option<ClusterConfig> {
        match &encoded.store {
            Some(name) => encoded.decode_as(&self.find(name)?),
            None => self.stores().iter().chain(self.unlisted()).find_map(|store| encoded.decode_as(store)),
        }
    }
}

fn as_text(options: &dyn Options) -> Vec<(String, String)> {
    let specs = options.specs().into_iter();
    specs.filter_map(|spec| Some((spec.name.into(), options.get(spec.name)?.to_string()))).collect()
}

/// Sets options in their order, because one can bring the next. None if one is unknown or invalid.
fn set_all(options: &mut dyn Options, texts: &[(String, String)]) -> Option<()> {
    for (name, text) in texts {
        let spec = options.specs().into_iter().find(|spec| spec.name == name)?;
        options.set(name, spec.kind.parse(text)?);
    }
    Some(())
}
