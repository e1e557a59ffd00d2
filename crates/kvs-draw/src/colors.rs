//! The colors of people, terms and shards. Each keeps its color on the stage, in every figure and in the text.
//!
//! A color ("hue") is only a name here, such as `hue0`. The style sheets define it, as the CSS class `f-hue0`.

pub use kvs_layout::Hue;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;

/// The color of requests that wait at a server.
pub(crate) const QUEUE_HUE: Hue = Hue::Hue2;
/// The color of confirmations.
pub(crate) const GOOD_HUE: Hue = Hue::Good;
/// The color of faults and wrong answers.
pub(crate) const BAD_HUE: Hue = Hue::Bad;
/// The gray of anything that has no color of its own.
pub(crate) const MUTED_HUE: Hue = Hue::Muted;

const HUES: &[Hue] = &[Hue::Hue0, Hue::Hue1, Hue::Hue2, Hue::Hue3, Hue::Hue4];
const TERM_HUES: &[Hue] = &[
    Hue::Term0,
    Hue::Term1,
    Hue::Term2,
    Hue::Term3,
    Hue::Term4,
    Hue::Term5,
    Hue::Term6,
];
/// How many positions in [`TERM_HUES`] a proposer's color advances with each new ballot number (round). With a stride
/// of 5, up to five proposers have different colors within a round, and each proposer changes color from one round to
/// the next.
const ROUND_STRIDE: u64 = 5;

/// Returns the color of the client or shard with this index. The colors repeat after five.
pub fn hue(number: u64) -> Hue {
    pick(HUES, number)
}

/// Returns the color of a client, or [`Hue::None`] if `node` is a server.
pub fn hue_of_client(config: &ClusterConfig, node: NodeId) -> Hue {
    node.0
        .checked_sub(config.servers)
        .map_or(Hue::None, |index| hue(index.into()))
}

/// Returns the color of a term, a view or a ballot. Terms have their own palette, so they aren't mistaken for people.
pub(crate) fn hue_of_term(term: Term) -> Hue {
    let number = match term {
        Term::Election(term) => term,
        Term::Ranked(term, leader) => ROUND_STRIDE * (term % TERM_HUES.len() as u64) + u64::from(leader.0),
        Term::View(view) => view.into(),
        Term::Ballot(ballot) => ROUND_STRIDE * u64::from(ballot.num.saturating_sub(1)) + u64::from(ballot.proposer_id),
    };
    pick(TERM_HUES, number)
}

fn pick(palette: &[Hue], number: u64) -> Hue {
    let index = number % palette.len() as u64;
    #[expect(
        clippy::cast_possible_truncation,
        reason = "the index is less than the palette's length"
    )]
    palette[index as usize]
}
