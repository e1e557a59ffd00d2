//! Picks the events that lead from a write to the reply that lacks it.
//!
//! It begins at the server that answered, and asks why that one lacked the write. If the server relied on another one
//! (its quorum, its leader, a voter, the previous owner of the key), it asks the same about that one.

mod copies;
mod leaders;
mod moves;
mod outages;
mod teller;
mod transactions;
mod versions;

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::crdt::Values;
use kvs_core::op::Value;
use kvs_core::process::NodeId;
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, Guarantee, OptionValue, StorageOptions};

use self::teller::Teller;
use self::transactions::of_transactions;
use super::contradiction::{is_refused, knew, write_of, writers};
use super::record::Record;
use super::trail::Trail;
use super::{Contradiction, Event, EventKind, Evidence, Fact, KnownBy, Miss, Possession, Statement};
use crate::Input;
use crate::check::Anomaly;
use crate::world::Moment;

/// An event with its evidence.
pub(super) struct Told {
    pub(super) event: Event,
    pub(super) evidence: Evidence,
    /// Whether it is told only if the anomaly needs the fault that led to it.
    pub(super) is_optional: bool,
    at: Moment,
}

/// The events that lead to an anomaly, in the order of time.
#[derive(Default)]
pub(super) struct Story {
    pub(super) events: Vec<Told>,
    /// When a server first had the missing write, if nothing that happened before can have kept it from another one.
    pub(super) start: Option<Time>,
    /// Whether the write is lost, so that it matters why each server lacks it.
    is_about_all_copies: bool,
    /// Two writes of which the first doesn't replace the second, because its client had not seen that one.
    pub(super) unaware: Option<(usize, usize)>,
}

impl Story {
    /// Tells the story of an anomaly. It is empty if no write explains the anomaly, or if that can't be followed.
    pub(super) fn of(record: &Record, anomaly: &Anomaly, contradiction: &Contradiction) -> Self {
        tell(record, anomaly, contradiction).unwrap_or_default()
    }

    /// Returns the events to which a fault can have led.
    pub(super) fn led_to_by(&self, period: RangeInclusive<Time>, fault: &Input) -> impl Iterator<Item = &Told> {
        let is_cited = move |told: &Told| match fault {
            Input::Message { id, .. } => told.evidence.messages.contains(id),
            Input::DropNext(pattern) => pattern.to.is_none_or(|to| to == told.event.node),
            _ => true,
        };
        self.events.iter().filter(move |told| told.event.involves(&period, fault) && is_cited(told))
    }

    /// Whether a server has a part in it.
    pub(super) fn is_about(&self, node: NodeId) -> bool {
        self.events.iter().any(|told| told.event.node == node && !told.is_optional)
    }

    /// Whether an event tells how a server lost the write, or that it didn't get or apply it.
    pub(super) fn has_reason(&self, node: NodeId) -> bool {
        let own = self.events.iter().filter(|told| told.event.node == node && !told.is_optional);
        own.map(|told| &told.event.kind)
            .any(|kind| kind.is_loss() || matches!(kind, EventKind::CutOff { .. } | EventKind::Undelivered { .. }))
    }

    /// Whether an event is a read that no way of serving it would have saved: no server had the write, or an old
    /// request had overwritten it.
    pub(super) fn is_beyond_help(&self, event: &Event) -> bool {
        let EventKind::Answered { had: Possession::Nothing, copies, .. } = &event.kind else { return false };
        let is_overwritten = |it: &Told| {
            it.event.node == event.node && matches!(it.event.kind, EventKind::Replaced { is_again: true, .. })
        };
        !copies.iter().any(|(_, copy)| copy.exists()) || self.events.iter().any(is_overwritten)
    }

    /// Returns the facts. The crash among the causes tells the loss that it led to.
    pub(super) fn into_facts(self, causes: &mut [Fact]) -> Vec<Fact> {
        let mut facts = Vec::new();
        for Told { event, evidence, is_optional, .. } in self.events {
            let mut is_blamed = false;
            let mut crash = None;
            for fact in causes.iter_mut() {
                let Statement::Fault { at, until, input, loss, .. } = &mut fact.statement else { continue };
                let is_involved = event.involves(&(*at..=until.unwrap_or(Time::MAX)), input);
                is_blamed |= is_involved;
                let is_crash = matches!(event.kind, EventKind::Crashed { .. } | EventKind::Down { .. });
                if is_involved && is_crash && *at == event.at && loss.is_none() {
                    crash = crash.or(Some(loss));
                }
            }
            match crash {
                Some(loss) => *loss = Some(event),
                None if is_optional && !is_blamed && !self.is_about_all_copies => {}
                None => facts.push(Fact { statement: Statement::Event(event), evidence, experiment: None }),
            }
        }
        facts.extend(self.unaware.map(|(one, other)| Fact {
            statement: Statement::Unaware(one, other),
            evidence: Evidence { operations: vec![one, other], ..Evidence::default() },
            experiment: None,
        }));
        facts
    }

