//! Protocol rules that random runs rarely exercise. Each has a schedule in `tests/rules`, whose `expect` lines hold
//! only if the store follows the rule.

use std::collections::BTreeSet;
use std::fs;

use kvs_sim::check::play;
use kvs_sim::schedule::Schedule;

use super::schedules::violation;
use crate::support::parse_schedule;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rules");

/// The schedules whose rule can be switched off, each with the option that does so.
pub(super) const OPTIONAL_RULES: &[(&str, &str)] = &[
    ("abd_write_keeps_its_tag", "dedupe=off"),
    ("answer_of_an_older_term", "replies-by-term=off"),
    ("raft_lease_binds_its_followers", "heed-leader=off"),
    ("read_joins_no_round", "reads-start-round=off"),
    ("responses_move_with_keys", "move-responses=off"),
    ("told_when_on_disk", "sync-before-reply=off"),
];

/// The schedules whose rule is always on.
const FIXED_RULES: &[&str] = &[
    "abd_deletion_is_not_undone",
    "acknowledgment_of_an_older_view",
    "awakened_certificate",
    "chain_confirms_keys_at_its_tail",
    "chain_hands_over_at_its_tail",
    "deletion_has_causes",
    "dormant_certificate_lives_for_both_periods",
    "handoff_acknowledgment_covers_what_was_sent",
    "key_that_moves_outlives_a_torn_write",
    "message_of_another_incarnation",
    "promise_for_an_older_ballot",
    "receipt_for_an_earlier_move",
    "refusal_by_an_older_shard_map",
    "tie_between_two_writes",
    "what_is_read_outlives_a_session",
];

fn listed_names() -> BTreeSet<&'static str> {
    let optional = OPTIONAL_RULES.iter().map(|(name, _)| name);
    optional.chain(FIXED_RULES).copied().collect()
}

/// Reads a schedule, and adds `options` to the line that names its store.
fn schedule(name: &str, options: &[&str]) -> Schedule {
    let text = fs::read_to_string(format!("{FOLDER}/{name}.kvs")).expect(name);
    let store = text.lines().find(|line| line.starts_with("zoo ")).expect("a store");
    let changed = text.replace(store, &format!("{store} {}", options.join(" ")));
    parse_schedule(&changed).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn each_schedule_passes_with_its_rule() {
    for name in listed_names() {
        let run = play(&schedule(name, &[]), &mut ());

        assert_eq!(run.failure, None, "{name}");
        assert_eq!(violation(&run), None, "{name}");
    }
}

#[test]
fn each_schedule_fails_if_its_rule_is_switched_off() {
    for &(name, rule_off) in OPTIONAL_RULES {
        let run = play(&schedule(name, &[rule_off]), &mut ());

        assert_ne!(run.failure, None, "{name} also passes with {rule_off}");
    }
}

#[test]
fn every_file_in_the_folder_is_listed() {
    let listed: BTreeSet<String> = listed_names().iter().map(|name| format!("{name}.kvs")).collect();

    let files: BTreeSet<String> = fs::read_dir(FOLDER)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();

    assert_eq!(files, listed);
}
