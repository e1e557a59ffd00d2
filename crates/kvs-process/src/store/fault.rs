//! The kinds of fault that can occur in a simulated run.
//!
//! A [`Claim`](super::Claim) lists the faults that void a guarantee, and a search for bugs has a set of [`Faults`] that
//! it may inject. The simulator also classifies the inputs of a run by these kinds.
//!
//! A new fault also needs three things in `crates/kvs-sim/src`: an `Input`, its effect in `world`, and its use in
//! `explore/random`.

use core::fmt;

use serde::{Deserialize, Serialize};

/// A kind of fault.
///
/// A search can inject the kinds in [`Faults::INJECTABLE`]. Most other kinds are consequences of injected faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Fault {
    /// A server crashes, and restarts with the data on its disk. Any number of servers can be down at once.
    Crash,
    /// A server crashes and loses its disk.
    Wipe,
    /// The wall clock of a node is wrong.
    Skew,
    /// Two writes to the same key happen so close together that they may get the same timestamp.
    Tie,
    /// Clocks run at different speeds. Leases tolerate a difference of 10%, and a search stays within that bound.
    Drift,
    /// A client switches servers. In a search, half of all requests bypass the router and go to a random server.
    Roaming,
    /// Servers join or leave, and keys move to other servers.
    Resharding,
    /// So many servers have crashed and lost their in-memory state that the others cannot continue.
    LostMemory,
    /// A server's disk is damaged, by a [flipped bit](Self::FlippedBit) or a [damaged file](Self::DamagedFile), so the
    /// server may be unable to start.
    DamagedDisk,
    /// A bit flips on a disk. A search does this to only one of the servers.
    FlippedBit,
    /// A server crashes, and one of its files is zeroed, truncated or removed. A search does this to only one of the
    /// servers.
    DamagedFile,
    /// During [`Resharding`](Self::Resharding), the new view is announced to only some of the servers. The others have
    /// to learn about it from the messages they receive.
    PartialView,
    /// A shard is declared lost, so its keys will never be handed over to their new owners.
    LostShard,
    /// All links between two groups of nodes are cut.
    Partition,
    /// The link between two nodes is cut, in one or both directions.
    CutLink,
    /// A message is lost. Allowing this fault also lets a search delay individual messages, or deliver them early.
    Loss,
    /// A message arrives twice.
    Duplicate,
    /// Messages are held back. A search delays all messages of one kind on one link, so that they arrive several terms
    /// or views late.
    Delay,
    /// Links become slower. If [`Loss`](Self::Loss) or [`Duplicate`](Self::Duplicate) is allowed as well, the links
    /// also lose or duplicate a fraction of their messages.
    BadLinks,
    /// A server stops for a while, as in a long garbage collection.
    Pause,
    /// A server becomes slow. If the store supports concurrent requests, clients also send requests at a fixed rate.
    Overload,
    /// A timer fires early, so that an election or a resend races with messages.
    EarlyTimer,
}

impl Fault {
    /// All kinds, in order.
    pub const ALL: [Self; 22] = [
        Self::Crash,
        Self::Wipe,
        Self::Skew,
        Self::Tie,
        Self::Drift,
        Self::Roaming,
        Self::Resharding,
        Self::LostMemory,
        Self::DamagedDisk,
        Self::FlippedBit,
        Self::DamagedFile,
        Self::PartialView,
        Self::LostShard,
        Self::Partition,
        Self::CutLink,
        Self::Loss,
        Self::Duplicate,
        Self::Delay,
        Self::BadLinks,
        Self::Pause,
        Self::Overload,
        Self::EarlyTimer,
    ];

