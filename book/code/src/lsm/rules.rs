//! The rules and options of the LSM tree. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that make an LSM tree safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: old files are deleted after the manifest lists the new table. Off: a crash in between loses their data.
        DeleteLast = ("delete-last", "Delete old files last", "planned to delete old files before saving the manifest"),
        /// On: a table is synced before the manifest lists it. Off: a crash can tear a table that is in use.
        SyncTable = ("sync-table", "Sync a new table", "wrote a table without syncing it"),
        /// On: a delete leaves a tombstone. Off: a read finds the deleted value in a table.
        Tombstones = ("write-tombstones", "Deletes leave tombstones", "deleted a key only from its memtable"),
        /// On: a compaction keeps tombstones if there is an older table. Off: a value in that table comes back.
        KeepTombstones = ("keep-tombstones", "Keep tombstones", "kept no tombstones, although an older table remains"),
        /// On: a filter has the keys of tombstones, too. Off: a read can skip a tombstone, and find an older value.
        FilterTombstones = ("filter-tombstones", "Filters include tombstones", "left a tombstone out of a filter"),
    }
}

options! {
    /// The options of the small LSM tree.
    pub struct Options {
        /// The time between two steps of a flush or a compaction.
        #[option(option("step-time", "Time between steps").between(0, 10_000))]
        pub step_time: Span = Span::from_ms(20),
        /// On: each table has a Bloom filter. Off: a read opens every table until it finds its key.
        #[option(option("filters", "Bloom filters"))]
        pub filters: bool = true,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}
