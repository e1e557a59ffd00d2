//! Reads the steps of transactions from a run's trace.
//!
//! Steps come from two sources. The operations that a client completes give the begins, reads, writes and commits. The
//! replies that shards send during a two-phase commit show when keys are locked and unlocked. The trace doesn't say
//! which transaction a step belongs to, so [`StepCollector`] numbers the transactions as it goes.

use kvs_process::message::Message;
use kvs_process::model::transaction::{
    Mutation, ShardAction, ShardCommand, Timestamp, TransactionOp, TransactionReply,
};
use kvs_process::model::{DisplayValues, KVSOperation, KVSResponse, Key, Outcome, Request, Response};
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links, Operation, TraceEvent};

use crate::figure::{OutcomeLabel, RunView, SEARCH_LIMIT, Tone, culprit};

/// How many of the latest trace entries are read.
const ENTRIES_MAX: usize = 10_000;
/// The version that a read sees if its key has no value.
const BEFORE_ALL_WRITES: Timestamp = 0;

/// Returns the latest steps of the clients that aren't hidden, oldest first.
pub(super) fn latest_steps(run: RunView<'_>) -> Vec<LaneStep<'_>> {
    let trace = run.player.trace();
    let mut collector = StepCollector::default();
    for entry in &trace[trace.len().saturating_sub(ENTRIES_MAX)..] {
        collector.read(run, &entry.event);
    }
    collector.steps.retain(|step| !run.hides(step.client));
    collector.steps
}

/// Whether the [`latest_steps`] reach back to the beginning of the run.
pub(super) fn are_complete(run: RunView<'_>) -> bool {
    run.player.dropped_entries() == 0 && run.player.trace().len() <= ENTRIES_MAX
}

/// Something that a client does or learns during a transaction.
pub(super) struct LaneStep<'a> {
    pub(super) client: NodeId,
    /// A number that is the same for all steps of one transaction.
    pub(super) transaction: usize,
    pub(super) kind: LaneStepKind<'a>,
    pub(super) label: StepLabel,
    /// Whether the step's operation is part of the proof of an anomaly.
    pub(super) is_evidence: bool,
}

impl LaneStep<'_> {
    pub(super) fn has_label(&self) -> bool {
        !self.label.action.is_empty() || !self.label.value.is_empty()
    }

    pub(super) fn is_end(&self) -> bool {
        matches!(self.kind, LaneStepKind::End { .. })
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum LaneStepKind<'a> {
    Begin,
    Read {
        key: &'a Key,
        /// The timestamp of the version that was read, or None if the store doesn't say.
        version: Option<Timestamp>,
    },
    Write(&'a Key),
    End {
        /// The commit timestamp, if the transaction has committed any writes.
        committed_at: Option<Timestamp>,
    },
    /// A shard locks a key, in preparation for a change.
    Lock {
        key: &'a Key,
        change: &'a Mutation,
    },
    /// A shard unlocks a key. If `is_committed`, the shard also applies the change for which the key was locked.
    Unlock {
        key: &'a Key,
        is_committed: bool,
    },
    /// A partition isolates the client.
    CutOff,
    /// The client waits for a reply, runs into a lock, or checks on the transaction that holds a lock.
    Wait,
}

/// The two lines of text beside a step. Both are empty for a step that isn't drawn on its client's lane.
#[derive(Default, PartialEq)]
pub(super) struct StepLabel {
    /// What happens, such as `read x`.
    pub(super) action: String,
    /// The value that is read or written, or the result of the action.
    pub(super) value: String,
    pub(super) tone: Tone,
}

impl StepLabel {
    fn plain(action: String, value: String) -> Self {
        Self {
            action,
            value,
            tone: Tone::Normal,
        }
    }

    fn with_outcome(action: String, outcome: OutcomeLabel) -> Self {
        Self {
            action,
            value: outcome.text,
            tone: outcome.tone,
        }
    }

    fn muted(action: String, value: &str) -> Self {
        Self {
            action,
            value: value.into(),
            tone: Tone::Muted,
        }
    }
}

#[derive(Default)]
struct StepCollector<'a> {
    steps: Vec<LaneStep<'a>>,
    /// The requests that have been sent, but not answered yet.
    pending: Vec<&'a Request>,
    locks: Vec<HeldLock<'a>>,
    /// The clients that have begun a transaction and not ended it.
    in_transaction: Vec<NodeId>,
    transaction_count: usize,
}

