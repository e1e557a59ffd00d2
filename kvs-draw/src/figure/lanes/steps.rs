//! Reads the steps of transactions from the trace, and finds the dependencies between them.

use kvs_process::message::Message;
use kvs_process::model::transaction::{
    Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Request, ShownValues};
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links, Operation, TraceEvent};

use crate::figure::{RECENT, Run, culprit, outcome_words};

/// How many of the latest trace entries are read.
const ENTRIES_MAX: usize = 10_000;

/// Something that a client does or learns, or a change of a key.
pub(super) struct Step<'a> {
    pub(super) client: NodeId,
    /// The number of its transaction.
    pub(super) transaction: usize,
    pub(super) kind: Kind<'a>,
    /// What happens, and its value or result. Both are empty if only a key changes.
    pub(super) words: [String; 2],
    pub(super) tone: &'static str,
    /// Whether its operation is part of the proof of an anomaly.
    pub(super) is_evidence: bool,
}

impl Step<'_> {
    pub(super) fn has_label(&self) -> bool {
        self.words.iter().any(|words| !words.is_empty())
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind<'a> {
    Begin,
    /// With the timestamp of the version that was read; 0 if there was none, and None if the store doesn't tell.
    Read(&'a Key, Option<Timestamp>),
    Write(&'a Key),
    /// With the commit timestamp, if the transaction has committed writes. If the store tells none, the order of its
    /// confirmations counts.
    End(Option<Timestamp>),
    /// A key is locked, to get this value.
    Lock(&'a Key, &'a Mutation),
    /// A key is unlocked, and gets its new value if this is true.
    Unlock(&'a Key, bool),
    /// The client is cut off.
    Cut,
    Other,
}

#[derive(Default)]
struct Reader<'a> {
    steps: Vec<Step<'a>>,
    /// The commands that clients have sent and that have no reply yet.
    asked: Vec<&'a Request>,
    /// The locks, each with the start timestamp of its transaction, and its client.
    locks: Vec<(&'a Key, Timestamp, NodeId)>,
    /// The clients that have begun a transaction and not ended it.
    open: Vec<NodeId>,
    transactions: usize,
}

/// Whether [`steps`] reach back to the beginning of the run.
pub(super) fn are_complete(run: Run<'_>) -> bool {
    run.player.first_entry() == 0 && run.player.trace().len() <= ENTRIES_MAX
}

/// Returns the latest steps, oldest first.
pub(super) fn steps(run: Run<'_>) -> Vec<Step<'_>> {
    let trace = run.player.trace();
    let mut reader = Reader::default();
    for entry in &trace[trace.len().saturating_sub(ENTRIES_MAX)..] {
        match &entry.what {
            TraceEvent::Sent { message: Message::Request(request), .. } => reader.asked.push(request),
            TraceEvent::Sent { message: Message::Response(response), .. } => {
                let request = reader.asked.iter().rfind(|request| request.id == response.id).copied();
                reader.asked.retain(|request| request.id != response.id);
                if let (Some(request), KVSResponse::Transaction(answer)) = (request, &response.result)
                    && let KVSOperation::Transaction(TransactionOp::Command(command)) = &request.op
                {
                    reader.answer(run, request.id.client.node, command, answer);
                }
            }
            TraceEvent::Told { node, message: Message::Called(request) } => {
                let last = run.player.last_operation_of(*node);
                if last.is_some_and(|last| last.id == request.id && run.outcome(last).is_none()) {
                    reader.add(*node, Kind::Other, [request.op.to_string(), "waits…".into()], "muted");
                }
            }
            TraceEvent::Told { message: Message::Returned(returned), .. } => {
                let mut recent = run.player.history().numbered().rev().take(RECENT);
                if let Some((number, operation)) = recent.find(|(_, operation)| operation.id == returned.id) {
                    reader.operation(run, number, operation, Some(&returned.outcome));
                }
            }
            TraceEvent::Did(Input::Cut(Links::Between(groups))) => {
                for client in groups.iter().filter_map(|group| if let [only] = group[..] { Some(only) } else { None }) {
                    if !run.config.is_server(client) {
                        reader.add(client, Kind::Cut, [String::new(), "cut off".into()], "bad");
                    }
                }
            }
            _ => {}
        }
    }
    reader.steps.retain(|step| !run.hides(step.client));
    reader.steps
}

impl<'a> Reader<'a> {
    fn add(&mut self, client: NodeId, kind: Kind<'a>, words: [String; 2], tone: &'static str) {
        let last = self.steps.iter().rfind(|step| step.client == client);
        // A client that waits for a lock asks again and again.
        let is_repeated = |step: &&Step<'_>| step.client == client && step.kind == Kind::Other;
        if kind == Kind::Other && self.steps.iter().rev().take_while(is_repeated).any(|step| step.words == words) {
            return;
        }
        let has_ended = |last: &Step<'_>| {
            self.steps.iter().any(|step| step.transaction == last.transaction && matches!(step.kind, Kind::End(_)))
        };
        let goes_on = matches!(kind, Kind::Unlock(..) | Kind::Cut);
        let transaction = last.filter(|last| goes_on || !has_ended(last)).map(|last| last.transaction);
        self.transactions += usize::from(transaction.is_none());
        let transaction = transaction.unwrap_or(self.transactions);
        self.steps.push(Step { client, transaction, kind, words, tone, is_evidence: false });
    }

    /// Adds the steps of an operation that has ended.
    fn operation(&mut self, run: Run<'_>, number: usize, operation: &'a Operation, outcome: Option<&Outcome>) {
        let (client, op, first) = (operation.client(), operation.op(), self.steps.len());
        let (tone, result) = outcome_words(operation, outcome);
        let response = if let Some(Outcome::Ok(response)) = outcome { Some(response) } else { None };
        let committed = match response {
            Some(KVSResponse::PutAt(version)) => Some(version.number),
            Some(KVSResponse::PutOk) if op.is_write() => Some(first as Timestamp + 1),
            _ => None,
        };
        let is_single = !self.open.contains(&client);
        let end = |verb: &str| [verb.to_owned(), result.clone()];
        match (op, response.and_then(KVSResponse::values)) {
            (KVSOperation::Transaction(TransactionOp::Begin), _) if !operation.begins_transaction() => {}
            (KVSOperation::Transaction(TransactionOp::Begin), _) => {
                self.open.push(client);
                self.add(client, Kind::Begin, ["begin".into(), String::new()], "");
            }
            (KVSOperation::Get(key), Some(values)) => {
                let version = match response {
                    Some(KVSResponse::GetAt(found)) => Some(found.version.number),
                    _ => values.is_empty().then_some(0),
                };
                let value = if values.is_empty() { result.clone() } else { ShownValues(values).to_string() };
                self.add(client, Kind::Read(key, version), [format!("read {key}"), value], "");
                if is_single {
                    self.add(client, Kind::End(None), Default::default(), "");
                }
            }
            (KVSOperation::Put(key, _) | KVSOperation::Delete(key), _) if operation.is_answered() => {
                let value = op.puts().first().map_or("deleted".into(), |(_, value)| value.to_string());
                self.add(client, Kind::Write(key), [format!("write {key}"), value], "");
                if is_single {
                    self.add(client, Kind::End(committed), end("commit"), tone);
                }
            }
            _ => {
                self.open.retain(|open| *open != client);
                self.add(client, Kind::End(committed), end(&op.to_string()), tone);
            }
        }
        self.steps[first..].iter_mut().for_each(|step| step.is_evidence = culprit::is_evidence(run, number));
        // A write outside of a transaction returns after its commit, but comes before its lock.
        if let Some(write) = self.steps.get(first).filter(|step| is_single && matches!(step.kind, Kind::Write(_))) {
            let start = self.steps.iter().position(|step| step.transaction == write.transaction).unwrap_or(first);
            (start..first).rev().for_each(|index| self.steps.swap(index, index + 1));
        }
    }

    /// Adds what a shard's answer tells about locks.
    fn answer(&mut self, run: Run<'_>, client: NodeId, command: &'a ShardCommand, answer: &TransactionReply) {
        let ShardCommand { key, start, action } = command;
        let lock = self.locks.iter().position(|lock| (lock.0, lock.1) == (key, *start));
        let (kind, verb, result) = match (action, answer) {
            (ShardAction::Prewrite { change, .. }, TransactionReply::Prewritten) => {
                self.locks.push((key, *start, client));
                return self.add(client, Kind::Lock(key, change), Default::default(), "");
            }
            (_, TransactionReply::Locked(_)) => (Kind::Other, format!("{key} is"), "locked"),
            (_, TransactionReply::Running) => (Kind::Other, format!("check {key}"), "undecided"),
            (_, TransactionReply::Committed(_) | TransactionReply::RolledBack) if let Some(lock) = lock => {
                let is_committed = matches!(answer, TransactionReply::Committed(_));
                let (kind, owner) = (Kind::Unlock(key, is_committed), self.locks.remove(lock).2);
                match (action, is_committed) {
                    _ if owner == client => (kind, String::new(), ""),
                    (ShardAction::Decide { .. }, _) => (kind, "lock expired".into(), "roll back"),
                    (_, true) => (kind, format!("finish {}'s", run.name(owner)), "commit"),
                    (_, false) => (kind, format!("unlock {key}"), "roll back"),
                }
            }
            (ShardAction::Decide { .. }, TransactionReply::Committed(_)) => {
                (Kind::Other, format!("check {key}"), "committed")
            }
            (ShardAction::Decide { .. }, _) => (Kind::Other, format!("check {key}"), "rolled back"),
            _ => return,
        };
        self.add(client, kind, [verb, result.into()], "muted");
    }
}

/// Returns the dependencies between the transactions of an anomaly: two steps, and a word for their relation.
pub(super) fn dependencies(steps: &[Step<'_>]) -> Vec<(usize, usize, &'static str)> {
    let of = |transaction: usize| steps.iter().filter(move |step| step.transaction == transaction);
    let is_involved = |step: &Step<'_>| of(step.transaction).any(|step| step.is_evidence);
    let committed =
        |write: &Step<'_>| of(write.transaction).find_map(|step| if let Kind::End(at) = step.kind { at } else { None });
    let mut found = Vec::new();
    for (index, step) in steps.iter().enumerate().filter(|(_, step)| is_involved(step)) {
        let Kind::Read(key, seen) = step.kind else { continue };
        // The committed writes of this key, with their timestamps.
        let writes = || {
            let all = steps.iter().enumerate().filter(|(_, write)| write.kind == Kind::Write(key));
            all.filter_map(|(index, write)| Some((committed(write)?, index)))
        };
        let is_other = |write: &usize| steps[*write].transaction != step.transaction && is_involved(&steps[*write]);
        let has_value = |write: &Step<'_>| write.kind == Kind::Write(key) && write.words[1] == step.words[1];
        let source = match seen {
            Some(seen) => writes().find(|(at, _)| *at == seen).map(|(_, write)| write),
            None => steps[..index].iter().rposition(has_value),
        };
        // A read of a write that isn't committed misses nothing, and neither does a read of its own write.
        let other = source.map(|write| &steps[write]).filter(|write| write.transaction != step.transaction);
        let seen = seen.or_else(|| committed(other?)).unwrap_or(Timestamp::MAX);
        let next = writes().filter(|(at, _)| *at > seen).min().map(|(_, write)| write).filter(is_other);
        found.extend(next.map(|write| (index, write, "misses")));
        found.extend(source.filter(is_other).map(|write| (write, index, "sees")));
        let own_write =
            steps.iter().position(|own| own.transaction == step.transaction && own.kind == Kind::Write(key));
        found.extend(next.zip(own_write).map(|(lost, write)| (lost, write, "overwritten by")));
    }
    found
}
