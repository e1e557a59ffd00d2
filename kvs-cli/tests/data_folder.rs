//! An operator mixes up folders, options or addresses. Each slip gets an error, or does no harm.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::{TempDir, tempdir};

use crate::KVS;
use crate::damage::{Server, free_addresses, insist, start_cluster, wait_for_bootstrap};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Starts a cluster of up to three processes, as `kvs serve` does.
fn launch(store: &str, data: &Path) -> Result<LocalCluster> {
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
fn used_folder(store: &str) -> Result<TempDir> {
    let data = tempdir()?;
    drop(launch(store, data.path())?);
    Ok(data)
}

/// Returns the content of all files below a folder.
fn read_tree(folder: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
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
fn assert_s1_refuses(store: &str, peers: &str, data: &Path, expected: &str) -> Result<()> {
    let before = read_tree(data)?;

    let message = Server::start(store, "S1", peers, data)?.refusal()?;

    assert!(message.contains(expected), "{message}");
    assert_eq!(read_tree(data)?, before);
    Ok(())
}

/// Addresses at which no process listens.
const ABSENT_PEERS: &str = "S1=127.0.0.1:1,S2=127.0.0.1:2,S3=127.0.0.1:3";

/// A Raft cluster whose three nodes are started by hand, each with a data folder of its own.
struct Machines {
    addresses: [String; 3],
    root: TempDir,
}

impl Machines {
    fn new() -> Result<Self> {
        Ok(Self {
            addresses: free_addresses()?,
            root: tempdir()?,
        })
    }

    fn peers(&self) -> String {
        let [first, second, third] = &self.addresses;
        format!("S1={first},S2={second},S3={third}")
    }

    fn start(&self, name: &str) -> Result<Server> {
        Server::start("raft", name, &self.peers(), &self.root.path().join(name))
    }

    fn start_all(&self) -> Result<[Server; 3]> {
        wait_for_bootstrap([self.start("S1")?, self.start("S2")?, self.start("S3")?])
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_cluster_refuses_another_store_or_incompatible_options() -> Result<()> {
    for (first, second, expected) in [
        ("raft replicas=1", "raft", "replicas=1, not replicas=3"),
        ("raft", "raft replicas=1", "replicas=3, not replicas=1"),
        ("raft", "raft replicas=5", "replicas=3, not replicas=5"),
        ("raft", "abd", "the store raft, not abd"),
        ("abd", "abd read-quorum=1", "read-quorum=0, not read-quorum=1"),
        ("sharded shards=2", "sharded shards=3", "shards=2, not shards=3"),
        ("sharded", "sharded router=modulo", "router=ring, not router=modulo"),
        ("sharded-raft", "sharded-raft ordering=rabia", "ordering=rabia"),
        ("gossip", "gossip values=lww", "not values=lww"),
        ("rabia", "rabia max-entries=1", "not max-entries=1"),
        (
            "versioned engine=embedded",
            "versioned",
            "engine=embedded, not engine=memory",
        ),
        (
            "primary-backup journal=on",
            "primary-backup",
            "journal=on, not journal=off",
        ),
    ] {
        let data = used_folder(first)?;
        let before = read_tree(data.path())?;

        let (cluster, _) = start_cluster(second, data.path())?;
        let message = cluster.refusal()?;

        assert!(message.contains(expected), "{second}: {message}");
        assert_eq!(read_tree(data.path())?, before, "{second}");
    }
    Ok(())
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn timeouts_tuning_and_addresses_can_change() -> Result<()> {
    let data = tempdir()?;
    let cluster = launch("raft", data.path())?;
    assert_eq!(insist(&cluster.addresses().join(","), "put x 1"), "ok\n");
    drop(cluster);

    let cluster = launch(
        "raft heartbeat=50ms snapshot-every=1000 batch=64 reads=read-index",
        data.path(),
    )?;

    assert_eq!(insist(&cluster.addresses().join(","), "get x"), "1\n");
    Ok(())
}

#[test]
fn a_node_refuses_another_number_of_replicas() -> Result<()> {
    let data = used_folder("raft replicas=1")?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "replicas=1, not replicas=3")
}

#[test]
fn a_node_refuses_the_folder_of_another_node() -> Result<()> {
    let data = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(data.path().join("S2"), data.path().join("S1"))?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "the files of S2, not of S1")
}

#[test]
fn a_node_refuses_a_folder_from_another_cluster_of_the_same_shape() -> Result<()> {
    let data = used_folder("raft")?;
    let other = used_folder("raft")?;

    fs::remove_dir_all(data.path().join("S1"))?;
    fs::rename(other.path().join("S1"), data.path().join("S1"))?;

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "are from different clusters")
}

#[test]
fn a_node_that_has_only_its_id_left_refuses_to_start() -> Result<()> {
    let data = used_folder("raft")?;

    for file in read_tree(&data.path().join("S1"))?.keys() {
        if !file.ends_with("node.json") {
            fs::remove_file(file)?;
        }
    }

    assert_s1_refuses("raft", ABSENT_PEERS, data.path(), "the files of S1 are missing")
}

#[test]
fn the_folder_of_a_node_is_all_that_it_needs() -> Result<()> {
    let old = tempdir()?;
    let new = tempdir()?;
    let cluster = launch("local journal=on", old.path())?;
    assert_eq!(insist(&cluster.addresses()[0], "put x 1"), "ok\n");
    drop(cluster);

    fs::rename(old.path().join("S1"), new.path().join("S1"))?;
    let cluster = launch("local journal=on", new.path())?;

    assert_eq!(insist(&cluster.addresses()[0], "get x"), "1\n");
    Ok(())
}

#[test]
fn no_cluster_is_created_beside_the_nodes_of_another_store() -> Result<()> {
    let data = used_folder("raft")?;
    fs::remove_file(data.path().join("has-cluster"))?;

    let (cluster, _) = start_cluster("paxos", data.path())?;

    let message = cluster.refusal()?;
    assert!(message.contains("the store raft, not paxos"), "{message}");
    Ok(())
}

#[test]
fn a_damaged_record_stops_only_its_own_node() -> Result<()> {
    let data = used_folder("raft")?;
    fs::write(data.path().join("S1/node.json"), "{")?;

    let (_cluster, addresses) = start_cluster("raft", data.path())?;

    assert_eq!(addresses.split(',').count(), 2);
    Ok(())
}

#[test]
fn files_of_the_system_are_not_data() -> Result<()> {
    let data = tempdir()?;
    fs::create_dir_all(data.path().join("S1/lost+found"))?;
    fs::write(data.path().join("S1/.DS_Store"), "icons")?;

    let cluster = launch("local journal=on", data.path())?;

    assert_eq!(insist(&cluster.addresses()[0], "put x 1"), "ok\n");
    Ok(())
}

#[test]
fn the_folder_of_a_node_is_no_data_folder() -> Result<()> {
    let data = used_folder("raft")?;

    assert_s1_refuses("raft", ABSENT_PEERS, &data.path().join("S1"), "the folder above it")
}

#[test]
fn existing_starts_no_new_cluster() -> Result<()> {
    let empty = tempdir()?;

    assert_s1_refuses("local --existing", "S1=127.0.0.1:1", empty.path(), "has no cluster.")
}

#[test]
fn a_member_without_its_files_is_refused_by_any_other_member() -> Result<()> {
    let machines = Machines::new()?;
    let [first, second, _third] = machines.start_all()?;
    let empty = tempdir()?;

    drop((first, second));

    assert_s1_refuses(
        "raft",
        &machines.peers(),
        empty.path(),
        "has already joined the cluster",
    )
}

#[test]
fn a_majority_without_its_files_waits_and_is_refused_by_the_last_member() -> Result<()> {
    let machines = Machines::new()?;
    drop(machines.start_all()?);
    let empty = tempdir()?;
    let mut waiting = Vec::new();
    for name in ["S1", "S2"] {
        let mut server = Server::start("raft", name, &machines.peers(), empty.path())?;
        server.wait_for_line("has no cluster yet")?;
        waiting.push(server);
    }

    let _third = machines.start("S3")?;

    for server in waiting {
        let message = server.refusal()?;
        assert!(message.contains("has already joined the cluster"), "{message}");
        assert!(message.contains("is new and has no data"), "{message}");
    }
    Ok(())
}

#[test]
fn a_first_start_that_was_interrupted_continues() -> Result<()> {
    let machines = Machines::new()?;
    let mut first = machines.start("S1")?;
    first.wait_for_line("has no cluster yet")?;
    let data = machines.root.path().join("S1");
    let files_while_waiting = read_tree(&data)?;
    drop(first);
    let [first, _second, _third] = machines.start_all()?;

    // This is what S1 has if it crashes after the others have got its ID.
    drop(first);
    fs::remove_dir_all(&data)?;
    fs::create_dir_all(data.join("S1"))?;
    for (path, content) in files_while_waiting {
        fs::write(path, content)?;
    }

    machines.start("S1")?.wait_for_line("accepts connections")?;
    Ok(())
}

#[test]
fn nodes_of_different_clusters_do_not_connect() -> Result<()> {
    let machines = Machines::new()?;
    let [first, mut second, _third] = machines.start_all()?;
    let other = used_folder("raft")?;

    drop(first);
    let mut stranger = Server::start("raft", "S1", &machines.peers(), other.path())?;

    stranger.wait_for_line("it belongs to another cluster")?;
    second.wait_for_line("it belongs to another cluster")?;
    Ok(())
}

#[test]
fn a_node_does_not_connect_to_peers_that_expect_it_elsewhere() -> Result<()> {
    let mut machines = Machines::new()?;
    let [first, _second, _third] = machines.start_all()?;
    let [elsewhere] = free_addresses()?;

    drop(first);
    machines.addresses[0] = elsewhere;

    machines
        .start("S1")?
        .wait_for_line("it has another address for this process")?;
    Ok(())
}

/// Prepares a shell command that runs in `folder`.
fn shell(line: &str, folder: &Path) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("exec {line}")]).current_dir(folder);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

