//! Reads from a cluster so that no confirmed write is missed.
//!
//! An ordinary read does that only in a linearizable store. With gossip, a write may be at any one replica, so all of
//! them must answer, and agree.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::replication::ReadMode;
use kvs_process::store::{ClusterConfig, Guarantee, Names, Replication};

use crate::session::ClientSession;
use crate::{Result, error};

/// How long replicas get to catch up with each other.
const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The values of each key that exists. A key has several after conflicting writes.
pub(super) type Entries = BTreeMap<Key, BTreeSet<Value>>;

/// Which servers a read must ask.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadFrom {
    AnyServer,
    EveryReplica,
}

impl ReadFrom {
    /// Returns the way to see all confirmed writes of a store. The error says why there is none.
    pub(super) fn choose(config: &ClusterConfig) -> Result<Self> {
        // Even replicas that agree can all be behind: after a restart, none knows at first what is committed.
        if config.reads() == Some(ReadMode::Local) {
            return Err(error(
                "with reads=local, its reads can miss confirmed writes: restart it with reads=log",
            ));
        }
        if config.servers == 1 || config.replication() == Replication::None {
            return Ok(Self::AnyServer);
        }

        let claims = config.claims();
        let is_claimed = |guarantee| claims.iter().any(|claim| claim.guarantee == guarantee);
        if config.replication().gossips() {
            return Ok(Self::EveryReplica);
        }
        // A store keeps its claims when a safety option is changed. Without a journal, reads are as fresh as with one.
        let mut changes = config.changes();
        if let Some((option, value)) = changes.find(|(option, _)| option.is_safety() && option.name != "journal") {
            let name = option.name;
            return Err(error(format!(
                "with {name}={value}, its reads can miss confirmed writes"
            )));
        }

        if is_claimed(Guarantee::Linearizability) || is_claimed(Guarantee::SnapshotIsolation) {
            Ok(Self::AnyServer)
        } else if is_claimed(Guarantee::Convergence) {
            Ok(Self::EveryReplica)
        } else {
            Err(error("its store doesn't promise that a read sees all confirmed writes"))
        }
    }
}

/// A session with the source or the target of a copy.
pub(super) struct Reader {
    pub session: ClientSession,
    pub read_from: ReadFrom,
    /// The replicas that the user has given up, along with the writes that only they have.
    pub lost_replicas: BTreeSet<NodeId>,
}

impl Reader {
    /// Reads all keys.
    pub(super) fn read_all(&mut self) -> Result<Entries> {
        let op = KVSOperation::GetAll;
        if self.read_from == ReadFrom::AnyServer {
            return entries_in(&op, &self.session.call(op.clone())?);
        }

        let mut entries = Entries::new();
        for shard in 0..self.session.shard_map().view().shards.len() {
            entries.extend(self.read_agreed(&op, shard)?);
        }
        Ok(entries)
    }

    /// Reads these keys. Those that don't exist are left out.
    pub(super) fn read_keys<'a>(&mut self, keys: impl IntoIterator<Item = &'a Key>) -> Result<Entries> {
        let mut entries = Entries::new();
        for key in keys {
            let op = KVSOperation::Get(key.clone());
            entries.extend(match self.read_from {
                ReadFrom::AnyServer => entries_in(&op, &self.session.call(op.clone())?)?,
                ReadFrom::EveryReplica => self.read_agreed(&op, self.session.shard_map().owner(key))?,
            });
        }
        Ok(entries)
    }

    /// Repeats a read until all replicas of a shard give the same answer.
    fn read_agreed(&mut self, op: &KVSOperation, shard: usize) -> Result<Entries> {
        let mut replicas = self.session.shard_map().view().shards[shard].nodes.to_vec();
        replicas.retain(|replica| !self.lost_replicas.contains(replica));
        if replicas.is_empty() {
            return Err(error("--without leaves no replica of some keys"));
        }

        let began = Instant::now();
        loop {
            let mut answers = Vec::new();
            for &replica in &replicas {
                answers.push(self.read_at(replica, op)?);
            }
            let Some(other) = answers.iter().position(|answer| *answer != answers[0]) else {
                return Ok(answers.swap_remove(0));
            };
            if began.elapsed() > AGREEMENT_TIMEOUT {
                return Err(error(format!(
                    "{} and {} still have different values after {} seconds. Stop all other clients, and check that \
                     the replicas can reach each other",
                    self.name(replicas[0]),
                    self.name(replicas[other]),
                    AGREEMENT_TIMEOUT.as_secs()
                )));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn read_at(&mut self, replica: NodeId, op: &KVSOperation) -> Result<Entries> {
        let outcome = self.session.read_at(replica, op.clone())?;
        if !matches!(outcome, Outcome::Ok(_)) {
            let name = self.name(replica);
            return Err(error(format!(
                "{name} doesn't reply, and may have confirmed writes that no other replica has: start it. If it is \
                 lost for good, a source can be copied --without {name}"
            )));
        }
        entries_in(op, &outcome)
    }

    fn name(&self, server: NodeId) -> String {
        Names::new(self.session.config()).name(server).to_owned()
    }
}

/// Returns the entries in the outcome of a read. Fails unless the read has succeeded.
fn entries_in(op: &KVSOperation, outcome: &Outcome) -> Result<Entries> {
    let failure = || error(format!("{op}: {outcome}"));
    let Outcome::Ok(response) = outcome else {
        return Err(failure());
    };

    let mut entries = Entries::new();
    match (op, response) {
        (KVSOperation::Get(key), _) => {
            let values = response.values().ok_or_else(failure)?;
            entries.insert(key.clone(), values.iter().cloned().collect());
        }
        (_, KVSResponse::All { items, .. } | KVSResponse::Items(items)) => {
            for item in items.iter() {
                entries.insert(item.key.clone(), item.values.iter().cloned().collect());
            }
        }
        _ => {
            return Err(error(format!(
                "it can't list its keys ({outcome}), so name those to copy"
            )));
        }
    }
    entries.retain(|_, values| !values.is_empty());
    Ok(entries)
}
