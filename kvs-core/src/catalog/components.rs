//! The components of a store as a user sees them: the current choice, the alternatives, and why an alternative doesn't
//! fit.
//!
//! Everything here is derived from an [`Architecture`]. The stores define which components fit together. Other
//! combinations are refused, with an error that names what the nearest store uses instead.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::routing::map::Placement;
use kvs_process::zoo::{Architecture, OptionValue, Part, StorageOptions};

use crate::catalog;

/// A component of a store that can be swapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StoreComponent {
    /// Routing: the mapping of keys to servers.
    Keys,
    /// Routing: the choice of a server among those that store the key.
    Asked,
    /// The order in which requests run.
    Ordering,
    /// The kind of value that is stored for a key.
    Values,
    /// The storage engine.
    Engine,
    /// The way in which writes reach other servers.
    Replication,
}

const KEYS: &[Part] = &[
    Part::new("all", "All on every server"),
    Part::new("ring", "Hash ring"),
    Part::new("modulo", "Hash modulo shards"),
];
const ASKED: &[Part] = &[
    Part::new("only", "The key's only server"),
    Part::new("sticky", "Always the same one"),
    Part::new("round-robin", "Round robin"),
    Part::new("leader", "The leader"),
];
const ORDERING: &[Part] = &[
    Part::new("arrival", "Order of arrival"),
    Part::new("vr", "Viewstamped Replication"),
    Part::new("raft", "Raft"),
    Part::new("multi-paxos", "Multi-Paxos"),
    Part::new("rabia", "Rabia"),
];
const REPLICATION: &[Part] = &[
    Part::new("none", "None"),
    Part::new("gossip", "Gossip"),
    Part::new("primary-backup", "Primary and backups"),
    Part::new("chain", "Chain"),
    Part::new("majorities", "Majorities"),
    Part::new("followers", "Leader and followers"),
    Part::new("dynamo", "Dynamo quorums"),
];
const VALUES: &[Part] = &[
    Part::new("single", "One value"),
    Part::new("mv-register", "Conflicting versions (siblings)"),
    Part::new("lww", "Last write wins"),
    Part::new("causal", "Versions with dependencies"),
    Part::new("lww-wrapper", "Last arrival wins"),
    Part::new("dom-pair", "Broken merge: clock and value"),
    Part::new("joined-clock", "Broken merge: joined clocks"),
    Part::new("set", "A set that merges"),
    Part::new("counter", "A counter that merges"),
    Part::new("state-machine", "State machine"),
    Part::new("versions", "Numbered versions"),
    Part::new("transactions", "Versions and locks"),
];
const ENGINE: &[Part] = &[
    Part::new("memory", "Memory"),
    Part::new("journal", "Memory and journal"),
    Part::new("flat-file", "Flat file"),
    Part::new("embedded", "Embedded database"),
];

impl StoreComponent {
    /// All components, in the order in which a request passes through them.
    pub const ALL: [Self; 6] = [Self::Keys, Self::Asked, Self::Ordering, Self::Values, Self::Engine, Self::Replication];

    /// The title on the page.
    pub fn title(self) -> &'static str {
        match self {
            Self::Keys => "Keys",
            Self::Asked => "Routing",
            Self::Ordering => "Ordering",
            Self::Values => "Values",
            Self::Engine => "Engine",
            Self::Replication => "Replication",
        }
    }

    /// The question that the component answers.
    pub fn question(self) -> &'static str {
        match self {
            Self::Keys => "Which servers store a key?",
            Self::Asked => "Which server does a client contact?",
            Self::Ordering => "In which order do requests run?",
            Self::Values => "What is stored for each key?",
            Self::Engine => "Where is the data kept?",
            Self::Replication => "How do writes reach other servers?",
        }
    }

    /// All choices for this component.
    pub fn parts(self) -> &'static [Part] {
        match self {
            Self::Keys => KEYS,
            Self::Asked => ASKED,
            Self::Ordering => ORDERING,
            Self::Values => VALUES,
            Self::Engine => ENGINE,
            Self::Replication => REPLICATION,
        }
    }

    /// Whether the choices are protocols between servers. A store has at most one.
    fn is_protocol(self) -> bool {
        matches!(self, Self::Ordering | Self::Replication)
    }

    /// Returns the kind of a choice. Choices of one kind differ only in an option of the same store.
    fn kind(self, name: &'static str) -> &'static str {
        match (self, name) {
            (Self::Keys, "modulo") => "ring",
            (Self::Values, "lww" | "causal" | "lww-wrapper" | "dom-pair" | "joined-clock" | "set" | "counter") => {
                "mv-register"
            }
            (Self::Replication, "chain") => "primary-backup",
            _ => name,
        }
    }
}

