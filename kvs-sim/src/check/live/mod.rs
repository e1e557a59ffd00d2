//! Finds anomalies while a run goes on, in bounded time per event.
//!
//! [`Judge`](super::Judge) looks at whole histories, and takes longer for longer ones. [`LiveCheck`] keeps for each key
//! only the operations that can still matter, so its memory and its work per operation are bounded. In return, it
//! checks each key separately, and misses anomalies that only show across several keys or in versions. Requests without
//! keys are the exception: a reply can depend on all earlier ones.

mod key;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

use key::{ClientOutcome, KeyContradiction, KeyHistory};
use kvs_check::model::{Access, Modification, Observed, StoreOp};
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::{BatchOperation, ClientId, KVSOperation, Key, Outcome, Request, RequestId, Value, Workload};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, ConflictResolution, Guarantee, Names};
use kvs_process::time::Time;

use super::anomaly::{Anomaly, AnomalyKind};
use super::mistake::WrongRead;
use super::replies::is_excused;
use super::run::CheckedRun;
use super::translation::{answered, called, id};
use super::{isolation, replicas};
use crate::world::{Moment, Observer, World};
use crate::{History, HistoryEvent, Input};

/// Watches a run and reports wrong answers and lost writes as soon as they happen.
#[derive(Clone)]
pub struct LiveCheck {
    claims: Arc<[Guarantee]>,
    /// Whether the store may evict values to make room.
    evicts: bool,
    /// Whether a type of the user decides what a put means, and what a read returns.
    has_custom_values: bool,
    /// Whether a write may lose to one that had ended before it began, unless its session knew of that one.
    is_ordered_by_causes: bool,
    calls: usize,
    open_operations: SortedMap<RequestId, (usize, Arc<Request>)>,
    keys: SortedMap<Key, Arc<Watched>>,
    /// Operations that delete all keys and may still take effect.
    clears: Vec<(usize, ClientId)>,
    /// In stores with transactions: all operations. Keys aren't judged separately there.
    transactions: Option<(Arc<Names>, History)>,
    /// All requests without keys. None if clients ask for keys.
    keyless: Option<(Workload, History)>,
    /// A reply that is wrong if nothing has kept servers from exchanging messages.
    suspect: Option<WrongRead>,
    /// Whether a lack of isolation was reported. Later transactions would only repeat it.
    has_found_transactions: bool,
    /// The key that was checked last for a lost write.
    looked_for: Option<Key>,
    last_event: Time,
    found: Option<Anomaly>,
}

impl LiveCheck {
    /// Starts watching a run of this store from its beginning.
    pub fn new(config: &ClusterConfig) -> Self {
        Self {
            claims: config.claims().iter().map(|claim| claim.guarantee).collect(),
            evicts: config.values.evicts(),
            has_custom_values: config.has_custom_crdt(),
            is_ordered_by_causes: config.conflict_resolution() == Some(ConflictResolution::LogicalOrder),
            calls: 0,
            open_operations: SortedMap::new(),
            keys: SortedMap::new(),
            clears: Vec::new(),
            transactions: config.has_transactions().then(|| (Names::new(config).into(), History::default())),
            keyless: (!config.workload().has_keys()).then(|| (config.workload(), History::default())),
            suspect: None,
            has_found_transactions: false,
            looked_for: None,
            last_event: Time::ZERO,
            found: None,
        }
    }

    /// Returns the anomaly that was found since the last call, if any.
    pub fn take(&mut self) -> Option<Anomaly> {
        self.found.take()
    }

    /// Checks whether the store still has the last acknowledged write of each of the next `keys` keys. Each call
    /// continues after the previous one, so its time doesn't depend on the number of keys in the store. `last_input` is
    /// when the user last changed the world.
    pub fn look_for_lost_writes(&mut self, keys: usize, config: &ClusterConfig, world: &World, last_input: Time) {
        if self.evicts {
            return;
        }
        let history = History::default();
        let quiet_since = self.last_event.max(last_input);
        let run = CheckedRun { config, world, history: &history, events: 0, inputs: &[], quiet_since };
        for _ in 0..keys.min(self.keys.len()) {
            let after = self.looked_for.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
            let next = self.keys.range((after, Bound::Unbounded)).next().or_else(|| self.keys.first_key_value());
            let Some((key, watched)) = next else { return };
            let key = key.clone();
            let lost = watched.last_write.acknowledged().filter(|(_, value)| replicas::is_lost(&run, &key, value));
            if let Some((index, _)) = lost {
                // Report each loss only once.
                self.watched(&key).last_write = LastWrite::default();
                self.found = Some(Anomaly {
                    kind: AnomalyKind::LostWrite,
                    operations: vec![index],
                    subject: index,
                    guarantee: Guarantee::Durability,
                    at: world.now(),
                });
            }
            self.looked_for = Some(key);
        }
    }

    /// Checks whether the last reply lacks a value that should have arrived by now: one for which nothing has kept
    /// servers from exchanging messages. Must be called after each step, with all inputs so far.
    pub fn look_for_missing_values(&mut self, world: &World, inputs: &[(Moment, Input)]) {
        if let Some(mistake) = self.suspect.take().filter(|mistake| !is_excused(mistake, world, inputs)) {
            self.found = Some(anomaly(&mistake, world.now()));
        }
    }

