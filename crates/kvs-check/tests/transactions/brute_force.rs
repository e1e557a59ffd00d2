//! The isolation levels by their definitions: tries every execution, and knows nothing of dependencies.

use kvs_check::transactions::{CommitStatus, IsolationLevel, MicroOp, Transaction};

pub(super) const KEYS: usize = 3;

/// The changes of each key so far, each with the number of its transaction.
type Log = [Vec<(usize, Option<u32>)>; KEYS];

/// Whether some execution at this level gives the replies of the history.
pub(super) fn has_level(all: &[Transaction], level: IsolationLevel) -> bool {
    let with = |outcome: fn(CommitStatus) -> bool| -> u32 {
        (0..all.len())
            .filter(|number| outcome(all[*number].outcome))
            .map(|number| 1 << number)
            .sum()
    };
    let sure = with(|status| matches!(status, CommitStatus::Committed { .. }));
    let unknown = with(|status| status == CommitStatus::Unknown);
    (0..=unknown).filter(|some| some & !unknown == 0).any(|some| {
        let mut execution = Execution {
            all,
            level,
            included: sure | some,
            log: Log::default(),
            done: 0,
        };
        // At this level, a read of a register doesn't depend on the order.
        let fits_any_order = |number: usize| {
            let has_lists = all[number]
                .requests
                .iter()
                .any(|request| matches!(request, MicroOp::ReadList { .. }));
            has_lists || execution.included & (1 << number) == 0 || execution.reads_fit(number)
        };
        (level != IsolationLevel::ReadUncommitted || (0..all.len()).all(fits_any_order))
            && execution.can_finish(&mut vec![None; all.len()])
    })
}

struct Execution<'a> {
    all: &'a [Transaction],
    level: IsolationLevel,
    /// The transactions that commit, and those that have, as bits.
    included: u32,
    done: u32,
    log: Log,
}

fn change(request: &MicroOp) -> Option<Option<u32>> {
    match request {
        MicroOp::Write { value, .. } => Some(*value),
        MicroOp::Append { value, .. } => Some(Some(*value)),
        _ => None,
    }
}

fn changes(requests: &[MicroOp], key: usize) -> impl DoubleEndedIterator<Item = Option<u32>> {
    requests
        .iter()
        .filter(move |request| request.key() as usize == key)
        .filter_map(change)
}

