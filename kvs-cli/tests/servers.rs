//! Helpers that start real servers, and send requests to them. The operating system chooses all ports.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::io::{BufRead, BufReader, Lines};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, ChildStdout, Command, Stdio};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};
use std::{fs, thread};

use flate2::read::GzDecoder;
use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use tempfile::{TempDir, tempdir};

use crate::KVS;

pub(crate) type Result<T> = std::result::Result<T, Box<dyn Error>>;

const TIMEOUT: Duration = Duration::from_secs(60);

/// A server that ends with the test.
pub(crate) struct Server {
    pub process: Child,
}

impl Drop for Server {
    fn drop(&mut self) {
        // An error means that it has ended.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Server {
    pub(crate) fn spawn(command: &mut Command) -> Result<Self> {
        Ok(Self {
            process: command.spawn()?,
        })
    }

    /// Starts one node of a store, as an operator does by hand.
    pub(crate) fn start(store: &str, name: &str, peers: &str, data: &Path) -> Result<Self> {
        let mut command = Command::new(KVS);
        command
            .arg("serve")
            .args(store.split(' '))
            .args(["--id", name, "--peers", peers, "--data"])
            .arg(data);
        Self::spawn(command.stdout(Stdio::null()).stderr(Stdio::piped()))
    }

    pub(crate) fn stdout_lines(&mut self) -> Lines<BufReader<ChildStdout>> {
        BufReader::new(self.process.stdout.take().expect("stdout is piped")).lines()
    }

    pub(crate) fn stderr_lines(&mut self) -> Lines<BufReader<ChildStderr>> {
        BufReader::new(self.take_stderr()).lines()
    }

    fn take_stderr(&mut self) -> ChildStderr {
        self.process.stderr.take().expect("stderr is piped")
    }

    /// Waits until the server accepts connections.
    pub(crate) fn wait_for(self, address: &str) -> Result<Self> {
        let began = Instant::now();
        while TcpStream::connect(address).is_err() {
            if began.elapsed() > TIMEOUT {
                return Err("the server did not start".into());
            }
            thread::sleep(Duration::from_millis(10));
        }
        Ok(self)
    }

    /// Waits until the server logs a line that contains `text`, and returns that line.
    pub(crate) fn wait_for_line(&mut self, text: &'static str) -> Result<String> {
        let mut log = self.take_stderr();
        let (sender, receiver) = channel();
        thread::spawn(move || {
            // A larger buffer would swallow the lines that follow.
            let lines = BufReader::with_capacity(1, &mut log).lines();
            let line = lines.map_while(std::io::Result::ok).find(|line| line.contains(text));
            sender.send((log, line))
        });

        let Ok((log, Some(line))) = receiver.recv_timeout(TIMEOUT) else {
            return Err(format!("the server did not log `{text}`").into());
        };
        self.process.stderr = Some(log);
        Ok(line)
    }

    /// Kills the server, and returns what it has printed.
    pub(crate) fn stop(mut self) -> Result<String> {
        self.process.kill()?;
        Ok(std::io::read_to_string(self.take_stderr())?)
    }

    /// Waits until the server accepts connections or has ended. Returns whether it runs.
    pub(crate) fn starts_up(&mut self, address: &str) -> Result<bool> {
        let began = Instant::now();
        while self.process.try_wait()?.is_none() && TcpStream::connect(address).is_err() {
            assert!(began.elapsed() < TIMEOUT, "the server neither starts nor ends");
            thread::sleep(Duration::from_millis(2));
        }
        Ok(self.process.try_wait()?.is_none())
    }

    /// Waits until the server refuses to start, and returns its message.
    pub(crate) fn refusal(mut self) -> Result<String> {
        let began = Instant::now();
        while self.process.try_wait()?.is_none() {
            assert!(began.elapsed() < TIMEOUT, "the server keeps running");
            thread::sleep(Duration::from_millis(2));
        }

        let message = std::io::read_to_string(self.take_stderr())?;
        assert!(!self.process.wait()?.success(), "{message}");
        Ok(message)
    }
}

/// Waits until the servers of a new cluster have found each other.
pub(crate) fn wait_for_bootstrap(mut servers: [Server; 3]) -> Result<[Server; 3]> {
    for server in &mut servers {
        server.wait_for_line("accepts connections")?;
    }
    Ok(servers)
}

pub(crate) fn free_addresses<const N: usize>() -> Result<[String; N]> {
    let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0"));
    let mut addresses = [const { String::new() }; N];
    for (address, listener) in addresses.iter_mut().zip(listeners) {
        *address = listener?.local_addr()?.to_string();
    }
    Ok(addresses)
}

/// Runs a command of a client, and returns what it prints.
pub(crate) fn ask(server: &str, words: &str) -> Result<String> {
    let output = Command::new(KVS)
        .args(["--server", server])
        .args(words.split(' '))
        .output()?;
    Ok(String::from_utf8(output.stdout)?)
}

/// Waits until a server accepts connections. Returns what it printed until then, such as warnings.
pub(crate) fn wait_until_ready(server: &mut Server, name: &str) -> Result<String> {
    let ready = format!("{name} accepts connections");
    let mut printed = String::new();
    for line in server.stderr_lines() {
        let line = line?;
        if line.starts_with(&ready) {
            return Ok(printed);
        }
        printed = printed + &line + "\n";
    }
    Err(format!("{name} ended before it accepted connections:\n{printed}").into())
}

/// Repeats a request until the store answers it: an election can take longer than a client waits.
pub(crate) fn ask_until_answered(servers: &str, words: &str) -> String {
    let mut replies = (0..20).map(|_| ask(servers, words).unwrap_or_default());
    // Without an answer, the client prints `unknown` or `unavailable`.
    replies.find(|reply| !reply.starts_with("un")).unwrap_or_default()
}

/// Runs `kvs serve` for a whole cluster. Returns the addresses of the processes that run, with commas.
pub(crate) fn start_cluster(store: &str, data: &Path) -> Result<(Server, String)> {
    let mut command = Command::new(KVS);
    command
        .arg("serve")
        .args(store.split(' '))
        .args(["--port", "0", "--data"])
        .arg(data);
    let mut cluster = Server::spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()))?;

    let lines = cluster.stdout_lines().map_while(std::io::Result::ok);
    let addresses: Vec<String> = lines.map_while(|line| address_in(&line)).collect();
    Ok((cluster, addresses.join(",")))
}

