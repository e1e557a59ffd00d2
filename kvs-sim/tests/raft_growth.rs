//! Raft with much data: snapshots become rare, and a follower that lags gets log entries instead of all data.

use std::fmt::Write;

use kvs_core::stores::raft::COMPACTED;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;

use crate::support::parse_schedule;

/// Counts snapshots that servers take, and those that they send.
#[derive(Debug, Default, PartialEq, Eq)]
struct Snapshots {
    taken: u32,
    sent: u32,
}

impl Observer for Snapshots {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Marked { mark, .. } if mark == COMPACTED => self.taken += 1,
            WorldEvent::Sent { message, .. } if message.kind() == "InstallSnapshot" => self.sent += 1,
            _ => {}
        }
    }
}

fn run(text: &str) -> Snapshots {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}"));
    let mut snapshots = Snapshots::default();
    assert_eq!(schedule.run(&mut snapshots).failure, None);
    snapshots
}

/// Returns puts of 350 keys with this value.
fn puts(value: &str) -> String {
    (0..350).fold(String::new(), |mut lines, key| {
        writeln!(lines, "put k{key}={value} expect ok").expect("memory");
        lines
    })
}

const HEAD: &str = "zoo raft snapshot-every=8 latency-min=1ms latency-max=1ms\nrun 2s\n";

#[test]
fn little_data_makes_snapshots_frequent() {
    let little = run(&format!("{HEAD}{}settle\n", puts("1")));
    assert!(
        little.taken >= 3 * 350 / 9,
        "with little data, a snapshot replaces 8 entries: {little:?}"
    );
}

#[test]
fn much_data_makes_neither_snapshots_frequent_nor_followers_slow() {
    let long = "x".repeat(250);
    let full = format!("{HEAD}{}settle\n", puts(&long));
    let before = run(&full);
    // Short entries: each server writes few snapshots while 350 of them replace the long values.
    let after = run(&format!("{full}{}settle\n", puts("1")));
    assert!(after.taken - before.taken <= 3 * 3, "{before:?}, {after:?}");

    // The others replace the entries that S3 lacks with a snapshot. They still have them.
    let lag = format!(
        "{full}isolate S3\n{0}{0}heal\nrun 5s\nexpect S3 k349 = {long}\n",
        puts(&long)
    );
    let after = run(&lag);
    assert!(after.taken > before.taken, "{before:?}, {after:?}");
    assert_eq!(after.sent, before.sent);
}