/// The components that determine the kind of store. The others are options of each store.
const OF_A_KIND: [StoreComponent; 4] =
    [StoreComponent::Keys, StoreComponent::Ordering, StoreComponent::Values, StoreComponent::Replication];

fn choice(architecture: &Architecture, option: &str) -> Option<&'static str> {
    match architecture.option(option)? {
        OptionValue::Choice(name) => Some(name),
        _ => None,
    }
}

/// Reads and swaps the components of an [`Architecture`].
pub trait Components: Sized {
    /// Returns the current choice for a component.
    fn part(&self, component: StoreComponent) -> Part;

    /// Returns what a choice is called in this store. A store with a log needs no replication besides that.
    fn label_of(&self, component: StoreComponent, part: Part) -> &'static str;

    /// Returns the store with another choice for one component, and with the changes that it requires.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if the choice doesn't fit the other components or their options.
    fn with_part(&self, component: StoreComponent, part: Part) -> Result<Self, String>;
}

impl Components for Architecture {
    fn part(&self, component: StoreComponent) -> Part {
        let name = match component {
            StoreComponent::Keys => match &self.sharding {
                None => "all",
                Some(shards) if shards.options.placement == Placement::Modulo => "modulo",
                Some(_) => "ring",
            },
            StoreComponent::Asked => choice(self, "routing").unwrap_or("only"),
            StoreComponent::Ordering if has_log(self) => return self.protocol.part(),
            StoreComponent::Ordering => "arrival",
            StoreComponent::Values => match self.storage {
                StorageOptions::Core => "single",
                StorageOptions::Lattice(_) => choice(self, "values").unwrap_or("mv-register"),
                StorageOptions::Smr(_) => "state-machine",
                StorageOptions::Versioned(_) => "versions",
                StorageOptions::Transactions(_) => "transactions",
            },
            StoreComponent::Engine => match self.option("journal") {
                Some(OptionValue::Switch(true)) => "journal",
                Some(_) => "memory",
                None => choice(self, "engine").unwrap_or(if self.properties().has_own_journal {
                    "journal"
                } else {
                    "memory"
                }),
            },
            StoreComponent::Replication if has_log(self) || self.protocol.part().label == "None" => "none",
            StoreComponent::Replication => return self.protocol.part(),
        };
        let known = component.parts().iter().find(|part| part.name == name);
        known.copied().unwrap_or(Part::new(name, name))
    }

    fn label_of(&self, component: StoreComponent, part: Part) -> &'static str {
        let is_none = component == StoreComponent::Replication && part.name == "none";
        if is_none && has_log(self) { "Through the log" } else { part.label }
    }

    fn with_part(&self, component: StoreComponent, part: Part) -> Result<Self, String> {
        if self.part(component) == part {
            return Ok(self.clone());
        }
        let is_of_kind = |architecture: &Self| {
            !OF_A_KIND.contains(&component)
                || component.kind(architecture.part(component).name) == component.kind(part.name)
        };
        let mut changed = if is_of_kind(self) { self.clone() } else { nearest_store_with(self, component, part)? };
        if changed.part(component) != part {
            set_choice(&mut changed, component, part)?;
        }
        changed.validate().map_err(|error| error.to_string())?;
        Ok(changed)
    }
}

/// Whether the protocol counts as the ordering component, and not as that for replication.
fn has_log(store: &Architecture) -> bool {
    ORDERING.contains(&store.protocol.part())
}

/// Returns the choice that names the protocol between the servers.
fn protocol_part(store: &Architecture) -> Part {
    store.part(if has_log(store) { StoreComponent::Ordering } else { StoreComponent::Replication })
}