struct HeldLock<'a> {
    key: &'a Key,
    /// The start timestamp of the transaction that holds the lock.
    start: Timestamp,
    owner: NodeId,
}

impl<'a> StepCollector<'a> {
    fn read(&mut self, run: RunView<'a>, event: &'a TraceEvent) {
        match event {
            TraceEvent::Sent {
                message: Message::Request(request),
                ..
            } => self.pending.push(request),
            TraceEvent::Sent {
                message: Message::Response(response),
                ..
            } => self.on_response(run, response),
            TraceEvent::ToOutside {
                node,
                message: Message::Called(request),
            } => {
                // An operation normally gets its step in the figure when it returns. If it hasn't returned yet, show a
                // "waits…" step instead.
                let last = run.player.last_operation_of(*node);
                if last.is_some_and(|last| last.id == request.id && run.outcome(last).is_none()) {
                    self.add_wait(*node, request.op.to_string(), "waits…");
                }
            }
            TraceEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => {
                let mut recent = run.player.history().numbered().rev().take(SEARCH_LIMIT);
                if let Some((number, operation)) = recent.find(|(_, operation)| operation.id == returned.id) {
                    self.on_return(run, number, operation, &returned.outcome);
                }
            }
            TraceEvent::Input(Input::Cut(Links::Between(groups))) => {
                for group in groups {
                    if let [node] = group[..]
                        && !run.config.is_server(node)
                    {
                        let label = StepLabel {
                            action: String::new(),
                            value: "cut off".into(),
                            tone: Tone::Bad,
                        };
                        self.add(node, LaneStepKind::CutOff, label);
                    }
                }
            }
            _ => {}
        }
    }

    /// Handles the end of the operation that has this number in the run's history.
    fn on_return(&mut self, run: RunView<'_>, number: usize, operation: &'a Operation, outcome: &Outcome) {
        let first_new = self.steps.len();
        let is_standalone = !self.in_transaction.contains(&operation.client());
        self.add_operation(operation, outcome, is_standalone);
        for step in &mut self.steps[first_new..] {
            step.is_evidence = culprit::is_evidence(run, number);
        }

        // A write outside of a transaction returns only after its key has been locked and unlocked, so its `Write` step
        // was added after the `Lock` and `Unlock` steps. Move it in front of them, to match the order within a
        // transaction.
        if is_standalone
            && let Some(write) = self.steps.get(first_new)
            && matches!(write.kind, LaneStepKind::Write(_))
            && let Some(start) = self.steps.iter().position(|step| step.transaction == write.transaction)
        {
            let write = self.steps.remove(first_new);
            self.steps.insert(start, write);
        }
    }

    /// Adds the steps for a completed operation. A *standalone* read or write, which the client makes outside of any
    /// transaction, is shown as a transaction of its own.
    fn add_operation(&mut self, operation: &'a Operation, outcome: &Outcome, is_standalone: bool) {
        let client = operation.client();
        let op = operation.op();
        let result = OutcomeLabel::new(operation, Some(outcome));
        let response = if let Outcome::Ok(response) = outcome {
            Some(response)
        } else {
            None
        };
        let end = LaneStepKind::End {
            committed_at: response.and_then(|response| self.commit_timestamp(op, response)),
        };

        match (op, response.and_then(KVSResponse::values)) {
            (KVSOperation::Transaction(TransactionOp::Begin), _) => {
                if operation.begins_transaction() {
                    self.in_transaction.push(client);
                    let label = StepLabel::plain("begin".into(), String::new());
                    self.add(client, LaneStepKind::Begin, label);
                }
            }
            (KVSOperation::Get(key), Some(values)) => {
                let version = match response {
                    Some(KVSResponse::GetAt(found)) => Some(found.version.number),
                    _ => values.is_empty().then_some(BEFORE_ALL_WRITES),
                };
                let value = if values.is_empty() {
                    result.text
                } else {
                    DisplayValues(values).to_string()
                };
                let label = StepLabel::plain(format!("read {key}"), value);
                self.add(client, LaneStepKind::Read { key, version }, label);
                if is_standalone {
                    self.add(client, LaneStepKind::End { committed_at: None }, StepLabel::default());
                }
            }
            (KVSOperation::Put(key, _) | KVSOperation::Delete(key), _) if operation.is_answered() => {
                let value = op
                    .puts()
                    .first()
                    .map_or("deleted".into(), |(_, value)| value.to_string());
                let label = StepLabel::plain(format!("write {key}"), value);
                self.add(client, LaneStepKind::Write(key), label);
                if is_standalone {
                    self.add(client, end, StepLabel::with_outcome("commit".into(), result));
                }
            }
            // Anything else, such as a commit or a failed read, ends the transaction.
            _ => {
                self.in_transaction.retain(|other| *other != client);
                self.add(client, end, StepLabel::with_outcome(op.to_string(), result));
            }
        }
    }

