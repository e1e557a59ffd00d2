//! The folder of `--data`, which knows its cluster and its nodes.
//!
//! ```text
//! S1/node.json     version, lineage, the node's name and ID, and its cluster: store, options, member IDs
//! S1/seen          how far the folders of all members have come
//! has-cluster      empty; tells a folder that has lost all its nodes from a new one
//! ```
//!
//! A node gets a random member ID along with its folder, and the IDs of all members together identify the cluster. No
//! node runs before that list is on its disk. A node that loses its files also loses its ID, so it can't come back as
//! an empty voter. Each of its data files names its [`owner`], so it can't come back with another's votes either.

mod contents;
mod format;
mod migration;
mod node_record;
mod owner;
mod record;
mod seen;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use kvs_process::disk::StorageFault;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};

use self::contents::{FileNames, list};
use self::format::DataFormat;
use self::migration::HEADERLESS;
use self::node_record::{ClusterRecord, NodeRecord, VERSION};
use self::owner::Owner;
pub(crate) use self::seen::SeenFile;
use crate::files::{self, NodeFiles};
use crate::lineage::Lineage;
use crate::{Error, Result, error, random_u64};

const MARKER_FILE: &str = "has-cluster";
const NODE_FILE: &str = "node.json";
/// How long the processes of a cluster that was just stopped get to release their locks.
const EXIT_GRACE: Duration = Duration::from_millis(500);

/// Advice for the operator of a member whose files are gone.
pub(crate) const LOST_FILES_ADVICE: &str = "A member can't start empty, because confirmed writes could be lost. Check \
    --id and --data, or put its files back (not an older copy). If they are gone, run the cluster without this member, \
    or start a new cluster with another --data for every member";

/// The member IDs of nodes, by name.
pub(crate) type MemberIds = BTreeMap<String, u64>;

/// A data folder, and the store that is to run in it. Several processes can share it, if they run different nodes.
#[derive(Clone)]
pub(crate) struct DataFolder {
    path: PathBuf,
    config: ClusterConfig,
    names: Names,
    file_names: FileNames,
}

impl DataFolder {
    /// Creates a handle, but no folder. Fails if `path` is the folder of a single node.
    pub(crate) fn new(path: &Path, config: &ClusterConfig) -> Result<Self> {
        let path = std::path::absolute(path).map_err(|why| error_at(path, why))?;
        if path.join(NODE_FILE).exists() {
            return Err(error_at(
                &path,
                "this is the folder of one node: --data takes the folder above it",
            ));
        }
        Ok(Self {
            path,
            config: config.clone(),
            names: Names::new(config),
            file_names: FileNames::new(config),
        })
    }

    /// Returns the absolute path.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns all servers of the store, whether or not their folders are here.
    pub(crate) fn servers(&self) -> impl Iterator<Item = NodeId> {
        self.config.server_ids()
    }

    pub(crate) fn name(&self, node: NodeId) -> &str {
        self.names.name(node)
    }

    pub(crate) fn node_path(&self, node: NodeId) -> PathBuf {
        self.path.join(self.names.name(node))
    }

    /// Returns the members of the folder's cluster, or `None` if it has no cluster yet. Fails if that cluster has
    /// another store, other fixed options or other nodes.
    pub(crate) fn members(&self) -> Result<Option<MemberIds>> {
        let Some(ClusterRecord { format, members }) = self.read_cluster()? else {
            return Ok(None);
        };

        if let Some(setting) = format.removed_setting() {
            return Err(error(format!(
                "the cluster in {} was created with {setting}, which this kvs no longer has. Its files stay as they \
                 are: read them with the kvs that created it",
                self.path.display()
            )));
        }
        let difference = format.difference(&DataFormat::new(&self.config));
        if let Some(difference) = difference.or_else(|| self.difference_in_nodes(&members)) {
            return Err(error(format!(
                "the cluster in {} was created with {difference}. That can't change: start it as before, or choose \
                 another --data for a new, empty cluster",
                self.path.display()
            )));
        }
        Ok(Some(members))
    }

    /// Whether the folder has a cluster that was created with this value of an option. False if the folder can't be
    /// read, which [`members`](Self::members) then reports.
    pub(crate) fn was_created_with(&self, option: &str, value: &str) -> bool {
        matches!(self.read_cluster(), Ok(Some(cluster)) if cluster.format.has_option(option, value))
    }

