//! Chapter "Inside one server's disk": an LSM tree, with a switch on each rule.
//!
//! A write goes to a log on disk and to the *memtable*, a sorted map in memory. A *flush* turns the memtable into a
//! *table*, a sorted file that never changes, and a *compaction* merges two tables. The *manifest* lists the tables.
//!
//! The code is explained in `book/src/disk.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::disk::SyncContext;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerStatus};

mod files;
mod rules;
mod show;

use self::files::{checksum, encode, load_manifest, read_file, replace_file, to_bytes};
pub use self::rules::{Options, Rule};
pub use self::show::{server, store};

const LOG: &str = "log";
const OLD_LOG: &str = "log.old";
const MANIFEST: &str = "manifest";
/// The memtable is flushed once the log has this many records. A real store would wait for megabytes.
const LOG_RECORDS: usize = 4;

// ANCHOR: state
/// Keys in order, each with its value. None says that the key is deleted.
type Entries = BTreeMap<Key, Option<Value>>;

/// The server's memory. A crash erases it.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct SmallLsm {
    /// The writes that are in `log`.
    memtable: Entries,
    /// The number of records in `log`.
    logged: usize,
    /// During a flush: the writes that are in `log.old`.
    frozen: Entries,
    /// The tables that the manifest lists, newest first.
    tables: Vec<Table>,
    /// The flush or compaction that is under way.
    job: Option<Job>,
    /// Where the last read has looked. Only the picture needs it.
    trail: Trail,
}
// ANCHOR_END: state

/// What the server keeps in memory about a table. The entries themselves stay on disk.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Table {
    number: u32,
    /// A Bloom filter of the table's keys, or `None` if the option `filters` is off.
    filter: Option<u16>,
}

/// A flush or a compaction: a new table takes the place of some old files.
#[derive(Clone, Debug, Deserialize)]
struct Job {
    table: Table,
    entries: Entries,
    old_files: Vec<String>,
    /// An index into the list that `steps` returns. The list isn't stored here, because ordering it is an exercise, and
    /// the exercise's feedback can show this state.
    next_step: usize,
}

/// The table files that a read of `key` has opened, and those that their filters let it skip.
#[derive(Clone, Debug, Default, Deserialize)]
struct Trail {
    key: Option<Key>,
    opened: Vec<String>,
    skipped: Vec<String>,
}

/// The work that the server does between requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// Begins to turn the memtable into a table.
    Flush,
    /// Begins to merge the two newest tables.
    Compact,
    /// Writes the new table.
    WriteTable,
    /// Lists it in the manifest, in place of those that were merged.
    SaveManifest,
    /// Deletes the old log, or the tables that were merged.
    DeleteOld,
}

type Cx<'a> = Context<'a, SmallLsm>;

