//! Files are damaged while a server is off. The server must not begin as if it had never had their data.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};
use std::{fs, thread};

use kvs_cli::cluster::{ClusterSettings, LocalCluster};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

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
        let mut command = Command::new(crate::KVS);
        command
            .arg("serve")
            .args(store.split(' '))
            .args(["--id", name, "--peers", peers, "--data"])
            .arg(data);
        Ok(Self(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?))
    }

    /// Waits until the server accepts connections.
    fn wait_for(self, address: &str) -> Result<Self> {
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
    fn runs(&mut self, address: &str) -> Result<bool> {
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
fn ask(server: &str, words: &str) -> Result<String> {
    let output = Command::new(crate::KVS)
        .args(["--server", server])
        .args(words.split(' '))
        .output()?;
    Ok(String::from_utf8(output.stdout)?)
}

/// Repeats a put until each of these servers has its value in a file. A majority is enough for the reply, and a server
/// whose connection is not open yet misses the value.
fn put_everywhere(address: &str, key: &str, value: &str, folders: &[PathBuf]) -> Result<()> {
    let began = Instant::now();
    for folder in folders {
        while place_of(folder, value)?.is_none() {
            assert!(began.elapsed() < Duration::from_secs(60), "{value} was not written");
            assert_eq!(ask(address, &format!("put {key} {value}"))?, "ok\n");
            thread::sleep(Duration::from_millis(100));
        }
    }
    Ok(())
}

/// Finds the first file that contains a text.
fn place_of(folder: &Path, text: &str) -> Result<Option<(PathBuf, usize)>> {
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

/// Flips one bit of a text in a server's files.
fn damage(folder: &Path, text: &str) -> Result<()> {
    let (path, place) = place_of(folder, text)?.ok_or("the text is in no file")?;
    let mut content = fs::read(&path)?;
    content[place] ^= 1;
    Ok(fs::write(path, content)?)
}

#[test]
fn single_server_refuses_to_start_and_names_the_damaged_file() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let peers = format!("S1={address}");
    let start = || Server::start("local journal=on", "S1", &peers, folder.path());
    let server = start()?.wait_for(&address)?;
    for put in ["put a 1111", "put b 2222", "put c 3333", "put d 4444"] {
        assert_eq!(ask(&address, put)?, "ok\n", "{put}");
    }
    drop(server);
    damage(&folder.path().join("S1"), "2222")?;
    let message = start()?.refusal()?;
    assert!(message.contains("journal-1 is damaged at byte"), "{message}");
    // The last record is damaged, and no later one proves that it was complete.
    damage(&folder.path().join("S1"), "3222")?;
    damage(&folder.path().join("S1"), "4444")?;
    let message = start()?.refusal()?;
    assert!(message.contains("journal-1 is damaged at byte"), "{message}");
    // Without the damage, everything is there.
    damage(&folder.path().join("S1"), "5444")?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get d")?.trim_end(), "4444");
    Ok(())
}

#[test]
fn a_store_that_reads_its_own_files_refuses_to_start_without_one() -> Result<()> {
    let data = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let start = || Server::start("one-server", "S1", &format!("S1={address}"), data.path());
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "put a 1")?, "ok\n");
    drop(server);

    fs::remove_file(data.path().join("S1/log"))?;

    let message = start()?.refusal()?;
    assert!(message.contains("log: this file is missing"), "{message}");
    Ok(())
}

/// `x=newer` is confirmed by R1 and R2. Then a bit of an older record on R2's disk flips, and R1 is off.
#[test]
#[ignore = "slow: the second tier runs it"]
fn damaged_replica_does_not_bring_an_old_value_back() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let addresses: [String; 3] = free_addresses()?;
    let peers: Vec<String> = (1..)
        .zip(&addresses)
        .map(|(place, address)| format!("R{place}={address}"))
        .collect();
    let start = |place: usize| Server::start("abd", &format!("R{place}"), &peers.join(","), folder.path());
    let up = |place: usize| start(place)?.wait_for(&addresses[place - 1]);
    let [first, second, third] = wait_for_bootstrap([up(1)?, up(2)?, up(3)?])?;
    for (key, value) in [("x", "old"), ("y", "2222")] {
        put_everywhere(
            &addresses[0],
            key,
            value,
            &["R2", "R3"].map(|name| folder.path().join(name)),
        )?;
    }
    drop(third);
    assert_eq!(ask(&addresses[0], "put x newer")?, "ok\n");
    drop((first, second));

    damage(&folder.path().join("R2"), "2222")?;
    let message = start(2)?.refusal()?;
    assert!(message.contains("is damaged at byte"), "{message}");
    let _third = up(3)?;
    assert_eq!(ask(&addresses[2], "get x")?, "unavailable\n", "R3 alone is no majority");
    let _first = up(1)?;
    assert_eq!(ask(&addresses[2], "get x")?.trim_end(), "newer");
    Ok(())
}

