//! Draws each request as a bar on its client's line, from its call to its reply.
//!
//! A bar is labeled with the request and its outcome. If the run has an anomaly, such as a stale read, the bar of the
//! affected request also gets a verdict that says what is wrong. All lengths are in pixels.

use super::CircleTone;
use super::events::OperationBar;
use super::grid::{Grid, HALF_STRIP, LABEL_OFFSET};
use super::nearby::NearbyLabel;
use crate::figure::canvas::{Canvas, END, LINE, MIDDLE, START, spot, text_width};
use crate::figure::look::{AHEAD, BAD, BOLD, DASHED, Look, MUTED, PAPER, REQUEST, STROKE, STRONG, THICK, TINT};
use crate::figure::{OutcomeLabel, RunView, Tone, culprit};
use crate::geometry::{Area, Extent, Point, point};

const BAR_LENGTH_MIN: f64 = 4.0;
const CORNER_RADIUS: f64 = HALF_STRIP / 2.0;
/// The distance between a bar and a label to its left or right.
const LABEL_GAP: f64 = 3.0;
/// How much wider a bar must be than a label inside it.
const LABEL_PADDING: f64 = 2.0;

pub(super) struct RequestBars<'a> {
    pub(super) run: RunView<'a>,
    pub(super) grid: &'a Grid,
    pub(super) bars: &'a [OperationBar<'a>],
}

