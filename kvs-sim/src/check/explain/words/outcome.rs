//! Says what happened to clients.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_process::model::Key;
use kvs_process::store::Guarantee;
use kvs_process::time::Span;

use super::values;
use crate::check::explain::contradiction::{earlier_read, found, knew, shows, write_of};
use crate::check::explain::{Contradiction, Explanation, KnownBy};
use crate::check::{AnomalyKind, WrongRead, WrongReadKind, answered};
use crate::words::{span, time};

/// The most operations that a sentence lists.
const LISTED_MAX: usize = 6;

impl Explanation {
    /// Says what happened, without the cause.
    pub fn outcome(&self) -> String {
        let subject = self.anomaly.subject;
        let what = match &self.contradiction {
            Contradiction::Missed { key, write, known } => self.missed(key, *write, *known),
            // These allow siblings, but not all.
            Contradiction::Siblings(key)
                if matches!(self.anomaly.guarantee, Guarantee::ReadYourWrites | Guarantee::MonotonicReads) =>
            {
                format!("{}, which breaks the guarantee “{}”", self.read(subject, key), self.anomaly.guarantee.title())
            }
            Contradiction::Siblings(key) => format!("{}: several values for one key", self.read(subject, key)),
            Contradiction::Refused(key, write) => {
                format!(
                    "{}, although {}'s write of that value was refused",
                    self.read(subject, key),
                    self.client(*write)
                )
            }
            Contradiction::Lost if self.operations[subject].op().puts().is_empty() => {
                format!("{}, but a deleted value is back", self.acknowledgment(subject))
            }
            Contradiction::Lost => {
                format!("{}, but now it is lost", self.acknowledgment(subject))
            }
            Contradiction::Diverged(key, sides) => {
                let [one, other] =
                    sides.each_ref().map(|(node, it)| format!("{} has {}", self.name(*node), values(key, it)));
                format!("{one}, but {other}, although they had time to converge")
            }
            Contradiction::NotIsolated(Phenomenon::LostUpdate, story, _) => format!("Lost update: {story}"),
            Contradiction::NotIsolated(Phenomenon::ReadSkew, story, _) => format!("Read skew: {story}"),
            Contradiction::NotIsolated(Phenomenon::WriteSkew, story, _) => format!("Write skew: {story}"),
            Contradiction::NotIsolated(Phenomenon::StaleRead, story, misses) if misses.len() == 1 => {
                format!("Stale read: {story}")
            }
            Contradiction::NotIsolated(_, story, _) => format!("Transactions were not isolated: {story}"),
            Contradiction::Mistake(mistake) => self.wrong_read(mistake),
            Contradiction::Unspecified if self.anomaly.kind == AnomalyKind::Divergence => {
                format!(
                    "Replicas have different data after {}, although they had time to converge",
                    self.written(subject)
                )
            }
            Contradiction::Unspecified if self.anomaly.operations == [subject] => {
                format!("{}, which a single copy could not have returned", self.listed(subject))
            }
            Contradiction::Unspecified => format!("No order of the requests explains these replies: {}", self.proof()),
        };
        format!("{what}.")
    }

    /// Lists the last operations of the proof.
    fn proof(&self) -> String {
        let all = &self.anomaly.operations;
        let last = &all[all.len().saturating_sub(LISTED_MAX)..];
        let mut told: Vec<String> = last.iter().map(|index| self.listed(*index)).collect();
        if last.len() < all.len() {
            told.insert(0, "…".into());
        }
        // A write without a confirmation may take effect at any time, but only once.
        for (index, write) in self.operations.iter().enumerate().rev() {
            if let Some(key) = self.operations[self.anomaly.subject].op().key()
                && write.op().writes(key)
                && answered(write).is_none()
                && !last.contains(&index)
                && last.iter().any(|read| shows(&self.operations[*read], write))
            {
                told.push(self.listed(index));
                break;
            }
        }
        told.join("; ")
    }

    fn missed(&self, key: &Key, write: usize, known: KnownBy) -> String {
        let (subject, lacking) = (self.anomaly.subject, self.written(write));
        let although = match known {
            KnownBy::Acknowledgment => {
                let confirmed = self.acknowledgment(write);
                let order = self.order_of_writes(key, write, write);
                return format!("{confirmed}, but {} later {}{order}", self.time_since(write), self.read(subject, key));
            }
            KnownBy::Read(read) => {
                format!(
                    "{} had read {lacking}{} {}",
                    self.client(read),
                    self.server(" from", read, Some(key)),
                    self.before(read)
                )
            }
            KnownBy::Effect { read, effect } => {
                let author = self.client(effect);
                let after = match knew(&self.operations, effect, write) {
                    _ if author == self.client(write) => lacking,
                    true => format!("reading {lacking}"),
                    false => format!("{lacking} was saved"),
                };
                let reader = if read == subject {
                    "the same read found".into()
                } else {
                    format!("{} had read", self.client(read))
                };
                format!("{reader} {}, which {author} wrote after {after}", self.written(effect))
            }
        };
        let sign = if let KnownBy::Read(read) = known { read } else { write };
        format!("{}, although {although}{}", self.read(subject, key), self.order_of_writes(key, write, sign))
    }

