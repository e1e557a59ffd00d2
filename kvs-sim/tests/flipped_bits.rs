//! Flips bits and damages files on a server's disk, at one byte after the other, while confirmed writes depend on them.

use std::collections::BTreeSet;
use std::ops::Range;

use kvs_core::stores::paxos::{LOST_SNAPSHOT, LOST_VOTES};
use kvs_core::stores::primary_backup::LOST_STATE;
use kvs_core::stores::rabia::SILENT;
use kvs_core::stores::raft::LOST_ENTRIES;
use kvs_process::process::{DAMAGED, Mark, NodeId};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{Fault, Faults, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::play;
use kvs_sim::explore::{RandomRuns, first_violation, verify};
use kvs_sim::schedule::Schedule;
use kvs_sim::world::Observer;
use kvs_sim::{Input, Runner};

use crate::helpers::parse;

/// The numbers of bytes. The disks are smaller, so each of their parts is hit.
const BYTES: Range<u32> = 0..1_500;

/// Tests pair each kind with a stride through `BYTES`. Strides are prime, so that they hit varying parts of records.
const DAMAGES: [&str; 4] = ["flip-bit", "zero-file", "cut-file", "remove-file"];

/// The marks of a run.
#[derive(Default)]
struct Marks(BTreeSet<Mark>);

impl Observer for Marks {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Marked { mark, .. } = event {
            self.0.insert(mark);
        }
    }
}

/// A damaged server gets the lost data from the others, or stays down. No client gets a wrong reply, and no server
/// breaks a promise.
#[test]
fn servers_notice_damage_and_keep_their_promises() {
    for (store, server, expected) in [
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
        for (damage, step) in DAMAGES.into_iter().zip([23, 97, 97, 211]) {
            let mut marks = Marks::default();
            for byte in BYTES.step_by(step) {
                let text = format!(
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
                );

                let run = parse(&text).run(&mut marks);
                assert_eq!(run.failure, None, "{text}");
                let violation = first_violation(&run.recording, run.end, true).map(|found| found.violation);
                assert_eq!(violation, None, "{text}");
            }
            assert!(marks.0.contains(&expected), "{store}, {damage} {server}: {:?}", marks.0);
        }
    }
}

/// S1 and S2 confirm x=2. S2's disk is damaged, S1 is down, and S3 has only x=1.
fn raft(damage: &str, byte: u32) -> Schedule {
    parse(&format!(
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
    ))
}

#[test]
fn a_damaged_raft_server_votes_for_no_log_that_lacks_confirmed_writes() {
    let bytes = |(damage, step)| BYTES.step_by(step).map(move |byte| (damage, byte));
    for (damage, byte) in DAMAGES.into_iter().zip([7, 29, 29, 211]).flat_map(bytes) {
        let run = play(&raft(damage, byte), &mut ());
        assert_eq!(run.failure, None, "{damage}, byte {byte}");
        let violation = first_violation(&run.recording, run.end, true).map(|found| found.violation);
        assert_eq!(violation, None, "{damage}, byte {byte}");
    }
}

/// Flips a bit in the last seal, and one more anywhere. If that is in the last record, the rest looks like
/// a torn write, and S2 would forget its term, its vote or x=2.
#[test]
fn flips_in_the_last_record_and_its_seal_are_not_taken_for_a_torn_write() {
    for (before, after) in [
        ("zoo raft clients=3\nfire Election S1\nrun 3s", "restart S2\nrun 3s"),
        (
            "zoo raft clients=3\nfire Election S1\nrun 3s\ncrash S3\nC1: put x=2 expect ok\ncrash S1",
            "restart S2\nrestart S3\nrun 5s\nrestart S1\nrun 5s\nC2: get x expect 2",
        ),
    ] {
        let run = parse(&format!("{before}\ncrash S2")).run(&mut ());
        let runner = Runner::until(run.recording, run.end);
        let disk = runner.world().disk(NodeId(1));
        let bytes: usize = disk.files().filter_map(|file| disk.read(file)).map(<[u8]>::len).sum();

        for byte in (0..bytes - 1).step_by(11) {
            let text = format!(
                "{before}\ncrash S2\nflip-bit S2 {byte}\nflip-bit S2 {}\n{after}",
                bytes - 1
            );
            assert_eq!(verify(&parse(&text), &mut ()).failure, None, "{text}");
        }
    }
}

/// The first record of S2's log is damaged. If S2 takes it for the end, it votes for S3, which has only x=1.
#[test]
fn a_raft_server_that_ignores_damage_forgets_confirmed_writes() {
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
        assert_eq!(play(&parse(&text), &mut ()).failure, None, "{text}");
    }
}

#[test]
fn random_runs_catch_a_server_that_ignores_each_kind_of_lost_file() {
    let hunt = RandomRuns {
        faults: Faults::new(&[Fault::DamagedFile, Fault::Roaming]),
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(parse("zoo local journal=on find-damage=off").config)
    };
    let mut missing = BTreeSet::from(["zero-file", "cut-file", "remove-file"]);

    for counterexample in (0..3_000).filter_map(|seed| hunt.run(seed)) {
        for (_, input) in counterexample.recording.inputs() {
            if let Input::DamageFile { how, .. } = input {
                missing.remove(how.name());
            }
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("no run was broken by {missing:?}");
}

#[test]
fn the_usual_search_damages_disks_if_servers_ignore_damage() {
    let hunt = RandomRuns::new(parse("zoo raft find-damage=off").config);
    assert!((0..1_000).any(|seed| hunt.run(seed).is_some()));
}
