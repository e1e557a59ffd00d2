//! The extension points of a store for user-written code, such as a router or a request generator.
//!
//! The simulator calls such code through a [`Guard`], so that a panic fails the run instead of ending the search.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::any::Any;

use super::Guarantee;
use crate::data::CustomPart;
use crate::model::KVSOperation;
use crate::process::{Event, NodeId};
use crate::random::Random;
use crate::routing::CustomRouter;

/// The parts of a store that a user has written, other than its protocol and its values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CustomParts {
    /// Whether a user has written the values, the state machine or the storage engine. If so, the store's options don't
    /// fully describe its behavior.
    pub has_own_storage: bool,
    /// How clients choose a server.
    pub router: Option<CustomPart<dyn CustomRouter>>,
    /// How to generate requests and check the results, if the store has a user-defined value type or state machine.
    pub specification: Option<CustomPart<Specification>>,
    /// The options that the store's author has set. A search doesn't vary them.
    pub fixed_options: Vec<String>,
    /// Whether the value type runs in the interpreter, which is much slower than compiled code.
    pub has_interpreted_values: bool,
    /// Notes about the store's source file. Empty unless the file runs in the interpreter.
    pub file: FileNotes,
    /// Catches panics in the user's code.
    pub guard: Option<CustomPart<dyn Guard>>,
}

/// Facts about a user's source file that ran in the interpreter. They are shown in the summary of a search for bugs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileNotes {
    /// The number of `#[test]` functions in the file that ran and passed.
    pub passed_tests: usize,
    /// The tests that the interpreter could not run.
    pub skipped_tests: Vec<SkippedTest>,
    /// Whether the code iterates over a `HashMap` or a `HashSet`. The interpreter derives the iteration order from the
    /// run's seed, but in compiled code the order would not be reproducible.
    pub has_hash_order: bool,
}

/// A test, or a set of tests, that the interpreter could not run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippedTest {
    /// What was skipped, as a noun phrase such as "the test `merges`".
    pub description: String,
    /// Why it was skipped.
    pub reason: String,
}

/// Generates a random request for a user-defined value type or state machine.
pub type DrawRequest = dyn Fn(&mut Random<'_>) -> KVSOperation + Send + Sync;

/// How to test a store whose requests are not puts and gets.
pub struct Specification {
    /// Generates a random request.
    pub request: Box<DrawRequest>,
    /// The only guarantee that applies to these requests. The store's other claims are ignored.
    pub guarantee: Guarantee,
    /// A function that creates the checks for a run. It is stored as `Any` because its type is defined in `kvs-sim`,
    /// which depends on this crate.
    pub checks: Box<dyn Any + Send + Sync>,
}

/// Catches panics in a user's code. This is a trait because catching needs `std`, while the simulator is `no_std`.
pub trait Guard: Send + Sync {
    /// Calls `code` once, and returns an error if it panics.
    ///
    /// If `code` runs a node's step, `step` gives the node and the event being handled. If `code` checks invariants,
    /// `step` is `None`.
    fn catch(&self, step: Option<(NodeId, Event)>, code: &mut dyn FnMut()) -> Result<(), CaughtPanic>;

    /// Calls `checker` once, and doesn't report a hang however long that takes. It must have a budget of its own, and
    /// must not call a user's code.
    fn without_time_limit(&self, checker: &mut dyn FnMut());
}

/// A panic that was caught in a user's code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CaughtPanic {
    /// An ordinary panic.
    #[error("panicked at {location}: {message}")]
    Ordinary {
        /// The position in the source code, as `file:line:column`.
        location: String,
        /// The panic message.
        message: String,
    },
    /// The code broke a contract of the API, and [`fail`](crate::data::fail) was called with this explanation.
    #[error("{0}")]
    BrokenContract(String),
    /// The code unwound without reaching our panic hook, so the cause is unknown.
    #[error("panicked")]
    Unknown,
}
