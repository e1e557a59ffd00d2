//! How the messages of the versioned store are shown.

use alloc::sync::Arc;
use core::{fmt, slice};

use kvs_process::message::{Label, Message, Payload};
use kvs_process::model::{Request, Response, Write};

use super::ClerkMessage;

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
