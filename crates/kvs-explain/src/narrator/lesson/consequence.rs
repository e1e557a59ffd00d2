//! The sentences for a [`Consequence`]. Each has one wording, whether a request or a fault has led to it.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Key, Value, Write};
use kvs_process::process::NodeId;
use kvs_process::store::{CausalityTracking, ConflictResolution};
use kvs_process::time::Span;
use kvs_sim::words::{capitalize, list, span};
use kvs_sim::world::World;

use crate::anomaly::disjoint_quorums;
use crate::events::Absence;
use crate::lesson::{ConfirmedWrite, Conflict, Consequence, ReplicaGroup, Staleness};
use crate::narrator::lists::{all_of, none_of, quote_keys};
use crate::narrator::{Narrator, join, waits};

/// The most groups of replicas whose values a sentence lists.
const GROUPS_MAX: usize = 3;

/// Names the gravest of these consequences in a sentence, and counts all losses among them together.
pub(super) fn headline(consequences: &[Consequence]) -> String {
    match consequences {
        [] => String::new(),
        [first, second, ..] if first.is_loss() && second.is_loss() => "Confirmed writes are lost.".into(),
        [gravest, ..] => capitalize(summary(gravest) + "."),
    }
}

/// Names the consequence in a few words, without a period.
pub(super) fn summary(consequence: &Consequence) -> String {
    match consequence {
        Consequence::StaleRead { .. } => "a stale read".into(),
        Consequence::NonMonotonicRead { .. } => "reads have gone back in time".into(),
        Consequence::LostWrites { lost, others, .. } if lost.len() + others.len() > 1 => {
            "confirmed writes are lost".into()
        }
        Consequence::Discarded(conflicts) if conflicts.len() > 1 => "confirmed writes are lost".into(),
        Consequence::LateWrite { .. } => "a write without a reply has taken effect".into(),
        Consequence::LostWrites { .. } | Consequence::Discarded(_) | Consequence::LostConflict(_) => {
            "a confirmed write is lost".into()
        }
        Consequence::Resolution { .. } => "it resolves the conflict".into(),
        Consequence::Disagreement { .. } => "the replicas disagree".into(),
        Consequence::Agreement { key, values, .. } if values.is_empty() => {
            format!("the replicas agree that `{key}` is deleted")
        }
        Consequence::Agreement { key, values, .. } => format!("the replicas agree that `{key}` is {}", quote(values)),
    }
}

/// Explains the gravest of these consequences. The others follow from it, except for a write's resolution of a
/// conflict, and for the writes that merges have discarded.
pub(super) fn causes(consequences: &[Consequence], narrator: &Narrator<'_>, world: &World) -> String {
    let others = consequences.iter().skip(1);
    let resolution = others
        .clone()
        .filter(|other| matches!(other, Consequence::Resolution { .. }));
    let discarded = others.filter(|other| matches!(other, Consequence::Discarded(_)));
    let told = resolution.chain(consequences.first()).chain(discarded);
    join(told.map(|consequence| cause(consequence, narrator, world)))
}