impl Process for SmallLsm {
    type Message = ();
    type Timer = Step;
    type Options = Options;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let mut server = Self { tables: load_manifest(cx), ..Self::default() };
        for (key, value) in read_file(OLD_LOG, cx) {
            apply(&mut server.frozen, key, value, cx);
        }
        let mut intact = Vec::new();
        for (key, value) in read_file(LOG, cx) {
            intact.extend(encode(&key, value.as_ref()));
            apply(&mut server.memtable, key, value, cx);
            server.logged += 1;
        }
        replace_file(LOG, &intact, cx); // Cuts off a torn record.
        if cx.disk().read(OLD_LOG).is_some() {
            // The crash has interrupted a flush.
            server.start_job(server.frozen.clone(), vec![OLD_LOG.to_owned()], cx);
        }
        server
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        self.trail = Trail::default();
        let response = match op {
            KVSOperation::Get(key) => KVSResponse::found(self.read(&key, cx)),
            KVSOperation::Put(key, value) => {
                self.write(key, Some(value), cx);
                KVSResponse::PutOk
            }
            KVSOperation::Delete(key) => {
                self.write(key, None, cx);
                KVSResponse::DeleteOk
            }
            _ => KVSResponse::UNSUPPORTED,
        };
        cx.when_synced().reply(id, response);
    }

    fn on_timer(&mut self, step: Step, cx: &mut Cx<'_>) {
        self.trail = Trail::default();
        match (step, self.job.clone()) {
            (Step::Flush, None) => self.flush(cx),
            (Step::Compact, None) => self.compact(cx),
            (Step::WriteTable, Some(job)) => write_table(&job, cx),
            (Step::SaveManifest, Some(job)) => self.save_manifest(&job, cx),
            (Step::DeleteOld, Some(job)) => delete_old(&job, cx),
            _ => return,
        }
        if !matches!(step, Step::Flush | Step::Compact) {
            self.schedule_step(cx);
        }
    }

    /// Returns the jobs that you, or the search for bugs, can start by hand. Only one job runs at a time.
    fn actions(&self) -> Vec<Step> {
        let mut actions = Vec::new();
        if self.job.is_none() && self.logged > 0 {
            actions.push(Step::Flush);
        }
        if self.job.is_none() && self.tables.len() >= 2 {
            actions.push(Step::Compact);
        }
        actions
    }

    /// Does nothing. The only message is the one that `schedule_step` sends to this server itself.
    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Cx<'_>) {}

    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    fn describe((): &()) -> Label<'_> {
        Label::new("Synced", "the disk has caught up").idle()
    }

    fn describe_timer(step: &Step) -> Label<'_> {
        show::step(*step)
    }
}

/// Reads and writes of clients.
impl SmallLsm {
    fn write(&mut self, key: Key, value: Option<Value>, cx: &mut Cx<'_>) {
        cx.disk().append(LOG, &encode(&key, value.as_ref()));
        cx.disk().sync(LOG);
        apply(&mut self.memtable, key, value, cx);
        self.logged += 1;
        if self.logged >= LOG_RECORDS && self.job.is_none() {
            self.flush(cx);
        }
    }

    // ANCHOR: read
    /// Searches from new to old, and stops at the first entry for the key.
    fn read(&mut self, key: &Key, cx: &mut Cx<'_>) -> Option<Value> {
        self.trail.key = Some(key.clone());
        if let Some(value) = self.memtable.get(key).or(self.frozen.get(key)) {
            return value.clone();
        }
        for table in &self.tables {
            if !table.may_have(key) {
                self.trail.skipped.push(table.file());
                continue;
            }
            self.trail.opened.push(table.file());
            if let Some(value) = table.entries(cx).get(key) {
                return value.clone();
            }
        }
        None
    }
    // ANCHOR_END: read
}

// ANCHOR: apply
/// Applies a put, or a delete if there is no value.
fn apply(memtable: &mut Entries, key: Key, value: Option<Value>, cx: &mut Cx<'_>) {
    if value.is_some() || cx.rule(Rule::Tombstones, true) {
        memtable.insert(key, value);
    } else {
        memtable.remove(&key);
    }
}
// ANCHOR_END: apply

/// Flushes and compactions.
impl SmallLsm {
    /// Sets the memtable and its log aside. New writes get fresh ones.
    fn flush(&mut self, cx: &mut Cx<'_>) {
        self.frozen = std::mem::take(&mut self.memtable);
        self.logged = 0;
        cx.disk().rename(LOG, OLD_LOG);
        cx.disk().sync_directory();
        replace_file(LOG, &[], cx);
        self.start_job(self.frozen.clone(), vec![OLD_LOG.to_owned()], cx);
    }

    // ANCHOR: compact
    /// Merges the two newest tables.
    fn compact(&mut self, cx: &mut Cx<'_>) {
        let [newer, older, below @ ..] = &self.tables[..] else { return };
        let mut merged = older.entries(cx);
        merged.extend(newer.entries(cx)); // The newer entry of a key wins.
        let keeps_tombstones = cx.rule(Rule::KeepTombstones, !below.is_empty());
        merged.retain(|_, value| value.is_some() || keeps_tombstones);
        self.start_job(merged, vec![newer.file(), older.file()], cx);
    }
    // ANCHOR_END: compact

