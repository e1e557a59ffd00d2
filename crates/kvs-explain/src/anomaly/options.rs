//! Finds the options that may be to blame for an anomaly, and the values that are worth trying instead.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::replication::majority;
use kvs_process::store::{ClaimChange, ClusterConfig, Guarantee, Survives};

use super::OptionChange;

/// The maximum number of values that are tried for a numeric option. That is enough for every quorum size.
const COUNTS_MAX: usize = 10;

/// An option that differs from its default in a way that may have weakened the store.
pub(super) struct SuspectOption {
    pub(super) option: &'static OptionSpec,
    pub(super) default: OptionValue,
}

impl SuspectOption {
    fn reset(&self) -> OptionChange {
        OptionChange {
            option: self.option,
            value: self.default,
        }
    }
}

/// Returns the changed options that may be the reason why a store has broken `guarantee`.
pub(super) fn suspect_options(config: &ClusterConfig, guarantee: Guarantee) -> Vec<SuspectOption> {
    changed_options(config, &|reset| is_no_weaker(config, reset, guarantee))
}

/// Returns the changes that put suspect options back to their defaults, as far as that costs the store no claim.
pub fn harmless_resets(config: &ClusterConfig) -> Vec<OptionChange> {
    let is_harmless = |reset: &ClusterConfig| config.claim_changes(reset).iter().all(ClaimChange::is_gain);
    let options = changed_options(config, &is_harmless);
    options.iter().map(SuspectOption::reset).collect()
}

/// Returns the changes that restore the store's safety options, such as the rules that are switched off.
pub fn safety_resets(config: &ClusterConfig) -> Vec<OptionChange> {
    let mut resets = harmless_resets(config);
    resets.retain(|reset| reset.option.is_safety() || reset.option.mark.is_some());
    resets
}

/// Whether all safety rules and safety options are as they should be.
pub(crate) fn follows_rules(config: &ClusterConfig) -> bool {
    config.rules_off().is_empty() && safety_resets(config).is_empty()
}

/// Returns the changes that raise each smaller quorum to a majority. Even a default can be too small, if the cluster is
/// larger than usual.
pub(super) fn majority_quorums(config: &ClusterConfig) -> Vec<OptionChange> {
    let majority = majority(config.group_size());
    let mut changes = Vec::new();
    for (option, value) in config.options() {
        if matches!(value, OptionValue::Count(size) if size < majority) && is_quorum_size(config, option) {
            let value = OptionValue::Count(majority);
            changes.push(OptionChange { option, value });
        }
    }
    changes
}

/// Returns the sizes of a store's two quorums, if they are so small that they need not overlap.
pub(crate) fn disjoint_quorums(config: &ClusterConfig) -> Option<[u32; 2]> {
    let sizes = config.options().filter_map(|(option, value)| match value {
        OptionValue::Count(size) if is_quorum_size(config, option) => Some(size),
        _ => None,
    });
    let [one, other] = sizes.collect::<Vec<_>>().try_into().ok()?;
    (one + other <= config.group_size()).then_some([one, other])
}

/// Whether the store says that it needs all of its servers if this option is set to their number.
fn is_quorum_size(config: &ClusterConfig, option: &'static OptionSpec) -> bool {
    let all = config.group_size();
    let needs_all = |config: &ClusterConfig| config.protocol.survives(config) == Some(Survives::AllBut(all));
    !needs_all(config) && with_option(config, option, OptionValue::Count(all)).is_some_and(|raised| needs_all(&raised))
}

