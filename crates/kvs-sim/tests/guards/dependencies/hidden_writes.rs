//! A causal store hides a write until the writes that it depends on have reached the same site (data center). A server
//! asks the other shards about those with `DepCheck`.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// Two sites: A1, B1 and the clients C1 and C3 are at the first, and A2, B2 and C2 at the second. Shard A owns `a` and
/// `c`, and B owns `b` and `x`. The writes of shard A don't reach the second site.
const SITES: &str = "zoo sharded-causal replicas=2 journal=on anti-entropy-interval=60s retry-after=60s
                     hold Mail A1->A2";

#[test]
fn writer_reads_the_newer_of_its_two_hidden_versions() {
    Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         put b=1 -> B2 expect ok
         put b=2 -> B2 expect ok
         get b -> B2
         run 50ms
         expect C1 2"
    ));
}

#[test]
fn hidden_writes_share_one_check_at_their_own_site() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         put b=2
         run 200ms"
    ));

    assert_eq!(run.sent("DepCheck B2->A2"), 1);
    assert_eq!(run.sent("DepCheck B2->*"), 1);
}

#[test]
fn checks_end_when_no_write_is_hidden() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         run 200ms
         release Mail A1->A2
         run 400ms"
    ));

    let later = run.then(
        "put x=1
         run 1s",
    );

    assert_eq!(later.sent("DepCheck"), 0);
}

#[test]
fn recovered_write_is_visible_without_a_check() {
    Run::play(&format!(
        "{SITES}
         put a=1 expect ok
         put b=1 expect ok
         run 100ms
         crash A1
         crash B1
         restart B1
         C3: get b expect 1"
    ));
}

/// `b` moves to the new shard of CR1 and CR2, and `x` stays.
#[test]
fn hidden_write_stays_hidden_through_a_view_change() {
    let run = Run::play(&format!(
        "{SITES}
         put a=1
         put b=1
         put x=1
         run 200ms
         join CR1 CR2
         run 200ms
         C2: get x expect none"
    ));

    assert_eq!(run.status("B2").waiting, 1, "the write of `x`");
}
