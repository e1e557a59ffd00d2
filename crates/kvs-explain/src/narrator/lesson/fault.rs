//! The sentences for how a fault or a repair ends: what clients can do, and why.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_sim::words::{capitalize, list};
use kvs_sim::world::World;

use super::{consequence, request};
use crate::events::Obstacle;
use crate::lesson::{Access, Blocker, Consequence, Coping, FaultEnding};
use crate::narrator::lists::{all_of, none_of, quote_keys};
use crate::narrator::{Narration, Narrator, Topic, join, waits};

/// If all keys fare alike and there are more than this, a sentence only counts them.
const KEYS_NAMED_MAX: usize = 3;

pub(super) fn narrate(
    fault: &FaultEnding,
    consequences: &[Consequence],
    narrator: &Narrator<'_>,
    world: &World,
) -> Narration {
    let access = access(fault, narrator);
    let explain = |blocker: &Blocker| request::blocker(blocker, &narrator.beside(blocker.client, None, world));
    if !consequences.is_empty() {
        let mut narration = Narration::new(consequence::headline(consequences));
        narration.add(Topic::Cause, consequence::causes(consequences, narrator, world));
        if let [_, .., agreement @ Consequence::Agreement { .. }] = consequences {
            narration.add(Topic::Cause, capitalize(consequence::summary(agreement) + "."));
        }
        narration.add(Topic::Cause, access);
        // That a server is out of reach is plain from the fault, but not what a running one waits for.
        let waits = fault
            .blockers
            .iter()
            .filter(|blocker| matches!(blocker.obstacle, Obstacle::Wait(_)));
        narration.add(Topic::Cause, narrator.sentence(join(waits.map(explain))));
        return narration;
    }

    let mut causes = Vec::new();
    causes.extend(
        fault
            .new_leader
            .map(|leader| format!("{} has taken over.", narrator.name(leader))),
    );
    causes.extend(fault.blockers.iter().map(explain));
    causes.extend(fault.coping.as_ref().map(|found| coping(found, narrator)));
    if !fault.unneeded.is_empty() {
        causes.push(format!(
            "For now, requests don't need {}.",
            narrator.name_all(&fault.unneeded)
        ));
    }
    causes.extend(
        fault
            .lost_view_service
            .map(|service| request::frozen_view(service, narrator)),
    );

    let mut narration = Narration::new(access);
    narration.add(Topic::Cause, narrator.sentence(join(causes)));
    narration
}

/// Says what each client can do. Clients that can do the same share their sentence, and those in trouble come first.
fn access(fault: &FaultEnding, narrator: &Narrator<'_>) -> String {
    let all = &fault.access;
    let mut by_client: Vec<&[Access]> = all.chunk_by(|one, other| one.client == other.client).collect();
    by_client.sort_by_key(|of_client| of_client.iter().all(|access| access.can_read && access.can_write));

    let mut sides: Vec<(Vec<NodeId>, String)> = Vec::new();
    for of_client in by_client {
        let client = of_client[0].client;
        let own = abilities(of_client, !fault.untried.contains(&client));
        match sides.iter_mut().find(|(_, other)| *other == own) {
            Some((clients, _)) => clients.push(client),
            None => sides.push((vec![client], own)),
        }
    }
    let mut sentences: Vec<String> = Vec::new();
    for (clients, abilities) in &sides {
        sentences.push(format!("{} {abilities}.", name_clients(clients, narrator)));
    }

    let delayed = all.iter().filter(|access| access.must_fail_over);
    let mut delayed: Vec<String> = delayed
        .map(|access| format!("{}'s", narrator.name(access.client)))
        .collect();
    delayed.dedup();
    if !delayed.is_empty() {
        sentences.push(format!("But {} next write may time out.", list(delayed)));
    }
    if !all.is_empty() && !fault.untried.is_empty() {
        let clients = name_clients(&fault.untried, narrator);
        sentences.push(format!("Not all requests of {clients} were tried."));
    }
    narrator.sentence(join(sentences))
}

fn name_clients(clients: &[NodeId], narrator: &Narrator<'_>) -> String {
    list(clients.iter().map(|client| narrator.name(*client).into()).collect())
}

/// Returns a clause such as "can read but not write `cart`, and can read and write `pin`", with the bad news first.
/// `is_complete` says whether all keys in use have been tried.
fn abilities(of_client: &[Access], is_complete: bool) -> String {
    let mut clauses = Vec::new();
    for (can_read, can_write, words) in [
        // A write may still take effect, if only its reply is lost.
        (false, false, "can't get a reply"),
        (false, true, "can write but not read"),
        (true, false, "can read but not write"),
        (true, true, "can read and write"),
    ] {
        let is_alike = |access: &&Access| access.can_read == can_read && access.can_write == can_write;
        let alike: Vec<&Access> = of_client.iter().filter(is_alike).collect();
        if alike.is_empty() {
            continue;
        }
        let is_all = is_complete && alike.len() == of_client.len();
        let is_served = can_read || can_write;

        let keys: Vec<&Key> = alike.iter().flat_map(|access| &access.keys).collect();
        let object = match (alike.iter().any(|access| access.keys.is_empty()), is_served) {
            (true, _) if is_all => {
                clauses.push(words.into());
                continue;
            }
            (true, _) => "other keys".into(),
            (false, true) if is_all && keys.len() > KEYS_NAMED_MAX => format!("all {} keys", keys.len()),
            (false, false) if is_all && keys.len() > KEYS_NAMED_MAX => format!("any of the {} keys", keys.len()),
            (false, true) => all_of(quote_keys(keys), "keys"),
            (false, false) => none_of(quote_keys(keys), "keys"),
        };
        let preposition = if is_served { "" } else { " for" };
        clauses.push(format!("{words}{preposition} {object}"));
    }
    let has_but = of_client.iter().any(|access| access.can_read != access.can_write);
    clauses.join(if has_but { ", and " } else { ", but " })
}

fn coping(coping: &Coping, narrator: &Narrator<'_>) -> String {
    match coping {
        Coping::Backlog(shortfall) => waits::lack(shortfall, narrator),
        Coping::Failover(client, obstacle) => format!(
            "{} After a timeout, {} switches to another replica. A write that times out has an unknown outcome.",
            waits::obstacle(obstacle, narrator),
            narrator.name(*client)
        ),
        // The wait's own goal would name a log entry that only a trial has.
        Coping::Quorum(quorum) => {
            let absent: Vec<NodeId> = quorum.absent.iter().map(|(node, _)| *node).collect();
            format!(
                "To complete a write, {} needs {}, so it can do without {}.",
                narrator.name(quorum.server),
                waits::awaited(&quorum.wait, quorum.server, narrator),
                narrator.name_all(&absent)
            )
        }
        Coping::Alone(server, absent) => {
            let absence = if narrator.config.replication().gossips() {
                waits::common_absence(absent, *server, narrator)
            } else {
                None
            };
            let drift = absence.map(|absence| capitalize(format!("{absence}, so the replicas can drift apart.")));
            let alone = format!(
                "{} confirms a write without waiting for other replicas.",
                narrator.name(*server)
            );
            join([alone, drift.unwrap_or_default()])
        }
    }
}
