//! Three doctors sign off in a store that has only snapshot isolation. One must stay on call.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use crate::support::{Verdict, code, hunt_in_code, submit};

/// Signs this doctor off, if another one is on call.
pub type GoHome = fn(&mut Transaction, &str);

/// The keys. A doctor's value is true while that doctor is on call.
pub const DOCTORS: [&str; 3] = ["Ann", "Bob", "Cem"];

/// A transaction. It reads from a snapshot, and its commit fails if another one has written one of the same keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Transaction {
    snapshot: BTreeMap<String, Row>,
    writes: BTreeMap<String, bool>,
}

impl Transaction {
    /// Returns the transaction's own write, or else the value at its start. A key without a value is false.
    pub fn get(&self, key: &str) -> bool {
        self.writes.get(key).copied().unwrap_or_else(|| self.snapshot.get(key).is_some_and(|row| row.value))
    }

    /// Writes a key. Other transactions can't see that before the commit.
    pub fn put(&mut self, key: &str, value: bool) {
        self.writes.insert(key.into(), value);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Row {
    value: bool,
    version: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Hospital {
    rows: BTreeMap<String, Row>,
    /// The open transaction of each doctor.
    open: BTreeMap<String, Transaction>,
}

impl Default for Hospital {
    fn default() -> Self {
        let rows = DOCTORS.map(|doctor| (doctor.into(), Row { value: true, version: 0 }));
        Self { rows: rows.into(), open: BTreeMap::new() }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Step {
    GoHome(String),
    Commit(String),
    ComeBack(String),
}

impl StateMachine for Hospital {
    type Command = Step;
    /// False if a commit fails.
    type Response = bool;

    fn apply_command(&mut self, step: &Step) -> bool {
        match step {
            Step::GoHome(doctor) => _ = self.open.insert(doctor.clone(), self.go_home(doctor)),
            Step::Commit(doctor) => return self.open.remove(doctor).is_some_and(|txn| self.commit(txn)),
            Step::ComeBack(doctor) => self.write(doctor.clone(), true),
        }
        true
    }

    fn random_command(random: &mut Random<'_>) -> Step {
        let doctor = random.pick(&DOCTORS).into();
        match random.below(7) {
            0..3 => Step::GoHome(doctor),
            3..6 => Step::Commit(doctor),
            _ => Step::ComeBack(doctor),
        }
    }

    fn invariant(&self) -> Result<(), String> {
        if DOCTORS.iter().any(|doctor| self.rows[*doctor].value) { Ok(()) } else { Err("no doctor is on call".into()) }
    }
}

impl Hospital {
    /// Runs a transaction up to its commit, and checks that it would be right if it ran alone.
    fn go_home(&self, me: &str) -> Transaction {
        let mut txn = Transaction { snapshot: self.rows.clone(), writes: BTreeMap::new() };
        code::<GoHome>()(&mut txn, me);
        for other in DOCTORS.into_iter().filter(|doctor| *doctor != me) {
            let is_on_call = self.rows[other].value;
            assert!(txn.get(other) == is_on_call, "the transaction of {me} changes whether {other} is on call");
            assert!(!(is_on_call && txn.get(me)), "{me} can't go home, although {other} is on call");
        }
        txn
    }

    fn commit(&mut self, txn: Transaction) -> bool {
        if txn.writes.keys().any(|key| self.rows.get(key) != txn.snapshot.get(key)) {
            return false;
        }
        for (key, value) in txn.writes {
            self.write(key, value);
        }
        true
    }

    fn write(&mut self, key: String, value: bool) {
        let row = self.rows.entry(key).or_default();
        *row = Row { value, version: row.version + 1 };
    }
}

/// Judges the exercise `write_skew`.
pub fn judge(go_home: GoHome) -> Verdict {
    submit(go_home);
    let store = KVSServer::<Hospital, _, _>::new(Raft, Leader).replicas(1);
    hunt_in_code(&store)
        .runs(40)
        .requests(40)
        .without_faults()
        .without_progress()
        .without_invariants()
        .check_assertions()?;
    let steps = DOCTORS.map(|doctor| Step::GoHome(doctor.into()));
    check_each_order(&Hospital::default(), &[], &steps)
}

/// Tries each order in which the doctors can begin and commit one transaction each.
fn check_each_order(hospital: &Hospital, taken: &[Step], possible: &[Step]) -> Verdict {
    hospital.invariant().map_err(|why| format!("{why} after these steps:\n  {taken:?}"))?;
    for index in 0..possible.len() {
        let (mut hospital, mut possible) = (hospital.clone(), possible.to_vec());
        let step = possible.remove(index);
        hospital.apply_command(&step);
        if let Step::GoHome(doctor) = &step {
            possible.push(Step::Commit(doctor.clone()));
        }
        check_each_order(&hospital, &[taken, &[step]].concat(), &possible)?;
    }
    Ok(())
}
