//! Describes servers in words: briefly for the stage, and fully for screen readers.

use kvs_player::{queue_length, term_or_activity};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{EntryState, LogEntry, ShardStatus, StatusSnapshot};
use kvs_process::store::ClusterConfig;
use kvs_sim::words::{counted, list};
use kvs_sim::world::World;

use super::moves::moves_of;
use crate::disk_view;
use crate::stage::rumor::RumorState;
use crate::stage::view::ClusterView;

/// The shortest request queue that is shown. A shorter one would flicker with every request.
pub(in crate::stage) const QUEUE_LENGTH_MIN: usize = 2;
/// If a server has more keys than this, screen readers hear only how many there are.
const LISTED_MAX: usize = 12;

/// Says in a few words what a server is busy with, if anything.
pub(in crate::stage) fn describe_activity(view: &ClusterView<'_>, server: NodeId) -> Option<String> {
    let status = view.world.node(server).status();
    if let Some(shards) = status.shards
        && let Some(words) = describe_resharding(view.config, server, shards)
    {
        return Some(words);
    }
    let queued = queue_length(view.world, server);
    if queued >= QUEUE_LENGTH_MIN {
        Some(format!("{queued} waiting"))
    } else if view.config.servers == 1 && has_unsynced_values(view.world, server) {
        // Runs with several servers are rarely about the disk.
        Some("not on disk yet".into())
    } else {
        (status.waiting > 0).then(|| format!("{} waiting", status.waiting))
    }
}

fn hot_rumors(view: &ClusterView<'_>, server: NodeId) -> Option<String> {
    let count = view.world.node(server).status().spreading;
    (count > 0 && view.config.replication().gossips()).then(|| counted(count, "hot rumor"))
}

/// Says which part a server has in the rumor of the latest write. The text starts with a space.
fn describe_rumor(view: &ClusterView<'_>, server: NodeId) -> Option<String> {
    let rumor = view.rumor()?;
    let verb = match rumor.state_of(server)? {
        RumorState::Unheard => "hasn't heard",
        RumorState::Spreading => "spreads",
        RumorState::Stopped => "has stopped spreading",
    };
    Some(format!(" It {verb} the latest rumor about {}.", rumor.write.key))
}

/// Says which keys a new shard map moves to a server, or away from it. Each sentence starts with a space.
fn describe_moves(view: &ClusterView<'_>, server: NodeId) -> String {
    let mut words = String::new();
    for moved in moves_of(view, server) {
        let keys = match moved.keys.len() {
            ..=LISTED_MAX => list(moved.keys.iter().map(ToString::to_string).collect()),
            count => counted(count, "key"),
        };
        words += &format!(" Moving {}: {keys}.", moved.route());
    }
    words
}

fn has_unsynced_values(world: &World, node: NodeId) -> bool {
    let has_values = |server: &Server| !server.storage().keys().is_empty();
    disk_view::describe_unsynced(world.disk(node)).is_some() && world.node(node).as_server().is_some_and(has_values)
}

/// Describes a server that is moving keys after a change of the shard map, or that is not in the map at all.
fn describe_resharding(config: &ClusterConfig, server: NodeId, shards: ShardStatus<'_>) -> Option<String> {
    if shards.waits_for.is_some() {
        return Some("waits for keys".into());
    }
    if shards.is_handing_over {
        return Some("hands keys over".into());
    }

    let view = shards.map.view();
    // A server is a spare if it isn't in the shard map. But if each shard is a consensus group, the map lists only the
    // servers that clients talk to, so look for the server's shard in the map instead.
    let shard = if config.has_groups() {
        view.shard(&config.home_shard(server)?)
    } else {
        view.shard_of(server)
    };
    shard.is_none().then(|| "spare".into())
}

