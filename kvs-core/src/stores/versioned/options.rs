//! The options of the server of versioned values.

use kvs_process::options::{CLUSTER, RuleSet, SAFETY, options, rules};
use kvs_process::random::Probability;

use crate::storage::engine::EngineOptions;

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