    /// Checks a reply to a request without a key.
    fn keyless_returned(&mut self, now: Time) {
        let Some((workload, history)) = &self.keyless else { return };
        let Some(HistoryEvent::Returned(index)) = history.events().last() else { return };
        match WrongRead::of(*workload, history.operations(), *index) {
            Some(mistake) if mistake.excused_after.is_some() => self.suspect = Some(mistake),
            Some(mistake) => self.found = Some(anomaly(&mistake, now)),
            None => {}
        }
    }

    /// Checks the isolation of transactions. Takes longer for longer histories, so it ends after some hundred
    /// operations.
    fn transaction_returned(&mut self, now: Time) {
        const OPERATIONS_MAX: usize = 500;
        let Some((names, history)) = self.transactions.as_ref().filter(|_| self.found.is_none()) else { return };
        if history.operations().len() > OPERATIONS_MAX || self.has_found_transactions {
            return;
        }
        let Some((guarantee, found)) = isolation::broken(history, usize::MAX, names) else { return };
        // This reply can be the only sign that a transaction without a reply has committed.
        let Some(HistoryEvent::Returned(subject)) = history.events().last().copied() else { return };
        let mut operations = found.proof.operations;
        operations.push(subject);
        operations.sort_unstable();
        operations.dedup();
        self.has_found_transactions = true;
        self.found = Some(Anomaly { kind: AnomalyKind::WrongAnswer, operations, subject, guarantee, at: now });
    }

    fn watched(&mut self, key: &Key) -> &mut Watched {
        let Self { keys, clears, .. } = self;
        let watched = keys.entry(key.clone()).or_insert_with(|| {
            let mut new = Watched::default();
            let delete = Access { key: id(key.as_str()), found: Observed::Anything, change: Modification::Delete };
            clears.iter().for_each(|(index, client)| new.called(*index, *client, delete, None, false));
            new.into()
        });
        Arc::make_mut(watched)
    }

    /// Returns the keys that an operation reads or may change, as far as this check follows it.
    fn keys_of(&self, op: &KVSOperation) -> SortedSet<Key> {
        let all = self.keys.keys().filter(|_| clears_all(op));
        match op {
            _ if self.has_custom_values => SortedSet::new(),
            KVSOperation::Exists(_) => SortedSet::new(),
            KVSOperation::Batch(commands) => {
                let written = commands.iter().filter_map(BatchOperation::written);
                all.chain(written).cloned().collect()
            }
            op => all.chain(op.keys()).cloned().collect(),
        }
    }

    fn called(&mut self, request: &Arc<Request>) {
        let (index, client) = (self.calls, request.id.client);
        self.calls += 1;
        self.open_operations.insert(request.id, (index, request.clone()));
        let by_causes = self.is_ordered_by_causes;
        if clears_all(&request.op) {
            self.clears.push((index, client));
        }
        let op = called(&request.op);
        for key in self.keys_of(&request.op) {
            let put = request.op.puts().into_iter().next().filter(|_| request.op.key().is_some());
            let access = simplified(op.on(id(key.as_str())));
            self.watched(&key).called(index, client, access, put.map(|(_, value)| value), by_causes);
        }
    }

    fn returned(&mut self, request: RequestId, outcome: &Outcome, at: Time) {
        let Some((index, request)) = self.open_operations.remove(&request) else { return };
        let end = match outcome {
            Outcome::Ok(response) if response.refusal().is_some() => None,
            Outcome::Ok(_) => Some(ClientOutcome::Done),
            Outcome::Maybe => Some(ClientOutcome::Unknown),
            Outcome::MaybeClosed => Some(ClientOutcome::UnknownButOver),
            Outcome::Unavailable => None,
        };
        let answer = match outcome {
            Outcome::Ok(response) => answered(&request.op, response),
            _ => StoreOp::nothing(),
        };
        let is_read = !request.op.is_write();
        for key in self.keys_of(&request.op) {
            let found = simplified(answer.on(id(key.as_str()))).found;
            // If the store evicts values, finding nothing proves nothing.
            if is_read && end == Some(ClientOutcome::Done) && !(self.evicts && found == Observed::Nothing) {
                let contradiction = self.watched(&key).history.end_read(index, found);
                let anomaly = contradiction.map(|contradiction| self.wrong_answer(contradiction, index, at));
                self.found = anomaly.or(self.found.take());
                continue;
            }
            self.watched(&key).ended(index, end.filter(|_| !is_read), !is_read && matches!(outcome, Outcome::Ok(_)));
        }
        if *outcome != Outcome::Maybe {
            self.clears.retain(|(clear, _)| *clear != index);
        }
    }