    /// Returns the cluster that the nodes in this folder have joined. Fails if they disagree, or if all are lost.
    fn read_cluster(&self) -> Result<Option<ClusterRecord>> {
        // Look at the marker first, because a process that is creating the cluster writes it last.
        let had_cluster = self.path.join(MARKER_FILE).exists();

        let mut clusters = Vec::new();
        let mut damage = None;
        for folder in self.node_folders()? {
            let path = folder.join(NODE_FILE);
            match NodeRecord::read(&path) {
                Ok(record) => {
                    let cluster = record.and_then(|record| record.cluster);
                    clusters.extend(cluster.map(|cluster| (folder, cluster)));
                }
                // This stops only the damaged node, as long as another one knows the cluster.
                Err(why) => damage = Some(error_at(&path, why)),
            }
        }

        let Some((folder, cluster)) = clusters.pop() else {
            return match damage {
                Some(damage) => Err(damage),
                None if had_cluster => Err(self.lost_cluster_error()),
                None => Ok(None),
            };
        };
        if let Some((other_folder, _)) = clusters.iter().find(|(_, other)| !other.is_same_cluster(&cluster)) {
            return Err(error(format!(
                "{} and {} are from different clusters: move the one that doesn't belong here out of --data",
                other_folder.display(),
                folder.display()
            )));
        }
        Ok(Some(cluster))
    }

    /// Explains why no node knows the cluster that this folder had. A node may have lost only its [`NODE_FILE`].
    fn lost_cluster_error(&self) -> Error {
        let node_error = self.config.server_ids().find_map(|node| self.read_node(node).err());
        node_error.unwrap_or_else(|| {
            let why = format!("this folder had a cluster, but the files of its nodes are missing. {LOST_FILES_ADVICE}");
            error_at(&self.path, why)
        })
    }

    /// Returns the folders of all nodes that are here, including those of another store.
    fn node_folders(&self) -> Result<Vec<PathBuf>> {
        let names = list(&self.path).map_err(|why| error_at(&self.path, why))?;
        let paths = names.iter().map(|name| self.path.join(name));
        Ok(paths.filter(|path| path.join(NODE_FILE).exists()).collect())
    }

    /// Compares the names of the nodes, because a store that is built in Rust may have no option for its size.
    fn difference_in_nodes(&self, members: &MemberIds) -> Option<String> {
        let old: Vec<&str> = members.keys().map(String::as_str).collect();
        let mut new: Vec<&str> = self.config.server_ids().map(|node| self.names.name(node)).collect();
        new.sort_unstable();
        (old != new).then(|| format!("the nodes {}, not {}", old.join(","), new.join(",")))
    }

    /// Creates a cluster whose nodes are all in this folder, unless the folder has a cluster. Returns the members.
    pub(crate) fn bootstrap_locally(&self) -> Result<MemberIds> {
        let _lock = self.lock()?;
        if let Some(members) = self.members()? {
            return Ok(members);
        }

        let servers: Vec<NodeId> = self.config.server_ids().collect();
        let members = self.write_missing_ids(&servers)?;
        self.write_cluster(&servers, &members)?;
        Ok(members)
    }

    /// Returns the IDs that an interrupted first start has given to `nodes`, in a folder that has no cluster yet.
    pub(crate) fn unused_ids(&self, nodes: &[NodeId]) -> Result<MemberIds> {
        let mut ids = MemberIds::new();
        for &node in nodes {
            if let Some(NodeRecord { name, id, .. }) = self.read_node(node)? {
                ids.insert(name, id);
            }
        }
        Ok(ids)
    }

    /// Gives a folder and an ID to each of `nodes` that has none. Returns the IDs of all of them.
    pub(crate) fn assign_ids(&self, nodes: &[NodeId]) -> Result<MemberIds> {
        let _lock = self.lock()?;
        self.write_missing_ids(nodes)
    }

    /// Records that `nodes` are among `members`. Fails if another cluster has taken the folder in the meantime.
    pub(crate) fn save_members(&self, nodes: &[NodeId], members: &MemberIds) -> Result<()> {
        let _lock = self.lock()?;
        match self.members()? {
            None => self.write_cluster(nodes, members),
            Some(saved) if saved == *members => Ok(()),
            Some(_) => Err(error_at(
                &self.path,
                "another cluster uses this folder: choose another --data",
            )),
        }
    }

