//! Helpers that start real servers, and send requests to them. The operating system chooses all ports.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{BufRead, BufReader, Read};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};
use std::{fs, thread};

use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use tempfile::{TempDir, tempdir};

use crate::KVS;

pub(crate) type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A server that ends with the test.
pub(crate) struct Server(pub Child);

impl Drop for Server {
    fn drop(&mut self) {
        // An error means that it has ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Server {
    pub(crate) fn start(store: &str, name: &str, peers: &str, data: &Path) -> Result<Self> {
        let mut command = Command::new(KVS);
        command
            .arg("serve")
            .args(store.split(' '))
            .args(["--id", name, "--peers", peers, "--data"])
            .arg(data);
        Ok(Self(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?))
    }

    /// Waits until the server accepts connections.
    pub(crate) fn wait_for(self, address: &str) -> Result<Self> {
        let began = Instant::now();
        while TcpStream::connect(address).is_err() {
            if began.elapsed() > Duration::from_secs(60) {
                return Err("the server did not start".into());
            }
            thread::sleep(Duration::from_millis(10));
        }
        Ok(self)
    }

    /// Waits until the server logs a line that contains `text`, and returns that line.
    pub(crate) fn wait_for_line(&mut self, text: &'static str) -> Result<String> {
        let mut log = self.0.stderr.take().ok_or("there is a pipe")?;
        let (sender, receiver) = channel();
        thread::spawn(move || {
            // A larger buffer would swallow the lines that follow.
            let lines = BufReader::with_capacity(1, &mut log).lines();
            let line = lines.map_while(std::io::Result::ok).find(|line| line.contains(text));
            sender.send((log, line))
        });

        let Ok((log, Some(line))) = receiver.recv_timeout(Duration::from_secs(60)) else {
            return Err(format!("the server did not log `{text}`").into());
        };
        self.0.stderr = Some(log);
        Ok(line)
    }

    /// Kills the server, and returns what it has printed.
    pub(crate) fn stop(mut self) -> Result<String> {
        self.0.kill()?;
        Ok(std::io::read_to_string(self.0.stderr.take().ok_or("there is a pipe")?)?)
    }

    /// Waits until the server accepts connections or has ended. Returns whether it runs.
    pub(crate) fn runs(&mut self, address: &str) -> Result<bool> {
        let began = Instant::now();
        while self.0.try_wait()?.is_none() && TcpStream::connect(address).is_err() {
            assert!(
                began.elapsed() < Duration::from_secs(60),
                "the server neither starts nor ends"
            );
            thread::sleep(Duration::from_millis(2));
        }
        Ok(self.0.try_wait()?.is_none())
    }

    /// Waits until the server refuses to start, and returns its message.
    pub(crate) fn refusal(mut self) -> Result<String> {
        let began = Instant::now();
        while self.0.try_wait()?.is_none() {
            assert!(began.elapsed() < Duration::from_secs(60), "the server keeps running");
            thread::sleep(Duration::from_millis(2));
        }

        let mut message = String::new();
        self.0
            .stderr
            .take()
            .ok_or("there is a pipe")?
            .read_to_string(&mut message)?;
        assert!(!self.0.wait()?.success(), "{message}");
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
    for line in BufReader::new(server.0.stderr.take().ok_or("there is no pipe")?).lines() {
        let line = line?;
        if line.starts_with(&ready) {
            return Ok(printed);
        }
        printed = printed + &line + "\n";
    }
    Err(format!("{name} ended before it accepted connections:\n{printed}").into())
}

/// Repeats a request until the store answers it: an election can take longer than a client waits.
pub(crate) fn insist(servers: &str, words: &str) -> String {
    let mut replies = (0..20).map(|_| ask(servers, words).unwrap_or_default());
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
    let mut cluster = Server(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
    let lines = BufReader::new(cluster.0.stdout.take().ok_or("there is a pipe")?)
        .lines()
        .map_while(std::io::Result::ok);
    let address = |line: String| Some(line.split_once(" runs at ")?.1.split_once(',')?.0.to_owned());
    Ok((cluster, lines.map_while(address).collect::<Vec<_>>().join(",")))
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

/// Checks that S1 refuses to start with the `expected` text in its error, and changes no file.
pub(crate) fn assert_s1_refuses(store: &str, peers: &str, data: &Path, expected: &str) -> Result<()> {
    let before = read_tree(data)?;

    let message = Server::start(store, "S1", peers, data)?.refusal()?;

    assert!(message.contains(expected), "{message}");
    assert_eq!(read_tree(data)?, before);
    Ok(())
}

/// Finds the first file that contains a text.
pub(crate) fn place_of(folder: &Path, text: &str) -> Result<Option<(PathBuf, usize)>> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        // The record of syncs repeats the last bytes of each file.
        if path.with_extension("").ends_with("synced") {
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
