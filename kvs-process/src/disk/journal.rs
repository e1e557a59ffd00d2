//! A write-ahead log of typed records with checkpoints, on a [`Disk`].
//!
//! Each generation is one file, `journal-<number>`, that begins with a snapshot. The previous generation is kept until
//! the next checkpoint: recovery falls back to it if a crash tears the newest snapshot.
//!
//! A crash can cut off records at the end that were not synced. Recovery ignores them. Any other unreadable record is
//! [`Damaged`]: without it, the server would forget what it has confirmed. `frame.rs` says how the two are told apart.
//! If a file is missing or has lost its end, the disk knows what was synced, with the last promise: see `disk/loss.rs`.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::frame::{LogEnd, ReadableLog, UNREADABLE, last_promise, read_log, sealed, skip_frame};
use crate::disk::{Disk, StorageFault};

/// A journal of states `S` changed by records `R`. It holds only its write position.
///
/// `WORDS` is the size of a [promise](Self::promise).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Journal<S, R, const WORDS: usize = 0> {
    generation: u64,
    records: u32,
    #[serde(skip)]
    promise: [u64; WORDS],
    /// The file names without their numbers.
    #[serde(skip)]
    prefix: &'static str,
    #[serde(skip)]
    types: PhantomData<fn() -> (S, R)>,
}

/// Below this size, in bytes, a snapshot takes hardly longer than any other write.
const SMALL: usize = 1 << 16;

impl<S, R, const WORDS: usize> Default for Journal<S, R, WORDS> {
    fn default() -> Self {
        Self::in_files("journal-")
    }
}

impl<S, R, const WORDS: usize> Journal<S, R, WORDS> {
    /// Creates a journal that can share a disk with others. The names of its files are `prefix` and a number.
    pub fn in_files(prefix: &'static str) -> Self {
        Self { generation: 0, records: 0, promise: [0; WORDS], prefix, types: PhantomData }
    }
}

/// A snapshot and the records after it; None if the disk has no snapshot.
pub type Recovered<S, R> = Option<(S, Vec<R>)>;

/// What a journal with lost records still has.
#[derive(Debug)]
pub struct Damaged<S, R, const WORDS: usize = 0> {
    /// The file and the place.
    pub fault: StorageFault,
    /// What is intact before the damage.
    pub before: Recovered<S, R>,
    /// The newest promise. None if it is damaged, too.
    pub promise: Option<[u64; WORDS]>,
}

impl<S: Serialize + DeserializeOwned, R: Serialize + DeserializeOwned, const WORDS: usize> Journal<S, R, WORDS> {
    /// Recovers the newest snapshot and the records after it. Fails if some that were on disk are damaged; the next
    /// checkpoint replaces them.
    ///
    /// Call [`checkpoint`](Self::checkpoint) next: a record appended after a torn end would be lost.
    pub fn recover(&mut self, disk: &Disk) -> Result<Recovered<S, R>, Box<Damaged<S, R, WORDS>>> {
        let generations = generations(self.prefix, disk);
        *self = Self { generation: generations.last().copied().unwrap_or(0), ..Self::in_files(self.prefix) };
        for generation in generations.into_iter().rev() {
            let (before, damage) = read(file_name(self.prefix, generation), disk);
            if let Some((fault, promise)) = damage {
                return Err(Damaged { fault, before, promise }.into());
            }
            if before.is_some() {
                return Ok(before);
            }
        }
        Ok(None)
    }

    /// Returns the state that a recovery would find. None also if the disk is damaged.
    pub fn look(disk: &Disk) -> Recovered<S, R> {
        Self::default().recover(disk).ok().flatten()
    }

    /// Sets what the server has promised to others, such as its vote. Each later record and snapshot repeats it, so
    /// that the server still knows it if one of them is damaged.
    pub fn promise(&mut self, promise: [u64; WORDS]) {
        self.promise = promise;
    }

    /// Appends a record, but does not sync it. Send messages that depend on it with
    /// [`Context::durably`](crate::process::Context::durably).
    pub fn append(&mut self, disk: &mut Disk, record: &R) {
        append(&file_name(self.prefix, self.generation), record, self.promise, disk);
        self.records += 1;
    }

