//! Compares the interpreter with rustc: each case is compiled, and its text is interpreted.

mod editor;
mod idioms;
mod items;
mod language;
mod library;
mod mistakes;
mod rustc;
mod text;
mod traits;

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
    let main = file.functions.iter().filter(|it| it.generics.names.is_empty()).count() - 1;
    let program = TypeChecker::new(&library_files()?.iter().chain([&file]).collect::<Vec<_>>())?.finish()?;
    run(&program, main, Vec::new(), &mut NoHost::default()).result?.bytes()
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
macro_rules! same {
    ($name:ident: $($case:block)*) => {
        #[test]
        #[allow(warnings, arithmetic_overflow, unconditional_panic, clippy::all, reason = "readers write such code")]
        fn $name() {
            use std::prelude::rust_2024::*;
            super::assert_same(&[$((stringify!($case), || postcard::to_allocvec(&$case).unwrap())),*]);
        }
    };
}

use same;
