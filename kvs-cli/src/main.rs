//! The command `kvs`, with the built-in stores and those of the book.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// A quarter of the time of a search goes to memory management, which takes half as long with this allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> ExitCode {
    kvs_cli::main(kvs_book::library())
}
