//! The roles that a configuration assigns to its nodes.

/// The role of a node, which is fixed for a whole run.
///
/// For roles that change during a run, such as leader and follower, see [`ServerRole`](crate::status::ServerRole).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Serves client requests and stores values.
    Server,
    /// Forwards client requests.
    Proxy,
    /// Proposes the next commands.
    Proposer,
    /// Votes on proposals.
    Acceptor,
    /// Executes the decided commands.
    Replica,
    /// Decides which server is primary.
    ViewService,
    /// Gives out timestamps for transactions.
    TimestampServer,
    /// Sends requests.
    Client,
}

impl Role {
    /// Returns the name that users see.
    pub fn title(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Proxy => "proxy",
            Self::Proposer => "proposer",
            Self::Acceptor => "acceptor",
            Self::Replica => "replica",
            Self::ViewService => "view service",
            Self::TimestampServer => "timestamp server",
            Self::Client => "client",
        }
    }
}