/// Describes a server in sentences, for screen readers.
pub(in crate::stage) fn describe_server(view: &ClusterView<'_>, server: NodeId) -> String {
    let world = view.world;
    let name = view.name(server);
    let role = view.config.role(server).title();
    if !world.is_up(server) {
        return format!("{name}, {role}, down. Its memory is gone.");
    }

    let node = world.node(server);
    let state = if world.is_paused(server) { "paused" } else { "up" };
    let values = node
        .as_server()
        .map_or_else(|| "It keeps no values.".into(), describe_values);
    let mut words = format!("{name}, {role}, {state}. {values}");
    if let Some(status) = node.status().snapshot() {
        words += &describe_protocol(&status);
    }
    words.extend(describe_rumor(view, server));
    if let Some(rumors) = hot_rumors(view, server) {
        words += &format!(" It has {rumors}.");
    }
    words += &describe_moves(view, server);
    if let Some(unsynced) = disk_view::describe_unsynced(world.disk(server)) {
        words += &format!(" On its disk: {unsynced}.");
    }
    if world.queue_length(server) > 0 {
        words += &format!(" Messages to handle: {}.", world.queue_length(server));
    }
    words
}

fn describe_values(server: &Server) -> String {
    if server.hides_values() {
        return "It doesn't show its values.".into();
    }
    let lines = stored_lines(server);
    match lines.len() {
        0 => "It stores nothing.".into(),
        1..=LISTED_MAX => format!("It stores {}.", lines.join(", ")),
        count => format!("It stores {count} keys."),
    }
}

/// Returns a line such as `x = 1` for each key. Concurrent values ("siblings") get a line each, if there are few enough
/// to list.
fn stored_lines(server: &Server) -> Vec<String> {
    match server.siblings() {
        Some(siblings) if siblings.len() <= LISTED_MAX => {
            siblings.iter().map(|(key, value)| format!("{key} = {value}")).collect()
        }
        _ => server.lines(),
    }
}

/// Describes a server's role, votes and log. The text starts with a space, ready to be appended.
fn describe_protocol(status: &StatusSnapshot) -> String {
    let mut words = match term_or_activity(status) {
        Some(term) => format!(" It is {}, {term}.", status.role.name()),
        None => format!(" It is {}.", status.role.name()),
    };
    if let Some((has, needs)) = status.votes {
        words += &format!(" It has {has} of the {needs} votes that it needs.");
    }
    if !status.log.is_empty() {
        let slots: Vec<String> = status.log.iter().map(describe_entry).collect();
        words += &format!(" Its log: {}.", slots.join("; "));
    }
    words
}

fn describe_entry(entry: &LogEntry) -> String {
    let LogEntry {
        index,
        command,
        term,
        state,
    } = entry;
    let Some(command) = command else {
        return format!("slot {index} is not known");
    };
    let state = match state {
        EntryState::Hole => "missing",
        EntryState::Proposed => "proposed",
        EntryState::Accepted => "accepted",
        EntryState::Chosen => "chosen",
        EntryState::Applied => "applied",
    };
    match term {
        Some(term) => format!("slot {index}: {command}, {state} under {term}"),
        None => format!("slot {index}: {command}, {state}"),
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::replication::LogCommand;
    use kvs_process::status::{Ballot, ServerRole, ServerStatus, Term};

    use super::*;

    #[test]
    fn a_log_is_described_for_screen_readers() {
        let term = Some(Term::Ballot(Ballot { num: 2, proposer_id: 1 }));
        let entry = |index, state| LogEntry {
            index,
            command: Some(LogCommand::Noop),
            term,
            state,
        };
        let hole = LogEntry {
            command: None,
            ..entry(2, EntryState::Hole)
        };
        let log = vec![entry(1, EntryState::Applied), hole, entry(3, EntryState::Accepted)];
        let leader = StatusSnapshot {
            term,
            log,
            ..ServerStatus::new(ServerRole::Leader).snapshot().unwrap()
        };
        let words = " It is leader, 2.1. Its log: slot 1: no-op, applied under 2.1; slot 2 is not known; \
                     slot 3: no-op, accepted under 2.1.";
        assert_eq!(describe_protocol(&leader), words);
    }

    #[test]
    fn a_candidate_has_votes() {
        let candidate = ServerStatus {
            votes: Some((1, 2)),
            ..ServerStatus::new(ServerRole::Candidate).in_term(2_u8)
        };
        let words = " It is candidate, term 2. It has 1 of the 2 votes that it needs.";
        assert_eq!(describe_protocol(&candidate.snapshot().unwrap()), words);
    }
}
