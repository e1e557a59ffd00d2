//! The colors of people, terms and shards. Each keeps its color on the stage, in every figure and in the text.

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;

/// The color of requests that wait at a server.
pub(crate) const QUEUE_HUE: &str = "hue2";

/// Returns the color of the client or shard with this number. Its CSS class is this name after `f-`.
pub fn hue(number: u64) -> &'static str {
    ["hue0", "hue1", "hue2", "hue3", "hue4"][(number % 5) as usize]
}

/// Returns the color of a client. Servers have none.
pub fn hue_of_client(config: &ClusterConfig, node: NodeId) -> &'static str {
    node.0.checked_sub(config.servers).map_or("", |index| hue(index.into()))
}

/// Returns the color of a term, a view or a ballot. No person has it.
pub(crate) fn hue_of_term(term: Term) -> &'static str {
    let number = match term {
        Term::Election(term) => term,
        Term::Ranked(term, leader) => 5 * (term % 7) + u64::from(leader.0),
        Term::View(view) => view.into(),
        // The first ballots of five proposers differ, and so do those of one proposer that follow each other.
        Term::Ballot(ballot) => 5 * u64::from(ballot.num.saturating_sub(1)) + u64::from(ballot.proposer_id),
    };
    ["term0", "term1", "term2", "term3", "term4", "term5", "term6"][(number % 7) as usize]
}
