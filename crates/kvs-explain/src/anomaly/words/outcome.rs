//! Describes an anomaly as the clients saw it, for example "C1's write of x=1 was confirmed, but a moment later C2
//! found no value for x".
//!
//! This file adds [`Explanation::outcome`], which has a sentence for each kind of [`Contradiction`]. Operations are
//! indices into the history, and the *subject* is the one that got the wrong answer or whose write is missing.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_process::model::Key;
use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_sim::check::{AnomalyKind, WrongRead, WrongReadKind, successful_reply};
use kvs_sim::words::{span, time};

use super::describe_values;
use crate::anomaly::operations::{has_seen, knew_about, values_read, write_of};
use crate::anomaly::stale_read::earlier_read;
use crate::anomaly::{Contradiction, Explanation, WriteEvidence};

/// The maximum number of operations that a sentence lists.
const LISTED_MAX: usize = 6;

impl Explanation {
    /// Says what happened, without the cause.
    pub fn outcome(&self) -> String {
        let subject = self.anomaly.subject;
        let what = match &self.contradiction {
            Contradiction::Missed { key, write, known } => self.describe_stale_read(key, *write, *known),
            Contradiction::Siblings(key) => self.describe_siblings(key),
            Contradiction::Refused { key, write } => {
                format!(
                    "{}, although {}'s write of that value was refused",
                    self.describe_read(subject, key),
                    self.client(*write)
                )
            }
            Contradiction::Lost if self.operations[subject].op().puts().is_empty() => {
                format!("{}, but a deleted value is back", self.acknowledgment(subject))
            }
            Contradiction::Lost => {
                format!("{}, but now it is lost", self.acknowledgment(subject))
            }
            Contradiction::Diverged {
                key,
                replicas: [one, other],
            } => format!(
                "{} has {}, but {} has {}, although they had time to converge",
                self.name(one.server),
                describe_values(key, &one.values),
                self.name(other.server),
                describe_values(key, &other.values)
            ),
            Contradiction::NotIsolated {
                phenomenon,
                description,
                conflicts,
            } => {
                let heading = match phenomenon {
                    Phenomenon::LostUpdate => "Lost update",
                    Phenomenon::ReadSkew => "Read skew",
                    Phenomenon::WriteSkew => "Write skew",
                    Phenomenon::StaleRead if conflicts.len() == 1 => "Stale read",
                    _ => "Transactions were not isolated",
                };
                format!("{heading}: {description}")
            }
            Contradiction::WrongRead(wrong_read) => self.describe_wrong_read(wrong_read),
            Contradiction::Unspecified => self.describe_proof(),
        };
        format!("{what}.")
    }

    /// Describes a read that has returned several values for `key`.
    fn describe_siblings(&self, key: &Key) -> String {
        let read = self.describe_read(self.anomaly.subject, key);
        match self.anomaly.guarantee {
            // These guarantees allow several values, so the number of values is not what is wrong here.
            guarantee @ (Guarantee::ReadYourWrites | Guarantee::MonotonicReads) => {
                format!("{read}, which breaks the guarantee “{}”", guarantee.title())
            }
            _ => format!("{read}: several values for one key"),
        }
    }

    /// Describes an anomaly about which we only know which operations prove it.
    fn describe_proof(&self) -> String {
        let subject = self.anomaly.subject;
        if self.anomaly.kind == AnomalyKind::Divergence {
            let write = self.describe_write(subject);
            format!("Replicas have different data after {write}, although they had time to converge")
        } else if self.anomaly.operations == [subject] {
            let operation = self.describe_operation(subject);
            format!("{operation}, which a single copy could not have returned")
        } else {
            format!("No order of the requests explains these replies: {}", self.list_proof())
        }
    }

    /// Describes the operations that prove the anomaly, separated by semicolons. If there are more than `LISTED_MAX`,
    /// the earliest are left out.
    fn list_proof(&self) -> String {
        let all = &self.anomaly.operations;
        let last = &all[all.len().saturating_sub(LISTED_MAX)..];
        let mut clauses: Vec<String> = last.iter().map(|index| self.describe_operation(*index)).collect();
        if last.len() < all.len() {
            clauses.insert(0, "…".into());
        }

        // If a listed read saw an unconfirmed write, mention that write, so that it is clear where the value came from.
        for (index, write) in self.operations.iter().enumerate().rev() {
            if let Some(key) = self.operations[self.anomaly.subject].op().key()
                && write.op().writes(key)
                && successful_reply(write).is_none()
                && !last.contains(&index)
                && last.iter().any(|read| has_seen(&self.operations[*read], write))
            {
                clauses.push(self.describe_operation(index));
                break;
            }
        }
        clauses.join("; ")
    }

    fn describe_stale_read(&self, key: &Key, write: usize, known: WriteEvidence) -> String {
        let stale_read = self.describe_read(self.anomaly.subject, key);
        let witness = if let WriteEvidence::Read(read) = known {
            read
        } else {
            write
        };
        let order = self.order_of_writes(key, write, witness);
        match known {
            WriteEvidence::Acknowledgment => {
                format!(
                    "{}, but {} later {stale_read}{order}",
                    self.acknowledgment(write),
                    self.time_since(write)
                )
            }
            WriteEvidence::Read(read) => format!(
                "{stale_read}, although {} had read {}{} {} earlier{order}",
                self.client(read),
                self.describe_write(write),
                self.answering_server(" from", read, Some(key)),
                self.time_since(read)
            ),
            WriteEvidence::Effect { read, effect } => {
                format!(
                    "{stale_read}, although {}{order}",
                    self.describe_effect(write, read, effect)
                )
            }
        }
    }

