//! The roles that servers report in their status, across all protocols.

use serde::Deserialize;
use strum::IntoStaticStr;

/// A server's current role in its protocol. Unlike the configured [`Role`](crate::store::Role), it can change during a
/// run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, Deserialize)]
#[strum(serialize_all = "lowercase")]
pub enum ServerRole {
    /// Has been elected.
    Leader,
    /// Waits for a leader's messages.
    Follower,
    /// Asks whether it could win an election.
    #[strum(serialize = "pre-candidate")]
    PreCandidate,
    /// Asks for votes or promises.
    Candidate,
    /// Receives the log, but does not vote yet.
    Learner,
    /// Has not joined the cluster yet, or has left it.
    #[strum(serialize = "not a member")]
    NotAMember,
    /// Decides the order of requests in primary-backup replication.
    Primary,
    /// Copies the primary's requests.
    Backup,
    /// Is neither primary nor backup.
    Idle,
    /// Is the first server of a chain.
    Head,
    /// Is between the ends of a chain.
    Middle,
    /// Is the last server of a chain.
    Tail,
    /// Is the only server of a chain.
    #[strum(serialize = "head and tail")]
    HeadAndTail,
    /// Executes decided requests.
    Replica,
    /// Votes on proposals.
    Acceptor,
    /// Passes requests on.
    Proxy,
    /// Decides which server is the primary.
    #[strum(serialize = "view service")]
    ViewService,
    /// Gives out timestamps.
    #[strum(serialize = "timestamp server")]
    TimestampServer,
    /// Decides whether a transaction commits.
    Coordinator,
    /// Votes on a transaction, and follows the decision.
    Participant,
}

impl ServerRole {
    /// Whether this is the role of a leader, a primary or the head of a chain.
    pub fn is_leading(self) -> bool {
        matches!(self, Self::Leader | Self::Primary | Self::Head | Self::HeadAndTail)
    }

    /// Returns the role's name in lower case.
    pub fn name(self) -> &'static str {
        self.into()
    }
}