    /// Whether to write a checkpoint: there are at least so many records since the last one, and they take as much
    /// space as the snapshot before them. So checkpoints at most double what a server writes, however much data it has.
    /// Ongaro's thesis, section 5.1.2.
    pub fn is_due(&self, records: u32, disk: &Disk) -> bool {
        let is_long = || {
            let snapshot = self.snapshot_bytes(disk);
            snapshot < SMALL || self.bytes(disk) / 2 >= snapshot
        };
        self.records >= records && is_long()
    }

    /// Returns the size of the current generation: a snapshot and the records after it.
    fn bytes(&self, disk: &Disk) -> usize {
        disk.read(&file_name(self.prefix, self.generation)).map_or(0, <[u8]>::len)
    }

    /// Returns the size of the newest snapshot, in bytes.
    pub fn snapshot_bytes(&self, disk: &Disk) -> usize {
        let mut rest = disk.read(&file_name(self.prefix, self.generation)).unwrap_or_default();
        let all = rest.len();
        skip_frame(&mut rest);
        all - rest.len()
    }

    /// Begins a new generation with a snapshot of the current state.
    pub fn checkpoint(&mut self, disk: &mut Disk, snapshot: &S) {
        self.generation += 1;
        self.records = 0;
        let file = file_name(self.prefix, self.generation);
        append(&file, snapshot, self.promise, disk);
        // The snapshot must be durable before the files that it replaces are removed.
        disk.sync(&file);
        disk.sync_directory();
        for old in generations(self.prefix, disk).into_iter().filter(|old| old + 1 < self.generation) {
            disk.remove(&file_name(self.prefix, old));
        }
    }
}

fn file_name(prefix: &str, generation: u64) -> String {
    format!("{prefix}{generation}")
}

/// Returns the numbers of all generations on the disk, and of those that it has lost, oldest first.
fn generations(prefix: &str, disk: &Disk) -> Vec<u64> {
    let files = disk.files().chain(disk.losses().map(|(file, _)| file));
    let mut generations: Vec<u64> = files.filter_map(|file| file.strip_prefix(prefix)?.parse::<u64>().ok()).collect();
    generations.sort_unstable();
    generations.dedup();
    generations
}

fn append<const WORDS: usize>(file: &str, record: &impl Serialize, promise: [u64; WORDS], disk: &mut Disk) {
    let length = |content: Option<&[u8]>| content.map_or(0, <[u8]>::len);
    let (write, _) = sealed(record, length(disk.read(file)), length(disk.read_medium(file)), promise);
    disk.append(file, &write);
}

/// Where a file is damaged, and the newest promise in it.
type Damage<const WORDS: usize> = (StorageFault, Option<[u64; WORDS]>);