#[test]
fn printed_commands_work_in_another_folder() -> Result<()> {
    let home = TempDir::with_prefix("Alice's files")?;
    let elsewhere = tempdir()?;
    std::os::unix::fs::symlink(KVS, home.path().join("kvs"))?;
    fs::write(home.path().join("secret"), "0123456789abcdef".repeat(4))?;
    let mut cluster = Server(shell("./kvs serve local journal=on --port 0 --secret secret", home.path()).spawn()?);
    let mut output = BufReader::new(cluster.0.stdout.take().ok_or("no pipe")?).lines();
    let process_line = output.next().ok_or("no process")??;
    let (_, process) = process_line.split_once("process ").ok_or("no process ID")?;
    let request_line = output.next().ok_or("no example")??;
    let (_, put) = request_line.split_once("try: ").ok_or("no request")?;

    assert_eq!(shell(put, elsewhere.path()).output()?.stdout, b"ok\n");
    kill_process(Pid::from_raw(process.parse()?).ok_or("no process ID")?, Signal::KILL)?;
    let restart = cluster.wait_for_line("--existing")?;
    let mut server = Server(shell(&restart, elsewhere.path()).spawn()?);
    server.wait_for_line("accepts connections")?;

    let get = put.replace("put x 1", "get x");
    assert_eq!(shell(&get, elsewhere.path()).output()?.stdout, b"1\n");
    Ok(())
}

