//! Reads the order of a key's versions from the lists that transactions read.

use alloc::vec::Vec;

use super::anomaly::{IsolationAnomaly, Phenomenon, report};
use super::versions::{Effect, Read, Versions, Visibility};
use super::{MicroOp, NONE};

#[derive(Clone, Debug)]
pub(super) enum ListOrder {
    /// All reads are beginnings of these writes, apart from values that were rolled back.
    Known {
        writes: Vec<u32>,
        /// The transaction that read all of them.
        reader: u32,
    },
    /// There is none. This was reported.
    Contradictory,
    /// A value that was read was appended twice, so the key is not judged.
    Ambiguous,
}

#[derive(Clone, Copy)]
struct Observed<'a> {
    key: u32,
    reader: u32,
    values: &'a [u32],
}

impl Versions<'_> {
    /// Finds the keys that hold lists, and the order of their values.
    pub(super) fn order_lists(&mut self, reads_uncommitted: bool, anomalies: &mut Vec<IsolationAnomaly>) {
        // The longest list of each key, followed by the lists that are not its beginning.
        let mut observed: Vec<Observed<'_>> =
            (0..).zip(&self.lists).map(|(key, _)| Observed { key, reader: NONE, values: &[] }).collect();
        for (reader, transaction) in (0..).zip(self.transactions) {
            for request in &transaction.requests {
                let (MicroOp::Append { key, .. } | MicroOp::ReadList { key, .. }) = *request else { continue };
                self.lists[key as usize].get_or_insert(ListOrder::Known { writes: Vec::new(), reader: NONE });
                let (MicroOp::ReadList { values, .. }, Some(_)) = (request, transaction.ended()) else { continue };
                let (longest, list) = (&mut observed[key as usize], Observed { key, reader, values });
                if values.starts_with(longest.values) {
                    *longest = list;
                } else if !longest.values.starts_with(values) {
                    observed.push(list);
                }
            }
        }
        for Observed { key, values, .. } in &observed {
            let is_repeated = |value: &u32| {
                let second = self.find(*key, Some(*value)).nth(1).map(|index| self.writes[index as usize]);
                second.is_some_and(|write| reads_uncommitted || write.visibility != Visibility::Aborted)
            };
            if values.iter().any(is_repeated) {
                self.lists[*key as usize] = Some(ListOrder::Ambiguous);
                self.is_ambiguous = true;
            }
        }
        // For each transaction, how many of its values the current list has had so far.
        let mut seen = vec![0; self.transactions.len()];
        for list in observed.into_iter().filter(|list| !list.values.is_empty()) {
            if !matches!(self.lists[list.key as usize], Some(ListOrder::Ambiguous)) {
                let writes = self.writes_in(list, &mut seen, anomalies);
                self.merge(list, writes, anomalies);
            }
        }
    }

    /// Returns the writes in a list, without those that were rolled back. None if no appends can give this list.
    fn writes_in(
        &mut self,
        Observed { key, reader, values }: Observed<'_>,
        seen: &mut [u32],
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<Vec<u32>> {
        let (mut writes, mut is_possible) = (Vec::with_capacity(values.len()), true);
        for value in values {
            let Some(index) = self.find(key, Some(*value)).next() else {
                report(anomalies, Phenomenon::Invented, reader, reader, key);
                is_possible = false;
                continue;
            };
            let write = self.writes[index as usize];
            if write.visibility == Visibility::Aborted {
                report(anomalies, Phenomenon::AbortedRead, write.writer, reader, key);
                continue;
            }
            if seen[write.writer as usize] != write.earlier {
                report(anomalies, Phenomenon::Garbled, write.writer, reader, key);
                is_possible = false;
            }
            seen[write.writer as usize] += 1;
            if self.effects[write.writer as usize] == Effect::None {
                self.effects[write.writer as usize] = self.effects[reader as usize];
            }
            writes.push(index);
        }
        for index in &writes {
            seen[self.writes[*index as usize].writer as usize] = 0;
        }
        is_possible.then_some(writes)
    }

    /// Combines the order in one list with what other lists have shown.
    fn merge(&mut self, list: Observed<'_>, found: Option<Vec<u32>>, anomalies: &mut Vec<IsolationAnomaly>) {
        let order = &mut self.lists[list.key as usize];
        let Some(ListOrder::Known { writes, reader }) = order else { return };
        match found {
            Some(found) if found.starts_with(writes) => (*writes, *reader) = (found, list.reader),
            Some(found) if writes.starts_with(&found) => {}
            Some(_) => {
                report(anomalies, Phenomenon::Disordered, *reader, list.reader, list.key);
                *order = Some(ListOrder::Contradictory);
            }
            None => *order = Some(ListOrder::Contradictory),
        }
    }

    /// Checks a request for a list against the `earlier` ones of its transaction for that key, the latest first.
    /// Returns the version of other transactions that it read.
    pub(super) fn match_list<'r>(
        &self,
        reader: u32,
        request: &MicroOp,
        mut earlier: impl Iterator<Item = &'r MicroOp>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<Read> {
        let key = request.key();
        self.transactions[reader as usize].ended()?;
        let mut values = match request {
            _ if matches!(self.lists[key as usize], Some(ListOrder::Ambiguous)) => return None,
            MicroOp::ReadList { values, .. } => &values[..],
            MicroOp::Read { value: None, .. } => &[],
            MicroOp::Append { value, .. } => {
                if earlier.any(|read| matches!(read, MicroOp::ReadList { values, .. } if values.contains(value))) {
                    report(anomalies, Phenomenon::Invented, reader, reader, key);
                }
                return None;
            }
            // No list has a single value in place of its elements.
            MicroOp::Read { .. } => {
                report(anomalies, Phenomenon::Invented, reader, reader, key);
                return None;
            }
            MicroOp::Write { .. } => return None,
        };
        let mut misses_own_write = false;
        for request in earlier {
            let MicroOp::Append { value, .. } = request else { continue };
            let Some(before) = values.strip_suffix(&[*value]) else {
                report(anomalies, Phenomenon::OwnWriteMissed, reader, reader, key);
                misses_own_write = true;
                break;
            };
            values = before;
        }
        let Some(last) = values.last() else {
            return Some(Read { key, sources: 0..0, may_be_initial: true, misses_own_write });
        };
        let index = self.find(key, Some(*last)).next()?;
        let write = self.writes[index as usize];
        // A list with the writer's last value before another one of its values is garbled, and was reported as that.
        let is_last_of_writer = |value: &u32| {
            let found = self.find(key, Some(*value)).next().map(|index| self.writes[index as usize]);
            found.is_some_and(|other| other.writer == write.writer && other.visibility == Visibility::Final)
        };
        if write.writer != reader && write.visibility != Visibility::Final && !values.iter().any(is_last_of_writer) {
            report(anomalies, write.visibility.phenomenon(), write.writer, reader, key);
        }
        // If the values have no order, the last one doesn't tell which others the reader has seen.
        let has_order = !matches!(self.lists[key as usize], Some(ListOrder::Contradictory));
        let is_valid = has_order && write.writer != reader && write.visibility == Visibility::Final;
        is_valid.then(|| Read { key, sources: index..index + 1, may_be_initial: false, misses_own_write })
    }
}
