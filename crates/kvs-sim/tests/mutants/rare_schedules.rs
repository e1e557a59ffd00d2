//! Mistakes that random runs hardly ever trigger, each with a file in `tests/schedules` that does. The schedule runs
//! with a safety option off, and after its `fix` line again with the option on.

use super::schedules::{known_schedule, violation};

/// The name of the first violated property in each part of a schedule.
struct Violations {
    before_fix: Option<&'static str>,
    after_fix: Option<&'static str>,
}

fn violations_in(name: &str) -> Violations {
    let schedule = known_schedule(name);
    let names: Vec<_> = schedule
        .parts()
        .map(|part| Some(violation(&part.run(&mut ()))?.name()))
        .collect();
    let [before_fix, after_fix] = names[..] else {
        panic!("{name} must have two parts, not {}", names.len())
    };
    Violations { before_fix, after_fix }
}

#[test]
fn tail_of_a_chain_must_not_answer_reads_alone() {
    let violations = violations_in("chain_tail_reads_alone");

    assert_eq!(violations.before_fix, Some("Linearizable"));
    assert_eq!(violations.after_fix, None);
}

/// This is figure 8 of the Raft paper.
#[test]
fn raft_leader_must_not_commit_an_entry_of_an_earlier_term_by_counting_replicas() {
    let violations = violations_in("raft_figure_8");

    assert_eq!(violations.before_fix, Some("leader completeness"));
    assert_eq!(violations.after_fix, None);
}

#[test]
fn raft_leader_must_commit_an_entry_of_its_own_before_it_changes_the_members() {
    let violations = violations_in("raft_two_majorities");

    assert_eq!(violations.before_fix, Some("leader completeness"));
    assert_eq!(violations.after_fix, None);
}
