//! The messages between the versioned server and its clerks (client libraries). They wrap the usual requests and
//! responses, and add what each side needs to reason about duplicates.

use alloc::sync::Arc;
use core::{fmt, slice};

use kvs_process::message::{Label, Message, Payload};
use kvs_process::model::{Request, Response, Write};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

/// The messages between clerks and servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
pub enum ClerkMessage {
    /// Clerk to server: one attempt at a request.
    #[strum(serialize = "Request")]
    Ask {
        /// The request.
        request: Arc<Request>,
        /// The number of this attempt, from 1. It lets the server distinguish a retry from a network duplicate.
        attempt: u32,
    },
    /// Server to clerk: the result of one attempt.
    #[strum(serialize = "Response")]
    Answer {
        /// The response.
        response: Arc<Response>,
        /// How often the server has crashed. After a crash, it no longer recognizes duplicates of earlier attempts.
        incarnation: u32,
    },
}

impl fmt::Display for ClerkMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ask { request, .. } => request.op.fmt(f),
            Self::Answer { response, .. } => response.result.fmt(f),
        }
    }
}

impl Payload for ClerkMessage {
    fn carries(&self, write: &Write) -> bool {
        self.request()
            .is_some_and(|request| write.is_among(slice::from_ref(request)))
    }

    fn request(&self) -> Option<&Arc<Request>> {
        match self {
            Self::Ask { request, .. } => Some(request),
            Self::Answer { .. } => None,
        }
    }

    fn response(&self) -> Option<&Arc<Response>> {
        match self {
            Self::Ask { .. } => None,
            Self::Answer { response, .. } => Some(response),
        }
    }
}

impl From<ClerkMessage> for Message {
    fn from(message: ClerkMessage) -> Self {
        Self::from_library(message, |message| {
            Label::lazy(message.into(), message).among(Self::common_kinds())
        })
    }
}