    /// Says what is known about the order of the missed write and the one that was found, unless their confirmations
    /// settle it. `sign` is the operation that has shown the missed write to a client.
    fn order_of_writes(&self, key: &Key, write: usize, sign: usize) -> String {
        let (subject, since) = (self.anomaly.subject, self.operations[sign].called);
        // Without that read, a write that is still open could have taken effect last.
        if let Some(read) = earlier_read(&self.operations, subject, key, since) {
            let (client, found) = (self.client(read), found(&self.operations[read], key).unwrap_or_default());
            return format!(". {} is the older value: {client} had read it {}", values(key, found), self.before(read));
        }
        // If the two writes overlap, their order is open.
        let stale = found(&self.operations[subject], key).unwrap_or_default().first();
        for other in &self.operations {
            if let Some((at, _)) = answered(other)
                && self.operations[write].called < at
                && at <= since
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

    /// Returns the server that answered an operation, after a preposition. Empty if it is unknown.
    fn server(&self, preposition: &str, index: usize, key: Option<&Key>) -> String {
        let answer = self.seen.answer(self.operations[index].id, key);
        answer.map(|(answer, _)| format!("{preposition} {}", self.name(answer.server))).unwrap_or_default()
    }

    /// Returns the time from the reply to an operation until the anomaly.
    fn time_since(&self, index: usize) -> String {
        match answered(&self.operations[index]).map(|(at, _)| self.anomaly.at.since(at)) {
            Some(elapsed) if elapsed >= Span::from_ms(1) => span(elapsed),
            _ => "a moment".into(),
        }
    }

    fn before(&self, index: usize) -> String {
        format!("{} earlier", self.time_since(index))
    }

    /// Returns `C1's write of x=1 was confirmed`.
    fn acknowledgment(&self, write: usize) -> String {
        let written = self.written(write);
        let what = if self.puts(write).is_empty() {
            written.trim_start_matches("the ").into()
        } else {
            format!("write of {written}")
        };
        format!("{}'s {what} was confirmed", self.client(write))
    }

    fn read(&self, read: usize, key: &Key) -> String {
        let (client, found) = (self.client(read), found(&self.operations[read], key).unwrap_or_default());
        let (verb, preposition) = if found.is_empty() { ("found", " at") } else { ("read", " from") };
        format!("{client} {verb} {}{}", values(key, found), self.server(preposition, read, Some(key)))
    }

    fn reply(&self, index: usize) -> String {
        self.operations[index].ended.as_ref().map(|ended| ended.outcome.to_string()).unwrap_or_default()
    }

    /// Tells a request with its reply. The steps of a small run say when each happened.
    fn listed(&self, index: usize) -> String {
        let (client, operation) = (self.client(index), &self.operations[index]);
        match &operation.ended {
            _ if !self.is_small => self.exchange(index),
            Some(ended) => format!("{client} got “{}” for “{}”", ended.outcome, operation.op()),
            None => format!("{client} got no reply to “{}”", operation.op()),
        }
    }

    /// Tells a request with its reply and times.
    fn exchange(&self, index: usize) -> String {
        let operation = &self.operations[index];
        let end = operation.ended.as_ref().map(|ended| format!("“{}” at {}", ended.outcome, time(ended.at)));
        let (client, end) = (self.client(index), end.unwrap_or_else(|| "no reply".into()));
        format!("{client} sent “{}” at {} and got {end}", operation.op(), time(operation.called))
    }

    /// Tells a wrong read of a set or a counter.
    fn wrong_read(&self, WrongRead { read, kind, .. }: &WrongRead) -> String {
        let (client, at) = (self.client(*read), self.server(" at", *read, None));
        match kind {
            WrongReadKind::Invented(value) => format!("{client} read {value}{at}, which no client had sent"),
            WrongReadKind::Repeated(value) => format!("{client} read {value} twice in one reply{at}"),
            WrongReadKind::Lacking(write, value) => {
                let told = format!("{}'s write of it was confirmed {}", self.client(*write), self.before(*write));
                format!("{client}'s read{at} is missing {value}, although {told}")
            }
            WrongReadKind::WrongSum(sum) => {
                format!("{client} read {}{at}, although the sum is {sum}", self.reply(*read))
            }
        }
    }
}