    /// Fails if any process runs a node from this folder.
    pub(crate) fn check_not_in_use(&self) -> Result<()> {
        if self.nodes_in_use()?.is_empty() {
            return Ok(());
        }
        thread::sleep(EXIT_GRACE);

        let nodes = self.nodes_in_use()?;
        if nodes.is_empty() {
            return Ok(());
        }
        Err(error(format!(
            "the cluster in {} is still running ({}). Keep using it, or choose another --data and --port for a second \
             cluster. To restart it, stop all its processes first, which loses any data that is only in memory",
            self.path.display(),
            nodes.join(",")
        )))
    }

    /// Returns the names of the folders that are locked. A running node's `Directory` holds that lock.
    fn nodes_in_use(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for path in self.node_folders()? {
            let folder = File::open(&path).map_err(|why| error_at(&path, why))?;
            match folder.try_lock_shared() {
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => names.extend(path.file_name().map(|name| name.display().to_string())),
                Err(TryLockError::Error(why)) => return Err(error_at(&path, why)),
            }
        }
        Ok(names)
    }

    /// Whether a node is known to have run in this folder.
    pub(crate) fn has_run(&self, node: NodeId) -> bool {
        matches!(self.read_node(node), Ok(Some(NodeRecord { has_run: true, .. })))
    }

    /// Locks and loads the files of `nodes`, in that order, and migrates them if necessary. Changes nothing unless each
    /// node has the folder with which it became one of `members`.
    ///
    /// Call [`record_boot`](Self::record_boot) for each node that boots from its files, before it runs.
    pub(crate) fn open_nodes(&self, nodes: &[NodeId], members: &MemberIds) -> Result<Vec<NodeFiles>> {
        let records = nodes
            .iter()
            .map(|node| self.read_member(*node, members))
            .collect::<Result<Vec<_>>>()?;

        let mut opened = Vec::new();
        for (&node, record) in nodes.iter().zip(records) {
            let path = self.node_path(node);
            let header = Owner::new(&record.name, members).header();
            if record.version == Some(HEADERLESS) {
                migration::add_headers(&path, record, &header, self.file_names).map_err(|why| error_at(&path, why))?;
            }
            let kind_of = |name: &str| self.file_names.kind(&path, name);
            let files = files::open(&path, &header, kind_of, &self.config);
            opened.push(files.map_err(|why| fault_at(&path, why))?);
        }
        Ok(opened)
    }

    /// Returns the file in which a node notes what it has seen of the members' folders.
    pub(crate) fn seen_file(&self, node: NodeId, members: &MemberIds) -> SeenFile {
        SeenFile::new(&self.node_path(node), Owner::new(self.name(node), members).header())
    }

    /// Reads the lineage of a node whose files are open. Its latest run lacks the size of the files.
    pub(crate) fn read_lineage(&self, node: NodeId) -> Result<Lineage> {
        Ok(self.read_existing_node(node)?.runs)
    }

    /// Durably replaces the lineage of a node whose files are open.
    pub(crate) fn save_lineage(&self, node: NodeId, runs: Lineage) -> Result<()> {
        let record = self.read_existing_node(node)?;
        self.write_node(node, &NodeRecord { runs, ..record })
    }

    /// Records that a node has accepted its files, and is going to write them in the current version.
    pub(crate) fn record_boot(&self, node: NodeId, members: &MemberIds) -> Result<()> {
        let mut record = self.read_member(node, members)?;
        let path = self.node_path(node);
        record::close_to_others(&path).map_err(|why| error_at(&path, why))?;
        if record.has_run && record.version == Some(VERSION) {
            return Ok(());
        }
        migration::remove_memo(&path).map_err(|why| error_at(&path, why))?;
        record.has_run = true;
        record.version = Some(VERSION);
        // So far, only another node in this folder may have recorded the cluster.
        record.cluster.get_or_insert_with(|| self.cluster_record(members));
        self.write_node(node, &record)
    }

