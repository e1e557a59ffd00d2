//! The sentences that put a step of a fault's story into context, such as that a new leader has a rival.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::status::Need;
use kvs_sim::words::{capitalize, list};
use kvs_sim::world::World;

use crate::events::{
    Change, HELD_BACK, Item, LogVerb, Recorder, ServerState, Step, Trigger, leader_after, successor_of,
};
use crate::narrator::{Narrator, changes};

/// The most values that a remark lists.
const VALUES_MAX: usize = 3;

/// Returns a remark on the step that `recorder` has just recorded, if there is one to make.
pub(crate) fn on(step: &Step, recorder: &Recorder<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let server = recorder.servers.get(step.node.index())?;
    let config = narrator.config;
    let is_peer =
        |other: &&ServerState| other.id != server.id && config.shard_index(other.id) == config.shard_index(server.id);
    let peers: Vec<&ServerState> = recorder
        .servers
        .iter()
        .filter(is_peer)
        .filter(|peer| recorder.world().is_up(peer.id))
        .collect();

    let world = recorder.world();
    let successor = server
        .term()
        .and_then(|term| leader_after(term, server.id, world, config));
    match step.trigger {
        Trigger::Crash { .. } if server.leads() && successor.is_none() && config.group_size() > 1 => {
            Some(format!("It was {}.", changes::with_article(server.role()?)))
        }
        Trigger::Boot if server.has_log => surviving_log(step, server),
        Trigger::Boot if config.sites() > 1 => last_copies(step, &peers),
        _ if step.changes.iter().any(Change::is_election) => rival(server, &peers, world, narrator),
        _ => ended_wait(step, narrator).or_else(|| overwritten(step, narrator)),
    }
}

fn surviving_log(restart: &Step, server: &ServerState) -> Option<String> {
    let is_loss = |change: &Change| matches!(change, Change::Log(change) if change.verb == LogVerb::Lose);
    if !restart.marks.is_empty() {
        // The server says itself what it has found.
        None
    } else if restart.changes.iter().any(is_loss) {
        Some("It keeps only what was on its disk.".into())
    } else {
        let log = (!server.status.as_ref()?.log.is_empty()).then(|| "its log".into());
        let votes = server.fields.iter().filter_map(|field| changes::vote_noun(field));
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
            old: Some(line),
            new: None,
        }) = change
        else {
            continue;
        };
        // A peer may have the value as one of its siblings, or with a note.
        let (key, value) = line.split_once(" = ")?;
        let value = value.split(' ').next()?;
        let is_copy = |other: &String| other.strip_prefix(key).is_some_and(|rest| rest.contains(value));
        let may_have = |peer: &&ServerState| peer.values.as_ref().is_none_or(|lines| lines.iter().any(is_copy));
        if !value.starts_with('{') && !peers.iter().any(may_have) && values.len() < VALUES_MAX {
            values.push(format!("`{key} = {value}`"));
        }
    }
    (!values.is_empty()).then(|| format!("No running replica has {}.", list(values)))
}

fn rival(leader: &ServerState, peers: &[&ServerState], world: &World, narrator: &Narrator<'_>) -> Option<String> {
    let rival = peers
        .iter()
        .find(|peer| successor_of(peer.id, world, narrator.config) == Some(leader.id))?;
    let role = changes::with_article(rival.role()?);
    Some(format!(
        "{} doesn't know this, and **still considers itself {role}.**",
        narrator.name(rival.id)
    ))
}

/// Says what a server was waiting for, if its values change as that wait ends.
fn ended_wait(step: &Step, narrator: &Narrator<'_>) -> Option<String> {
    step.changes.iter().find(|change| matches!(change, Change::Value(_)))?;
    let wait = step.ended_waits.first()?;
    let Need::Other(what) = &wait.need else { return None };
    Some(format!(
        "To {}, {} had to wait for {what}.",
        wait.goal,
        narrator.name(step.node)
    ))
}

/// Names the value that a server gives up when it decides a conflict.
fn overwritten(step: &Step, narrator: &Narrator<'_>) -> Option<String> {
    let [
        Change::Value(Item {
            old: Some(old),
            new: Some(new),
        }),
    ] = &step.changes[..]
    else {
        return None;
    };
    let has_decided = !step.decisions(narrator.config).is_empty();
    let has_siblings = new.contains('{');
    let is_held_back = new.ends_with(HELD_BACK);
    (has_decided && !has_siblings && !is_held_back).then(|| format!("That overwrites `{old}`."))
}
