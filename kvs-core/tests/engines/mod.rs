//! The storage engines, on a simulated disk and in a real directory.

mod block_cache;
mod cleanup;
mod conditional_put;
mod crash_points;
mod crashes;
mod damage;
mod damaged_store;
mod directory;
mod filling_disk;
mod full_disk;
mod kill;
mod ledger;
mod line_format;
mod lock;
mod model;
mod mutants;
mod ordered_map;
mod strategies;

use kvs_core::storage::engine::{
    AnyEngine, EmbeddedDbOptions, EngineOptions, ExpectedVersion, Files, FlatFileMode, FlatFileOptions, Incarnation,
    Storage,
};
use kvs_process::disk::StorageFault;
use kvs_process::model::{Key, Value};

/// For tests on a simulated disk.
const SMALL: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 400,
    block_bytes: 100,
    buffer_bytes: 100,
    sync: true,
};

/// For tests in a real directory.
const MEDIUM: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 2_000,
    block_bytes: 200,
    ..SMALL
};

fn flat(mode: FlatFileMode) -> EngineOptions {
    EngineOptions::FlatFile(FlatFileOptions { mode, spare_changes: 3 })
}

fn open(options: EngineOptions, files: &mut dyn Files) -> Result<AnyEngine, StorageFault> {
    AnyEngine::open(options, files, Incarnation::counted(0))
}

fn engines() -> [EngineOptions; 5] {
    [
        EngineOptions::Memory,
        flat(FlatFileMode::RewriteInPlace),
        flat(FlatFileMode::AtomicReplace),
        flat(FlatFileMode::Append),
        EngineOptions::Embedded(SMALL),
    ]
}

/// The engines that survive a crash.
fn durable_engines(embedded: EmbeddedDbOptions) -> [EngineOptions; 3] {
    [
        flat(FlatFileMode::AtomicReplace),
        flat(FlatFileMode::Append),
        EngineOptions::Embedded(embedded),
    ]
}

/// Stores a value unconditionally.
#[track_caller]
fn write(engine: &mut impl Storage, files: &mut dyn Files, name: &str, text: &str) {
    engine
        .put(files, &key(name), &value(text), ExpectedVersion::Any)
        .expect("the put succeeds");
}

fn key(text: &str) -> Key {
    Key::new(text).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}