    fn start_job(&mut self, entries: Entries, old_files: Vec<String>, cx: &mut Cx<'_>) {
        let number = self.tables.first().map_or(1, |newest| newest.number + 1);
        let filter = if cx.options().filters { Some(filter_of(&entries, cx)) } else { None };
        self.job = Some(Job { table: Table { number, filter }, entries, old_files, next_step: 0 });
        self.schedule_step(cx);
    }

    /// Sets a timer for the job's next step, so that requests and crashes can come in between.
    fn schedule_step(&mut self, cx: &mut Cx<'_>) {
        // The simulated disk may put off a sync until a message waits for it, so send this server an empty one.
        let me = cx.me();
        cx.when_synced().send(me, ());
        let Some(job) = &mut self.job else { return };
        if let Some(&step) = steps(cx).get(job.next_step) {
            job.next_step += 1;
            cx.set_timer(step, cx.options().step_time);
        } else {
            let is_clean = job.old_files.iter().all(|file| cx.disk().read(file).is_none());
            assert!(is_clean, "the last step is done, but the old files are still on the disk");
            self.job = None;
        }
    }

    // ANCHOR: save_manifest
    fn save_manifest(&mut self, job: &Job, cx: &mut Cx<'_>) {
        self.tables.retain(|table| !job.old_files.contains(&table.file()));
        self.tables.insert(0, job.table);
        replace_file(MANIFEST, &to_bytes(&self.tables), cx);
        self.frozen.clear();
    }
    // ANCHOR_END: save_manifest
}

/// Returns the steps of a job, in their order.
fn steps(cx: &mut Cx<'_>) -> Vec<Step> {
    if cx.rule(Rule::DeleteLast, true) {
        vec![Step::WriteTable, Step::SaveManifest, Step::DeleteOld]
    } else {
        vec![Step::WriteTable, Step::DeleteOld, Step::SaveManifest]
    }
}

// ANCHOR: write_table
fn write_table(job: &Job, cx: &mut Cx<'_>) {
    let file = job.table.file();
    cx.disk().truncate(&file); // A crash may have left one with this name.
    for (key, value) in &job.entries {
        cx.disk().append(&file, &encode(key, value.as_ref()));
    }
    if cx.rule(Rule::SyncTable, true) {
        cx.disk().sync(&file);
    }
    cx.disk().sync_directory();
}
// ANCHOR_END: write_table

fn delete_old(job: &Job, cx: &mut Cx<'_>) {
    for file in &job.old_files {
        cx.disk().remove(file);
    }
    cx.disk().sync_directory();
}

impl Table {
    fn file(self) -> String {
        format!("table-{}", self.number)
    }

    fn entries(self, cx: &mut Cx<'_>) -> Entries {
        read_file(&self.file(), cx).into_iter().collect()
    }

    // ANCHOR: may_have
    fn may_have(self, key: &Key) -> bool {
        self.filter.is_none_or(|filter| filter & bits_of(key) == bits_of(key))
    }
    // ANCHOR_END: may_have
}

/// Returns the two bits that stand for `key` in a 16-bit Bloom filter. Both may be the same bit.
fn bits_of(key: &Key) -> u16 {
    let hash = checksum(key.as_str().as_bytes());
    (1 << (hash % 16)) | (1 << (hash / 16 % 16))
}

// ANCHOR: filter_of
fn filter_of(entries: &Entries, cx: &mut Cx<'_>) -> u16 {
    let mut filter = 0;
    for key in entries.keys() {
        if entries[key].is_some() || cx.rule(Rule::FilterTombstones, true) {
            filter |= bits_of(key);
        }
    }
    filter
}
// ANCHOR_END: filter_of
