//! The options of the versioned server and of its clerks.

use kvs_process::options::{CLIENTS, CLUSTER, RuleSet, SAFETY, choices, options, rules};
use kvs_process::process::Mark;
use kvs_process::random::Probability;

use crate::storage::engine::EngineOptions;

/// The clerk has reported a refused retry as a success. This is unsafe, because the conflict may come from another
/// client's write.
pub const TAKEN_FOR_SUCCESS: Mark = Mark("took a refused retry for the success of its write");

options! {
    /// The options of a server of versioned values.
    #[derive(Copy)]
    pub struct VersionedOptions {
        /// Where the server keeps its data: in memory, in a flat file, or in an embedded database (a log and sorted
        /// tables). The last two are on disk. Data in memory is lost in a crash.
        #[option(CLUSTER.named("engine", "Storage engine"))]
        pub engine: EngineOptions = EngineOptions::Memory,
        /// The chance that the server executes a request but drops the reply.
        #[option(CLUSTER.named("reply-loss", "Server reply loss"))]
        pub reply_loss: Probability = Probability::NEVER,
        /// On: a version also records how many times the store has started over. Off: versions start from 1 again, so
        /// one version can mean two values.
        #[option(SAFETY.named("generations", "Versions count restarts"))]
        pub counts_generations: bool = true,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}

rules! {
    /// The safety rules of the versioned server.
    pub enum Rule {
        /// On: the server ignores duplicate messages created by the network. Off: it executes them. A restart makes it
        /// forget which messages it has seen.
        DropCopies = ("drop-copies", "Server drops duplicates", "executed a duplicate or outdated message"),
    }
}

impl VersionedOptions {
    /// Whether the engine stores its data on disk, so that acknowledged writes are expected to survive a crash.
    pub fn is_persistent(&self) -> bool {
        self.engine != EngineOptions::Memory
    }
}

options! {
    /// Options of a clerk.
    pub struct ClerkOptions {
        /// The chance that a client drops its own request instead of sending it.
        #[option(CLIENTS.named("request-loss", "Client request loss"))]
        pub request_loss: Probability = Probability::NEVER,
        /// On: a client that sent its request only once treats a refusal as final. Off: it reports the outcome as
        /// unknown, because the network may have duplicated the request.
        #[option(SAFETY.named("assume-no-dup", "Clients expect no duplicates"))]
        pub assumes_no_copies: bool = true,
        /// A server may refuse a retry because the first attempt has succeeded. Unknown: the client reports that the
        /// outcome is unknown. Taken for success: it reports success, and may mistake another client's write for its
        /// own.
        #[option(SAFETY.named("recovery", "Refused after a retry").marked(TAKEN_FOR_SUCCESS))]
        pub recovery: Recovery = Recovery::Unknown,
    }
}

choices! {
    /// How a clerk interprets a version conflict on a retry.
    pub enum Recovery {
        /// As unknown: the new version may be the clerk's own write or another client's.
        Unknown = ("unknown", "Unknown"),
        /// As success: the clerk assumes that the new version is its own write. Not safe.
        TakenForSuccess = ("false-recovery", "Taken for success"),
    }
}