/// Changes the content of a file. None: the file is removed.
type Damage = fn(Vec<u8>) -> Option<Vec<u8>>;

const DAMAGES: [(&str, Damage); 5] = [
    ("last block zeroed", zero_last_block),
    ("removed", |_| None),
    ("emptied", |_| Some(Vec::new())),
    ("cut in half", |content| Some(content[..content.len() / 2].to_vec())),
    ("one byte shorter", |content| {
        Some(content[..content.len().saturating_sub(1)].to_vec())
    }),
];

fn zero_last_block(mut content: Vec<u8>) -> Option<Vec<u8>> {
    let last_block = content.len().saturating_sub(1) / 4_096 * 4_096;
    content[last_block..].fill(0);
    Some(content)
}

fn read_folder(folder: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let paths = fs::read_dir(folder)?
        .map(|entry| Ok(entry?.path()))
        .collect::<Result<Vec<_>>>()?;
    paths
        .into_iter()
        .map(|path| Ok((path.clone(), fs::read(path)?)))
        .collect()
}

/// Damages each file in each way. The server has all confirmed writes, or refuses to start and leaves its data alone.
#[test]
#[ignore = "slow: the second tier runs it"]
fn a_single_server_loses_no_confirmed_write_in_silence() -> Result<()> {
    let flat = "versioned engine=flat-file";
    for store in [
        "local journal=on",
        "versioned engine=embedded",
        flat,
        &format!("{flat} flat-file=append"),
    ] {
        let data = tempfile::tempdir()?;
        let ([address], folder) = (free_addresses()?, data.path().join("S1"));
        let start = || Server::start(store, "S1", &format!("S1={address}"), data.path());
        let (server, value) = (start()?.wait_for(&address)?, "v".repeat(100));
        for key in 0..12 {
            assert!(
                ask(&address, &format!("put k{key} {value}"))?.starts_with("ok"),
                "{store}"
            );
        }
        drop(server);
        let (intact, mut refusals) = (read_folder(&folder)?, 0);
        for (file, (name, damage)) in intact.keys().flat_map(|file| DAMAGES.map(|damage| (file, damage))) {
            let case = format!("{store}: {} {name}", file.display());
            fs::remove_dir_all(&folder).and_then(|()| fs::create_dir(&folder))?;
            let mut damaged = intact.clone();
            damaged.remove(file);
            damaged.extend(damage(intact[file].clone()).map(|content| (file.clone(), content)));
            damaged
                .iter()
                .try_for_each(|(path, content)| fs::write(path, content))?;

            let mut server = start()?;
            if server.runs(&address)? {
                for key in ["k0", "k11"] {
                    assert!(
                        ask(&address, &format!("get {key}"))?.starts_with(&value),
                        "{case}: {key} is lost"
                    );
                }
                continue;
            }
            refusals += 1;
            let message = server.refusal()?;
            assert!(
                message.contains(&*file.file_name().ok_or("a name")?.to_string_lossy()),
                "{case}: {message}"
            );
            assert!(!start()?.runs(&address)?, "{case}: the second start forgets the damage");
            let after = read_folder(&folder)?;
            let is_data = |path: &PathBuf| !path.ends_with("synced") && !path.ends_with("incarnations");
            assert!(
                damaged
                    .iter()
                    .all(|(path, it)| !is_data(path) || after.get(path) == Some(it)),
                "{case}"
            );
        }
        assert!(refusals >= 8, "{store}: {refusals}");
    }
    Ok(())
}

