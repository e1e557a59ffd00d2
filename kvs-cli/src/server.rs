//! One process of a cluster: some nodes, each on a thread of its own, with their files and a listening socket.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};

use crate::bootstrap::Bootstrap;
use crate::data_folder::{DataFolder, LOST_FILES_ADVICE, MemberIds, error_at};
use crate::files::NodeFiles;
use crate::host::NodeHost;
use crate::network::{Addresses, Deployment, FaultInjection, PeerState, TcpNetwork};
use crate::secret::Secret;
use crate::witness::Witness;
use crate::{Error, Result, error, log};

/// The settings of a process. `kvs serve --id …` fills them from its arguments.
pub struct ProcessSettings {
    /// The store, and the addresses of all its servers.
    pub cluster: Deployment,
    /// The nodes that this process runs. They must have the same address.
    pub nodes: BTreeSet<NodeId>,
    /// The folder in which each node has a subfolder.
    pub data: PathBuf,
    /// Whether a new cluster may start if `data` has none.
    pub may_bootstrap: bool,
    /// The address to listen on, if it differs from the address that `cluster` lists for this process's nodes.
    pub listen: Option<String>,
    /// The secret that encrypts connections. The default is the user's [own](Secret::personal), with which all
    /// addresses must be on this machine.
    pub secret: Option<Secret>,
    /// Whether clients may cut links, for tests.
    pub allows_faults: bool,
    /// Whether protocol events, such as elections, are printed to standard output.
    pub prints_events: bool,
}

impl ProcessSettings {
    /// Creates default settings for a process that runs `nodes`. Only the user's own processes can connect.
    pub fn new(cluster: Deployment, nodes: BTreeSet<NodeId>, data: PathBuf) -> Self {
        Self {
            cluster,
            nodes,
            data,
            may_bootstrap: true,
            listen: None,
            secret: None,
            allows_faults: false,
            prints_events: false,
        }
    }

    /// Starts the nodes, and accepts connections. In a new cluster, it first waits until all other processes are up.
    ///
    /// Fails if an address is missing or in use, or if a node can't use its files: they are missing, damaged or in use,
    /// are an older copy, or were written by another node, by another cluster or with incompatible options.
    pub fn start(self) -> Result<RunningServer> {
        let config = &self.cluster.config;
        let fresh_nodes = config.build();
        check_encoding(config)?;
        let secret = self.secret.clone().map_or_else(Secret::personal, Ok)?;
        let address = self.listen_address(&secret)?;

        let nodes: Vec<NodeId> = self.nodes.iter().copied().collect();
        let fault_injection = if self.allows_faults {
            FaultInjection::Allowed
        } else {
            FaultInjection::Refused
        };
        let (network, inboxes) = TcpNetwork::new(self.cluster.clone(), nodes.clone(), secret, fault_injection);

        let folder = DataFolder::new(&self.data, config)?;
        let known_members = self.known_members(&folder)?;
        let needs_bootstrap = known_members.is_none();
        let members = match known_members {
            Some(members) => members,
            None => {
                let bootstrap = Bootstrap {
                    folder: &folder,
                    nodes: &nodes,
                    network: &network,
                };
                let own_ids = bootstrap.assign_ids()?;
                listen(&network, &address)?;
                bootstrap.wait_for_members(&own_ids)?
            }
        };
        let files = folder.open_nodes(&nodes, &members)?;
        let (exit_sender, exits) = channel();
        // A single server has no other member that could know better.
        let witness = (config.servers > 1)
            .then(|| self.start_witness(&folder, &members, &files, &network, exit_sender.clone()))
            .transpose()?;
        network.join(PeerState::Running(members.clone()));

        for ((node, inbox), files) in nodes.into_iter().zip(inboxes).zip(files) {
            let fresh_node = fresh_nodes[node.index()].clone();
            let host = NodeHost::with_files(node, fresh_node, files, config, network.clone());
            let mut host = host.printing_events(self.prints_events);
            let path = folder.node_path(node);
            let storage_error = move |why| error_at(&path, why);
            // Boot on this thread, so that damaged files are reported before the process accepts connections.
            host.boot().map_err(&storage_error)?;
            folder.record_boot(node, &members)?;
            if let Some(witness) = &witness {
                host.report_to(witness.clone())?;
            }

            let exit_sender = exit_sender.clone();
            thread::spawn(move || {
                let result = host.run(&inbox.receiver).map_err(storage_error);
                // The receiver may be gone, because it waits only for the first node that stops.
                let _ = exit_sender.send(result);
            });
        }

        if !needs_bootstrap {
            listen(&network, &address)?;
        }
        Ok(RunningServer { address, exits })
    }

    /// Connects a witness to the network. `files` has those of this process's nodes, in order.
    fn start_witness(
        &self,
        folder: &DataFolder,
        members: &MemberIds,
        files: &[NodeFiles],
        network: &Arc<TcpNetwork>,
        exits: Sender<Result<()>>,
    ) -> Result<Arc<Witness>> {
        let sizes = files.iter().map(NodeFiles::size);
        let sizes = self.nodes.iter().copied().zip(sizes).collect();
        let announcer = network.clone();
        let announce = Box::new(move |lineages| announcer.announce(&lineages));
        let witness = Arc::new(Witness::open(folder.clone(), members.clone(), &sizes, announce, exits)?);
        network.set_witness(witness.clone());
        Ok(witness)
    }

    /// Returns the members of the cluster, or `None` if this process has to ask the others for their IDs. Creates the
    /// cluster if it is new and has no other process.
    fn known_members(&self, folder: &DataFolder) -> Result<Option<MemberIds>> {
        if let Some(members) = folder.members()? {
            return Ok(Some(members));
        }
        let path = folder.path().display();
        if !self.may_bootstrap {
            return Err(error(format!("--existing: {path} has no cluster. {LOST_FILES_ADVICE}")));
        }
        if self.nodes.len() < self.cluster.addresses.len() {
            return Ok(None);
        }

        let members = folder.bootstrap_locally()?;
        log(format_args!("Created a new, empty cluster in {path}."));
        Ok(Some(members))
    }

    /// Checks all addresses. Returns the one to accept connections at.
    fn listen_address(&self, secret: &Secret) -> Result<String> {
        let Deployment { config, addresses } = &self.cluster;
        let names = Names::new(config);
        if let Some(missing) = config.server_ids().find(|node| !addresses.contains_key(node)) {
            let name = names.name(missing);
            return Err(error(format!(
                "--peers has no address for {name}: add {name}=HOST:PORT"
            )));
        }
        secret.check_addresses("--peers", addresses.values())?;

        let own_address = self.nodes.first().and_then(|node| addresses.get(node));
        let Some(own_address) = own_address.filter(|address| nodes_at(addresses, address) == self.nodes) else {
            return Err(error(
                "the nodes of --id, and no others, must have the same address in --peers",
            ));
        };

        let listen = self.listen.as_ref().unwrap_or(own_address);
        secret.check_addresses("--listen", [listen])?;
        Ok(listen.clone())
    }
}

fn listen(network: &Arc<TcpNetwork>, address: &str) -> Result<()> {
    network
        .listen(address)
        .map_err(|why| error(format!("can't accept connections at {address}: {why}")))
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
