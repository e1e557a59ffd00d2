//! Tests the checkers for causal consistency: their bad patterns and the session guarantees against brute-force
//! definitions, and against histories that break exactly one.

use kvs_check::causal::{BadPattern, BadPatternKind, CausalHistory, CausalNotion, CausalOp, SessionGuarantee};
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::random::{Random, fixed_cases, seeds};

const X: u32 = 0;
const Y: u32 = 1;
const Z: u32 = 2;
const KEYS: usize = 6;

fn w(key: u32, value: u32) -> (u32, CausalOp) {
    (key, CausalOp::Write(Some(value)))
}

/// A read; value 0 means that it found nothing.
fn r(key: u32, value: u32) -> (u32, CausalOp) {
    (key, CausalOp::Read(if value == 0 { Vec::new() } else { vec![value] }))
}

/// Builds a history from sessions whose relative order is unknown: each read comes after the writes that it saw. None
/// if that is impossible.
fn history(sessions: &[Vec<(u32, CausalOp)>]) -> Option<CausalHistory> {
    let mut history = CausalHistory::default();
    let mut left: Vec<&[(u32, CausalOp)]> = sessions.iter().map(Vec::as_slice).collect();
    while left.iter().any(|session| !session.is_empty()) {
        let comes = |read: &(u32, CausalOp)| {
            let CausalOp::Read(values) = &read.1 else { return false };
            let writes =
                |(key, op): &(u32, CausalOp)| *key == read.0 && values.iter().any(|v| *op == CausalOp::Write(Some(*v)));
            left.iter().any(|session| session.iter().any(writes))
        };
        let next = left
            .iter()
            .position(|session| session.first().is_some_and(|operation| !comes(operation)))?;
        let (key, op) = &left[next][0];
        let session = u32::try_from(next).expect("few sessions");
        match op {
            CausalOp::Write(value) => history.write(session, *key, *value),
            CausalOp::DeleteKnown => history.delete_known(session, *key),
            CausalOp::Read(values) => history.read(session, *key, values.clone()),
        };
        left[next] = &left[next][1..];
    }
    Some(history)
}

fn pattern(sessions: &[Vec<(u32, CausalOp)>], notion: CausalNotion) -> Option<BadPatternKind> {
    match history(sessions)
        .expect("no operation is its own cause")
        .judge(notion, Budget::PATIENT)
    {
        Verdict::Holds => None,
        Verdict::Broken(BadPattern { pattern, .. }) => Some(pattern),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}

/// The examples of Bouajjani et al. (POPL 2017) that separate the three notions of causal consistency.
#[test]
fn examples_separate_the_three_notions() {
    use CausalNotion::{Consistency, Convergence, Memory};
    let a = [vec![w(X, 1), r(X, 2)], vec![w(X, 2), r(X, 1)]];
    assert_eq!(pattern(&a, Memory), None);
    assert_eq!(pattern(&a, Convergence), Some(BadPatternKind::CyclicCf));
    let b = [
        vec![w(Z, 1), w(X, 1), w(Y, 1)],
        vec![w(X, 2), r(Z, 0), r(Y, 1), r(X, 2)],
    ];
    assert_eq!(pattern(&b, Convergence), None);
    assert_eq!(pattern(&b, Memory), Some(BadPatternKind::WriteHbInitRead));
    let c = [vec![w(X, 1), r(X, 2)], vec![w(X, 2), r(X, 1), r(X, 2)]];
    assert_eq!(pattern(&c, Consistency), None);
    assert_eq!(pattern(&c, Convergence), Some(BadPatternKind::CyclicCf));
    assert_eq!(pattern(&c, Memory), Some(BadPatternKind::CyclicHb));
    let d = [
        vec![w(X, 1), r(Y, 0), w(Y, 1), r(X, 1)],
        vec![w(X, 2), r(Y, 0), w(Y, 2), r(X, 2)],
    ];
    assert_eq!(
        [Consistency, Convergence, Memory].map(|notion| pattern(&d, notion)),
        [None; 3]
    );
    let e = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), w(X, 2)], vec![r(X, 2), r(X, 1)]];
    assert_eq!(
        [Consistency, Convergence, Memory].map(|n| pattern(&e, n)),
        [Some(BadPatternKind::WriteCoRead); 3]
    );
}

