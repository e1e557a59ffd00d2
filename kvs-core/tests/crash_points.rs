//! Crashes a storage engine at every point of a script, with every possible outcome for unsynced writes. After
//! recovery, the store must contain a prefix of the changes that includes every acknowledged one.
//!
//! This test needs no simulated cluster. The engine runs on a simulated disk that persists nothing on its own, and the
//! disk knows which writes each sync has forced.

use std::borrow::Cow;
use std::collections::BTreeSet;

use kvs_core::storage::engine::{
    AnyEngine, Batch, Change, EmbeddedDbOptions, EngineOptions, ExpectedVersion, Files, FlatFileMode, FlatFileOptions,
    Incarnation, KeyRange, LineFormat, Storage,
};
use kvs_process::disk::{CrashFate, Disk, Honesty, StorageFault};
use kvs_process::model::{Key, Value, Versioned};
use kvs_process::random::{Choose, Odometer};

/// So small that the log becomes a table after a few changes, and tables are merged after a few more.
const TINY: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 120,
    block_bytes: 40,
    buffer_bytes: 100,
    sync: true,
};

fn flat(mode: FlatFileMode, format: LineFormat) -> EngineOptions {
    EngineOptions::FlatFile(FlatFileOptions {
        mode,
        format,
        spare_changes: 3,
    })
}

fn durable_engines() -> [EngineOptions; 3] {
    [
        flat(FlatFileMode::AtomicReplace, LineFormat::Json),
        flat(FlatFileMode::Append, LineFormat::Json),
        EngineOptions::Embedded(TINY),
    ]
}

fn put(key: &str, value: &str) -> Change {
    let (key, value) = (Key::new(key).expect("short"), Value::new(value).expect("short"));
    Change::Put {
        key,
        value,
        expected: ExpectedVersion::Any,
    }
}