pub(super) fn cause(consequence: &Consequence, narrator: &Narrator<'_>, world: &World) -> String {
    match consequence {
        Consequence::StaleRead { missed, source } => {
            let why = explain_source(source.as_ref(), narrator);
            let servers = narrator.config.group_size();
            let remark = disjoint_quorums(narrator.config).map(|[one, other]| {
                format!(" Quorums of {one} and {other} need not overlap: their sum is no more than {servers}.")
            });
            let remark = remark.unwrap_or_default();
            format!("{} was confirmed{why}.{remark}", name_write(missed, narrator))
        }
        Consequence::NonMonotonicRead { reader, seen, source } => {
            let why = explain_source(source.as_ref(), narrator);
            let value = quote(seen.value.as_slice());
            format!("{} had already read {value}{why}.", narrator.name(*reader))
        }
        Consequence::LostWrites {
            lost,
            crashed,
            others,
            is_partial,
        } => {
            let name_all = |writes: &[ConfirmedWrite]| {
                none_of(
                    writes.iter().map(|write| name_write(write, narrator)).collect(),
                    "writes",
                )
            };
            let mut sentences = vec![if crashed.is_empty() {
                format!("No server has {} anymore.", name_all(lost))
            } else {
                let crashed = capitalize(narrator.name_all(crashed));
                format!(
                    "{crashed} crashed, and no server has {} in memory or on disk.",
                    name_all(lost)
                )
            }];
            sentences.extend((!others.is_empty()).then(|| format!("Nor does any have {}.", name_all(others))));
            sentences.extend(is_partial.then(|| "Earlier writes may be lost, too.".into()));
            join(sentences)
        }
        Consequence::Discarded(conflicts) => {
            if let [only] = &conflicts[..] {
                return only.describe(narrator, world);
            }
            let losers = conflicts.iter().filter_map(Conflict::loser);
            let writes = all_of(losers.map(|write| name_write(write, narrator)).collect(), "writes");
            format!("{writes} were confirmed, but each has lost against a concurrent write.")
        }
        Consequence::LateWrite {
            client,
            write: Write { key, value },
            overwritten,
        } => {
            let client = narrator.name(*client);
            let value = quote(value.as_slice());
            let late = format!("{client} has given up, but all running replicas have {client}'s {value} for `{key}`.");
            let loser = overwritten
                .as_ref()
                .map(|write| format!("{} is overwritten.", name_write(write, narrator)));
            join([late, loser.unwrap_or_default()])
        }
        Consequence::Disagreement {
            key,
            groups,
            restarted,
            holding_back,
            is_rumor_dead,
            other_keys,
        } => {
            let why = match explain_disagreement(groups, restarted, narrator, world) {
                Some(fault) => fault,
                None if !holding_back.is_empty() => format!(
                    "A newer write is stored on {}, but hidden from other clients until its causes arrive.",
                    narrator.name_all(holding_back)
                ),
                None if *is_rumor_dead => "The rumor has died: no replica spreads it anymore.".into(),
                None => "Not every write has reached every replica.".into(),
            };
            let others = (!other_keys.is_empty())
                .then(|| format!("Replicas also disagree on {}.", all_of(quote_keys(other_keys), "keys")));
            join([list_holdings(key, groups, narrator), why, others.unwrap_or_default()])
        }
        Consequence::Resolution { siblings, only_on } => {
            let place = only_on
                .as_ref()
                .map(|replicas| format!(" on {}", narrator.name_all(replicas)));
            let siblings = quote(siblings);
            format!(
                "The writer had read {siblings}, so the new value replaces them{}.",
                place.unwrap_or_default()
            )
        }
        Consequence::LostConflict(write) => Conflict::Overwritten(write.clone()).describe(narrator, world),
        Consequence::Agreement { conflicts, .. } => {
            join(conflicts.iter().map(|conflict| conflict.describe(narrator, world)))
        }
    }
}

impl Conflict {
    fn describe(&self, narrator: &Narrator<'_>, world: &World) -> String {
        let confirmed_but = |write, why: &str| format!("{} was confirmed, but {why}", name_write(write, narrator));
        match self {
            Self::Siblings => "No writer had seen the other values, so the store keeps them all as siblings.".into(),
            Self::Union => "Neither clock was ahead of the other, so the merge has united their sets of values.".into(),
            Self::EqualSiblings(writers, value) => format!(
                "{} each wrote `{value}` concurrently. The store keeps these writes as siblings, but a read returns \
                 equal values only once.",
                capitalize(narrator.name_all(writers))
            ),
            Self::EqualWrites(writers, value) => format!(
                "{} each wrote `{value}`, but the store keeps a single `{value}`, so a read can't tell.",
                capitalize(narrator.name_all(writers))
            ),
            Self::Overwritten(write) => confirmed_but(write, &explain_conflict(narrator, world)),
            Self::Deleted { put, by } => {
                let delete = by.map_or("a delete".into(), |client| {
                    format!("{}'s delete", narrator.name(client))
                });
                let how = match narrator.config.conflict_resolution() {
                    Some(ConflictResolution::Timestamp) => "has won with a later timestamp",
                    Some(ConflictResolution::LogicalOrder) => "has won with a higher version",
                    Some(ConflictResolution::Siblings) => "came after it",
                    None => "has won",
                };
                confirmed_but(put, &format!("{delete} {how}."))
            }
            Self::SurvivedDelete(delete) => confirmed_but(delete, &explain_survival(delete.client, narrator)),
        }
    }
}

/// Ends a sentence with why a key has values after this client's delete.
fn explain_survival(deleter: NodeId, narrator: &Narrator<'_>) -> String {
    let config = narrator.config;
    if config.causality_tracking() == Some(CausalityTracking::Dots) {
        format!("it removes only the writes that {} had seen.", narrator.name(deleter))
    } else if config.conflict_resolution() == Some(ConflictResolution::Siblings) {
        "it is only an empty set, which removes nothing from a set with a concurrent or later clock.".into()
    } else {
        "the merge has kept a value in its place.".into()
    }
}

