//! `kvs hunt` finds counterexamples, and the schedule that it prints is the run of its story.

use crate::program::{CommandExt, Printed, kvs, save};

/// A store that executes a duplicated request twice.
const MUTANT: &str = "local dedupe=off duplication=25% journal=off";
const HANDOFF: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/handoff.rs");

/// Returns the requests that the comments tell of, such as `C1: get k1`.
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

#[track_caller]
fn assert_is_one_run(printed: &str) {
    assert_eq!(requests_in_schedule(printed), requests_in_story(printed), "{printed}");

    let schedule = save(printed);
    let replayed = kvs("run --quiet").arg(&schedule).printed().stdout;
    assert!(printed.ends_with(" broken\n"), "{printed}");
    assert!(replayed.contains("all expectations hold"), "{printed}{replayed}");
}

#[test]
fn schedule_of_a_late_handoff_has_only_three_requests() {
    let printed = kvs("hunt").arg(HANDOFF).printed().stdout;

    assert_eq!(requests_in_schedule(&printed).len(), 3, "{printed}");
    assert_is_one_run(&printed);
}

#[test]
fn schedule_is_the_run_of_the_story() {
    for arguments in [
        ["local", "dedupe=off"],
        ["gossip", "--guarantee=linearizable"],
        ["raft", "keep-vote=off"],
        ["abd", "ask-majority=off"],
    ] {
        assert_is_one_run(&kvs("hunt").args(arguments).printed().stdout);
    }
}

#[test]
fn timed_story_has_the_redirect_the_idle_step_and_their_true_times() {
    let store = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stores/late_opening.rs");

    let printed = kvs("hunt --faults=none --seed=50").arg(store).printed().stdout;

    for expected in [
        "S2 redirects C2 to S1.",
        "147 ms  S1 now has `written at: 147.42 ms`",
        "S1 gets `Ask(#2)` from S2",
    ] {
        assert!(printed.contains(expected), "{expected} is missing in:\n{printed}");
    }
}

#[test]
fn any_number_of_threads_gives_the_same_finding() {
    let found = kvs(&format!("hunt --threads 1 {MUTANT}")).exits_with(1).stdout;
    let found_in_parallel = kvs(&format!("hunt --threads 4 {MUTANT}")).printed().stdout;
    assert_eq!(found, found_in_parallel);
}

#[test]
fn finding_replays_with_the_same_headline() {
    let found = kvs(&format!("hunt --threads 1 {MUTANT}")).exits_with(1).stdout;

    let schedule = save(&found);
    let replayed = kvs("run --quiet").arg(&schedule).printed().stdout;
    let headline = found.lines().next().expect("a headline").trim_start_matches("# ");
    assert!(replayed.contains(headline), "{found}{replayed}");
}

#[test]
fn schedule_explains_and_expects_the_broken_claim() {
    let found = kvs(&format!("hunt --claims-only --runs 500 {MUTANT}")).printed().stdout;

    assert!(found.contains("\n# This "), "{found}");
    assert!(found.contains(" breaks "), "{found}");
    let last = found.lines().last().expect("several lines");
    assert!(last.starts_with("expect "), "{last}");
    assert!(last.ends_with(" broken"), "{last}");
    let schedule = save(&found);
    kvs("run --quiet").arg(&schedule).exits_with(0);
}

#[test]
fn exhaustive_search_passes_a_store_that_ignores_duplicates() {
    let schedule = save("zoo local clients=2\nC1: put k=1\nC2: get k\nC1: put k=2\n");

    let Printed { stdout, stderr } = kvs("hunt --exhaustive --duplicates 1").arg(&schedule).exits_with(0);

    assert_eq!(stdout, "");
    assert!(
        stderr.contains("explored all reachable states, no violation found"),
        "{stderr}"
    );
}

#[test]
fn exhaustive_search_finds_that_one_duplicate_is_enough() {
    let schedule = save("zoo local dedupe=off clients=2\nC1: put k=1\nC2: get k\nC1: put k=2\n");

    kvs("hunt --exhaustive --duplicates 1").arg(&schedule).exits_with(1);
    // In the shrunk run, a client's retry can take the place of the duplicate.
    let Printed { stdout, stderr } = kvs("hunt --exhaustive --keep --duplicates 1")
        .arg(&schedule)
        .exits_with(1);

    assert!(stdout.contains("\nduplicate Request "), "{stdout}");
    assert!(stderr.contains("on one of the shortest paths"), "{stderr}");
}

#[test]
fn correct_store_passes() {
    kvs("hunt --runs 20 replicated").exits_with(0);
}

#[test]
fn hunt_finds_figure_8_with_an_option_that_it_names() {
    let found = kvs("hunt raft commit-own-term=off --runs 1000 --keep").printed().stdout;

    assert!(found.contains("leader completeness"), "{found}");
    assert!(found.contains("The search chose `batch=1`"), "{found}");
}

#[test]
fn hunt_reads_a_schedule_from_standard_input() {
    let schedule = "zoo gossip replicas=2\n";

    let found = kvs("hunt - --guarantee linearizable")
        .input(schedule)
        .exits_with(1)
        .stdout;

    assert!(found.contains("replicas=2"), "{found}");
}
