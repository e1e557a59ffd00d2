//! The sentences for how a request ends: what its client gets, why, and after how long.

use alloc::string::{String, ToString};

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::words::{counted, list, span};
use kvs_sim::world::World;

use super::consequence;
use crate::events::{Absence, Obstacle};
use crate::lesson::{Basis, Blocker, Circumstance, Consequence, Cost, Delay, Reply, RequestEnd, RequestEnding, Spread};
use crate::narrator::{Narration, Narrator, Topic, join, requests, waits};

pub(super) fn narrate(
    request: &RequestEnding,
    consequences: &[Consequence],
    narrator: &Narrator<'_>,
    world: &World,
) -> Narration {
    let visited = request.reply().map_or(&[][..], |reply| &reply.visited);
    let contact = visited.iter().copied().rfind(|node| narrator.config.is_server(*node));
    let narrator = narrator.beside(request.client, contact, world);

    let apart = consequences.iter().rposition(|found| is_loss_apart(found, request));
    let (losses, own) = consequences.split_at(apart.map_or(0, |last| last + 1));
    let mut narration = outcome(request, own, &narrator, world);
    if !losses.is_empty() {
        narration.lead_with(consequence::causes(losses, &narrator, world));
        narration.lead_with(consequence::headline(losses));
    }
    narration
}

/// Whether a consequence is a loss that faults have caused during a request, and that doesn't explain its reply.
fn is_loss_apart(consequence: &Consequence, request: &RequestEnding) -> bool {
    match consequence {
        Consequence::LostWrites { lost, .. } => {
            let is_served = request.reply().is_some_and(|reply| reply.outcome.is_success());
            !is_served || lost.iter().any(|lost| Some(&lost.write.key) != request.op.key())
        }
        Consequence::Discarded(_) => true,
        _ => false,
    }
}

fn outcome(request: &RequestEnding, consequences: &[Consequence], narrator: &Narrator<'_>, world: &World) -> Narration {
    let reply = match &request.end {
        RequestEnd::Reply(reply) => reply,
        RequestEnd::Silence { timeout, blocker } => {
            let timeout = timeout.as_ref().map(|(at, outcome)| (at.since(request.began), outcome));
            return silence(request, timeout, blocker.as_deref(), narrator);
        }
    };

    let result = requests::outcome(narrator.name(request.client), Some(&request.op), &reply.outcome);
    let mut narration = match consequences.first() {
        Some(gravest) => {
            let mut narration = Narration::new(with_consequence(&result, gravest, request.op.is_write()));
            narration.add(Topic::Cause, consequence::causes(consequences, narrator, world));
            // Only the replica knows why it hides a write.
            if let Some(hidden @ Basis::HiddenWrite(..)) = &reply.basis {
                narration.add(Topic::Cause, narrator.sentence(basis(hidden, narrator)));
            }
            narration
        }
        None => plain_reply(result, request, reply, narrator),
    };
    narration.add(Topic::Cost, cost(request, reply));
    narration
}

fn with_consequence(result: &str, gravest: &Consequence, is_write: bool) -> String {
    let summary = consequence::summary(gravest);
    match gravest {
        Consequence::LostConflict(_) if is_write => format!("{result}, but no replica keeps it."),
        Consequence::Disagreement { .. } => format!("{result}, but {summary}."),
        Consequence::Resolution { .. } | Consequence::Agreement { .. } if is_write => {
            format!("{result}, and {summary}.")
        }
        Consequence::Agreement { .. } => format!("{result}."),
        _ => format!("{result}: {summary}."),
    }
}

