//! Finds a free place for the few things on the stage that don't have a fixed one, such as an author's notes.

use std::f64::consts::{FRAC_PI_2, TAU};

use super::shapes::{FONT_SIZE_MIN, ems_in, line, line_height, rect, text_block, widest_line};
use super::style::{Class, Styled};
use super::token::{NOTE_RADIUS, Token};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element};
use crate::placer::{Clearance, Placer};
use crate::text::lines;

const FONT_SIZE: f64 = 13.0;
/// The room that stays free around a label.
const GAP: f64 = 1.0;
/// The same beside a lane, which leaves room for the cross of a lost message.
const LANE_GAP: f64 = 8.0;
const CLEARANCE: Clearance = Clearance {
    from_boxes: point(GAP, GAP),
    from_lines: Point::ORIGIN,
    crossings_max: 0,
};
/// The search for a free place tries circles that are this far apart, and [`DIRECTIONS`] places on each.
const SEARCH_STEP: f64 = 6.0;
const DIRECTIONS: u32 = 12;
/// The font sizes and widths to try for a note. Between crowded servers, only a narrow one finds room.
const NOTE_SHAPES: [(f64, f64); 4] = [(FONT_SIZE, 220.0), (12.0, 120.0), (11.0, 76.0), (FONT_SIZE_MIN, 56.0)];
/// The room between a note and its border.
const NOTE_PADDING: Point = point(5.0, 3.0);

/// How far a label may be from the thing that it is about, in steps of the search.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    Exact = 0,
    Near = 4,
    /// A waiting message must still seem to belong to its receiver.
    Inbox = 12,
    /// The label matters so much that it is better far away than missing.
    Far = 24,
}

/// The areas of the stage that are taken, and the labels that have been added.
pub(super) struct Labels {
    bounds: Area,
    placer: Placer,
    elements: Vec<Element>,
}

impl Labels {
    pub(super) fn new(bounds: Area, taken: Vec<Area>) -> Self {
        let mut placer = Placer::default();
        for area in taken {
            placer.reserve(area);
        }
        Self {
            bounds: bounds.shrunk(GAP),
            placer,
            elements: Vec::new(),
        }
    }

    pub(super) fn reserve(&mut self, area: Area) {
        self.placer.reserve(area);
    }

    /// Reserves the free area that is nearest to `wanted` and has its size, and returns its middle.
    pub(super) fn place(&mut self, wanted: Area, reach: Reach) -> Option<Point> {
        self.place_off(&[], wanted, reach)
    }

    /// Like [`place`](Self::place), for an area that must keep its distance from the `lanes` of messages.
    pub(super) fn place_off(&mut self, lanes: &[Segment], wanted: Area, reach: Reach) -> Option<Point> {
        let bounds = self.bounds;
        if wanted.width() > bounds.width() {
            return None;
        }
        let candidates = (0..=reach as u32 * DIRECTIONS).map(|attempt| {
            let distance = f64::from(attempt.div_ceil(DIRECTIONS)) * SEARCH_STEP;
            let direction = Point::at_angle(FRAC_PI_2 + TAU * f64::from(attempt) / f64::from(DIRECTIONS));
            let middle = bounds.keep_inside(wanted.middle() + direction * distance, wanted.width(), wanted.height());
            Area::around(middle, wanted.width(), wanted.height())
        });
        let is_off_lanes = |area: &Area| !lanes.iter().any(|lane| lane.crosses(area.shrunk(-LANE_GAP)));
        let area = self.placer.place(candidates.filter(is_off_lanes), CLEARANCE)?;
        Some(area.middle())
    }

    /// Adds a token near `at`, unless there is no room.
    pub(super) fn add(&mut self, token: &Token, at: Point, reach: Reach) {
        if let Some(middle) = self.place(token.area(at, FONT_SIZE), reach) {
            self.elements.push(token.draw(middle, FONT_SIZE));
        }
    }

    /// Adds a note about the node in `subject`, with a line that points there. If it can, it keeps clear of
    /// the `lanes`, where messages would cover it.
    pub(super) fn add_note(&mut self, note: &str, subject: Area, lanes: &[Segment]) {
        for (reach, lanes) in [(Reach::Near, lanes), (Reach::Near, &[]), (Reach::Far, &[])] {
            for (font_size, width_max) in NOTE_SHAPES {
                let lines = lines(note, ems_in(width_max, font_size));
                let text_size = point(
                    widest_line(&lines, font_size),
                    lines.len() as f64 * line_height(font_size),
                );
                let size = text_size + NOTE_PADDING * 2.0;
                let Some(middle) = self.place_beside(subject, size, lanes, reach) else {
                    continue;
                };

                let area = Area::around(middle, size.x, size.y);
                let pointer = Segment {
                    from: area.edge_toward(subject.middle()),
                    to: subject.edge_toward(middle),
                };
                let note = element("g")
                    .class(Class::Remark)
                    .child(line(Class::Pointer, pointer))
                    .child(rect(Class::Body, area, NOTE_RADIUS))
                    .children(text_block(middle, font_size, &lines));
                return self.elements.push(note);
            }
        }
    }

    /// Reserves an area of this size below, above or beside `subject`, and returns its middle.
    fn place_beside(&mut self, subject: Area, size: Point, lanes: &[Segment], reach: Reach) -> Option<Point> {
        let middles = Area::around(subject.middle(), subject.width() + size.x, subject.height() + size.y);
        [point(0.0, 1.0), point(0.0, -1.0), point(1.0, 0.0), point(-1.0, 0.0)]
            .into_iter()
            .map(|side| middles.shrunk(-SEARCH_STEP).at(side))
            .find_map(|middle| self.place_off(lanes, Area::around(middle, size.x, size.y), reach))
    }

    pub(super) fn into_elements(self) -> Vec<Element> {
        self.elements
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn empty(width: f64, height: f64) -> Labels {
        Labels::new(Area::from_corner(Point::ORIGIN, width, height), Vec::new())
    }

    #[test]
    fn a_second_label_steps_aside() {
        let mut labels = empty(200.0, 200.0);
        let wanted = Area::around(point(100.0, 100.0), 60.0, 16.0);

        let first = labels.place(wanted, Reach::Near).unwrap();
        let second = labels.place(wanted, Reach::Near).unwrap();

        assert_eq!(first, wanted.middle());
        assert!((second.y - first.y).abs() >= 16.0, "{second:?} covers the first label");
    }

    #[test]
    fn a_note_keeps_clear_of_a_lane() {
        let mut labels = empty(400.0, 400.0);
        let card = Area::around(point(200.0, 200.0), 100.0, 60.0);
        let lane = Segment {
            from: point(200.0, 230.0),
            to: point(200.0, 400.0),
        };

        labels.add_note("insists on Alice", card, &[lane]);

        assert_eq!(labels.elements.len(), 1);
        assert!(labels.placer.is_free(Area::around(lane.at(0.5), 2.0, lane.length())));
    }

    #[test]
    fn a_label_without_room_gets_no_place() {
        let mut labels = empty(70.0, 30.0);
        let wanted = Area::around(Point::ORIGIN, 60.0, 16.0);

        assert_eq!(labels.place(wanted, Reach::Far), Some(point(31.0, 9.0)));
        assert_eq!(labels.place(wanted, Reach::Far), None);
    }
}
