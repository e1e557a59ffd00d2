//! The methods of [`Stage`] that label the [arrows](super::path) of the request that the reader follows step by step.
//!
//! Each step is one message, and gets a *badge*: a circle with its number. The current step also gets
//! [tokens](StageToken) that say what its message is, and what its sender waits for.
//!
//! The parameter `taken` lists the areas that texts already cover. Each label tries several places, picks the one that
//! overlaps those areas the least, and adds itself to them. All lengths are in pixels.

use std::f64::consts::TAU;

use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::path::{PathStep, RequestPath};

use super::Stage;
use super::path::step_class;
use super::shapes::{circle, group, text};
use super::tokens::StageToken;
use crate::colors::{GOOD_HUE, MUTED_HUE};
use crate::figure::format_duration;
use crate::geometry::{Area, Point, point};
use crate::markup::Element;

/// The gap between a label and the badge or node that it belongs to.
const LABEL_GAP: f64 = 2.0;
/// The sideways shifts to try for a label above or below a step's numbered badge. At 0, the label is centered on the
/// badge, and at 1, it would be entirely to the right of it.
const LABEL_SHIFTS: [f64; 3] = [0.0, 0.6, -0.6];
const BADGE_RADIUS: f64 = 10.0;
pub(super) const BADGE_DIAMETER: f64 = 2.0 * BADGE_RADIUS;
const BADGE_FONT_SIZE: f64 = 12.0;
/// The positions to try for a badge, as fractions of the arrow's length.
const BADGE_POSITIONS: [f64; 7] = [0.5, 0.38, 0.62, 0.27, 0.73, 0.17, 0.83];

impl Stage<'_> {
    /// Draws a numbered badge for each step of the followed request, and the labels of the current step. They avoid the
    /// areas in `taken` where possible, and their own areas are added to that list.
    pub(super) fn draw_path_labels(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        let Some(followed) = self.followed else {
            return Vec::new();
        };
        let mut elements = Vec::new();
        let mut current_badge = None;
        for (index, step) in followed.path.steps.iter().enumerate() {
            let Some(at) = self.place_badge(index, step, taken) else {
                continue;
            };
            let badge = group(format!("badge {}", step_class(index, step, followed.step_index)), at)
                .key(index.to_string())
                .child(circle("", BADGE_RADIUS))
                .child(text("", Point::ORIGIN, BADGE_FONT_SIZE, &(index + 1).to_string()));
            elements.push(badge);
            if index == followed.step_index {
                current_badge = Some(at);
            }
        }

        if let Some(step) = followed.step()
            && let Some(badge) = current_badge
        {
            elements.extend(self.draw_message_label(step, badge, taken));
            elements.extend(self.draw_wait_label(step, taken));
        }
        elements.extend(self.draw_answer_count(followed.path, taken));
        elements
    }

    /// Finds a place for a step's badge on its arrow or, if the step has no arrow, next to its receiver.
    fn place_badge(&self, index: usize, step: &PathStep, taken: &mut Vec<Area>) -> Option<Point> {
        let places: Vec<Point> = match self.visible_arrow(index, step) {
            Some(curve) => BADGE_POSITIONS.map(|fraction| curve.at(fraction)).into(),
            None => self.places_around(step.to, Area::around(Point::ORIGIN, BADGE_DIAMETER, BADGE_DIAMETER)),
        };
        self.take_room(&places, BADGE_DIAMETER, BADGE_DIAMETER, taken)
    }

    /// Returns the most detailed label for a step's message.
    pub(super) fn step_token(&self, step: &PathStep) -> Option<StageToken> {
        self.tokens_of_message(&step.message, step.to).into_iter().next()
    }

    /// Draws the label of a step's message next to the step's badge.
    fn draw_message_label(&self, step: &PathStep, badge: Point, taken: &mut Vec<Area>) -> Option<Element> {
        let token = self.step_token(step)?;
        let size = token.area_at(Point::ORIGIN);
        let across = size.width() / 2.0 + BADGE_RADIUS + LABEL_GAP;
        let down = size.height() / 2.0 + BADGE_RADIUS + LABEL_GAP;

        // Try above and below the badge, then beside it, and then one row further away.
        let mut places = Vec::new();
        for rows in [1.0, 2.0] {
            for shift in LABEL_SHIFTS {
                places.push(badge + point(shift * across, -rows * down));
                places.push(badge + point(shift * across, rows * down));
            }
            places.push(badge + point(across, 0.0));
            places.push(badge + point(-across, 0.0));
        }
        let at = self.take_room(&places, size.width(), size.height(), taken)?;
        Some(token.draw(at).key("words"))
    }

    /// Draws a note next to a step's sender if it has to wait for a timer or its disk.
    fn draw_wait_label(&self, step: &PathStep, taken: &mut Vec<Area>) -> Option<Element> {
        let words = if step.has_timer {
            format!("timer: {}", format_duration(step.wait().as_us()))
        } else if step.disk_wait() > Span::ZERO {
            format!("disk: {}", format_duration(step.disk_wait().as_us()))
        } else {
            return None;
        };
        self.draw_note(step.from, &StageToken::hollow(words, MUTED_HUE), "wait", taken)
    }

    /// Draws a note such as `heard 2 of 3` next to the server that last collected answers. The note stays during later
    /// steps, because it explains why the request could proceed.
    fn draw_answer_count(&self, path: &RequestPath, taken: &mut Vec<Area>) -> Option<Element> {
        let step = path
            .steps
            .iter()
            .rfind(|step| step.end <= self.player.now() && step.answers.is_some())?;
        let answers = step.answers?;
        let token = StageToken::hollow(format!("heard {} of {}", answers.received, answers.total), GOOD_HUE);
        self.draw_note(step.to, &token, "answers", taken)
    }

    /// Draws the label `token` beside a node.
    fn draw_note(&self, node: NodeId, token: &StageToken, key: &str, taken: &mut Vec<Area>) -> Option<Element> {
        let size = token.area_at(Point::ORIGIN);
        let at = self.take_room(&self.places_around(node, size), size.width(), size.height(), taken)?;
        Some(token.draw(at).key(key))
    }

    /// Returns places for a rectangle of this size around a node, clockwise from below it.
    fn places_around(&self, node: NodeId, size: Area) -> Vec<Point> {
        const PLACES: u32 = 8;
        let Some(center) = self.layout.position_of(node) else {
            return Vec::new();
        };
        let radius = self.layout.radius_of(node) + LABEL_GAP;
        (0..PLACES)
            .map(|index| {
                let direction = Point::at_angle(TAU * (0.25 + f64::from(index) / f64::from(PLACES)));
                let x = direction.x * (radius + size.width() / 2.0);
                let y = direction.y * (radius + size.height() / 2.0);
                center + point(x, y)
            })
            .collect()
    }

    /// Returns the one of `places` at which a rectangle of this size overlaps `taken` the least, preferring earlier
    /// places, and adds the rectangle to `taken`. A place is chosen even if none is free, because these labels are too
    /// important to leave out.
    fn take_room(&self, places: &[Point], width: f64, height: f64, taken: &mut Vec<Area>) -> Option<Point> {
        let covered = |at: Point| -> f64 {
            let area = Area::around(at, width, height);
            taken.iter().map(|text| text.overlap_area(area)).sum()
        };
        let (_, best) = places
            .iter()
            .map(|at| self.layout.below_bar().keep_inside(*at, width, height))
            .map(|at| (covered(at), at))
            .min_by(|(overlap, _), (other_overlap, _)| overlap.total_cmp(other_overlap))?;
        taken.push(Area::around(best, width, height));
        Some(best)
    }
}
