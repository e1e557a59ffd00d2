//! Helpers that list settings to try, and apply them. A setting is the name of an option with a value as text.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::{OptionKind, OptionSpec};
use kvs_process::store::{ClusterConfig, DistinctOptions};

/// Returns a copy of `config` with a setting that it must accept.
#[track_caller]
pub(super) fn with_setting(config: &ClusterConfig, name: &str, value: &str) -> ClusterConfig {
    let mut changed = config.clone();
    assert_eq!(changed.set(name, value), Ok(()), "{name}={value}");
    changed
}

/// Returns values to try for an option, as text.
fn some_values(option: &OptionSpec) -> Vec<String> {
    match option.kind {
        OptionKind::Count { min, max } => [max.min(min + 5).to_string()].into(),
        OptionKind::Span { max, .. } => [max.to_string()].into(),
        OptionKind::Percent => ["2.5%".into()].into(),
        OptionKind::Switch => ["on".into(), "off".into()].into(),
        OptionKind::Choice(names) => names.iter().map(|(name, _)| (*name).into()).collect(),
    }
}

/// Returns settings to try for a store: each wanted option with some values.
pub(super) fn some_settings(config: &ClusterConfig, is_wanted: fn(&OptionSpec) -> bool) -> Vec<(&'static str, String)> {
    let mut settings = Vec::new();
    for (option, _) in config.options().filter(|(option, _)| is_wanted(option)) {
        for value in some_values(option) {
            settings.push((option.name, value));
        }
    }
    settings
}

pub(super) fn any_option(_: &OptionSpec) -> bool {
    true
}

pub(super) fn is_choice(option: &OptionSpec) -> bool {
    matches!(option.kind, OptionKind::Choice(_))
}

/// Applies two settings in order. None if the store refuses them.
pub(super) fn try_settings(mut config: ClusterConfig, settings: [(&str, &str); 2]) -> Option<ClusterConfig> {
    let mut given = DistinctOptions::default();
    for (name, value) in settings {
        given.record(name, value).ok()?;
        config.set(name, value).ok()?;
    }
    given.check_effects(&config).ok()?;
    Some(config)
}

/// Whether an option can add, remove or replace parts of a store.
pub(super) fn changes_parts(option: &OptionSpec) -> bool {
    option.group == "Cluster" || is_choice(option)
}

/// Prints the changes of `changed` as text, and applies them to `default`.
pub(super) fn rebuild_from_text(default: &ClusterConfig, changed: &ClusterConfig) -> ClusterConfig {
    let mut rebuilt = default.clone();
    for (option, value) in changed.changes() {
        rebuilt.set(option.name, &value.to_string()).expect(option.name);
    }
    rebuilt
}
