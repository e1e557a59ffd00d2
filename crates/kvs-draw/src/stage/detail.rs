//! How much a stage shows of each server.

use super::options::StageOptions;

/// No more servers than this get cards.
pub(super) const CARDS_MAX: usize = 24;
/// The most servers that all talk to each other, such as replicas, whose links get wires.
pub(super) const WIRED_PEERS_MAX: usize = 3;

/// How much the cards show. What an author has chosen is shown down to [`Essential`](Self::Essential).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    /// The servers have no cards.
    Dots,
    /// Small names, and no state. A few servers may still show their data.
    Name,
    /// The one row that matters most for the server's role, and its state.
    Essential,
    /// Every kind of row, in few words.
    Brief,
    Full,
}

impl Detail {
    pub(super) const DESCENDING: [Self; 5] = [Self::Full, Self::Brief, Self::Essential, Self::Name, Self::Dots];

    /// Returns the most keys that keep a place on a card. With more, their blanks would crowd out the values.
    pub(super) fn key_slots_max(self, options: &StageOptions) -> usize {
        let usual = match self {
            Self::Full => 6,
            Self::Brief if options.is_scene => 6,
            Self::Brief => 2,
            Self::Essential | Self::Name | Self::Dots => 1,
        };
        options.cards.keys.len().max(usual)
    }
}
