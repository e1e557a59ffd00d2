//! Turns command-line words such as `raft replicas=5` into a cluster configuration, with hints for mistyped names.

use std::path::Path;

use kvs_lesson::author::is_rust_file;
use kvs_process::data::spelling::did_you_mean;
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, Names, OptionError, Role, Sites, Store};

use crate::data_folder::DataFolder;
use crate::{Result, error};

/// An option that decides whether a store keeps its data on disk.
pub(crate) struct DiskOption {
    pub name: &'static str,
    /// The simulator's default.
    in_memory: &'static str,
    /// The default of real processes.
    pub on_disk: &'static str,
}

pub(crate) const DISK_OPTIONS: [DiskOption; 2] = [
    DiskOption {
        name: "journal",
        in_memory: "off",
        on_disk: "on",
    },
    DiskOption {
        name: "engine",
        in_memory: "memory",
        on_disk: "embedded",
    },
];

impl DiskOption {
    fn is_in_memory(&self, config: &ClusterConfig) -> bool {
        let value = config.option(self.name);
        value.is_some_and(|value| value.to_string() == self.in_memory)
    }

    /// Whether one of the user's words sets this option.
    fn is_among(&self, words: &[String]) -> bool {
        let mut names = words.iter().filter_map(|word| word.split_once('='));
        names.any(|(name, _)| name.eq_ignore_ascii_case(self.name))
    }
}

/// Looks up a store by name. The error suggests a similar name.
pub(crate) fn find_store(name: &str, catalog: &Catalog) -> Result<Store> {
    catalog
        .look_up(name)
        .map_err(|why| error(format!("{why} (see `kvs stores`)")))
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
                    let suggestion = did_you_mean(option, config.options().map(|(option, _)| option.name));
                    error(format!("{why}; {}", suggestion.as_ref().unwrap_or(&hint)))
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
    let (mut config, options) = split_store(words, catalog)?;
    // Some of the user's options need a disk, and others choose a protocol that has a journal of its own.
    default_to_disk(&mut config, options)?;
    let mut config = set_options(config, options)?;
    default_to_disk(&mut config, options)?;
    Ok(config)
}

/// Like [`parse_store`], but the [`DISK_OPTIONS`] have the simulator's defaults.
pub(crate) fn parse_store_in_memory(words: &[String], catalog: &Catalog) -> Result<ClusterConfig> {
    let (config, options) = split_store(words, catalog)?;
    set_options(config, options)
}

/// Like [`parse_store`], for the cluster in the folder `data`. If that was created in memory, it stays there by
/// default, because a cluster can't change these options.
pub(crate) fn parse_store_for(data: &Path, words: &[String], catalog: &Catalog) -> Result<ClusterConfig> {
    let (config, _) = split_store(words, catalog)?;
    let folder = DataFolder::new(data, &config)?;
    let is_in_memory = |option: &DiskOption| folder.was_created_with(option.name, option.in_memory);
    if DISK_OPTIONS.iter().any(is_in_memory) {
        parse_store_in_memory(words, catalog)
    } else {
        parse_store(words, catalog)
    }
}

/// Returns the store that the first word names, sized for real processes, and the words with its options.
pub(crate) fn split_store<'a>(words: &'a [String], catalog: &Catalog) -> Result<(ClusterConfig, &'a [String])> {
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
    Ok((config, options))
}

/// Makes a store keep its data on disk, unless the user's `options` say where to keep it.
fn default_to_disk(config: &mut ClusterConfig, options: &[String]) -> Result<()> {
    for option in &DISK_OPTIONS {
        if option.is_in_memory(config) && !option.is_among(options) {
            config
                .set(option.name, option.on_disk)
                .map_err(|why| error(why.to_string()))?;
        }
    }
    Ok(())
}

/// Looks up a server by the name that the user has given to `option`.
pub(crate) fn parse_server(config: &ClusterConfig, option: &str, name: &str) -> Result<NodeId> {
    let names = Names::new(config);
    names.node(name).filter(|node| config.is_server(*node)).ok_or_else(|| {
        let servers: Vec<_> = config.server_ids().map(|node| names.name(node)).collect();
        error(format!(
            "{option}: there is no node `{name}`; this store has {}",
            servers.join(", ")
        ))
    })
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
