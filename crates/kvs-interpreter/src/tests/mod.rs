//! Compares the interpreter with rustc: each case is compiled, and its text is interpreted.

mod compiler;
mod editor;
mod language;
mod library;
mod limits;
mod mistakes;
mod rustc;
mod unsupported;

use alloc::string::ToString;
use alloc::vec::Vec;
use std::panic::catch_unwind;

use crate::check::TypeChecker;
use crate::error::{Trap, TrapResult};
use crate::lattice::library_files;
use crate::machine::{NoHost, run};
use crate::syntax::{File, SourceOrigin};

/// Returns the encoded value of the statements of a block.
fn interpret(statements: &str) -> TrapResult<Vec<u8>> {
    let text = format!("fn main() -> Vec<u8> {{ let it = {{ {statements} }}; postcard::to_allocvec(&it).unwrap() }}");
    let file = File::parse(&text, SourceOrigin::Reader)?;
    // A function is added to its file after those inside it, and the reader's plain functions are checked first.
    let main = file
        .functions
        .iter()
        .filter(|function| function.generics.names.is_empty())
        .count()
        - 1;
    let program = TypeChecker::new(&library_files()?.iter().chain([&file]).collect::<Vec<_>>())?.finish()?;
    run(&program, main, Vec::new(), &mut NoHost::default()).result?.bytes()
}

/// Checks that the statements of a block fail, with `expected` in the message.
#[track_caller]
fn assert_error(code: &str, expected: &str) {
    let Err(trap) = interpret(code) else {
        panic!("no error in {code:.200}")
    };
    let message = trap.error.to_string();
    assert!(message.contains(expected), "no `{expected}` in: {message}\n{code:.200}");
}

/// Runs `check` with a stack as small as that of a web page.
fn on_stack_of_a_page(check: fn()) {
    const STACK_BYTES: usize = 1 << 20;
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(check);
    thread.unwrap().join().unwrap();
}

/// A text, and the compiled code that encodes its value.
type Case = (&'static str, fn() -> Vec<u8>);

fn assert_same(cases: &[Case]) {
    let mut differences = Vec::new();
    for (text, compiled) in cases {
        match (catch_unwind(compiled).ok(), interpret(text)) {
            (Some(expected), Ok(found)) if expected == found => {}
            (None, Err(Trap { is_panic: true, .. })) => {}
            (expected, found) => differences.push(format!("{text}\n  rustc: {expected:?}\n  here:  {found:?}")),
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}

/// Makes a test that each block has the same value as text and compiled, or panics both ways.
macro_rules! same_as_rustc {
    ($name:ident: $($case:block)*) => {
        #[test]
        #[allow(warnings, arithmetic_overflow, unconditional_panic, clippy::all, reason = "readers write such code")]
        fn $name() {
            use std::prelude::rust_2024::*;
            $crate::tests::assert_same(&[$((stringify!($case), || postcard::to_allocvec(&$case).unwrap())),*]);
        }
    };
}

use same_as_rustc;
