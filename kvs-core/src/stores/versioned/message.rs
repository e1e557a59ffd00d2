//! The messages between the versioned server and its clerks (client libraries). They wrap the usual requests and
//! responses, and add what each side needs to reason about duplicates.

use alloc::sync::Arc;

use kvs_process::model::{Request, Response};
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