/// Sets the options that select this choice among those of its kind.
fn set_choice(store: &mut Architecture, component: StoreComponent, part: Part) -> Result<(), String> {
    let settings: &[(&str, &str)] = match (component, part.name) {
        (StoreComponent::Keys, name) => &[("router", name)],
        (StoreComponent::Asked, "only") => {
            return Err("Several servers store each key: choose which one clients contact.".into());
        }
        (StoreComponent::Asked, name) if choice(store, "routing").is_some() => &[("routing", name)],
        (StoreComponent::Asked, _) => {
            return Err("Only one server has the key, so clients always contact that one.".into());
        }
        (StoreComponent::Values, name) => &[("values", name)],
        (StoreComponent::Replication, name) => &[("form", name)],
        (StoreComponent::Ordering, name) => &[("ordering", name)],
        (StoreComponent::Engine, name) => return set_engine_choice(store, name, part),
    };
    settings.iter().try_for_each(|(name, value)| store.set(name, value)).map_err(|error| error.to_string())
}

fn set_engine_choice(store: &mut Architecture, name: &str, part: Part) -> Result<(), String> {
    let applies = |option| store.option(option).is_some();
    let (option, value) = match name {
        "memory" if applies("journal") => ("journal", "off"),
        "journal" if applies("journal") => ("journal", "on"),
        _ if applies("engine") && matches!(name, "memory" | "flat-file" | "embedded") => ("engine", name),
        _ => {
            let own = store.part(StoreComponent::Engine).label;
            return Err(format!("This store doesn't support “{}”: it uses “{own}”.", part.label));
        }
    };
    store.set(option, value).map_err(|error| error.to_string())
}