/// Parses a line such as `S1 runs at ADDRESS, process 42`.
fn address_in(line: &str) -> Option<String> {
    let (_, rest) = line.split_once(" runs at ")?;
    let (address, _) = rest.split_once(',')?;
    Some(address.to_owned())
}

/// Starts a cluster of up to three processes, as `kvs serve` does.
pub(crate) fn launch(store: &str, data: &Path) -> Result<LocalCluster> {
    let words: Vec<String> = store.split(' ').map(String::from).collect();
    let settings = ClusterSettings::default();
    let catalog = kvs_core::catalog::built_in();
    Ok(LocalCluster::start(
        Path::new(KVS),
        &words,
        3,
        data,
        settings,
        &catalog,
    )?)
}

/// Returns the data folder of a cluster that has run and stopped.
pub(crate) fn used_folder(store: &str) -> Result<TempDir> {
    let data = tempdir()?;
    drop(launch(store, data.path())?);
    Ok(data)
}

/// Unpacks an archive into a temporary folder. Its path is relative to the root of the repository.
pub(crate) fn unpack(archive: &str) -> Result<TempDir> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(archive);
    let file = fs::File::open(path).map_err(|why| format!("{archive}: {why}"))?;
    let folder = tempdir()?;
    tar::Archive::new(GzDecoder::new(file)).unpack(&folder)?;
    Ok(folder)
}

/// Replaces the content of a folder with files that [`read_tree`] has read from it.
pub(crate) fn restore(folder: &Path, files: &BTreeMap<PathBuf, Vec<u8>>) -> Result<()> {
    fs::remove_dir_all(folder)?;
    fs::create_dir(folder)?;
    for (path, content) in files {
        fs::write(path, content)?;
    }
    Ok(())
}

/// Returns the content of all files below a folder.
pub(crate) fn read_tree(folder: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(read_tree(&path)?);
        } else {
            files.insert(path.clone(), fs::read(path)?);
        }
    }
    Ok(files)
}

/// Addresses at which no process listens.
pub(crate) const ABSENT_PEERS: &str = "S1=127.0.0.1:1,S2=127.0.0.1:2,S3=127.0.0.1:3";

#[derive(Debug)]
pub(crate) struct Refusal {
    pub message: String,
    /// The files that the server has added, removed or modified in its data folder.
    pub changed_files: BTreeSet<PathBuf>,
}

/// Starts S1, and waits until it refuses to run.
pub(crate) fn refusal_of_s1(store: &str, peers: &str, data: &Path) -> Result<Refusal> {
    let before = read_tree(data)?;
    let message = Server::start(store, "S1", peers, data)?.refusal()?;
    let after = read_tree(data)?;

    let paths = before.keys().chain(after.keys()).cloned();
    Ok(Refusal {
        message,
        changed_files: paths.filter(|path| before.get(path) != after.get(path)).collect(),
    })
}

/// Finds the first file that contains a text. Returns its path, and the offset of the text.
pub(crate) fn find_in_files(folder: &Path, text: &str) -> Result<Option<(PathBuf, usize)>> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        // The record of syncs repeats the last bytes of each file, and that of the node has random digits.
        let stem = path.with_extension("");
        if ["synced", "node", "record"].iter().any(|name| stem.ends_with(name)) {
            continue;
        }
        if let Some(place) = fs::read(&path)?
            .windows(text.len())
            .position(|part| part == text.as_bytes())
        {
            return Ok(Some((path, place)));
        }
    }
    Ok(None)
}
