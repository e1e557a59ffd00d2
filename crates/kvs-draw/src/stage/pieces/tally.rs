//! Draws tallies: a seat for each answer that a server needs, with the initials of those that have answered.

use kvs_explain::rounds::Tally;
use kvs_process::process::NodeId;

use super::pen::Pen;
use super::text::{Anchor, FONT_SIZE_MIN, Phrase, text};
use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::servers::status::reachable_count;
use crate::stage::shapes::{CROSS_PATH, circle, group, path};
use crate::stage::style::{Class, Styled};

/// The diameter of a seat, if its tally has a line to itself.
const SEAT_EMS: f64 = 1.25;
/// The same if it has two lines.
const LARGE_SEAT_EMS: f64 = 1.42;
const GAP: f64 = 2.0;
/// The share of the row that the seats may take.
const SEATS_SHARE_MAX: f64 = 0.6;
/// Words with which a shortened label must not end.
const JOINING_WORDS: [&str; 10] = ["a", "entry", "for", "in", "of", "on", "slot", "term", "the", "to"];

/// Draws one tally into each line. A single tally on two lines has its count on the first, and its label on the second.
pub(super) fn draw(pen: &Pen<'_>, tallies: &[Tally], lines: &[Area]) -> Element {
    let footer = element("g").key("tallies").with("data-topic", "tally");
    let drawing = |tally| TallyDrawing { pen, tally };
    if let ([tally], [upper, lower]) = (tallies, lines) {
        return footer.child(drawing(tally).on_two_lines(*upper, *lower));
    }
    let rows = tallies.iter().zip(lines);
    footer.children(rows.map(|(tally, line)| drawing(tally).on_one_line(*line)))
}

struct TallyDrawing<'a> {
    pen: &'a Pen<'a>,
    tally: &'a Tally,
}

impl TallyDrawing<'_> {
    fn on_two_lines(&self, upper: Area, lower: Area) -> Element {
        let (seats, beside) = self.seats(upper, LARGE_SEAT_EMS);
        let count = self.write_first_fitting(self.counts(), beside);
        let label = self.write_first_fitting(self.labels(MUTED_HUE), lower);
        seats.children(count).children(label)
    }

    /// The seats already show the count, so it matters more to say what they count.
    fn on_one_line(&self, line: Area) -> Element {
        let (seats, beside) = self.seats(line, SEAT_EMS);
        let mut phrases = self.labels(self.hue().unwrap_or(MUTED_HUE));
        phrases.extend(self.counts());
        seats.children(self.write_first_fitting(phrases, beside))
    }

    /// Draws the seats at the start of a line. Also returns the rest of the line.
    fn seats(&self, line: Area, seat_ems: f64) -> (Element, Area) {
        let Self { pen, tally } = self;
        let pitch_max = SEATS_SHARE_MAX * line.width() / tally.needed.max(1) as f64;
        let pitch = pitch_max.min(seat_ems * pen.shape.font_size + GAP);
        let radius = (pitch - GAP) / 2.0;
        let reachable = reachable_count(pen.view, pen.server, tally);

        let mut seats = element("g");
        for seat in 0..tally.needed {
            let at = point(line.left + seat as f64 * pitch + radius, line.middle().y);
            seats = seats.child(match tally.answered.get(seat) {
                Some(voter) => draw_vote(pen, *voter, at, radius),
                None => draw_empty_seat(at, radius, seat >= reachable),
            });
        }
        (seats, line.widened(-pitch * tally.needed as f64 - GAP, 0.0))
    }

    /// Returns the color of a tally that is full, or can't become full.
    fn hue(&self) -> Option<Hue> {
        if self.tally.is_full() {
            Some(GOOD_HUE)
        } else {
            (reachable_count(self.pen.view, self.pen.server, self.tally) < self.tally.needed).then_some(BAD_HUE)
        }
    }

    /// Returns `1 of 2 needed` or `enough`, and then the bare count.
    fn counts(&self) -> Vec<Phrase> {
        let Tally { answered, needed, .. } = self.tally;
        let count = format!("{} of {needed}", answered.len().min(*needed));
        let bare = match self.hue() {
            Some(hue) => Phrase::new().value(&count, hue),
            None => Phrase::new().strong(&count),
        };
        if self.tally.is_full() {
            vec![Phrase::new().value("enough", GOOD_HUE), bare]
        } else {
            vec![bare.clone().muted(" needed"), bare]
        }
    }

    /// Returns the beginnings of the label, longest first, such as `votes in term 2` and `votes`.
    fn labels(&self, hue: Hue) -> Vec<Phrase> {
        let names = self.pen.view.player.names();
        // The beginning of a goal, such as `to know that`, would say nothing.
        if self.tally.label.is_empty() {
            return vec![Phrase::new().plain(&names.replace_ids(&self.tally.words()), hue)];
        }
        let label = names.replace_ids(&self.tally.label);
        let words: Vec<&str> = label.split(' ').collect();
        let lengths = (1..=words.len())
            .rev()
            .filter(|length| !JOINING_WORDS.contains(&words[length - 1]));
        lengths
            .map(|length| Phrase::new().plain(&words[..length].join(" "), hue))
            .collect()
    }

    fn write_first_fitting(&self, phrases: Vec<Phrase>, room: Area) -> Option<Element> {
        let room = room.widened(0.0, self.pen.shape.padding() / 2.0);
        let phrase = phrases
            .into_iter()
            .find(|phrase| phrase.width(FONT_SIZE_MIN) <= room.width())?;
        Some(phrase.draw_within(room, self.pen.shape.small_font_size(), Anchor::Start))
    }
}

fn draw_vote(pen: &Pen<'_>, voter: NodeId, at: Point, radius: f64) -> Element {
    let seat = group(Class::Vote, at)
        .class(Class::Solid)
        .hue(GOOD_HUE)
        .key(format!("vote {}", voter.0))
        .child(circle(Class::Body, radius));
    let initials = pen.view.initials(voter);
    let size = radius * if initials.chars().count() > 1 { 1.0 } else { 1.24 };
    seat.children((size >= 0.8 * FONT_SIZE_MIN).then(|| text(Point::ORIGIN, size, &initials)))
}

fn draw_empty_seat(at: Point, radius: f64, is_out_of_reach: bool) -> Element {
    let seat = group(Class::Vote, at).child(circle(Class::Empty, radius - 0.5));
    if !is_out_of_reach {
        return seat;
    }
    let cross = path(Class::Cross, CROSS_PATH).with("transform", format!("scale({:.2})", radius / 13.0));
    seat.class(Class::Missing).child(cross)
}