    /// Returns the read that lacked the write.
    pub(super) fn read(&self) -> Option<usize> {
        self.events.iter().find_map(|told| match told.event.kind {
            EventKind::Answered { read, .. } => Some(read),
            _ => None,
        })
    }
}

fn tell(record: &Record, anomaly: &Anomaly, contradiction: &Contradiction) -> Option<Story> {
    let (run, subject) = (&record.run.runner, anomaly.subject);
    let (store, operations) = (run.architecture(), record.run.operations());
    match contradiction {
        Contradiction::NotIsolated(.., misses) => return Some(of_transactions(record, anomaly, misses)),
        Contradiction::Unspecified if store.transactions().is_some() => {
            let miss = anomaly.operations.iter().find_map(|write| Miss::of(operations, *write, subject));
            return Some(of_transactions(record, anomaly, miss.as_slice()));
        }
        _ => {}
    }
    let key = contradiction.key().or(operations[subject].op().key())?;
    let write = if let Contradiction::Missed { write, .. } = contradiction { *write } else { subject };
    let trail = Trail::new(record, key, write)?;
    let teller = Teller::new(record, &trail);
    let (write, read, node) = match contradiction {
        Contradiction::Lost => return Some(teller.lost()),
        Contradiction::Siblings(_) | Contradiction::Refused(..) => return teller.origins(subject),
        Contradiction::Diverged(_, [one, other]) => {
            let only = |(_, values): &(NodeId, Vec<Value>), (node, lacking): &(NodeId, Vec<Value>)| {
                let value = values.iter().find(|value| !lacking.contains(value))?;
                Some((writers(operations, key, value).next_back()?, *node))
            };
            let (write, node) = only(one, other).max(only(other, one))?;
            (write, None, Some(node))
        }
        // Replies alone don't tell which of two reads is the stale one. The order in which servers got the writes does.
        Contradiction::Missed { known, .. }
            if teller.is_newer(write, &trail.found(subject)?)
                && (*known == KnownBy::Acknowledgment || teller.stamps(write, Time::MAX.into()).is_empty()) =>
        {
            (write, Some(subject), None)
        }
        Contradiction::Missed { .. } => {
            let (write, read) = teller
                .stale_read(anomaly)
                .filter(|_| store.is_one_copy() || store.followers().is_some())
                .unwrap_or((write, subject));
            (write, Some(read), None)
        }
        Contradiction::Unspecified if store.versioned().is_some() => {
            return Some(teller.forgotten(anomaly.operations.iter().map(|it| operations[*it].called).min()?));
        }
        Contradiction::Unspecified
            if store.is_one_copy()
                || store.followers().is_some()
                || anomaly.guarantee == Guarantee::Linearizability =>
        {
            teller.stale_read(anomaly).map(|(write, read)| (write, Some(read), None))?
        }
        _ => return None,
    };
    let other = if write == trail.write() { None } else { Some(Trail::new(record, key, write)?) };
    let mut teller = other.as_ref().map_or(teller, |trail| Teller::new(record, trail));
    let Some(read) = read else { return Some(teller.diverged(node?)) };
    // A deletion removes only the values that its client has seen.
    let is_deletion = write_of(&operations[write], key).is_some_and(|write| write.value.is_none());
    let survivor = teller
        .trail
        .found(read)?
        .into_iter()
        .find(|kept| !operations[*kept].op().puts().is_empty() && !knew(&teller.trail.renamed, write, *kept));
    if let Some(kept) = survivor.filter(|_| is_deletion && keeps_siblings(store)) {
        return teller.stored([write, kept], true);
    }
    let (answer, _) = record.seen.answer(operations[read].id, Some(key))?;
    // The read is not stale if it shows the effect of a refused request.
    let state = store.is_server(answer.server).then(|| teller.trail.state(answer.server, answer.at))?;
    if let Some(refused) = state.writes.iter().copied().find(|it| is_refused(&operations[*it])) {
        return teller.stored([refused; 2], false);
    }
    teller.missed(read, answer.server, answer.at)?;
    Some(teller.finish())
}

fn keeps_siblings(store: &Architecture) -> bool {
    matches!(store.storage, StorageOptions::Lattice(Values::MvRegister | Values::DomPair))
}

/// Whether servers keep their values only in memory.
pub(super) fn is_volatile(store: &Architecture) -> bool {
    match store.versioned() {
        Some(versioned) => !versioned.is_to_survive(),
        None => store.vr().is_some() || store.option("journal") == Some(OptionValue::Switch(false)),
    }
}
