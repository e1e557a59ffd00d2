//! What a Rabia replica must remember across a crash.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use crate::helpers::run;

/// A replica that announced a request must still have it after a crash. Otherwise the other replicas could not execute
/// the slot.
#[test]
fn announced_request_survives_a_crash() {
    run("zoo smr resend-after=10s retry-after=60s
         hold Forward
         hold Proposal
         hold State
         hold Vote
         hold Decision

         # N1 and N2 propose q, and N3 proposes r.
         C1: put k=q -> N1
         C3: put k=r -> N3
         run 100ms
         deliver Forward N1->N2
         run 10ms
         deliver Proposal N1->N2
         deliver Proposal N2->N1
         deliver Proposal N2->N3
         run 10ms

         # N2 restarts, and N1 is out of reach for good.
         cut N1 | N2 N3 C1 C2 C3
         crash N2
         restart N2
         release Forward
         release Proposal
         release State
         release Vote
         release Decision
         run 5s
         expect C3 ok");
}
