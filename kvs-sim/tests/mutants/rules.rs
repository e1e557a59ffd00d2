//! Rules that random runs rarely exercise, with one schedule each. Its expectations must hold, and no invariant may
//! break.

use std::fs;
use std::path::Path;

use kvs_sim::check::play;
use kvs_sim::explore::first_violation;
use kvs_sim::schedule::Schedule;

use crate::support::parse_schedule;

/// The names of the schedules, each with the option that switches its rule off, if there is one.
pub(crate) const RULES: [(&str, Option<&str>); 27] = [
    ("abd_deletion_is_not_undone", None),
    ("abd_write_keeps_its_tag", Some("dedupe=off")),
    ("acknowledgment_of_an_older_view", None),
    ("answer_of_an_older_term", Some("replies-by-term=off")),
    ("awakened_certificate", None),
    ("chain_confirms_keys_at_its_tail", None),
    ("chain_hands_over_at_its_tail", None),
    ("confirmation_of_an_earlier_read", None),
    ("deletion_has_causes", None),
    ("dormant_certificate_lives_for_both_periods", None),
    ("former_tail_still_has_its_lease", Some("leases-bind=off")),
    ("grant_for_an_older_ballot", None),
    ("grant_of_an_earlier_lease_request", None),
    ("handoff_acknowledgment_covers_what_was_sent", None),
    ("key_that_moves_outlives_a_torn_write", None),
    ("message_of_another_incarnation", None),
    ("paxos_lease_counts_from_the_request", None),
    ("primary_lease_counts_from_the_ping", None),
    ("promise_for_an_older_ballot", None),
    ("raft_lease_binds_its_followers", Some("heed-leader=off")),
    ("read_joins_no_round", Some("reads-start-round=off")),
    ("receipt_for_an_earlier_move", None),
    ("refusal_by_an_older_shard_map", None),
    ("responses_move_with_keys", Some("move-responses=off")),
    ("tie_between_two_writes", None),
    ("told_when_on_disk", Some("sync-before-reply=off")),
    ("what_is_read_outlives_a_session", None),
];

fn schedule(name: &str, option: &str) -> Schedule {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/rules")
        .join(name)
        .with_extension("kvs");
    let text = fs::read_to_string(path).expect("a schedule");
    let zoo = text
        .lines()
        .find(|line| line.starts_with("zoo "))
        .expect("it names the store")
        .to_owned();
    parse_schedule(&text.replace(&zoo, &format!("{zoo} {option}"))).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn schedules_hold_with_their_rule() {
    for (name, _) in RULES {
        let run = play(&schedule(name, ""), &mut ());
        assert_eq!(run.failure, None, "{name}");
        let violation = first_violation(&run.recording, run.end, true);
        assert!(
            violation.is_none(),
            "{name}: {:?}",
            violation.map(|found| found.violation.to_string())
        );
    }
}

#[test]
fn schedules_fail_without_their_rule() {
    for (name, off) in RULES {
        let Some(off) = off else { continue };

        let run = play(&schedule(name, off), &mut ());

        assert!(run.failure.is_some(), "{name} holds with {off} as well");
    }
}

#[test]
fn every_schedule_is_listed() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/rules");
    let files = fs::read_dir(folder)
        .expect("the folder")
        .map(|entry| entry.expect("a file").path());
    let mut names: Vec<String> = files
        .map(|path| path.file_stem().expect("a name").display().to_string())
        .collect();
    names.sort();

    assert_eq!(names, RULES.map(|(name, _)| name));
}
