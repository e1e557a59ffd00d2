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

pub(super) fn put(name: &str, text: &str) -> Change {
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

/// Puts, deletes and batches, on few keys.
fn script() -> Vec<Batch> {
    let alone = |change: Change| Batch::from(change);
    let both = |changes: [Change; 2]| Batch {
        changes: changes.into(),
    };
    vec![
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
pub(super) struct FilesIgnoringSyncs {
    pub(super) disk: Disk,
    pub(super) ignored: Option<IgnoredSync>,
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

/// A completed script, on a disk that persisted only what was synced.
pub(super) struct Run {
    options: EngineOptions,
    /// The visible state before the first change and after each change.
    pub(super) states: Vec<Entries>,
    /// The disk before the first change, and after each.
    pub(super) disks: Vec<Disk>,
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

    pub(super) fn on(options: EngineOptions, mut files: FilesIgnoringSyncs) -> Self {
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

    /// Describes what is wrong after a crash, if anything. At the crash, `answered` changes were acknowledged and
    /// `begun` changes had started.
    pub(super) fn fault(&self, mut crashed: Disk, answered: usize, begun: usize) -> Option<String> {
        let engine = match open(self.options, &mut crashed) {
            Ok(engine) => engine,
            Err(fault) => return Some(format!("{answered} changes were acknowledged: {fault}")),
        };
        let found = entries(&engine, &crashed);
        if !self.states[answered..=begun].contains(&found) {
            return Some(format!(
                "{answered} changes were acknowledged, but recovery found {found:?}"
            ));
        }
        None
    }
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

/// Tries every crash during and right after each change, on a disk that reorders writes. Returns the number of crashes,
/// and the faults after them.
pub(super) fn reordered(run: &Run, mut see: impl FnMut(&Disk, usize, usize)) -> (u64, Vec<String>) {
    let mut crashes = 0;
    let mut faults = Vec::new();
    for change in 0..run.disks.len() - 1 {
        crashes += reordered_during(run, change, |crashed, answered, begun| {
            faults.extend(run.fault(crashed.clone(), answered, begun));
            see(crashed, answered, begun);
            true
        });
    }
    (crashes, faults)
}

/// Tries every crash during and right after one change, on a disk that reorders writes. Calls `see` with the state of
/// the disk after each crash, until it returns false. Returns the number of crashes.
pub(super) fn reordered_during(run: &Run, change: usize, mut see: impl FnMut(&Disk, usize, usize) -> bool) -> u64 {
    let before = &run.disks[change];
    let after = &run.disks[change + 1];
    let syncs = count_syncs(before);
    let mut answers = Odometer::default();
    let mut images = BTreeSet::new();
    let mut crashes = 0;
    while answers.next_run() {
        // During the change, only the changes before it are acknowledged; after it, this one is acknowledged, too.
        let mut crashed = after.clone();
        let mut choices = NotBefore {
            sync: syncs,
            rest: &mut answers,
            completed_syncs: None,
        };
        crashed.crash(CrashFate::Reordered, &mut choices);
        let is_answered = choices.completed_syncs == Some(count_syncs(after));
        let answered = change + usize::from(is_answered);
        crashes += 1;
        if images.insert((format!("{crashed:?}"), answered)) && !see(&crashed, answered, change + 1) {
            break;
        }
    }
    crashes
}

/// For crashes that leave nothing to choose.
pub(super) struct NoChoice;

impl Choose for NoChoice {
    fn choose(&mut self, _bound: u32) -> u32 {
        panic!("this crash has only one outcome")
    }
}

/// Tries every crash on a disk that writes in order: some writes are complete, and the next one is torn after some
/// bytes.
pub(super) fn torn(run: &Run) -> (u64, Vec<String>) {
    let mut crashes = 0;
    let mut faults = Vec::new();
    let last = run.disks.last().expect("there is one");
    let writes = last.last_write().0;
    for whole in 0..=writes {
        let mut bytes = 0;
        loop {
            let mut crashed = last.clone();
            let mut bound = Scripted {
                answers: [u32::try_from(whole).expect("few"), bytes],
                bounds: Vec::new(),
            };
            crashed.crash(CrashFate::Torn, &mut bound);
            // All changes but the last one in the completed writes were acknowledged.
            let answered = run.disks.iter().filter(|disk| disk.last_write().0 <= whole).count() - 1;
            let begun = (answered + 1).min(run.states.len() - 1);
            crashes += 1;
            faults.extend(run.fault(crashed, answered, begun));
            bytes += 1;
            if bound.bounds.get(1).is_none_or(|length| bytes >= *length) {
                break;
            }
        }
    }
    (crashes, faults)
}

/// Makes the given choices, and records the bound of each.
struct Scripted {
    answers: [u32; 2],
    bounds: Vec<u32>,
}

impl Choose for Scripted {
    fn choose(&mut self, bound: u32) -> u32 {
        self.bounds.push(bound);
        self.answers[self.bounds.len() - 1]
    }
}