fn plain_reply(result: String, request: &RequestEnding, reply: &Reply, narrator: &Narrator<'_>) -> Narration {
    let mut narration = Narration::new(result + ".");
    if let Some(found) = &reply.delay {
        narration.add(Topic::Cause, narrator.sentence(delay(found, request, narrator)));
    }
    if let Some(found) = &reply.basis {
        narration.add(Topic::Cause, narrator.sentence(basis(found, narrator)));
    }
    if let Some(found) = &reply.spread {
        let topic = match found {
            Spread::Complete { .. } => Topic::Lag,
            Spread::Incomplete { .. } => Topic::Cause,
        };
        narration.add(topic, narrator.sentence(spread(found, narrator)));
    }
    narration
}

fn delay(delay: &Delay, request: &RequestEnding, narrator: &Narrator<'_>) -> String {
    let client = narrator.name(request.client);
    match delay {
        Delay::Election(leader) => format!(
            "The request had to wait until {} had taken over.",
            narrator.name(*leader)
        ),
        Delay::Obstacle(_, Obstacle::Unreachable { from, to, .. }) => {
            format!(
                "{} couldn't reach {}, which delayed the request.",
                narrator.name(*from),
                narrator.name(*to)
            )
        }
        Delay::Obstacle(_, Obstacle::Wait(shortfall)) => {
            let awaited = waits::awaited(&shortfall.wait, shortfall.server, narrator);
            format!("At first, {} couldn't get {awaited}.", narrator.name(shortfall.server))
        }
        Delay::Redirect(server) => format!(
            "At first, {} told {client} to ask another server.",
            narrator.name(*server)
        ),
        Delay::Retry => format!("{client} had to send the request again."),
    }
}

fn basis(basis: &Basis, narrator: &Narrator<'_>) -> String {
    match basis {
        Basis::Decision(server, mark) => format!("{} {}.", narrator.name(*server), mark.0),
        Basis::Timeout(server, timer) => format!("{} {}.", narrator.name(*server), timer.label()),
        Basis::Wait(server, wait) => waits::needed(wait, *server, narrator),
        Basis::HiddenWrite(server, wait) => waits::need(wait, *server, narrator) + ".",
        Basis::Alone(_) if narrator.config.servers == 1 => String::new(),
        Basis::Alone(server) => format!("{} replied without waiting for another server.", narrator.name(*server)),
        Basis::Forwarded(entry, owner) => {
            format!(
                "{} passed the request on to {}.",
                narrator.name(*entry),
                narrator.name(*owner)
            )
        }
    }
}

fn spread(spread: &Spread, narrator: &Narrator<'_>) -> String {
    match spread {
        Spread::Complete { after, .. } if *after < Span::from_ms(1) => String::new(),
        Spread::Complete {
            after,
            is_executed,
            noun,
        } => {
            let verb = if *is_executed { "executes" } else { "gets" };
            format!("The last {noun} {verb} the write {} after the reply.", span(*after))
        }
        Spread::Incomplete {
            holder,
            lacking,
            absent,
            after,
        } => {
            let is_near_behind_wall =
                |(server, why): &(NodeId, Absence)| *why == Absence::BehindWall && narrator.near.contains(server);
            if absent.len() == lacking.len()
                && !absent.iter().any(is_near_behind_wall)
                && let Some(absence) = waits::common_absence(absent, *holder, narrator)
            {
                return format!("{absence}, and can't get the write for now.");
            }
            let later = span(Span::from_secs(after.as_us() / 1_000_000));
            let who = narrator.name_all(lacking);
            let absences = waits::absences(absent, *holder, narrator);
            format!("Unless something changes, {who} will still lack the write {later} later.{absences}")
        }
    }
}

/// Says how long the reply has taken, and what it has waited for.
fn cost(request: &RequestEnding, reply: &Reply) -> String {
    let subject = if request.began > request.called {
        "Once it was sent, the request"
    } else {
        "The request"
    };
    let latency = span(reply.at.since(request.began));
    let Some(Cost { messages, syncs }) = reply.cost else {
        return format!("{subject} took {latency}.");
    };

    let mut parts = vec![match messages {
        0 => return "No server was asked.".to_string(),
        1..=2 => counted(messages, "message"),
        _ => format!("{messages} messages in a row"),
    }];
    if syncs > 0 {
        parts.push(counted(syncs, "disk sync"));
    }
    format!("{subject} took {latency}: {}.", list(parts))
}

