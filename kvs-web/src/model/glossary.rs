//! The terms that a caption explains. A test of the book checks that its glossary begins with the same words.

/// A word of captions that a newcomer may not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Term {
    /// The word in lower case.
    word: &'static str,
    /// The title of its entry in the glossary, such as `Stale read`.
    pub title: &'static str,
    /// One sentence of Markdown.
    pub definition: &'static str,
}

/// All terms.
pub const TERMS: [Term; 14] = [
    Term::new("acceptor", "Acceptor", "A server that votes in Paxos."),
    Term::new("ballot", "Ballot", "A numbered attempt to get a value chosen in Paxos."),
    Term::new(
        "candidate",
        "Candidate",
        "A Raft server that has begun a new term, and asks the others for their votes.",
    ),
    Term::new(
        "gossip",
        "Gossip",
        "Replicas pass their news on to a few random others, which do the same.",
    ),
    Term::new(
        "heartbeat",
        "Heartbeat",
        "A periodic message that shows its sender is up.",
    ),
    Term::new("majority", "Majority", "More than half of all servers."),
    Term::new(
        "quorum",
        "Quorum",
        "A set of replicas that is large enough for a read or a write.",
    ),
    Term::new(
        "replica",
        "Replica",
        "One of several servers that have a copy of the same data.",
    ),
    Term::new(
        "shard",
        "Shard",
        "A subset of the keys, along with the servers that store them.",
    ),
    Term::new(
        "sibling",
        "Siblings",
        "Values of one key that were written concurrently.",
    ),
    Term::new("slot", "Slot", "A position in a Paxos log."),
    Term::new(
        "stale",
        "Stale read",
        "A read misses a write that was confirmed before the read began.",
    ),
    Term::new("term", "Term", "A numbered period with at most one leader."),
    Term::new(
        "tombstone",
        "Tombstone",
        "A note that a value was deleted, so that a merge doesn't bring it back.",
    ),
];

impl Term {
    const fn new(word: &'static str, title: &'static str, definition: &'static str) -> Self {
        Self {
            word,
            title,
            definition,
        }
    }

    /// Finds the term for a word in lower case, which may end in an extra `s`.
    pub fn for_word(word: &str) -> Option<Self> {
        let stem = word.strip_suffix('s').unwrap_or(word);
        TERMS.into_iter().find(|term| term.word == stem)
    }
}
