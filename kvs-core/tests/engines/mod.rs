//! The storage engines, on a simulated disk and in a real directory.

mod cleanup;
mod conditional_put;
mod crash_points;
mod crashes;
mod damage;
mod directory;
mod full_disk;
mod kill;
mod line_format;
mod ordered_map;

use kvs_core::storage::engine::{
    AnyEngine, EmbeddedDbOptions, EngineOptions, Files, FlatFileMode, FlatFileOptions, Incarnation, LineFormat,
};
use kvs_process::disk::StorageFault;
use kvs_process::model::{Key, Value};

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
    EngineOptions::FlatFile(FlatFileOptions {
        mode,
        format: LineFormat::Json,
        spare_changes: 3,
    })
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

fn key(text: &str) -> Key {
    Key::new(text).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}