#[test]
fn a_server_says_what_it_drops_and_takes_no_used_folder_for_a_new_one() -> Result<()> {
    let data = tempfile::tempdir()?;
    let ([address], folder) = (free_addresses()?, data.path().join("S1"));
    let start = || Server::start("local journal=on", "S1", &format!("S1={address}"), data.path());
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "put a 1")?, "ok\n");
    drop(server);
    fs::File::options()
        .append(true)
        .open(folder.join("journal-1"))?
        .write_all(b"torn!")?;
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get a")?, "1\n");
    let said = server.stop()?;
    assert!(
        said.contains("warning: S1: drops the last 5 bytes of journal-1"),
        "{said}"
    );

    fs::remove_dir_all(&folder)?;
    let said = start()?.refusal()?;
    assert!(said.contains("the files of its nodes are missing"), "{said}");
    fs::remove_file(data.path().join("has-cluster"))?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get a")?, "none\n");
    Ok(())
}

/// `x=new` is confirmed by S1 and S2. Then S2 loses the last block of its journal, and S1 is off.
#[test]
#[ignore = "slow: the second tier runs it"]
fn a_raft_server_without_its_last_block_elects_no_leader_that_lacks_it() -> Result<()> {
    let data = tempfile::tempdir()?;
    let addresses: [String; 3] = free_addresses()?;
    let peers: Vec<String> = (1..)
        .zip(&addresses)
        .map(|(place, address)| format!("S{place}={address}"))
        .collect();
    let up = |place: usize| {
        Server::start("raft", &format!("S{place}"), &peers.join(","), data.path())?.wait_for(&addresses[place - 1])
    };
    let insist = |words| insist(&addresses[1], words);
    let [first, second, third] = wait_for_bootstrap([up(1)?, up(2)?, up(3)?])?;
    assert_eq!(insist("put x old"), "ok\n");
    drop(third);
    assert_eq!(insist("put x new"), "ok\n");
    drop((first, second));
    let files = read_folder(&data.path().join("S2"))?;
    for (path, content) in files
        .into_iter()
        .filter(|(path, _)| path.to_string_lossy().contains("journal-"))
    {
        fs::write(path, zero_last_block(content).unwrap_or_default())?;
    }

    let (second, _third) = (up(2)?, up(3)?);
    assert_eq!(ask(&addresses[1], "get x")?, "unavailable\n");
    let _first = up(1)?;
    assert_eq!(insist("get x"), "new\n");
    let said = second.stop()?;
    assert!(
        said.contains("warning: S2: can't lead for now, because its disk is damaged"),
        "{said}"
    );
    Ok(())
}

#[test]
fn a_server_whose_folder_is_moved_confirms_no_more_writes() -> Result<()> {
    let data = tempfile::tempdir()?;
    let ([address], folder, moved) = (free_addresses()?, data.path().join("S1"), data.path().join("moved"));
    let start = || {
        Server::start(
            "local journal=on retries=1",
            "S1",
            &format!("S1={address}"),
            data.path(),
        )
    };
    let server = start()?.wait_for(&address)?;
    assert_eq!(insist(&address, "put a 1"), "ok\n");
    fs::rename(&folder, &moved)?;
    assert_eq!(ask(&address, "put b 2")?, "unknown\n");
    let said = server.refusal()?;
    assert!(
        said.contains("the directory was removed, moved or replaced while it was in use"),
        "{said}"
    );
    fs::rename(&moved, &folder)?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(insist(&address, "get a"), "1\n");
    Ok(())
}

/// Repeats a request until the store answers it: an election can take longer than a client waits.
pub(crate) fn insist(servers: &str, words: &str) -> String {
    let mut replies = (0..20).map(|_| ask(servers, words).unwrap_or_default());
    replies.find(|reply| !reply.starts_with("un")).unwrap_or_default()
}

