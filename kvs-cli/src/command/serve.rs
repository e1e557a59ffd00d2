//! `kvs serve`: runs the nodes of a store as real processes. See `book/src/reference/node.md`.
//!
//! With `--id`, this process runs the given nodes itself. With `--maelstrom`, it takes part in a Maelstrom test.
//! Otherwise, it starts a whole cluster of `kvs serve --id …` child processes, and relays their logs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{io, thread};

use clap::value_parser;
use kvs_lesson::library::Library;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig};
use serde_json::json;

use super::output::{BOLD, OutputFormat, Status, paint, say, warn};
use crate::cluster::{ClusterSettings, LocalCluster, absolute, shell_quote};
use crate::data_folder::DataFolder;
use crate::maelstrom::{self, MaelstromWorkload};
use crate::network::{Addresses, Deployment};
use crate::secret::Secret;
use crate::server::{ProcessSettings, check_encoding};
use crate::store::{parse_server, parse_store_for, parse_store_in_memory, split_store};
use crate::survival::Availability;
use crate::{Result, assign_servers, error, log, survival};

const DEFAULT_PORT: u16 = 7001;
/// How often to check the child processes for new log lines and exits.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

const AFTER_HELP: &str = "\
Examples:
  kvs serve raft                     three processes on this machine; Ctrl-C stops them
  kvs serve raft replicas=5 --cluster 5 --data five --events
  kvs serve raft --id S1 --peers S1=a:7001,S2=b:7001,S3=c:7001 --secret FILE";

/// Run a store as real processes, with real disks and TCP
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// The store (see `kvs stores`)
    store: String,
    /// Options of the store, such as replicas=5 (see `kvs stores STORE`)
    #[arg(value_name = "NAME=VALUE")]
    options: Vec<String>,
    /// The folder for the files, with a subfolder for each node [default: kvs-data/STORE]
    #[arg(long, value_name = "FOLDER")]
    data: Option<PathBuf>,
    /// The file with the cluster's secret. Required unless all addresses are on this machine [default: one that only
    /// you can read]
    #[arg(long, value_name = "FILE")]
    secret: Option<PathBuf>,
    /// Log protocol events, such as elections
    #[arg(long)]
    events: bool,
    /// Exit when standard input ends, so that the process doesn't outlive its parent
    #[arg(long)]
    until_eof: bool,
    /// Run as a node of a Maelstrom test: lin-kv, broadcast, g-set or pn-counter
    #[arg(long, value_name = "WORKLOAD")]
    #[arg(conflicts_with_all = ["secret", "events", "until_eof", "ClusterArgs", "MemberArgs"])]
    maelstrom: Option<MaelstromWorkload>,
    #[command(flatten, next_help_heading = "A whole cluster on this machine")]
    local: ClusterArgs,
    #[command(flatten, next_help_heading = "One process of a cluster")]
    member: MemberArgs,
}

#[derive(clap::Args)]
#[group(conflicts_with = "MemberArgs")]
struct ClusterArgs {
    /// The number of processes
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u8).range(1..))]
    cluster: u8,
    /// The port of the first process; the others get the next ones. 0: any free ports
    #[arg(long, default_value_t = DEFAULT_PORT)]
    port: u16,
}

#[derive(clap::Args)]
#[group(requires_all = ["id", "peers"])]
struct MemberArgs {
    /// The nodes that this process runs, such as S1 or A1,R1
    #[arg(long, value_name = "NODES")]
    id: Option<String>,
    /// The addresses of all nodes, separated by commas. Nodes of one process have the same address
    #[arg(long, value_name = "NODE=HOST:PORT")]
    peers: Option<String>,
    /// The address to accept connections at [default: the one in --peers]
    #[arg(long, value_name = "HOST:PORT")]
    listen: Option<String>,
    /// Never start a new cluster: fail if --data has none
    #[arg(long)]
    existing: bool,
    /// Let clients cut links, for tests
    #[arg(long)]
    allow_faults: bool,
    /// Don't print the address and the warnings about the cluster at the start
    #[arg(long)]
    quiet: bool,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let words = [std::slice::from_ref(&self.store), &self.options].concat();
        let (defaults, _) = split_store(&words, library.catalog())?;
        let data = self
            .data
            .clone()
            .unwrap_or_else(|| Path::new("kvs-data").join(defaults.info().common_name()));
        // Each test of Maelstrom expects an empty store, so it gets no default folder.
        let config = if self.maelstrom.is_some() && self.data.is_none() {
            parse_store_in_memory(&words, library.catalog())?
        } else {
            parse_store_for(&data, &words, library.catalog())?
        };
        check_encoding(&config)?;

