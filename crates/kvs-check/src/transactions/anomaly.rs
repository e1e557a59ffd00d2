//! Isolation anomalies: how a cycle of dependencies is classified, and how it is described to the user.
//!
//! The kind of an anomaly depends mostly on the *anti-dependencies* in its cycle, where one transaction read a key and
//! missed another's change to it. Labels such as G0 and G1a come from Adya, *Weak Consistency* (MIT, 1999).

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::IsolationLevel;

/// A violation of isolation: a single invalid read, or a cycle of dependencies between transactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IsolationAnomaly {
    /// The kind of anomaly.
    pub kind: Phenomenon,
    /// The weakest level that is known to forbid the anomaly. This usually follows from `kind`. It can be stronger if
    /// the cycle relies on an order of writes that only the stronger level enforces.
    pub level: IsolationLevel,
    /// The dependencies. In a cycle, each begins at the transaction at which the previous one ends.
    pub steps: Vec<Dependency>,
    /// The transactions outside the cycle whose results rule out every other order of the writes. Empty if the cycle
    /// follows directly from the history, without a search through such orders.
    pub witnesses: Vec<u32>,
}

/// A dependency between two transactions, as indices: in a serial execution, `from` comes before `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The transaction that comes first.
    pub from: u32,
    /// The transaction that depends on it.
    pub to: u32,
    /// The reason for this order.
    pub why: DependencyKind,
}

impl Dependency {
    pub(super) fn changed(from: u32, to: u32, key: u32) -> Self {
        Self {
            from,
            to,
            why: DependencyKind::Changed(key),
        }
    }

    pub(super) fn read(from: u32, to: u32, key: u32) -> Self {
        Self {
            from,
            to,
            why: DependencyKind::Read(key),
        }
    }

    pub(super) fn missed(from: u32, to: u32, key: u32) -> Self {
        Self {
            from,
            to,
            why: DependencyKind::Missed(key),
        }
    }

    pub(super) fn time(from: u32, to: u32) -> Self {
        Self {
            from,
            to,
            why: DependencyKind::Time,
        }
    }

    fn is_anti_dependency(&self) -> bool {
        matches!(self.why, DependencyKind::Missed(_))
    }
}

/// Why one transaction comes before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DependencyKind {
    /// The second transaction changed this key after the first one had (ww).
    Changed(u32),
    /// The second transaction read what the first one had written to this key (wr).
    Read(u32),
    /// The first transaction read this key, and the second one then changed it (rw, an anti-dependency).
    Missed(u32),
    /// The first transaction had ended when the second one began.
    Time,
}

/// The kinds of anomalies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phenomenon {
    /// A read returned a value that no transaction had written before.
    Invented,
    /// A transaction didn't see its own write.
    OwnWriteMissed,
    /// Two reads of a list show its values in different orders.
    Disordered,
    /// A list has a value twice, or has the values of a transaction in a different order than they were appended.
    Garbled,
    /// Transactions overwrote each other's changes in different orders (G0).
    DirtyWrite,
    /// A transaction read a value that was rolled back (G1a).
    AbortedRead,
    /// A transaction read a value that its writer then replaced itself (G1b).
    IntermediateRead,
    /// Transactions read each other's writes in a cycle (G1c).
    CircularFlow,
    /// Two transactions read the same value, and both changed it (P4).
    LostUpdate,
    /// A transaction saw some, but not all, of another transaction's changes (G-single).
    ReadSkew,
    /// Two transactions saw the changes of others in different orders.
    LongFork,
    /// Each transaction read a key that another one then changed, and none of them saw the others' changes (G2).
    WriteSkew,
    /// A transaction missed a change that it should have seen, because the writer (or a transaction that depends on the
    /// writer) had ended before the reader began.
    StaleRead,
    /// The transactions can be ordered, but only in a way that contradicts real time.
    WrongOrder,
    /// The search found that no order explains all replies, but there is no single cycle to show for it.
    NoOrder,
}

impl Phenomenon {
    /// Returns the [name](Self::name), with Adya's code if there is one: `write skew (G2)`.
    pub fn title(self) -> String {
        let code = match self {
            Self::DirtyWrite => "G0",
            Self::AbortedRead => "G1a",
            Self::IntermediateRead => "G1b",
            Self::CircularFlow => "G1c",
            Self::ReadSkew => "G-single",
            Self::WriteSkew => "G2",
            _ => return self.name().into(),
        };
        format!("{} ({code})", self.name())
    }