/// Reads a generation: its snapshot and records before the first unreadable one, and the damage.
fn read<S: DeserializeOwned, R: DeserializeOwned, const WORDS: usize>(
    file: String,
    disk: &Disk,
) -> (Recovered<S, R>, Option<Damage<WORDS>>) {
    let found_length = disk.read(&file).map(|content| content.len() as u64);
    let ReadableLog { records, length, end } = read_log::<WORDS>(disk.read(&file).unwrap_or_default());
    let mut records = records.into_iter();
    let snapshot = records.next().and_then(|snapshot| postcard::from_bytes(snapshot).ok());
    let found =
        snapshot.map(|snapshot| (snapshot, records.map_while(|record| postcard::from_bytes(record).ok()).collect()));
    let loss = disk.synced_end(&file).filter(|synced| (length as u64) < synced.length);
    let unreadable = |file, position| StorageFault::Damaged { file, position, what: UNREADABLE.into() };
    let damage = match (end, loss) {
        // The seal at the end of the file is at least as new as the one that the disk has kept.
        (LogEnd::Damaged { position, promise: promise @ Some(_) }, Some(synced))
            if found_length >= Some(synced.length) =>
        {
            Some((unreadable(file, position as u64), promise))
        }
        (_, Some(synced)) => Some((synced.fault(&file, found_length), last_promise(&synced.tail))),
        (LogEnd::Damaged { position, promise }, None) if !disk.ignores_damage() => {
            Some((unreadable(file, position as u64), promise))
        }
        _ => None,
    };
    (found, damage)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{CrashFate, FileDamage, Honesty};
    use crate::random::{Choose, Purpose, Stream};

    struct Fixed(Vec<u32>);
    impl Choose for Fixed {
        fn choose(&mut self, bound: u32) -> u32 {
            self.0.remove(0).min(bound.saturating_sub(1))
        }
    }

    type Log = Journal<u32, u32, 1>;

    fn sum((snapshot, records): (u32, Vec<u32>)) -> u32 {
        snapshot + records.iter().sum::<u32>()
    }

    const WRITES: u32 = 40;

    /// Returns a disk with the records 1, 2, 3, …, and a checkpoint after every seventh. Records up to `synced` are
    /// durable; 0: none.
    fn written(synced: u32) -> Disk {
        let mut disk = Disk::new(Honesty::Honest);
        let mut log = Log::default();
        log.checkpoint(&mut disk, &0);
        let mut total = 0;
        for record in 1..=WRITES {
            log.promise([record.into()]);
            log.append(&mut disk, &record);
            total += record;
            if log.is_due(7, &disk) {
                log.checkpoint(&mut disk, &total);
            }
            if record == synced {
                disk.reach_medium(disk.last_write());
            }
        }
        disk
    }

    /// Checks that the recovered sum belongs to a prefix of the log, and that no synced record is missing.
    #[track_caller]
    fn assert_prefix(found: u32, synced: u32, case: core::fmt::Arguments<'_>) {
        let prefixes: Vec<u32> = (0..=WRITES).map(|n| n * (n + 1) / 2).collect();
        assert!(found >= prefixes[synced as usize], "{case}: a record is missing, and {synced} were synced");
        assert!(prefixes.contains(&found), "{case}: {found} is not the sum of a prefix");
    }

    /// If a disk reorders its writes, recovery still finds every synced record and only records that were written.
    #[test]
    fn recovers_a_prefix_when_writes_are_reordered() {
        for seed in 0..4_000 {
            let mut random = Stream::new(seed, Purpose::Workload);
            let synced = random.choose(WRITES + 1);
            let mut disk = written(synced);
            disk.crash(CrashFate::Reordered, &mut random);
            let found = Log::default().recover(&disk).expect("a crash damages nothing");
            assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
        }
    }

    /// Covers every crash point of a small run and every position of a torn write. Every synced record is recovered,
    /// only written records are, and the journal can still be used.
    #[test]
    fn recovers_a_prefix_at_every_crash_point() {
        for synced in 0..WRITES {
            for (whole, bytes) in (0..6).flat_map(|whole| (0..20).map(move |bytes| (whole, bytes))) {
                let mut disk = written(synced);
                disk.crash(CrashFate::Torn, &mut Fixed([whole, bytes].into()));
                let mut log = Log::default();
                let found = log.recover(&disk).expect("a crash damages nothing").map_or(0, sum);
                assert_prefix(found, synced, format_args!("{whole} writes and {bytes} bytes"));
                log.checkpoint(&mut disk, &found);
                log.append(&mut disk, &1_000);
                assert_eq!(Log::look(&disk).map(sum), Some(found + 1_000));
            }
        }
    }

    /// Flips each bit of a disk. Either nothing is lost, or recovery names the place and knows the last promise.
    #[test]
    fn notices_each_flipped_bit_that_loses_a_record() {
        let disk = written(WRITES);
        let total = (1..=WRITES).sum::<u32>();
        let mut noticed = 0;
        let bytes = |file: &str| disk.read(file).map_or(0, <[u8]>::len) as u64;
        for (file, index) in disk.files().flat_map(|file| (0..bytes(file)).map(move |index| (file, index))) {
            let mut disk = disk.clone();
            assert!(disk.rot(file, index));
            match Log::default().recover(&disk) {
                Ok(found) => assert_eq!(found.map(sum), Some(total), "{file}, byte {index}"),
                Err(damaged) => {
                    noticed += 1;
                    assert!(
                        matches!(&damaged.fault, StorageFault::Damaged { file: at, position, .. } if at == file && *position <= index)
                    );
                    assert_eq!(damaged.promise, Some([WRITES.into()]), "{file}, byte {index}");
                    let found = Log::look(&disk.ignoring_damage(true));
                    assert!(found.map_or(0, sum) < total, "nothing was damaged");
                }
            }
        }
        assert!(noticed > 100, "{noticed}");
    }

    /// Flips bits in a record and in all seals after it, so that the file looks as if a crash had torn the record.
    #[test]
    fn notices_flipped_bits_that_look_like_a_torn_end() {
        for (records, later_records) in [(0, 0), (1, 0), (3, 0), (0, 2), (3, 1)] {
            let (mut disk, mut log, file) = (Disk::new(Honesty::Honest), Log::default(), file_name("journal-", 1));
            log.promise([7]);
            log.checkpoint(&mut disk, &0);
            let mut ends = vec![log.bytes(&disk)];
            // No seal says that another one of these writes was durable.
            for record in 0..records {
                log.append(&mut disk, &record);
                ends.push(log.bytes(&disk));
            }
            let written = disk.last_write();
            for _ in 0..later_records {
                log.promise([8]);
                log.append(&mut disk, &9);
            }
            disk.reach_medium(written);
            for byte in 0..ends[0] / 3 {
                let mut disk = disk.clone();
                assert!(disk.rot(&file, byte as u64) && ends.iter().all(|end| disk.rot(&file, *end as u64 - 1)));
                disk.reach_medium(disk.last_write());
                let damaged = Log::default().recover(&disk).expect_err("the snapshot is lost");
                let promise = if later_records > 0 { 8 } else { 7 };
                assert_eq!(damaged.promise, Some([promise]), "{records} and {later_records} records, byte {byte}");
            }
        }
    }

    /// Zeroes, cuts and removes each file at each byte. Either nothing is lost, or recovery knows the last promise, and
    /// the journal can be used again.
    #[test]
    fn notices_each_lost_end_and_missing_file() {
        let disk = written(WRITES);
        let bytes: usize = disk.files().filter_map(|file| disk.read(file)).map(<[u8]>::len).sum();
        for how in FileDamage::ALL {
            let mut noticed = 0;
            for byte in (0..).take(bytes) {
                let (mut disk, mut log) = (disk.clone(), Log::default());
                assert!(disk.damage(how, byte));
                match log.recover(&disk) {
                    Ok(found) => assert_eq!(found.map(sum), Some((1..=WRITES).sum()), "{how:?}, byte {byte}"),
                    Err(damaged) => {
                        noticed += 1;
                        assert_eq!(damaged.promise, Some([WRITES.into()]), "{how:?}, byte {byte}");
                    }
                }
                for snapshot in [7, 8] {
                    log.checkpoint(&mut disk, &snapshot);
                    assert_eq!(Log::look(&disk).map(sum), Some(snapshot), "{how:?}, byte {byte}");
                }
                disk.reach_medium(disk.last_write());
                assert_eq!(disk.losses().count(), 0, "{how:?}, byte {byte}");
            }
            assert!(noticed > 100, "{how:?}: {noticed}");
        }
    }

    /// A bit flips after a crash that tore or reordered writes. No synced record is lost without a fault.
    #[test]
    fn notices_damage_after_a_crash() {
        let fates = [CrashFate::Dropped, CrashFate::Kept, CrashFate::Torn, CrashFate::Reordered];
        let (mut noticed, mut harmless) = (0, 0);
        for seed in 0..20_000 {
            let mut random = Stream::new(seed, Purpose::Workload);
            let synced = 1 + random.choose(WRITES);
            let mut disk = written(synced);
            disk.crash(fates[random.choose(4) as usize], &mut random);
            assert!(disk.rot_anywhere(random.choose(1 << 20)));
            match Log::default().recover(&disk) {
                Ok(found) => {
                    harmless += 1;
                    assert_prefix(found.map_or(0, sum), synced, format_args!("seed {seed}"));
                }
                Err(_) => noticed += 1,
            }
        }
        assert!(noticed > 1_000 && harmless > 1_000, "{noticed}, {harmless}");
    }

    /// A whole sector is lost, with the seal of its last record. Later records prove that it had been there.
    #[test]
    fn notices_a_lost_sector_in_the_middle() {
        let mut disk = Disk::new(Honesty::Honest);
        let mut log = Log::default();
        log.checkpoint(&mut disk, &0);
        for record in 0..40 {
            log.append(&mut disk, &record);
            disk.reach_medium(disk.last_write());
        }
        let file = file_name("journal-", 1);
        let mut content = disk.read(&file).expect("it is there").to_vec();
        content[512..1_024].fill(0);
        let mut mended = Disk::new(Honesty::Honest);
        mended.append(&file, &content);
        let damaged = Log::default().recover(&mended).expect_err("records are missing");
        assert_eq!(damaged.before.map(|(_, records)| records.len()), Some(10));
        // If nothing follows the lost sector, a power failure can have caused it.
        let mut torn = Disk::new(Honesty::Honest);
        torn.append(&file, &content[..1_024]);
        assert!(Log::default().recover(&torn).is_ok());
    }
}