        if let Some(workload) = self.maelstrom {
            return maelstrom::run(&config, workload, self.data.as_deref()).map(|()| Status::Success);
        }
        if self.until_eof {
            thread::spawn(|| {
                // Treat a read error like the end of the input.
                let _ = io::copy(&mut io::stdin(), &mut io::sink());
                std::process::exit(0);
            });
        }

        if let Some(id) = &self.member.id
            && let Some(peers) = &self.member.peers
        {
            return self.run_member(&config, id, peers, data);
        }

        let folder = DataFolder::new(&data, &config)?;
        folder.check_not_in_use()?;
        check_restart(&config, &folder)?;
        self.run_cluster(&words, &folder, format, library.catalog())
    }

    /// Runs the nodes listed in `id` in this process, until one of them fails.
    fn run_member(&self, config: &ClusterConfig, id: &str, peers: &str, data: PathBuf) -> Result<Status> {
        let nodes = id
            .split(',')
            .map(|name| parse_server(config, "--id", name))
            .collect::<Result<BTreeSet<_>>>()?;
        let addresses = parse_peers(config, peers)?;
        let mut processes = BTreeMap::<String, Vec<NodeId>>::new();
        for (node, address) in &addresses {
            processes.entry(address.clone()).or_default().push(*node);
        }

        let cluster = Deployment {
            config: config.clone(),
            addresses,
        };
        let settings = ProcessSettings {
            may_bootstrap: !self.member.existing,
            listen: self.member.listen.clone(),
            secret: self.secret.as_deref().map(Secret::read).transpose()?,
            allows_faults: self.member.allow_faults,
            prints_events: self.events,
            ..ProcessSettings::new(cluster, nodes, data)
        };
        let running = settings.start()?;

        if !self.member.quiet {
            log(format_args!("{id} accepts connections at {}", running.address()));
            let processes: Vec<_> = processes.into_values().collect();
            survival::memory_warning(config).iter().for_each(warn);
            survival::warnings(config, &processes).iter().for_each(warn);
        }
        Err(running.wait())
    }

    /// Starts the child processes, and relays their logs until all of them have exited.
    fn run_cluster(
        &self,
        words: &[String],
        folder: &DataFolder,
        format: OutputFormat,
        catalog: &Catalog,
    ) -> Result<Status> {
        let data = folder.path();
        let is_new = folder.members()?.is_none();

        let program = std::env::current_exe().map_err(|why| error(why.to_string()))?;
        let settings = ClusterSettings {
            secret: self.secret.clone(),
            prints_events: self.events,
            first_port: self.local.port,
        };
        let mut cluster = LocalCluster::spawn(&program, words, self.local.cluster.into(), data, settings, catalog)?;
        wait_for_start(&mut cluster)?;

        let memory_warning = survival::memory_warning(cluster.config());
        memory_warning.iter().for_each(warn);
        let folder_note = if is_new {
            format!("Created a new, empty cluster in {}.", data.display())
        } else if memory_warning.is_some() {
            format!("The cluster in {} starts empty again.", data.display())
        } else {
            format!("The cluster continues with its files in {}.", data.display())
        };
        self.announce(&cluster, &folder_note, format)?;

        while (0..cluster.size()).any(|member| cluster.is_up(member)) {
            // Look for an exit first, so that its reason is among the lines that we print before the news.
            let exited = cluster.take_exited();
            cluster.take_log_lines().iter().for_each(log);
            if let Some(member) = exited {
                let names = cluster.names(member);
                let command = cluster.command(member);
                log(format_args!("{names} has exited. To start it again:\n  {command}"));
            }
            thread::sleep(POLL_INTERVAL);
        }
        Err(error("all processes have exited"))
    }

    /// Prints the address of each process, warnings about single points of failure, and an example request.
    fn announce(&self, cluster: &LocalCluster, folder_note: &str, format: OutputFormat) -> Result<()> {
        print_processes(cluster, format)?;
        self.warn_about_single_points_of_failure(cluster.config());
        if format == OutputFormat::Text {
            let request = self.example_request(cluster)?;
            say!("{folder_note} Ctrl-C stops it. In another terminal, try: {request}")?;
        }
        Ok(())
    }

    /// Warns about each process whose failure the store can't tolerate. If adding one more process would fix that,
    /// suggests doing so.
    fn warn_about_single_points_of_failure(&self, config: &ClusterConfig) {
        let warnings = survival::warnings(config, &assign_servers(config, self.local.cluster.into()));
        warnings.iter().for_each(warn);
        let larger_size = usize::from(self.local.cluster) + 1;
        if !warnings.is_empty() && survival::warnings(config, &assign_servers(config, larger_size)).is_empty() {
            log(format_args!("With --cluster {larger_size}, any one process may die."));
        }
    }

    /// Returns a shell command that writes to this cluster from any folder, such as `kvs put x 1`.
    fn example_request(&self, cluster: &LocalCluster) -> Result<String> {
        let mut program = PathBuf::from(std::env::args_os().next().unwrap_or_else(|| "kvs".into()));
        // The shell has found a bare name on the PATH, and will find it again.
        if program.components().count() > 1 {
            program = absolute(&program)?;
        }

        let mut request = shell_quote(program.as_os_str());
        request += if cluster.config().workload().has_keys() {
            " put x 1"
        } else {
            " add 1"
        };
        if self.local.port != DEFAULT_PORT {
            request += &format!(" --server {}", cluster.addresses().join(","));
        }
        if let Some(secret) = &self.secret {
            request += &format!(" --secret {}", shell_quote(absolute(secret)?.as_os_str()));
        }
        Ok(request)
    }
}

