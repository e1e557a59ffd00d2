//! The safety rules of Multi-Paxos. Most tests play a schedule twice: with a rule, all invariants hold, and without it,
//! one breaks.
//!
//! In the schedules, L1 is a proposer, A1 an acceptor, R1 a replica, P1 the proxy, and C1 a client.

mod progress;
mod status;

use kvs_sim::Replay;
use kvs_sim::check::Violation;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::schedule::Schedule;

use crate::helpers::parse;
use crate::support::parse_schedule;

/// Returns the first invariant that a schedule breaks.
fn first_violation(text: &str) -> Option<Violation> {
    first_violation_in(&parse(text))
}

fn first_violation_in(schedule: &Schedule) -> Option<Violation> {
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure, None, "{schedule}");
    let mut invariants = Invariants::new(&schedule.config);
    let mut replay = Replay::new(&outcome.recording, &mut invariants);
    while replay.moment().time < outcome.end {
        replay.step(&outcome.recording, &mut invariants);
        if let Err(violation) = invariants.after_step(replay.sim().world()) {
            return Some(violation);
        }
    }
    None
}

/// With five acceptors, L1 gets X accepted by A3 and A4, then L2 gets Y accepted by A3 and A5. L1 returns with a new
/// ballot and gets X accepted by A1 and A4. Then A3's old vote for X arrives late. Finally L2 returns, too.
const VOTES_ACROSS_BALLOTS: &str = "
    run 100ms
    cut L1 | L2 L3

    # A3 and A4 accept X, but their votes are held.
    hold P2b A3->L1
    hold P2b A4->L1
    cut L1 | A1 A2 A5
    C1: put k=X
    run 100ms
    crash P1
    crash L1

    # A3 and A5 accept Y from L2.
    cut L1 | A3
    drop next P1a L2->A3
    drop next P1a L2->A4
    cut L2 | A4
    hold P2a L2->A1
    hold P2a L2->A2
    hold P2b A3->L2
    hold P2b A5->L2
    fire CheckIAmLeader L2
    run 100ms

    # L1 returns, and gets the old vote of A3 after two new ones.
    restart L1
    heal L1 | A1 A2
    hold P2a L1->A2
    drop P2b A4->L1
    fire CheckIAmLeader L1
    run 30ms
    release P2b A4->L1
    run 70ms
    deliver P2b A3->L1
    run 100ms

    # L2 returns.
    drop P2a L2->A1
    drop P2a L2->A1
    drop P2a L2->A2
    drop P2a L2->A2
    release P2a L2->A1
    release P2a L2->A2
    release P2b A3->L2
    release P2b A5->L2
    crash L2
    restart L2
    cut L2 | A1 A4
    fire CheckIAmLeader L2
    run 300ms
";

#[test]
fn votes_count_only_in_their_own_ballot() {
    let store = "zoo linearizable f=2 latency-min=10ms latency-max=10ms sync-latency=1ms i-am-leader-send=20s \
                i-am-leader-check=60s";

    let with_rule = first_violation(&format!("{store}\n{VOTES_ACROSS_BALLOTS}"));
    let without_rule = first_violation(&format!("{store} votes-by-ballot=off\n{VOTES_ACROSS_BALLOTS}"));

    assert_eq!(with_rule, None);
    assert_eq!(without_rule.expect("a violation").name(), "learned values are chosen");
}

/// A2 accepts L1's proposal and then loses its disk, so L2 doesn't learn of the proposal.
#[test]
fn acceptor_that_loses_its_disk_breaks_its_promise() {
    let text = |loss: &str| {
        format!(
            "zoo linearizable latency-min=10ms latency-max=10ms
             run 300ms
             cut L1 | A3 R2 R3
             C1: put k=v expect ok
             {loss}
             restart A2
             crash L1
             cut A1 R1 | A2 A3 L2 L3 R2 R3 P1
             C2: put k=w
             run 4s"
        )
    };

    let after_crash = first_violation(&text("crash A2"));
    let after_wipe = first_violation(&text("wipe A2")).expect("a violation");

    assert_eq!(after_crash, None);
    assert!(
        matches!(after_wipe.name(), "monotonic promises" | "chosen values stay"),
        "{after_wipe}"
    );
}

