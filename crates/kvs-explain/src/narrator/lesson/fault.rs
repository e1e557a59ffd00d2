//! The sentences for how a fault or a repair ends: what clients can do, and why.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_sim::words::{capitalize, list};
use kvs_sim::world::World;

use super::{consequence, request};
use crate::lesson::{Access, Consequence, Coping, FaultEnding};
use crate::narrator::{Narration, Narrator, Topic, join, waits};

pub(super) fn narrate(
    fault: &FaultEnding,
    consequences: &[Consequence],
    narrator: &Narrator<'_>,
    world: &World,
) -> Narration {
    let access = access(&fault.access, narrator);
    if let Some(gravest) = consequences.first() {
        let mut narration = Narration::new(capitalize(consequence::summary(gravest) + "."));
        narration.add(Topic::Cause, consequence::causes(consequences, narrator, world));
        narration.add(Topic::Cause, access);
        return narration;
    }

    let mut causes = Vec::new();
    causes.extend(
        fault
            .new_leader
            .map(|leader| format!("{} has taken over.", narrator.name(leader))),
    );
    causes.extend(fault.blockers.iter().map(|blocker| request::blocker(blocker, narrator)));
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

/// Says what each client can do. Clients that can do the same share their sentence.
fn access(all: &[Access], narrator: &Narrator<'_>) -> String {
    let mut sides: Vec<(Vec<NodeId>, String)> = Vec::new();
    for of_client in all.chunk_by(|one, other| one.client == other.client) {
        let client = of_client[0].client;
        let own = abilities(of_client);
        match sides.iter_mut().find(|(_, other)| *other == own) {
            Some((clients, _)) => clients.push(client),
            None => sides.push((vec![client], own)),
        }
    }
    let mut sentences: Vec<String> = Vec::new();
    for (clients, abilities) in &sides {
        sentences.push(format!("{} {abilities}.", narrator.name_all(clients)));
    }

    let delayed = all.iter().filter(|access| access.must_fail_over);
    let mut delayed: Vec<String> = delayed
        .map(|access| format!("{}'s", narrator.name(access.client)))
        .collect();
    delayed.dedup();
    if !delayed.is_empty() {
        sentences.push(format!("But {} next write may time out.", list(delayed)));
    }
    narrator.sentence(join(sentences))
}

/// Returns a clause such as "can read and write `pin`, and can read but not write `cart`".
fn abilities(of_client: &[Access]) -> String {
    let mut clauses = Vec::new();
    for (can_read, can_write, words) in [
        (true, true, "can read and write"),
        (true, false, "can read but not write"),
        (false, true, "can write but not read"),
        // A write may still take effect, if only its reply is lost.
        (false, false, "can't get a reply"),
    ] {
        let is_alike = |access: &&Access| access.can_read == can_read && access.can_write == can_write;
        let alike: Vec<&Access> = of_client.iter().filter(is_alike).collect();
        let keys: Vec<String> = alike
            .iter()
            .flat_map(|access| &access.key)
            .map(|key| format!("`{key}`"))
            .collect();
        if alike.is_empty() {
            continue;
        }
        clauses.push(if keys.is_empty() {
            words.into()
        } else if can_read || can_write {
            format!("{words} {}", list(keys))
        } else {
            format!("{words} for {}", keys.join(" or "))
        });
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
                waits::common_absence(absent, narrator)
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
