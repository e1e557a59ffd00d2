//! Says what prevents the anomaly.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::options::{OptionKind, OptionSpec, OptionValue};

use super::{conditions, term, values};
use crate::check::explain::contradiction::write_of;
use crate::check::explain::{Contradiction, Experiment, ExperimentResult, Explanation, Fix, FixKind};

impl Fix {
    /// Returns the name of its replay: `With “Journal” on`.
    pub fn title(&self) -> String {
        match &self.change {
            FixKind::Option(option, value) => format!("With “{}” {}", option.label, label(option, *value)),
            FixKind::Store { store, .. } => store.title.into(),
        }
    }
}

impl Explanation {
    /// Says what to change, if a remedy was found.
    pub fn advice(&self) -> Option<String> {
        let Fix { change, claim, .. } = self.remedy.as_ref()?;
        let mut text = match change {
            FixKind::Option(option, value) => {
                let change = match option.kind {
                    OptionKind::Switch => format!("turn “{}” {value}", option.label),
                    _ => format!("set “{}” to {}", option.label, label(option, *value)),
                };
                format!("To prevent the anomaly, {change} ({}={value}).", option.name)
            }
            FixKind::Store { store, .. } => format!("{} prevents the anomaly.", store.title),
        };
        let guarantee = term(self.anomaly.guarantee);
        match claim {
            None => text += &format!(" Even then, the store doesn't guarantee {guarantee}."),
            Some(ended_by) if ended_by.is_empty() => {}
            Some(ended_by) => {
                text += &format!(" Even then, {guarantee} is guaranteed only as long as {}.", conditions(ended_by));
            }
        }
        Some(text)
    }

    /// Says how the replay of the remedy ends.
    pub fn result(&self) -> Option<String> {
        let Fix { change, experiment, .. } = self.remedy.as_ref()?;
        // Random traffic makes other requests in a changed store.
        let requests = if self.is_small { "requests" } else { "traffic" };
        let except = match change {
            FixKind::Store { left_out: left_out @ 1.., .. } => {
                let steps = if *left_out == 1 { "step" } else { "steps" };
                format!(", except for {left_out} {steps} involving this store's own messages, timers, files or members")
            }
            _ => String::new(),
        };
        let guarantee = term(self.anomaly.guarantee);
        let note = match &experiment.ending {
            ending if ending.is_silent() => " A missing answer is not a wrong one.".into(),
            ExperimentResult::Replies(replies) if replies.len() > 1 => format!(" These replies satisfy {guarantee}."),
            ExperimentResult::Replies(replies) if replies.iter().any(|reply| self.still_lacks_write(reply)) => {
                format!(" That reply satisfies {guarantee}.")
            }
            _ => String::new(),
        };
        Some(format!("In a replay of the same {requests} and faults{except}, {}.{note}", self.ending(experiment)))
    }

    /// Says what to change, and how the replay with that change ends.
    pub fn prevention(&self) -> Option<String> {
        Some(format!("{} {}", self.advice()?, self.result()?))
    }

    fn ending(&self, experiment: &Experiment) -> String {
        let guarantee = term(self.anomaly.guarantee);
        match &experiment.ending {
            ExperimentResult::Recurs => "the anomaly still happens".into(),
            ExperimentResult::Replies(replies) => {
                let replies: Vec<String> = replies.iter().map(|(index, it)| self.gets(*index, it.as_ref())).collect();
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
                let (client, op) = (self.client(*index), self.operations[*index].op());
                format!("{client} is still waiting for an earlier reply, and has not sent this “{op}”")
            }
            ExperimentResult::Gone => "this anomaly is gone".into(),
            ExperimentResult::Kept => format!("{} is not lost", self.written(self.anomaly.subject)),
            ExperimentResult::Converged => "the replicas converge".into(),
        }
    }

    /// Whether a reply in an experiment is that of the stale read, and has another value than the missing one.
    fn still_lacks_write(&self, (index, outcome): &(usize, Option<Outcome>)) -> bool {
        if let Contradiction::Missed { key, write, .. } = &self.contradiction
            && let Some(Outcome::Ok(response)) = outcome
            && let Some(found) = response.values()
            && let Some(write) = write_of(&self.operations[*write], key)
        {
            return *index == self.anomaly.subject && !write.is_in(found);
        }
        false
    }

    /// Says what the client of an operation gets in an experiment.
    fn gets(&self, index: usize, outcome: Option<&Outcome>) -> String {
        let (client, op) = (self.client(index), self.operations[index].op());
        match (outcome, op) {
            (Some(Outcome::Ok(response)), KVSOperation::Get(key)) if let Some(found) = response.values() => {
                format!("{client} reads {}", values(key, found))
            }
            (Some(Outcome::Ok(response)), KVSOperation::MGet(_))
                if let Some(item) =
                    response.items().iter().find(|item| Some(&item.key) == self.contradiction.key()) =>
            {
                format!("{client} reads {}", values(&item.key, &item.values))
            }
            // The client names the version that it knows, which can be another one there.
            (Some(Outcome::Ok(response)), KVSOperation::PutIf(key, value, _)) if response.refusal().is_none() => {
                format!("{client} gets “{response}” for its write of {key}={value}")
            }
            (Some(Outcome::Ok(response)), _) if response.refusal().is_some() => format!("{client}'s “{op}” is refused"),
            (Some(Outcome::Ok(response)), _) if response.is_confirmation() => {
                format!("{client}'s “{op}” succeeds")
            }
            (Some(Outcome::Ok(response)), _) => format!("{client} gets “{response}” for “{op}”"),
            _ if op.is_write() => format!("{client} gets no confirmation for “{op}”"),
            _ => format!("{client} gets no answer to “{op}”"),
        }
    }
}

/// Returns the value of an option as the page shows it: `off`, `“Local”`.
fn label(option: &OptionSpec, value: OptionValue) -> String {
    match (option.kind, value) {
        (OptionKind::Choice(names), OptionValue::Choice(chosen)) => {
            format!("“{}”", names.iter().find(|(name, _)| *name == chosen).map_or(chosen, |(_, label)| label))
        }
        _ => value.to_string(),
    }
}
