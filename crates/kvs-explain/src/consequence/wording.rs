//! The sentences for a [`Consequence`]. Each has one wording, whether a request or a fault has led to it.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{CausalityTracking, ConflictResolution};
use kvs_process::time::Span;
use kvs_sim::Recording;
use kvs_sim::words::{capitalize, list, span};
use kvs_sim::world::World;

use super::{ConfirmedWrite, Conflict, Consequence, ReplicaGroup, Staleness};
use crate::anomaly::disjoint_quorums;
use crate::events::{Absence, EventLog};
use crate::fault::FaultStory;
use crate::narrator::conclusion::{self, Conclusion, join};
use crate::narrator::{Narrator, Quoting, waits};
use crate::path::RequestPath;

/// The most groups of replicas whose values a sentence lists.
const GROUPS_MAX: usize = 3;

impl Consequence {
    /// Returns the conclusion of a request that has this consequence. `world` is the one in which it was found.
    pub fn conclude_request(&self, path: &RequestPath, recording: &Recording, world: &World) -> Conclusion {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        let result = conclusion::result(narrator.name(path.client), &path.op, path.reply.as_ref());
        let summary = self.summary();
        Conclusion {
            result: match self {
                Self::LostConflict(_) if path.op.is_write() => format!("{result}, but no replica keeps it."),
                Self::Disagreement { .. } => format!("{result}, but {summary}."),
                Self::Resolution(_) | Self::Agreement { .. } if path.op.is_write() => {
                    format!("{result}, and {summary}.")
                }
                Self::Agreement { .. } => format!("{result}."),
                _ => format!("{result}: {summary}."),
            },
            cause: match self {
                // Only the replica knows what it is waiting for.
                Self::StaleRead {
                    source: Some((_, Staleness::HeldBack)),
                    ..
                } => join([&self.cause(&narrator, world), &path.conclusion.cause]),
                _ => self.cause(&narrator, world),
            },
            lag: String::new(),
            cost: path.conclusion.cost.clone(),
        }
    }

    /// Like [`conclude_request`](Self::conclude_request), for a fault or a repair.
    pub fn conclude_fault(&self, story: &FaultStory, recording: &Recording, world: &World) -> Conclusion {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        Conclusion {
            result: capitalize(format!("{}.", self.summary())),
            cause: join([&self.cause(&narrator, world), &story.conclusion.result]),
            lag: String::new(),
            cost: String::new(),
        }
    }

    /// Puts the consequence and its cause into words, as Markdown.
    pub fn describe(&self, recording: &Recording, world: &World) -> String {
        let log = EventLog::default();
        let narrator = Narrator::new(&log, recording, Quoting::Brief);
        join([capitalize(format!("{}.", self.summary())), self.cause(&narrator, world)])
    }

    /// Names the consequence in a few words, without a period.
    fn summary(&self) -> String {
        match self {
            Self::StaleRead { .. } => "a stale read".into(),
            Self::NonMonotonicRead { .. } => "reads have gone back in time".into(),
            Self::LostWrite { .. } | Self::LostConflict(_) => "a confirmed write is lost".into(),
            Self::Resolution(_) => "it resolves the conflict".into(),
            Self::Disagreement { .. } => "the replicas disagree".into(),
            Self::Agreement { key, values, .. } if values.is_empty() => {
                format!("the replicas agree that `{key}` is deleted")
            }
            Self::Agreement { key, values, .. } => format!("the replicas agree that `{key}` is {}", quote(values)),
        }
    }

    fn cause(&self, narrator: &Narrator<'_>, world: &World) -> String {
        match self {
            Self::StaleRead { missed, source } => {
                let why = explain_source(source.as_ref(), narrator);
                let servers = narrator.config.group_size();
                let remark = disjoint_quorums(narrator.config).map(|[one, other]| {
                    format!(" Quorums of {one} and {other} need not overlap: their sum is no more than {servers}.")
                });
                let remark = remark.unwrap_or_default();
                format!("{} was confirmed{why}.{remark}", name_write(missed, narrator))
            }
            Self::NonMonotonicRead { reader, seen, source } => {
                let why = explain_source(source.as_ref(), narrator);
                let value = quote(seen.value.as_slice());
                format!("{} had already read {value}{why}.", narrator.name(*reader))
            }
            Self::LostWrite { lost, crashed } if crashed.is_empty() => {
                format!("No server has {} anymore.", name_write(lost, narrator))
            }
            Self::LostWrite { lost, crashed } => format!(
                "{} crashed, and no server has {} in memory or on disk.",
                capitalize(narrator.name_all(crashed)),
                name_write(lost, narrator)
            ),
            Self::Disagreement {
                key,
                groups,
                restarted,
                holding_back,
                is_rumor_dead,
            } => {
                let why = match explain_disagreement(groups, restarted, narrator, world) {
                    Some(fault) => fault,
                    None if !holding_back.is_empty() => format!(
                        "A newer write is held back on {}, until its causes arrive.",
                        narrator.name_all(holding_back)
                    ),
                    None if *is_rumor_dead => "The rumor has died: no replica spreads it anymore.".into(),
                    None => "Not every write has reached every replica.".into(),
                };
                join([list_holdings(key, groups, narrator), why])
            }
            Self::Resolution(siblings) => {
                format!(
                    "The writer had read {}, so the new value replaces them.",
                    quote(siblings)
                )
            }
            Self::LostConflict(write) => Conflict::Overwritten(write.clone()).describe(narrator, world),
            Self::Agreement { conflicts, .. } => {
                join(conflicts.iter().map(|conflict| conflict.describe(narrator, world)))
            }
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
        Staleness::CutOff(absent) => match waits::common_absence(absent, narrator) {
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
    let mut holdings: Vec<String> = groups.iter().take(GROUPS_MAX).map(describe).collect();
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
    let (largest, others) = groups.split_first()?;
    let others: Vec<NodeId> = others.iter().flat_map(|group| group.replicas.clone()).collect();
    let mut absent = Absence::among(&others, largest.replicas[0], world);
    absent.retain(|(_, why)| *why != Absence::Held);
    let absences = waits::absences(&absent, narrator);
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