#[test]
fn other_bad_patterns_are_identified() {
    let thin_air = [vec![r(X, 7)]];
    assert_eq!(
        pattern(&thin_air, CausalNotion::Consistency),
        Some(BadPatternKind::ThinAirRead)
    );
    let missing = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(
        pattern(&missing, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoInitRead)
    );
}

#[test]
fn concurrent_delete_explains_a_missing_value() {
    let delete = || (X, CausalOp::Write(None));
    let explained = [vec![delete()], vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(pattern(&explained, CausalNotion::Consistency), None);
    let too_early = [vec![delete(), w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(
        pattern(&too_early, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoRead)
    );
    let undone = [vec![w(X, 1), delete(), w(Y, 1)], vec![r(Y, 1), r(X, 1)]];
    assert_eq!(
        pattern(&undone, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoRead)
    );
}

/// A read that misses a known value saw the only delete of the key, which orders the delete after the value.
#[test]
fn a_read_of_nothing_orders_the_only_delete() {
    let judged = |reads: &[(u32, Vec<u32>)], notion| {
        let mut history = CausalHistory::default();
        history.write(0, X, Some(1));
        history.write(1, X, None);
        for (session, values) in reads {
            history.read(*session, X, values.clone());
        }
        match history.judge(notion, Budget::PATIENT) {
            Verdict::Broken(found) => Some(found.pattern),
            _ => None,
        }
    };
    let clients_disagree = [(0, vec![]), (1, vec![1])];
    assert_eq!(
        judged(&clients_disagree, CausalNotion::Convergence),
        Some(BadPatternKind::CyclicCf)
    );
    assert_eq!(judged(&clients_disagree, CausalNotion::Memory), None);
    let value_returns = [(0, vec![]), (0, vec![1])];
    assert_eq!(judged(&value_returns, CausalNotion::Consistency), None);
    assert_eq!(
        judged(&value_returns, CausalNotion::Memory),
        Some(BadPatternKind::CyclicHb)
    );
}

#[test]
fn values_of_one_read_must_be_concurrent() {
    let both = |values: &[u32]| (X, CausalOp::Read(values.to_vec()));
    let concurrent = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![r(X, 1), w(X, 3)],
        vec![r(X, 3), both(&[2, 3])],
    ];
    assert_eq!(pattern(&concurrent, CausalNotion::Consistency), None);
    let replaced = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![both(&[1, 2]), w(X, 3)],
        vec![r(X, 3), both(&[2, 3])],
    ];
    assert_eq!(
        pattern(&replaced, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoRead)
    );
    let stale = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![both(&[1, 2]), w(X, 3)],
        vec![r(X, 3), both(&[1, 2])],
    ];
    assert_eq!(
        pattern(&stale, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoRead)
    );
}

/// A read can return a replaced value beside its replacement. Which guarantee that breaks depends on who knew the old
/// value.
#[test]
fn reading_a_replaced_value_breaks_session_guarantees() {
    use SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
    let both = || (X, CausalOp::Read(vec![1, 2]));
    assert_eq!(broken_guarantees(&[vec![w(X, 1), w(X, 2), both()]]), [ReadYourWrites]);
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(X, 2)], vec![both(), both()]]),
        [MonotonicWrites]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1)], vec![r(X, 1), w(X, 2)], vec![both()]]),
        [WritesFollowReads]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(X, 2)], vec![r(X, 2), both()]]),
        [MonotonicReads, MonotonicWrites]
    );
    // The writer of 2 knew value 1 only through Y, so 2 need not have replaced it.
    let by_another_key = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), w(X, 2), both()]];
    assert_eq!(broken_guarantees(&by_another_key), []);
    assert_eq!(
        pattern(&by_another_key, CausalNotion::Consistency),
        Some(BadPatternKind::WriteCoRead)
    );
}