/// Runs `kvs serve` for a whole cluster. Returns the addresses of the processes that run, with commas.
pub(crate) fn start_cluster(store: &str, data: &Path) -> Result<(Server, String)> {
    let mut command = Command::new(crate::KVS);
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

/// Writes `x`, stops the cluster, damages the nodes, and starts it again.
fn restart_damaged(store: &str, nodes: &[&str], damage: Damage, data: &Path) -> Result<(Server, String)> {
    let words: Vec<String> = store.split(' ').map(String::from).collect();
    let cluster = LocalCluster::start(
        Path::new(crate::KVS),
        &words,
        3,
        data,
        ClusterSettings::default(),
        &kvs_core::catalog::built_in(),
    )?;
    assert!(
        insist(&cluster.addresses().join(","), "put x 1").starts_with("ok"),
        "{store}"
    );
    let journals = |node: &str| -> Result<Vec<PathBuf>> {
        let paths = fs::read_dir(data.join(node))?
            .map(|entry| Ok(entry?.path()))
            .collect::<Result<Vec<_>>>()?;
        Ok(paths
            .into_iter()
            .filter(|path| path.to_string_lossy().contains("journal-"))
            .collect())
    };
    // A node may keep writes in memory for a second if no message waits for them.
    thread::sleep(Duration::from_millis(1_500));
    drop(cluster);
    for node in nodes {
        assert!(!journals(node)?.is_empty(), "{store}: {node} has no journal");
        for path in journals(node)? {
            damage(fs::read(&path)?).map_or_else(|| fs::remove_file(&path), |content| fs::write(&path, content))?;
        }
    }
    start_cluster(store, data)
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_cluster_goes_on_with_a_damaged_node() -> Result<()> {
    for (store, node, processes, piece) in [
        ("abd", "R2", 2, "warning: R2 did not start"),
        (
            "raft",
            "S1",
            3,
            "warning: S1: can't lead for now, because its disk is damaged",
        ),
        (
            "paxos",
            "A1",
            3,
            "warning: A1: makes no promises for now, because its disk is damaged",
        ),
        (
            "sharded-raft replicas=3",
            "B2",
            3,
            "warning: B2: can't lead for now, because its disk is damaged",
        ),
        ("rabia", "N1", 3, "warning: N1: "),
        (
            "primary-backup journal=on",
            "S1",
            3,
            "warning: S1: starts with no data, because its disk is damaged",
        ),
    ] {
        let data = tempfile::tempdir()?;
        let (mut cluster, servers) = restart_damaged(store, &[node], zero_last_block, data.path())?;
        assert_eq!(servers.split(',').count(), processes, "{store}");
        assert_eq!(
            [insist(&servers, "get x"), insist(&servers, "put x 2")],
            ["1\n", "ok\n"],
            "{store}"
        );
        let mut said = BufReader::new(cluster.0.stderr.take().ok_or("there is a pipe")?).lines();
        // The cluster passes on what its processes print ten times a second.
        thread::sleep(Duration::from_millis(500));
        drop(cluster);
        assert!(said.any(|line| line.is_ok_and(|line| line.contains(piece))), "{store}");
    }
    Ok(())
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_cluster_that_cannot_go_on_says_why() -> Result<()> {
    for (store, nodes, piece) in [
        ("abd", &["R1", "R3"][..], "The store can't run without R1 and R3."),
        (
            "local journal=on",
            &["S1"],
            "without S1. If a file is damaged or missing, restore it",
        ),
        ("primary-backup journal=on", &["VS"], "The store can't run without VS."),
        ("raft replicas=1", &["S1"], "no other node has a copy of its data"),
        ("transactions", &["S1"], "The store can't run without S1,T1."),
        ("primary-backup", &[], "stops for good once all its processes exit"),
    ] {
        let data = tempfile::tempdir()?;
        let (cluster, servers) = restart_damaged(store, nodes, |_| None, data.path())?;
        assert_eq!(servers, "", "{store}");
        let said = cluster.refusal()?;
        assert!(said.contains(piece), "{store}: {said}");
        assert_eq!(
            said.matches("this file is missing").count(),
            nodes.len(),
            "{store}: {said}"
        );
    }
    Ok(())
}

/// Plain `cargo test` builds the example first, and so does `cargo build --examples`.
#[test]
#[ignore = "slow to compile: the second tier runs it"]
fn a_users_engine_serves_and_keeps_its_values_when_it_is_killed() -> Result<()> {
    let (folder, [address]) = (tempfile::tempdir()?, free_addresses()?);
    let example = Path::new(crate::KVS).with_file_name("examples").join("serve_my_engine");
    let start = || Server(Command::new(&example).arg(&address).arg(folder.path()).spawn()?).wait_for(&address);
    let server = start()?;
    assert!(ask(&address, "put a 1111")?.starts_with("ok"));
    drop(server);
    let _server = start()?;
    assert!(ask(&address, "get a")?.starts_with("1111"));
    assert_eq!(
        place_of(&folder.path().join("S1"), "1111")?,
        None,
        "no built-in engine has it"
    );
    Ok(())
}
