//! Schedules for Multi-Paxos, most of which break an invariant if a rule is switched off.

use kvs_process::process::NodeId;
use kvs_process::status::{Ballot, EntryState, Term};
use kvs_sim::check::Violation;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Replay, explore};

use crate::support::parse_schedule;

#[test]
fn a_server_with_all_roles_shows_its_ballot_timer_and_log() {
    let text = "zoo paxos roles=together\nput x=1 expect ok\nrun 1s\nhold P2b\nput x=2\nrun 300ms\nexpect R2 x = 1";
    let outcome = parse_schedule(text).expect("a schedule").run(&mut ());
    assert_eq!(outcome.failure, None);
    let mut replay = Replay::new(&outcome.recording, &mut ());
    replay.advance_to(outcome.end, &outcome.recording, &mut ());

    for server in 0..3 {
        let status = replay
            .sim()
            .world()
            .node(NodeId(server))
            .status()
            .snapshot()
            .expect("it has a role");
        assert_eq!(status.leads, server == 0, "server {server}");
        assert_eq!(status.timer.is_some(), server != 0, "server {server}");
        assert_eq!(
            status.term,
            Some(Term::Ballot(Ballot { num: 1, proposer_id: 1 })),
            "server {server}"
        );
        let log: Vec<_> = status.log.iter().map(|entry| (entry.index, entry.state)).collect();
        assert_eq!(
            log,
            [
                (0, EntryState::Applied),
                (1, EntryState::Applied),
                (2, EntryState::Accepted)
            ],
            "server {server}"
        );
    }
}

/// Returns the first invariant that a schedule breaks.
fn first_violation(text: &str) -> Option<Violation> {
    first_violation_in(&parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}")))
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
    hold P2b A3->L1
    hold P2b A4->L1
    cut L1 | A1 A2 A5
    C1: put k=X
    run 100ms
    crash P1
    crash L1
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
    let head = "zoo linearizable f=2 latency-min=10ms latency-max=10ms sync-latency=1ms i-am-leader-send=20s \
                i-am-leader-check=60s";

    assert_eq!(first_violation(&format!("{head}\n{VOTES_ACROSS_BALLOTS}")), None);
    let violation = first_violation(&format!("{head} votes-by-ballot=off\n{VOTES_ACROSS_BALLOTS}"));
    assert_eq!(
        violation.map(|violation| violation.name()),
        Some("learned values are chosen")
    );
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
    assert_eq!(first_violation(&text("crash A2")), None);
    let violation = first_violation(&text("wipe A2")).map(|violation| violation.name());
    assert!(
        matches!(violation, Some("monotonic promises" | "chosen values stay")),
        "{violation:?}"
    );
}

/// A proposer that forgets its ballot number reuses it for a different command.
#[test]
fn reused_ballot_proposes_two_commands() {
    let rest = "run 200ms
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
    let head = "zoo linearizable latency-min=10ms latency-max=10ms i-am-leader-check=20s";

    assert_eq!(first_violation(&format!("{head}\n{rest}")), None);
    let violation = first_violation(&format!("{head} ballot-journal=off\n{rest}"));
    assert_eq!(
        violation.map(|violation| violation.name()),
        Some("one proposal per ballot")
    );
}

/// A1 has accepted v in slot 1 at L1's ballot. At L2's higher ballot, A2 and A3 have chosen w. L3 then learns of both,
/// from A1 and A2.
#[test]
fn new_leader_adopts_the_command_with_the_highest_ballot() {
    let rest = "run 300ms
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
    let head = "zoo linearizable latency-min=10ms latency-max=10ms batch=1 i-am-leader-check=20s";

    assert_eq!(first_violation(&format!("{head}\n{rest}")), None);
    let violation = first_violation(&format!("{head} adopts=any\n{rest}"));
    assert_eq!(violation.map(|violation| violation.name()), Some("chosen values stay"));
}

/// L1, L2 and L3 know nothing of each other, so their ballots are 1.1, 1.2 and 1.3. One acceptor has accepted v at 1.1.
/// The other two have chosen a no-op at 1.2. L3 learns of both, in either order.
#[test]
fn ballots_with_equal_numbers_are_ordered_by_their_proposers() {
    for (old, new, other) in [("A1", "A3", "A2"), ("A3", "A1", "A2")] {
        let text = format!(
            "zoo linearizable latency-min=10ms latency-max=10ms i-am-leader-check=20s
             cut L1 | L2 L3
             cut L2 | L3
             run 300ms
             cut L1 | {new} {other}
             C1: put k=v
             run 100ms
             crash L1
             crash P1
             cut L2 | {old}
             fire CheckIAmLeader L2
             run 300ms
             crash L2
             cut L3 | {other}
             fire CheckIAmLeader L3
             run 300ms
             expect mark \"wins the election\" L3"
        );
        assert_eq!(first_violation(&text), None, "{text}");
    }
}

/// L1 holds a lease and is cut off. If leases don't bind acceptors, they follow L2, which writes a new value.
#[test]
fn deposed_leader_answers_if_acceptors_ignore_leases() {
    let rest = "run 600ms
                C1: put k=1 expect ok
                run 100ms
                cut L1 A1 R1 | L2 L3 A2 A3 R2 R3
                fire CheckIAmLeader L2
                fire CheckIAmLeader L2
                run 200ms
                cut P1 | L1
                C1: put k=2
                run 4s
                heal P1 | L1
                cut P1 | L2 L3
                C2: get k
                run 4s";
    let head = "zoo linearizable reads=lease lease=20s latency-min=20ms latency-max=20ms";
    let broken_in = |head: &str| {
        let schedule = parse_schedule(&format!("{head}\n{rest}")).unwrap_or_else(|error| panic!("{error}"));
        let run = schedule.run(&mut ());
        assert_eq!(run.failure, None);
        explore::first_violation(&run.recording, run.end, true).map(|found| found.violation.name())
    };

    assert_eq!(broken_in(head), None);
    assert_eq!(broken_in(&format!("{head} leases-bind=off")), Some("ballot lease"));
}

/// A2 has heard nothing of the leader's ballot, and no write comes that would tell it.
#[test]
fn an_acceptor_that_missed_the_election_confirms_reads() {
    for reads in ["read-index", "lease"] {
        let faults = "isolate A2\nrun 2s\nheal\ncrash A1\nrun 10s";
        let text = format!("zoo linearizable reads={reads}\n{faults}\nget k expect none");
        assert_eq!(first_violation(&text), None, "{reads}");
    }
}

/// L1 has crashed and L3 leads. L2, which only the proxy can reach, still names L1 as the leader.
#[test]
fn proxy_finds_the_leader_despite_a_stale_hint() {
    let text = "zoo linearizable latency-min=10ms latency-max=10ms
                run 300ms
                C1: put a=1 expect ok
                crash L1
                cut L2 | L1 L3 A1 A2 A3 R1 R2 R3
                run 5s
                C1: put k=v
                run 8s
                expect C1 ok
                C1: put k=w expect ok";
    assert_eq!(first_violation(text), None);
}

/// The known runs must also pass with all invariants checked, unless they switch off a rule or lose a disk.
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
        "lease_is_kept",
        "done_twice",
        "truncated_past_you",
    ];
    let texts = crate::known::schedules();
    for name in names {
        let schedule = parse_schedule(&texts[name]).unwrap_or_else(|error| panic!("{name}: {error}"));
        let whole = schedule.parts().last().expect("one with the fix, or the only one");
        assert_eq!(first_violation_in(whole), None, "{name}");
    }
}
