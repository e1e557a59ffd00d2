//! Helpers that run a script on an engine, and enumerate the disks that a crash can leave behind.

use std::borrow::Cow;
use std::collections::BTreeSet;

use kvs_core::storage::engine::{
    AnyEngine, Batch, Change, EmbeddedDbOptions, EngineOptions, ExpectedVersion, Files, KeyRange, Storage,
};
use kvs_process::disk::{CrashFate, Disk, Honesty, StorageFault};
use kvs_process::model::{Key, Versioned};
use kvs_process::random::{Choose, Odometer};

use super::{key, open, value};

/// So small that the log becomes a table after a few changes, and tables are merged after a few more.
pub(super) const TINY: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 120,
    block_bytes: 40,
    buffer_bytes: 100,
    sync: true,
};

fn put(name: &str, text: &str) -> Change {
    Change::Put {
        key: key(name),
        value: value(text),
        expected: ExpectedVersion::Any,
    }
}

fn delete(name: &str) -> Change {
    Change::Delete {
        key: key(name),
        expected: ExpectedVersion::Any,
    }
}

/// The number of changes in the script.
pub(super) const CHANGES: usize = 8;

/// Puts, deletes and batches, on few keys.
fn script() -> [Batch; CHANGES] {
    let alone = |change: Change| Batch::from(change);
    let both = |changes: [Change; 2]| Batch {
        changes: changes.into(),
    };
    [
        alone(put("a", "1")),
        alone(put("b", "several\nlines, and commas")),
        both([put("a", "2"), put("c", "3")]),
        alone(delete("b")),
        both([delete("a"), put("b", "back again")]),
        alone(put("d", "4")),
        alone(put("a", "5")),
        alone(delete("d")),
    ]
}

/// The entries of a store.
type Entries = Vec<(Key, Versioned)>;

pub(super) fn entries(engine: &AnyEngine, disk: &Disk) -> Entries {
    engine.scan(disk, &KeyRange::all()).expect("it works")
}

/// Files that ignore some syncs, as if the engine had forgotten them.
struct FilesIgnoringSyncs {
    disk: Disk,
    ignored: Option<IgnoredSync>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IgnoredSync {
    /// The syncs of files whose names have this prefix.
    Files(&'static str),
    /// The syncs of the directory.
    Directory,
}

impl Files for FilesIgnoringSyncs {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        self.disk.list()
    }
    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Files::read(&self.disk, file)
    }
    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.disk.length(file)
    }
    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        self.disk.read_at(file, position, length)
    }
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        Files::append(&mut self.disk, file, bytes)
    }
    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::truncate(&mut self.disk, file)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        Files::rename(&mut self.disk, from, to)
    }
    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::remove(&mut self.disk, file)
    }
    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        let is_ignored = matches!(self.ignored, Some(IgnoredSync::Files(prefix)) if file.starts_with(prefix));
        if is_ignored {
            Ok(())
        } else {
            Files::sync(&mut self.disk, file)
        }
    }
    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        if self.ignored == Some(IgnoredSync::Directory) {
            Ok(())
        } else {
            Files::sync_directory(&mut self.disk)
        }
    }
}

/// What a crash has left behind, and how far the script had come.
pub(super) struct Crash {
    pub(super) disk: Disk,
    /// The number of changes that must survive.
    pub(super) acknowledged: usize,
    /// The number of changes that may survive.
    pub(super) begun: usize,
}

/// A completed script, on a disk that persisted only what was synced.
pub(super) struct Run {
    options: EngineOptions,
    /// The visible state before the first change and after each change.
    pub(super) states: Vec<Entries>,
    /// The disk before the first change, and after each.
    disks: Vec<Disk>,
}

impl Run {
    pub(super) fn new(options: EngineOptions, honesty: Honesty) -> Self {
        Self::on(
            options,
            FilesIgnoringSyncs {
                disk: Disk::new(honesty),
                ignored: None,
            },
        )
    }

    pub(super) fn without_sync(options: EngineOptions, ignored: IgnoredSync) -> Self {
        let files = FilesIgnoringSyncs {
            disk: Disk::new(Honesty::Honest),
            ignored: Some(ignored),
        };
        Self::on(options, files)
    }

    fn on(options: EngineOptions, mut files: FilesIgnoringSyncs) -> Self {
        let mut engine = open(options, &mut files).expect("the disk is empty");
        let mut run = Self {
            options,
            states: vec![entries(&engine, &files.disk)],
            disks: vec![files.disk.clone()],
        };
        for batch in script() {
            engine
                .batch(&mut files, &batch)
                .expect("every key in the script exists");
            run.states.push(entries(&engine, &files.disk));
            run.disks.push(files.disk.clone());
        }
        run
    }

