//! Wrong replies to requests without keys.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{KVSResponse, Outcome, Value};
use kvs_process::time::{Span, Time};

use super::proof::Proof;
use crate::Operation;

/// How long a write may take to appear at other servers, if nothing keeps them from exchanging messages. Jepsen's
/// tests wait for as long before their last reads.
pub(crate) const SPREADING: Span = Span::from_secs(10);

/// A wrong reply to a read of a set or a counter. Operations are indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongRead {
    /// The read.
    pub read: usize,
    /// The way in which its reply is wrong.
    pub kind: WrongReadKind,
    /// If a write is only late: any fault after this time excuses the reply.
    pub excused_after: Option<Time>,
}

/// The ways in which a read of a set or a counter can be wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WrongReadKind {
    /// The set has an element that no client had sent.
    Invented(Value),
    /// The set has an element twice.
    Repeated(Value),
    /// The set lacks the element of this write, which was confirmed long before.
    Lacking(usize, Value),
    /// The counter has another value than this one, such as `3` or `between 1 and 4`.
    WrongSum(String),
}

impl WrongRead {
    /// Returns the operations that prove the mistake, the read last.
    pub(super) fn operations(&self) -> Vec<usize> {
        match self.kind {
            WrongReadKind::Lacking(write, _) => vec![write, self.read],
            _ => vec![self.read],
        }
    }

    /// Returns these operations, with the mistake in a few words.
    pub(super) fn proof(&self) -> Proof {
        let what = match &self.kind {
            WrongReadKind::Invented(value) => format!("a read returned {value}, which no client had sent"),
            WrongReadKind::Repeated(value) => format!("a read returned {value} twice"),
            WrongReadKind::Lacking(_, value) => format!("a read lacks {value}, which was confirmed long before"),
            WrongReadKind::WrongSum(sum) => format!("a read returned a wrong sum: it must be {sum}"),
        };
        Proof { operations: self.operations(), what }
    }
}

/// Returns the time after which a fault excuses that this read lacks an old write: [`SPREADING`] before its call.
pub(super) fn spreading_began(read: &Operation) -> Time {
    Time::from_us(read.called.as_us().saturating_sub(SPREADING.as_us()))
}

/// Returns when an operation was answered, and the answer. None if it got no answer or was refused.
pub(super) fn answered(operation: &Operation) -> Option<(Time, &KVSResponse)> {
    let ended = operation.ended.as_ref()?;
    match &ended.outcome {
        Outcome::Ok(response) if response.refusal().is_none() => Some((ended.at, response)),
        _ => None,
    }
}
