//! `kvs hunt` searches for a counterexample. It prints one as a story in comments, followed by a replayable schedule.

use crate::program::{CommandExt, FAILURE, Printed, SUCCESS, assert_contains, assert_lacks, kvs, save};

/// A store that executes a duplicated request twice.
const BUGGY_STORE: &str = "local dedupe=off duplication=25% journal=off";
/// A store in which a second copy of a handoff brings a deleted key back.
const HANDOFF: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/handoff.rs");

/// Returns the requests of the story. "C1 sends `get k1` to S1." becomes `C1: get k1`.
fn requests_in_story(printed: &str) -> Vec<String> {
    let mut requests = Vec::new();
    let story = printed
        .split_whitespace()
        .filter(|word| *word != "#")
        .collect::<Vec<_>>()
        .join(" ");
    for sentence in story.split(". ") {
        if let Some((client, rest)) = sentence.split_once(" sends `")
            && client.starts_with('C')
            && let Some((op, _)) = rest.split_once("` to ")
        {
            requests.push(format!("{client}: {op}"));
        }
    }
    requests
}

fn requests_in_schedule(printed: &str) -> Vec<&str> {
    let calls = printed.lines().filter(|line| line.starts_with('C'));
    calls.map(|line| line.split(" -> ").next().unwrap()).collect()
}

fn replay(counterexample: &str) -> String {
    let schedule = save(counterexample);
    kvs("run --quiet").arg(&schedule).printed().stdout
}

#[track_caller]
fn assert_replay_breaks_the_guarantee(counterexample: &str) {
    // The last line expects the violation.
    assert!(counterexample.ends_with(" broken\n"), "{counterexample}");
    let report = replay(counterexample);
    assert!(report.contains("all expectations hold"), "{counterexample}{report}");
}

/// Saves a schedule with a read between two writes.
fn two_writes_in(store: &str) -> tempfile::TempPath {
    save(&format!(
        "zoo {store} clients=2
         C1: put k=1
         C2: get k
         C1: put k=2"
    ))
}

#[test]
fn schedule_of_a_late_handoff_has_only_three_requests() {
    let printed = kvs("hunt").arg(HANDOFF).printed().stdout;

    assert_eq!(requests_in_schedule(&printed).len(), 3, "{printed}");
    assert_eq!(requests_in_schedule(&printed), requests_in_story(&printed), "{printed}");
    assert_replay_breaks_the_guarantee(&printed);
}

#[test]
fn schedule_reproduces_the_violation_with_the_requests_of_the_story() {
    for arguments in [
        ["local", "dedupe=off"],
        ["gossip", "--guarantee=linearizable"],
        ["raft", "keep-vote=off"],
        ["abd", "ask-majority=off"],
    ] {
        let printed = kvs("hunt").args(arguments).printed().stdout;

        assert_eq!(requests_in_schedule(&printed), requests_in_story(&printed), "{printed}");
        assert_replay_breaks_the_guarantee(&printed);
    }
}

#[test]
fn story_of_a_timing_bug_includes_steps_that_change_no_state() {
    // This store takes writes only after 100 ms, and its bug is in the handler of `Ask`, which changes no state.
    // The seed fixes the run whose steps are expected below.
    let store = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/late_opening.rs");

    let printed = kvs("hunt --faults=none --seed=50").arg(store).printed().stdout;

    assert_contains(&printed, "S2 redirects C2 to S1.");
    assert_contains(&printed, "147 ms  S1 now has `written at: 147.42 ms`");
    assert_contains(&printed, "S1 gets `Ask(#2)` from S2");
}

#[test]
fn any_number_of_threads_gives_the_same_finding() {
    let found = kvs(&format!("hunt --threads 1 {BUGGY_STORE}"))
        .exits_with(FAILURE)
        .stdout;
    let found_in_parallel = kvs(&format!("hunt --threads 4 {BUGGY_STORE}")).printed().stdout;

    assert_eq!(found, found_in_parallel);
}

#[test]
fn finding_replays_with_the_same_headline() {
    let found = kvs(&format!("hunt --threads 1 {BUGGY_STORE}"))
        .exits_with(FAILURE)
        .stdout;

    let replayed = replay(&found);

    let headline = found.lines().next().expect("a headline").trim_start_matches("# ");
    assert!(replayed.contains(headline), "{found}{replayed}");
}