    /// Recovers from a crash. Fails unless that leads to a state of the script with all acknowledged changes.
    pub(super) fn recover(&self, crash: &Crash) -> Result<(), String> {
        let acknowledged = crash.acknowledged;
        let mut disk = crash.disk.clone();
        let engine = open(self.options, &mut disk)
            .map_err(|fault| format!("{acknowledged} changes were acknowledged: {fault}"))?;
        let found = entries(&engine, &disk);
        if !self.states[acknowledged..=crash.begun].contains(&found) {
            return Err(format!(
                "{acknowledged} changes were acknowledged, but recovery found {found:?}"
            ));
        }
        Ok(())
    }

    /// Crashes after some changes, with a fate that drops or keeps all pending writes.
    pub(super) fn crash_after(&self, changes: usize, fate: CrashFate) -> Crash {
        let mut disk = self.disks[changes].clone();
        disk.crash(fate, &mut NoChoice);
        Crash {
            disk,
            acknowledged: changes,
            begun: changes,
        }
    }

    /// Returns every crash during and right after each change, on a disk that reorders writes.
    pub(super) fn reordering_crashes(&self) -> impl Iterator<Item = Crash> {
        (0..CHANGES).flat_map(move |change| self.reordering_crashes_during(change))
    }

    fn reordering_crashes_during(&self, change: usize) -> impl Iterator<Item = Crash> {
        let after = &self.disks[change + 1];
        let syncs_before = count_syncs(&self.disks[change]);
        let syncs_after = count_syncs(after);
        let mut odometer = Odometer::default();
        std::iter::from_fn(move || {
            if !odometer.next_run() {
                return None;
            }
            let mut disk = after.clone();
            let mut choices = NotBefore {
                sync: syncs_before,
                rest: &mut odometer,
                completed_syncs: None,
            };
            disk.crash(CrashFate::Reordered, &mut choices);

            // A change is acknowledged once all its syncs are complete.
            let is_acknowledged = choices.completed_syncs == Some(syncs_after);
            Some(Crash {
                disk,
                acknowledged: change + usize::from(is_acknowledged),
                begun: change + 1,
            })
        })
    }

    /// Returns every crash on a disk that writes in order: some writes are complete, and the next one is cut short.
    pub(super) fn tearing_crashes(&self) -> Vec<Crash> {
        let mut crashes = Vec::new();
        let mut odometer = Odometer::default();
        while odometer.next_run() {
            let mut disk = self.disks[CHANGES].clone();
            disk.crash(CrashFate::Torn, &mut odometer);

            // A change is acknowledged once all its writes are complete.
            let is_complete = |after_change: &Disk| after_change.last_write() <= disk.last_write();
            let acknowledged = self.disks.iter().rposition(is_complete).unwrap();
            let begun = (acknowledged + 1).min(CHANGES);
            crashes.push(Crash {
                disk,
                acknowledged,
                begun,
            });
        }
        crashes
    }
}

/// Leaves out the crashes that equal an earlier one.
pub(super) fn distinct(crashes: impl IntoIterator<Item = Crash>) -> impl Iterator<Item = Crash> {
    let mut seen = BTreeSet::new();
    crashes
        .into_iter()
        .filter(move |crash| seen.insert((format!("{:?}", crash.disk), crash.acknowledged, crash.begun)))
}

/// Chooses a crash that comes no earlier than at a given sync. All other choices come from `rest`.
struct NotBefore<'a> {
    sync: u32,
    rest: &'a mut Odometer,
    /// The first choice: how many syncs were complete at the crash.
    completed_syncs: Option<u32>,
}

impl Choose for NotBefore<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        if self.completed_syncs.is_some() {
            return self.rest.choose(bound);
        }
        let syncs = self.sync + self.rest.choose(bound - self.sync);
        self.completed_syncs = Some(syncs);
        syncs
    }
}

/// Counts the syncs of a disk. The first choice of a reordering crash has one more outcome than that.
fn count_syncs(disk: &Disk) -> u32 {
    struct Bound(Option<u32>);
    impl Choose for Bound {
        fn choose(&mut self, bound: u32) -> u32 {
            self.0.get_or_insert(bound);
            0
        }
    }
    let mut bound = Bound(None);
    disk.clone().crash(CrashFate::Reordered, &mut bound);
    bound.0.expect("a crash makes a choice") - 1
}

/// For crashes that leave nothing to choose.
struct NoChoice;

impl Choose for NoChoice {
    fn choose(&mut self, _bound: u32) -> u32 {
        panic!("this crash has only one outcome")
    }
}
