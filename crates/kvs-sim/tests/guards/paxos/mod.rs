//! The roles of Multi-Paxos: the proxy P1, the proposers L1 to L3, the acceptors A1 to A3, and the replicas R1 to R3.

mod catch_up;
mod elections;
mod forwarding;
mod proposals;

/// Makes L2 run for leader. That takes two checks, because the first still sees the last heartbeat.
const L2_CAMPAIGNS: &str = "fire CheckIAmLeader L2
                            fire CheckIAmLeader L2
                            run 100ms";
/// L1 leads after 100 ms. Later, timers go off only when the test fires them.
const MANUAL_TIMERS: &str = "zoo linearizable i-am-leader-send=50s i-am-leader-check=60s retry-after=60s";
