//! The list of stores that links, schedules, the page and `kvs` can name.
//!
//! It is empty until the program [installs](install) one, or names a [default](default_to). This crate has no stores:
//! `kvs_core::catalog` has the same functions, with the built-in stores as the default.
//!
//! `kvs_cli::main` and `kvs_web::ui::start` install a list when the program starts. The page's list has plain names, so
//! its nodes are Alice and Berlin, and elsewhere `C1` and `S1`. Both kinds of name are understood everywhere.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use once_cell::race::OnceBox;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use strum::VariantNames;

use crate::client::ClientTimer;
use crate::data::SortedSet;
use crate::message::{Message, sharding};
use crate::options::{Kind, OptionSpec};
use crate::store::{AnyProtocol, ClusterConfig, Store};

static STORES: OnceBox<Vec<Store>> = OnceBox::new();
static DEFAULT: OnceBox<Vec<Store>> = OnceBox::new();
static ADDED: boxcar::Vec<Store> = boxcar::Vec::new();

/// Why a list of stores can't be installed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InstallError {
    /// The catalog has been set before.
    #[error("a list of stores is already installed: install it once, when the program starts")]
    InUse,
    /// The list has no store.
    #[error("the list of stores is empty")]
    Empty,
    /// Two stores have this name.
    #[error("the list has two stores with the name `{0}`: rename one, or leave it out")]
    SameName(&'static str),
}

/// Sets the list of stores for the whole program.
///
/// # Errors
///
/// Fails if the list is empty, if two of its stores share a name, or if a list has been installed before.
pub fn install(stores: Vec<Store>) -> Result<(), InstallError> {
    if stores.is_empty() {
        return Err(InstallError::Empty);
    }
    for (index, store) in stores.iter().enumerate() {
        for name in store.other_names.iter().chain([&store.name]) {
            if stores[..index].iter().any(|earlier| earlier.is_named(name)) {
                return Err(InstallError::SameName(name));
            }
        }
    }
    STORES.set(Box::new(stores)).map_err(|_| InstallError::InUse)
}

/// Sets the list that counts as long as none is [installed](install). Only the first call has an effect.
pub fn default_to(stores: fn() -> Vec<Store>) {
    DEFAULT.get_or_init(|| Box::new(stores()));
}

/// Adds a store that is loaded while the program runs, such as that of a file. It isn't listed, but [`find`] knows it,
/// and so do schedules and recordings. It hides an earlier added store with its name.
pub fn add(store: Store) -> &'static Store {
    &ADDED[ADDED.push(store)]
}

/// Returns the listed stores.
pub fn stores() -> &'static [Store] {
    STORES.get().or(DEFAULT.get()).map_or(&[], Vec::as_slice)
}

/// Returns the store of schedules and elements that name none: `replicated`, or else the first one. None if the list is
/// empty.
pub fn default_store() -> Option<&'static Store> {
    find("replicated").or(stores().first())
}

/// Returns the store with this name or other name, in upper or lower case.
pub fn find(name: &str) -> Option<&'static Store> {
    let added = || ADDED.iter().map(|(_, store)| store).filter(|store| store.is_named(name)).last();
    stores().iter().find(|store| store.is_named(name)).or_else(added)
}

/// Returns the store with this name, for names that stand in the source code.
///
/// # Panics
///
/// Panics if the catalog has no such store.
#[track_caller]
#[expect(clippy::panic, reason = "`find` is for names from outside")]
pub fn get(name: &str) -> &'static Store {
    find(name).unwrap_or_else(|| panic!("the catalog has no store `{name}`"))
}

/// Returns the options of all stores, also those that only a choice of another option brings. Different components can
/// have options with the same name.
pub fn options() -> impl Iterator<Item = &'static OptionSpec> {
    let mut all_options: Vec<&'static OptionSpec> = Vec::new();
    for store in stores().iter().flat_map(variants) {
        for option in store.declared_options() {
            if !all_options.iter().any(|known| (known.name, known.help) == (option.name, option.help)) {
                all_options.push(option);
            }
        }
    }
    all_options.into_iter()
}

/// Returns the kinds of the messages that the nodes of all stores send to each other.
pub fn message_kinds() -> Vec<&'static str> {
    let of_stores = stores().iter().flat_map(|store| store.properties().messages);
    distinct(Message::common_kinds().iter().chain(of_stores).map(|kind| kind.name))
}

/// Returns the names of the timers of all stores and their clients.
pub fn timer_names() -> Vec<&'static str> {
    let of_stores = stores().iter().flat_map(|store| store.properties().timers);
    distinct(ClientTimer::VARIANTS.iter().chain(sharding::Timer::VARIANTS).chain(of_stores).copied())
}

fn distinct(names: impl Iterator<Item = &'static str>) -> Vec<&'static str> {
    let mut seen = SortedSet::new();
    names.filter(|name| seen.insert(*name)).collect()
}

/// Returns a store with its defaults, and with each value of each option that has a few.
pub fn variants(store: &Store) -> Vec<ClusterConfig> {
    let mut variants = vec![store.config()];
    for (option, _) in store.config().options() {
        let Kind::Choice(values) = option.kind else { continue };
        for (value, _) in values {
            let mut variant = store.config();
            if variant.set(option.name, value).is_ok() {
                variants.push(variant);
            }
        }
    }
    variants
}

impl<'de> Deserialize<'de> for Store {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        find(&name).cloned().ok_or_else(|| D::Error::custom(format!("there is no store `{name}`")))
    }
}

/// The protocol of a configuration as it is encoded: its name, and the values of its options.
type EncodedProtocol = (String, Vec<(String, String)>);

/// Returns the protocol of this store, or of an unnamed one, that has been encoded like this.
fn decode_protocol(store: Option<&Store>, (name, values): &EncodedProtocol) -> Option<AnyProtocol> {
    let chosen = store.and_then(|store| (store.protocols?.protocol)(name));
    let named = || stores().iter().map(|store| store.config().protocol).find(|protocol| protocol.part().name == name);
    let mut protocol = chosen.or_else(|| Some(store?.config().protocol)).or_else(named)?;
    for option in protocol.specs() {
        let (_, text) = values.iter().find(|(name, _)| name == option.name)?;
        protocol.set(option.name, option.kind.parse(text)?);
    }
    Some(protocol)
}

/// Writes the store and the protocol by name, and the other fields as they are.
impl Serialize for ClusterConfig {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.store, &self.protocol, Fields(self.clone())).serialize(serializer)
    }
}

/// Takes the protocol and the parts that are written in Rust from the store of the catalog.
impl<'de> Deserialize<'de> for ClusterConfig {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (store, protocol, Fields(fields)) = <(Option<Store>, EncodedProtocol, _)>::deserialize(deserializer)?;
        let unknown = || D::Error::custom(format!("the store has no protocol `{}` with these options", protocol.0));
        let protocol = decode_protocol(store.as_ref(), &protocol).ok_or_else(unknown)?;
        let custom = store.as_ref().map(|store| store.config().custom).unwrap_or_default();
        Ok(Self { store, protocol, custom, ..fields })
    }
}

/// The fields of a configuration that are plain data.
#[derive(Serialize, Deserialize)]
struct Fields(#[serde(with = "ClusterConfig")] ClusterConfig);
