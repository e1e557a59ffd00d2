//! The lifetime of a tombstone, which marks a deleted key.
//!
//! When it expires, only a few replicas, its *retention sites*, keep a *dormant* copy, which their status lists in
//! `tombstones`. If an older value of the key arrives there, the tombstone *awakens* and spreads again.
//!
//! R1 and R2 are the replicas. In a sharded store, A1 and A2 begin with all keys, and B1 is in the spare shard B.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::gossip::{AWAKENED, DROPPED};

use super::run::Run;

/// A tombstone expires after a second. Only the replica that made it keeps a dormant copy, for five more seconds.
const EXPIRING: &str = "replicas=2 values=lww certificates=limited certificate-age=1s dormant-age=5s \
                        retention-sites=1 direct-mail=on anti-entropy=off";

#[test]
fn only_retention_sites_keep_a_dormant_copy() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING}
         delete x -> R1
         run 2s"
    ));

    assert_eq!(run.status("R1").tombstones.len(), 1, "R1 is the retention site");
    assert_eq!(run.status("R2").tombstones.len(), 0, "R2 is no retention site");
}

#[test]
fn dormant_copy_expires() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING}
         delete x -> R1
         run 7s"
    ));

    assert_eq!(run.status("R1").tombstones.len(), 0, "the copy must be gone after 6 s");
}

#[test]
fn dormant_copy_does_not_block_a_newer_write() {
    Run::play(&format!(
        "zoo replicated {EXPIRING} rumors=off
         delete x -> R1
         run 2s
         put x=1 -> R2
         run 50ms
         expect R1 x = 1"
    ));
}

#[test]
fn awakened_tombstone_spreads_as_a_rumor() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING} contacts=blind gossip-interval=100ms
         hold Mail R2->R1
         put x=1 -> R2 expect ok
         cut R1 | R2
         delete x -> R1
         run 2s
         heal
         deliver Mail R2->R1
         run 200ms
         expect R2 x = none"
    ));

    assert_eq!(run.status("R1").tombstones.len(), 0, "the copy is no longer dormant");
}

#[test]
fn old_value_awakens_nothing_once_the_key_is_written_again() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING} rumors=off
         hold Mail R2->R1
         put x=1 -> R2
         delete x -> R1
         run 2s
         put x=2 -> R1 expect ok
         deliver Mail R2->R1"
    ));

    assert_eq!(run.marks("R1", AWAKENED), 0, "`x=2` has replaced the tombstone");
}

#[test]
fn expired_tombstone_still_deletes_a_value() {
    Run::play(&format!(
        "zoo replicated {EXPIRING} rumors=off
         put x=1 -> R2 expect ok
         hold Mail R1->R2
         delete x -> R1
         run 2s
         deliver Mail R1->R2
         expect R2 x = none"
    ));
}

#[test]
fn late_copy_of_an_expired_tombstone_is_not_spread_again() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING}
         hold Mail
         hold Rumor R2->R1
         delete x -> R1
         run 2s
         deliver Mail R1->R2
         deliver Rumor R2->R1"
    ));

    assert_eq!(run.status("R1").spreading, 0, "R1 must start no rumor");
    assert_eq!(run.status("R2").spreading, 0, "R2 must start no rumor");
}

#[test]
fn expired_tombstone_is_not_recovered() {
    let run = Run::play(&format!(
        "zoo replicated {EXPIRING} journal=on
         delete x -> R1
         run 5s
         crash R2
         restart R2
         run 1s"
    ));

    assert_eq!(run.marks("R2", DROPPED), 1, "a recovered tombstone would expire again");
}

/// A2 has missed the deletion, and hands over the old value.
#[test]
fn dormant_copy_moves_with_its_key() {
    Run::play(&format!(
        "zoo sharded-replicated {EXPIRING} shards=1 spares=1 rumors=off
         cut A1 | A2
         put x=1 -> A2
         delete x -> A1
         run 2s
         view B = B1
         run 100ms
         expect B1 x = none"
    ));
}

#[test]
fn dormant_copy_of_a_key_that_stays_does_not_awaken() {
    let run = Run::play(&format!(
        "zoo sharded-replicated {EXPIRING} shards=1 spares=1
         delete a -> A1
         run 2s
         join B1
         run 1s"
    ));

    assert_eq!(run.marks("A1", DROPPED), 1, "an awakened tombstone would expire again");
}