/// Returns the changed options that may affect safety. With the option's default, the store must keep its keys on the
/// same servers, and `accepts` must be true of it.
fn changed_options(config: &ClusterConfig, accepts: &dyn Fn(&ClusterConfig) -> bool) -> Vec<SuspectOption> {
    // Apply the changes one by one, because a change can add further options with defaults of their own.
    let mut baseline = config.store_defaults();
    let mut suspects = Vec::new();
    for (option, value) in config.changes() {
        let Some(default) = baseline.option(option.name).filter(|default| *default != value) else {
            continue;
        };
        let is_applied = baseline.set(option.name, &value.to_string()).is_ok();
        if is_applied
            && may_affect_safety(config, option, default)
            && let Some(reset) = with_option(config, option, default)
            && reset.initial_shard_map() == config.initial_shard_map()
            && accepts(&reset)
        {
            suspects.push(SuspectOption { option, default });
        }
    }
    suspects
}

fn may_affect_safety(config: &ClusterConfig, option: &'static OptionSpec, default: OptionValue) -> bool {
    match option.kind {
        OptionKind::Switch | OptionKind::Choice(_) => true,
        // Most counts and durations don't affect safety. Suspect one only if it is a safety option, or if its value
        // costs the store a guarantee, as an undersized quorum does.
        OptionKind::Count { .. } | OptionKind::Span { .. } => {
            option.is_safety() || costs_a_claim(config, option, default)
        }
        // A lower probability, such as that of message loss, makes an anomaly rarer but doesn't prevent it.
        OptionKind::Percent => false,
    }
}

/// Whether the current value of `option` costs the store a guarantee: the store would claim more with the `default`, or
/// with some other value.
fn costs_a_claim(config: &ClusterConfig, option: &'static OptionSpec, default: OptionValue) -> bool {
    alternatives(option)
        .into_iter()
        .chain([default])
        .filter_map(|value| with_option(config, option, value))
        .any(|other| config.claim_changes(&other).iter().any(ClaimChange::is_gain))
}

/// Whether `reset`, which is `config` with one option back at its default, could be a fix. It can't if it only gives up
/// claims and one of the two configurations lacks `guarantee`.
fn is_no_weaker(config: &ClusterConfig, reset: &ClusterConfig, guarantee: Guarantee) -> bool {
    let claims_guarantee = |config: &ClusterConfig| config.claims().iter().any(|claim| claim.guarantee == guarantee);
    let keeps_guarantee = claims_guarantee(config) && claims_guarantee(reset);
    let changes = config.claim_changes(reset);
    changes.is_empty() || keeps_guarantee || changes.iter().any(ClaimChange::is_gain)
}

/// Like [`with_changes`], for a single option.
pub(super) fn with_option(
    config: &ClusterConfig,
    option: &'static OptionSpec,
    value: OptionValue,
) -> Option<ClusterConfig> {
    with_changes(config, &[OptionChange { option, value }])
}

/// Returns a copy of `config` with changed options. Returns `None` if the result is invalid, or if it has other nodes
/// or another workload, so that the run can't be replayed on it.
pub fn with_changes(config: &ClusterConfig, changes: &[OptionChange]) -> Option<ClusterConfig> {
    let mut changed = config.clone();
    // A change can remove the options that depend on it, and those are listed after it.
    for OptionChange { option, value } in changes.iter().rev() {
        changed.set(option.name, &value.to_string()).ok()?;
    }
    changed.validate().ok()?;

    let has_same_nodes = changed.servers == config.servers && changed.clients == config.clients;
    (has_same_nodes && changed.workload() == config.workload()).then_some(changed)
}

/// Returns the values of an option that are worth trying.
pub(super) fn alternatives(option: &OptionSpec) -> Vec<OptionValue> {
    match option.kind {
        OptionKind::Switch => vec![OptionValue::Switch(false), OptionValue::Switch(true)],
        OptionKind::Choice(names) => names.iter().map(|(name, _)| OptionValue::Choice(name)).collect(),
        OptionKind::Count { min, max } => (min..=max).take(COUNTS_MAX).map(OptionValue::Count).collect(),
        OptionKind::Span { .. } | OptionKind::Percent => Vec::new(),
    }
}

pub(super) fn is_count(option: &OptionSpec) -> bool {
    matches!(option.kind, OptionKind::Count { .. })
}
