//! Describes a [`Fix`]: what to change, and what happens when the run is replayed with that change.
//!
//! This file adds methods to [`Explanation`]. Operations are indices into the history of the original run.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::options::OptionKind;
use kvs_sim::words::{counted, list, value_label};

use super::{conditions, describe_values};
use crate::anomaly::operations::write_of;
use crate::anomaly::{
    Contradiction, Experiment, ExperimentResult, Explanation, Fix, FixKind, OptionChange, ReplayedReply,
};

impl Fix {
    /// Returns a title for the replay with this fix, such as `With “Journal” on`.
    pub fn title(&self) -> String {
        match &self.change {
            FixKind::Options { needed, precautions } => {
                let changes = needed.iter().chain(precautions);
                let labels = changes.map(|OptionChange { option, value }| {
                    format!("“{}” {}", option.label, value_label(option, *value))
                });
                format!("With {}", list(labels.collect()))
            }
            FixKind::Store { store, .. } => store.title.into(),
        }
    }
}

impl Explanation {
    /// Says what to change and how that was tested, if a fix was found.
    pub fn advice(&self) -> Option<String> {
        let fix = self.fix.as_ref()?;
        let mut text = match &fix.change {
            FixKind::Options { needed, .. } if fix.runs_passed.is_none() => {
                format!("To avoid the anomaly in this run, {}.", describe_changes(needed))
            }
            FixKind::Options { needed, .. } => format!("To prevent the anomaly, {}.", describe_changes(needed)),
            FixKind::Store { store, .. } => format!("{} prevents the anomaly.", store.title),
        };
        if let FixKind::Options { precautions, .. } = &fix.change
            && !precautions.is_empty()
        {
            text += &format!(" To be safe, also {}.", describe_changes(precautions));
        }

        let guarantee = self.anomaly.guarantee.term();
        let evidence = match (fix.runs_passed, &fix.claim_ended_by) {
            (Some(runs), _) => format!("That store passes {}.", counted(runs as usize, "random run")),
            (None, None) => format!("Even then, the store doesn't claim {guarantee}."),
            (None, Some(faults)) if faults.is_empty() => "Other runs may still fail.".into(),
            (None, Some(faults)) => {
                format!(
                    "Even then, {guarantee} is guaranteed only as long as {}.",
                    conditions(faults)
                )
            }
        };
        Some(format!("{text} {evidence}"))
    }

    /// Says how the replay with the fix ends, if a fix was found.
    pub fn result(&self) -> Option<String> {
        let Fix { change, experiment, .. } = self.fix.as_ref()?;
        // For a long run, say "the same traffic" instead of "the same requests": its requests may be random, and come
        // out differently once the store is changed.
        let requests = if self.is_small { "requests" } else { "traffic" };
        let except = match change {
            FixKind::Store { left_out, .. } if *left_out > 0 => {
                let steps = if *left_out == 1 { "step" } else { "steps" };
                format!(", except for {left_out} {steps} involving this store's own messages, timers, files or members")
            }
            _ => String::new(),
        };

        let guarantee = self.anomaly.guarantee.term();
        // Some results still look wrong at first sight, so add a note on why they are acceptable.
        let note = match &experiment.result {
            result if result.lacks_answer() => " A missing answer is not a wrong one.".into(),
            ExperimentResult::Replies(replies) if replies.len() > 1 => format!(" These replies satisfy {guarantee}."),
            ExperimentResult::Replies(replies) if replies.iter().any(|reply| self.still_lacks_write(reply)) => {
                format!(" That reply satisfies {guarantee}.")
            }
            _ => String::new(),
        };
        Some(format!(
            "In a replay of the same {requests} and faults{except}, {}.{note}",
            self.describe_result(experiment)
        ))
    }

    /// Says what to change, and how the replay with that change ends.
    pub fn prevention(&self) -> Option<String> {
        Some(format!("{} {}", self.advice()?, self.result()?))
    }

    fn describe_result(&self, experiment: &Experiment) -> String {
        let guarantee = self.anomaly.guarantee.term();
        match &experiment.result {
            ExperimentResult::Recurs => "the anomaly still happens".into(),
            ExperimentResult::Replies(replies) => {
                let replies: Vec<String> = replies
                    .iter()
                    .map(|reply| self.describe_reply(reply.operation, reply.outcome.as_ref()))
                    .collect();
                match &*replies {
                    [one, other] if one == other => format!("{one} both times"),
                    _ => replies.join(", and "),
                }
            }
            ExperimentResult::Allowed if self.config().has_transactions() => {
                format!("the clients get the same values, but from versions that {guarantee} allows")
            }
            ExperimentResult::Allowed => format!("the replies are the same, but in an order that {guarantee} allows"),
            ExperimentResult::Unsent(index) => {
                let client = self.client(*index);
                let op = self.operations[*index].op();
                format!("{client} is still waiting for an earlier reply, and has not sent this “{op}”")
            }
            ExperimentResult::Gone => "this anomaly is gone".into(),
            ExperimentResult::Kept => format!("{} is not lost", self.describe_write(self.anomaly.subject)),
            ExperimentResult::Converged => "the replicas converge".into(),
        }
    }

    /// Whether `reply` answers the read that was stale in the original run, and still doesn't contain the write that
    /// this read missed.
    fn still_lacks_write(&self, reply: &ReplayedReply) -> bool {
        if let Contradiction::Missed { key, write, .. } = &self.contradiction
            && let Some(Outcome::Ok(response)) = &reply.outcome
            && let Some(found) = response.values()
            && let Some(write) = write_of(&self.operations[*write], key)
        {
            return reply.operation == self.anomaly.subject && !write.is_reflected_in(found);
        }
        false
    }

    /// Says what the client of an operation gets in an experiment.
    fn describe_reply(&self, index: usize, outcome: Option<&Outcome>) -> String {
        let client = self.client(index);
        let op = self.operations[index].op();
        let Some(Outcome::Ok(response)) = outcome else {
            return if op.is_write() {
                format!("{client} gets no confirmation for “{op}”")
            } else {
                format!("{client} gets no answer to “{op}”")
            };
        };

        if let KVSOperation::Get(key) = op
            && let Some(found) = response.values()
        {
            return format!("{client} reads {}", describe_values(key, found));
        }
        if let KVSOperation::MGet(_) = op
            && let Some(item) = response
                .items()
                .iter()
                .find(|item| Some(&item.key) == self.contradiction.key())
        {
            return format!("{client} reads {}", describe_values(&item.key, &item.values));
        }

        if response.refusal().is_some() {
            format!("{client}'s “{op}” is refused")
        } else if let KVSOperation::PutIf(key, value, _) = op {
            // Don't quote the operation, because the client may expect a different version in the replay.
            format!("{client} gets “{response}” for its write of {key}={value}")
        } else if response.is_confirmation() {
            format!("{client}'s “{op}” succeeds")
        } else {
            format!("{client} gets “{response}” for “{op}”")
        }
    }
}

/// Tells the reader to make these changes, such as `turn “Journal” on (journal=on)`.
fn describe_changes(changes: &[OptionChange]) -> String {
    let mut actions = Vec::new();
    let settings: Vec<String> = changes.iter().map(ToString::to_string).collect();
    for &OptionChange { option, value } in changes {
        actions.push(match option.kind {
            OptionKind::Switch => format!("turn “{}” {value}", option.label),
            _ => format!("set “{}” to {}", option.label, value_label(option, value)),
        });
    }
    format!("{} ({})", list(actions), settings.join(" "))
}
