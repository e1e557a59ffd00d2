//! The arrow of a message, and the pill with its words. All lengths are in pixels.

use kvs_process::message::Message;

use super::events::TracedFlight;
use super::grid::{Grid, LABEL_OFFSET};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, MARGIN, TOKEN_FONT_SIZE};
use crate::figure::look::{AHEAD, DASHED, FAINT, FIRM, FRESH, MUTED, STROKE, THICK};
use crate::geometry::{Point, Segment, point};
use crate::stage::Token;

/// The places to try for a pill, best first, as fractions of the arrow's length.
const PILL_FRACTIONS: [f64; 11] = [0.5, 0.4, 0.6, 0.3, 0.7, 0.22, 0.78, 0.15, 0.85, 0.45, 0.55];

pub(super) struct Arrow<'a> {
    pub(super) flight: &'a TracedFlight<'a>,
    pub(super) line: Segment,
    pub(super) form: ArrowForm,
    pub(super) hue: Hue,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum ArrowForm {
    Normal,
    /// The message is the one to look at.
    Strong,
    /// The message only belongs to the background of the story.
    Faint,
    /// The message has just arrived, and flies there once more.
    Fresh,
    /// The run has been rewound to a moment before the message was sent.
    Future,
    /// The message should have arrived by now.
    Held,
    Lost,
}

/// The words for an arrow.
pub(super) struct ArrowLabel {
    /// The ways to say it, from the most detailed to the shortest.
    pub(super) wordings: Vec<String>,
    /// Whether the pill may cover other arrows.
    pub(super) is_needed: bool,
    pub(super) is_pale: bool,
}

impl ArrowLabel {
    pub(super) fn new(text: String, is_needed: bool) -> Self {
        Self {
            wordings: vec![text],
            is_needed,
            is_pale: false,
        }
    }

    /// Lets the label shrink to the kind of its message, so that `Accept: milk` becomes `Accept`.
    pub(super) fn or_kind_of(mut self, message: &Message) -> Self {
        self.wordings.push(message.kind().into());
        self
    }
}

impl Arrow<'_> {
    /// Draws the arrow, and makes later labels avoid it.
    pub(super) fn draw(&self, canvas: &mut Canvas) {
        let Segment { from, to } = self.line;
        let look = FIRM + self.hue;
        canvas.avoid(&[from, to]);
        match self.form {
            ArrowForm::Normal => canvas.arrow(look, from, to, 0.0),
            ArrowForm::Strong => canvas.arrow(THICK + self.hue, from, to, 0.0),
            ArrowForm::Faint => canvas.arrow(MUTED + FAINT, from, to, 0.0),
            ArrowForm::Future => canvas.arrow(MUTED + AHEAD, from, to, 0.0),
            ArrowForm::Held => canvas.line(STROKE + DASHED + look, &[from, to]),
            ArrowForm::Fresh => {
                canvas.arrow(look + FRESH, from, to, 0.0);
                canvas.set_attribute("pathLength", 1);
                canvas.restart_animation(format!("message {}", self.flight.id.0));
            }
            ArrowForm::Lost => {
                canvas.line(STROKE + look, &[from, to]);
                canvas.in_foreground(|canvas| canvas.cross(to));
                canvas.reserve(to);
            }
        }
    }

    /// Puts a pill on the arrow, away from the nodes' lines. If a needed one finds no room there, it goes beside it.
    /// Returns whether it has found room.
    pub(super) fn label(&self, grid: &Grid, canvas: &mut Canvas, label: &ArrowLabel) -> bool {
        let tone = self.flight.tone();
        let pill = if label.is_pale { Token::pale_pill } else { Token::pill };
        let pills = || label.wordings.iter().map(|words| pill(words.clone(), self.hue, tone));
        let is_between_lines = |middle: &Point| grid.distance_to_nearest_line(*middle) > LABEL_OFFSET;
        let mut on_arrow = PILL_FRACTIONS.map(|fraction| self.line.at(fraction)).to_vec();
        on_arrow.retain(is_between_lines);

        // The arrow itself always crosses its pill.
        let crossings_max = if label.is_needed { usize::MAX } else { 1 };
        let is_placed = pills().any(|pill| canvas.token_label(&pill, &on_arrow, crossings_max));
        if is_placed || !label.is_needed {
            return is_placed;
        }
        pills().any(|pill| {
            let mut beside = self.places_beside(&pill);
            beside.retain(|middle| is_between_lines(middle) && middle.y < grid.label_limit.y);
            beside.retain(|middle| pill.area(*middle, TOKEN_FONT_SIZE).right < grid.label_limit.x + MARGIN);
            canvas.token_label(&pill, &beside, crossings_max)
        })
    }

    /// Returns the places where a pill touches the arrow, or stands next to its cross.
    fn places_beside(&self, pill: &Token) -> Vec<Point> {
        let size = pill.area(Point::ORIGIN, TOKEN_FONT_SIZE);
        let (sideways, up) = if self.form == ArrowForm::Lost {
            (size.width() / 2.0 + 2.0 * MARGIN, size.height())
        } else {
            (size.width() / 2.0 - MARGIN, size.height() / 2.0)
        };
        let shifts = [
            point(-sideways, 0.0),
            point(sideways, 0.0),
            point(0.0, -up),
            point(0.0, up),
        ];
        let around = |fraction: f64| shifts.map(|shift| self.line.at(fraction) + shift);
        PILL_FRACTIONS.into_iter().chain([1.0]).flat_map(around).collect()
    }
}
