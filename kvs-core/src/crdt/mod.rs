//! The values of replicas that gossip: the types that the option `values` chooses among.
//!
//! To add one, implement [`Crdt`] in a file here, and give it an entry in [`CRDTS`]. The option, the zoo's menu, the
//! page's buttons, schedules and the search all follow from that entry. `set.rs` is an example with an operation of its
//! own, and `registers.rs` has those that take puts and deletes. For Rust programs, export the type in `src/values.rs`.
//!
//! An object's verbs are for the page and for schedules. A `KVSServer` keeps one value of the type under each key, and
//! takes its [`Crdt::Update`], so export that, too. Of the verbs, `kvs` can send only `add` to real processes.

mod counter;
mod registers;
mod set;

use alloc::vec::Vec;

use kvs_process::model::{Crdt, Stored, Value, VectorClock, Workload};
use kvs_process::options::{CLUSTER, OptionSpec, OptionValue, Options};
use kvs_process::store::{
    CausalityTracking, ClusterConfig, ConflictResolution, InitialState, MenuEntry, Merging, OptionError, ValueType,
    check,
};

pub use self::registers::{Causal, DeathCertificate, LastWriteWins, LwwContent, Siblings, certificate_of};
use crate::lattice::{DomPair, JoinedClock, LwwWrapper, SetUnion, UpDownCounter};

/// The built-in types, in the order of the option's values and of the zoo's menu.
pub const CRDTS: &[CrdtType] = &[
    CrdtType {
        name: "mv-register",
        label: "Conflicting versions (siblings)",
        menu: MenuEntry { type_name: "Siblings", about: "Keeps all concurrent writes." },
        module: "values",
        is_lattice: true,
        initial: || Stored::new(Siblings::default()),
        merging: Merging { resolution: Some(ConflictResolution::Siblings), causality: Some(CausalityTracking::Dots) },
        workload: Workload::Map,
    },
    CrdtType {
        name: "lww",
        label: "Last write wins",
        menu: MenuEntry { type_name: "LastWriteWins", about: "Keeps the write with the latest timestamp." },
        module: "values",
        is_lattice: true,
        initial: || Stored::new(LastWriteWins::default()),
        merging: Merging { resolution: Some(ConflictResolution::Timestamp), causality: None },
        workload: Workload::Map,
    },
    CrdtType {
        name: "lww-wrapper",
        label: "Last arrival wins",
        menu: MenuEntry { type_name: "LwwWrapper", about: "Keeps the write that arrives last." },
        module: "lattice",
        is_lattice: false,
        initial: || Stored::new(LwwWrapper::<Option<Value>>::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Map,
    },
    CrdtType {
        name: "dom-pair",
        label: "Broken merge: clock and value",
        menu: MenuEntry { type_name: "DomPair", about: "Keeps the values with the greater clock." },
        module: "lattice",
        is_lattice: false,
        initial: || Stored::new(DomPair::<VectorClock, SetUnion<Value>>::default()),
        merging: Merging { resolution: Some(ConflictResolution::Siblings), causality: None },
        workload: Workload::Map,
    },
    CrdtType {
        name: "causal",
        label: "Versions with dependencies",
        menu: MenuEntry { type_name: "Causal", about: "A value names the writes that it depends on." },
        module: "values",
        is_lattice: true,
        initial: || Stored::new(Causal::default()),
        merging: Merging {
            resolution: Some(ConflictResolution::LogicalOrder),
            causality: Some(CausalityTracking::Dependencies),
        },
        workload: Workload::Map,
    },
    CrdtType {
        name: "joined-clock",
        label: "Broken merge: joined clocks",
        menu: MenuEntry { type_name: "JoinedClock", about: "Keeps one value, and joins the clocks." },
        module: "lattice",
        is_lattice: false,
        initial: || Stored::new(JoinedClock::<Option<Value>>::default()),
        merging: Merging { resolution: Some(ConflictResolution::LogicalOrder), causality: None },
        workload: Workload::Map,
    },
    CrdtType {
        name: "set",
        label: "A set that merges",
        menu: MenuEntry { type_name: "SetUnion<Value>", about: "A set that only grows." },
        module: "lattice",
        is_lattice: true,
        initial: || Stored::new(SetUnion::<Value>::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Object(&set::OBJECT),
    },
    CrdtType {
        name: "counter",
        label: "A counter that merges",
        menu: MenuEntry { type_name: "UpDownCounter", about: "A sum of what each replica has added." },
        module: "lattice",
        is_lattice: true,
        initial: || Stored::new(UpDownCounter::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Object(&counter::OBJECT),
    },
];

/// A built-in type of values that merge.
#[derive(Clone, Copy, Debug)]
pub struct CrdtType {
    /// Its value of the option `values`.
    pub name: &'static str,
    /// The label of that value on the page.
    pub label: &'static str,
    /// Its name in Rust, and a sentence about it.
    pub menu: MenuEntry,
    /// The module of `kvs_zoo` that exports it, from which "Copy as Rust" imports it.
    pub module: &'static str,
    /// Whether its merge obeys the laws of lattices. The zoo's menu offers only such types.
    pub is_lattice: bool,
    /// Returns the value before the first write.
    pub initial: fn() -> Stored,
    /// The properties of its merge on which the checks may rely.
    pub merging: Merging,
    /// A map if there is a value under each key, which takes puts and deletes. Otherwise the one object of the store.
    pub workload: Workload,
}

impl CrdtType {
    /// Returns the type that keeps a `V` under each key, if there is one.
    pub fn of<V: Crdt>() -> Option<Self> {
        CRDTS.iter().copied().find(|crdt| crdt.workload.has_keys() && (crdt.initial)().get::<V>().is_some())
    }

    /// Returns the type with this value of the option `values`.
    ///
    /// # Panics
    ///
    /// Panics if there is none.
    #[expect(clippy::expect_used, reason = "it is for names that stand in the source code")]
    pub fn named(name: &str) -> Self {
        *CRDTS.iter().find(|crdt| crdt.name == name).expect("the name is in `CRDTS`")
    }
}

impl PartialEq for CrdtType {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// The names and labels of all types.
const CHOICES: [(&str, &str); CRDTS.len()] = {
    let mut choices = [("", ""); CRDTS.len()];
    // A constant can't use an iterator.
    let mut index = 0;
    while index < CRDTS.len() {
        choices[index] = (CRDTS[index].name, CRDTS[index].label);
        index += 1;
    }
    choices
};

const OPTION: OptionSpec = CLUSTER
    .named("values", "Values")
    .among(&CHOICES)
    .help("What a replica stores for each key, and how it merges two values.");

impl Options for CrdtType {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        vec![&OPTION]
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        (option == OPTION.name).then_some(OptionValue::Choice(self.name))
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        if option == OPTION.name
            && let OptionValue::Choice(name) = value
        {
            *self = Self::named(name);
        }
    }
}

impl ValueType for CrdtType {
    fn initial_state(&self) -> InitialState {
        InitialState::Crdt((self.initial)())
    }

    fn merging(&self) -> Option<Merging> {
        Some(self.merging)
    }

    fn workload(&self) -> Workload {
        self.workload
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        check(config.sharding.is_none() || self.workload.has_keys(), || {
            format!("values={} needs all data on every server: its requests name no keys", self.name)
        })
    }
}