/// A delete removes only the values that its session knew. Concurrent values stay, and known values must not reappear.
#[test]
fn delete_removes_only_values_that_its_session_knew() {
    use SessionGuarantee::{MonotonicReads, ReadYourWrites};
    let told = |operations: &[(u32, u32, CausalOp)]| {
        let mut history = CausalHistory::default();
        for (session, key, op) in operations {
            match op {
                CausalOp::Write(value) => history.write(*session, *key, *value),
                CausalOp::DeleteKnown => history.delete_known(*session, *key),
                CausalOp::Read(values) => history.read(*session, *key, values.clone()),
            };
        }
        [ReadYourWrites, MonotonicReads].map(|guarantee| match history.judge_sessions(guarantee) {
            Verdict::Broken(operations) => Some(operations),
            _ => None,
        })
    };
    let (put, delete) = (|value| CausalOp::Write(Some(value)), || CausalOp::DeleteKnown);
    let found = |value| CausalOp::Read(vec![value]);
    let own = [(0, X, put(1)), (0, X, delete()), (0, X, found(1))];
    assert_eq!(told(&own), [Some(vec![0, 1, 2]), None]);
    let read = [(0, X, put(1)), (1, X, found(1)), (1, X, delete()), (1, X, found(1))];
    assert_eq!(told(&read), [Some(vec![0, 2, 3]), None]);
    let unknown = [(0, X, put(1)), (1, X, delete()), (1, X, found(1))];
    assert_eq!(told(&unknown), [None, None]);
    let by_another_key = [
        (0, X, put(1)),
        (0, Y, put(2)),
        (1, Y, found(2)),
        (1, X, delete()),
        (1, X, found(1)),
    ];
    assert_eq!(told(&by_another_key), [None, None]);
    // The value was gone and reappeared.
    let back = [
        (0, X, put(1)),
        (0, X, delete()),
        (1, X, found(1)),
        (1, X, CausalOp::Read(Vec::new())),
        (1, X, found(1)),
    ];
    assert_eq!(told(&back), [None, Some(vec![0, 1, 3, 4])]);
}

#[test]
fn values_written_twice_are_undecided() {
    let history = history(&[vec![w(X, 1), w(X, 2), w(X, 1)], vec![r(X, 2), r(X, 1)]]).expect("it has an order");
    assert!(matches!(
        history.judge(CausalNotion::Consistency, Budget::PATIENT),
        Verdict::Undecided(_)
    ));
}

fn broken_guarantees(sessions: &[Vec<(u32, CausalOp)>]) -> Vec<SessionGuarantee> {
    use SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
    let history = history(sessions).expect("it has an order");
    let all = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads];
    all.into_iter()
        .filter(|guarantee| history.judge_sessions(*guarantee).is_broken())
        .collect()
}