impl Execution<'_> {
    /// Tries every next event. `snapshots` has the lengths of the log at which the running transactions began.
    fn can_finish(&mut self, snapshots: &mut [Option<[usize; KEYS]>]) -> bool {
        use IsolationLevel::{ReadUncommitted, Snapshot, StrongSnapshot};
        if self.done == self.included {
            let mut committed = (0..self.all.len()).filter(|number| self.included & (1 << number) != 0);
            return self.level != ReadUncommitted || committed.all(|number| self.reads_fit(number));
        }
        (0..self.all.len()).any(|number| {
            let now = [0, 1, 2].map(|key| self.log[key].len());
            if (self.included & !self.done) & (1 << number) == 0 {
                false
            } else if let Some(snapshot) = snapshots[number] {
                let requests = &self.all[number].requests;
                let is_first = |key: usize| snapshot[key] == now[key] || changes(requests, key).next().is_none();
                (0..KEYS).all(is_first) && self.commit(number, snapshots)
            } else if !self.may_begin(number) || (self.level != ReadUncommitted && !self.reads_fit(number)) {
                false
            } else if matches!(self.level, Snapshot | StrongSnapshot) {
                snapshots[number] = Some(now);
                let can_finish = self.can_finish(snapshots);
                snapshots[number] = None;
                can_finish
            } else {
                self.commit(number, snapshots)
            }
        })
    }

    fn may_begin(&self, number: usize) -> bool {
        let began = self.all[number].began;
        let had_ended =
            |other: usize| matches!(self.all[other].outcome, CommitStatus::Committed { ended } if ended < began);
        !matches!(
            self.level,
            IsolationLevel::StrongSnapshot | IsolationLevel::StrictSerializable
        ) || (0..self.all.len()).all(|other| !had_ended(other) || self.done & (1 << other) != 0)
    }

    fn commit(&mut self, number: usize, snapshots: &mut [Option<[usize; KEYS]>]) -> bool {
        let transaction = &self.all[number];
        let before = [0, 1, 2].map(|key| self.log[key].len());
        let mut keeps_timestamps = true;
        for request in &transaction.requests {
            let (Some(value), log) = (change(request), &mut self.log[request.key() as usize]) else {
                continue;
            };
            let is_newer = |(other, _): &(usize, _)| self.all[*other].timestamp > transaction.timestamp;
            keeps_timestamps &= transaction.timestamp.is_none() || !log.iter().any(is_newer);
            log.push((number, value));
        }
        self.done ^= 1 << number;
        let can_finish = keeps_timestamps && self.can_finish(snapshots);
        self.done ^= 1 << number;
        self.log
            .iter_mut()
            .zip(before)
            .for_each(|(log, length)| log.truncate(length));
        can_finish
    }

    fn reads_fit(&self, reader: usize) -> bool {
        let requests = &self.all[reader].requests;
        requests.iter().enumerate().all(|(index, request)| {
            let key = request.key() as usize;
            match request {
                MicroOp::Read { value, timestamp, .. } => {
                    self.register_fits(reader, key, &requests[..index], *value, *timestamp)
                }
                MicroOp::ReadList { values, .. } => self.list_fits(reader, key, requests.split_at(index), values),
                _ => true,
            }
        })
    }

    fn register_fits(&self, reader: usize, key: usize, own: &[MicroOp], value: Option<u32>, at: Option<u64>) -> bool {
        let has_timestamp = |writer: usize| at.is_none() || [None, at].contains(&self.all[writer].timestamp);
        let is_final = |writer: usize| changes(&self.all[writer].requests, key).next_back() == Some(value);
        let needs_no_other = value.is_none() || changes(own, key).any(|written| written == value);
        match self.level {
            IsolationLevel::ReadUncommitted => {
                let wrote = |writer: usize| {
                    let earlier = changes(&self.all[writer].requests, key)
                        .rev()
                        .skip(1)
                        .any(|written| written == value);
                    earlier || (is_final(writer) && (has_timestamp(writer) || self.included & (1 << writer) == 0))
                };
                needs_no_other || (0..self.all.len()).any(|writer| writer != reader && wrote(writer))
            }
            IsolationLevel::ReadCommitted => {
                needs_no_other
                    || self.log[key]
                        .iter()
                        .any(|(writer, _)| is_final(*writer) && has_timestamp(*writer))
            }
            _ => match (changes(own, key).next_back(), self.log[key].last()) {
                (Some(written), _) => written == value,
                (None, Some((writer, written))) => *written == value && has_timestamp(*writer),
                (None, None) => value.is_none(),
            },
        }
    }

    fn list_fits(&self, reader: usize, key: usize, (own, later): (&[MicroOp], &[MicroOp]), values: &[u32]) -> bool {
        let mut found: Vec<Option<u32>> = values.iter().copied().map(Some).collect();
        let mut list = self.log[key].clone();
        if self.level == IsolationLevel::ReadUncommitted {
            let dropped = (0..self.all.len()).filter(|number| self.included & (1 << number) == 0);
            let dropped: Vec<_> = dropped
                .flat_map(|number| changes(&self.all[number].requests, key))
                .collect();
            found.retain(|value| !dropped.contains(value) || list.iter().any(|(_, kept)| kept == value));
            let is_beginning = found.iter().eq(list.iter().map(|(_, value)| value).take(found.len()));
            return is_beginning && !changes(later, key).any(|value| found.contains(&value));
        }
        list.extend(changes(own, key).map(|value| (reader, value)));
        if self.level == IsolationLevel::ReadCommitted && found.len() < list.len() {
            let (next, _) = list[found.len()];
            list.truncate(found.len());
            if list.last().is_some_and(|(writer, _)| *writer == next && next != reader) {
                return false;
            }
        }
        found.iter().eq(list.iter().map(|(_, value)| value))
    }
}
