use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use crate::model::{Request, Response};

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