impl RequestBars<'_> {
    /// Describes the requests so far for screen readers.
    pub(super) fn describe(&self, canvas: &mut Canvas) {
        for bar in self.bars.iter().filter(|bar| !self.is_future(bar)) {
            let outcome = self.outcome(bar).text;
            canvas.describe(&format!(
                "{}: {} → {outcome}",
                self.run.name(bar.operation.client()),
                bar.operation.op()
            ));
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        // The request with the anomaly is drawn first, so that its labels get the best spots.
        let number = culprit::anomaly(self.run).map(|anomaly| anomaly.subject);
        let subject = self.bars.iter().find(|bar| Some(bar.number) == number);
        let others = self.bars.iter().rev().filter(|bar| Some(bar.number) != number);
        for bar in subject.into_iter().chain(others) {
            self.draw_bar(canvas, bar);
        }

        // A puzzle on a phone has no room for a verdict, and its caption has one.
        if let Some(subject) = subject
            && !(self.grid.runs_down() && self.run.shows_moves())
        {
            self.draw_verdict(canvas, subject);
            self.link_to_contradicted(canvas, subject);
        }
    }

    /// Returns the color and the text for a request's outcome, as far as its client knows it by now.
    pub(super) fn outcome(&self, bar: &OperationBar<'_>) -> OutcomeLabel {
        let has_ended = bar.ended.is_some_and(|ended| ended <= self.grid.now);
        let outcome = if has_ended {
            self.run.outcome(bar.operation)
        } else {
            None
        };
        let label = OutcomeLabel::new(bar.operation, outcome);

        // Some stores allow stale reads. So a diagram of a puzzle's moves only colors a reply as wrong if some step is
        // circled as the cause of a failure.
        let circle = self.run.options.circle;
        let may_be_wrong = !self.run.shows_moves() || circle.is_some_and(|circle| circle.tone == CircleTone::Bad);
        if may_be_wrong && culprit::is_wrong(self.run, bar.number) {
            OutcomeLabel {
                tone: Tone::Bad,
                ..label
            }
        } else {
            label
        }
    }

    /// Whether the run has been rewound to a moment before the request was called.
    fn is_future(&self, bar: &OperationBar<'_>) -> bool {
        bar.called > self.grid.now
    }

    /// Returns the area of a bar, or None if its client has no line. A pending request ends at the current moment.
    fn bar_area(&self, bar: &OperationBar<'_>) -> Option<Area> {
        let across = self.grid.across(bar.operation.client())?;
        let start = self.grid.along(bar.called);
        let end = match bar.ended {
            // A future request isn't pending yet, so its bar keeps its full length.
            Some(ended) if ended <= self.grid.now || self.is_future(bar) => self.grid.along(ended),
            _ => self.grid.now_along,
        };
        let end = end.max(start + BAR_LENGTH_MIN);
        Some(self.grid.strip(across, Extent { start, end }, HALF_STRIP))
    }

    /// Returns the direction that leads from the client's line at `y` away from the servers: -1 for up, or 1 for down.
    /// Only the first client's line lies above the servers.
    fn outward(&self, y: f64) -> f64 {
        if y < self.grid.first_line + HALF_STRIP {
            -1.0
        } else {
            1.0
        }
    }

    fn draw_bar(&self, canvas: &mut Canvas, bar: &OperationBar<'_>) {
        let Some(area) = self.bar_area(bar) else { return };
        let is_future = self.is_future(bar);
        // A real-time diagram shows future requests faded, but a diagram of a puzzle's moves leaves them out.
        if is_future && self.run.shows_moves() {
            return;
        }

        let OutcomeLabel { tone, text: outcome } = self.outcome(bar);
        let fill = if tone == Tone::Normal {
            Look::from(self.run.hue_of(bar.operation.client()))
        } else {
            tone.look()
        };
        let look = if is_future {
            MUTED + AHEAD
        } else if tone == Tone::Bad || culprit::is_evidence(self.run, bar.number) {
            fill + THICK
        } else {
            fill
        };
        canvas.rounded(PAPER, area, CORNER_RADIUS);
        canvas.rounded(REQUEST + TINT + look, area, CORNER_RADIUS);
        // A click on the bar jumps to this time.
        canvas.set_attribute("data-go", bar.ended.unwrap_or(bar.called).time.as_us());
        canvas.set_attribute("data-operation", bar.number as u64);
        if is_future {
            return;
        }

        canvas.tooltip(format!("{} → {outcome}", bar.operation.op()));
        if self.grid.runs_down() {
            self.label_vertical_bar(canvas, bar, area);
        } else {
            self.label_horizontal_bar(canvas, bar, area);
        }
    }

    /// Writes the request at the top of its bar, and the outcome at the bottom.
    fn label_vertical_bar(&self, canvas: &mut Canvas, bar: &OperationBar<'_>, area: Area) {
        let OutcomeLabel { tone, text: outcome } = self.outcome(bar);
        let request = self.run.request_words(bar.operation.op());
        let hue = self.run.hue_of(bar.operation.client());
        canvas.reserve_area(area);

        let x = area.middle().x;
        let labels = [
            (BOLD + tone.look(), outcome, area.bottom, LINE / 2.0),
            (Look::from(hue), request, area.top, -LINE / 2.0),
        ];
        for (look, text, end, outward) in labels {
            let beside = [
                spot(area.left - 2.0 * LABEL_GAP, end - outward, END),
                spot(area.right + 2.0 * LABEL_GAP, end - outward, START),
            ];
            // The client's own line crosses that spot.
            let past_end = spot(x, end + outward, MIDDLE);
            let is_placed =
                canvas.clear_label(look, &text, &[past_end], 1) || canvas.clear_label(look, &text, &beside, 0);
            if !is_placed {
                canvas.label_on_plate(look, &text, &[&[past_end], &beside[..]].concat());
            }
        }
    }

    /// Writes the request and its outcome in the first arrangement that has room. [`Canvas::label`] writes nothing if
    /// the label would touch another text.
    fn label_horizontal_bar(&self, canvas: &mut Canvas, bar: &OperationBar<'_>, area: Area) {
        let OutcomeLabel { tone, text: outcome } = self.outcome(bar);
        let tone = tone.look();
        let request = self.run.request_words(bar.operation.op());
        let both = format!("{request} → {outcome}");
        let strong = STRONG + tone;

        let Point { x, y } = area.middle();
        let offset = self.outward(y) * LABEL_OFFSET;
        let inside = spot(x, y, MIDDLE);
        let outside = spot(x, y + offset, MIDDLE);
        let fits = |look: Look, text: &str| text_width(look, text) < area.width() - LABEL_PADDING;

        // Ideally, the request and its outcome both go inside the bar.
        for look in [strong, tone] {
            if !fits(look, &both) {
                continue;
            }
            let is_placed = canvas.label(look, &both, &[inside]);
            if is_placed {
                return;
            }
        }

        // If the bar is too short even for the outcome alone, write the request and the outcome together outside it.
        if !canvas.is_narrow() && !fits(tone, &outcome) {
            let is_placed = canvas.label(tone, &both, &[outside]);
            if is_placed {
                return;
            }
        }

        // Otherwise, the request goes outside, and the outcome goes inside or next to an end of the bar.
        let request_spots = [
            outside,
            spot(area.right, y + offset, END),
            spot(area.left, y + offset, START),
            spot(x, y - offset, MIDDLE),
        ];
        let is_request_placed = canvas.label(tone, &request, &request_spots);
        if !is_request_placed {
            return;
        }
        let look = if fits(strong, &outcome) { strong } else { tone };
        let is_outcome_placed = canvas.label(look, &outcome, &[inside]);
        if !is_outcome_placed {
            let ends = [
                spot(area.right + LABEL_GAP, y, START),
                spot(area.left - LABEL_GAP, y, END),
            ];
            canvas.label(tone, &outcome, &ends);
        }
    }

    /// Writes what is wrong with the request `subject` next to its bar.
    fn draw_verdict(&self, canvas: &mut Canvas, subject: &OperationBar<'_>) {
        let (Some(area), Some(verdict)) = (self.bar_area(subject), culprit::verdict(self.run)) else {
            return;
        };
        let target = if self.grid.runs_down() {
            area.at(point(0.0, 1.0))
        } else {
            area.middle()
        };
        NearbyLabel::alarm(verdict, target, HALF_STRIP + LINE / 2.0).draw(self.grid, canvas);
    }

    /// Draws a dashed line from a stale read to the request that it contradicts, if another client made that request.
    fn link_to_contradicted(&self, canvas: &mut Canvas, subject: &OperationBar<'_>) {
        if let Some((number, _)) = culprit::missed_write(self.run).or_else(|| culprit::earlier_read(self.run))
            && let Some(contradicted) = self.bars.iter().find(|bar| bar.number == number)
            && contradicted.operation.client() != subject.operation.client()
            && let Some(read) = self.bar_area(subject)
            && let Some(other) = self.bar_area(contradicted)
        {
            // The line goes from the end of one bar to the start of the other, on the sides that face each other.
            let toward_read = read.middle() - other.middle();
            let corner = if self.grid.runs_down() {
                point(toward_read.x.signum(), 1.0)
            } else {
                point(1.0, toward_read.y.signum())
            };
            let line = [other.at(corner), read.at(-corner)];
            canvas.line(STROKE + DASHED + BAD, &line);
            canvas.avoid(&line);
        }
    }
}
