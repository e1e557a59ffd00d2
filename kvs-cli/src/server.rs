//! One process of a cluster: some nodes, each on a thread of its own, with their files and a listening socket.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, channel};
use std::thread;

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names, Node};

use crate::host::Host;
use crate::network::{Deployment, Network};
use crate::seal::{Secret, check_addresses};
use crate::{Error, Result, error};

/// The settings of a process. `kvs serve --id …` fills them from its arguments.
pub struct Server {
    /// The store, and the addresses of all its servers.
    pub cluster: Deployment,
    /// The nodes that this process runs. They must have the same address.
    pub nodes: BTreeSet<NodeId>,
    /// The folder in which each node has a subfolder.
    pub data: PathBuf,
    /// The address to accept connections at, if it differs from that of the nodes.
    pub listen: Option<String>,
    /// The secret that encrypts connections. Without it, all addresses must be on this machine.
    pub secret: Option<Secret>,
    /// Whether clients may cut links, for tests.
    pub allows_faults: bool,
    /// Whether protocol events, such as elections, are printed to standard output.
    pub prints_events: bool,
}

impl Server {
    /// Returns the settings for these nodes, without encryption.
    pub fn new(cluster: Deployment, nodes: BTreeSet<NodeId>, data: PathBuf) -> Self {
        Self { cluster, nodes, data, listen: None, secret: None, allows_faults: false, prints_events: false }
    }

    /// Starts the nodes that the configuration describes. See [`Self::start_with`] for errors.
    pub fn start(self) -> Result<Running> {
        let built = self.cluster.config.build();
        self.start_with(|node| built[node.index()].clone())
    }

    /// Starts the nodes that `build` returns, and accepts connections.
    ///
    /// Fails if an address is missing or in use, or if a node can't use its folder: another process or store has it, or
    /// its files are damaged.
    pub fn start_with(self, mut build: impl FnMut(NodeId) -> Node) -> Result<Running> {
        check_encoding(&self.cluster.config)?;
        let address = self.address()?;
        let Self { cluster, nodes, data, secret, allows_faults, prints_events, .. } = self;
        let (config, names) = (cluster.config.clone(), Names::new(&cluster.config));
        let (network, inboxes) = Network::join(cluster, nodes.iter().copied(), secret, allows_faults);
        let (ended, ends) = channel();
        for (node, (_, inbox)) in nodes.into_iter().zip(inboxes) {
            let folder = data.join(names.name(node));
            let host = Host::with_files(node, build(node), &folder, &config, network.clone());
            let fail = move |why| error(format!("{}: {why}", folder.display()));
            let mut host = host.map_err(&fail)?.printing_events(prints_events);
            host.boot().map_err(&fail)?;
            let ended = ended.clone();
            thread::spawn(move || {
                // Only the first end is awaited.
                let _ = ended.send(host.run(&inbox).map_err(fail));
            });
        }
        network.listen(&address).map_err(|why| error(format!("can't accept connections at {address}: {why}")))?;
        Ok(Running { address, ends })
    }

    /// Checks all addresses. Returns the one to accept connections at.
    fn address(&self) -> Result<String> {
        let Deployment { config, addresses } = &self.cluster;
        let names = Names::new(config);
        if let Some(missing) = config.server_ids().find(|node| !addresses.contains_key(node)) {
            let name = names.name(missing);
            return Err(error(format!("--peers has no address for {name}: add {name}=HOST:PORT")));
        }
        check_addresses("--peers", addresses.values(), self.secret.as_ref())?;
        let own = self.nodes.first().and_then(|node| addresses.get(node));
        let there = addresses.iter().filter(|(_, address)| Some(*address) == own).map(|(node, _)| node);
        let Some(own) = own.filter(|_| there.eq(&self.nodes)) else {
            return Err(error("the nodes of --id, and no others, must have the same address in --peers"));
        };
        let listen = self.listen.as_ref().unwrap_or(own);
        check_addresses("--listen", [listen], self.secret.as_ref())?;
        Ok(listen.clone())
    }
}

/// Checks that the messages of a store can travel over a real network.
pub(crate) fn check_encoding(config: &ClusterConfig) -> Result<()> {
    if !config.testability().can_encode {
        return Err(error("real processes must encode their messages: use `Servers::new` or `Servers::with_serde`"));
    }
    Ok(())
}

/// The nodes of a process after their start. They run until the process ends.
pub struct Running {
    address: String,
    ends: Receiver<Result<()>>,
}

impl Running {
    /// Returns the address at which the process accepts connections.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Waits until a node fails, for example because its disk is full, and returns why. The process should then end.
    pub fn wait(self) -> Error {
        self.ends.recv().ok().and_then(Result::err).unwrap_or_else(|| error("a node has stopped"))
    }
}
