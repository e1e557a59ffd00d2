//! Infers the order of a key's versions from the lists that transactions read.
//!
//! A list only grows by appends, so a read of `[1, 2, 3]` shows in which order these three values were written. Any two
//! reads of a key must agree: one list has to be a prefix of the other.
//!
//! The methods here are part of building a [`VersionTable`]. They refer to a write by its index in that table, and to a
//! transaction by its index in the history.

use alloc::vec::Vec;

use super::{CommitEvidence, ExternalRead, ListOrder, VersionTable, WriteVisibility};
use crate::transactions::anomaly::{IsolationAnomaly, Phenomenon, report_read};
use crate::transactions::{MicroOp, NONE, to_u32};

/// A list that a committed transaction has read.
#[derive(Clone, Copy)]
struct ListRead<'a> {
    key: u32,
    reader: u32,
    values: &'a [u32],
}

impl<'a> VersionTable<'a> {
    /// Finds the keys that hold lists, and the order of their values.
    pub(super) fn order_lists(&mut self, reads_uncommitted: bool, anomalies: &mut Vec<IsolationAnomaly>) {
        let reads = self.find_lists();

        // If a value was appended twice, there is no telling which of the appends a list shows.
        for ListRead { key, values, .. } in &reads {
            if values
                .iter()
                .any(|value| self.is_appended_twice(*key, *value, reads_uncommitted))
            {
                self.lists[*key as usize] = Some(ListOrder::Ambiguous);
                self.is_ambiguous = true;
            }
        }

        let mut values_per_writer = vec![0; self.transactions.len()];
        for list in reads.into_iter().filter(|list| !list.values.is_empty()) {
            if !matches!(self.lists[list.key as usize], Some(ListOrder::Ambiguous)) {
                let writes = self.match_appends(list, &mut values_per_writer, anomalies);
                self.merge_order(list, writes, anomalies);
            }
        }
    }

    /// Whether a reader could have gotten `value` from more than one append. An append that was rolled back counts only
    /// if the isolation level allows reading uncommitted values.
    fn is_appended_twice(&self, key: u32, value: u32, reads_uncommitted: bool) -> bool {
        // Aborted writes are sorted last, so if the second write isn't aborted, neither is the first.
        let Some(second) = self.writes_of_value(key, Some(value)).nth(1) else {
            return false;
        };
        reads_uncommitted || self.writes[second as usize].visibility != WriteVisibility::Aborted
    }

