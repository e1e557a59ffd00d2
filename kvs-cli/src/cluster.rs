//! Runs a whole cluster on this machine, as child processes that can be paused, killed and cut off from each other.
//!
//! Each *member* of the cluster is one `kvs serve --id …` process that runs some of the store's nodes, and writes its
//! output to a log file in the data folder. Methods refer to a member by its index.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Names};
use rustix::process::{Pid, Signal, kill_process};

use crate::data_folder::{DataFolder, error_at};
use crate::network::LinkFault;
use crate::secret::Secret;
use crate::store::parse_store_for;
use crate::{Result, assign_servers, error, network};

/// How long to wait for a newly started process to begin accepting connections.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of log lines in an error.
const ERROR_LINES_MAX: usize = 10;
/// How often to check whether a starting process accepts connections.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The processes of a cluster. They are killed when it is dropped.
pub struct LocalCluster {
    /// The path of the `kvs` executable.
    program: PathBuf,
    /// The store and its options as command-line words, such as `raft replicas=5`.
    store: Vec<String>,
    config: ClusterConfig,
    data: PathBuf,
    members: Vec<ClusterMember>,
    settings: ClusterSettings,
    secret: Secret,
}

/// Optional settings of a cluster.
#[derive(Default)]
pub struct ClusterSettings {
    /// The file with the secret that encrypts connections. The default is the user's [own](Secret::personal).
    pub secret: Option<PathBuf>,
    /// Whether the processes write protocol events, such as elections, to their logs.
    pub prints_events: bool,
    /// The port of the first process; the others get the following ports. With 0, the system picks free ports.
    pub first_port: u16,
}

struct ClusterMember {
    nodes: Vec<NodeId>,
    address: String,
    /// The child process, or `None` while the member is down.
    process: Option<Child>,
    /// The log file, once the process has started. We keep it open, because its folder may be moved or removed.
    log: Option<File>,
    /// The byte offset at which the unread part of the log file begins. It moves to the end of the file whenever the
    /// process starts, to skip the output of earlier runs.
    log_offset: u64,
}

impl LocalCluster {
    /// Starts a cluster that keeps its files in the folder `data`, and waits until every process accepts connections.
    /// `program` is the path of `kvs`, and `store` is the store's name followed by its options.
    ///
    /// Fails without changing `data` if the cluster in it has another store or incompatible options.
    pub fn start(
        program: &Path,
        store: &[String],
        processes: usize,
        data: &Path,
        settings: ClusterSettings,
        catalog: &Catalog,
    ) -> Result<Self> {
        let mut cluster = Self::spawn(program, store, processes, data, settings, catalog)?;
        for member in 0..cluster.size() {
            cluster.wait_for(member)?;
        }
        Ok(cluster)
    }

    /// Like [`start`](Self::start), but doesn't [wait for](Self::wait_for) the processes.
    pub fn spawn(
        program: &Path,
        store: &[String],
        processes: usize,
        data: &Path,
        mut settings: ClusterSettings,
        catalog: &Catalog,
    ) -> Result<Self> {
        // All paths are absolute, so that the commands that we print work in any folder.
        let program = absolute(program)?;
        settings.secret = settings.secret.as_deref().map(absolute).transpose()?;

        let secret = Secret::read_or_personal(settings.secret.as_deref())?;
        let config = parse_store_for(data, store, catalog)?;
        let members = assign_ports(assign_servers(&config, processes), settings.first_port)?;
        let folder = DataFolder::new(data, &config)?;
        folder.bootstrap_locally()?;

        let mut cluster = Self {
            program,
            store: store.to_owned(),
            config,
            data: folder.path().to_owned(),
            members,
            settings,
            secret,
        };
        for member in 0..cluster.size() {
            cluster.start_process(member)?;
        }
        Ok(cluster)
    }

    /// Returns the number of processes.
    pub fn size(&self) -> usize {
        self.members.len()
    }

    /// Returns the store and its options.
    pub fn config(&self) -> &ClusterConfig {
        &self.config
    }

    /// Returns the addresses of the processes.
    pub fn addresses(&self) -> Vec<String> {
        self.members.iter().map(|member| member.address.clone()).collect()
    }

    /// Returns the nodes of a process.
    pub fn nodes(&self, member: usize) -> &[NodeId] {
        &self.members[member].nodes
    }

    /// Whether a process is up. A paused process counts as up.
    pub fn is_up(&self, member: usize) -> bool {
        self.members[member].process.is_some()
    }

    pub(crate) fn process_id(&self, member: usize) -> Option<u32> {
        self.members[member].process.as_ref().map(Child::id)
    }

    /// Returns the names of a process's nodes, separated by commas.
    pub fn names(&self, member: usize) -> String {
        let names = Names::new(&self.config);
        self.members[member]
            .nodes
            .iter()
            .map(|node| names.name(*node))
            .collect::<Vec<_>>()
            .join(",")
    }

