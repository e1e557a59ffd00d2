//! Presents the data of a server as lines of text, which a story compares to see what a step has changed.
//!
//! A line is either a key with its value (`x = 1`), or a field of the server's process as `Debug` prints it
//! (`votes: 2`). Fields are the fallback for servers that don't expose their storage.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, Server, fields};
use kvs_process::status::StorageRef;
use kvs_process::store::{ClusterConfig, Node};

use crate::world::World;

/// The longest line, in bytes, that a sentence quotes.
const LINE_LENGTH_MAX: usize = 120;

/// Returns the data of a server, with one line per key or field. Returns no lines while the server is down.
pub fn contents(world: &World, node: NodeId) -> Vec<String> {
    let Some(server) = running_server(world, node) else {
        return Vec::new();
    };
    if server.has_storage() {
        values(server)
    } else {
        fields(server)
    }
}

/// Returns the data of a server as a story shows it. Values include the timestamp or version that resolves conflicts.
pub(super) fn data_lines(config: &ClusterConfig, world: &World, node: NodeId) -> Vec<String> {
    let Some(server) = running_server(world, node) else {
        return Vec::new();
    };
    if shows_debug_fields(config, server) {
        return fields(server);
    }

    let mut lines = values(server);
    let StorageRef::Lattice(lattices) = server.storage() else {
        return lines;
    };
    for (key, stored) in lattices.iter() {
        let Some(line) = lines.iter_mut().find(|line| key_of(line) == key.as_str()) else {
            continue;
        };
        if let Some(timestamp) = stored.timestamp() {
            *line += &format!(" with the timestamp {timestamp}");
        } else if let Some(version) = stored.version() {
            *line += &format!(" v{}", version.lamport);
        }
        if server.held_back(key).is_some() {
            *line += " (held back from readers)";
        }
    }
    lines
}

/// Whether a story shows the `Debug` fields of a server's process.
///
/// `Debug` fields only mean something to the author of the code, so they are a last resort for servers that expose
/// neither their storage nor any status fields. They are also only shown in runs that catch panics in the user's code,
/// as tests and the CLI do.
pub(super) fn shows_debug_fields(config: &ClusterConfig, server: &Server) -> bool {
    config.custom.guard.is_some() && !server.has_storage() && server.status().into_fields().is_empty()
}

fn running_server(world: &World, node: NodeId) -> Option<&Server> {
    match &**world.node(node) {
        Node::Server(server) if world.is_up(node) => Some(server),
        _ => None,
    }
}

fn values(server: &Server) -> Vec<String> {
    // A state machine without keys lists its state under the empty key, which isn't worth showing.
    server
        .lines()
        .iter()
        .map(|line| line.trim_start_matches("\"\" = ").into())
        .collect()
}

/// Returns `x` for the line `x = 1`, and the empty string for a line without a key.
pub(super) fn key_of(line: &str) -> &str {
    line.split_once(" = ").map_or("", |(key, _)| key)
}

/// Returns `votes` for the line `votes: 2`, and `state` for a line without a field name.
pub(super) fn field_name(line: &str) -> &str {
    line.split_once(": ").map_or("state", |(name, _)| name)
}

/// Formats a changed line for use in a sentence. A long line becomes "a new value for `x`".
pub(super) fn abridge(line: &str) -> String {
    if line.len() > LINE_LENGTH_MAX {
        let name = line.split_once(" = ").map_or(field_name(line), |(key, _)| key);
        format!("a new value for `{name}`")
    } else if line.contains(" = ") {
        line.into()
    } else {
        // Without backticks, the colon of `votes: 2` would seem to belong to the sentence.
        format!("`{line}`")
    }
}
