//! Which values a write replaces in gossip stores: all that its client has written or read, no matter which replica
//! handled the request.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

mod clocks;
mod own_writes;

use crate::helpers::run;

/// The gossip stores, with every kind of value that has a correct merge.
const STORES: [&str; 9] = [
    "replicated",
    "replicated delivery=causal",
    "replicated values=lww",
    "replicated values=lww timestamps=wall-clock",
    "replicated values=causal",
    "sharded-replicated",
    "sharded-replicated values=mv-register",
    "sharded-replicated values=lww",
    "sharded-causal",
];

#[test]
fn put_or_delete_replaces_the_earlier_writes_of_its_client() {
    for store in STORES {
        // The client uses one replica for all requests, or a different one each time.
        for routing in ["sticky", "round-robin"] {
            run(&format!(
                "zoo {store} routing={routing}
                 C1: put k=1 expect ok
                 C1: delete k expect ok
                 settle
                 C1: get k expect none
                 C1: put k=2 expect ok
                 C1: put k=3 expect ok
                 settle
                 C1: get k expect 3
                 expect durable holds
                 expect convergent holds"
            ));
        }
    }
}

#[test]
fn write_replaces_the_earlier_writes_of_its_client_without_waiting_for_gossip() {
    for store in STORES {
        run(&format!(
            "zoo {store}
             C1: put k=1 expect ok
             C1: delete k expect ok
             C1: get k expect none
             C1: put k=2 expect ok
             C1: put k=3 expect ok
             C1: get k expect 3
             expect read-your-writes holds"
        ));
    }
}

/// A newcomer's first experiment: a write, a partition, and a second write.
#[test]
fn two_writes_of_one_client_leave_one_value_after_a_partition() {
    run("zoo replicated
         C1: put x=1 expect ok
         run 3s
         cut R1 | R2 R3
         C1: put x=2 expect ok
         run 1s
         C1: get x -> R3 expect 1
         heal
         settle
         expect R3 x = 2");
}

#[test]
fn writes_replace_only_values_that_their_client_knew() {
    // C2's first write is concurrent with C1's. C2's second write replaces its first one but not C1's, which C2 has
    // never read.
    run("zoo replicated
         C1: put k=a -> R1 expect ok
         C2: put k=b -> R1 expect ok
         C2: put k=c -> R2 expect ok
         settle
         expect R1 k = {a, c}
         expect R3 k = {a, c}
         C2: delete k -> R3 expect ok
         settle
         expect R1 k = a
         expect durable holds");
}

#[test]
fn writes_replace_values_that_were_read_earlier() {
    // R2 has not received k, but C1 has read it at R1.
    run("zoo replicated
         cut R1 | R2 R3
         C2: put k=1 -> R1 expect ok
         C1: get k -> R1 expect 1
         C1: get k -> R2 expect none
         C1: put k=2 -> R1 expect ok
         C1: get k -> R1 expect 2");
}

#[test]
fn client_remembers_its_reads_and_writes_after_a_timeout() {
    run("zoo replicated retries=1
         C2: put k=1 -> R1 expect ok
         C1: get k -> R1 expect 1
         C1: put j=1 -> R1 expect ok
         crash R3
         C1: put other=1 -> R3 expect unknown
         C1: put k=2 -> R1 expect ok
         C1: put j=2 -> R1 expect ok
         C1: get k -> R1 expect 2
         C1: get j -> R1 expect 2");
}

#[test]
fn writes_replace_values_from_reads_of_several_keys() {
    for read in ["mget k j", "getall"] {
        run(&format!(
            "zoo replicated
             C2: put k=1 -> R1 expect ok
             C1: {read} -> R1
             settle
             C1: delete k -> R1 expect ok
             C1: get k -> R1 expect none"
        ));
    }
}

/// A write that timed out and arrives late must not replace a later write of the same client.
#[test]
fn late_copy_of_a_replaced_write_has_no_effect() {
    run("zoo replicated retries=0
         hold Request C1->R2
         C1: put k=1 -> R2 expect unknown
         C1: put k=2 -> R1 expect ok
         release Request C1->R2
         settle
         expect R1 k = 2
         expect R2 k = 2");
}

/// R1 has spread the write, then crashes and forgets the request before the retry arrives.
#[test]
fn retry_after_a_crash_is_no_second_write() {
    for (change, final_value) in [("put k=2", "2"), ("delete k", "none")] {
        run(&format!(
            "zoo replicated retries=20
             drop next Response R1->C1
             C1: put k=1 -> R1
             run 100ms
             fire GossipTick R1
             run 100ms
             crash R1
             cut R1 | R2 R3
             restart R1
             run 1s
             expect C1 ok
             C1: {change} -> R1 expect ok
             heal
             settle
             expect R1 k = {final_value}
             expect R2 k = {final_value}"
        ));
    }
}

#[test]
fn new_owner_of_a_key_knows_earlier_writes() {
    for store in [
        "sharded-replicated spares=1 shards=1 values=mv-register",
        "sharded-replicated spares=1 shards=1 values=lww",
        "sharded-causal shards=1",
    ] {
        run(&format!(
            "zoo {store}
             C1: put x=1 expect ok
             C1: put k=1 expect ok
             C1: put photo=1 expect ok
             join B1 B2
             C1: put x=2 expect ok
             C1: delete k expect ok
             C1: delete photo expect ok
             settle
             C1: get x expect 2
             C1: get k expect none
             C1: get photo expect none
             expect convergent holds
             expect durable holds"
        ));
    }
}
