//! Causal consistency and the session guarantees by their definitions: tries every order.

use kvs_check::causal::SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
use kvs_check::causal::{CausalNotion, CausalOp, SessionGuarantee};

use super::Session;

const KEYS: usize = 6;

#[derive(Debug)]
pub(super) struct Operation {
    pub(super) session: usize,
    pub(super) key: u32,
    pub(super) op: CausalOp,
}

/// A short history without deletes: the operations with their sessions, and the causal past of each.
pub(super) struct SmallHistory {
    operations: Vec<Operation>,
    past: Vec<Vec<usize>>,
}

impl SmallHistory {
    /// Returns None if a read returned an unwritten value, or if the causal order has a cycle.
    pub(super) fn new(sessions: &[Session]) -> Option<Self> {
        let mut operations = Vec::new();
        let mut direct: Vec<Vec<usize>> = Vec::new();
        for (session, list) in sessions.iter().enumerate() {
            for (place, (key, op)) in list.iter().enumerate() {
                direct.push(if place > 0 {
                    vec![operations.len() - 1]
                } else {
                    Vec::new()
                });
                operations.push(Operation {
                    session,
                    key: *key,
                    op: op.clone(),
                });
            }
        }
        for (at, Operation { key, op, .. }) in operations.iter().enumerate() {
            if let CausalOp::Read(values) = op {
                for value in values {
                    let writer = operations
                        .iter()
                        .position(|write| write.key == *key && write.op == CausalOp::Write(Some(*value)));
                    direct[at].push(writer?);
                }
            }
        }
        let mut past = direct;
        for _ in 0..operations.len() {
            for at in 0..operations.len() {
                let more: Vec<usize> = past[at].iter().flat_map(|cause| past[*cause].clone()).collect();
                past[at].extend(more);
                past[at].sort_unstable();
                past[at].dedup();
            }
        }
        past.iter()
            .enumerate()
            .all(|(at, causes)| !causes.contains(&at))
            .then_some(Self { operations, past })
    }

    /// Checks whether these operations have an order, compatible with causality, in which each read in `must` returns
    /// the last write.
    fn has_valid_order(&self, left: &[usize], kept: &[u32; KEYS], must: &[usize]) -> bool {
        left.is_empty()
            || left.iter().any(|&at| {
                if left.iter().any(|other| self.past[at].contains(other)) {
                    return false;
                }
                let Operation { key, op, .. } = &self.operations[at];
                let mut kept = *kept;
                match op {
                    CausalOp::Write(value) => kept[*key as usize] = value.expect("no deletes"),
                    CausalOp::Read(values) if must.contains(&at) => {
                        if kept[*key as usize] != values.first().copied().unwrap_or(0) {
                            return false;
                        }
                    }
                    CausalOp::Read(_) | CausalOp::DeleteKnown => {}
                }
                let left: Vec<usize> = left.iter().copied().filter(|other| *other != at).collect();
                self.has_valid_order(&left, &kept, must)
            })
    }

    fn causal_past(&self, at: usize) -> Vec<usize> {
        self.past[at].iter().copied().chain([at]).collect()
    }

    pub(super) fn satisfies(&self, notion: CausalNotion) -> bool {
        match notion {
            CausalNotion::Consistency => self.is_consistent(),
            CausalNotion::Convergence => self.is_convergent(&mut Vec::new()),
            CausalNotion::Memory => self.is_memory(),
        }
    }

    fn is_consistent(&self) -> bool {
        (0..self.operations.len()).all(|at| self.has_valid_order(&self.causal_past(at), &[0; KEYS], &[at]))
    }

    fn is_memory(&self) -> bool {
        (0..self.operations.len()).all(|at| {
            let session = self.operations[at].session;
            let past = self.causal_past(at);
            let must: Vec<usize> = past
                .iter()
                .copied()
                .filter(|other| self.operations[*other].session == session)
                .collect();
            self.has_valid_order(&past, &[0; KEYS], &must)
        })
    }

