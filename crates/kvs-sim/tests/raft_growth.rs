//! How Raft's use of snapshots depends on the amount of data.

use std::fmt::Write;

use kvs_core::stores::raft::COMPACTED;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;

use crate::support::parse_schedule;

const SERVERS: u32 = 3;
const KEYS: u32 = 350;
const SNAPSHOT_EVERY: u32 = 8;
const LONG_VALUE_BYTES: usize = 250;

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

fn count_snapshots(text: &str) -> Snapshots {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}"));
    let mut snapshots = Snapshots::default();
    assert_eq!(schedule.run(&mut snapshots).failure, None);
    snapshots
}

/// Returns puts of all keys with this value.
fn puts(value: &str) -> String {
    (0..KEYS).fold(String::new(), |mut lines, key| {
        writeln!(lines, "put k{key}={value} expect ok").expect("memory");
        lines
    })
}

/// Returns a schedule that starts a cluster and fills it with this value.
fn filled_with(value: &str) -> String {
    let store = format!("zoo raft snapshot-every={SNAPSHOT_EVERY} latency-min=1ms latency-max=1ms");
    format!(
        "{store}
         run 2s
         {}settle\n",
        puts(value)
    )
}

#[test]
fn little_data_makes_snapshots_frequent() {
    let Snapshots { taken, .. } = count_snapshots(&filled_with("1"));

    // A snapshot replaces at least `SNAPSHOT_EVERY` entries. The bound allows for one more.
    let taken_min = SERVERS * KEYS / (SNAPSHOT_EVERY + 1);
    assert!(taken >= taken_min, "too few snapshots: {taken} of {taken_min}");
}

#[test]
fn much_data_makes_snapshots_rare() {
    const PER_SERVER_MAX: u32 = 3;
    let full = filled_with(&"x".repeat(LONG_VALUE_BYTES));
    let before = count_snapshots(&full);

    let after = count_snapshots(&format!("{full}{}settle\n", puts("1")));

    let taken = after.taken - before.taken;
    assert!(taken <= SERVERS * PER_SERVER_MAX, "too many snapshots: {taken}");
}

#[test]
fn with_much_data_a_lagging_follower_catches_up_without_a_snapshot() {
    let full = filled_with(&"x".repeat(LONG_VALUE_BYTES));
    let before = count_snapshots(&full);
    let new_value = "y".repeat(LONG_VALUE_BYTES);
    let missed = puts(&new_value).repeat(2);
    let last = KEYS - 1;

    let after = count_snapshots(&format!(
        "{full}isolate S3
         {missed}heal
         run 5s
         expect S3 k{last} = {new_value}\n"
    ));

    // The others replace the entries that S3 lacks with a snapshot, but keep them in memory.
    assert!(after.taken > before.taken, "no new snapshot: {before:?}, {after:?}");
    assert_eq!(after.sent, before.sent, "the follower S3 was sent a snapshot");
}
