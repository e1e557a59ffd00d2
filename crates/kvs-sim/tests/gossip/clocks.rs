//! Last-writer-wins values under clock skew.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use crate::helpers::run;

/// With hybrid logical clocks, a write gets a later timestamp than everything its client has seen, even if the
/// replica's clock is slow.
#[test]
fn clock_skew_loses_a_write_only_without_hybrid_clocks() {
    let lost_and_kept = [("wall-clock", "old", "broken"), ("hybrid", "new", "holds")];
    for (timestamps, final_value, durable) in lost_and_kept {
        for (offset, first_writer) in [("-5s", "C2"), ("-5s", "C1"), ("-3600s", "C1")] {
            run(&format!(
                "zoo replicated values=lww timestamps={timestamps}
                 clock R2 {offset}
                 run 6s
                 {first_writer}: put k=old -> R1 expect ok
                 C1: get k -> R1 expect old
                 C1: put k=new -> R2 expect ok
                 settle
                 expect R1 k = {final_value}
                 expect R2 k = {final_value}
                 expect durable {durable}"
            ));
        }
    }
}

#[test]
fn delete_from_a_fast_clock_removes_a_later_write_only_without_hybrid_clocks() {
    for (timestamps, final_value) in [("wall-clock", "none"), ("hybrid", "new")] {
        run(&format!(
            "zoo replicated values=lww timestamps={timestamps} certificates=limited certificate-age=1s \
             retention-sites=1 gossip-interval=100ms anti-entropy-interval=200ms
             clock R1 +20s
             C1: put k=old -> R1 expect ok
             C1: delete k -> R1 expect ok
             run 5s
             expect mark \"lets a tombstone expire\" R1
             C1: put k=new -> R2 expect ok
             run 5s
             expect R1 k = {final_value}
             expect R3 k = {final_value}"
        ));
    }
}
