//! Servers stay safe when their disks are damaged, whichever byte is hit.

use std::collections::BTreeSet;
use std::ops::Range;

use kvs_core::stores::paxos::{LOST_SNAPSHOT, LOST_VOTES};
use kvs_core::stores::primary_backup::LOST_STATE;
use kvs_core::stores::rabia::SILENT;
use kvs_core::stores::raft::LOST_ENTRIES;
use kvs_process::process::{DAMAGED, Mark, NodeId};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_search::explore::verify;
use kvs_sim::Runner;
use kvs_sim::world::Observer;

use crate::helpers::{parse, run, violation_in};

/// The offsets of damaged bytes. The disks are smaller, so each of their parts is hit. Tests step through this range
/// with prime strides, to hit varying parts of records.
const BYTES: Range<u32> = 0..1_500;

/// Collects marks: the notes with which servers report what they have noticed.
#[derive(Default)]
struct Marks {
    seen: BTreeSet<Mark>,
}

impl Observer for Marks {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Marked { mark, .. } = event {
            self.seen.insert(mark);
        }
    }
}

/// Returns a schedule in which clients use a store before and after the disk of `server` is damaged.
fn restart_with_damage(store: &str, server: &str, damage: &str, byte: u32) -> String {
    format!(
        "zoo {store}
         run 3s
         C1: put x=1
         run 1s
         C1: put x=2
         run 1s
         crash {server}
         {damage} {server} {byte}
         restart {server}
         run 1s
         C2: get x
         run 3s
         C1: put x=3
         run 3s
         C2: get x
         run 3s"
    )
}

/// A damaged server gets the lost data from the others, or stays down. No client gets a wrong reply, and no server
/// breaks a promise.
#[test]
fn servers_notice_damage_before_it_causes_a_violation() {
    let strides = [
        ("flip-bit", 23),
        ("zero-file", 97),
        ("cut-file", 97),
        ("remove-file", 211),
    ];
    for (store, server, expected_mark) in [
        ("raft", "S2", LOST_ENTRIES),
        ("linearizable", "A2", LOST_VOTES),
        ("linearizable", "R2", LOST_SNAPSHOT),
        ("smr", "N2", SILENT),
        ("primary-backup journal=on", "S2", LOST_STATE),
        ("abd", "R2", DAMAGED),
        ("local journal=on", "S1", DAMAGED),
        ("versioned engine=embedded", "S1", DAMAGED),
        ("versioned engine=flat-file flat-file=append", "S1", DAMAGED),
    ] {
        for (damage, stride) in strides {
            let mut marks = Marks::default();
            for byte in BYTES.step_by(stride) {
                let text = restart_with_damage(store, server, damage, byte);

                let outcome = parse(&text).run(&mut marks);

                assert_eq!(outcome.failure, None, "{text}");
                assert_eq!(violation_in(&outcome), None, "{text}");
            }
            let Marks { seen } = marks;
            assert!(seen.contains(&expected_mark), "{store}, {damage} {server}: {seen:?}");
        }
    }
}

/// S1 and S2 confirm x=2. S2's disk is damaged, S1 is down, and S3 has only x=1.
fn raft_election_after_damage(damage: &str, byte: u32) -> String {
    format!(
        "zoo raft clients=3
         fire Election S1
         run 3s
         C1: put x=1
         run 3s
         crash S3
         C1: put x=2
         run 3s
         expect C1 ok
         crash S1
         crash S2
         {damage} S2 {byte}
         restart S2
         restart S3
         run 5s
         C2: get x
         run 5s
         restart S1
         run 5s
         C3: get x
         run 9s
         expect C3 2"
    )
}

#[test]
fn a_damaged_raft_server_votes_for_no_log_that_lacks_confirmed_writes() {
    let strides = [
        ("flip-bit", 7),
        ("zero-file", 29),
        ("cut-file", 29),
        ("remove-file", 211),
    ];
    for (damage, stride) in strides {
        for byte in BYTES.step_by(stride) {
            let outcome = run(&raft_election_after_damage(damage, byte));

            assert_eq!(violation_in(&outcome), None, "{damage}, byte {byte}");
        }
    }
}

/// Returns variants of a schedule that go on to flip two bits on S2's disk: one anywhere, and one in the last byte.
///
/// That byte is in the trailer which shows that the last record was written completely. If the other flip hits that
/// record, the damage resembles a torn write, which S2 would discard.
fn with_two_flips(text: &str) -> Vec<String> {
    const S2: NodeId = NodeId(1);
    const STRIDE: usize = 11;
    let outcome = run(text);
    let runner = Runner::until(outcome.recording, outcome.end);
    let disk = runner.world().disk(S2);
    let size: usize = disk.files().filter_map(|file| disk.read(file)).map(<[u8]>::len).sum();
    assert!(size > 1, "the disk has only {size} bytes");

    let last = size - 1;
    (0..last)
        .step_by(STRIDE)
        .map(|byte| {
            format!(
                "{text}
                 flip-bit S2 {byte}
                 flip-bit S2 {last}"
            )
        })
        .collect()
}

#[test]
fn damage_that_resembles_a_torn_write_loses_no_raft_vote() {
    let after_a_vote = "zoo raft clients=3
        fire Election S1
        run 3s
        crash S2";

    for damaged in with_two_flips(after_a_vote) {
        let text = format!(
            "{damaged}
             restart S2
             run 3s"
        );

        assert_eq!(verify(&parse(&text), &mut ()).failure, None, "{text}");
    }
}

#[test]
fn damage_that_resembles_a_torn_write_loses_no_confirmed_write() {
    let after_a_write = "zoo raft clients=3
        fire Election S1
        run 3s
        crash S3
        C1: put x=2 expect ok
        crash S1
        crash S2";

    for damaged in with_two_flips(after_a_write) {
        let text = format!(
            "{damaged}
             restart S2
             restart S3
             run 5s
             restart S1
             run 5s
             C2: get x expect 2"
        );

        assert_eq!(verify(&parse(&text), &mut ()).failure, None, "{text}");
    }
}

/// The first record of S2's log is damaged. If S2 ends its log there, it votes for S3, which has only x=1.
#[test]
fn raft_forgets_a_confirmed_write_only_if_it_ignores_damage() {
    for (option, verdict) in [("off", "broken"), ("on", "holds")] {
        let text = format!(
            "zoo raft election-timeout=1s find-damage={option}
             fire Election S1
             run 250ms
             C1: put x=1 expect ok
             run 300ms
             crash S3
             C1: put x=2 expect ok
             run 300ms
             flip-bit S2 14
             crash S1
             crash S2
             restart S2
             restart S3
             run 5s
             C2: get x
             run 5s
             expect linearizable {verdict}"
        );

        run(&text);
    }
}
