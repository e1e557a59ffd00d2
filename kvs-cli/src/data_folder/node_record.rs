//! The file `node.json`, which identifies a node and its cluster, and has the version of the node's folder.
//!
//! | version | what it has added |
//! |---|---|
//! | 1 | |
//! | 2 | a header in each data file, which names its owner |
//! | 3 | the field `version`, and the file `memo` |
//! | 4 | the field `runs`, and the file `seen` in place of `memo` |
//!
//! A change to the encoding of any file needs a new [`VERSION`], a step in `migration`, and a sample from
//! `scripts/freeze-data`. The tests in `kvs-cli/tests/stored` fail without them.

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::format::{DataFormat, is_later_release};
use super::{MemberIds, record};
use crate::lineage::Lineage;

/// The version of the folders that this program writes.
pub(super) const VERSION: u64 = 4;

/// The identity of a cluster. Every member stores it, and it never changes.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ClusterRecord {
    pub format: DataFormat,
    pub members: MemberIds,
}

impl ClusterRecord {
    pub(super) fn is_same_cluster(&self, other: &Self) -> bool {
        self.members == other.members && self.format.difference(&other.format).is_none()
    }
}

/// The content of `node.json`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeRecord {
    /// `None` in the versions 1 and 2, which only their other files tell apart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    pub name: String,
    pub id: u64,
    /// Tells a first start that was interrupted, and may continue, from a node whose other files are gone.
    pub has_run: bool,
    /// `None` until the IDs of all members are known.
    pub cluster: Option<ClusterRecord>,
    /// Empty before version 4, and in a cluster of one server.
    #[serde(default, skip_serializing_if = "Lineage::is_empty")]
    pub runs: Lineage,
}

impl NodeRecord {
    /// Reads a record. Returns `None` if the file doesn't exist, and fails if a later program has written it.
    pub(super) fn read(path: &Path) -> io::Result<Option<Self>> {
        let Some(json) = record::read::<Value>(path)? else {
            return Ok(None);
        };
        // Check this first, because a later program may have changed any other field.
        if let Some(details) = later_origin(&json) {
            return Err(io::Error::other(format!(
                "a later version of kvs has written this folder ({details}). It stays as it is: upgrade kvs"
            )));
        }
        serde_json::from_value(json).map(Some).map_err(|why| {
            io::Error::other(format!(
                "a later version of kvs has written this file, or it was edited ({why}): upgrade kvs, or restore it"
            ))
        })
    }
}

/// Says how a record shows that it is from a later program, if it does.
fn later_origin(json: &Value) -> Option<String> {
    if let Some(version) = json["version"].as_u64()
        && version > VERSION
    {
        return Some(format!("its format is {version}, and this kvs reads up to {VERSION}"));
    }
    let release = json["cluster"]["format"]["release"].as_str()?;
    is_later_release(release).then(|| format!("kvs {release}"))
}