/// Ends a sentence about a write that a read has missed.
fn explain_source(source: Option<&(NodeId, Staleness)>, narrator: &Narrator<'_>) -> String {
    match source {
        Some((replica, staleness)) => format!(", but {}", explain_staleness(*replica, staleness, narrator)),
        None => " before the read began".into(),
    }
}

fn explain_staleness(replica: NodeId, staleness: &Staleness, narrator: &Narrator<'_>) -> String {
    let name = narrator.name(replica);
    match staleness {
        Staleness::HeldBack => format!("{name} holds its newest value back"),
        Staleness::CutOff(absent) => match waits::common_absence(absent, replica, narrator) {
            Some(absence) => format!("{name} can't get it, because {absence}"),
            None => format!("{name} can't reach a replica that has it"),
        },
        Staleness::Crashed => format!("{name} has crashed since, and answered without it"),
        Staleness::OthersCrashed(crashed) => format!(
            "no running replica returns it after the crash of {}",
            narrator.name_all(crashed)
        ),
        Staleness::OutsideQuorum(holders) => format!(
            "{name}'s quorum has missed every replica that has it ({})",
            narrator.name_all(holders)
        ),
        Staleness::Lagging => format!("{name} answered without waiting for it"),
    }
}

/// Ends a sentence with why a write is gone in a store that keeps only one of two concurrent writes.
fn explain_conflict(narrator: &Narrator<'_>, world: &World) -> String {
    if narrator.config.conflict_resolution() != Some(ConflictResolution::Timestamp) {
        return "another write has won, and this store keeps only the winner.".into();
    }
    let offsets = narrator
        .config
        .server_ids()
        .map(|server| (server, world.clock_offset_us(server)));
    let wrong_clock = offsets.max_by_key(|(_, offset_us)| offset_us.abs());
    let remark = wrong_clock
        .filter(|(_, offset_us)| *offset_us != 0)
        .map(|(server, offset_us)| {
            let direction = if offset_us < 0 { "behind" } else { "ahead" };
            let offset = span(Span::from_us(offset_us.unsigned_abs()));
            format!("{}'s clock is {offset} {direction}.", narrator.name(server))
        });
    join(["a write with a later timestamp has won.", &remark.unwrap_or_default()])
}

fn list_holdings(key: &Key, groups: &[ReplicaGroup], narrator: &Narrator<'_>) -> String {
    let describe = |ReplicaGroup { replicas, values }: &ReplicaGroup| {
        let verb = if replicas.len() == 1 { "has" } else { "have" };
        format!("{} {verb} {}", narrator.name_all(replicas), quote(values))
    };
    let listed = if groups.len() > GROUPS_MAX {
        GROUPS_MAX - 1
    } else {
        groups.len()
    };
    let (named, others) = groups.split_at(listed);
    let mut holdings: Vec<String> = named.iter().map(describe).collect();
    if !others.is_empty() {
        let count: usize = others.iter().map(|group| group.replicas.len()).sum();
        holdings.push(format!("{count} more replicas differ from these"));
    }
    let last = holdings.pop().unwrap_or_default();
    format!("For `{key}`, {}, and {last}.", holdings.join(", "))
}

/// Names the faults that keep the replicas apart, if there are any.
fn explain_disagreement(
    groups: &[ReplicaGroup],
    restarted: &[NodeId],
    narrator: &Narrator<'_>,
    world: &World,
) -> Option<String> {
    // The replicas are seen from the side of the client that has asked, or else from that of the largest group.
    let replicas = groups.iter().flat_map(|group| group.replicas.iter().copied());
    let near = replicas.clone().find(|replica| narrator.near.contains(replica));
    let from = near.or(replicas.clone().next())?;
    let others = groups.iter().filter(|group| !group.replicas.contains(&from));
    let others: Vec<NodeId> = others.flat_map(|group| group.replicas.clone()).collect();
    let mut absent = Absence::among(&others, from, world);
    absent.retain(|(_, why)| *why != Absence::Held);
    let absences = waits::absences(&absent, from, narrator);
    if restarted.is_empty() {
        return (!absences.is_empty()).then_some(absences);
    }
    let restarted = capitalize(narrator.name_all(restarted));
    Some(format!("{restarted} crashed after the last write.{absences}"))
}

fn name_write(ConfirmedWrite { client, write }: &ConfirmedWrite, narrator: &Narrator<'_>) -> String {
    let client = narrator.name(*client);
    match &write.value {
        Some(value) => format!("{client}'s `{} = {value}`", write.key),
        None => format!("{client}'s delete of `{}`", write.key),
    }
}

fn quote(values: &[Value]) -> String {
    if values.is_empty() {
        return "no value".into();
    }
    list(values.iter().map(|value| format!("`{value}`")).collect())
}