/// Returns the store that has this choice and otherwise the same components. The values may differ if ordering or
/// replication changes.
fn nearest_store_with(store: &Architecture, component: StoreComponent, part: Part) -> Result<Architecture, String> {
    let takes_values_along = component.is_protocol() || (component == StoreComponent::Keys && store.is_ordered());
    let mut nearest: Option<(Architecture, Vec<StoreComponent>)> = None;
    for listed in catalog::stores() {
        let mut other = listed.page_architecture();
        if other.has_groups() {
            // The servers of a shard can use one of several protocols. The others are refused, and then the
            // ordering differs.
            let wanted = if component.is_protocol() { part } else { protocol_part(store) };
            let _is_offered = other.set("ordering", wanted.name);
            if other.validate().is_err() {
                // Not every protocol works with one server in a shard.
                other.set("replicas", "3").map_err(|error| error.to_string())?;
            }
        }
        if component.kind(other.part(component).name) != component.kind(part.name) {
            continue;
        }
        let swaps_protocol = component.is_protocol() && store.has_groups() && other.has_groups();
        let differs = |at: &StoreComponent| {
            let is_free = *at == component
                || (swaps_protocol && at.is_protocol())
                || (takes_values_along && *at == StoreComponent::Values);
            !is_free && at.kind(other.part(*at).name) != at.kind(store.part(*at).name)
        };
        let differences: Vec<StoreComponent> = OF_A_KIND.into_iter().filter(differs).collect();
        // Of two stores that fit equally well, prefer the one with the same values.
        let has_other_values =
            |other: &Architecture| other.part(StoreComponent::Values) != store.part(StoreComponent::Values);
        let is_nearer = nearest.as_ref().is_none_or(|(known, found)| {
            (differences.len(), has_other_values(&other)) < (found.len(), has_other_values(known))
        });
        if is_nearer {
            nearest = Some((other, differences));
        }
    }
    match nearest {
        Some((mut other, differences)) if differences.is_empty() => {
            other.clients = store.clients;
            if other.option("form").and(store.option("form")).is_some() {
                set_choice(&mut other, StoreComponent::Replication, protocol_part(store))?;
            }
            let (own, its) = (store.part(StoreComponent::Values), other.part(StoreComponent::Values));
            if own != its
                && StoreComponent::Values.kind(own.name) == StoreComponent::Values.kind(its.name)
                && component != StoreComponent::Values
            {
                set_choice(&mut other, StoreComponent::Values, own)?;
            }
            Ok(other)
        }
        Some((other, differences)) => {
            let needs = differences.iter().map(|at| format!("“{}: {}”", at.title(), other.part(*at).label));
            let needs = needs.collect::<Vec<_>>().join(" and ");
            Err(format!("“{}” needs {needs}. Choose that first.", part.label))
        }
        None => Err(format!("No store here has “{}”.", part.label)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(name: &str) -> Architecture {
        catalog::find(name).expect("it is in the catalog").architecture()
    }

    fn change(name: &str, component: StoreComponent, part: &str) -> Result<Architecture, String> {
        let part = component.parts().iter().find(|known| known.name == part).expect("there is such a part");
        of(name).with_part(component, *part)
    }

    #[test]
    fn a_store_with_a_log_replicates_through_it() {
        let label =
            |store: Architecture| store.label_of(StoreComponent::Replication, store.part(StoreComponent::Replication));
        assert_eq!(["local", "replicated", "raft"].map(of).map(label), ["None", "Gossip", "Through the log"]);
    }

    #[test]
    fn every_component_of_every_store_is_listed() {
        for store in catalog::stores() {
            for component in StoreComponent::ALL {
                let part = store.architecture().part(component);
                assert!(component.parts().contains(&part), "{}: {part:?} in {component:?}", store.name);
            }
        }
    }

    #[test]
    fn swapping_a_component_gives_a_valid_store_or_an_error() {
        for store in catalog::stores() {
            let before = store.architecture();
            for component in StoreComponent::ALL {
                for part in component.parts() {
                    match before.with_part(component, *part) {
                        Ok(after) => {
                            assert_eq!(after.part(component), *part, "{} with {part:?}", store.name);
                            assert_eq!(after.validate(), Ok(()));
                            assert_eq!(after.clients, before.clients);
                            // Changing it back must work, too.
                            let back = after.with_part(component, before.part(component));
                            assert!(
                                back.is_ok() || component == StoreComponent::Values,
                                "{}: {part:?}: {back:?}",
                                store.name
                            );
                        }
                        Err(why) => assert!(why.len() > 20, "{why}"),
                    }
                }
            }
        }
    }

    #[test]
    fn swapping_one_component_can_change_the_kind_of_store() {
        let kind = |name, component, part| change(name, component, part).map(|after| after.name());
        assert_eq!(kind("local", StoreComponent::Ordering, "raft"), Ok("raft"));
        assert_eq!(kind("local", StoreComponent::Replication, "gossip"), Ok("replicated"));
        assert_eq!(kind("replicated", StoreComponent::Keys, "ring"), Ok("sharded-replicated"));
        assert_eq!(kind("raft", StoreComponent::Ordering, "rabia"), Ok("smr"));
        assert_eq!(kind("local", StoreComponent::Replication, "chain"), Ok("primary-backup"));
        assert_eq!(kind("replicated", StoreComponent::Values, "lww"), Ok("replicated"));
        assert_eq!(kind("sharded", StoreComponent::Ordering, "raft"), Ok("sharded-raft"));
        assert_eq!(kind("sharded-raft", StoreComponent::Keys, "all"), Ok("raft"));
    }

    #[test]
    fn servers_of_a_shard_can_agree_by_several_protocols() {
        for (name, ordering) in [("raft", "raft"), ("vr", "vr"), ("linearizable", "multi-paxos"), ("smr", "rabia")] {
            let after = change(name, StoreComponent::Keys, "ring").expect(name);
            assert_eq!((after.name(), after.protocol.part().name), ("sharded-raft", ordering));
            let same = change("sharded-raft", StoreComponent::Ordering, ordering).expect(name);
            assert_eq!(same, Architecture { clients: same.clients, ..after });
        }
    }

    #[test]
    fn shards_can_have_a_primary_or_a_chain() {
        for form in ["primary-backup", "chain"] {
            for name in ["sharded", "sharded-raft", "transactions"] {
                let after = change(name, StoreComponent::Replication, form).expect(name);
                assert_eq!(choice(&after, "ordering"), Some(form));
                assert_eq!(after.storage, of(name).storage);
            }
            let whole = change("primary-backup", StoreComponent::Replication, form).expect(form);
            let sharded = whole.with_part(StoreComponent::Keys, KEYS[1]).expect(form);
            assert_eq!(choice(&sharded, "ordering"), Some(form));
            assert_eq!(sharded.with_part(StoreComponent::Keys, KEYS[0]), Ok(whole));
        }
    }

    #[test]
    fn invalid_combinations_get_clear_errors() {
        for (name, component, part, words) in [
            ("replicated", StoreComponent::Ordering, "raft", "“Raft” needs “Replication: None”. Choose that first."),
            ("sharded", StoreComponent::Replication, "majorities", "“Keys: All on every server”"),
            ("local", StoreComponent::Values, "lww", "“Replication: Gossip”"),
            ("replicated", StoreComponent::Asked, "leader", "routing=leader needs a store with a leader"),
            ("replicated", StoreComponent::Engine, "embedded", "This store doesn't support"),
        ] {
            let why = change(name, component, part).map(|after| after.name()).expect_err(part);
            assert!(why.contains(words), "{why}");
        }
    }
}
