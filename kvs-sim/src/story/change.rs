//! Phrases that describe how a move changes a server.
//!
//! The verb is kept apart from its object, so that a summary can merge equal changes of several servers into one
//! sentence: `S2 and S3 enter term 2`.

use alloc::string::String;

/// A change of a server, such as `enters term 2`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ServerChange {
    pub(super) verb: Verb,
    pub(super) object: String,
}

/// The kind of a change. `Drop`, `Store` and `Commit` apply to log entries, and `Have` and `NoLongerHave` to data.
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
    /// Returns the singular or plural form, depending on how many servers are the subject.
    pub(super) fn conjugate(self, servers: usize) -> &'static str {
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

    pub(super) fn singular(self) -> &'static str {
        self.conjugate(1)
    }

    pub(super) fn with(self, object: String) -> ServerChange {
        ServerChange { verb: self, object }
    }
}
