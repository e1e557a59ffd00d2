//! The sentences for what a server needs, and why it doesn't get it.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{Need, Wait};
use kvs_sim::words::{capitalize, list};

use super::{NAMED_MAX, Narrator};
use crate::events::{Absence, Obstacle, Shortfall};

/// Says why a request has no reply: "To commit slot 3, Proposer1 needs 2 of 3 acceptors, but only 1 can answer.
/// Acceptor2 and Acceptor3 are down."
pub(crate) fn obstacle(obstacle: &Obstacle, narrator: &Narrator<'_>) -> String {
    match obstacle {
        Obstacle::Wait(shortfall) => lack(shortfall, narrator),
        Obstacle::Unreachable {
            from,
            to,
            why,
            outdated_map,
        } => {
            let absence = absence(&[*to], *why, *from, narrator);
            let is_across = *why == Absence::BehindWall && !is_far(*to, narrator);
            let from = narrator.name(*from);
            let to = narrator.name(*to);
            if let Some((client, epoch)) = outdated_map {
                let client = narrator.name(*client);
                format!("{client} still uses shard map {epoch}, so the request goes to {to}, but {absence}.")
            } else if *why == Absence::Held {
                format!("The message from {from} to {to} is held back.")
            } else if is_across {
                format!("{from} can't reach {to}, because a wall separates them.")
            } else {
                format!("{from} can't reach {to}, because {absence}.")
            }
        }
    }
}

/// Says what a server needs, and what it can get.
pub(super) fn lack(shortfall: &Shortfall, narrator: &Narrator<'_>) -> String {
    let Shortfall {
        server,
        wait,
        absent,
        has_lost_voter,
    } = shortfall;
    let mut text = need(wait, *server, narrator);
    if matches!(wait.need, Need::Answers(_)) && wait.among.len() > 1 {
        // Who can answer stays true while a server tries again and again. Who has answered may not.
        let is_hopeless = shortfall.is_hopeless();
        let servers = if is_hopeless {
            shortfall.in_reach()
        } else {
            wait.answered.clone()
        };
        let who = match servers[..] {
            [] => "none".into(),
            [only] if only == *server => "none of the others".into(),
            _ if servers.contains(server) => format!("only {} (counting itself)", servers.len()),
            _ => format!("only {}", servers.len()),
        };
        text += &if is_hopeless && *has_lost_voter {
            format!(", but can get {who}")
        } else if is_hopeless {
            format!(", but {who} can answer")
        } else {
            format!(", and so far has {who}")
        };
    }
    format!("{text}.{}", absences(absent, *server, narrator))
}

/// If these servers are all out of the reach of `from` for the same reason, says so: "Tokyo and Lima are down".
pub(crate) fn common_absence(absent: &[(NodeId, Absence)], from: NodeId, narrator: &Narrator<'_>) -> Option<String> {
    let &(_, why) = absent.first()?;
    let nodes: Vec<NodeId> = absent.iter().map(|(node, _)| *node).collect();
    let is_common = absent.iter().all(|(_, other)| *other == why);
    (is_common && !matches!(why, Absence::LinkCut | Absence::Held)).then(|| absence(&nodes, why, from, narrator))
}

/// States a wait, without a period: "To commit slot 3, Proposer1 needs 2 of 3 acceptors".
pub(crate) fn need(wait: &Wait, server: NodeId, narrator: &Narrator<'_>) -> String {
    format!(
        "To {}, {} needs {}",
        wait.goal,
        narrator.name(server),
        awaited(wait, server, narrator)
    )
}

/// States a wait that is over: "To commit slot 3, Proposer1 needed 2 of 3 acceptors."
pub(crate) fn needed(wait: &Wait, server: NodeId, narrator: &Narrator<'_>) -> String {
    let awaited = awaited(wait, server, narrator);
    format!("To {}, {} needed {awaited}.", wait.goal, narrator.name(server))
}