fn delete(key: &str) -> Change {
    Change::Delete {
        key: Key::new(key).expect("short"),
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
type Seen = Vec<(Key, Versioned)>;

fn seen(engine: &AnyEngine, disk: &Disk) -> Seen {
    engine.scan(disk, &KeyRange::all()).expect("it works")
}

fn open(options: EngineOptions, disk: &mut Disk) -> Result<AnyEngine, StorageFault> {
    AnyEngine::open(options, disk, Incarnation::counted(0))
}

/// Files that ignore some syncs, as if the engine had forgotten them.
struct FilesIgnoringSyncs {
    disk: Disk,
    ignored: Option<IgnoredSync>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum IgnoredSync {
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
struct Run {
    options: EngineOptions,
    /// The visible state before the first change and after each change.
    states: Vec<Seen>,
    /// The disk before the first change, and after each.
    disks: Vec<Disk>,
}

impl Run {
    fn new(options: EngineOptions, honesty: Honesty) -> Self {
        Self::on(
            options,
            FilesIgnoringSyncs {
                disk: Disk::new(honesty),
                ignored: None,
            },
        )
    }

    fn on(options: EngineOptions, mut files: FilesIgnoringSyncs) -> Self {
        let mut engine = AnyEngine::open(options, &mut files, Incarnation::counted(0)).expect("the disk is empty");
        let mut run = Self {
            options,
            states: vec![seen(&engine, &files.disk)],
            disks: vec![files.disk.clone()],
        };
        for batch in script() {
            engine
                .batch(&mut files, &batch)
                .expect("every key in the script exists");
            run.states.push(seen(&engine, &files.disk));
            run.disks.push(files.disk.clone());
        }
        run
    }

    /// Describes what is wrong after a crash, if anything. At the crash, `answered` changes were acknowledged and
    /// `begun` changes had started.
    fn fault(&self, mut crashed: Disk, answered: usize, begun: usize) -> Option<String> {
        let engine = match open(self.options, &mut crashed) {
            Ok(engine) => engine,
            Err(fault) => return Some(format!("{answered} changes were acknowledged: {fault}")),
        };
        let found = seen(&engine, &crashed);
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
    has_said: bool,
}

impl Choose for NotBefore<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        if std::mem::replace(&mut self.has_said, true) {
            return self.rest.choose(bound);
        }
        self.sync + self.rest.choose(bound - self.sync)
    }
}

/// Returns the bound of the first choice of a reordering crash: the number of syncs plus one.
fn waits(disk: &Disk) -> u32 {
    struct Bound(Option<u32>);
    impl Choose for Bound {
        fn choose(&mut self, bound: u32) -> u32 {
            self.0.get_or_insert(bound);
            0
        }
    }
    let mut bound = Bound(None);
    disk.clone().crash(CrashFate::Reordered, &mut bound);
    bound.0.expect("a crash makes a choice")
}

/// Tries every crash during and right after each change, on a disk that reorders writes. Returns the number of crashes,
/// and the faults after them.
fn reordered(run: &Run, mut second: impl FnMut(&Disk, usize, usize)) -> (u64, Vec<String>) {
    let (mut crashes, mut faults) = (0, Vec::new());
    for change in 0..run.disks.len() - 1 {
        crashes += reordered_during(run, change, |crashed, answered, begun| {
            faults.extend(run.fault(crashed.clone(), answered, begun));
            second(crashed, answered, begun);
            true
        });
    }
    (crashes, faults)
}

/// Tries every crash during and right after one change, on a disk that reorders writes. Calls `see` with the state of
/// the disk after each crash, until it returns false. Returns the number of crashes.
fn reordered_during(run: &Run, change: usize, mut see: impl FnMut(&Disk, usize, usize) -> bool) -> u64 {
    let (before, after) = (&run.disks[change], &run.disks[change + 1]);
    let syncs = waits(before) - 1;
    let mut answers = Odometer::default();
    let mut images = BTreeSet::new();
    let mut crashes = 0;
    while answers.next_run() {
        // During the change, only the changes before it are acknowledged; after it, this one is acknowledged, too.
        let mut crashed = after.clone();
        let mut last = Latest {
            ended: 0,
            inner: NotBefore {
                sync: syncs,
                rest: &mut answers,
                has_said: false,
            },
        };
        crashed.crash(CrashFate::Reordered, &mut last);
        let is_answered = last.ended + 1 == waits(after);
        let answered = change + usize::from(is_answered);
        crashes += 1;
        if images.insert((format!("{crashed:?}"), answered)) && !see(&crashed, answered, change + 1) {
            break;
        }
    }
    crashes
}

/// Remembers the first choice.
struct Latest<'a> {
    ended: u32,
    inner: NotBefore<'a>,
}

impl Choose for Latest<'_> {
    fn choose(&mut self, bound: u32) -> u32 {
        let is_first = !self.inner.has_said;
        let answer = self.inner.choose(bound);
        if is_first {
            self.ended = answer;
        }
        answer
    }
}

/// Returns the given choices in order.
struct Given<const N: usize>([u32; N], usize);

impl<const N: usize> Choose for Given<N> {
    fn choose(&mut self, _bound: u32) -> u32 {
        self.1 += 1;
        self.0[self.1 - 1]
    }
}

/// Tries every crash on a disk that writes in order: some writes are complete, and the next one is torn after some
/// bytes.
fn torn(run: &Run) -> (u64, Vec<String>) {
    let (mut crashes, mut faults) = (0, Vec::new());
    let last = run.disks.last().expect("there is one");
    let writes = last.last_write().0;
    for whole in 0..=writes {
        let mut bytes = 0;
        loop {
            let mut crashed = last.clone();
            let mut bound = Asked {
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

struct Asked {
    answers: [u32; 2],
    bounds: Vec<u32>,
}

impl Choose for Asked {
    fn choose(&mut self, bound: u32) -> u32 {
        self.bounds.push(bound);
        self.answers[self.bounds.len() - 1]
    }
}

#[test]
fn recovers_a_prefix_with_all_acknowledged_changes() {
    for options in durable_engines() {
        let run = Run::new(options, Honesty::Honest);
        let (crashes, faults) = reordered(&run, |_, _, _| {});
        assert!(crashes > 30, "{options:?}: {crashes}");
        assert_eq!(faults, [""; 0], "{options:?}, reordered");
        let (crashes, faults) = torn(&run);
        assert!(crashes > 500, "{options:?}: {crashes}");
        assert_eq!(faults, [""; 0], "{options:?}, torn");
        for fate in [CrashFate::Dropped, CrashFate::Kept] {
            let mut crashed = run.disks.last().expect("one").clone();
            crashed.crash(fate, &mut Given([], 0));
            let answered = if fate == CrashFate::Kept {
                run.states.len() - 1
            } else {
                0
            };
            assert_eq!(run.fault(crashed, answered, answered), None, "{options:?}, {fate:?}");
        }
    }
}

/// A crash during recovery must not lose anything either.
#[test]
fn crash_during_recovery_loses_nothing() {
    for options in durable_engines() {
        let run = Run::new(options, Honesty::Honest);
        let mut crashes = 0;
        let (_, faults) = reordered(&run, |image, answered, begun| {
            let mut first = image.clone();
            let engine = open(options, &mut first).expect("it recovers");
            let found = seen(&engine, &first);
            let mut answers = Odometer::default();
            while answers.next_run() {
                let mut second = first.clone();
                second.crash(CrashFate::Reordered, &mut answers);
                assert_eq!(run.fault(second.clone(), answered, begun), None);
                let again = open(options, &mut second).expect("it recovers again");
                assert_eq!(
                    seen(&again, &second),
                    found,
                    "{options:?}: a second recovery must find the same state"
                );
                crashes += 1;
            }
        });
        assert_eq!(faults, [""; 0]);
        assert!(crashes > 20, "{options:?}: {crashes}");
    }
}

#[test]
fn recovered_store_accepts_new_writes() {
    for options in durable_engines() {
        let run = Run::new(options, Honesty::Honest);
        let (_, faults) = reordered(&run, |image, _, _| {
            let mut disk = image.clone();
            let mut engine = open(options, &mut disk).expect("it recovers");
            for round in 0..6 {
                let batch = put("e", &format!("after all {round}")).into();
                engine.batch(&mut disk, &batch).expect("the put succeeds");
                let before = seen(&engine, &disk);
                engine = open(options, &mut disk).expect("it recovers");
                assert_eq!(seen(&engine, &disk), before);
            }
        });
        assert_eq!(faults, [""; 0]);
    }
}

#[test]
fn mutant_rewriting_in_place_loses_the_whole_file() {
    let run = Run::new(flat(FlatFileMode::RewriteInPlace, LineFormat::Json), Honesty::Honest);
    let (_, faults) = torn(&run);
    assert!(
        faults
            .iter()
            .any(|fault| fault.contains("7 changes were acknowledged, but recovery found []"))
    );
}

#[test]
fn mutant_comma_format_loses_a_value_without_a_crash() {
    let run = Run::new(flat(FlatFileMode::AtomicReplace, LineFormat::Commas), Honesty::Honest);
    let mut disk = run.disks[2].clone();
    disk.crash(CrashFate::Kept, &mut Given([], 0));
    let fault = run.fault(disk, 2, 2).expect("the value has a comma and two lines");
    // Half of the value was read as a key that no client has put.
    assert!(!fault.contains("several") && fault.contains(r#"("lines","#), "{fault}");
}

#[test]
fn mutant_without_syncs_loses_acknowledged_changes() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions {
        sync: false,
        buffer_bytes: 256 << 10,
        ..TINY
    });
    let run = Run::new(options, Honesty::Honest);
    let (_, faults) = reordered(&run, |_, _, _| {});
    assert!(!faults.is_empty());
    assert!(
        faults
            .iter()
            .all(|fault| fault.contains("were acknowledged, but recovery found")),
        "{faults:?}"
    );
}

/// For each sync that an engine could forget, some crash reveals it.
#[test]
fn mutant_every_sync_is_necessary() {
    let [replaced, appended, embedded] = durable_engines();
    for (options, ignored) in [
        (replaced, IgnoredSync::Files("store.jsonl.new")),
        (replaced, IgnoredSync::Directory),
        (appended, IgnoredSync::Files("store.jsonl")),
        (appended, IgnoredSync::Directory),
        (embedded, IgnoredSync::Files("wal-")),
        (embedded, IgnoredSync::Files("table-")),
        (embedded, IgnoredSync::Files("manifest.new")),
        (embedded, IgnoredSync::Directory),
    ] {
        let run = Run::on(
            options,
            FilesIgnoringSyncs {
                disk: Disk::new(Honesty::Honest),
                ignored: Some(ignored),
            },
        );
        let mut fault = None;
        for change in 0..run.disks.len() - 1 {
            reordered_during(&run, change, |crashed, answered, begun| {
                fault = run.fault(crashed.clone(), answered, begun);
                fault.is_none()
            });
            if fault.is_some() {
                break;
            }
        }
        assert!(fault.is_some(), "{options:?} loses nothing without {ignored:?}");
    }
}

#[test]
fn lying_disk_loses_acknowledged_changes() {
    for options in durable_engines() {
        let run = Run::new(options, Honesty::Lying);
        let mut crashed = run.disks[1].clone();
        crashed.crash(CrashFate::Dropped, &mut Given([], 0));
        assert!(run.fault(crashed, 1, 1).is_some(), "{options:?}");
    }
}

/// After damage to any single byte, a store either reports the damage or still has correct data. It drops a torn write
/// at the end of a log.
#[test]
fn damaged_bytes_are_never_returned_as_data() {
    for options in durable_engines() {
        let run = Run::new(options, Honesty::Honest);
        let mut whole = run.disks.last().expect("one").clone();
        whole.crash(CrashFate::Kept, &mut Given([], 0));
        let files: Vec<String> = whole.files().map(str::to_owned).collect();
        let mut refused = 0;
        for file in &files {
            for position in 0..whole.read(file).expect("it is there").len() {
                let mut disk = whole.clone();
                disk.rot(file, position as u64);
                let Ok(engine) = open(options, &mut disk) else {
                    refused += 1;
                    continue;
                };
                let Ok(found) = engine.scan(&disk, &KeyRange::all()) else {
                    refused += 1;
                    continue;
                };
                assert!(
                    run.states.contains(&found),
                    "{options:?}: {file}, byte {position}: {found:?}"
                );
            }
        }
        assert!(refused > 50, "{options:?}: {refused}");
    }
}