#[test]
fn a_cluster_does_not_start_while_one_of_its_nodes_runs() -> Result<()> {
    let data = tempdir()?;
    let mut first = launch("primary-backup", data.path())?;
    first.kill(0);
    first.kill(2);

    let (second, _) = start_cluster("primary-backup", data.path())?;

    let message = second.refusal()?;
    let expected = format!("is still running ({})", first.names(1));
    assert!(message.contains(&expected), "{message}");
    Ok(())
}

#[test]
fn a_cluster_says_why_a_process_has_exited() -> Result<()> {
    let root = tempdir()?;
    let data = root.path().join("data");
    let (cluster, address) = start_cluster("local journal=on", &data)?;

    fs::rename(&data, root.path().join("moved"))?;
    let mut put = Command::new(KVS);
    put.args(["put", "x", "1", "--server", &address]);
    let _client = Server(put.stderr(Stdio::null()).spawn()?);

    let message = cluster.refusal()?;
    assert!(message.contains("was removed, moved or replaced"), "{message}");
    Ok(())
}

#[test]
fn a_store_in_memory_says_so_and_names_its_option_for_the_disk() -> Result<()> {
    for (store, expected) in [
        ("local", "use journal=on"),
        ("primary-backup", "use journal=on"),
        ("versioned", "use engine=embedded"),
        ("gossip", "use journal=on"),
    ] {
        let data = tempdir()?;

        let (cluster, _) = start_cluster(store, data.path())?;

        let warnings = cluster.stop()?;
        assert!(warnings.contains(expected), "{store}: {warnings}");
    }
    Ok(())
}

#[test]
fn a_restarted_cluster_says_whether_it_still_has_its_data() -> Result<()> {
    for (store, expected) in [
        ("local", "starts empty again"),
        ("local journal=on", "continues with its files"),
    ] {
        let data = used_folder(store)?;
        let command = format!("'{KVS}' serve {store} --port 0 --data .");

        let mut cluster = Server(shell(&command, data.path()).spawn()?);

        let output = BufReader::new(cluster.0.stdout.take().ok_or("no pipe")?);
        let note = output.lines().nth(1).ok_or("no note")??;
        assert!(note.contains(expected), "{store}: {note}");
    }
    Ok(())
}
