//! Extends [`Diagram`] with the explanatory texts of a run in real time.
//!
//! These are the times along the bottom edge, the notes that a scene's author has written, and the *marks*: short notes
//! that nodes leave in the trace to explain their steps. All lengths are in pixels.

use crate::figure::canvas::{Canvas, END, MARGIN, MIDDLE, START, text_width};
use crate::figure::diagram::axis::Knot;
use crate::figure::diagram::events::MarkEvent;
use crate::figure::diagram::{Diagram, LABEL_OFFSET};
use crate::figure::labels::spot;
use crate::figure::look::{ASIDE, MUTED, NOW, PLAIN, RULE, SOLID, STROKE, STRONG};
use crate::figure::{DisplayMode, FigureNote, format_duration};
use crate::geometry::{Point, point};

/// The least distance between two labeled ticks on the axis.
const TICK_SPACING_MIN: f64 = 110.0;
const TICK_HALF_LENGTH: f64 = 2.0;
/// The distance from the middle of a tick down to the middle of its label.
const TICK_LABEL_OFFSET: f64 = 10.0;
const NOW_DOT_RADIUS: f64 = 4.0;

impl Diagram<'_> {
    /// Draws a vertical line at the current moment or at the debugger's cursor, and labels the axis with times.
    pub(super) fn draw_times(&self, canvas: &mut Canvas) {
        let label_y = self.height - 2.0 * MARGIN;
        let tick_y = label_y - TICK_LABEL_OFFSET;

        match self.run.options.mode {
            DisplayMode::Debugger(cursor) => {
                self.draw_cursor(canvas, cursor, tick_y - MARGIN);
                let x = self.axis.position(cursor.selected.stamp());
                canvas.text(
                    PLAIN,
                    point(x, label_y),
                    MIDDLE,
                    &format_duration(cursor.selected.at.as_us()),
                );
            }
            // An exported picture of the whole run needs no line at the current moment, because nothing comes after it.
            DisplayMode::File if self.now.time >= self.run.player.horizon() => {}
            DisplayMode::Screen | DisplayMode::File => {
                let x = self.now_along;
                canvas.line(STROKE + NOW, &[point(x, MARGIN / 2.0), point(x, tick_y)]);
                canvas.dot(SOLID + NOW, point(x, tick_y), NOW_DOT_RADIUS);
                canvas.text(
                    PLAIN,
                    point(x, label_y),
                    MIDDLE,
                    &format_duration(self.now.time.as_us()),
                );
            }
        }
        if self.run.options.mode.is_file() {
            canvas.text(MUTED + ASIDE, point(MARGIN, label_y), START, "not to scale");
        }
        self.draw_ticks(canvas, tick_y, label_y);
    }

    /// Labels some of the axis's [`Knot`]s, the moments that have a fixed position, with their times.
    fn draw_ticks(&self, canvas: &mut Canvas, tick_y: f64, label_y: f64) {
        let mut previous_x = f64::MIN;
        for &Knot { stamp, position: x } in &self.axis.knots {
            if x <= previous_x + TICK_SPACING_MIN {
                continue;
            }
            // Skip a time that is already shown. The axis isn't linear, so even ticks that are far apart can round to
            // the same time.
            let time = format_duration(stamp.time.as_us());
            if canvas.has_text(&time) {
                continue;
            }

            let is_placed = canvas.label(MUTED, &time, &[spot(x, label_y, MIDDLE)]);
            if is_placed {
                canvas.line(
                    STROKE + RULE,
                    &[point(x, tick_y - TICK_HALF_LENGTH), point(x, tick_y + TICK_HALF_LENGTH)],
                );
                previous_x = x;
            }
        }
    }

    /// Writes each of the author's notes beside the line of the node that it is about.
    pub(super) fn draw_notes(&self, canvas: &mut Canvas) {
        for &FigureNote { time, node, text } in self.run.options.notes {
            let Some(y) = self.across(node) else { continue };
            let x = self.axis.position_of_time(time);
            let spots = [MIDDLE, START, END]
                .map(|anchor| [spot(x, y - LABEL_OFFSET, anchor), spot(x, y + LABEL_OFFSET, anchor)]);
            canvas.label(STRONG + ASIDE, text, spots.as_flattened());
            canvas.describe(&format!("{}: {text}", self.run.name(node)));
        }
    }

    /// Writes each mark (a node's note about its step) beside the node's line. Skips future marks, and texts that are
    /// already shown.
    pub(super) fn draw_marks(&self, canvas: &mut Canvas, marks: &[MarkEvent]) {
        for &MarkEvent { at, node, mark } in marks.iter().filter(|event| event.at <= self.now) {
            // Hide marks about a disabled safety rule if the scene picks its own `card_fields`. Such a scene may
            // disable rules that the book hasn't introduced yet.
            if !self.run.options.card_fields.is_empty() && self.run.config.rule_of(mark).is_some() {
                continue;
            }

            // If the whole text is too wide, leave out the reason.
            let text = match mark.0.split_once(", because ") {
                Some((decision, _)) if text_width(PLAIN, mark.0) > canvas.width - 2.0 * MARGIN => decision,
                _ => mark.0,
            };
            if !canvas.has_text(text)
                && let Some(on_line) = self.point_on_line(node, at)
            {
                self.place_mark(canvas, text, on_line);
            }
        }
    }

    fn place_mark(&self, canvas: &mut Canvas, text: &str, Point { x, y }: Point) {
        // Marks go below their line, except on the first line, where the space above is free of arrows.
        let offset = if y == self.first_line {
            -LABEL_OFFSET
        } else {
            LABEL_OFFSET
        };
        let spots = [
            spot(x, y + offset, MIDDLE),
            spot(x, y - offset, MIDDLE),
            spot(x, y + offset, START),
            spot(x, y + offset, END),
        ];

        // In an exported picture of a run without a failure, leave the text out if there is no spot that is free of
        // arrows.
        if self.run.options.mode.is_file() && self.run.options.circle.is_none() {
            canvas.clear_label(MUTED + ASIDE, text, &spots);
        } else {
            canvas.label(MUTED + ASIDE, text, &spots);
        }
    }
}
