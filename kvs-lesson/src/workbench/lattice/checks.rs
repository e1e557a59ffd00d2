//! The methods of [`LatticeModel`] that test the replicas against a [`LatticeCheck`], and explain any violation.
//!
//! The algebraic laws are only tested on states that replicas hold at the same moment. Even a correct lattice may be
//! unable to merge states from different runs, because the same ID can stand for a different write in each.

use kvs_interpreter::{Error, LatticeOp};
use kvs_process::model::{BrokenLaw, Law};
use kvs_sim::schedule::LatticeCheck;

use super::cluster::{LatticeCluster, Retraction};
use super::model::LatticeModel;
use super::table::StateId;

/// Operands up to this length are written directly into an equation. If any is longer, the equation uses letters.
const INLINE_CHARS_MAX: usize = 12;

/// The algebraic laws that `merge` must obey.
pub(super) const MERGE_LAWS: [LatticeCheck; 3] = [
    LatticeCheck::Commutative,
    LatticeCheck::Idempotent,
    LatticeCheck::Associative,
];

/// The way in which a cluster fails a check.
pub(super) enum LatticeViolation {
    /// The replicas' states break an algebraic law.
    Law(BrokenLaw<StateId>),
    /// Two replicas differ, although the same updates have reached them.
    Divergence(usize, usize),
    /// The lattice's `answer` method gave a result at a replica, and now gives a different one or none.
    Retraction(Retraction),
    /// One of the lattice's own check methods rejects a replica's state.
    CheckMethod { replica: usize, message: String },
}

impl LatticeViolation {
    /// Whether the figure should mark this replica as wrong.
    pub(super) fn concerns(&self, replica: usize) -> bool {
        match *self {
            Self::Law(_) => false,
            Self::Divergence(one, other) => replica == one || replica == other,
            Self::Retraction(retraction) => replica == retraction.replica,
            Self::CheckMethod { replica: at, .. } => replica == at,
        }
    }
}

impl LatticeModel {
    /// Whether the cluster violates the check, or the code panics while it is being checked.
    pub(super) fn fails(&mut self, check: &LatticeCheck, cluster: &LatticeCluster) -> bool {
        !matches!(self.violation(check, cluster), Ok(None))
    }

    /// Returns the first violation of a check among the replicas that have a value.
    pub(super) fn violation(
        &mut self,
        check: &LatticeCheck,
        cluster: &LatticeCluster,
    ) -> Result<Option<LatticeViolation>, Error> {
        let replicas = self.replicas().filter(|&replica| cluster.has_value(replica));
        for one in replicas.clone() {
            for other in replicas.clone() {
                if let Some(violation) = self.check_pair(check, cluster, one, other)? {
                    return Ok(Some(violation));
                }
            }
        }
        Ok(None)
    }

    /// Applies `check` to the replicas `one` and `other`, in that order. A check that needs only one state, such as
    /// idempotence, runs only if `one == other`.
    fn check_pair(
        &mut self,
        check: &LatticeCheck,
        cluster: &LatticeCluster,
        one: usize,
        other: usize,
    ) -> Result<Option<LatticeViolation>, Error> {
        let LatticeCluster {
            states,
            versions,
            retraction,
            ..
        } = cluster;
        let a = states[one];
        let b = states[other];
        let other_is_ahead = || versions[other].includes(versions[one]) && versions[other] != versions[one];

        Ok(match check {
            LatticeCheck::Commutative if one < other => self.check_law(Law::Commutativity, [a, b, b])?,
            LatticeCheck::Idempotent if one == other => self.check_law(Law::Idempotence, [a, a, a])?,
            LatticeCheck::Associative => self.check_associativity(a, b, cluster)?,
            LatticeCheck::Inflationary if other_is_ahead() => self.check_law(Law::Inflation, [a, b, b])?,
            LatticeCheck::Convergent if versions[one] == versions[other] && a != b => {
                Some(LatticeViolation::Divergence(one, other))
            }
            LatticeCheck::Monotonic => retraction.map(LatticeViolation::Retraction),
            LatticeCheck::Method { name, .. } if one == other => self
                .run_check(name, cluster, one)?
                .map(|message| LatticeViolation::CheckMethod { replica: one, message }),
            _ => None,
        })
    }

    /// Tests `law` on the given states. If the law has fewer than three operands, the caller pads the array by
    /// repeating the last one.
    fn check_law(&mut self, law: Law, operands: [StateId; 3]) -> Result<Option<LatticeViolation>, Error> {
        let broken = law.check(operands.each_ref(), &mut |a, b| {
            self.table.apply(LatticeOp::Merge(*a, *b))
        })?;
        Ok(broken.map(LatticeViolation::Law))
    }

