//! Turns command-line words such as `raft replicas=5` into a cluster configuration, with hints for mistyped names.

use kvs_lesson::author::is_rust_file;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, OptionError, Role, Sites, Store};

use crate::{Result, error};

/// Looks up a store by name. The error suggests a similar name, or else lists all stores.
pub(crate) fn find_store(name: &str, catalog: &Catalog) -> Result<Store> {
    catalog.find(name).ok_or_else(|| {
        let hint = suggestion(name, store_names(catalog));
        let names: Vec<_> = catalog.stores().iter().map(|store| store.name).collect();
        let hint = hint.unwrap_or_else(|| format!("choose one of {}", names.join(", ")));
        error(format!("there is no store `{name}`; {hint}"))
    })
}

/// Returns the names and aliases of all stores.
pub(crate) fn store_names(catalog: &Catalog) -> impl Iterator<Item = &'static str> {
    catalog
        .stores()
        .iter()
        .flat_map(|store| store.other_names.iter().copied().chain([store.name]))
}

/// Returns a "did you mean" hint with the known name that is closest to `typed`. Only names whose edit distance is at
/// most a third of their length are considered.
pub(crate) fn suggestion<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let typed = typed.to_lowercase();
    let (_, name) = known
        .into_iter()
        .map(|name| (strsim::osa_distance(&typed, name), name))
        .filter(|(distance, name)| *distance <= name.len() / 3)
        .min()?;
    Some(format!("did you mean `{name}`?"))
}

/// Sets options that are written as `NAME=VALUE`, and checks that they fit together.
pub(crate) fn set_options(mut config: ClusterConfig, words: &[String]) -> Result<ClusterConfig> {
    let hint = format!("`kvs stores {}` lists the options", config.info().common_name());
    let mut given = DistinctOptions::default();
    for word in words {
        let malformed = || {
            error(format!(
                "expected an option of the store as NAME=VALUE, not `{word}`; {hint}"
            ))
        };
        let (option, value) = word.split_once('=').ok_or_else(malformed)?;
        given
            .record(option, value)
            .and_then(|()| config.set(option, value))
            .map_err(|why| match why {
                OptionError::Unknown { .. } => {
                    let did_you_mean = suggestion(option, config.options().map(|(option, _)| option.name));
                    error(format!("{why}; {}", did_you_mean.as_ref().unwrap_or(&hint)))
                }
                _ => error(why.to_string()),
            })?;
    }

    given
        .check_effects(&config)
        .and_then(|()| config.validate())
        .map_err(|why| error(why.to_string()))?;
    Ok(config)
}

/// Parses a store and its options, such as `raft replicas=5`, with the defaults for real processes.
pub fn parse_store(words: &[String], catalog: &Catalog) -> Result<ClusterConfig> {
    let (name, options) = words
        .split_first()
        .ok_or_else(|| error("the store is missing; see `kvs stores`"))?;
    if is_rust_file(name) {
        return Err(error(format!(
            "{name} runs only in the simulator: real processes need a compiled store"
        )));
    }
    let mut config = find_store(name, catalog)?.config();

    // The default cluster has three processes, and should survive the loss of any one of them.
    if config.has_role(Role::Proxy) && config.proxy().is_none() {
        // Give each process a proxy.
        config.set("proxies", "3").map_err(|why| error(why.to_string()))?;
    } else if config.has_view_service() {
        // Use only two replicas, so that the view service gets the third process to itself. It has to stay up in order
        // to replace a failed replica.
        config.set("replicas", "2").map_err(|why| error(why.to_string()))?;
    }
    set_options(config, options)
}

/// Distributes the servers of each role evenly over at most this many processes. Returns the servers of each process.
pub fn assign_servers(config: &ClusterConfig, processes: usize) -> Vec<Vec<NodeId>> {
    let sites = Sites::new(config, processes);
    sites
        .servers()
        .iter()
        .filter(|nodes| !nodes.is_empty())
        .cloned()
        .collect()
}
