//! The folder of `--data`, which knows its cluster and its nodes.
//!
//! ```text
//! cluster.json     the store, its fixed options, and the IDs of all members; the same on every machine
//! S1/node.json     the name and the member ID of the node whose files are in S1
//! ```
//!
//! A node gets a random member ID along with its folder, and the IDs of all members together identify the cluster. No
//! node runs before that list is on its disk. A node that loses its files also loses its ID, so it can't come back as
//! an empty voter.

mod format;
mod record;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use serde::{Deserialize, Serialize};

use self::format::DataFormat;
use crate::files::{self, NodeFiles};
use crate::{Error, Result, error, random_u64};

const CLUSTER_FILE: &str = "cluster.json";
const NODE_FILE: &str = "node.json";
/// The files in a node's folder that say nothing about its data. `Directory` counts its starts in `incarnations`.
const BOOKKEEPING_FILES: [&str; 3] = [NODE_FILE, record::TEMP_FILE, "incarnations"];

/// What an operator can do about a member whose files are gone.
pub(crate) const LOST_FILES_ADVICE: &str = "A member can't start empty, because confirmed writes could be lost. Check \
    --id and --data, or put its files back (not an older copy). If they are gone, run the cluster without this member, \
    or start a new cluster with another --data for every member";

/// The member IDs of nodes, by name.
pub(crate) type MemberIds = BTreeMap<String, u64>;

/// The content of [`CLUSTER_FILE`]. It never changes.
#[derive(Serialize, Deserialize)]
struct ClusterRecord {
    format: DataFormat,
    members: MemberIds,
}

/// The content of [`NODE_FILE`].
#[derive(Serialize, Deserialize)]
struct NodeRecord {
    name: String,
    id: u64,
    /// Tells a first start that was interrupted, and may continue, from a node whose other files are gone.
    has_run: bool,
}

