//! One process of a cluster: some nodes, each on a thread of its own, with their files and a listening socket.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, channel};
use std::thread;

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};

use crate::encryption::{Secret, check_addresses};
use crate::host::NodeHost;
use crate::network::{Addresses, Deployment, FaultInjection, TcpNetwork};
use crate::{Error, Result, error};

/// The settings of a process. `kvs serve --id …` fills them from its arguments.
pub struct ProcessSettings {
    /// The store, and the addresses of all its servers.
    pub cluster: Deployment,
    /// The nodes that this process runs. They must have the same address.
    pub nodes: BTreeSet<NodeId>,
    /// The folder in which each node has a subfolder.
    pub data: PathBuf,
    /// The address to listen on, if it differs from the address that `cluster` lists for this process's nodes.
    pub listen: Option<String>,
    /// The secret that encrypts connections. Without it, all addresses must be on this machine.
    pub secret: Option<Secret>,
    /// Whether clients may cut links, for tests.
    pub allows_faults: bool,
    /// Whether protocol events, such as elections, are printed to standard output.
    pub prints_events: bool,
}

impl ProcessSettings {
    /// Creates default settings for a process that runs `nodes`. Connections are not encrypted.
    pub fn new(cluster: Deployment, nodes: BTreeSet<NodeId>, data: PathBuf) -> Self {
        Self {
            cluster,
            nodes,
            data,
            listen: None,
            secret: None,
            allows_faults: false,
            prints_events: false,
        }
    }

    /// Starts the nodes, and accepts connections.
    ///
    /// Fails if an address is missing or in use, or if a node can't use its folder: another process or store has it, or
    /// its files are damaged.
    pub fn start(self) -> Result<RunningServer> {
        let fresh_nodes = self.cluster.config.build();
        check_encoding(&self.cluster.config)?;
        let address = self.listen_address()?;

        let Self {
            cluster,
            nodes,
            data,
            secret,
            allows_faults,
            prints_events,
            ..
        } = self;
        let config = cluster.config.clone();
        let names = Names::new(&config);
        let fault_injection = if allows_faults {
            FaultInjection::Allowed
        } else {
            FaultInjection::Refused
        };
        let (network, inboxes) = TcpNetwork::join(cluster, nodes.iter().copied(), secret, fault_injection);

        let (exit_sender, exits) = channel();
        for (node, inbox) in nodes.into_iter().zip(inboxes) {
            let folder = data.join(names.name(node));
            let fresh_node = fresh_nodes[node.index()].clone();
            let host = NodeHost::with_files(node, fresh_node, &folder, &config, network.clone());
            let storage_error = move |why| error(format!("{}: {why}", folder.display()));
            let mut host = host.map_err(&storage_error)?.printing_events(prints_events);
            // Boot on this thread, so that damaged files are reported before the process accepts connections.
            host.boot().map_err(&storage_error)?;

            let exit_sender = exit_sender.clone();
            thread::spawn(move || {
                let result = host.run(&inbox.receiver).map_err(storage_error);
                // The receiver may be gone, because it waits only for the first node that stops.
                let _ = exit_sender.send(result);
            });
        }

        network
            .listen(&address)
            .map_err(|why| error(format!("can't accept connections at {address}: {why}")))?;
        Ok(RunningServer { address, exits })
    }

    /// Checks all addresses. Returns the one to accept connections at.
    fn listen_address(&self) -> Result<String> {
        let Deployment { config, addresses } = &self.cluster;
        let names = Names::new(config);
        if let Some(missing) = config.server_ids().find(|node| !addresses.contains_key(node)) {
            let name = names.name(missing);
            return Err(error(format!(
                "--peers has no address for {name}: add {name}=HOST:PORT"
            )));
        }
        check_addresses("--peers", addresses.values(), self.secret.as_ref())?;

        let own_address = self.nodes.first().and_then(|node| addresses.get(node));
        let Some(own_address) = own_address.filter(|address| nodes_at(addresses, address) == self.nodes) else {
            return Err(error(
                "the nodes of --id, and no others, must have the same address in --peers",
            ));
        };

        let listen = self.listen.as_ref().unwrap_or(own_address);
        check_addresses("--listen", [listen], self.secret.as_ref())?;
        Ok(listen.clone())
    }
}

fn nodes_at(addresses: &Addresses, wanted: &str) -> BTreeSet<NodeId> {
    addresses
        .iter()
        .filter(|(_, address)| *address == wanted)
        .map(|(node, _)| *node)
        .collect()
}

/// Checks that the messages of a store can travel over a real network.
pub(crate) fn check_encoding(config: &ClusterConfig) -> Result<()> {
    if !config.testability().can_encode {
        return Err(error(
            "real processes must encode their messages: use `Servers::new` or `Servers::with_serde`",
        ));
    }
    Ok(())
}

/// A handle to the running nodes. They keep running until the process exits, even if the handle is dropped.
pub struct RunningServer {
    address: String,
    /// Receives the result of each node that stops.
    exits: Receiver<Result<()>>,
}

impl RunningServer {
    /// Returns the address at which the process accepts connections.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Waits until a node fails, for example because its disk is full, and returns why. The process should then end.
    pub fn wait(self) -> Error {
        match self.exits.recv() {
            Ok(Err(why)) => why,
            _ => error("a node has stopped"),
        }
    }
}
