//! The built-in CRDTs: the value types that gossiping replicas can store. The option `values` selects one of them.
//!
//! A store keeps either a *register* under each key, which takes puts and deletes (`registers.rs`), or a single
//! *object* with operations of its own (`set.rs`, `counter.rs`).
//!
//! # Adding a type
//!
//! Implement [`Crdt`] in a file here, and add an entry to [`CRDTS`]. The option, the playground's menu and buttons,
//! schedules and the search for bugs all use that entry.
//!
//! To make the type available to Rust programs, export it and its [`Crdt::Update`] in `src/values.rs`.
//!
//! An object's updates have names, called *verbs*, such as `add`. These are for the playground and for schedules. A
//! `KVSServer` doesn't use them: it keeps one value of the type under each key and takes typed updates. The only verb
//! that the `kvs` command can send to real processes is `add`.

pub mod conflicts;
mod counter;
mod registers;
mod set;

use alloc::vec::Vec;

use kvs_process::model::{Crdt, StoredCrdt, Value, VectorClock, Workload};
use kvs_process::options::{CLUSTER, OptionSpec, OptionValue, Options};
use kvs_process::store::{
    CausalityTracking, ClusterConfig, ConflictResolution, InitialState, MenuEntry, Merging, OptionError, ValueType,
    check,
};

pub use self::registers::{Causal, DeathCertificate, LastWriteWins, LwwContent, Siblings, certificate_of};
use crate::lattice::{DomPair, LwwWrapper, SetUnion, UpDownCounter};

/// The built-in CRDTs, in the order in which the option `values` and the playground's menu list them.
pub const CRDTS: &[CrdtType] = &[
    CrdtType {
        name: "mv-register",
        label: "Conflicting versions (siblings)",
        menu: MenuEntry {
            type_name: "Siblings",
            description: "Keeps all concurrent writes.",
        },
        module: "values",
        is_lattice: true,
        initial: || StoredCrdt::new(Siblings::default()),
        merging: Merging {
            resolution: Some(ConflictResolution::Siblings),
            causality: Some(CausalityTracking::Dots),
        },
        workload: Workload::Map,
    },
    CrdtType {
        name: "lww",
        label: "Last write wins",
        menu: MenuEntry {
            type_name: "LastWriteWins",
            description: "Keeps the write with the latest timestamp.",
        },
        module: "values",
        is_lattice: true,
        initial: || StoredCrdt::new(LastWriteWins::default()),
        merging: Merging {
            resolution: Some(ConflictResolution::Timestamp),
            causality: None,
        },
        workload: Workload::Map,
    },
    CrdtType {
        name: "lww-wrapper",
        label: "Last arrival wins",
        menu: MenuEntry {
            type_name: "LwwWrapper",
            description: "Keeps the write that arrives last.",
        },
        module: "lattice",
        is_lattice: false,
        initial: || StoredCrdt::new(LwwWrapper::<Option<Value>>::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Map,
    },
    CrdtType {
        name: "dom-pair",
        label: "DomPair (vector clock and set)",
        menu: MenuEntry {
            type_name: "DomPair",
            description: "Keeps the values with the greater clock.",
        },
        module: "lattice",
        is_lattice: false,
        initial: || StoredCrdt::new(DomPair::<VectorClock, SetUnion<Value>>::default()),
        merging: Merging {
            resolution: Some(ConflictResolution::Siblings),
            causality: None,
        },
        workload: Workload::Map,
    },
    CrdtType {
        name: "causal",
        label: "Versions with dependencies",
        menu: MenuEntry {
            type_name: "Causal",
            description: "A value names the writes that it depends on.",
        },
        module: "values",
        is_lattice: true,
        initial: || StoredCrdt::new(Causal::default()),
        merging: Merging {
            resolution: Some(ConflictResolution::LogicalOrder),
            causality: Some(CausalityTracking::Dependencies),
        },
        workload: Workload::Map,
    },
    CrdtType {
        name: "set",
        label: "A set that merges",
        menu: MenuEntry {
            type_name: "SetUnion<Value>",
            description: "A set that only grows.",
        },
        module: "lattice",
        is_lattice: true,
        initial: || StoredCrdt::new(SetUnion::<Value>::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Object(&set::OBJECT),
    },
    CrdtType {
        name: "counter",
        label: "A counter that merges",
        menu: MenuEntry {
            type_name: "UpDownCounter",
            description: "A sum of what each replica has added.",
        },
        module: "lattice",
        is_lattice: true,
        initial: || StoredCrdt::new(UpDownCounter::default()),
        merging: Merging::UNSTATED,
        workload: Workload::Object(&counter::OBJECT),
    },
];

/// Describes one of the built-in CRDTs, the value types that replicas can merge.
#[derive(Clone, Copy, Debug)]
pub struct CrdtType {
    /// The name that selects this type, as in `values=lww`.
    pub name: &'static str,
    /// The label that the playground shows for this type in the option `values`.
    pub label: &'static str,
    /// The name of the Rust type, and a one-sentence description.
    pub menu: MenuEntry,
    /// The module of `kvs_zoo` that exports the type. The playground needs it to generate Rust code.
    pub module: &'static str,
    /// Whether its merge obeys the laws of lattices. The playground's menu offers only such types.
    pub is_lattice: bool,
    /// Returns the value before the first write.
    pub initial: fn() -> StoredCrdt,
    /// How its merge resolves conflicts and tracks causality. The consistency checks rely on this description.
    pub merging: Merging,
    /// Whether the store is a map with a register under each key, or a single object.
    pub workload: Workload,
}

impl CrdtType {
    /// Returns the entry of `CRDTS` that stores a `V` under each key, if there is one.
    pub fn for_register<V: Crdt>() -> Option<Self> {
        CRDTS
            .iter()
            .copied()
            .find(|crdt| crdt.workload.has_keys() && (crdt.initial)().get::<V>().is_some())
    }

    /// Returns the type with this [`name`](Self::name).
    ///
    /// # Panics
    ///
    /// Panics if there is none.
    #[expect(clippy::expect_used, reason = "callers pass literals or validated option values")]
    pub fn named(name: &str) -> Self {
        *CRDTS
            .iter()
            .find(|crdt| crdt.name == name)
            .expect("the name is in `CRDTS`")
    }
}

impl PartialEq for CrdtType {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// The name and label of each built-in CRDT, as choices for the option `values`.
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
            format!(
                "values={} needs all data on every server: its requests name no keys",
                self.name
            )
        })
    }
}
