//! The first start of a cluster whose processes are started one by one.
//!
//! Each process gives its nodes their member IDs, and asks the other processes for theirs. It is done when it has all
//! of them, or when a peer that is done lists its IDs.
//!
//! etcd starts as soon as it has a majority. But that majority could be a member that has lost its files and one that
//! starts late, and neither would know of the confirmed writes. So we wait for all members.

use std::thread;
use std::time::Duration;

use kvs_process::process::NodeId;

use crate::data_folder::{DataFolder, LOST_FILES_ADVICE, MemberIds};
use crate::network::{PeerState, TcpNetwork};
use crate::{Error, Result, error, log};

/// How often to ask the other processes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A process whose data folder has no cluster yet.
pub(crate) struct Bootstrap<'a> {
    pub folder: &'a DataFolder,
    /// The nodes of this process.
    pub nodes: &'a [NodeId],
    pub network: &'a TcpNetwork,
}

impl Bootstrap<'_> {
    /// Gives the nodes their IDs, and returns those. Fails without writing if a peer says that it is too late for that.
    pub(crate) fn assign_ids(&self) -> Result<MemberIds> {
        self.ask_peers(&self.folder.unused_ids(self.nodes)?)?;

        let own_ids = self.folder.assign_ids(self.nodes)?;
        self.network.set_state(PeerState::Bootstrapping(own_ids.clone()));
        Ok(own_ids)
    }

    /// Waits for the IDs of all members, saves them, and returns them. The process must already accept connections.
    pub(crate) fn wait_for_members(&self, own_ids: &MemberIds) -> Result<MemberIds> {
        log(format_args!(
            "{} has no cluster yet. A new, empty one starts once all nodes in --peers are up.",
            self.folder.path().display()
        ));
        loop {
            let members = self.ask_peers(own_ids).map_err(|why| self.with_unused_folders(&why))?;
            if let Some(members) = members {
                self.folder.save_members(self.nodes, &members)?;
                return Ok(members);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Adds to an error that the folders from `assign_ids` may be removed. They would be in the way of the real ones.
    fn with_unused_folders(&self, why: &Error) -> Error {
        let mut message = why.to_string();
        for &node in self.nodes {
            let path = self.folder.node_path(node);
            message += &format!("\n  {} is new and has no data: you can remove it", path.display());
        }
        error(message)
    }

    /// Asks each other process once. Returns the members, or `None` if a reply is missing.
    fn ask_peers(&self, own_ids: &MemberIds) -> Result<Option<MemberIds>> {
        let mut ids = own_ids.clone();
        let mut have_all_replied = true;
        for (address, state) in self.network.peer_states() {
            match state {
                None => have_all_replied = false,
                Some(PeerState::Bootstrapping(peer_ids)) => ids.extend(peer_ids),
                Some(PeerState::Running(members)) if self.is_among(&members, own_ids) => return Ok(Some(members)),
                Some(PeerState::Running(_)) => {
                    return Err(error(format!(
                        "this member has already joined the cluster at {address}, but its files are not in {}. \
                         {LOST_FILES_ADVICE}",
                        self.folder.path().display()
                    )));
                }
            }
        }
        Ok(have_all_replied.then_some(ids))
    }

    /// Whether each of our nodes has an ID, and `members` lists it with that ID.
    fn is_among(&self, members: &MemberIds, own_ids: &MemberIds) -> bool {
        own_ids.len() == self.nodes.len() && own_ids.iter().all(|(name, id)| members.get(name) == Some(id))
    }
}
