//! Fits what a server has to show onto its card.

use strum::IntoStaticStr;

use crate::geometry::point;
use crate::markup::{Element, element};
use crate::stage::layout::CardSize;
use crate::stage::shapes::FONT_SIZE_MIN;
use crate::stage::token::Token;

/// The room between two tokens, in ems.
const GAP_EMS: f64 = 0.25;
/// A row that would have to shrink to less than this share of the card's font size gets a shorter wording.
const SHRINK_MIN: f64 = 0.75;

/// The topic of a card's section. A card without enough rows drops the last topics first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Topic {
    Fault,
    /// A field that the scene's author has asked for.
    Field,
    Values,
    /// The role of a server that is running for leader.
    Candidacy,
    Wait,
    Log,
    Role,
    Activity,
    Clock,
    /// The goal of the server's wait, such as committing a slot.
    Goal,
}

struct Section {
    topic: Topic,
    /// The ways to say it, from the most detailed to the shortest.
    wordings: Vec<Vec<Token>>,
}

/// The rows below a server's name.
pub(super) struct Card {
    size: CardSize,
    sections: Vec<Section>,
}

impl Card {
    pub(super) fn new(size: CardSize) -> Self {
        Self {
            size,
            sections: Vec::new(),
        }
    }

    /// Adds a section below the others. `wordings` go from the most detailed to the shortest.
    pub(super) fn add(&mut self, topic: Topic, wordings: Vec<Vec<Token>>) {
        self.sections.push(Section { topic, wordings });
    }

    /// Like [`add`](Self::add), for wordings that are one token each.
    pub(super) fn add_one_of(&mut self, topic: Topic, tokens: &[Token]) {
        self.add(topic, tokens.chunks(1).map(<[Token]>::to_vec).collect());
    }

    /// Whether these tokens fit into one row without shrinking.
    pub(super) fn has_room_for(&self, tokens: &[Token]) -> bool {
        ems(tokens) * self.size.font_size <= self.size.inner_width()
    }

    pub(super) fn draw(&self) -> Vec<Element> {
        let mut elements = Vec::new();
        for (index, (topic, tokens)) in self.rows().into_iter().enumerate() {
            let font_size = (self.size.inner_width() / ems(tokens)).min(self.size.font_size);
            let mut left = self.size.middle_of_row(index + 1) - point(ems(tokens) * font_size / 2.0, 0.0);
            let mut row = element("g").with("data-topic", <&str>::from(topic));
            for token in tokens {
                row = row.child(token.draw(left + point(token.ems() * font_size / 2.0, 0.0), font_size));
                left.x += (token.ems() + GAP_EMS) * font_size;
            }
            elements.push(row);
        }
        elements
    }

    /// Hands out the rows by importance. Fields and values may take several, as long as one is left for the others.
    fn rows(&self) -> Vec<(Topic, &[Token])> {
        let mut order: Vec<usize> = (0..self.sections.len()).collect();
        order.sort_by_key(|index| self.sections[*index].topic);

        let mut rows = vec![Vec::new(); order.len()];
        let mut free = self.size.rows;
        for (rank, &index) in order.iter().enumerate() {
            let Section { topic, wordings } = &self.sections[index];
            let spare = free.saturating_sub(order.len() - rank);
            let wanted = if matches!(topic, Topic::Field | Topic::Values) {
                1 + spare
            } else {
                1
            };

            let wrapped = wordings.iter().find_map(|tokens| self.fit(tokens, wanted.min(free)));
            for tokens in wrapped.unwrap_or_default() {
                rows[index].push((*topic, tokens));
                free -= 1;
            }
        }
        rows.concat()
    }

    /// Breaks tokens into at most `rows_max` rows, in a smaller font if necessary.
    fn fit<'a>(&self, tokens: &'a [Token], rows_max: usize) -> Option<Vec<&'a [Token]>> {
        let smallest = (self.size.font_size * SHRINK_MIN).max(FONT_SIZE_MIN);
        [self.size.font_size, smallest]
            .into_iter()
            .filter_map(|font_size| wrap(tokens, self.size.inner_width() / font_size))
            .find(|rows| rows.len() <= rows_max)
    }
}

/// Breaks tokens into rows of `room` ems. Returns `None` if a single token is wider than that.
fn wrap(mut tokens: &[Token], room: f64) -> Option<Vec<&[Token]>> {
    let mut rows = Vec::new();
    while !tokens.is_empty() {
        let count = (1..=tokens.len())
            .take_while(|count| ems(&tokens[..*count]) <= room)
            .last()?;
        rows.push(tokens.split_off(..count)?);
    }
    Some(rows)
}

fn ems(tokens: &[Token]) -> f64 {
    tokens.iter().map(|token| token.ems() + GAP_EMS).sum::<f64>() - GAP_EMS
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(width: f64, rows: usize) -> Vec<String> {
        let mut card = Card::new(CardSize {
            font_size: 12.0,
            gap: point(0.0, 0.0),
            width,
            rows,
        });
        card.add_one_of(
            Topic::Role,
            &["leader, term 2", "leader"].map(|words| Token::muted(words.into())),
        );
        card.add_one_of(Topic::Values, &[Token::muted("milk".into())]);
        card.rows().iter().map(|(_, tokens)| tokens[0].words.clone()).collect()
    }

    #[test]
    fn a_large_card_shows_everything_in_order() {
        assert_eq!(shown(120.0, 2), ["leader, term 2", "milk"]);
    }

    #[test]
    fn a_narrow_card_takes_the_shorter_wording() {
        assert_eq!(shown(60.0, 2), ["leader", "milk"]);
    }

    #[test]
    fn a_low_card_keeps_what_matters_most() {
        assert_eq!(shown(120.0, 1), ["milk"]);
    }
}
