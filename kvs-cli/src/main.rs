//! The command `kvs`, with the built-in stores and those of the book.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// A faster allocator. A search spends a quarter of its time on memory management, and mimalloc cuts that in half.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> ExitCode {
    kvs_cli::main(kvs_book::library())
}
