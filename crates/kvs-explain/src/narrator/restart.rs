//! The sentences for what has survived a server's crash, and what hasn't.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::words::{capitalize, list};

use super::changes::Vote;
use super::lists::none_of;
use crate::events::{Change, Item, LogVerb, Recorder, ServerState, Shown, Step};

/// Returns a remark on the restart that `recorder` has just recorded, if there is one to make.
pub(crate) fn remark(restart: &Step, recorder: &Recorder<'_>, config: &ClusterConfig) -> Option<String> {
    let server = recorder.servers.get(restart.node.index())?;
    if server.has_log {
        return surviving_log(restart, server, &Names::new(config));
    }
    if config.sites() <= 1 {
        return None;
    }
    let is_running_peer = |other: &&ServerState| {
        let is_peer = other.id != server.id && config.shard_index(other.id) == config.shard_index(server.id);
        is_peer && recorder.world().is_up(other.id)
    };
    let peers: Vec<&ServerState> = recorder.servers.iter().filter(is_running_peer).collect();
    last_copies(restart, &peers)
}

fn surviving_log(restart: &Step, server: &ServerState, names: &Names) -> Option<String> {
    let is_loss = |change: &Change| matches!(change, Change::Log(change) if change.verb == LogVerb::Lose);
    if !restart.marks.is_empty() {
        // The server says itself what it has found.
        None
    } else if restart.changes.iter().any(is_loss) {
        Some("It keeps only what was on its disk.".into())
    } else {
        let log = (!server.status.as_ref()?.log.is_empty()).then(|| "its log".into());
        let votes = server
            .fields
            .iter()
            .filter_map(Vote::in_field)
            .map(|vote| vote.noun(names));
        let kept: Vec<String> = log.into_iter().chain(votes).collect();
        let verb = if kept.len() == 1 { "has" } else { "have" };
        (!kept.is_empty()).then(|| capitalize(format!("{} {verb} survived on its disk.", list(kept))))
    }
}

/// Points out the values that a server has lost, and that none of its `peers` has.
fn last_copies(restart: &Step, peers: &[&ServerState]) -> Option<String> {
    let mut values = Vec::new();
    for change in &restart.changes {
        let Change::Value(Item {
            old: Some(lost),
            new: None,
        }) = change
        else {
            continue;
        };
        for value in lost.values() {
            // A peer that holds a newer value back may still show this one.
            let is_copy =
                |other: &Shown| other.name == lost.name && (other.values().contains(value) || other.is_held_back());
            let may_have = |peer: &&ServerState| peer.values.as_ref().is_none_or(|keys| keys.iter().any(is_copy));
            if !peers.iter().any(may_have) {
                values.push(format!("`{} = {value}`", lost.name));
            }
        }
    }
    (!values.is_empty()).then(|| format!("No running replica has {}.", none_of(values, "values")))
}