    /// Returns a clause saying that `read` saw the write `effect`, which was made after the missed `write`. For
    /// example: "C2 had read y=1, which C1 wrote after x=1".
    fn describe_effect(&self, write: usize, read: usize, effect: usize) -> String {
        let author = self.client(effect);
        let missed = self.describe_write(write);
        let cause = if author == self.client(write) {
            missed
        } else if knew_about(&self.operations, &self.operations[effect], &self.operations[write]) {
            format!("reading {missed}")
        } else {
            format!("{missed} was saved")
        };
        let reader = if read == self.anomaly.subject {
            "the same read found".into()
        } else {
            format!("{} had read", self.client(read))
        };
        format!(
            "{reader} {}, which {author} wrote after {cause}",
            self.describe_write(effect)
        )
    }

    /// Returns an extra sentence that explains how we know that the value that was read is older than the missed
    /// `write`. Returns an empty string if that is obvious from when the two writes were confirmed.
    ///
    /// `witness` is the operation whose reply showed that the missed write had taken effect.
    fn order_of_writes(&self, key: &Key, write: usize, witness: usize) -> String {
        let subject = self.anomaly.subject;
        let cutoff = self.operations[witness].called;

        // If the stale value's write wasn't confirmed in time, it could have taken effect after the missed write. Rule
        // that out by citing a client that had already read the stale value.
        if let Some(read) = earlier_read(&self.operations, subject, key, cutoff) {
            let older = describe_values(key, values_read(&self.operations[read], key).unwrap_or_default());
            return format!(
                ". {older} is the older value: {} had read it {} earlier",
                self.client(read),
                self.time_since(read)
            );
        }

        // If the missed write overlaps the write of the stale value, either could be the newer one. But then the stale
        // read and the `witness` read disagree about which, so one of them must be wrong.
        let stale = values_read(&self.operations[subject], key).unwrap_or_default().first();
        for other in &self.operations {
            if let Some((at, _)) = successful_reply(other)
                && self.operations[write].called < at
                && at <= cutoff
                && write_of(other, key).is_some_and(|write| write.value.as_ref() == stale)
            {
                let done = match stale {
                    Some(value) => format!("{key}={value} had been saved"),
                    None => format!("{key} had been deleted"),
                };
                return format!(". {done} before that read, so one of the two reads is stale");
            }
        }
        String::new()
    }

    /// Names the server that answered an operation, as in ` from S2`. Returns an empty string if the server is unknown.
    fn answering_server(&self, preposition: &str, index: usize, key: Option<&Key>) -> String {
        let received = self.routes.answer(self.operations[index].id, key);
        received
            .map(|received| format!("{preposition} {}", self.name(received.answer.server)))
            .unwrap_or_default()
    }

    /// Formats how long before the anomaly the operation at `index` got its reply. Less than a millisecond is "a
    /// moment".
    fn time_since(&self, index: usize) -> String {
        match successful_reply(&self.operations[index]).map(|(at, _)| self.anomaly.at.since(at)) {
            Some(elapsed) if elapsed >= Span::from_ms(1) => span(elapsed),
            _ => "a moment".into(),
        }
    }

    /// Returns a clause such as `C1's write of x=1 was confirmed`.
    fn acknowledgment(&self, write: usize) -> String {
        let what = match self.deleted_by(write) {
            Some(deleted) => format!("deletion of {deleted}"),
            None if self.puts(write).is_empty() => self.describe_write(write),
            None => format!("write of {}", self.describe_write(write)),
        };
        format!("{}'s {what} was confirmed", self.client(write))
    }

    fn describe_read(&self, read: usize, key: &Key) -> String {
        let client = self.client(read);
        let found = values_read(&self.operations[read], key).unwrap_or_default();
        let (verb, preposition) = if found.is_empty() {
            ("found", " at")
        } else {
            ("read", " from")
        };
        format!(
            "{client} {verb} {}{}",
            describe_values(key, found),
            self.answering_server(preposition, read, Some(key))
        )
    }

    fn reply(&self, index: usize) -> String {
        self.operations[index]
            .ended
            .as_ref()
            .map(|ended| ended.outcome.to_string())
            .unwrap_or_default()
    }

    /// Describes a request with its reply. Times are left out for a small run, whose steps already show them.
    fn describe_operation(&self, index: usize) -> String {
        let client = self.client(index);
        let operation = &self.operations[index];
        if self.is_small {
            return match &operation.ended {
                Some(ended) => format!("{client} got “{}” for “{}”", ended.outcome, operation.op()),
                None => format!("{client} got no reply to “{}”", operation.op()),
            };
        }

        let reply = match &operation.ended {
            Some(ended) => format!("“{}” at {}", ended.outcome, time(ended.at)),
            None => "no reply".into(),
        };
        format!(
            "{client} sent “{}” at {} and got {reply}",
            operation.op(),
            time(operation.called)
        )
    }

    /// Describes a wrong read of a set or a counter.
    fn describe_wrong_read(&self, WrongRead { read, kind, .. }: &WrongRead) -> String {
        let client = self.client(*read);
        let at = self.answering_server(" at", *read, None);
        match kind {
            WrongReadKind::Invented(value) => format!("{client} read {value}{at}, which no client had sent"),
            WrongReadKind::Repeated(value) => format!("{client} read {value} twice in one reply{at}"),
            WrongReadKind::Lacking { write, element } => format!(
                "{client}'s read{at} is missing {element}, although {}'s write of it was confirmed {} earlier",
                self.client(*write),
                self.time_since(*write)
            ),
            WrongReadKind::WrongSum(sum) => {
                format!("{client} read {}{at}, although the sum is {sum}", self.reply(*read))
            }
        }
    }
}