    /// Reads the record of a node that must be one of `members`, and must still have its files and no others.
    fn read_member(&self, node: NodeId, members: &MemberIds) -> Result<NodeRecord> {
        let path = self.node_path(node);
        let name = self.names.name(node);

        let mut record = self.read_existing_node(node)?;
        if members.get(name) != Some(&record.id) {
            let why = format!("these files are from another cluster: put this cluster's {name} back");
            return Err(error_at(&path, why));
        }
        let own_files = self.file_names.count_own_files(&path, &Owner::new(name, members))?;
        if record.version.is_none()
            && own_files == 0
            && migration::lacks_headers(&path).map_err(|why| error_at(&path, why))?
        {
            record.version = Some(HEADERLESS);
        }
        let owns_files = own_files > 0 || record.version == Some(HEADERLESS);
        let has_data = owns_files && self.has_data_files(node)?;
        if record.has_run && !has_data {
            return Err(self.lost_files_error(node));
        }
        Ok(record)
    }

    fn read_existing_node(&self, node: NodeId) -> Result<NodeRecord> {
        self.read_node(node)?.ok_or_else(|| self.lost_files_error(node))
    }

    fn lost_files_error(&self, node: NodeId) -> Error {
        let why = format!("the files of {} are missing. {LOST_FILES_ADVICE}", self.name(node));
        error_at(&self.node_path(node), why)
    }

    fn has_data_files(&self, node: NodeId) -> Result<bool> {
        let path = self.node_path(node);
        self.file_names
            .has_data_files(&path)
            .map_err(|why| error_at(&path, why))
    }

    /// Reads the record of a node. Returns `None` if its folder is missing or empty, and fails if the files in it may
    /// be another node's.
    fn read_node(&self, node: NodeId) -> Result<Option<NodeRecord>> {
        let folder = self.node_path(node);
        let path = folder.join(NODE_FILE);
        let name = self.names.name(node);

        match NodeRecord::read(&path).map_err(|why| error_at(&path, why))? {
            Some(NodeRecord { name: owner, .. }) if owner != name => Err(error_at(
                &folder,
                format!("these are the files of {owner}, not of {name}: give each node its own folder back"),
            )),
            None if self.has_data_files(node)? => Err(error_at(
                &path,
                "this file is missing, so the others here could be any node's: restore it, or choose another --data",
            )),
            record => Ok(record),
        }
    }

    fn write_missing_ids(&self, nodes: &[NodeId]) -> Result<MemberIds> {
        let mut ids = self.unused_ids(nodes)?;
        for &node in nodes {
            let name = self.names.name(node);
            if ids.contains_key(name) {
                continue;
            }
            let record = NodeRecord {
                version: Some(VERSION),
                name: name.to_owned(),
                id: random_u64(),
                has_run: false,
                cluster: None,
                runs: Lineage::default(),
            };
            let path = self.node_path(node);
            record::create_folder(&path)
                .map_err(|why| error_at(&path, format_args!("can't create this folder: {why}")))?;
            self.write_node(node, &record)?;
            ids.insert(record.name, record.id);
        }
        Ok(ids)
    }

    fn write_node(&self, node: NodeId, record: &NodeRecord) -> Result<()> {
        let path = self.node_path(node).join(NODE_FILE);
        record::write(&path, record).map_err(|why| error_at(&path, why))
    }

    fn write_cluster(&self, nodes: &[NodeId], members: &MemberIds) -> Result<()> {
        for &node in nodes {
            let mut record = self.read_member(node, members)?;
            record.cluster = Some(self.cluster_record(members));
            self.write_node(node, &record)?;
        }

        let fail = |why| error_at(&self.path, why);
        File::create(self.path.join(MARKER_FILE)).map_err(fail)?;
        File::open(&self.path).map_err(fail)?.sync_all().map_err(fail)
    }

    fn cluster_record(&self, members: &MemberIds) -> ClusterRecord {
        ClusterRecord {
            format: DataFormat::new(&self.config),
            members: members.clone(),
        }
    }

    /// Creates the folder if necessary. Until the result is dropped, no other process can add a cluster or a node.
    fn lock(&self) -> Result<File> {
        let fail = |why| error_at(&self.path, why);
        record::create_folder(&self.path).map_err(fail)?;
        let folder = File::open(&self.path).map_err(fail)?;
        folder.lock().map_err(fail)?;
        Ok(folder)
    }
}

/// Creates an error that names a node's folder once, even if the fault is about the folder itself.
fn fault_at(folder: &Path, fault: StorageFault) -> Error {
    match fault {
        StorageFault::Io { file, why } if Path::new(&file) == folder => error_at(folder, why),
        fault => error_at(folder, fault),
    }
}

/// Creates an error about a file or a folder.
pub(crate) fn error_at(path: &Path, why: impl Display) -> Error {
    error(format!("{}: {why}", path.display()))
}
