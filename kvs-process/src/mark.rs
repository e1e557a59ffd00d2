//! Marks: short notes with which a node explains its decisions in the event log.

use serde::Serialize;

/// An entry in the event log, such as "ignored: duplicate request". A node records a mark when it does something that
/// can't be seen from its messages or its state.
///
/// Each protocol defines its marks as constants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(transparent)]
pub struct Mark(pub &'static str);