    /// Tests associativity on `a`, `b`, and each replica's state as the third operand.
    fn check_associativity(
        &mut self,
        a: StateId,
        b: StateId,
        cluster: &LatticeCluster,
    ) -> Result<Option<LatticeViolation>, Error> {
        for replica in self.replicas().filter(|&replica| cluster.has_value(replica)) {
            if let Some(violation) = self.check_law(Law::Associativity, [a, b, cluster.states[replica]])? {
                return Ok(Some(violation));
            }
        }
        Ok(None)
    }

    /// Describes a violation in a sentence or two of Markdown.
    pub(super) fn explain(&mut self, violation: &LatticeViolation, cluster: &LatticeCluster) -> Result<String, Error> {
        Ok(match *violation {
            LatticeViolation::Law(BrokenLaw {
                law,
                ref operands,
                ref results,
            }) => format!("**{}:** {}.", law_headline(law), self.equation(law, operands, results)),
            LatticeViolation::Divergence(one, other) => {
                let one = &self.replica_names[one].server;
                let other = &self.replica_names[other].server;
                format!("The same updates have reached {one} and {other}, **and they differ.**")
            }
            LatticeViolation::Retraction(retraction) => self.explain_retraction(retraction, cluster)?,
            LatticeViolation::CheckMethod { replica, ref message } => {
                format!("**{} {message}.**", self.replica_names[replica].server)
            }
        })
    }

    fn explain_retraction(&mut self, retraction: Retraction, cluster: &LatticeCluster) -> Result<String, Error> {
        let state = cluster.states[retraction.replica];
        let answer = self.answer(retraction.before)?.unwrap_or_default();
        let change = match self.answer(state)? {
            Some(new_answer) => format!("says “{new_answer}”"),
            None => "retracts its answer".into(),
        };

        let old = self.table.label(retraction.before)?;
        let new = self.table.label(state)?;
        let name = &self.replica_names[retraction.replica].server;
        Ok(format!(
            "When its value was *{old}*, {name} said “{answer}”. Now that its value is *{new}*, **it {change}.**"
        ))
    }

    /// Writes the equation that breaks a law. Long operands get letters, and a line of their own.
    fn equation(&self, law: Law, operands: &[StateId], results: &[StateId]) -> String {
        let contents = |state: &StateId| self.table.contents(*state, &self.names);
        let operands: Vec<String> = operands.iter().map(contents).collect();
        let results: Vec<String> = results.iter().map(contents).collect();
        if operands.iter().all(|value| value.chars().count() <= INLINE_CHARS_MAX) {
            return equation_sides(law, &operands, &results).join(", but ");
        }

        let letters = ["a", "b", "c"].map(String::from);
        let named = letters.iter().zip(&operands);
        let legend: Vec<String> = named.map(|(letter, value)| format!("{letter} = {value}")).collect();
        let sides = equation_sides(law, &letters, &results);
        format!("with {},\n{}", legend.join(", "), sides.join(", but\n"))
    }
}

fn law_headline(law: Law) -> &'static str {
    match law {
        Law::Commutativity => "The merge isn't commutative",
        Law::Idempotence => "The merge isn't idempotent",
        Law::Associativity => "The merge isn't associative",
        Law::Inflation => "An update doesn't move the value up",
        Law::ChangeReport => "The merge misreports whether it has changed the value",
    }
}

/// Returns the one or two statements that contradict a law.
fn equation_sides(law: Law, operands: &[String], results: &[String]) -> Vec<String> {
    let [a, b, c] = [0, 1, 2].map(|index| operands.get(index).map_or("", String::as_str));
    let [x, y] = [0, 1].map(|index| results.get(index).map_or("", String::as_str));
    match law {
        Law::Commutativity => vec![format!("merge({a}, {b}) = {x}"), format!("merge({b}, {a}) = {y}")],
        Law::Idempotence => vec![format!("merge({a}, {a}) = {x}")],
        Law::Associativity => vec![
            format!("merge(merge({a}, {b}), {c}) = {x}"),
            format!("merge({a}, merge({b}, {c})) = {y}"),
        ],
        Law::Inflation => vec![format!("after {a} comes {b}"), format!("merge({a}, {b}) = {x}")],
        Law::ChangeReport => vec![format!("merge({a}, {b}) = {x}")],
    }
}
