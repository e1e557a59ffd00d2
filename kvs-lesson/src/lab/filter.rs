//! Filters with which a test script picks the messages to deliver, duplicate or drop.
//!
//! For example, `link(S1, S2).kind("Prepare")` matches the `Prepare` messages from S1 to S2.

use kvs_sim::Pattern;

use crate::lab::server::TestServer;

/// Matches messages by sender, receiver and kind. A field that is `None` matches anything.
#[derive(Clone, Copy, Default)]
pub(crate) struct MessageFilter {
    from: Option<TestServer>,
    to: Option<TestServer>,
    kind: Option<&'static str>,
}

impl MessageFilter {
    /// Narrows the filter to one kind of message. For messages between servers, `kind` is the name of an enum variant.
    pub(crate) fn kind(self, kind: &'static str) -> Self {
        Self {
            kind: Some(kind),
            ..self
        }
    }

    pub(super) fn to_pattern(self) -> Pattern {
        Pattern {
            kind: self.kind.map(Into::into),
            from: self.from.map(|server| server.0),
            to: self.to.map(|server| server.0),
        }
    }
}

/// Matches all messages from `server`.
pub(crate) fn sent_by(server: TestServer) -> MessageFilter {
    MessageFilter {
        from: Some(server),
        ..MessageFilter::default()
    }
}

/// Matches the messages from one server to another, in that direction only.
pub(crate) fn link(from: TestServer, to: TestServer) -> MessageFilter {
    MessageFilter {
        to: Some(to),
        ..sent_by(from)
    }
}

/// Matches the requests from clients to `server`.
pub(crate) fn requests_to(server: TestServer) -> MessageFilter {
    MessageFilter {
        to: Some(server),
        ..MessageFilter::default()
    }
    .kind("Request")
}

/// Matches all replies to clients.
pub(crate) fn replies() -> MessageFilter {
    MessageFilter::default().kind("Response")
}