    /// Returns the `kvs` arguments that start one process of the cluster. They are also shown to users by
    /// [`command`](Self::command), so flags that are only needed when we spawn the process ourselves are left out.
    fn arguments(&self, member: usize) -> Vec<OsString> {
        let names = Names::new(&self.config);
        let mut peers = Vec::new();
        for peer in &self.members {
            for &node in &peer.nodes {
                peers.push(format!("{}={}", names.name(node), peer.address));
            }
        }

        let mut arguments = vec![OsString::from("serve")];
        arguments.extend(self.store.iter().map(OsString::from));
        arguments.extend([OsString::from("--id"), self.names(member).into()]);
        arguments.extend([OsString::from("--peers"), peers.join(",").into()]);
        arguments.extend([OsString::from("--data"), self.data.clone().into()]);
        arguments.push("--existing".into());
        if let Some(secret) = &self.settings.secret {
            arguments.extend([OsString::from("--secret"), secret.into()]);
        }
        arguments
    }

    /// Returns the shell command with which a user can restart a process, from any folder.
    pub fn command(&self, member: usize) -> String {
        let mut words = vec![shell_quote(self.program.as_os_str())];
        words.extend(self.arguments(member).iter().map(|argument| shell_quote(argument)));
        words.join(" ")
    }

    /// Starts a process that is not up, without waiting for it to accept connections.
    pub fn start_process(&mut self, member: usize) -> Result<()> {
        let log = self
            .open_log(member)
            .map_err(|why| error_at(&self.log_path(member), format_args!("can't write this log file: {why}")))?;
        let process = self
            .spawn_child(member, log)
            .map_err(|why| error(format!("can't start {}: {why}", self.program.display())))?;
        self.members[member].process = Some(process);
        Ok(())
    }

    /// Opens the log file of a process for it to append to, and skips what earlier processes have written.
    fn open_log(&mut self, member: usize) -> io::Result<File> {
        let path = self.log_path(member);
        let log = File::options().create(true).append(true).mode(0o600).open(&path)?;
        self.members[member].log = Some(File::open(&path)?);
        self.members[member].log_offset = log.metadata()?.len();
        Ok(log)
    }

