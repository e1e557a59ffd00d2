//! The commands that consensus protocols put in their replicated log.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use core::fmt;

use serde::{Deserialize, Serialize};

use super::members::Members;
use crate::model::{KVSOperation, Request, Value, Write};

/// The content of one slot of a replicated log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogCommand {
    /// No operation. Fills a slot so that later ones can be executed.
    Noop,
    /// One client request.
    Op(Arc<Request>),
    /// Several requests, executed in order.
    Batch(Arc<[Arc<Request>]>),
    /// A new set of voting members. Only Raft uses this.
    Members(Members),
    /// The text of a user-defined command. This variant is only used to display a log in a server's status.
    Custom(Arc<str>),
}

impl LogCommand {
    /// Creates the command that executes `requests`, or a no-op if there are none.
    pub fn from_requests(requests: &[Arc<Request>]) -> Self {
        match requests {
            [] => Self::Noop,
            [one] => Self::Op(one.clone()),
            several => Self::Batch(several.into()),
        }
    }

    /// Returns the requests in the command, in order.
    pub fn requests(&self) -> &[Arc<Request>] {
        match self {
            Self::Noop | Self::Members(_) | Self::Custom(_) => &[],
            Self::Op(request) => core::slice::from_ref(request),
            Self::Batch(requests) => requests,
        }
    }

    /// Whether the command contains this write.
    pub fn carries(&self, write: &Write) -> bool {
        write.is_among(self.requests())
    }

    /// Formats the command for places with little room. A single put is shortened to `x=1`.
    pub fn brief(&self) -> String {
        match self.requests() {
            [only] => only.op.brief(),
            _ => self.to_string(),
        }
    }

    /// Returns the value, if the command is a single put. A cell that is too narrow for more can still show that.
    pub fn put_value(&self) -> Option<&Value> {
        match self.requests() {
            [only] if let KVSOperation::Put(_, value) = &only.op => Some(value),
            _ => None,
        }
    }

    /// Like [`brief`](Self::brief), with only the [gist](crate::model::KVSOperation::gist) of a request.
    pub fn gist(&self) -> String {
        match self.requests() {
            [] => self.to_string(),
            [only] => only.op.gist(),
            several => format!("{} requests", several.len()),
        }
    }

    /// Returns the [gist](Self::gist) as the object of a sentence: `milk`, but `a no-op`.
    pub fn noun(&self) -> String {
        match self {
            Self::Noop => "a no-op".into(),
            Self::Members(_) => "a member list".into(),
            Self::Op(request) => request.op.noun(),
            Self::Batch(_) | Self::Custom(_) => self.gist(),
        }
    }
}

impl fmt::Display for LogCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Members(members) => members.fmt(f),
            Self::Custom(text) => f.write_str(text),
            Self::Noop | Self::Op(_) | Self::Batch(_) => write_requests(f, self.requests()),
        }
    }
}

/// Writes the operations separated by semicolons, or `no-op` if there are none.
fn write_requests(f: &mut fmt::Formatter<'_>, requests: &[Arc<Request>]) -> fmt::Result {
    let Some((first, rest)) = requests.split_first() else {
        return f.write_str("no-op");
    };
    write!(f, "{}", first.op)?;
    rest.iter().try_for_each(|request| write!(f, "; {}", request.op))
}
