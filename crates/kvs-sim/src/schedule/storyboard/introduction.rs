//! Describes the state in which a scene begins.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{DisplayValues, Key};
use kvs_process::process::NodeId;
use kvs_process::status::ServerRole;
use kvs_process::store::Names;

use crate::Runner;
use crate::words::list;

/// A sentence is left out if it would make the text longer than this many bytes.
const LEN_MAX: usize = 200;

/// Names the leader or coordinator, and says what each server has under the keys that have been requested.
pub(super) fn describe(run: &Runner) -> String {
    let names = Names::new(run.config());
    // A sharded store may have a leader for each shard.
    let leader = run.config().sharding.is_none().then(|| run.leader()).flatten();
    let role_of = |server: NodeId| run.world().node(server).status().role;
    let coordinates = |server: &NodeId| role_of(*server) == Some(ServerRole::Coordinator);
    let in_charge = leader.or_else(|| run.config().server_ids().find(coordinates));
    let introduce = |server: NodeId| Some(format!("{} is the {}.", names.name(server), role_of(server)?.name()));
    let mut sentences = Vec::from_iter(in_charge.and_then(introduce));
    if run.history().operations().is_empty() {
        sentences.push("The store is still empty.".into());
    }
    for sentence in holdings(run, &names) {
        if sentences.concat().len() + sentence.len() < LEN_MAX {
            sentences.push(sentence);
        }
    }
    sentences.join(" ")
}

/// Returns a sentence for each group of servers that have the same values, as in "Oslo and Lima have `x = 1`."
fn holdings(run: &Runner, names: &Names) -> Vec<String> {
    let requests = run.history().operations().iter();
    let keys: SortedSet<&Key> = requests.filter_map(|request| request.op().key()).collect();

    let mut groups: Vec<(Vec<String>, Vec<String>)> = Vec::new();
    for server in run.config().server_ids() {
        let entries: Vec<String> = keys.iter().filter_map(|key| entry(run, server, key)).collect();
        let name = names.name(server).into();
        match groups.iter_mut().find(|(_, others)| *others == entries) {
            Some((servers, _)) => servers.push(name),
            None if entries.is_empty() => {}
            None => groups.push((vec![name], entries)),
        }
    }

    let sentence = |(servers, entries): (Vec<String>, Vec<String>)| {
        let verb = if servers.len() == 1 { "has" } else { "have" };
        format!("{} {verb} {}.", list(servers), list(entries))
    };
    groups.into_iter().map(sentence).collect()
}

/// Returns a key with its values, if the server has any.
fn entry(run: &Runner, server: NodeId, key: &Key) -> Option<String> {
    let response = run.world().node(server).as_server()?.read(key);
    let values = response.values().filter(|values| !values.is_empty())?;
    Some(format!("`{key} = {}`", DisplayValues(values)))
}
