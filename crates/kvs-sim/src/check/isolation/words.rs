//! Describes an isolation anomaly in terms of clients, keys and values.
//!
//! Lost updates and writes in the wrong order have sentences of their own. Any other anomaly is described one
//! dependency at a time. Descriptions are embedded in other sentences, so they have no final period.
//!
//! This file adds methods to [`DependencyCycle`]. Each [`Dependency`] says why the transaction `from` must come before
//! the transaction `to`, and a `number` identifies a transaction.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::transactions::{Dependency, DependencyKind, Phenomenon};
use kvs_process::model::{Key, Value};

use super::cycle::{DependencyCycle, ReadWriteConflict};
use crate::check::observed::{ObservedAccess, ObservedTransaction};
use crate::words::time;

impl DependencyCycle<'_> {
    /// Says who read what and who changed it.
    pub(super) fn describe(&self) -> String {
        if let Some(description) = self.describe_lost_update().or_else(|| self.describe_wrong_order()) {
            return description;
        }
        match self.anomaly.steps.len() {
            0 => {
                let names: Vec<String> = self.involved.iter().map(|number| self.name(*number)).collect();
                format!("the replies to {} contradict each other", names.join(" and "))
            }
            1 | 2 => self.describe_short_cycle(),
            _ => self.describe_long_cycle(),
        }
    }

    /// Describes the anomaly if a transaction overwrote a change that it had not read.
    fn describe_lost_update(&self) -> Option<String> {
        let [first, .., last] = &*self.anomaly.steps else {
            return None;
        };
        if self.anomaly.kind != Phenomenon::LostUpdate || !matches!(last.why, DependencyKind::Changed(_)) {
            return None;
        }

        let key = self.key(first)?;
        let name = self.name(first.from);
        let read = read_result(key, self.missed_write(first)?.read.value);
        let wrote = match self.transaction(first.from).last_write(key)?.value {
            Some(value) => format!("wrote {key}={value}"),
            None => format!("deleted {key}"),
        };
        let lost = self.describe_write(last.from, key);
        Some(format!(
            "{name} read {read} and then {wrote}. That overwrote {lost}, which {name} never saw"
        ))
    }

    /// Describes the anomaly if it consists of two writes whose versions contradict their order in real time.
    fn describe_wrong_order(&self) -> Option<String> {
        let [first, second] = &*self.anomaly.steps else {
            return None;
        };
        let (real_time, overwrite) = match (first.why, second.why) {
            (DependencyKind::Time, DependencyKind::Changed(_)) => (first, second),
            (DependencyKind::Changed(_), DependencyKind::Time) => (second, first),
            _ => return None,
        };

        let key = self.key(overwrite)?;
        let old = self.describe_write(real_time.from, key);
        let new = self.describe_write(real_time.to, key);
        Some(format!(
            "{old} was committed before {new} was written, but the store treats it as the newer one"
        ))
    }

    fn describe_short_cycle(&self) -> String {
        let mut steps = self.anomaly.steps.clone();
        let is_mutual = steps.len() == 2 && steps.iter().all(|step| matches!(step.why, DependencyKind::Missed(_)));
        // Begin with the transaction that committed first.
        if is_mutual && self.transaction(steps[0].to).last_event < self.transaction(steps[0].from).last_event {
            steps.reverse();
        }
        if self.is_simple_stale_read() {
            // Drop the real-time dependency, because the description of the stale read already says that the write came
            // earlier.
            steps.retain(|step| step.why != DependencyKind::Time);
        }

        let clauses: Vec<String> = steps.iter().map(|step| self.describe_step(step)).collect();
        let mut description = clauses.join("; ");
        if is_mutual {
            description += ". Neither saw the other's change";
        }
        description
    }

    fn describe_step(&self, step: &Dependency) -> String {
        let Some(key) = self.key(step) else {
            return format!("{} had ended when {} began", self.name(step.from), self.name(step.to));
        };
        if let Some(conflict) = self.missed_write(step) {
            return self.describe_missed_write(step, key, &conflict);
        }
        if let DependencyKind::Read(_) = step.why {
            return self.describe_read(step, key);
        }

        // Avoid saying "later" here, because the order of versions can differ from the order in real time.
        let older = self.describe_write(step.from, key);
        let newer = self.describe_write(step.to, key);
        format!("the store treated {newer} as newer than {older}")
    }

    fn describe_missed_write(&self, step: &Dependency, key: &Key, conflict: &ReadWriteConflict<'_>) -> String {
        let ReadWriteConflict { read, write } = conflict;
        let reader = self.name(step.from);
        let writer = self.name(step.to);
        let found = read_result(key, read.value);

        let is_same_value = write.value.is_some() && write.value == read.value;
        let source = if is_same_value { " from an old version" } else { "" };
        let wrote = match write.value {
            None => "deleted it".into(),
            Some(value) if is_same_value => format!("set it to {value} again"),
            Some(value) => format!("changed it to {value}"),
        };

        if self.is_simple_stale_read() {
            format!("{reader} read {found}{source}, although {writer} had {wrote} earlier")
        } else {
            format!("{reader} read {found}{source}, as it was before {writer} {wrote}")
        }
    }

    fn describe_read(&self, step: &Dependency, key: &Key) -> String {
        let writer = self.name(step.from);
        let reader = self.name(step.to);
        if step.from == step.to {
            // A dependency of a transaction on itself means that it read a value that no other transaction explains. If
            // it read the key several times, pick a read of an uncommitted value (`min_by_key` prefers `false`).
            let read = self
                .transaction(step.to)
                .external_reads(key)
                .min_by_key(|read| self.is_committed(read));
            let found = read_result(key, read.and_then(|read| read.value));
            return format!("{reader} read {found}, which was never committed");
        }

        match self.written_value(step.from, key) {
            Some(value) if self.anomaly.kind == Phenomenon::AbortedRead => {
                format!("{reader} read {key}={value}, which {writer} wrote but did not commit")
            }
            Some(value) => format!("{reader} read {key}={value}, which {writer} wrote"),
            None => format!("{reader} saw that {writer} deleted {key}"),
        }
    }

    fn describe_long_cycle(&self) -> String {
        let sentences: Vec<String> = self
            .anomaly
            .steps
            .iter()
            .map(|step| {
                format!(
                    "{} must come before {}: {}.",
                    self.name(step.from),
                    self.name(step.to),
                    self.reason(step)
                )
            })
            .collect();
        format!("no serial order explains them. {} That is a cycle", sentences.join(" "))
    }

    /// Says why one transaction of a cycle comes before the next one.
    fn reason(&self, step: &Dependency) -> String {
        let Some(key) = self.key(step) else {
            return "the first ended before the second began".into();
        };
        let change = |number| match self.written_value(number, key) {
            Some(value) => format!("{key}={value}"),
            None => format!("deletion of {key}"),
        };

        if let Some(conflict) = self.missed_write(step) {
            let found = read_result(key, conflict.read.value);
            format!("the first read {found} and missed the second's {}", change(step.to))
        } else if let DependencyKind::Read(_) = step.why {
            format!("the second saw the first's {}", change(step.from))
        } else {
            format!(
                "the first's {} was overwritten by the second's {}",
                change(step.from),
                change(step.to)
            )
        }
    }

    /// Describes a transaction's write of a key, such as `the write of x=1 by C1`.
    fn describe_write(&self, number: u32, key: &Key) -> String {
        match self.written_value(number, key) {
            Some(value) => format!("the write of {key}={value} by {}", self.name(number)),
            None => format!("the deletion of {key} by {}", self.name(number)),
        }
    }

    /// Returns a name for a transaction, which is normally just its client's name. If the anomaly involves several
    /// transactions of that client, adds a start time or a number to tell them apart.
    fn name(&self, number: u32) -> String {
        let ObservedTransaction { client, began_at, .. } = self.transaction(number);
        let name = self.names.name(*client);
        let others_of_client: Vec<_> = self
            .involved
            .iter()
            .filter(|other| **other != number)
            .map(|other| self.transaction(*other))
            .filter(|other| other.client == *client)
            .collect();

        if others_of_client.is_empty() || self.is_simple_stale_read() {
            String::from(name)
        } else if others_of_client
            .iter()
            .any(|other| time(other.began_at) == time(*began_at))
        {
            // Another transaction of this client has the same start time, as can happen if messages are delivered by
            // hand. So number the client's transactions instead.
            let nth = self.transactions[..=number as usize]
                .iter()
                .filter(|other| other.client == *client)
                .count();
            format!("{name} (transaction {nth})")
        } else {
            format!("{name} (begun at {})", time(*began_at))
        }
    }

    /// Whether the anomaly is a stale read between just two transactions, which a single clause can describe.
    fn is_simple_stale_read(&self) -> bool {
        self.anomaly.kind == Phenomenon::StaleRead && self.anomaly.steps.len() == 2
    }

    /// Whether `read` returned committed data: either no value, or a value that was written by a transaction whose
    /// commit timestamp matches the version that was read.
    fn is_committed(&self, read: &ObservedAccess<'_>) -> bool {
        if read.value.is_none() {
            return true;
        }
        self.transactions
            .iter()
            .filter(|transaction| transaction.timestamp == read.timestamp)
            .any(|transaction| {
                transaction
                    .last_write(read.key)
                    .is_some_and(|write| write.value == read.value)
            })
    }

    fn written_value(&self, number: u32, key: &Key) -> Option<&Value> {
        self.transaction(number).last_write(key)?.value
    }
}

fn read_result(key: &Key, value: Option<&Value>) -> String {
    match value {
        Some(value) => format!("{key}={value}"),
        None => format!("no value for {key}"),
    }
}