    /// Marks the keys that hold lists, and returns the reads that determine their order: the longest read of each key
    /// (an empty one if there is none), and the reads that conflict with it. All other reads are prefixes of these.
    fn find_lists(&mut self) -> Vec<ListRead<'a>> {
        let mut conflicting = Vec::new();
        let mut longest_reads: Vec<_> = (0..to_u32(self.key_count()))
            .map(|key| ListRead {
                key,
                reader: NONE,
                values: &[],
            })
            .collect();
        for (reader, transaction) in (0..).zip(self.transactions) {
            for request in &transaction.requests {
                let (MicroOp::Append { key, .. } | MicroOp::ReadList { key, .. }) = *request else {
                    continue;
                };
                self.lists[key as usize].get_or_insert(ListOrder::Known {
                    writes: Vec::new(),
                    reader: NONE,
                });

                if let MicroOp::ReadList { values, .. } = request
                    && transaction.ended().is_some()
                {
                    let read = ListRead { key, reader, values };
                    let longest = &mut longest_reads[key as usize];
                    if values.starts_with(longest.values) {
                        *longest = read;
                    } else if !longest.values.starts_with(values) {
                        conflicting.push(read);
                    }
                }
            }
        }
        longest_reads.append(&mut conflicting);
        longest_reads
    }

    /// Returns the append that wrote each value of a list, skipping appends that were rolled back. Also records that
    /// the transactions of the returned appends have committed. Returns None if no order of the appends can produce the
    /// list.
    ///
    /// `values_per_writer` is scratch space with a counter for each transaction. It is all zeros before and after the
    /// call.
    fn match_appends(
        &mut self,
        ListRead { key, reader, values }: ListRead<'_>,
        values_per_writer: &mut [u32],
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<Vec<u32>> {
        let mut writes = Vec::with_capacity(values.len());
        let mut is_possible = true;
        for value in values {
            let Some(index) = self.writes_of_value(key, Some(*value)).next() else {
                report_read(anomalies, Phenomenon::Invented, reader, reader, key);
                is_possible = false;
                continue;
            };
            let write = self.writes[index as usize];
            if write.visibility == WriteVisibility::Aborted {
                report_read(anomalies, Phenomenon::AbortedRead, write.writer, reader, key);
                continue;
            }

            // A transaction's values must appear in the order of its appends, without gaps or repetitions.
            if values_per_writer[write.writer as usize] != write.earlier_changes {
                report_read(anomalies, Phenomenon::Garbled, write.writer, reader, key);
                is_possible = false;
            }
            values_per_writer[write.writer as usize] += 1;

            // Even a writer that got no reply must have committed, since a committed transaction has read its value.
            if self.evidence[write.writer as usize] == CommitEvidence::None {
                self.evidence[write.writer as usize] = self.evidence[reader as usize];
            }
            writes.push(index);
        }

        for index in &writes {
            values_per_writer[self.writes[*index as usize].writer as usize] = 0;
        }
        is_possible.then_some(writes)
    }

    /// Combines the order of writes that was `found` in one read with what other reads of the key have shown. `found`
    /// is None if no order can explain the read.
    fn merge_order(&mut self, list: ListRead<'_>, found: Option<Vec<u32>>, anomalies: &mut Vec<IsolationAnomaly>) {
        let order = &mut self.lists[list.key as usize];
        let Some(ListOrder::Known { writes, reader }) = order else {
            return;
        };
        match found {
            Some(found) if found.starts_with(writes) => {
                *writes = found;
                *reader = list.reader;
            }
            Some(found) if writes.starts_with(&found) => {}
            Some(_) => {
                report_read(anomalies, Phenomenon::Disordered, *reader, list.reader, list.key);
                *order = Some(ListOrder::Contradictory);
            }
            None => *order = Some(ListOrder::Contradictory),
        }
    }

    /// Checks a request for a list against the transaction's `earlier` requests for that key, given latest first. If it
    /// is a valid read, returns what it saw of other transactions' writes.
    pub(super) fn match_list<'r>(
        &self,
        reader: u32,
        request: &MicroOp,
        mut earlier: impl Iterator<Item = &'r MicroOp>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<ExternalRead> {
        let key = request.key();
        // Skip the check if a value of the list was appended more than once, or if the client never heard that the
        // reading transaction committed.
        let is_ambiguous = matches!(self.lists[key as usize], Some(ListOrder::Ambiguous));
        if is_ambiguous || self.transactions[reader as usize].ended().is_none() {
            return None;
        }

        let mut values = match request {
            MicroOp::ReadList { values, .. } => &values[..],
            MicroOp::Read { value: None, .. } => &[],
            MicroOp::Append { value, .. } => {
                // If the transaction read this value before appending it, that read returned a value that didn't exist
                // yet.
                if earlier.any(|read| matches!(read, MicroOp::ReadList { values, .. } if values.contains(value))) {
                    report_read(anomalies, Phenomenon::Invented, reader, reader, key);
                }
                return None;
            }
            // A key that holds a list can't return a single value.
            MicroOp::Read { .. } => {
                report_read(anomalies, Phenomenon::Invented, reader, reader, key);
                return None;
            }
            MicroOp::Write { .. } => return None,
        };

        // The list must end with the transaction's own appends. Strip them to get what the others wrote.
        let mut misses_own_write = false;
        for request in earlier {
            let MicroOp::Append { value, .. } = request else {
                continue;
            };
            let Some(before) = values.strip_suffix(&[*value]) else {
                report_read(anomalies, Phenomenon::OwnWriteMissed, reader, reader, key);
                misses_own_write = true;
                break;
            };
            values = before;
        }

        if values.is_empty() {
            return Some(ExternalRead {
                key,
                sources: 0..0,
                may_be_initial: true,
                misses_own_write,
            });
        }
        let source = self.list_source(ListRead { key, reader, values }, anomalies)?;
        Some(ExternalRead {
            key,
            sources: source..source + 1,
            may_be_initial: false,
            misses_own_write,
        })
    }

    /// Returns the write that appended the last value of a list, provided that it was another transaction's final
    /// change to the key. If the write was intermediate or rolled back, reports an anomaly and returns None.
    fn list_source(
        &self,
        ListRead { key, reader, values }: ListRead<'_>,
        anomalies: &mut Vec<IsolationAnomaly>,
    ) -> Option<u32> {
        let write_of = |value: &u32| self.writes_of_value(key, Some(*value)).next();
        let index = write_of(values.last()?)?;
        let write = self.writes[index as usize];
        if write.writer == reader {
            return None;
        }

        if write.visibility != WriteVisibility::Final {
            // If the writer's final value comes earlier in the list, the list has already been reported as garbled.
            let is_garbled = values.iter().filter_map(write_of).any(|index| {
                let other = self.writes[index as usize];
                other.writer == write.writer && other.visibility == WriteVisibility::Final
            });
            if !is_garbled {
                report_read(anomalies, write.visibility.phenomenon(), write.writer, reader, key);
            }
            return None;
        }

        // If the values have no consistent order, the last value doesn't imply which others the reader has seen.
        let has_order = !matches!(self.lists[key as usize], Some(ListOrder::Contradictory));
        has_order.then_some(index)
    }
}
