//! Draws options from their declarations, so that random runs use a new option without a change to the tests.

use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::{ClusterConfig, OptionError};
use kvs_process::time::Span;

use super::Luck;

/// The values that break a guarantee or prevent progress on purpose, although their options are no safety options.
const UNSAFE: [(&str, &str); 5] = [
    ("values", "lww-wrapper"),
    ("values", "dom-pair"),
    ("anti-entropy", "off"),
    ("disk", "lying"),
    ("backoff", "off"),
];

/// The options whose values must fit many others. Each has its own rows in the table of runs.
const IN_OWN_RUNS: [&str; 4] = ["ordering", "roles", "read-quorum", "write-quorum"];

/// Whether a correct store may have this value of an option.
pub(crate) fn is_safe(option: &OptionSpec, value: &str) -> bool {
    !option.is_safety() && !UNSAFE.contains(&(option.name, value))
}

/// Returns all values of a choice or switch, and otherwise some that are near the present one.
fn values(option: &OptionSpec, present: OptionValue) -> Vec<String> {
    match (option.kind, present) {
        (OptionKind::Choice(names), _) => names.iter().map(|(name, _)| (*name).to_owned()).collect(),
        (OptionKind::Count { min, max }, OptionValue::Count(count)) => [count / 2, count + 1, count * 2]
            .map(|count| count.clamp(min, max).to_string())
            .into(),
        (OptionKind::Span { min, max }, OptionValue::Span(span)) => {
            let spans = [
                Span::from_us(span.as_us() / 2),
                span.saturating_mul(2).max(Span::from_ms(1)),
            ];
            spans.map(|span| span.clamp(min, max).to_string()).into()
        }
        (OptionKind::Percent, _) => ["5%", "25%"].map(str::to_owned).into(),
        _ => ["on", "off"].map(str::to_owned).into(),
    }
}

/// Gives some options any safe value that fits the others. Keeps the `fixed` options, and the numbers that were
/// `chosen` to fit together, such as timeouts and latencies.
pub(super) fn vary(config: &mut ClusterConfig, luck: &mut Luck, fixed: &[(&str, &str)], chosen: &[&str]) {
    // A change can bring new options, which come later in the list.
    let mut options: Vec<_> = config.options().collect();
    for index in 0.. {
        let Some((option, present)) = options.get(index).copied() else {
            return;
        };
        let is_number = !matches!(option.kind, OptionKind::Choice(_) | OptionKind::Switch);
        let is_kept = IN_OWN_RUNS.contains(&option.name)
            || fixed.iter().any(|(name, _)| *name == option.name)
            || (is_number && chosen.contains(&option.name));
        if is_kept || luck.pick(&[true, true, true, true, false]) || !config.has_effect(option) {
            continue;
        }
        let values = values(option, present);
        let safe: Vec<&str> = values
            .iter()
            .map(String::as_str)
            .filter(|value| is_safe(option, value))
            .collect();
        if safe.is_empty() {
            continue;
        }
        let mut changed = config.clone();
        changed
            .set(option.name, luck.pick(&safe))
            .expect("the value is in the option's range");
        let keeps_fixed = fixed
            .iter()
            .all(|(name, _)| changed.option(name) == config.option(name));
        if keeps_fixed && changed.validate().is_ok() {
            options = changed.options().collect();
            *config = changed;
        }
    }
}

/// Returns options to their defaults if other drawn options leave them without effect. A schedule that reports a
/// failure would be refused with them.
pub(super) fn reset_options_without_effect(config: &mut ClusterConfig) {
    let defaults = config.store_defaults();
    while let Err(OptionError::NoEffect { name, .. }) = config.validate() {
        let default = defaults.option(name).unwrap_or_else(|| panic!("{name} has no effect"));
        config.set(name, &default.to_string()).expect("the default is valid");
    }
}
