//! Lists all acknowledged writes that a store has lost, where the check of durability stops at the first.
//!
//! A caption asks again in every frame, so this reads the history once, and boots each crashed server at most once.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cell::OnceCell;

use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::{ConflictResolution, Role};

use super::copies::{is_on_a_server, rebooted, receivers_of, server_has};
use super::lost_writes::{is_acknowledged, is_delete_lost, is_refused_by_now, is_write_lost};
use super::timing::may_lag;
use crate::Operation;
use crate::check::CheckedRun;

/// Returns the confirmed writes that are lost and whose key `is_relevant`, the latest first. A value `is_endangered` if
/// a server is known to have had it when it crashed, which proves that no other write had won against it.
///
/// Unlike the check of durability, this also judges a store without replicas while one of its servers is down. It
/// assumes that nobody intervenes, so a message to a server that is down saves no value.
pub fn all_lost_writes<'a>(
    run: &CheckedRun<'a>,
    is_relevant: &dyn Fn(&Key) -> bool,
    is_endangered: &dyn Fn(&Key, &Value) -> bool,
) -> Vec<&'a Operation> {
    if may_be_in_logs(run) || run.config.values.evicts() || run.config.has_transactions() {
        return Vec::new();
    }
    let operations = run.operations();
    let mut by_key: BTreeMap<&Key, Vec<usize>> = BTreeMap::new();
    for (index, operation) in operations.iter().enumerate() {
        if let Some(key) = operation.op().key()
            && !is_refused_by_now(run, index)
        {
            by_key.entry(key).or_default().push(index);
        }
    }

    let search = Search {
        run,
        operations,
        rebooted: run.config.server_ids().map(|_| OnceCell::new()).collect(),
    };
    let mut lost = Vec::new();
    for (key, history) in by_key.iter().filter(|(key, _)| is_relevant(key)) {
        lost.extend(search.lost_puts(key, history, is_endangered));
        lost.extend(search.lost_delete(key, history));
    }
    lost.sort_unstable();
    lost.into_iter().rev().map(|index| &operations[index]).collect()
}

/// Whether a confirmed write may be safe on the disks of a quorum, although no server shows it.
fn may_be_in_logs(run: &CheckedRun<'_>) -> bool {
    let CheckedRun { world, config, .. } = run;
    let has_files = |server| config.role(server) != Role::ViewService && world.disk(server).files().next().is_some();
    config.acts_as_one_copy() && config.sites() > 1 && may_lag(run) && config.server_ids().any(has_files)
}

/// In its methods, a `history` has the indices of a key's operations, without those that were refused.
struct Search<'a> {
    run: &'a CheckedRun<'a>,
    operations: &'a [Operation],
    /// For each server that is down, its state after a restart.
    rebooted: Vec<OnceCell<Option<Server>>>,
}

impl<'a> Search<'a> {
    fn lost_puts(&self, key: &Key, history: &[usize], is_endangered: &dyn Fn(&Key, &Value) -> bool) -> Vec<usize> {
        let mut gone = self.unreplaced_puts(key, history);
        gone.retain(|(_, value)| !self.has_copy(key, value));

        // If any write of the key is left, it may have won a conflict against the one that is gone.
        let mut writes = history.iter().rev().filter(|index| self.op(**index).is_write());
        let is_key_lost = !gone.is_empty() && writes.all(|write| self.is_put_without_copy(*write, key));
        gone.retain(|(put, value)| is_key_lost || is_endangered(key, value) || is_write_lost(self.run, *put));
        gone.into_iter().map(|(put, _)| put).collect()
    }

    /// Returns the confirmed puts that no later write has replaced, with their values.
    fn unreplaced_puts(&self, key: &Key, history: &[usize]) -> Vec<(usize, &'a Value)> {
        // Siblings are only replaced by a client that has seen them.
        let keeps_siblings = self.run.config.conflict_resolution() == Some(ConflictResolution::Siblings);
        let mut seen: BTreeSet<(NodeId, &Value)> = BTreeSet::new();
        let mut unreplaced = Vec::new();
        for &index in history {
            let client = self.operations[index].client();
            if !self.op(index).is_write() {
                seen.extend(self.values_read(index).iter().map(|value| (client, value)));
                continue;
            }

            let is_confirmed = is_acknowledged(self.run, index);
            if is_confirmed || !self.is_put_without_copy(index, key) {
                unreplaced.retain(|(_, value)| keeps_siblings && !seen.contains(&(client, *value)));
            }
            if is_confirmed && let Some(value) = self.value_put(index) {
                seen.insert((client, value));
                unreplaced.push((index, value));
            }
        }
        unreplaced
    }

    /// Returns the newest write of a key if it is a delete that is lost, so that a deleted value is back.
    fn lost_delete(&self, key: &Key, history: &[usize]) -> Option<usize> {
        let newest = *history.iter().rfind(|index| self.op(**index).is_write())?;
        let mut values = history.iter().filter_map(|index| self.value_put(*index));
        let is_lost = matches!(self.op(newest), KVSOperation::Delete(_))
            && values.any(|value| self.has_copy(key, value))
            && is_delete_lost(self.run, newest, key);
        is_lost.then_some(newest)
    }

    fn op(&self, index: usize) -> &'a KVSOperation {
        self.operations[index].op()
    }

    fn value_put(&self, index: usize) -> Option<&'a Value> {
        match self.op(index) {
            KVSOperation::Put(_, value) | KVSOperation::PutIf(_, value, _) => Some(value),
            _ => None,
        }
    }

    fn values_read(&self, index: usize) -> &'a [Value] {
        match self.run.ended(index).map(|ended| &ended.outcome) {
            Some(Outcome::Ok(response)) => response.values().unwrap_or_default(),
            _ => &[],
        }
    }

    fn is_put_without_copy(&self, index: usize, key: &Key) -> bool {
        self.value_put(index).is_some_and(|value| !self.has_copy(key, value))
    }

    fn has_copy(&self, key: &Key, value: &Value) -> bool {
        let will_recover = |node: NodeId| {
            let server = self.rebooted[node.index()].get_or_init(|| rebooted(self.run.world, node));
            server.as_ref().is_some_and(|server| server_has(server, key, value))
        };
        is_on_a_server(self.run, key, value, will_recover)
            || receivers_of(self.run, key, value).any(|receiver| self.run.world.is_up(receiver))
    }
}
