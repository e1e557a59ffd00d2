use alloc::sync::Arc;
use core::{fmt, slice};

use kvs_process::message::{Label, Message, Payload};
use kvs_process::model::{Request, Response, Write};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

/// The messages between clerks and servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
pub enum ClerkMessage {
    /// A request.
    #[strum(serialize = "Request")]
    Ask {
        /// The request.
        request: Arc<Request>,
        /// The number of this attempt, from 1.
        attempt: u32,
    },
    /// A response.
    #[strum(serialize = "Response")]
    Answer {
        /// The response.
        response: Arc<Response>,
        /// The server's incarnation: how often it has crashed.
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
        self.request().is_some_and(|request| write.is_among(slice::from_ref(request)))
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
        Self::of_library(message, |message| Label::lazy(message.into(), message).among(Self::common_kinds()))
    }
}
