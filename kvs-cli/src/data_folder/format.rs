//! Which options a cluster has to keep for as long as it keeps its files.

use std::collections::BTreeMap;

use kvs_process::options::{OptionKind, OptionSpec};
use kvs_process::store::ClusterConfig;
use serde::{Deserialize, Serialize};

const RELEASE: &str = concat!(env!("CARGO_PKG_VERSION_MAJOR"), ".", env!("CARGO_PKG_VERSION_MINOR"));

/// The options that a restart may change, besides durations. All others are fixed, so that a new option, or one of a
/// user's store, is safe by default. `book/src/reference/node.md` repeats this list.
const TUNABLE: [&str; 14] = [
    "anti-entropy",
    "backoff",
    "batch",
    "checkpoint-frequency",
    "clients",
    "direct-mail",
    "fanout",
    "pre-vote",
    "primary-reads",
    "reads",
    "retries",
    "rumors",
    "snapshot-every",
    "window",
];

/// The options of version 1 that no longer exist, and that determine where a key is stored or how. Each comes with the
/// only value whose files this program can read.
const REMOVED: [(&str, &str); 3] = [("client-hash", "bytes"), ("file-lines", "json"), ("placed-by", "name")];

/// The settings that determine how a cluster's files are read.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct DataFormat {
    /// The release that created the cluster.
    release: String,
    store: String,
    options: BTreeMap<String, String>,
}

impl DataFormat {
    pub(super) fn new(config: &ClusterConfig) -> Self {
        // Failover is up to the clients, and has no bearing on the files. So a restart may switch it on or off.
        let config = config.clone().without_failover();
        let options = config
            .options()
            .filter(|(option, _)| !is_tunable(option))
            .map(|(option, value)| (option.name.to_owned(), value.to_string()))
            .collect();
        Self {
            release: RELEASE.into(),
            store: config.info().common_name().into(),
            options,
        }
    }

    pub(super) fn has_option(&self, name: &str, value: &str) -> bool {
        self.options.get(name).is_some_and(|found| found == value)
    }

    /// Returns a setting whose files this program would misread, as in "file-lines=commas".
    pub(super) fn removed_setting(&self) -> Option<String> {
        REMOVED.into_iter().find_map(|(name, readable)| {
            let value = self.options.get(name)?;
            (value != readable).then(|| format!("{name}={value}"))
        })
    }

    /// Says what this format has in place of `wanted`, as in "replicas=3, not replicas=5". `None` if they agree.
    ///
    /// An option that only one of them has doesn't count: it comes and goes with the value of another option.
    pub(super) fn difference(&self, wanted: &Self) -> Option<String> {
        if self.store != wanted.store {
            return Some(format!("the store {}, not {}", self.store, wanted.store));
        }

        let mut old = Vec::new();
        let mut new = Vec::new();
        for (name, old_value) in &self.options {
            if let Some(new_value) = wanted.options.get(name)
                && new_value != old_value
            {
                old.push(format!("{name}={old_value}"));
                new.push(format!("{name}={new_value}"));
            }
        }
        (!old.is_empty()).then(|| format!("{}, not {}", old.join(" "), new.join(" ")))
    }
}

/// Whether a release, such as `0.2`, is later than this program's.
pub(super) fn is_later_release(release: &str) -> bool {
    let numbers = |release: &str| -> Vec<u64> { release.split('.').map_while(|part| part.parse().ok()).collect() };
    numbers(release) > numbers(RELEASE)
}

fn is_tunable(option: &OptionSpec) -> bool {
    matches!(option.kind, OptionKind::Span { .. }) || TUNABLE.contains(&option.name)
}