    /// Checks whether each read can come last in an order of the write that it saw and those that a guarantee promises
    /// it. After Terry et al., section 3. A session's own writes are only a matter of the first two guarantees.
    pub(super) fn keeps(&self, guarantee: SessionGuarantee) -> bool {
        let session = |at: usize| self.operations[at].session;
        let earlier = |at: usize| (0..at).filter(move |other| session(*other) == session(at));
        let is_write = |at: &usize| matches!(self.operations[*at].op, CausalOp::Write(_));
        let source = |at: usize| {
            let Operation {
                key,
                op: CausalOp::Read(values),
                ..
            } = &self.operations[at]
            else {
                return None;
            };
            let wrote = CausalOp::Write(Some(*values.first()?));
            self.operations
                .iter()
                .position(|write| write.key == *key && write.op == wrote)
        };
        (0..self.operations.len()).filter(|at| !is_write(at)).all(|read| {
            let seen = earlier(read)
                .chain([read])
                .filter_map(source)
                .filter(|write| session(*write) != session(read));
            let mut all: Vec<usize> = match guarantee {
                ReadYourWrites => earlier(read).filter(is_write).collect(),
                MonotonicReads => earlier(read).filter_map(source).collect(),
                MonotonicWrites => seen.flat_map(earlier).filter(is_write).collect(),
                WritesFollowReads => seen.flat_map(earlier).filter_map(source).collect(),
            };
            all.extend(source(read).into_iter().chain([read]));
            self.has_valid_order(&all, &[0; KEYS], &[read])
        })
    }

    /// Whether a read found nothing, although a write of its key is among its causes.
    pub(super) fn misses_all_writes(&self) -> bool {
        self.operations
            .iter()
            .zip(&self.past)
            .any(|(Operation { key, op, .. }, past)| {
                let is_write = |at: &usize| {
                    let cause = &self.operations[*at];
                    cause.key == *key && matches!(cause.op, CausalOp::Write(_))
                };
                *op == CausalOp::Read(Vec::new()) && past.iter().any(is_write)
            })
    }

    /// Checks whether a single order of all writes, compatible with causality, explains every read.
    fn is_convergent(&self, order: &mut Vec<usize>) -> bool {
        let writes = || (0..self.operations.len()).filter(|at| matches!(self.operations[*at].op, CausalOp::Write(_)));
        if order.len() == writes().count() {
            return (0..self.operations.len()).all(|at| {
                let Operation {
                    key,
                    op: CausalOp::Read(values),
                    ..
                } = &self.operations[at]
                else {
                    return true;
                };
                let seen = order
                    .iter()
                    .rev()
                    .find(|w| self.past[at].contains(w) && self.operations[**w].key == *key);
                let seen = seen.map(|write| self.operations[*write].op.clone());
                seen == values.first().map(|value| CausalOp::Write(Some(*value)))
            });
        }
        for write in writes() {
            let is_next = !order.contains(&write)
                && self.past[write]
                    .iter()
                    .all(|cause| order.contains(cause) || !matches!(self.operations[*cause].op, CausalOp::Write(_)));
            if is_next {
                order.push(write);
                let fits = self.is_convergent(order);
                order.pop();
                if fits {
                    return true;
                }
            }
        }
        false
    }
}

/// Tries every way to match the reads of `history` with earlier writes of their value.
pub(super) fn has_matching(history: &[Operation], holds: &dyn Fn(&SmallHistory) -> bool) -> bool {
    can_complete(history, &mut Vec::new(), holds)
}

/// `matched` has the first operations, in which each write has a value of its own.
fn can_complete(history: &[Operation], matched: &mut Vec<Operation>, holds: &dyn Fn(&SmallHistory) -> bool) -> bool {
    let Some(Operation { session, key, op }) = history.get(matched.len()) else {
        let of = |session| {
            matched
                .iter()
                .filter(|operation| operation.session == session)
                .map(|Operation { key, op, .. }| (*key, op.clone()))
                .collect()
        };
        return holds(&SmallHistory::new(&[0, 1, 2].map(of)).expect("reads follow their writes"));
    };
    let ways: Vec<CausalOp> = match op {
        CausalOp::Read(values) => {
            let writes = (1..).zip(&history[..matched.len()]);
            let writes =
                writes.filter(|(_, write)| write.key == *key && write.op == CausalOp::Write(values.first().copied()));
            values
                .is_empty()
                .then(Vec::new)
                .into_iter()
                .chain(writes.map(|(id, _)| vec![id]))
                .map(CausalOp::Read)
                .collect()
        }
        _ => vec![CausalOp::Write(u32::try_from(matched.len() + 1).ok())],
    };
    ways.into_iter().any(|op| {
        matched.push(Operation {
            session: *session,
            key: *key,
            op,
        });
        let fits = can_complete(history, matched, holds);
        matched.pop();
        fits
    })
}
