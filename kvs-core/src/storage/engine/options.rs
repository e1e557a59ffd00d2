//! The options of storage engines.
//!
//! Fields with an `#[option]` attribute can be set by name, and their doc comments are shown to users. The other fields
//! can only be set in code.

use alloc::vec::Vec;

use kvs_process::options::{OptionSpec, OptionValue, Options, SAFETY, choices, options};

choices! {
    /// The choice of an engine, and its options.
    #[derive(Default)]
    pub enum EngineOptions {
        /// In memory.
        #[default]
        Memory = ("memory", "Memory"),
        /// In a flat file.
        FlatFile(FlatFileOptions = FlatFileOptions::default()) = ("flat-file", "Flat file"),
        /// In an embedded database.
        Embedded(EmbeddedDbOptions = EmbeddedDbOptions::SMALL) = ("embedded", "Embedded database"),
    }
}

/// The options of the chosen engine.
impl Options for EngineOptions {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        match self {
            Self::Memory => Vec::new(),
            Self::FlatFile(options) => options.specs(),
            Self::Embedded(options) => options.specs(),
        }
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        match self {
            Self::Memory => None,
            Self::FlatFile(options) => options.get(option),
            Self::Embedded(options) => options.get(option),
        }
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        match self {
            Self::Memory => {}
            Self::FlatFile(options) => options.set(option, value),
            Self::Embedded(options) => options.set(option, value),
        }
    }
}

options! {
    /// The options of a flat file store.
    #[derive(Copy)]
    pub struct FlatFileOptions {
        /// How the server updates its flat file. Replace: write a second file, sync it and rename it. Append: add to
        /// the end and sync. Overwrite: empty the file and write it again without a sync, so a crash can lose
        /// everything.
        #[option(SAFETY.named("flat-file", "File updates"))]
        pub mode: FlatFileMode = FlatFileMode::AtomicReplace,
        /// Delays the compaction of small files in [`FlatFileMode::Append`]: the file is rewritten once it holds more
        /// than `2 * entries + spare_changes` changes.
        pub spare_changes: u32 = 64,
    }
}

choices! {
    /// How changes are written to a flat file.
    pub enum FlatFileMode {
        /// A new file replaces the old one.
        AtomicReplace = ("atomic-replace", "Replace in one step"),
        /// Changes are appended.
        Append = ("append", "Append"),
        /// The file is emptied and written again.
        RewriteInPlace = ("rewrite-in-place", "Overwrite in place"),
    }
}

options! {
    /// The options of an embedded database.
    #[derive(Copy)]
    pub struct EmbeddedDbOptions {
        /// The size of the log, in bytes, at which it is turned into a table.
        pub log_bytes: u32 = 4 << 20,
        /// The size of a table's blocks in bytes. A block is the unit of reading.
        pub block_bytes: u32 = 4 << 10,
        /// The size in bytes at which buffered blocks are appended to a new table.
        pub buffer_bytes: u32 = 256 << 10,
        /// On: the database confirms a write only after the log is on disk. Off: it confirms earlier, and a crash can
        /// lose the write.
        #[option(SAFETY.named("log-sync", "Sync the log"))]
        pub sync: bool = true,
    }
}

impl EmbeddedDbOptions {
    /// Limits so small that a user can watch tables being created and merged after only a few changes.
    pub const SMALL: Self = Self {
        log_bytes: 1_024,
        block_bytes: 256,
        buffer_bytes: 256 << 10,
        sync: true,
    };
}
