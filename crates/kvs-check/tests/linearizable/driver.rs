//! Feeds a history to the checker event by event, and cuts the same prefixes for brute force.

use std::collections::BTreeMap;

use kvs_check::linearizable::{Linearizability, OperationNumber};
use kvs_check::model::Model;
use kvs_check::{Budget, Verdict};

use super::PART;
use super::brute_force::{End, Interval};

#[derive(Debug)]
pub(super) struct Findings {
    /// The verdict of a checker that is asked only at the end.
    pub(super) verdict: Verdict<Vec<usize>>,
    /// After how many events a checker that is asked after each one reports a violation.
    pub(super) broken_after: Option<usize>,
}

pub(super) fn judge<M: Model>(model: M, history: &[Interval<M::Op>]) -> Findings {
    let mut asked_once = Checker::new(model.clone());
    for event in events(history) {
        asked_once.feed(event, history);
    }

    let mut asked_often = Checker::new(model);
    let mut events_fed = 0;
    for event in events(history) {
        asked_often.feed(event, history);
        events_fed += 1;
        if asked_often.judge(Budget::PATIENT).is_broken() {
            break;
        }
    }

    Findings {
        verdict: asked_once.judge(Budget::PATIENT),
        broken_after: asked_often.judge(Budget::PATIENT).is_broken().then_some(events_fed),
    }
}

/// The checker under test. Translates between its operation numbers and indices into the history.
pub(super) struct Checker<M: Model> {
    check: Linearizability<M>,
    numbers: BTreeMap<usize, OperationNumber>,
    indices: Vec<usize>,
}

impl<M: Model> Checker<M> {
    pub(super) fn new(model: M) -> Self {
        Self {
            check: Linearizability::new(model),
            numbers: BTreeMap::new(),
            indices: Vec::new(),
        }
    }

    pub(super) fn feed(&mut self, event: Event, history: &[Interval<M::Op>]) {
        match event {
            Event::Call(index) => {
                let number = self.check.call(PART, history[index].op.clone());
                self.numbers.insert(index, number);
                self.indices.push(index);
            }
            Event::Return(index) if history[index].how == End::Done => {
                self.check.returned(self.numbers[&index], history[index].op.clone());
            }
            Event::Return(index) => self.check.returned_unknown(self.numbers[&index]),
        }
    }

    pub(super) fn judge(&mut self, budget: Budget) -> Verdict<Vec<usize>> {
        let verdict = self.check.judge(budget);
        let index_of = |number: OperationNumber| self.indices[number as usize];
        verdict.map(|proof| proof.operations.into_iter().map(index_of).collect())
    }
}

/// The call or the return of the operation with this index.
#[derive(Clone, Copy)]
pub(super) enum Event {
    Call(usize),
    Return(usize),
}

pub(super) fn events<Op>(history: &[Interval<Op>]) -> impl Iterator<Item = Event> {
    let mut by_position = BTreeMap::new();
    for (index, interval) in history.iter().enumerate() {
        by_position.insert(interval.call, Event::Call(index));
        if interval.how != End::Never {
            by_position.insert(interval.end, Event::Return(index));
        }
    }
    by_position.into_values()
}

/// Returns the operations as they are known after `length` events, by their index in the history.
fn known_after<Op: Clone>(history: &[Interval<Op>], length: usize) -> BTreeMap<usize, Interval<Op>> {
    let mut known = BTreeMap::new();
    for event in events(history).take(length) {
        match event {
            Event::Call(index) => {
                let open = Interval {
                    how: End::Never,
                    ..history[index].clone()
                };
                known.insert(index, open)
            }
            Event::Return(index) => known.insert(index, history[index].clone()),
        };
    }
    known
}

pub(super) fn prefix<Op: Clone>(history: &[Interval<Op>], length: usize) -> Vec<Interval<Op>> {
    known_after(history, length).into_values().collect()
}

/// Like [`prefix`], but operations outside the proof may take effect at any time, or never.
pub(super) fn relaxed<Op: Clone>(history: &[Interval<Op>], length: usize, proof: &[usize]) -> Vec<Interval<Op>> {
    let mut known = known_after(history, length);
    for (index, interval) in &mut known {
        if !proof.contains(index) {
            interval.call = 0;
            interval.how = End::Never;
        }
    }
    known.into_values().collect()
}