/// A data folder, and the store that is to run in it. Several processes can share it, if they run different nodes.
pub(crate) struct DataFolder {
    path: PathBuf,
    config: ClusterConfig,
    names: Names,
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
        })
    }

    /// Returns the absolute path.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn node_path(&self, node: NodeId) -> PathBuf {
        self.path.join(self.names.name(node))
    }

    /// Returns the members of the folder's cluster, or `None` if it has no cluster yet. Fails if that cluster has
    /// another store, other fixed options or other nodes.
    pub(crate) fn members(&self) -> Result<Option<MemberIds>> {
        let path = self.path.join(CLUSTER_FILE);
        let Some(ClusterRecord { format, members }) = record::read(&path).map_err(|why| error_at(&path, why))? else {
            return Ok(None);
        };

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
        self.write_cluster(&members)?;
        Ok(members)
    }

    /// Returns the IDs that an interrupted first start has given to `nodes`, in a folder that has no cluster yet. Fails
    /// if one of the nodes has run.
    pub(crate) fn unused_ids(&self, nodes: &[NodeId]) -> Result<MemberIds> {
        let mut ids = MemberIds::new();
        for &node in nodes {
            let Some(NodeRecord { name, id, has_run }) = self.read_node(node)? else {
                continue;
            };
            if has_run {
                let why = format!(
                    "this file is missing, but {name} has run before. Restore it, or copy it from the --data of \
                     another member"
                );
                return Err(error_at(&self.path.join(CLUSTER_FILE), why));
            }
            ids.insert(name, id);
        }
        Ok(ids)
    }

    /// Gives a folder and an ID to each of `nodes` that has none. Returns the IDs of all of them.
    pub(crate) fn assign_ids(&self, nodes: &[NodeId]) -> Result<MemberIds> {
        let _lock = self.lock()?;
        self.write_missing_ids(nodes)
    }

    /// Makes this the folder of the cluster of `members`. Fails if another cluster has taken it in the meantime.
    pub(crate) fn save_members(&self, members: &MemberIds) -> Result<()> {
        let _lock = self.lock()?;
        match self.members()? {
            None => self.write_cluster(members),
            Some(saved) if saved == *members => Ok(()),
            Some(_) => Err(error_at(
                &self.path,
                "another cluster uses this folder: choose another --data",
            )),
        }
    }

    /// Whether a node is known to have run in this folder.
    pub(crate) fn has_run(&self, node: NodeId) -> bool {
        matches!(self.read_node(node), Ok(Some(NodeRecord { has_run: true, .. })))
    }

    /// Locks and loads the files of `nodes`, in that order. Changes nothing unless each of them has the folder with
    /// which it became one of `members`.
    pub(crate) fn open_nodes(&self, nodes: &[NodeId], members: &MemberIds) -> Result<Vec<NodeFiles>> {
        let records = nodes
            .iter()
            .map(|node| self.read_member(*node, members))
            .collect::<Result<Vec<_>>>()?;

        let mut opened = Vec::new();
        for (&node, mut record) in nodes.iter().zip(records) {
            let path = self.node_path(node);
            let files = files::open(&path, &BOOKKEEPING_FILES, &self.config).map_err(|why| error_at(&path, why))?;
            if !record.has_run {
                record.has_run = true;
                self.write_node(node, &record)?;
            }
            opened.push(files);
        }
        Ok(opened)
    }

    /// Reads the record of a node that must be one of `members`, and must still have its files.
    fn read_member(&self, node: NodeId, members: &MemberIds) -> Result<NodeRecord> {
        let path = self.node_path(node);
        let name = self.names.name(node);
        let lost_files = || error_at(&path, format!("the files of {name} are missing. {LOST_FILES_ADVICE}"));

        let record = self.read_node(node)?.ok_or_else(lost_files)?;
        if members.get(name) != Some(&record.id) {
            let why = format!(
                "these files are from another cluster than the {CLUSTER_FILE} beside this folder: put this cluster's \
                 {name} back"
            );
            return Err(error_at(&path, why));
        }
        if record.has_run && !has_data_files(&path).map_err(|why| error_at(&path, why))? {
            return Err(lost_files());
        }
        Ok(record)
    }

    /// Reads the record of a node. Returns `None` if its folder is missing or empty, and fails if the files in it may
    /// be another node's.
    fn read_node(&self, node: NodeId) -> Result<Option<NodeRecord>> {
        let folder = self.node_path(node);
        let path = folder.join(NODE_FILE);
        let name = self.names.name(node);

        match record::read(&path).map_err(|why| error_at(&path, why))? {
            Some(NodeRecord { name: owner, .. }) if owner != name => Err(error_at(
                &folder,
                format!("these are the files of {owner}, not of {name}: give each node its own folder back"),
            )),
            None if has_data_files(&folder).map_err(|why| error_at(&folder, why))? => Err(error_at(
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
                name: name.to_owned(),
                id: random_u64(),
                has_run: false,
            };
            self.write_node(node, &record)?;
            ids.insert(record.name, record.id);
        }
        Ok(ids)
    }

    fn write_node(&self, node: NodeId, record: &NodeRecord) -> Result<()> {
        let path = self.node_path(node).join(NODE_FILE);
        record::write(&path, record).map_err(|why| error_at(&path, why))
    }

    fn write_cluster(&self, members: &MemberIds) -> Result<()> {
        let path = self.path.join(CLUSTER_FILE);
        let record = ClusterRecord {
            format: DataFormat::new(&self.config),
            members: members.clone(),
        };
        record::write(&path, &record).map_err(|why| error_at(&path, why))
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

/// Whether a node's folder has data, or the file `synced`, which says what data it should have.
fn has_data_files(folder: &Path) -> io::Result<bool> {
    let entries = match fs::read_dir(folder) {
        Err(why) if why.kind() == ErrorKind::NotFound => return Ok(false),
        result => result?,
    };
    for entry in entries {
        let name = entry?.file_name();
        if BOOKKEEPING_FILES.iter().all(|file| name != *file) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Creates an error about a file or a folder.
pub(crate) fn error_at(path: &Path, why: impl Display) -> Error {
    error(format!("{}: {why}", path.display()))
}
