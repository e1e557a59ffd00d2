//! The catalog of a test program, and its schedules.

use std::sync::LazyLock;

use kvs_process::store::Catalog;
use kvs_sim::schedule::{ParseError, Schedule};

/// Returns the built-in stores. A store that a test adds is there for all tests.
pub(crate) fn catalog() -> &'static Catalog {
    static CATALOG: LazyLock<Catalog> = LazyLock::new(kvs_core::catalog::built_in);
    &CATALOG
}

/// Parses a schedule that may name any store of the catalog.
pub(crate) fn parse_schedule(text: &str) -> Result<Schedule, ParseError> {
    Schedule::parse(text, catalog())
}
