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

/// The settings that determine how a cluster's files are read.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DataFormat {
    release: String,
    store: String,
    options: BTreeMap<String, String>,
}

impl DataFormat {
    pub(super) fn new(config: &ClusterConfig) -> Self {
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

    /// Says what this format has in place of `wanted`, as in "replicas=3, not replicas=5". `None` if they agree.
    ///
    /// An option that only one of them has doesn't count: it comes and goes with the value of another option.
    pub(super) fn difference(&self, wanted: &Self) -> Option<String> {
        if self.release != wanted.release {
            return Some(format!("kvs {}, not kvs {}", self.release, wanted.release));
        }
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

fn is_tunable(option: &OptionSpec) -> bool {
    matches!(option.kind, OptionKind::Span { .. }) || TUNABLE.contains(&option.name)
}