#[test]
fn each_session_guarantee_can_break_alone() {
    use SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
    assert_eq!(broken_guarantees(&[vec![w(X, 1), r(X, 0)]]), [ReadYourWrites]);
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1)], vec![r(X, 1), r(X, 0)]]),
        [MonotonicReads]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]]),
        [MonotonicWrites]
    );
    let follows = [vec![w(X, 1)], vec![r(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(broken_guarantees(&follows), [WritesFollowReads]);
    let fine = [vec![w(X, 1), w(X, 2), r(X, 2)], vec![r(X, 1), r(X, 2)]];
    assert_eq!(broken_guarantees(&fine), []);
    // A concurrent write may win over the session's own.
    assert_eq!(broken_guarantees(&[vec![w(X, 1), r(X, 2)], vec![w(X, 2)]]), []);
}

#[test]
fn proof_contains_the_causal_chain() {
    let history = history(&[vec![w(X, 1)], vec![r(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]]).expect("it has an order");
    let verdict = history.judge_sessions(SessionGuarantee::WritesFollowReads);
    assert_eq!(verdict, Verdict::Broken(vec![0, 1, 2, 3, 4]));
}

// ---- brute-force definitions

/// A short history without deletes: the operations with their sessions, and the causal past of each.
struct Small {
    operations: Vec<(usize, u32, CausalOp)>,
    past: Vec<Vec<usize>>,
}

impl Small {
    /// Returns None if a read returned an unwritten value, or if the causal order has a cycle.
    fn new(sessions: &[Vec<(u32, CausalOp)>]) -> Option<Self> {
        let mut operations = Vec::new();
        let mut direct: Vec<Vec<usize>> = Vec::new();
        for (session, list) in sessions.iter().enumerate() {
            for (place, (key, op)) in list.iter().enumerate() {
                direct.push(if place > 0 {
                    vec![operations.len() - 1]
                } else {
                    Vec::new()
                });
                operations.push((session, *key, op.clone()));
            }
        }
        for (at, (_, key, op)) in operations.iter().enumerate() {
            if let CausalOp::Read(values) = op {
                for value in values {
                    let writer = operations
                        .iter()
                        .position(|(_, k, d)| k == key && *d == CausalOp::Write(Some(*value)));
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
                let (_, key, op) = &self.operations[at];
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

    fn is_consistent(&self) -> bool {
        (0..self.operations.len()).all(|at| self.has_valid_order(&self.causal_past(at), &[0; KEYS], &[at]))
    }

    fn is_memory(&self) -> bool {
        (0..self.operations.len()).all(|at| {
            let session = self.operations[at].0;
            let past = self.causal_past(at);
            let must: Vec<usize> = past
                .iter()
                .copied()
                .filter(|other| self.operations[*other].0 == session)
                .collect();
            self.has_valid_order(&past, &[0; KEYS], &must)
        })
    }

    /// Checks whether each read can come last in an order of the write that it saw and those that a guarantee promises
    /// it. After Terry et al., section 3. A session's own writes are only a matter of the first two guarantees.
    fn keeps(&self, guarantee: SessionGuarantee) -> bool {
        let session = |at: usize| self.operations[at].0;
        let earlier = |at: usize| (0..at).filter(move |other| session(*other) == session(at));
        let is_write = |at: &usize| matches!(self.operations[*at].2, CausalOp::Write(_));
        let source = |at: usize| {
            let (_, key, CausalOp::Read(values)) = &self.operations[at] else {
                return None;
            };
            let wrote = CausalOp::Write(Some(*values.first()?));
            self.operations
                .iter()
                .position(|write| write.1 == *key && write.2 == wrote)
        };
        (0..self.operations.len()).filter(|at| !is_write(at)).all(|read| {
            let seen = earlier(read)
                .chain([read])
                .filter_map(source)
                .filter(|write| session(*write) != session(read));
            let mut all: Vec<usize> = match guarantee {
                SessionGuarantee::ReadYourWrites => earlier(read).filter(is_write).collect(),
                SessionGuarantee::MonotonicReads => earlier(read).filter_map(source).collect(),
                SessionGuarantee::MonotonicWrites => seen.flat_map(earlier).filter(is_write).collect(),
                SessionGuarantee::WritesFollowReads => seen.flat_map(earlier).filter_map(source).collect(),
            };
            all.extend(source(read).into_iter().chain([read]));
            self.has_valid_order(&all, &[0; KEYS], &[read])
        })
    }

    /// Whether a read found nothing, although a write of its key is among its causes.
    fn misses_all_writes(&self) -> bool {
        self.operations.iter().zip(&self.past).any(|((_, key, op), past)| {
            let is_write = |at: &usize| matches!(&self.operations[*at], (_, other, CausalOp::Write(_)) if other == key);
            *op == CausalOp::Read(Vec::new()) && past.iter().any(is_write)
        })
    }

    /// Checks whether a single order of all writes, compatible with causality, explains every read.
    fn is_convergent(&self, order: &mut Vec<usize>) -> bool {
        let writes = || (0..self.operations.len()).filter(|at| matches!(self.operations[*at].2, CausalOp::Write(_)));
        if order.len() == writes().count() {
            return (0..self.operations.len()).all(|at| {
                let (_, key, CausalOp::Read(values)) = &self.operations[at] else {
                    return true;
                };
                let seen = order
                    .iter()
                    .rev()
                    .find(|w| self.past[at].contains(w) && self.operations[**w].1 == *key);
                let seen = seen.map(|write| self.operations[*write].2.clone());
                seen == values.first().map(|value| CausalOp::Write(Some(*value)))
            });
        }
        for write in writes() {
            let is_next = !order.contains(&write)
                && self.past[write]
                    .iter()
                    .all(|cause| order.contains(cause) || !matches!(self.operations[*cause].2, CausalOp::Write(_)));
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

/// Generates sessions in which every value is written once and every read returns a written value or nothing.
fn sessions() -> impl Strategy<Value = Vec<Vec<(u32, CausalOp)>>> {
    vec((0..3_usize, 0..2_u32, any::<bool>(), 0..100_u32), 1..9).prop_map(|drawn| {
        let mut sessions = vec![Vec::new(), Vec::new(), Vec::new()];
        let mut written = [0, 0];
        for (_, key, is_write, _) in &drawn {
            written[*key as usize] += u32::from(*is_write);
        }
        let mut next = [0, 0];
        for (session, key, is_write, choice) in drawn {
            sessions[session].push(if is_write {
                next[key as usize] += 1;
                w(key, next[key as usize])
            } else {
                r(key, choice % (written[key as usize] + 1))
            });
        }
        sessions
    })
}

/// Tries every way to match the reads of `history` with earlier writes of their value. `matched` has the first
/// operations, in which each write has a value of its own.
fn has_matching(
    history: &[(usize, u32, CausalOp)],
    matched: &mut Vec<(usize, u32, CausalOp)>,
    holds: &dyn Fn(&Small) -> bool,
) -> bool {
    let Some((session, key, op)) = history.get(matched.len()) else {
        let of = |session| {
            matched
                .iter()
                .filter(|it| it.0 == session)
                .map(|(_, key, op)| (*key, op.clone()))
                .collect()
        };
        return holds(&Small::new(&[0, 1, 2].map(of)).expect("reads follow their writes"));
    };
    let ways: Vec<CausalOp> = match op {
        CausalOp::Read(values) => {
            let writes = (1..).zip(&history[..matched.len()]);
            let writes =
                writes.filter(|(_, write)| (write.1, &write.2) == (*key, &CausalOp::Write(values.first().copied())));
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
        matched.push((*session, *key, op));
        let fits = has_matching(history, matched, holds);
        matched.pop();
        fits
    })
}

/// Returns a history, its operations, and whether values repeat. One in so many writes is a delete.
fn random_history(random: &mut Random, deletes: u32) -> (CausalHistory, Vec<(usize, u32, CausalOp)>, bool) {
    let (mut history, mut operations) = (CausalHistory::default(), Vec::new());
    let (mut written, sessions, repeats) = ([vec![None], vec![None]], 2 + random.below(2), random.one_in(8));
    for number in 1..6 + random.below(5) {
        let (session, key) = (random.below(sessions), random.below(2));
        let written = &mut written[key as usize];
        let op = if random.one_in(2) {
            let values: Vec<u32> = written[random.index(written.len())].into_iter().collect();
            history.read(session, key, values.clone());
            CausalOp::Read(values)
        } else {
            let value = Some(if repeats { 1 + number % 2 } else { number }).filter(|_| !random.one_in(deletes));
            written.push(value);
            history.write(session, key, value);
            CausalOp::Write(value)
        };
        operations.push((session as usize, key, op));
    }
    (history, operations, repeats)
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn session_guarantees_agree_with_brute_force() {
    use SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
    // How often each guarantee held, and how often it was broken.
    let mut counts = [[0; 2]; 4];
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let (history, operations, repeats) = random_history(random, if seed % 2 == 0 { 3 } else { u32::MAX });
        let guarantee = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads][random.index(4)];
        let verdict = history.judge_sessions(guarantee);
        if let Verdict::Undecided(why) = verdict {
            assert!(repeats, "seed {seed}: {why}");
            continue;
        }
        let holds = has_matching(&operations, &mut Vec::new(), &|small| small.keeps(guarantee));
        // A read of nothing can have seen a delete, or can have missed all writes. If its session knows of a write, the
        // checker may assume the former, and then blames another guarantee than the latter would break.
        let has_deletes = operations.iter().any(|(.., op)| *op == CausalOp::Write(None));
        let is_certain = |small: &Small| small.keeps(guarantee) && (!has_deletes || !small.misses_all_writes());
        let must_hold = holds && has_matching(&operations, &mut Vec::new(), &is_certain);
        let is_right = if verdict == Verdict::Holds { holds } else { !must_hold };
        assert!(is_right, "seed {seed}, {guarantee:?}, {verdict:?}: {operations:?}");
        counts[guarantee as usize][usize::from(!holds)] += 1;
    }
    // About one history in 10,000 breaks the last guarantee.
    assert!(counts.as_flattened().iter().all(|count| *count > 10), "{counts:?}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn histories_with_deletes_and_repeated_values_agree_with_brute_force() {
    // How often the verdict was "holds", "broken", and "broken" only by matching deletes.
    let mut counts = [0; 3];
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let (history, operations, repeats) = random_history(random, 3);
        let notion = [
            CausalNotion::Consistency,
            CausalNotion::Convergence,
            CausalNotion::Memory,
        ][random.index(3)];
        let verdict = history.judge(notion, Budget::LIVE);
        if let Verdict::Undecided(why) = verdict {
            assert!(repeats, "seed {seed}: {why}");
            continue;
        }
        let holds = has_matching(&operations, &mut Vec::new(), &|small| match notion {
            CausalNotion::Consistency => small.is_consistent(),
            CausalNotion::Convergence => small.is_convergent(&mut Vec::new()),
            CausalNotion::Memory => small.is_memory(),
        });
        assert_eq!(
            verdict == Verdict::Holds,
            holds,
            "seed {seed}, {notion:?}: {operations:?}"
        );
        counts[usize::from(!holds)] += 1;
        counts[2] += u32::from(!holds && !history.find_patterns(notion, Budget::LIVE).is_broken());
    }
    assert!(counts.iter().all(|count| *count > 10), "{counts:?}");
}

/// Returns two sessions that break causal memory by a chain of orders. The last read orders the writes of the last key.
/// That tells an earlier read of another write, so it orders the writes of the key before, and so on. A checker that
/// goes through the reads in their order needs one round for each key.
fn chain(keys: u32) -> [Vec<(u32, CausalOp)>; 2] {
    let (mut writer, mut reader) = (vec![w(0, 2), w(0, 1)], Vec::new());
    for key in 1..keys {
        writer.push(w(key, 1));
        reader.extend([w(key, 2), r(key - 1, 2)]);
    }
    writer.push(w(keys, 1));
    reader.extend([r(keys, 1), r(keys - 1, 2)]);
    [writer, reader]
}

#[test]
fn chains_of_orders_agree_with_brute_force() {
    for keys in 2..=5 {
        assert_eq!(pattern(&chain(keys), CausalNotion::Consistency), None);
        assert_eq!(
            pattern(&chain(keys), CausalNotion::Memory),
            Some(BadPatternKind::CyclicHb),
            "{keys} keys"
        );
    }
    // How often a variant was broken, and how often it held.
    let mut counts = [0; 2];
    for seed in 0..seeds().end / 100 {
        let random = &mut Random::new(seed);
        let mut sessions = chain(2 + random.below(3));
        if random.one_in(2) {
            // The chain ends in a read that finds nothing.
            sessions[0].remove(0);
            sessions[1][1] = r(0, 0);
        }
        for _ in 0..random.below(4) {
            let session = &mut sessions[random.index(2)];
            let place = random.index(session.len() - 1);
            session.swap(place, place + 1);
        }
        let Some(small) = Small::new(&sessions) else { continue };
        let holds = small.is_memory();
        assert_eq!(
            pattern(&sessions, CausalNotion::Memory).is_none(),
            holds,
            "seed {seed}: {sessions:?}"
        );
        counts[usize::from(holds)] += 1;
    }
    assert!(counts.iter().all(|count| *count > 20), "{counts:?}");
}

proptest! {
    #![proptest_config(fixed_cases(40_000))]

    #[test]
    #[ignore = "slow: the second tier runs it"]
    fn bad_patterns_match_the_definitions(sessions in sessions()) {
        let Some(small) = Small::new(&sessions) else {
            prop_assert!(history(&sessions).is_none());
            return Ok(());
        };
        prop_assert_eq!(pattern(&sessions, CausalNotion::Consistency).is_none(), small.is_consistent());
        prop_assert_eq!(pattern(&sessions, CausalNotion::Convergence).is_none(), small.is_convergent(&mut Vec::new()));
        prop_assert_eq!(pattern(&sessions, CausalNotion::Memory).is_none(), small.is_memory());
    }

    /// A history of a single copy breaks no guarantee.
    #[test]
    #[ignore = "slow: the second tier runs it"]
    fn single_copy_breaks_no_guarantee(steps in vec((0..3_u32, 0..2_u32, 0..3_u8), 0..60)) {
        let mut history = CausalHistory::default();
        let mut kept = [None, None];
        for (number, (session, key, what)) in (1..).zip(steps) {
            match what {
                0 => { history.write(session, key, Some(number)); kept[key as usize] = Some(number); }
                1 if number % 4 == 0 => { history.write(session, key, None); kept[key as usize] = None; }
                _ => { history.read(session, key, kept[key as usize].into_iter().collect()); }
            }
        }
        for notion in [CausalNotion::Consistency, CausalNotion::Convergence, CausalNotion::Memory] {
            prop_assert_eq!(history.judge(notion, Budget::PATIENT), Verdict::Holds);
        }
    }
}
