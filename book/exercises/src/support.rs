//! The parts that several judges need.

use std::any::Any;
use std::cell::RefCell;

use kvs_zoo::Hunt;
use kvs_zoo::backend::Backend;
use kvs_zoo::prelude::*;
use kvs_zoo::routing::Routing;

/// A judge's decision. The error is the report for the reader.
pub type Verdict = Result<(), Box<dyn std::error::Error>>;

thread_local! {
    /// The functions that are being judged. If they were a type parameter of the servers, each edit of an exercise
    /// would compile the servers again.
    static CODE: RefCell<Box<dyn Any>> = RefCell::new(Box::new(()));
}

/// Makes these functions the ones that [`code`] returns in this thread.
pub(crate) fn submit<T: Copy + 'static>(functions: T) {
    CODE.set(Box::new(functions));
}

/// Returns the functions that are being judged.
#[expect(clippy::expect_used, reason = "each judge begins with `submit`")]
pub(crate) fn code<T: Copy + 'static>() -> T {
    CODE.with_borrow(|functions| *functions.downcast_ref().expect("the judge has submitted functions of this type"))
}

/// Prepares a hunt in servers that call [`code`], which only this thread has.
pub(crate) fn hunt_in_code<V, S: Backend<V>, R: Routing>(store: &KVSServer<V, S, R>) -> Hunt {
    hunt(store).threads(1)
}
