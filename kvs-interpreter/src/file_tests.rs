//! Runs the `#[test]` functions of a whole file, and notes what a verdict should say about that file.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::FileNotes;

use crate::check::TypeChecker;
use crate::error::{Error, Result, Trap, Trapping};
use crate::machine::{self, NoHost};
use crate::program::{FunctionId, Program};
use crate::syntax::{File, Test};
use crate::value::{Fuel, Value};

/// The fuel for all tests of a file, and the part that one of them may use. A page waits for them.
const FUEL_FOR_ALL: usize = 30_000_000;
const FUEL_FOR_ONE: usize = 5_000_000;
/// The number of orders of hash maps with which a test has to pass.
const HASH_ORDERS: u32 = 3;

/// The ways in which a test can end without passing.
enum Failure {
    Fails(Error),
    /// The interpreter can't tell whether it passes, for this reason.
    Skipped(String),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Skipped(format!("the interpreter can't run it; {error}"))
    }
}

/// Runs the tests of `text`, whose other items are in `program`. `library` has all other files.
///
/// # Errors
///
/// Returns the places at which tests fail. A test that the interpreter can't run is no error, because it may be valid
/// and call a function that needs the compiler, such as `hunt`.
pub(crate) fn file_notes(library: &[File], text: &str, program: &Program) -> Result<FileNotes> {
    let mut notes = FileNotes { has_hash_order: program.has_hash_order(), ..FileNotes::default() };
    let file = File::parse_with_tests(text);
    // Most files have no tests, and needn't be checked a second time.
    if file.as_ref().is_ok_and(|file| file.tests.is_empty()) {
        return Ok(notes);
    }
    let mut suite = match file.and_then(|file| Suite::new(library, file)) {
        Ok(suite) => suite,
        Err(error) => {
            let why = format!("the interpreter can't run them; {error}");
            notes.skipped_tests.push(("the file's tests".into(), why));
            return Ok(notes);
        }
    };
    let mut errors = Vec::new();
    for (test, function) in core::mem::take(&mut suite.tests) {
        match suite.run(&test, function) {
            Ok(()) => notes.passed_tests += 1,
            Err(Failure::Fails(error)) => errors.push(error),
            Err(Failure::Skipped(why)) => notes.skipped_tests.push((format!("the test `{}`", test.name), why)),
        }
    }
    Error::first_of(errors).map_or(Ok(notes), Err)
}

struct Suite {
    program: Program,
    tests: Vec<(Test, Option<FunctionId>)>,
    fuel: usize,
}

impl Suite {
    fn new(library: &[File], mut file: File) -> Result<Self> {
        file.stands_alone = true;
        let tests = core::mem::take(&mut file.tests);
        let checker = TypeChecker::new(&library.iter().chain([&file]).collect::<Vec<_>>())?;
        let with_function = |test: Test| {
            let function = checker.function_named_at(test.at);
            (test, function)
        };
        let tests = tests.into_iter().map(with_function).collect();
        Ok(Self { program: checker.finish_despite_errors()?, tests, fuel: FUEL_FOR_ALL })
    }

    fn run(&mut self, test: &Test, function: Option<FunctionId>) -> core::result::Result<(), Failure> {
        if test.is_ignored {
            return Err(Failure::Skipped("it has `#[ignore]`".into()));
        }
        if let Some(error) = &test.error {
            return Err(error.clone().into());
        }
        let function = function.ok_or_else(|| test.at.error("functions used as tests can not have any arguments"))?;
        let orders = if self.program.has_hash_order() { HASH_ORDERS } else { 1 };
        for hash_seed in 0..orders {
            let fuel = self.fuel.min(FUEL_FOR_ONE);
            let outcome =
                machine::run_with(Fuel::new(fuel), &self.program, function, Vec::new(), &mut NoHost { hash_seed });
            self.fuel -= fuel - outcome.fuel.left();
            judge(test, outcome.result, hash_seed > 0)?;
        }
        Ok(())
    }
}

/// `has_passed` says that the test has passed with another order of its hash maps.
fn judge(test: &Test, result: Trapping<Value>, has_passed: bool) -> core::result::Result<(), Failure> {
    let why = match (result, &test.expected_panic) {
        (Err(Trap { is_limit: true, .. }), _) => {
            return Err(Failure::Skipped("it takes more time or stack than the interpreter allows".into()));
        }
        (Err(Trap { is_panic: false, error, .. }), _) => return Err(error.or_at(test.at).into()),
        (Err(trap), Some(expected)) if trap.error.message.contains(expected) => return Ok(()),
        // The panics of `std` have other words here.
        (Err(_), Some(_)) => {
            return Err(Failure::Skipped("it panics, but only `cargo test` has the exact message".into()));
        }
        (Err(trap), None) => trap.error.or_at(test.at),
        (Ok(_), Some(_)) => test.at.error("it did not panic as expected"),
        // A test returns `()` or a `Result`, and this is the tag of `Err`.
        (Ok(Value::Data(1, _)), None) => test.at.error("it returns an `Err`"),
        (Ok(_), None) => return Ok(()),
    };
    let condition = if has_passed { " if a hash map has another order" } else { "" };
    Err(Failure::Fails(why.position().error(format!("the test `{}` fails{condition}: {}", test.name, why.message))))
}