    fn wrong_answer(&self, found: KeyContradiction, subject: usize, at: Time) -> Anomaly {
        let own = [(Guarantee::ReadYourWrites, found.has_own_write), (Guarantee::MonotonicReads, found.has_own_read)];
        let own = own.into_iter().filter(|(_, is_broken)| *is_broken).map(|(guarantee, _)| guarantee);
        // Report the guarantee that the store claims, otherwise the weakest.
        let broken: Vec<Guarantee> = own.chain([Guarantee::Linearizability]).collect();
        let claims = |guarantee: &&Guarantee| self.claims.contains(guarantee);
        let guarantee = *broken.iter().rev().find(claims).unwrap_or(&broken[0]);
        Anomaly { kind: AnomalyKind::WrongAnswer, operations: found.operations, subject, guarantee, at }
    }
}

impl Observer for LiveCheck {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        let WorldEvent::Told { message, .. } = event else { return };
        if let Some((_, history)) = &mut self.keyless {
            history.saw(now, event);
        }
        if let Some((_, history)) = &mut self.transactions {
            history.saw(now, event);
            if matches!(message, Message::Returned(_)) {
                self.transaction_returned(now);
            }
            return;
        }
        match message {
            Message::Called(request) => self.called(request),
            Message::Returned(returned) => {
                self.returned(returned.id, &returned.outcome, now);
                self.keyless_returned(now);
            }
            _ => return,
        }
        self.last_event = now;
    }
}

fn anomaly(mistake: &WrongRead, at: Time) -> Anomaly {
    let (operations, subject) = (mistake.operations(), mistake.read);
    Anomaly { kind: AnomalyKind::WrongAnswer, operations, subject, guarantee: Guarantee::Replies, at }
}

fn clears_all(op: &KVSOperation) -> bool {
    match op {
        KVSOperation::Clear => true,
        KVSOperation::Batch(commands) => commands.contains(&BatchOperation::Clear),
        _ => false,
    }
}

/// Returns an access without what this check can't judge: versions, and the conditions of writes. What it has forgotten
/// may have met these.
fn simplified(Access { key, found, change }: Access) -> Access {
    let found = match found {
        _ if change != Modification::None => Observed::Anything,
        Observed::ValueAt(value, _) => Observed::Value(value),
        found => found,
    };
    let change = if let Modification::PutAt(value, _) = change { Modification::Put(value) } else { change };
    Access { key, found, change }
}

/// The state of the check for one key.
#[derive(Clone, Default)]
struct Watched {
    history: KeyHistory,
    last_write: LastWrite,
}

impl Watched {
    /// `put` is the value that the operation writes, if it writes only this one.
    fn called(&mut self, index: usize, client: ClientId, access: Access, put: Option<&Value>, by_causes: bool) {
        let may_expire = matches!(access.change, Modification::PutFor(_));
        if may_expire {
            self.history.call(index, client, Access { change: Modification::Delete, ..access });
            self.history.end_write(index, ClientOutcome::Unknown);
        }
        self.history.call(index, client, access);
        if access.change != Modification::None {
            self.last_write.called(index, client, put.filter(|_| !may_expire), by_causes);
        }
    }

    /// `end` is None if the operation had no effect.
    fn ended(&mut self, index: usize, end: Option<ClientOutcome>, is_answered: bool) {
        match end {
            Some(end) => self.history.end_write(index, end),
            None => self.history.end_without_effect(index),
        }
        if is_answered {
            self.last_write.answered(index, end.is_some());
        }
    }
}

/// The last write of a key, unless another write may have replaced it.
#[derive(Clone, Debug, Default)]
struct LastWrite {
    /// Its index among all operations, and its value.
    put: Option<(usize, Value)>,
    is_acknowledged: bool,
    /// The number of writes without an answer. They may still take effect.
    unanswered: usize,
    writer: Option<ClientId>,
    has_several_writers: bool,
}

impl LastWrite {
    fn called(&mut self, index: usize, client: ClientId, put: Option<&Value>, by_causes: bool) {
        self.has_several_writers |= self.writer.is_some_and(|writer| writer != client);
        self.writer = Some(client);
        let is_last = self.unanswered == 0 && !(by_causes && self.has_several_writers);
        self.put = put.filter(|_| is_last).map(|value| (index, value.clone()));
        self.is_acknowledged = false;
        self.unanswered += 1;
    }

    fn answered(&mut self, index: usize, is_done: bool) {
        self.unanswered = self.unanswered.saturating_sub(1);
        if self.put.as_ref().is_some_and(|(put, _)| *put == index) {
            self.is_acknowledged = is_done;
        }
    }

    fn acknowledged(&self) -> Option<(usize, &Value)> {
        let (index, value) = self.put.as_ref()?;
        self.is_acknowledged.then_some((*index, value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schedule::Schedule;

    #[test]
    fn keeps_only_relevant_operations() {
        for text in
            ["zoo local\ntraffic every 20ms keys 3\nrun 100s", "zoo replicated\ntraffic every 20ms keys 3\nrun 60s"]
        {
            let schedule = Schedule::parse(text, &kvs_core::catalog::built_in()).expect("a schedule");
            let mut live = LiveCheck::new(&schedule.config);
            let outcome = schedule.run(&mut live);
            assert!(outcome.history.operations().len() > 1_000, "{text}");
            let kept: usize = live.keys.values().map(|watched| watched.history.len()).sum();
            assert!((3..30).contains(&kept), "{text}: {kept}");
        }
    }
}
