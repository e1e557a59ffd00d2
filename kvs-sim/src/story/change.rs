//! The words for how a move changes a server.

use alloc::string::String;

/// A change of a server, such as `enters term 2`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) verb: Verb,
    pub(super) object: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verb {
    Become,
    Enter,
    BeBackIn,
    Drop,
    Store,
    Commit,
    Have,
    NoLongerHave,
}

impl Verb {
    /// Returns the form for this many servers.
    pub(super) fn form(self, servers: usize) -> &'static str {
        let (singular, plural) = match self {
            Self::Become => ("becomes", "become"),
            Self::Enter => ("enters", "enter"),
            Self::BeBackIn => ("is back in", "are back in"),
            Self::Drop => ("drops", "drop"),
            Self::Store => ("stores", "store"),
            Self::Commit => ("commits", "commit"),
            Self::Have => ("now has", "now have"),
            Self::NoLongerHave => ("no longer has", "no longer have"),
        };
        if servers == 1 { singular } else { plural }
    }

    pub(super) fn with(self, object: String) -> Change {
        Change { verb: self, object }
    }
}

/// Joins the clauses of a sentence: `a, b, and c`.
pub(super) fn series(clauses: &[String]) -> String {
    match clauses.split_last() {
        Some((last, first)) if !first.is_empty() => format!("{}, and {last}", first.join(", ")),
        _ => clauses.concat(),
    }
}