fn silence(
    request: &RequestEnding,
    timeout: Option<(Span, &Outcome)>,
    found: Option<&Blocker>,
    narrator: &Narrator<'_>,
) -> Narration {
    let client = narrator.name(request.client);
    let mut narration = Narration::new(match timeout {
        Some((_, Outcome::Maybe | Outcome::MaybeClosed)) => format!("{client} gets no reply: {}.", requests::UNKNOWN),
        _ => format!("{client} gets no reply."),
    });
    if let Some(found) = found {
        let text = join([blocker(found, narrator), alternatives(found, narrator)]);
        narration.add(Topic::Cause, narrator.sentence(text));
    }

    if let Some((wait, _)) = timeout {
        let can_be_repaired = found
            .is_some_and(|found| found.obstacle.is_lasting() && found.circumstance != Some(Circumstance::BeyondRepair));
        let condition = if can_be_repaired { "Without a repair, " } else { "" };
        let queue = if request.began > request.called {
            "waits for the earlier request, and then "
        } else {
            ""
        };
        let text = format!("{condition}{client} {queue}gives up after {}.", span(wait));
        narration.add(Topic::Cost, text);
    }
    narration
}

/// Says why a client gets no reply.
pub(super) fn blocker(blocker: &Blocker, narrator: &Narrator<'_>) -> String {
    let client = narrator.name(blocker.client);
    match (&blocker.circumstance, &blocker.obstacle) {
        (Some(Circumstance::Isolated(absent)), _) => {
            format!(
                "{client} can't reach any server.{}",
                waits::absences_of_all(absent, blocker.client, narrator)
            )
        }
        (Some(Circumstance::OnlyServer), Obstacle::Unreachable { to, why, .. }) => {
            let absence = waits::absence(&[*to], *why, blocker.client, narrator);
            format!("{client} only tries {}, and {absence}.", narrator.name(*to))
        }
        (Some(Circumstance::OnlyServerForWrite { .. }), Obstacle::Unreachable { to, why, .. }) => {
            let absence = waits::absence(&[*to], *why, blocker.client, narrator);
            format!(
                "For a write, {client} only tries {}, and {absence}.",
                narrator.name(*to)
            )
        }
        (Some(Circumstance::BeyondRepair), Obstacle::Wait(shortfall)) => {
            let need = waits::need(&shortfall.wait, shortfall.server, narrator);
            format!("{need}. Even with all servers up and no wall, {client} would get no reply.")
        }
        (_, obstacle) => waits::obstacle(obstacle, narrator),
    }
}

/// Says why another server wouldn't help. Otherwise, it would seem that the client has only picked the wrong one.
fn alternatives(blocker: &Blocker, narrator: &Narrator<'_>) -> String {
    let failover = match blocker.circumstance {
        Some(Circumstance::OnlyServerForWrite { fails_over: true }) => {
            "Sent elsewhere, the write could take effect twice, so only the next request moves on."
        }
        _ => "",
    };
    let nearby = blocker.nearby.as_ref().map(|shortfall| {
        let client = narrator.name(blocker.client);
        let server = narrator.name(shortfall.server);
        let awaited = waits::awaited(&shortfall.wait, shortfall.server, narrator);
        format!(
            "On {client}'s side, {server} can't get {awaited} to {}.",
            shortfall.wait.goal
        )
    });
    let view = blocker.lost_view_service.map(|service| frozen_view(service, narrator));
    join([failover, &nearby.unwrap_or_default(), &view.unwrap_or_default()])
}

pub(super) fn frozen_view(service: NodeId, narrator: &Narrator<'_>) -> String {
    format!("While {} is down, the view can't change.", narrator.name(service))
}
