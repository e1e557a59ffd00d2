//! Notices a node whose folder was replaced by an older copy, whatever its protocol.
//!
//! Such a node has forgotten votes and confirmed writes, and its files look intact. Only the other members can know
//! better. So each process announces the [lineages](crate::lineage) of its nodes after every sync, ahead of the
//! messages that have waited for it. The others note them in their folders, and pass them on when they connect.
//!
//! - A process stops when it learns that one of its own nodes was once further.
//! - Two processes that know different forks of a third node exchange no messages, so neither loses what it has.

use std::collections::BTreeMap;
use std::io;
use std::sync::mpsc::Sender;
use std::sync::{Mutex, MutexGuard, PoisonError};

use kvs_process::process::NodeId;

use crate::data_folder::{DataFolder, MemberIds, SeenFile, error_at};
use crate::lineage::{Lineage, Lineages};
use crate::{Error, Result, log, random_u64};

/// Sends lineages to all other processes of the cluster.
pub(crate) type Announce = Box<dyn Fn(Lineages) + Send + Sync>;

/// What one process knows about the folders of all members.
pub(crate) struct Witness {
    folder: DataFolder,
    members: MemberIds,
    knowledge: Mutex<Knowledge>,
    announce: Announce,
    /// Takes the errors that must end the process.
    exits: Sender<Result<()>>,
}

#[derive(Default)]
struct Knowledge {
    /// The lineages of this process's nodes, according to their own folders.
    own: BTreeMap<NodeId, Lineage>,
    /// The latest lineage that each member has announced.
    seen: Lineages,
    /// Where `seen` is saved. Each node adds its file once it runs.
    files: Vec<SeenFile>,
}

impl Witness {
    /// Creates the witness for nodes whose files have these sizes. Changes no file, and fails if any node in `folder`
    /// has seen one of them at a later point.
    pub(crate) fn open(
        folder: DataFolder,
        members: MemberIds,
        sizes: &BTreeMap<NodeId, u64>,
        announce: Announce,
        exits: Sender<Result<()>>,
    ) -> Result<Self> {
        let mut knowledge = Knowledge::default();
        for (&node, &bytes) in sizes {
            let mut lineage = folder.read_lineage(node)?;
            lineage.set_bytes(bytes);
            knowledge.own.insert(node, lineage);
        }

        for node in folder.servers() {
            let seen = folder.seen_file(node, &members).read();
            if let Ok(seen) = &seen {
                knowledge.check_own_nodes(seen, &folder)?;
            }
            if !sizes.contains_key(&node) {
                continue;
            }
            match seen {
                Ok(seen) => {
                    let merged = knowledge.merge(&seen);
                    merged.map_err(|why| error_at(&folder.node_path(node), why))?;
                }
                Err(why) => log(format_args!(
                    "warning: {}: can't read the file `seen` ({why}), so it forgets how far the other members were",
                    folder.name(node)
                )),
            }
        }

        Ok(Self {
            folder,
            members,
            knowledge: Mutex::new(knowledge),
            announce,
            exits,
        })
    }

    /// Returns the latest lineage of each member that this process has heard of.
    pub(crate) fn seen(&self) -> Lineages {
        self.lock().seen.clone()
    }

    /// Notes what another process knows. If this fails, no message may pass between the two.
    pub(crate) fn learn(&self, theirs: &Lineages) -> io::Result<()> {
        let mut knowledge = self.lock();
        let checked = knowledge.check_own_nodes(theirs, &self.folder);
        checked.map_err(|why| self.stop(why))?;

        let has_news = knowledge.merge(theirs)?;
        if has_news {
            knowledge.save().map_err(|why| self.stop(why))?;
        }
        Ok(())
    }

    /// Begins a run of a node that has accepted its files. Their synced size is `bytes`.
    pub(crate) fn begin_run(&self, node: NodeId, bytes: u64) -> Result<()> {
        self.change_durably(node, |lineage| lineage.begin_run(random_u64()))?;
        let file = self.folder.seen_file(node, &self.members);
        self.lock().files.push(file);
        self.after_sync(node, bytes)
    }

    /// Must be called before a node removes, empties or replaces a file.
    pub(crate) fn before_cleanup(&self, node: NodeId) -> Result<()> {
        self.change_durably(node, Lineage::count_cleanup)
    }

    /// Announces that the synced files of a node have reached this size.
    pub(crate) fn after_sync(&self, node: NodeId, bytes: u64) -> Result<()> {
        let mut knowledge = self.lock();
        let lineage = knowledge.own.entry(node).or_default();
        lineage.set_bytes(bytes);
        let news = Lineages::from([(self.folder.name(node).to_owned(), lineage.clone())]);
        knowledge.seen.extend(news.clone());
        knowledge.save()?;
        drop(knowledge);

        (self.announce)(news);
        Ok(())
    }

    fn change_durably(&self, node: NodeId, change: impl FnOnce(&mut Lineage)) -> Result<()> {
        // Only the node's own thread changes its lineage, so the others needn't wait for this sync.
        let mut lineage = self.lock().own[&node].clone();
        change(&mut lineage);
        self.folder.save_lineage(node, lineage.clone())?;
        self.lock().own.insert(node, lineage);
        Ok(())
    }

    /// Ends the process. Returns the error for the connection that is open at that moment.
    fn stop(&self, why: Error) -> io::Error {
        // The receiver is gone if the process is already ending.
        let _ = self.exits.send(Err(why));
        io::Error::other("closed, because this process stops")
    }

    fn lock(&self) -> MutexGuard<'_, Knowledge> {
        self.knowledge.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Knowledge {
    /// Fails if `seen` has one of this process's nodes in a state that its folder has never reached.
    fn check_own_nodes(&self, seen: &Lineages, folder: &DataFolder) -> Result<()> {
        for (&node, own) in &self.own {
            let name = folder.name(node);
            if seen.get(name).is_some_and(|seen| !own.includes(seen)) {
                let why = format!(
                    "this folder is an older copy: the cluster has seen {name} with later files. {name} can't run on \
                     it, because confirmed writes could be lost. Put its newest files back, or run the cluster \
                     without it"
                );
                return Err(error_at(&folder.node_path(node), why));
            }
        }
        Ok(())
    }

    /// Keeps the later of each two lineages, and returns whether any was new. Changes nothing if two have forked.
    fn merge(&mut self, theirs: &Lineages) -> io::Result<bool> {
        let mut news = Lineages::new();
        for (name, lineage) in theirs {
            match self.seen.get(name) {
                Some(known) if known.includes(lineage) => {}
                Some(known) if !lineage.includes(known) => {
                    return Err(io::Error::other(format!(
                        "{name} has run on an older copy of its folder. Members that have heard from that copy stay \
                         apart from those that know the original, because confirmed writes could be lost"
                    )));
                }
                _ => {
                    news.insert(name.clone(), lineage.clone());
                }
            }
        }

        let has_news = !news.is_empty();
        self.seen.extend(news);
        Ok(has_news)
    }

    fn save(&mut self) -> Result<()> {
        self.files.iter_mut().try_for_each(|file| file.write(&self.seen))
    }
}
