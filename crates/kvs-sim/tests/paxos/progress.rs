//! Multi-Paxos still answers clients when a server has missed an election.
//!
//! In the schedules, L1 is a proposer, A1 an acceptor, R1 a replica, P1 the proxy, and C1 a client. `first_violation`
//! also fails unless each `expect` holds.

use super::first_violation;

/// A2 has heard nothing of the leader's ballot before the read needs its vote.
#[test]
fn an_acceptor_that_missed_the_election_still_votes() {
    let text = "zoo linearizable
                isolate A2
                run 2s
                heal
                crash A1
                run 10s
                get k expect none";

    assert_eq!(first_violation(text), None);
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