/// Says what a wait is for: "2 of 3 acceptors".
pub(crate) fn awaited(wait: &Wait, server: NodeId, narrator: &Narrator<'_>) -> String {
    match (&wait.need, &wait.among[..]) {
        (Need::Other(what), _) => what.clone(),
        (Need::Answers(_), [only]) => format!("an answer from {}", narrator.name_from(*only, server)),
        (Need::Answers(needed), _) => share(*needed, wait),
    }
}

/// Returns the clause for the last answer that a wait has needed. Returns `None` if there was nothing to count.
pub(crate) fn completed(wait: &Wait, server: NodeId, names_goal: bool) -> Option<String> {
    let Need::Answers(needed) = wait.need else { return None };
    let counting = if wait.answered.contains(&server) {
        " (counting itself)"
    } else {
        ""
    };
    let verdict = if needed == wait.among.len() {
        String::new()
    } else if names_goal {
        format!(", which is enough to {}", wait.goal)
    } else {
        ", which is enough".into()
    };
    (wait.among.len() > 1).then(|| format!("has now heard from {}{counting}{verdict}", share(needed, wait)))
}

fn share(count: usize, wait: &Wait) -> String {
    let noun = wait.noun;
    match wait.among.len() {
        total if count != total => format!("{count} of {total} {noun}s"),
        2 => format!("both {noun}s"),
        total => format!("all {total} {noun}s"),
    }
}

/// Returns a sentence for each way in which servers are out of the reach of `from`. Each begins with a space.
pub(crate) fn absences(absent: &[(NodeId, Absence)], from: NodeId, narrator: &Narrator<'_>) -> String {
    let mut text = String::new();
    let mut remaining = absent.to_vec();
    while let Some(&(_, why)) = remaining.first() {
        let alike = remaining.extract_if(.., |(_, other)| *other == why);
        let nodes: Vec<NodeId> = alike.map(|(node, _)| node).collect();
        text += &format!(" {}.", capitalize(absence(&nodes, why, from, narrator)));
    }
    text
}

/// Like [`absences`], for a sentence that has just spoken of all servers.
pub(super) fn absences_of_all(absent: &[(NodeId, Absence)], from: NodeId, narrator: &Narrator<'_>) -> String {
    let is_common = |why| absent.len() > NAMED_MAX && absent.iter().all(|(_, other)| *other == why);
    if is_common(Absence::BehindWall) {
        " They are all beyond the wall.".into()
    } else {
        absences(absent, from, narrator)
    }
}

/// Returns a clause such as "Tokyo and Lima are down", for nodes that `from` can't reach.
pub(super) fn absence(nodes: &[NodeId], why: Absence, from: NodeId, narrator: &Narrator<'_>) -> String {
    // Other servers may be absent, too, which "6 servers are down" would seem to deny.
    let is_mixed = nodes
        .iter()
        .any(|node| narrator.config.role(*node) != narrator.config.role(nodes[0]));
    let who = if is_mixed && nodes.len() > NAMED_MAX {
        list(nodes.iter().map(|node| narrator.name(*node).into()).collect())
    } else {
        narrator.name_all(nodes)
    };
    let (is, links) = if nodes.len() == 1 {
        ("is", "link")
    } else {
        ("are", "links")
    };
    match why {
        Absence::Down => format!("{who} {is} down"),
        Absence::BehindWall if nodes.iter().all(|node| is_far(*node, narrator)) => {
            format!("{who} {is} beyond the wall")
        }
        Absence::BehindWall => format!("a wall separates {who} from {}", narrator.name(from)),
        Absence::LinkCut => format!("the {links} with {who} {is} cut"),
        Absence::Paused => format!("{who} {is} paused"),
        Absence::Held => format!("a message to or from {who} is held back"),
    }
}

/// Whether a node that a wall hides from another is also beyond it for the client that the words are about.
fn is_far(node: NodeId, narrator: &Narrator<'_>) -> bool {
    narrator.config.is_server(node) && !narrator.near.contains(&node)
}
