/// The role of a node.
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
    /// The title on the page.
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