    /// Returns the timestamp of the writes that a response confirms, if it confirms any.
    fn commit_timestamp(&self, op: &KVSOperation, response: &KVSResponse) -> Option<Timestamp> {
        match response {
            KVSResponse::PutAt(version) => Some(version.number),
            // The store reports no commit timestamp. Only the order of commits matters, so use the number of steps so
            // far as a substitute.
            KVSResponse::PutOk if op.is_write() => Some(self.steps.len() as Timestamp + 1),
            _ => None,
        }
    }

    fn on_response(&mut self, run: RunView<'_>, response: &Response) {
        let Some(&request) = self.pending.iter().rfind(|request| request.id == response.id) else {
            return;
        };
        self.pending.retain(|request| request.id != response.id);

        if let KVSOperation::Transaction(TransactionOp::Command(command)) = &request.op
            && let KVSResponse::Transaction(reply) = &response.result
        {
            self.on_shard_reply(run, request.id.client.node, command, reply);
        }
    }

    /// Adds a step for what a shard's reply reveals about the lock on a key.
    fn on_shard_reply(
        &mut self,
        run: RunView<'_>,
        client: NodeId,
        command: &'a ShardCommand,
        reply: &TransactionReply,
    ) {
        let ShardCommand { key, start, action } = command;
        let lock_index = self
            .locks
            .iter()
            .position(|lock| lock.key == key && lock.start == *start);
        let is_committed = matches!(reply, TransactionReply::Committed(_));

        match (action, reply) {
            (ShardAction::Prewrite { change, .. }, TransactionReply::Prewritten) => {
                self.locks.push(HeldLock {
                    key,
                    start: *start,
                    owner: client,
                });
                self.add(client, LaneStepKind::Lock { key, change }, StepLabel::default());
            }
            (_, TransactionReply::Locked(_)) => self.add_wait(client, format!("{key} is"), "locked"),
            (_, TransactionReply::Running) => self.add_wait(client, format!("check {key}"), "undecided"),
            (_, TransactionReply::Committed(_) | TransactionReply::RolledBack) if let Some(index) = lock_index => {
                // Unlocking only gets a label if one client cleans up after another.
                let owner = self.locks.remove(index).owner;
                let label = if owner == client {
                    StepLabel::default()
                } else if matches!(action, ShardAction::Decide { .. }) {
                    StepLabel::muted("lock expired".into(), "roll back")
                } else if is_committed {
                    StepLabel::muted(format!("finish {}'s", run.name(owner)), "commit")
                } else {
                    StepLabel::muted(format!("unlock {key}"), "roll back")
                };
                self.add(client, LaneStepKind::Unlock { key, is_committed }, label);
            }
            (ShardAction::Decide { .. }, _) => {
                let result = if is_committed { "committed" } else { "rolled back" };
                self.add_wait(client, format!("check {key}"), result);
            }
            _ => {}
        }
    }

    fn add_wait(&mut self, client: NodeId, action: String, result: &str) {
        let label = StepLabel::muted(action, result);

        // A client that waits for a lock asks again and again. Show each answer only once.
        let is_repeat = self
            .steps
            .iter()
            .rev()
            .take_while(|step| step.client == client && step.kind == LaneStepKind::Wait)
            .any(|step| step.label == label);
        if !is_repeat {
            self.add(client, LaneStepKind::Wait, label);
        }
    }

    /// Adds a step to the client's latest transaction, or to a new one if that transaction has ended.
    fn add(&mut self, client: NodeId, kind: LaneStepKind<'a>, label: StepLabel) {
        let may_follow_end = matches!(kind, LaneStepKind::Unlock { .. } | LaneStepKind::CutOff);
        let transaction = match self.steps.iter().rfind(|step| step.client == client) {
            Some(last) if may_follow_end || !self.has_ended(last.transaction) => last.transaction,
            _ => {
                self.transaction_count += 1;
                self.transaction_count
            }
        };
        self.steps.push(LaneStep {
            client,
            transaction,
            kind,
            label,
            is_evidence: false,
        });
    }

    fn has_ended(&self, transaction: usize) -> bool {
        self.steps
            .iter()
            .any(|step| step.transaction == transaction && step.is_end())
    }
}