    /// Returns the common name, such as `write skew`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Invented => "invented value",
            Self::OwnWriteMissed => "missed own write",
            Self::Disordered => "contradicting orders",
            Self::Garbled => "garbled list",
            Self::DirtyWrite => "dirty write",
            Self::AbortedRead => "aborted read",
            Self::IntermediateRead => "intermediate read",
            Self::CircularFlow => "circular information flow",
            Self::LostUpdate => "lost update",
            Self::ReadSkew => "read skew",
            Self::LongFork => "long fork",
            Self::WriteSkew => "write skew",
            Self::StaleRead => "stale read",
            Self::WrongOrder => "real-time violation",
            Self::NoOrder => "no order explains all replies",
        }
    }

    /// Returns the weakest level that forbids this kind if the order of the writes is known.
    pub(super) fn usual_level(self) -> IsolationLevel {
        match self {
            Self::Invented | Self::Disordered | Self::Garbled | Self::DirtyWrite => IsolationLevel::ReadUncommitted,
            Self::AbortedRead | Self::IntermediateRead | Self::CircularFlow => IsolationLevel::ReadCommitted,
            // As in Jepsen's checker Elle, read committed doesn't require a transaction to see its own writes.
            Self::OwnWriteMissed | Self::LostUpdate | Self::ReadSkew | Self::LongFork => IsolationLevel::Snapshot,
            Self::WriteSkew => IsolationLevel::Serializable,
            Self::StaleRead | Self::WrongOrder => IsolationLevel::StrongSnapshot,
            Self::NoOrder => IsolationLevel::StrictSerializable,
        }
    }

    pub(super) fn breaks_every_level(self) -> bool {
        self.usual_level() == IsolationLevel::ReadUncommitted
    }
}

impl IsolationLevel {
    /// Whether `anomaly` violates this isolation level.
    pub fn forbids(self, anomaly: &IsolationAnomaly) -> bool {
        self.implies(anomaly.level)
    }
}

/// Adds an anomaly that a single read shows, unless `anomalies` already has one of this kind. If no other
/// transaction is involved, `writer` is the reader itself.
pub(super) fn report_read(anomalies: &mut Vec<IsolationAnomaly>, kind: Phenomenon, writer: u32, reader: u32, key: u32) {
    report_cycle(anomalies, kind, &[Dependency::read(writer, reader, key)]);
}

/// Adds a lost update in which two transactions missed each other's change of `key`, unless one is already known.
pub(super) fn report_lost_update(anomalies: &mut Vec<IsolationAnomaly>, first: u32, second: u32, key: u32) {
    let steps = [
        Dependency::missed(first, second, key),
        Dependency::missed(second, first, key),
    ];
    report_cycle(anomalies, Phenomenon::LostUpdate, &steps);
}

/// Adds an anomaly, unless `anomalies` already has one of this kind.
pub(super) fn report_cycle(anomalies: &mut Vec<IsolationAnomaly>, kind: Phenomenon, steps: &[Dependency]) {
    if anomalies.iter().all(|known| known.kind != kind) {
        anomalies.push(IsolationAnomaly {
            kind,
            level: kind.usual_level(),
            steps: steps.into(),
            witnesses: Vec::new(),
        });
    }
}

impl IsolationAnomaly {
    /// The maximum number of transactions from `witnesses` that a description lists by name.
    pub(crate) const NAMED_WITNESSES_MAX: usize = 12;

    /// Creates the anomaly that a cycle shows.
    pub(super) fn from_cycle(steps: Vec<Dependency>, level: IsolationLevel) -> Self {
        let mut steps = without_repetitions(steps);
        // Begin at an anti-dependency if there is one. `is_lost_update` and `non_repeatable_read` rely on this.
        let first = (0..steps.len()).min_by_key(|index| (!steps[*index].is_anti_dependency(), steps[*index].from));
        steps.rotate_left(first.unwrap_or(0));
        Self {
            kind: classify(&steps),
            level,
            steps,
            witnesses: Vec::new(),
        }
    }

