//! The colors of people, terms and shards. Each keeps its color on the stage, in every figure and in the text.
//!
//! A color ("hue") is only a name here, such as `hue0`. The style sheets define it, as the CSS class `f-hue0`.

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;

/// The color of requests that wait at a server.
pub(crate) const QUEUE_HUE: &str = "hue2";
/// The color of messages that belong to an election.
pub(crate) const ELECTION_HUE: &str = "hue2";
/// The color of confirmations.
pub(crate) const GOOD_HUE: &str = "good";
/// The gray of anything that has no color of its own.
pub(crate) const MUTED_HUE: &str = "muted";

const HUES: &[&str] = &["hue0", "hue1", "hue2", "hue3", "hue4"];
const TERM_HUES: &[&str] = &["term0", "term1", "term2", "term3", "term4", "term5", "term6"];
/// How many positions in [`TERM_HUES`] a proposer's color advances with each new ballot number (round). With a stride
/// of 5, up to five proposers have different colors within a round, and each proposer changes color from one round to
/// the next.
const ROUND_STRIDE: u64 = 5;

/// Returns the color of the client or shard with this index. The colors repeat after five.
pub fn hue(number: u64) -> &'static str {
    pick(HUES, number)
}

/// Returns the color of a client, or an empty string if `node` is a server.
pub fn hue_of_client(config: &ClusterConfig, node: NodeId) -> &'static str {
    node.0.checked_sub(config.servers).map_or("", |index| hue(index.into()))
}

/// Returns the color of a term, a view or a ballot. Terms have their own palette, so they aren't mistaken for people.
pub(crate) fn hue_of_term(term: Term) -> &'static str {
    let number = match term {
        Term::Election(term) => term,
        Term::Ranked(term, leader) => ROUND_STRIDE * (term % TERM_HUES.len() as u64) + u64::from(leader.0),
        Term::View(view) => view.into(),
        Term::Ballot(ballot) => ROUND_STRIDE * u64::from(ballot.num.saturating_sub(1)) + u64::from(ballot.proposer_id),
    };
    pick(TERM_HUES, number)
}

fn pick(palette: &[&'static str], number: u64) -> &'static str {
    let index = number % palette.len() as u64;
    #[expect(
        clippy::cast_possible_truncation,
        reason = "the index is less than the palette's length"
    )]
    palette[index as usize]
}