#[test]
fn counterexample_names_the_broken_guarantee_in_both_story_and_schedule() {
    let found = kvs(&format!("hunt --claims-only --runs 500 {BUGGY_STORE}"))
        .printed()
        .stdout;

    assert_contains(&found, "\n# This ");
    assert_contains(&found, " breaks ");
    let last = found.lines().last().expect("several lines");
    assert!(last.starts_with("expect "), "{last}");
    assert!(last.ends_with(" broken"), "{last}");

    let schedule = save(&found);
    kvs("run --quiet").arg(&schedule).exits_with(SUCCESS);
}

#[test]
fn exhaustive_search_passes_a_store_that_ignores_duplicates() {
    let schedule = two_writes_in("local");

    let Printed { stdout, stderr } = kvs("hunt --exhaustive --duplicates 1")
        .arg(&schedule)
        .exits_with(SUCCESS);

    assert_eq!(stdout, "");
    assert_contains(&stderr, "explored all reachable states, no violation found");
}

#[test]
fn exhaustive_search_fails_a_store_that_executes_duplicates() {
    let schedule = two_writes_in("local dedupe=off");

    kvs("hunt --exhaustive --duplicates 1")
        .arg(&schedule)
        .exits_with(FAILURE);
}

#[test]
fn unshrunk_counterexample_of_an_exhaustive_search_shows_the_duplicate() {
    let schedule = two_writes_in("local dedupe=off");

    // In the shrunk run, a client's retry can take the place of the duplicate.
    let Printed { stdout, stderr } = kvs("hunt --exhaustive --keep --duplicates 1")
        .arg(&schedule)
        .exits_with(FAILURE);

    assert_contains(&stdout, "\nduplicate Request ");
    assert_contains(&stderr, "on one of the shortest paths");
}

#[test]
fn correct_store_passes() {
    kvs("hunt --runs 20 replicated").exits_with(SUCCESS);
}

/// The bug is that of Figure 8 in the Raft paper.
#[test]
fn hunt_names_the_option_that_it_has_varied_to_find_a_bug() {
    let found = kvs("hunt raft commit-own-term=off --runs 1000 --keep").printed().stdout;

    assert_contains(&found, "leader completeness");
    assert_contains(&found, "The search chose `batch=1`");
}

#[test]
fn hunt_reads_a_schedule_from_standard_input() {
    let schedule = "zoo gossip replicas=2\n";

    let found = kvs("hunt - --guarantee linearizable")
        .input(schedule)
        .exits_with(FAILURE)
        .stdout;

    assert_contains(&found, "replicas=2");
}

#[test]
fn report_explains_the_claim_that_has_failed_rather_than_a_voided_one() {
    let store = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/early_reply.rs");

    let report = kvs("hunt").arg(store).printed().stdout;

    assert_contains(&report, "breaks monotonic reads");
    assert_contains(&report, "This store should guarantee it.");
}

#[test]
fn report_explains_the_guarantee_that_the_user_has_asked_for() {
    let report = kvs("hunt local --guarantee monotonic-reads").printed().stdout;

    assert_contains(&report, "breaks monotonic reads");
}

#[test]
fn run_that_is_costly_to_replay_keeps_only_the_requests_that_it_needs() {
    let store = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/old_generation.rs");

    let report = kvs("hunt").arg(store).printed().stdout;

    assert_eq!(
        requests_in_schedule(&report).len(),
        3,
        "not one put and two reads:\n{report}"
    );
}

#[test]
fn advice_restores_each_safety_option_but_keeps_a_stronger_choice() {
    let report = kvs("hunt local journal=on dedupe=off sync-before-reply=off")
        .printed()
        .stdout;

    assert_contains(&report, "dedupe=on");
    assert_contains(&report, "sync-before-reply=on");
    assert_lacks(&report, "journal=off");
}

#[test]
fn advice_names_the_guarantee_that_other_options_give_up() {
    let report = kvs("hunt abd replicas=4 read-quorum=1 write-quorum=2 read-writes-back=off")
        .printed()
        .stdout;

    assert_contains(&report, "(read-writes-back=on)");
    assert_contains(&report, "it doesn't claim linearizability");
}

#[test]
fn advice_names_a_lying_disk_if_the_safety_rules_are_not_enough() {
    let report = kvs("hunt raft vote-once=off disk=lying").printed().stdout;

    assert_contains(&report, "vote-once=on");
    assert_contains(&report, "disk=honest");
}

#[test]
fn search_of_a_schedule_says_that_it_leaves_out_the_statements() {
    let printed = kvs("hunt - --runs 5")
        .input("zoo local\nget x expect 1")
        .exits_with(SUCCESS);

    assert_contains(
        &printed.stderr,
        "the search takes only the store (local) and its options",
    );
}
