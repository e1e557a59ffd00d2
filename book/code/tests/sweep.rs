//! A loop over test cases that doesn't stop at the first bad one.

use std::fmt::Display;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Runs `check` with the name and the data of each case, and then fails with the messages of all that have panicked.
#[track_caller]
pub(crate) fn sweep<N: Display, T>(cases: impl IntoIterator<Item = (N, T)>, mut check: impl FnMut(&str, T)) {
    let mut failures = Vec::new();
    for (name, case) in cases {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| check(&name.to_string(), case))) {
            let literal = panic.downcast_ref::<&str>().copied();
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            failures.push(format!("{name}: {}", literal.or(formatted).unwrap_or("panicked")));
        }
    }
    assert!(failures.is_empty(), "these cases fail:\n{}", failures.join("\n"));
}