    fn spawn_child(&self, member: usize, log: File) -> io::Result<Child> {
        // With `--until-eof` and a pipe as its input, the child exits when this process does, even after a crash.
        let mut command = Command::new(&self.program);
        command
            .args(self.arguments(member))
            .args(["--allow-faults", "--until-eof", "--quiet"])
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log);
        if self.settings.prints_events {
            command.arg("--events");
        }
        command.spawn()
    }

    /// Waits until a process accepts connections. Fails if it exits or takes too long, in which case it is no longer
    /// [up](Self::is_up).
    pub fn wait_for(&mut self, member: usize) -> Result<()> {
        let began = Instant::now();
        let ClusterMember { address, process, .. } = &mut self.members[member];
        while let Err(why) = network::query_peer(address, &self.secret) {
            let has_ended = process.as_mut().is_none_or(has_exited);
            if has_ended || began.elapsed() > START_TIMEOUT {
                let why = if has_ended {
                    self.take_log_tail(member)
                } else {
                    why.to_string()
                };
                self.kill(member);
                return Err(error(format!("{} did not start:\n{why}", self.names(member))));
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Kills a process, which gets no chance to write anything.
    pub fn kill(&mut self, member: usize) {
        if let Some(mut process) = self.members[member].process.take() {
            // An error means that the process has already exited.
            let _ = process.kill();
            let _ = process.wait();
        }
    }

    /// Stops a process until it is [resumed](Self::resume).
    pub fn pause(&self, member: usize) -> Result<()> {
        self.signal(member, Signal::STOP)
    }

    /// Lets a paused process continue.
    pub fn resume(&self, member: usize) -> Result<()> {
        self.signal(member, Signal::CONT)
    }

    fn signal(&self, member: usize, signal: Signal) -> Result<()> {
        let process = self.members[member]
            .process
            .as_ref()
            .ok_or_else(|| error("this process is not running"))?;
        kill_process(Pid::from_child(process), signal).map_err(|why| error(why.to_string()))
    }

    /// Cuts the links from some processes to others. Messages in the opposite direction still arrive.
    pub fn cut(&self, from: &[usize], to: &[usize]) -> Result<()> {
        let senders: Vec<NodeId> = from
            .iter()
            .flat_map(|member| self.members[*member].nodes.clone())
            .collect();
        for member in to {
            let receivers = &self.members[*member].nodes;
            let cuts = receivers
                .iter()
                .flat_map(|to| senders.iter().map(|from| LinkFault::Cut(*from, *to)));
            self.inject_faults(*member, &cuts.collect::<Vec<_>>())?;
        }
        Ok(())
    }

    /// Heals all links.
    pub fn heal(&self) -> Result<()> {
        (0..self.members.len()).try_for_each(|member| self.inject_faults(member, &[LinkFault::HealAll]))
    }

    fn inject_faults(&self, member: usize, faults: &[LinkFault]) -> Result<()> {
        let address = &self.members[member].address;
        network::inject_faults(address, &self.secret, faults).map_err(|why| error(format!("{address}: {why}")))
    }

    /// Returns a process that has exited on its own, if any, and marks it as down so that it can be started again.
    pub fn take_exited(&mut self) -> Option<usize> {
        let member = self.find_exited()?;
        self.kill(member);
        Some(member)
    }

    /// Describes a process that has exited on its own, if any, including the end of its log.
    pub fn failure(&mut self) -> Option<String> {
        let member = self.find_exited()?;
        Some(format!(
            "process {} has exited:\n{}",
            member + 1,
            self.take_log_tail(member)
        ))
    }

    /// Returns the complete lines that the processes have logged since the last call, except connection errors.
    pub fn take_log_lines(&mut self) -> Vec<String> {
        let mut lines = Vec::new();
        for member in 0..self.members.len() {
            let text = self.unread_log(member);
            let complete_bytes = text.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
            self.members[member].log_offset += complete_bytes as u64;
            let text = String::from_utf8_lossy(&text[..complete_bytes]);
            lines.extend(without_connection_errors(&text).map(String::from));
        }
        lines
    }

    /// Returns the last few unread lines of a process's log, and marks the whole log as read.
    fn take_log_tail(&mut self, member: usize) -> String {
        let text = self.unread_log(member);
        self.members[member].log_offset += text.len() as u64;
        let text = String::from_utf8_lossy(&text);
        let lines: Vec<&str> = without_connection_errors(&text).collect();
        lines[lines.len().saturating_sub(ERROR_LINES_MAX)..].join("\n")
    }

    fn unread_log(&self, member: usize) -> Vec<u8> {
        let mut text = Vec::new();
        if let Some(mut log) = self.members[member].log.as_ref() {
            let start = SeekFrom::Start(self.members[member].log_offset);
            // Ignore errors: if the log can't be read, there is simply nothing to show.
            let _ = log.seek(start).and_then(|_| log.read_to_end(&mut text));
        }
        text
    }

    fn log_path(&self, member: usize) -> PathBuf {
        self.data.join(format!("process-{}.log", member + 1))
    }

    fn find_exited(&mut self) -> Option<usize> {
        self.members
            .iter_mut()
            .position(|member| member.process.as_mut().is_some_and(has_exited))
    }
}

impl Drop for LocalCluster {
    fn drop(&mut self) {
        for member in 0..self.size() {
            self.kill(member);
        }
    }
}

/// Creates a member with a free port for each group of nodes.
fn assign_ports(groups: Vec<Vec<NodeId>>, first_port: u16) -> Result<Vec<ClusterMember>> {
    // Keep all ports bound until the end, so that the system can't hand out the same port twice.
    let mut listeners = Vec::new();
    let mut members = Vec::new();
    for (nodes, offset) in groups.into_iter().zip(0..) {
        let listener = reserve_port(first_port, offset)?;
        let address = listener.local_addr().map_err(|why| error(why.to_string()))?.to_string();
        members.push(ClusterMember {
            nodes,
            address,
            process: None,
            log: None,
            log_offset: 0,
        });
        listeners.push(listener);
    }
    Ok(members)
}

/// Binds to the port `first_port + offset`, or to any free port if `first_port` is 0.
fn reserve_port(first_port: u16, offset: u16) -> Result<TcpListener> {
    let port = if first_port == 0 {
        Some(0)
    } else {
        first_port.checked_add(offset)
    };
    let port = port.ok_or_else(|| error(format!("--port {first_port} leaves too few ports: choose a lower one")))?;
    TcpListener::bind(SocketAddr::from(([127, 0, 0, 1], port))).map_err(|why| {
        let advice = match why.kind() {
            io::ErrorKind::AddrInUse => "Stop the process that is using it, or choose another --port",
            _ => "Choose another --port",
        };
        error(format!("can't use port {port}: {why}. {advice}"))
    })
}

pub(crate) fn absolute(path: &Path) -> Result<PathBuf> {
    std::path::absolute(path).map_err(|why| error_at(path, why))
}

fn has_exited(process: &mut Child) -> bool {
    !matches!(process.try_wait(), Ok(None))
}

fn without_connection_errors(log: &str) -> impl Iterator<Item = &str> {
    log.lines().filter(|line| !line.starts_with("connection "))
}

/// Quotes a word for a POSIX shell, if necessary.
pub(crate) fn shell_quote(word: &OsStr) -> String {
    shell_words::quote(&word.to_string_lossy()).into_owned()
}
