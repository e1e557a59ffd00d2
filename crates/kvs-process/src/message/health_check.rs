//! The messages with which a client that fails over finds a server for its next write.

use core::fmt;

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use super::{Caption, Payload, Pill, RoundContext, Wording};
use crate::model::RequestId;

/// A health check or its reply. Each has the ID of the write that waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
pub enum Message {
    /// Client to server: asks for a reply. Every server sends one, without involving its process.
    HealthCheck(RequestId),
    /// Server to client: the reply.
    Healthy(RequestId),
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.pill().text)
    }
}

impl Payload for Message {}

impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Self::HealthCheck(_) => Pill::new("are you up?"),
            Self::Healthy(_) => Pill::yes("up"),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext { sender, receiver, .. } = *round;
        Some(match self {
            Self::HealthCheck(_) => Caption::new(format!("{sender} asks whether {receiver} is up."))
                .because("A write goes to only one replica, or it could take effect twice."),
            Self::Healthy(_) => Caption::new(format!("{sender} tells {receiver} that it is up."))
                .because("The first replica that replies gets the write."),
        })
    }
}