    /// Returns the indices of all transactions involved, in ascending order.
    pub fn transactions(&self) -> Vec<u32> {
        let mut all = self.witnesses.clone();
        all.extend(self.steps.iter().flat_map(|step| [step.from, step.to]));
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Returns the reader and the key if the search found a transaction that both saw and missed the same write.
    ///
    /// This case gets its own description: the cycle assumes a particular order of the writes, but the two reads
    /// contradict each other in any order.
    fn non_repeatable_read(&self) -> Option<(u32, u32)> {
        let [missed, read] = self.steps[..] else { return None };
        let DependencyKind::Missed(key) = missed.why else {
            return None;
        };
        (read.why == DependencyKind::Read(key) && !self.witnesses.is_empty()).then_some((missed.from, key))
    }

    /// Describes each dependency in a sentence.
    pub fn sentences(&self, transaction_name: impl Fn(u32) -> String, key_name: impl Fn(u32) -> String) -> Vec<String> {
        if let Some((reader, key)) = self.non_repeatable_read() {
            return vec![format!(
                "{} read {} twice, and got different values.",
                transaction_name(reader),
                key_name(key)
            )];
        }

        let mut sentences: Vec<String> = self
            .steps
            .iter()
            .map(|step| self.describe_step(step, &transaction_name, &key_name))
            .collect();
        if !self.witnesses.is_empty() {
            let mut names: Vec<String> = self
                .witnesses
                .iter()
                .take(Self::NAMED_WITNESSES_MAX)
                .map(|witness| transaction_name(*witness))
                .collect();
            if self.witnesses.len() > Self::NAMED_WITNESSES_MAX {
                names.push(format!("and {} more", self.witnesses.len() - Self::NAMED_WITNESSES_MAX));
            }
            let other = if self.steps.is_empty() { "" } else { " other" };
            sentences.push(format!(
                "Every{other} order of the writes contradicts {}.",
                names.join(", ")
            ));
        }
        sentences
    }

    fn describe_step(
        &self,
        step: &Dependency,
        transaction_name: impl Fn(u32) -> String,
        key_name: impl Fn(u32) -> String,
    ) -> String {
        let from = transaction_name(step.from);
        let to = transaction_name(step.to);
        match (self.kind, step.why) {
            (Phenomenon::Invented, DependencyKind::Read(key)) => {
                format!(
                    "{to} read a value of {} that no transaction had written.",
                    key_name(key)
                )
            }
            (Phenomenon::OwnWriteMissed, DependencyKind::Read(key)) => {
                format!("{to} read {} without its own change.", key_name(key))
            }
            (Phenomenon::Garbled, DependencyKind::Read(key)) => {
                format!(
                    "{to} read {}, and the values of {from} in it are not as they were appended.",
                    key_name(key)
                )
            }
            (Phenomenon::Disordered, DependencyKind::Read(key)) => {
                format!(
                    "{from} and {to} read the values of {} in different orders.",
                    key_name(key)
                )
            }
            (Phenomenon::AbortedRead, DependencyKind::Read(key)) => {
                format!(
                    "{to} read what {from} had written to {}, but {from} was rolled back.",
                    key_name(key)
                )
            }
            (Phenomenon::IntermediateRead, DependencyKind::Read(key)) => {
                format!(
                    "{to} read what {from} had written to {}, but {from} then changed it again.",
                    key_name(key)
                )
            }
            (_, DependencyKind::Changed(key)) => format!("{to} changed {} after {from}.", key_name(key)),
            (_, DependencyKind::Read(key)) => format!("{to} read what {from} had written to {}.", key_name(key)),
            (_, DependencyKind::Missed(key)) => format!("{from} read {} before {to} changed it.", key_name(key)),
            (_, DependencyKind::Time) => format!("{from} had ended when {to} began."),
        }
    }
}

/// Returns the kind of anomaly that a cycle shows.
fn classify(steps: &[Dependency]) -> Phenomenon {
    let anti_dependencies = steps.iter().filter(|step| step.is_anti_dependency()).count();
    if steps.is_empty() {
        Phenomenon::NoOrder
    } else if steps.iter().any(|step| step.why == DependencyKind::Time) {
        if anti_dependencies == 1 {
            Phenomenon::StaleRead
        } else {
            Phenomenon::WrongOrder
        }
    } else if steps.iter().all(|step| matches!(step.why, DependencyKind::Changed(_))) {
        Phenomenon::DirtyWrite
    } else if anti_dependencies == 0 {
        Phenomenon::CircularFlow
    } else if is_lost_update(steps) {
        Phenomenon::LostUpdate
    } else if anti_dependencies == 1 {
        Phenomenon::ReadSkew
    } else if has_adjacent_anti_dependencies(steps) {
        Phenomenon::WriteSkew
    } else {
        Phenomenon::LongFork
    }
}

fn has_adjacent_anti_dependencies(cycle: &[Dependency]) -> bool {
    cycle
        .iter()
        .zip(cycle.iter().cycle().skip(1))
        .any(|(step, next)| step.is_anti_dependency() && next.is_anti_dependency())
}

/// Shortens a cycle until it visits each transaction only once.
///
/// Under snapshot isolation, a cycle can visit a transaction twice: at its start and at its commit. Such a cycle splits
/// into two shorter ones. We keep one that has no adjacent anti-dependencies, because that one still violates snapshot
/// isolation. At least one of the two always qualifies.
fn without_repetitions(mut steps: Vec<Dependency>) -> Vec<Dependency> {
    while let Some(detour) = find_detour(&steps) {
        let inner: Vec<Dependency> = steps.drain(detour).collect();
        if !has_adjacent_anti_dependencies(&inner) {
            steps = inner;
        }
    }
    steps
}

/// If the cycle visits a transaction twice, returns the range of `steps` between the two visits.
fn find_detour(steps: &[Dependency]) -> Option<Range<usize>> {
    let mut visits: Vec<_> = steps.iter().map(|step| step.from).zip(0..).collect();
    visits.sort_unstable();
    visits.windows(2).find_map(|pair| {
        let (transaction, start) = pair[0];
        let (next_transaction, end) = pair[1];
        (transaction == next_transaction).then_some(start..end)
    })
}

/// Whether transactions changed the same key, and one of them had read it before the changes of the others.
fn is_lost_update(steps: &[Dependency]) -> bool {
    use DependencyKind::{Changed, Missed};
    match steps {
        [one, other] => match (one.why, other.why) {
            (Missed(key), Missed(same) | Changed(same)) | (Changed(key), Missed(same)) => key == same,
            _ => false,
        },
        [Dependency { why: Missed(key), .. }, rest @ ..] => rest.iter().all(|step| step.why == Changed(*key)),
        _ => false,
    }
}