/// A proposer that forgets its ballot number reuses it for a different command.
#[test]
fn proposer_that_forgets_its_ballot_proposes_two_commands_in_it() {
    let statements = "run 200ms
        cut L1 | A2 A3
        C1: put k=v
        run 100ms
        crash L1
        crash P1
        restart P1
        heal
        cut L1 | A1 L2 L3
        restart L1
        fire CheckIAmLeader L1
        C2: put k=w
        run 1s";
    let store = "zoo linearizable latency-min=10ms latency-max=10ms i-am-leader-check=20s";

    let with_rule = first_violation(&format!("{store}\n{statements}"));
    let without_rule = first_violation(&format!("{store} ballot-journal=off\n{statements}"));

    assert_eq!(with_rule, None);
    assert_eq!(without_rule.expect("a violation").name(), "one proposal per ballot");
}

/// A1 has accepted v in slot 1 at L1's ballot. At L2's higher ballot, A2 and A3 have chosen w. L3 then learns of both,
/// from A1 and A2.
#[test]
fn new_leader_adopts_the_command_with_the_highest_ballot() {
    let statements = "run 300ms
        cut L1 | A2 A3
        C1: put k=v
        run 200ms
        crash L1
        crash P1
        cut A1 | L2 L3
        fire CheckIAmLeader L2
        fire CheckIAmLeader L2
        run 500ms
        restart P1
        C2: put k=w
        run 3s
        crash L2
        heal
        cut L3 | A3
        fire CheckIAmLeader L3
        fire CheckIAmLeader L3
        run 3s";
    let store = "zoo linearizable latency-min=10ms latency-max=10ms batch=1 i-am-leader-check=20s";

    let with_rule = first_violation(&format!("{store}\n{statements}"));
    let without_rule = first_violation(&format!("{store} adopts=any\n{statements}"));

    assert_eq!(with_rule, None);
    assert_eq!(without_rule.expect("a violation").name(), "chosen values stay");
}

/// L1, L2 and L3 know nothing of each other, so their ballots are 1.1, 1.2 and 1.3. One acceptor has accepted v at 1.1.
/// The other two have chosen a no-op at 1.2. L3 learns of both, in either order.
#[test]
fn ballots_with_equal_numbers_are_ordered_by_their_proposers() {
    for (accepts_v, accepts_no_op) in [("A1", "A3"), ("A3", "A1")] {
        let text = format!(
            "zoo linearizable latency-min=10ms latency-max=10ms i-am-leader-check=20s
             cut L1 | L2 L3
             cut L2 | L3
             run 300ms
             cut L1 | {accepts_no_op} A2
             C1: put k=v
             run 100ms
             crash L1
             crash P1
             cut L2 | {accepts_v}
             fire CheckIAmLeader L2
             run 300ms
             crash L2
             cut L3 | A2
             fire CheckIAmLeader L3
             run 300ms
             expect mark \"wins the election\" L3"
        );

        assert_eq!(first_violation(&text), None, "{text}");
    }
}

/// These schedule files are about Paxos. If one shows a failure, its last part has the fix.
#[test]
fn known_runs_with_all_rules_break_no_invariant() {
    let names = [
        "duelling_proposers",
        "chosen_value_survives",
        "free_to_choose",
        "a_hole_left_open",
        "acceptor_amnesia",
        "minority_reads_alone",
        "deposed_leader_asks_first",
        "done_twice",
        "truncated_past_you",
    ];
    let texts = crate::known::schedules();
    for name in names {
        let schedule = parse_schedule(&texts[name]).unwrap_or_else(|error| panic!("{name}: {error}"));
        let with_all_rules = schedule.parts().last().expect("one with the fix, or the only one");
        assert_eq!(first_violation_in(with_all_rules), None, "{name}");
    }
}