/// Prints the nodes, the address and the ID of each process that is up.
fn print_processes(cluster: &LocalCluster, format: OutputFormat) -> Result<()> {
    for (member, address) in cluster.addresses().iter().enumerate() {
        let Some(process) = cluster.process_id(member) else {
            continue;
        };
        let names = cluster.names(member);
        match format {
            OutputFormat::Text => say!("{} runs at {address}, process {process}", paint(BOLD, names))?,
            OutputFormat::Json => {
                let nodes: Vec<&str> = names.split(',').collect();
                say!("{}", json!({ "nodes": nodes, "address": address, "process": process }))?;
            }
        }
    }
    Ok(())
}

/// Fails if the store has already run in this folder, but can't recover from a restart of all its servers.
fn check_restart(config: &ClusterConfig, folder: &DataFolder) -> Result<()> {
    // `members` compares the options first: a user who has mistyped one must not be told to remove the folder.
    let has_run = folder.members()?.is_some() && config.server_ids().all(|node| folder.has_run(node));
    let absent_servers = [];
    if has_run && survival::availability_without(config, &absent_servers) == Availability::Stopped {
        return Err(error(format!(
            "this store already ran in {}. It keeps its data only in memory, so it stops for good once all its \
             processes exit. Remove that folder, or choose another --data",
            folder.path().display()
        )));
    }
    Ok(())
}

/// Waits for all processes to start. A process that doesn't start causes an error if the store can't run without it,
/// and a warning otherwise.
fn wait_for_start(cluster: &mut LocalCluster) -> Result<()> {
    let failures: Vec<_> = (0..cluster.size())
        .filter_map(|member| cluster.wait_for(member).err())
        .collect();
    if failures.is_empty() {
        return Ok(());
    }

    let failures = failures.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
    let absent: Vec<usize> = (0..cluster.size()).filter(|member| !cluster.is_up(*member)).collect();
    let nodes: Vec<NodeId> = absent
        .iter()
        .flat_map(|member| cluster.nodes(*member))
        .copied()
        .collect();
    let names = absent
        .iter()
        .map(|member| cluster.names(*member))
        .collect::<Vec<_>>()
        .join(" and ");
    // The prediction assumes that the other nodes have intact files, so only its bad news is certain.
    match survival::availability_without(cluster.config(), &nodes) {
        Availability::All => warn(&failures),
        Availability::Partial => warn(format_args!("{failures}\nWithout {names}, some keys are unavailable.")),
        Availability::Stopped => {
            return Err(error(format!(
                "{failures}\nThe store can't run without {names}. If a file is damaged or missing, restore it (not an \
                 older copy). For an empty store, choose another --data."
            )));
        }
    }

    for member in absent {
        log(format_args!(
            "To start {} after a repair:\n  {}",
            cluster.names(member),
            cluster.command(member)
        ));
    }
    Ok(())
}

fn parse_peers(config: &ClusterConfig, peers: &str) -> Result<Addresses> {
    let mut addresses = BTreeMap::new();
    for peer in peers.split(',') {
        let malformed = || error(format!("--peers: expected NODE=HOST:PORT, not `{peer}`"));
        let (name, address) = peer.split_once('=').ok_or_else(malformed)?;
        let node = parse_server(config, "--peers", name)?;
        let previous = addresses.insert(node, address.to_owned());
        if previous.is_some() {
            return Err(error(format!("--peers has two addresses for {name}: leave one out")));
        }
    }
    Ok(addresses)
}