    /// Returns the name on the command line and in the summary of a search, such as `cut-link`.
    pub fn name(self) -> &'static str {
        self.texts().name
    }

    /// Returns a clause saying that this fault doesn't happen, such as `no server crashes`.
    pub fn condition(self) -> &'static str {
        self.texts().condition
    }

    fn texts(self) -> FaultTexts {
        let (name, noun_phrase, condition) = match self {
            Self::Crash => ("crash", "a crash", "no server crashes"),
            Self::Wipe => ("wipe", "a lost disk", "no disk is lost"),
            Self::Skew => ("skew", "clock skew", "all clocks are accurate"),
            Self::Tie => (
                "tie",
                "writes that can have the same timestamp",
                "no two writes get the same timestamp",
            ),
            Self::Drift => (
                "drift",
                "clocks that run at different speeds",
                "all clocks run at the same speed",
            ),
            Self::Roaming => (
                "roaming",
                "a client that switches servers",
                "each client sticks to one server",
            ),
            Self::Resharding => (
                "resharding",
                "keys that move to other servers",
                "no keys move to other servers",
            ),
            Self::LostMemory => (
                "lost-memory",
                "a crash of too many servers",
                "enough servers keep their memory",
            ),
            Self::DamagedDisk => ("damaged-disk", "a damaged disk", "no disk is damaged"),
            Self::FlippedBit => ("flipped-bit", "a flipped bit on a disk", "no bit flips on a disk"),
            Self::DamagedFile => ("damaged-file", "a damaged file", "no file is damaged"),
            Self::PartialView => (
                "partial-view",
                "a view that only some servers get",
                "all servers get each view",
            ),
            Self::LostShard => ("lost-shard", "a lost shard", "no shard is lost"),
            Self::Partition => ("partition", "a partition", "there is no partition"),
            Self::CutLink => ("cut-link", "a cut link", "no link is cut"),
            Self::Loss => ("loss", "a lost message", "no message is lost"),
            Self::Duplicate => ("duplicate", "a duplicated message", "no message arrives twice"),
            Self::Delay => ("delay", "a delay", "no message is held"),
            Self::BadLinks => ("bad-links", "slower or lossy links", "no link gets worse"),
            Self::Pause => ("pause", "a pause", "no server pauses"),
            Self::Overload => ("overload", "a slow server", "no server is overloaded"),
            Self::EarlyTimer => ("early-timer", "an early timer", "no timer fires early"),
        };
        FaultTexts {
            name,
            noun_phrase,
            condition,
        }
    }
}

/// The three ways to refer to a fault in text.
struct FaultTexts {
    name: &'static str,
    noun_phrase: &'static str,
    condition: &'static str,
}

/// Prints a noun phrase: `a lost disk`.
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.texts().noun_phrase)
    }
}

/// A set of [`Fault`]s, stored as one bit for each kind.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Faults(u32);

impl Faults {
    /// The empty set.
    pub const NONE: Self = Self(0);
    /// The kinds that a search can inject.
    pub const INJECTABLE: Self =
        Self::new(&Fault::ALL).without(&[Fault::Tie, Fault::LostMemory, Fault::DamagedDisk, Fault::LostShard]);

    /// Returns the set of these kinds.
    pub const fn new(mut faults: &[Fault]) -> Self {
        let mut bits = 0;
        // A `const fn` can't use a `for` loop.
        while let [fault, rest @ ..] = faults {
            bits |= 1 << *fault as u32;
            faults = rest;
        }
        Self(bits)
    }

    /// Returns the set with these kinds added.
    #[must_use]
    pub const fn with(self, faults: &[Fault]) -> Self {
        Self(self.0 | Self::new(faults).0)
    }

    /// Returns the set with these kinds removed.
    #[must_use]
    pub const fn without(self, faults: &[Fault]) -> Self {
        Self(self.0 & !Self::new(faults).0)
    }

    /// Returns the kinds that are in this set, but not in `other`.
    #[must_use]
    pub const fn difference(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Whether the set has this kind.
    pub const fn contains(self, fault: Fault) -> bool {
        self.0 & (1 << fault as u32) != 0
    }

    /// Returns the kinds in the order of [`Fault::ALL`].
    pub fn iter(self) -> impl Iterator<Item = Fault> {
        Fault::ALL.into_iter().filter(move |fault| self.contains(*fault))
    }
}

impl FromIterator<Fault> for Faults {
    fn from_iter<I: IntoIterator<Item = Fault>>(faults: I) -> Self {
        faults.into_iter().fold(Self::NONE, |set, fault| set.with(&[fault]))
    }
}

impl fmt::Debug for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}
