//! Marks: short notes with which a node explains its decisions.

use serde::Serialize;

/// A decision of a node that can't be seen from its messages or its state, or the reason for one that can.
///
/// The text continues a sentence that begins with the node's name, and has no period: "ignores the vote, because it is
/// from an earlier term". Each protocol defines its marks as constants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(transparent)]
pub struct Mark(pub &'static str);

impl Mark {
    /// Returns the text without its reason: "ignores the vote".
    pub fn decision(self) -> &'static str {
        self.0.split_once(", because ").map_or(self.0, |(decision, _)| decision)
    }
}
