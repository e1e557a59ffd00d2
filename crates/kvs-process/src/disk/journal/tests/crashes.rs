//! After a crash, a journal recovers a prefix of its records that includes all synced ones.
//!
//! The records are 1, 2, 3, …, and a snapshot is their sum, so the recovered sum shows which records have survived.

use super::*;

/// Makes the given choices in order.
struct FixedChoices(Vec<u32>);

impl Choose for FixedChoices {
    fn choose(&mut self, bound: u32) -> u32 {
        self.0.remove(0).min(bound.saturating_sub(1))
    }
}

/// If a disk reorders its writes, recovery still finds every synced record and only records that were written.
#[test]
fn recovers_a_prefix_when_writes_are_reordered() {
    for seed in 0..4_000 {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let synced = random.choose(WRITES + 1);
        let mut disk = disk_with_records(synced);
        disk.crash(CrashFate::Reordered, &mut random);

        let found = Log::default().recover(&disk).expect("a crash damages nothing");
        assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
    }
}

/// Covers every crash point of a small run and every position of a torn write. Every synced record is recovered,
/// only written records are, and the journal can still be used.
#[test]
fn resumes_from_a_prefix_at_every_crash_point() {
    for synced in 0..WRITES {
        // Of the unsynced writes, `whole` survive entirely, and the next one is cut after `bytes`.
        for (whole, bytes) in (0..6).flat_map(|whole| (0..20).map(move |bytes| (whole, bytes))) {
            let mut disk = disk_with_records(synced);
            disk.crash(CrashFate::Torn, &mut FixedChoices([whole, bytes].into()));

            let mut log = Log::default();
            let found = log.recover(&disk).expect("a crash damages nothing").map_or(0, sum);
            assert_prefix(found, synced, format_args!("{whole} writes and {bytes} bytes"));

            log.checkpoint(&mut disk, &found);
            log.append(&mut disk, &1_000);
            assert_eq!(
                Log::peek(&disk).map(sum),
                Some(found + 1_000),
                "{synced} synced, {whole} writes, {bytes} bytes"
            );
        }
    }
}
