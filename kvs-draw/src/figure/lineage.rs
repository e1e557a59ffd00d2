//! The version history of one key: a card for each write with its vector clock, and an arrow to each version that
//! descends from it directly. See figure 3 of DeCandia et al., *Dynamo*, 2007.

use kvs_process::process::NodeId;

use super::canvas::{Canvas, MARGIN, START};
use super::versions::{latest_key, writes};
use super::{Run, count};
use crate::player::{Held, ServerState};

/// The height and the greatest width of a card.
const CARD: (f64, f64) = (40.0, 230.0);
/// The least distance between the tops of two rows.
const PITCH_MIN: f64 = 60.0;
/// Up to this many rows are shown even if they need more than the available height.
const ROWS_MIN: usize = 5;
/// Only the latest versions are compared with each other.
const VERSIONS_MAX: usize = 40;

/// The value and the clock that a write has left on its server.
struct Version<'a> {
    held: &'a Held,
    client: NodeId,
    server: NodeId,
    /// The versions that it descends from directly, as indices.
    parents: Vec<usize>,
    /// The length of its longest line of ancestors.
    depth: usize,
}

/// Returns the versions of a key, in the order in which they were written.
fn versions<'a>(run: Run<'a>, states: &'a [ServerState], key: &str) -> Vec<Version<'a>> {
    let mut versions: Vec<Version<'_>> = Vec::new();
    for state in states.iter().rev() {
        if let Some(client) = state.from.filter(|from| !run.config.is_server(*from))
            && let Some(held) = state.held.iter().find(|held| held.key == key && !held.clock.is_empty())
        {
            // A write of another key leaves this one as it was.
            versions.retain(|later| later.held.clock != held.clock);
            versions.push(Version { held, client, server: state.node, parents: Vec::new(), depth: 0 });
        }
        if versions.len() == VERSIONS_MAX {
            break;
        }
    }
    versions.reverse();
    for index in 0..versions.len() {
        let is_before =
            |one: usize, other: usize| versions[one].held.clock.happened_before(&versions[other].held.clock);
        let ancestors: Vec<usize> = (0..index).filter(|earlier| is_before(*earlier, index)).collect();
        let mut parents = ancestors.clone();
        parents.retain(|parent| !ancestors.iter().any(|other| is_before(*parent, *other)));
        versions[index].depth = parents.iter().map(|parent| versions[*parent].depth + 1).max().unwrap_or(0);
        versions[index].parents = parents;
    }
    versions
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.server_states();
    let states = &states[..states.partition_point(|state| state.step <= run.player.progress())];
    let key = latest_key(run, states).unwrap_or_default();
    let versions = versions(run, states, &key);
    let Some(depths) = versions.iter().map(|version| version.depth + 1).max() else {
        return canvas.empty("No server has a value with a vector clock.");
    };
    let top = 24.0;
    let rows = depths.min(count((run.view.height - top) / PITCH_MIN).max(ROWS_MIN));
    let pitch = ((run.view.height - top) / rows as f64).clamp(PITCH_MIN, 90.0);
    let width = canvas.width;
    // The middle of a card's upper edge, and its width. None if it is too old to be shown.
    let place = |index: usize| {
        let depth = versions[index].depth;
        let in_row = |versions: &[Version<'_>]| versions.iter().filter(|other| other.depth == depth).count() as f64;
        let room = (width / in_row(&versions)).min(CARD.1 + 40.0);
        let x = width / 2.0 + room * (in_row(&versions[..index]) - (in_row(&versions) - 1.0) / 2.0);
        Some((x, top + pitch * depth.checked_sub(depths - rows)? as f64, (room - 2.0 * MARGIN).min(CARD.1)))
    };

    canvas.text("muted", (MARGIN, 10.0), START, &format!("The versions of “{key}”, and what they descend from"));
    for (index, version) in versions.iter().enumerate() {
        let Some((x, y, width)) = place(index) else { continue };
        let Version { held, client, server, parents, .. } = version;
        for (from, above, _) in parents.iter().filter_map(|parent| place(*parent)) {
            let aside = (x - from).clamp(-width / 5.0, width / 5.0);
            canvas.arrow("muted", (from + aside, above + CARD.0), (x - aside, y), 1.0);
        }
        let mut clock = Vec::new();
        for node in run.config.server_ids().filter(|node| writes(&held.clock, *node) > 0) {
            clock.push(format!("{} {}", run.name(node), writes(&held.clock, node)));
        }
        let (hue, clock) = (run.hue_of(*client), format!("[{}]", clock.join(", ")));
        let value = if held.siblings.is_empty() { held.value.clone() } else { held.siblings.join(", ") };
        let verb = if parents.len() > 1 { "merged" } else { "written" };
        let origin = format!("{verb} by {} at {}", run.name(*client), run.name(*server));
        canvas.rect(&format!("outline {hue}"), (x - width / 2.0, y), (width, CARD.0));
        canvas.text_in(&format!("strong {hue}"), (x, y + 12.0), width, &format!("{value} {clock}"));
        canvas.text_in("muted", (x, y + 29.0), width, &origin);
        let parents: Vec<&str> = parents.iter().map(|parent| versions[*parent].held.value.as_str()).collect();
        let descent = if parents.is_empty() { "nothing".into() } else { parents.join(" and ") };
        canvas.say(&format!("{value} {clock}, {origin}, descends from {descent}"));
    }
    top + pitch * (rows - 1) as f64 + CARD.0 + MARGIN
}
