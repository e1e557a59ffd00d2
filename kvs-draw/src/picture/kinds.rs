//! The look of each kind of message: its color and its purpose.

use kvs_core::server::Message;

/// The look of a kind of message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// The kind's name.
    pub kind: &'static str,
    /// The CSS class that sets the color.
    pub class: &'static str,
    /// Its purpose, in a few words, for the help.
    pub meaning: &'static str,
}

impl Look {
    const fn new(kind: &'static str, class: &'static str, meaning: &'static str) -> Self {
        Self { kind, class, meaning }
    }
}

/// The page's name for an `AppendEntries` without entries.
const HEARTBEAT: &str = "Heartbeat";

/// The look of all kinds that have none of their own.
const OTHER: Look = Look::new("Message", "mail", "a message between the servers of an example, or of your program");

/// All looks, in the order of the help.
pub const LOOKS: &[Look] = &[
    Look::new("Request", "request", "a client's request"),
    Look::new("Response", "response", "a server's reply"),
    Look::new("Mail", "mail", "direct mail: a change, sent to all others at once"),
    Look::new("Rumor", "rumor", "a rumor: the sender's recent changes"),
    Look::new("RumorAck", "ack", "the reply to a rumor: was it new?"),
    Look::new("Digest", "syn", "anti-entropy: a summary of all the sender's data"),
    Look::new("DigestReply", "reply", "anti-entropy: what differs"),
    Look::new("MissingData", "fin", "anti-entropy: the requested data"),
    Look::new("View", "view", "a new shard map"),
    Look::new("ViewRequest", "view", "asks for a newer shard map"),
    Look::new("Handoff", "handoff", "keys that move to their new owner"),
    Look::new("HandoffAck", "handoff", "the keys were received"),
    Look::new("HandoffRequest", "handoff", "asks the old owner for keys"),
    Look::new("WrongShard", "wrong", "wrong shard: another server owns the key"),
    Look::new("Lost", "wrong", "a shard is gone with its data"),
    Look::new("Redirect", "wrong", "sends the client to another server"),
    Look::new("Proxy", "request", "a forwarded request"),
    Look::new("PreVote", "view", "pre-vote: would you vote for me?"),
    Look::new("PreVoteReply", "ack", "pre-vote: yes or no"),
    Look::new("RequestVote", "view", "a candidate asks for a vote"),
    Look::new("VoteReply", "ack", "a vote, or a refusal"),
    Look::new("AppendEntries", "mail", "the leader's new log entries"),
    Look::new(HEARTBEAT, "ack", "the sender is up; in Raft, AppendEntries without entries"),
    Look::new("AppendReply", "ack", "how far the follower's log matches"),
    Look::new("InstallSnapshot", "handoff", "a snapshot for a follower too far behind to catch up from the log"),
    Look::new("Forward", "mail", "a replica sends a request to the others"),
    Look::new("Proposal", "rumor", "the request that a replica proposes for a slot"),
    Look::new("State", "syn", "round 1: did a majority propose the same request?"),
    Look::new("Vote", "reply", "round 2: what a majority has said, or ? without one"),
    Look::new("Decision", "handoff", "the decision for a slot"),
    Look::new("AskProposal", "ack", "asks for the decided request"),
    Look::new("GiveProposal", "ack", "the decided request"),
    Look::new("CatchUp", "fin", "asks for missed decisions"),
    Look::new("CatchUpReply", "fin", "the missed decisions"),
    Look::new("Ping", "ack", "a ping: the server is up"),
    Look::new("ViewReply", "view", "a new view: the primary and its backups"),
    Look::new("GetView", "view", "asks for a newer view"),
    Look::new("Replicate", "mail", "the primary's next operation"),
    Look::new("ReplicateAck", "ack", "the backup has applied it"),
    Look::new("GetOperations", "ack", "asks for a missing operation"),
    Look::new("OldView", "wrong", "rejected: there is a newer view"),
    Look::new("StateTransfer", "handoff", "the primary's complete state"),
    Look::new("StateTransferAck", "handoff", "the state was received"),
    Look::new("GetViewState", "handoff", "asks for the state"),
    Look::new("Propose", "request", "the proxy forwards a request"),
    Look::new("NotLeader", "wrong", "rejected: another node leads"),
    Look::new("P1a", "view", "phase 1: asks acceptors to promise this ballot"),
    Look::new("P1b", "view", "phase 1: a promise with all accepted values, or a rejection"),
    Look::new("P2a", "rumor", "phase 2: asks acceptors to accept a value for a slot"),
    Look::new("P2b", "ack", "phase 2: accepted, or rejected"),
    Look::new("Decide", "handoff", "the chosen value of a slot"),
    Look::new("IAmLeader", "view", "the leader's heartbeat"),
    Look::new("Applied", "ack", "how far a replica has executed the log"),
    Look::new("Truncate", "fin", "deletes slots that are in snapshots"),
    Look::new("Learn", "syn", "asks for chosen slots"),
    Look::new("LearnReply", "reply", "chosen slots, or a snapshot"),
    Look::new("ReadIndex", "syn", "for a read: asks acceptors for their newest slot"),
    Look::new("ReadIndexReply", "reply", "an acceptor's promise and its newest slot"),
    Look::new("ReadAt", "request", "a read that a replica answers after a certain slot"),
    Look::new("Lease", "syn", "asks an acceptor for a lease"),
    Look::new("LeaseGrant", "reply", "a lease: the acceptor follows no other leader for a while"),
    Look::new("Prepare", "mail", "the primary's next operation, with its view"),
    Look::new("PrepareOk", "ack", "a replica has stored everything up to this slot"),
    Look::new("Commit", "rumor", "the primary's heartbeat"),
    Look::new("StartViewChange", "view", "starts a view change"),
    Look::new("DoViewChange", "view", "a vote for the new primary, with the replica's log"),
    Look::new("StartView", "handoff", "the new view begins with this log"),
    Look::new("Recovery", "syn", "a restarted replica asks for its state"),
    Look::new("RecoveryResponse", "reply", "the current view; from the primary, also its log"),
    Look::new("GetState", "syn", "asks for missing operations"),
    Look::new("NewState", "reply", "the missing operations"),
    Look::new("Query", "syn", "asks for a replica's value and tag"),
    Look::new("QueryReply", "reply", "the replica's value and tag"),
    Look::new("Update", "mail", "a value to store, with its tag"),
    Look::new("UpdateAck", "ack", "the value, or a newer one, is stored"),
    Look::new("Subscribe", "request", "a client subscribes to changes"),
    Look::new("Unsubscribe", "request", "a client unsubscribes"),
    Look::new("Notify", "response", "a notification of a change"),
    OTHER,
];

/// Returns the look of a kind of message.
pub fn look(kind: &str) -> Look {
    LOOKS.iter().copied().find(|look| look.kind == kind).unwrap_or(OTHER)
}

/// Returns the look of a message. Heartbeats have a look of their own, whatever their kind.
pub fn look_of(message: &Message) -> Look {
    let label = message.label();
    look(if label.is_idle { HEARTBEAT } else { &label.kind })
}
