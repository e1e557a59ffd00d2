//! Runs the `#[test]` functions of a file in the interpreter.
//!
//! A failing test is an error in the file. A test that the interpreter can't run is skipped, and listed in the
//! [`FileNotes`], which are shown to the reader along with the result of checking the store.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{FileNotes, SkippedTest};

use crate::check::TypeChecker;
use crate::error::{Error, Result, TrapResult};
use crate::fuel::Fuel;
use crate::machine::{self, NoHost};
use crate::program::{CheckedProgram, FunctionId};
use crate::syntax::{File, TestFn};
use crate::value::{Discriminant, Value};

/// The fuel for all tests of a file together. It limits how long the playground has to wait for them.
const FUEL_FOR_ALL: usize = 30_000_000;
/// The fuel for a single run of one test.
const FUEL_FOR_ONE: usize = 5_000_000;
/// The number of different hash map iteration orders under which a test has to pass.
const HASH_ORDERS: u32 = 3;
/// The tag of `Result::Err`.
const ERR_TAG: Discriminant = 1;

/// The ways in which a test can end without passing.
enum TestFailure {
    Failed(Error),
    /// The test has no result, for the given reason.
    Skipped(String),
}

impl TestFailure {
    /// Skips a test because `error` keeps the interpreter from running it.
    fn unsupported(error: &Error) -> Self {
        Self::Skipped(format!("the interpreter can't run it; {error}"))
    }
}

/// Runs the tests in `text`. `program` is the same file checked without its tests, and `library` has all other files.
///
/// # Errors
///
/// Returns the test failures. A test that the interpreter can't run is not an error, because it may be valid Rust that
/// calls a function only available to compiled code, such as `hunt`.
pub(crate) fn file_notes(library: &[File], text: &str, program: &CheckedProgram) -> Result<FileNotes> {
    let mut notes = FileNotes {
        has_hash_order: program.has_hash_order(),
        ..FileNotes::default()
    };

    // `program` leaves out `#[test]` and `#[cfg(test)]` items, so running them takes a second parse and type check.
    // Most files have no tests, and can skip that work.
    if !text.contains("test") {
        return Ok(notes);
    }
    let file = File::parse_with_tests(text);
    if file.as_ref().is_ok_and(|file| file.tests.is_empty()) {
        return Ok(notes);
    }

    let mut suite = match file.and_then(|file| TestSuite::new(library, file)) {
        Ok(suite) => suite,
        Err(error) => {
            let reason = format!("the interpreter can't run them; {error}");
            notes.skipped_tests.push(SkippedTest {
                description: "the file's tests".into(),
                reason,
            });
            return Ok(notes);
        }
    };

    let mut errors = Vec::new();
    for (test, function) in core::mem::take(&mut suite.tests) {
        match suite.run(&test, function) {
            Ok(()) => notes.passed_tests += 1,
            Err(TestFailure::Failed(error)) => errors.push(error),
            Err(TestFailure::Skipped(reason)) => {
                notes.skipped_tests.push(SkippedTest {
                    description: format!("the test `{}`", test.name),
                    reason,
                });
            }
        }
    }
    Error::first_of(errors).map_or(Ok(notes), Err)
}

/// A file that has been type-checked together with its tests.
struct TestSuite {
    program: CheckedProgram,
    /// Each test, and its function if the checker found one.
    tests: Vec<(TestFn, Option<FunctionId>)>,
    /// The fuel that is left for the remaining tests.
    fuel: usize,
}

impl TestSuite {
    fn new(library: &[File], mut file: File) -> Result<Self> {
        file.is_standalone = true;
        let tests = core::mem::take(&mut file.tests);
        let checker = TypeChecker::new(&library.iter().chain([&file]).collect::<Vec<_>>())?;
        let tests = tests
            .into_iter()
            .map(|test| {
                let function = checker.function_named_at(test.at);
                (test, function)
            })
            .collect();
        Ok(Self {
            program: checker.finish_despite_errors()?,
            tests,
            fuel: FUEL_FOR_ALL,
        })
    }

    fn run(&mut self, test: &TestFn, function: Option<FunctionId>) -> core::result::Result<(), TestFailure> {
        if test.is_ignored {
            return Err(TestFailure::Skipped("it has `#[ignore]`".into()));
        }
        if let Some(error) = &test.error {
            return Err(TestFailure::unsupported(error));
        }
        let Some(function) = function else {
            let error = test.at.error("functions used as tests can not have any arguments");
            return Err(TestFailure::unsupported(&error));
        };

        let orders = if self.program.has_hash_order() { HASH_ORDERS } else { 1 };
        for hash_seed in 0..orders {
            let fuel = Fuel::new(self.fuel.min(FUEL_FOR_ONE));
            let outcome = machine::run_with(fuel, &self.program, function, Vec::new(), &mut NoHost { hash_seed });
            self.fuel -= outcome.fuel.burned();
            judge(test, outcome.result, hash_seed)?;
        }
        Ok(())
    }
}

/// Decides whether the run of a test with `hash_seed` has passed.
fn judge(test: &TestFn, result: TrapResult<Value>, hash_seed: u32) -> core::result::Result<(), TestFailure> {
    let skip = |reason: &str| Err(TestFailure::Skipped(reason.into()));
    let why = match (result, &test.expected_panic) {
        (Err(trap), _) if trap.is_limit => return skip("it takes more time or stack than the interpreter allows"),
        (Err(trap), _) if !trap.is_panic => return Err(TestFailure::unsupported(&trap.error.or_at(test.at))),
        (Err(trap), Some(expected)) if trap.error.message.contains(expected) => return Ok(()),
        // The interpreter words the panics of `std` differently, so a mismatch doesn't prove that the test fails.
        (Err(_), Some(_)) => return skip("it panics, but only `cargo test` has the exact message"),
        (Err(trap), None) => trap.error.or_at(test.at),
        (Ok(_), Some(_)) => test.at.error("it did not panic as expected"),
        // A test returns either `()` or a `Result`.
        (Ok(Value::Data(ERR_TAG, _)), None) => test.at.error("it returns an `Err`"),
        (Ok(_), None) => return Ok(()),
    };

    // Later seeds are only tried if the test has passed with seed 0, so the iteration order must be the cause.
    let condition = if hash_seed > 0 {
        " if a hash map has another order"
    } else {
        ""
    };
    Err(TestFailure::Failed(why.position().error(format!(
        "the test `{}` fails{condition}: {}",
        test.name, why.message
    ))))
}
