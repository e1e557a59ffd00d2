//! Tests a cluster against one check, and says what is wrong.
//!
//! The laws are tested only on states that replicas have at the same moment. States of different runs need not merge:
//! one ID may stand for different writes in them.

use kvs_interpreter::{Error, State};
use kvs_sim::schedule::Check;

use super::cluster::{Cluster, Heard, Model};

/// An equation has its values in place if none has more characters. Otherwise it has letters.
const INLINE_MAX: usize = 12;

/// The way in which a cluster fails a check.
pub(super) enum Violation {
    /// `equation` has `a`, `b` and `c` for the operands, and `x` and `y` for the results, each in braces.
    Law { verdict: &'static str, equation: &'static str, operands: Vec<State>, results: Vec<State> },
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
            Self::Law { .. } => false,
            Self::Divergence(one, other) => replica == one || replica == other,
            Self::Retraction(at, _) | Self::Complaint(at, _) => replica == at,
        }
    }
}

impl Model {
    pub(super) fn violation(&mut self, check: &Check, cluster: &Cluster) -> Result<Option<Violation>, Error> {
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
        check: &Check,
        cluster: &Cluster,
        one: usize,
        other: usize,
    ) -> Result<Option<Violation>, Error> {
        let Cluster { states, heard, retraction, .. } = cluster;
        let (a, b) = (states[one], states[other]);
        Ok(match check {
            Check::Commutative if one < other => {
                let (x, y) = (self.merge(a, b)?, self.merge(b, a)?);
                let equation = "{a} ⊔ {b} = {x}, but {b} ⊔ {a} = {y}";
                (x != y).then(|| law("The merge isn't commutative", equation, &[a, b], &[x, y]))
            }
            Check::Idempotent if one == other => {
                let x = self.merge(a, a)?;
                (x != a).then(|| law("The merge isn't idempotent", "{a} ⊔ {a} = {x}", &[a], &[x]))
            }
            Check::Associative => self.regrouping(a, b, cluster)?,
            Check::Inflationary if heard[other].includes(heard[one]) && heard[other] != heard[one] => {
                let (x, equation) = (self.merge(a, b)?, "after {a} comes {b}, but {a} ⊔ {b} = {x}");
                (x != b).then(|| law("An update doesn't move the value up", equation, &[a, b], &[x]))
            }
            Check::Convergent if heard[one] == heard[other] && a != b => Some(Violation::Divergence(one, other)),
            Check::Monotonic => retraction.map(|(replica, before)| Violation::Retraction(replica, before)),
            Check::Method { name, .. } if one == other => {
                self.complaint(name, cluster, one)?.map(|words| Violation::Complaint(one, words))
            }
            _ => None,
        })
    }

    /// Looks for a third state with which the parentheses matter.
    fn regrouping(&mut self, a: State, b: State, cluster: &Cluster) -> Result<Option<Violation>, Error> {
        let ab = self.merge(a, b)?;
        for c in self.replicas().filter(|&it| !cluster.heard[it].is_empty()).map(|it| cluster.states[it]) {
            let bc = self.merge(b, c)?;
            let (x, y) = (self.merge(ab, c)?, self.merge(a, bc)?);
            if x != y {
                let equation = "({a} ⊔ {b}) ⊔ {c} = {x}, but {a} ⊔ ({b} ⊔ {c}) = {y}";
                return Ok(Some(law("The merge isn't associative", equation, &[a, b, c], &[x, y])));
            }
        }
        Ok(None)
    }

    fn complaint(&mut self, method: &str, cluster: &Cluster, replica: usize) -> Result<Option<String>, Error> {
        let events = cluster.history.iter().filter(|(after, _)| cluster.heard[replica].includes(*after));
        let is_latest = |own: Heard| events.clone().all(|(other, _)| *other == own || !other.includes(own));
        let all = events.clone().map(|(_, update)| *update).collect();
        let latest = events.clone().filter(|(after, _)| is_latest(*after)).map(|(_, update)| *update).collect();
        let question = (cluster.states[replica], all, latest, method.into());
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
            Violation::Law { verdict, equation, ref operands, ref results } => {
                format!("**{verdict}:** {}.", self.filled(equation, operands, results))
            }
            Violation::Divergence(one, other) => {
                let (one, other) = (&self.places[one].0, &self.places[other].0);
                format!("The same updates have reached {one} and {other}, **and they differ.**")
            }
            Violation::Retraction(replica, before) => {
                let now = cluster.states[replica];
                let old = self.answer(before)?.unwrap_or_default();
                let new = self.answer(now)?.map_or_else(|| "takes that back".into(), |new| format!("says “{new}”"));
                let (before, now) = (self.lattice.label(before)?, self.lattice.label(now)?);
                format!("With *{before}*, {} has said “{old}”. With *{now}*, **it {new}.**", self.places[replica].0)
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

fn law(verdict: &'static str, equation: &'static str, operands: &[State], results: &[State]) -> Violation {
    Violation::Law { verdict, equation, operands: operands.into(), results: results.into() }
}
