//! Tests a cluster against one check, and says what is wrong.
//!
//! The laws are tested only on states that replicas have at the same moment. States of different runs need not merge:
//! one ID may stand for different writes in them.

use kvs_interpreter::{Error, LatticeOp};
use kvs_process::model::{BrokenLaw, Law};
use kvs_sim::schedule::LatticeCheck;

use super::cluster::{Cluster, Model};
use super::table::State;
use crate::lattice_store::latest;

/// An equation has its values in place if none has more characters. Otherwise it has letters.
const INLINE_MAX: usize = 12;

/// The way in which a cluster fails a check.
pub(super) enum Violation {
    Law(BrokenLaw<State>),
    /// Two replicas differ, although the same updates have reached them.
    Divergence(usize, usize),
    /// A replica has taken back the answer of an earlier state.
    Retraction(usize, State),
    /// A method of the value has this to say about a replica.
    Complaint(usize, String),
}

impl Violation {
    /// Whether it shows in the state of this replica.
    pub(super) fn concerns(&self, replica: usize) -> bool {
        match *self {
            Self::Law(_) => false,
            Self::Divergence(one, other) => replica == one || replica == other,
            Self::Retraction(at, _) | Self::Complaint(at, _) => replica == at,
        }
    }
}

impl Model {
    pub(super) fn violation(&mut self, check: &LatticeCheck, cluster: &Cluster) -> Result<Option<Violation>, Error> {
        let replicas = self.replicas().filter(|&replica| !cluster.heard[replica].is_empty());
        for one in replicas.clone() {
            for other in replicas.clone() {
                if let Some(violation) = self.violation_at(check, cluster, one, other)? {
                    return Ok(Some(violation));
                }
            }
        }
        Ok(None)
    }

    fn violation_at(
        &mut self,
        check: &LatticeCheck,
        cluster: &Cluster,
        one: usize,
        other: usize,
    ) -> Result<Option<Violation>, Error> {
        let Cluster { states, heard, retraction, .. } = cluster;
        let (a, b) = (states[one], states[other]);
        Ok(match check {
            LatticeCheck::Commutative if one < other => self.broken(Law::Commutativity, [a, b, b])?,
            LatticeCheck::Idempotent if one == other => self.broken(Law::Idempotence, [a, a, a])?,
            LatticeCheck::Associative => self.regrouping(a, b, cluster)?,
            LatticeCheck::Inflationary if heard[other].includes(heard[one]) && heard[other] != heard[one] => {
                self.broken(Law::Inflation, [a, b, b])?
            }
            LatticeCheck::Convergent if heard[one] == heard[other] && a != b => Some(Violation::Divergence(one, other)),
            LatticeCheck::Monotonic => retraction.map(|(replica, before)| Violation::Retraction(replica, before)),
            LatticeCheck::Method { name, .. } if one == other => {
                self.complaint(name, cluster, one)?.map(|words| Violation::Complaint(one, words))
            }
            _ => None,
        })
    }

    fn broken(&mut self, law: Law, operands: [State; 3]) -> Result<Option<Violation>, Error> {
        let broken = law.check(operands.each_ref(), &mut |a, b| self.lattice.apply(LatticeOp::Merge(*a, *b)))?;
        Ok(broken.map(Violation::Law))
    }

    /// Looks for a third state with which the parentheses matter.
    fn regrouping(&mut self, a: State, b: State, cluster: &Cluster) -> Result<Option<Violation>, Error> {
        for replica in self.replicas().filter(|&replica| !cluster.heard[replica].is_empty()) {
            if let Some(violation) = self.broken(Law::Associativity, [a, b, cluster.states[replica]])? {
                return Ok(Some(violation));
            }
        }
        Ok(None)
    }

    fn complaint(&mut self, method: &str, cluster: &Cluster, replica: usize) -> Result<Option<String>, Error> {
        let events = cluster.history.iter().filter(|(after, _)| cluster.heard[replica].includes(*after));
        let all = events.clone().map(|(_, update)| *update).collect();
        let question = (cluster.states[replica], all, latest(events), method.into());
        if let Some(known) = self.complaints.get(&question) {
            return Ok(known.clone());
        }
        let complaint = self.lattice.complaint(method, question.0, &question.1, &question.2)?;
        self.complaints.insert(question, complaint.clone());
        Ok(complaint)
    }

    /// Returns a violation in a sentence or two.
    pub(super) fn explain(&mut self, violation: &Violation, cluster: &Cluster) -> Result<String, Error> {
        Ok(match *violation {
            Violation::Law(BrokenLaw { law, ref operands, ref results }) => {
                let (verdict, equation) = words_of(law);
                format!("**{verdict}:** {}.", self.filled(equation, operands, results))
            }
            Violation::Divergence(one, other) => {
                let (one, other) = (&self.places[one].0, &self.places[other].0);
                format!("The same updates have reached {one} and {other}, **and they differ.**")
            }
            Violation::Retraction(replica, before) => {
                let now = cluster.states[replica];
                let old = self.answer(before)?.unwrap_or_default();
                let new = self.answer(now)?.map_or_else(|| "retracts its answer".into(), |new| format!("says “{new}”"));
                let (before, now) = (self.lattice.label(before)?, self.lattice.label(now)?);
                format!(
                    "When its value was *{before}*, {} said “{old}”. Now that its value is *{now}*, **it {new}.**",
                    self.places[replica].0
                )
            }
            Violation::Complaint(replica, ref words) => format!("**{} {words}.**", self.places[replica].0),
        })
    }

    fn filled(&self, equation: &str, operands: &[State], results: &[State]) -> String {
        let contents = |state: &State| self.lattice.contents(*state, &self.names);
        let is_inline = operands.iter().all(|state| contents(state).chars().count() <= INLINE_MAX);
        let (mut equation, mut legend) = (equation.to_owned(), Vec::new());
        for (letter, state) in ["a", "b", "c"].into_iter().zip(operands) {
            let value = contents(state);
            equation = equation.replace(&format!("{{{letter}}}"), if is_inline { &value } else { letter });
            legend.push(format!("{letter} = {value}"));
        }
        for (place, state) in ["{x}", "{y}"].into_iter().zip(results) {
            equation = equation.replace(place, &contents(state));
        }
        if is_inline {
            equation
        } else {
            format!("with {},\n{}", legend.join(", "), equation.replace(", but ", ", but\n"))
        }
    }
}

/// Returns the verdict on a broken law, and its equation. That has `a`, `b` and `c` for the operands, and `x` and `y`
/// for the results, each in braces.
fn words_of(law: Law) -> (&'static str, &'static str) {
    match law {
        Law::Commutativity => ("The merge isn't commutative", "merge({a}, {b}) = {x}, but merge({b}, {a}) = {y}"),
        Law::Idempotence => ("The merge isn't idempotent", "merge({a}, {a}) = {x}"),
        Law::Associativity => {
            ("The merge isn't associative", "merge(merge({a}, {b}), {c}) = {x}, but merge({a}, merge({b}, {c})) = {y}")
        }
        Law::Inflation => ("An update doesn't move the value up", "after {a} comes {b}, but merge({a}, {b}) = {x}"),
        Law::Report => ("The merge misreports whether it has changed the value", "merge({a}, {b}) = {x}"),
    }
}
