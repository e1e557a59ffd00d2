//! The places in a store where a user's parts can go.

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
    /// Whether a user has written the values, the state machine or the storage engine. The store's options then don't
    /// say all that it does.
    pub has_own_storage: bool,
    /// How clients choose a server.
    pub router: Option<CustomPart<dyn CustomRouter>>,
    /// The requests and checks of a user's values or state machine.
    pub specification: Option<CustomPart<Specification>>,
    /// The options that the store's author has set. A search doesn't vary them.
    pub fixed_options: Vec<String>,
    /// Whether its values are interpreted, so that each merge costs as much as many steps.
    pub has_interpreted_values: bool,
    /// Empty unless the store comes from a file that runs without a compiler.
    pub file: FileNotes,
    /// Catches panics.
    pub guard: Option<CustomPart<dyn Guard>>,
}

/// The facts about an interpreted file that belong into the verdict of a search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileNotes {
    /// The number of its `#[test]` functions that have run and passed.
    pub passed_tests: usize,
    /// Those that haven't run: a name such as "the test `merges`", and the reason.
    pub skipped_tests: Vec<(String, String)>,
    /// Whether it goes through a `HashMap` or a `HashSet`, whose order the seed of a run decides only in the
    /// interpreter.
    pub has_hash_order: bool,
}

/// Draws a request of a user's type.
pub type DrawRequest = dyn Fn(&mut Random<'_>) -> KVSOperation + Send + Sync;

/// How to test a store whose requests are not puts and gets.
pub struct Specification {
    /// Draws a request.
    pub request: Box<DrawRequest>,
    /// The only guarantee that means something for these requests.
    pub guarantee: Guarantee,
    /// Creates the checks of a run. Only the simulator knows their type.
    pub checks: Box<dyn Any + Send + Sync>,
}

/// Catches panics, which needs `std`.
pub trait Guard: Send + Sync {
    /// Calls `code` once: a step of this node, or else a check. Returns the message of its panic, if it panics.
    fn catch(&self, step: Option<(NodeId, Event)>, code: &mut dyn FnMut()) -> Result<(), String>;
}
