//! Sentences about the values that servers have under the keys of a run's requests.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{DisplayValues, Key};
use kvs_process::process::NodeId;
use kvs_process::store::Names;

use super::requested_keys;
use crate::Runner;
use crate::words::list;

/// Says what each server has, as in "Oslo and Lima have `x = 1`."
pub(super) fn holdings(run: &Runner) -> Vec<String> {
    by_server(run, ["has", "have"], &|server, key| entry(run, server, key))
}

/// Says which servers have got new values, and which have given up keys, for example to another shard.
pub(super) fn changes(before: &Runner, after: &Runner) -> Vec<String> {
    // The narrator tells what a crash or a restart does to a server's data.
    let stays_up = |server| before.world().is_up(server) && after.world().is_up(server);

    let mut sentences = by_server(after, ["now has", "now have"], &|server, key| {
        entry(after, server, key).filter(|new| entry(before, server, key).as_ref() != Some(new))
    });
    sentences.extend(by_server(after, ["no longer has", "no longer have"], &|server, key| {
        let is_gone = entry(before, server, key).is_some() && entry(after, server, key).is_none();
        (is_gone && stays_up(server)).then(|| format!("`{key}`"))
    }));
    sentences
}

/// Returns a key with its values, if the server has any.
fn entry(run: &Runner, server: NodeId, key: &Key) -> Option<String> {
    let response = run.world().node(server).as_server()?.read(key);
    let values = response.values().filter(|values| !values.is_empty())?;
    Some(format!("`{key} = {}`", DisplayValues(values)))
}

/// Returns one sentence for each group of servers that have the same items, with the verb in the singular or plural.
fn by_server(
    run: &Runner,
    [singular, plural]: [&str; 2],
    item: &dyn Fn(NodeId, &Key) -> Option<String>,
) -> Vec<String> {
    let names = Names::new(run.config());
    let keys = requested_keys(run);

    let mut groups: Vec<(Vec<String>, Vec<String>)> = Vec::new();
    for server in run.config().server_ids() {
        let items: Vec<String> = keys.iter().filter_map(|key| item(server, key)).collect();
        if items.is_empty() {
            continue;
        }
        let name = names.name(server).into();
        match groups.iter_mut().find(|(_, others)| *others == items) {
            Some((servers, _)) => servers.push(name),
            None => groups.push((vec![name], items)),
        }
    }

    let mut sentences = Vec::new();
    for (servers, items) in groups {
        let verb = if servers.len() == 1 { singular } else { plural };
        sentences.push(format!("{} {verb} {}.", list(servers), list(items)));
    }
    sentences
}
