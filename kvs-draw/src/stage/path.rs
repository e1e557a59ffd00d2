//! Draws the path of the request that the reader follows step by step.
//!
//! Each step is one message, drawn as a curved arrow with a numbered badge. The current step also gets labels. *Side
//! messages*, such as the copies of a message that go to other replicas, get thin arrows without a number.
//!
//! The arrows are laid out for the whole path at once, so they hold still while the run plays. All lengths are in
//! pixels.

use std::cmp::Ordering;
use std::f64::consts::TAU;

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Span;
use kvs_sim::path::{PathStep, RequestPath, Urgency};

use super::Stage;
use super::layout::StageLayout;
use super::shapes::{self, circle, group, line, path, rotated, text};
use super::tokens::StageToken;
use crate::colors::{GOOD_HUE, MUTED_HUE};
use crate::figure::format_duration;
use crate::geometry::{Area, Curve, Point, point};
use crate::markup::{Element, element};
use crate::player::FollowedRequest;

/// How far the middle of an arrow may bend to the right of the straight line, in order of preference. Because arrows
/// prefer the right, a message and its reply pass each other.
const BENDS: [f64; 13] = [
    12.0, 28.0, -12.0, 44.0, -28.0, 62.0, -44.0, -62.0, 85.0, -85.0, 115.0, -115.0, 150.0,
];
/// The number of pieces into which an arrow is cut, to see whether it touches a node.
const SAMPLES: u32 = 12;
/// The room between an arrow and a node that it passes or ends at.
const CLEARANCE: f64 = 5.0;
/// The distance between a side message's arrow and its link.
const SIDE_OFFSET: f64 = 4.0;
/// An arrow starts at most this fraction of the way from a node's center to the arrow's control point.
const INSET_MAX: f64 = 0.8;
/// The gap between a label and the badge or node that it belongs to.
const LABEL_GAP: f64 = 2.0;
/// How far a label above or below a badge may slide sideways, where 1 is entirely beside the badge.
const LABEL_SHIFTS: [f64; 3] = [0.0, 0.6, -0.6];
const BADGE_RADIUS: f64 = 10.0;
const BADGE_DIAMETER: f64 = 2.0 * BADGE_RADIUS;
const BADGE_FONT_SIZE: f64 = 12.0;
/// The positions to try for a badge, as fractions of the arrow's length.
const BADGE_POSITIONS: [f64; 7] = [0.5, 0.38, 0.62, 0.27, 0.73, 0.17, 0.83];
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M1 0L-10-5.5V5.5Z";
const CROSS_PATH: &str = "M-6-6L6 6M6-6L-6 6";

/// Returns an arrow for each step. A step has none if a server sends to itself, or if the sender or receiver is hidden.
pub(super) fn lay_out(path: &RequestPath, layout: &StageLayout, servers: &[NodeId]) -> Vec<Option<Curve>> {
    let mut arrows: Vec<Option<Curve>> = Vec::new();
    for step in &path.steps {
        let obstacles: Vec<Point> = if layout.has_dots() {
            Vec::new()
        } else {
            servers
                .iter()
                .filter(|server| ![step.from, step.to].contains(server))
                .filter_map(|server| layout.position_of(*server))
                .collect()
        };

        // Each step down the list of preferred bends costs as much as one pixel of overlap.
        let best = BENDS
            .into_iter()
            .filter_map(|bend| bent_arrow(step, bend, layout))
            .enumerate()
            .map(|(rank, arrow)| (rank as f64 + overlap_penalty(arrow, layout, &obstacles, &arrows), arrow))
            .min_by(|(cost, _), (other_cost, _)| cost.total_cmp(other_cost));
        arrows.push(best.map(|(_, arrow)| arrow));
    }
    arrows
}

/// Returns an arrow from the sender's edge to the receiver's edge, with its middle moved to the right by `bend`.
fn bent_arrow(step: &PathStep, bend: f64, layout: &StageLayout) -> Option<Curve> {
    if step.from == step.to {
        return None;
    }
    let from = layout.position_of(step.from)?;
    let to = layout.position_of(step.to)?;
    // The middle of a quadratic curve moves half as far as its control point.
    let control = from.towards(to, 0.5) + from.direction_to(to).turned() * (2.0 * bend);
    let edge = |center: Point, node: NodeId| {
        let inset = (layout.radius_of(node) + CLEARANCE / 2.0).min(center.distance(control) * INSET_MAX);
        center + center.direction_to(control) * inset
    };
    Some(Curve {
        from: edge(from, step.from),
        control,
        to: edge(to, step.to),
    })
}

/// Returns by how many pixels an arrow runs through other servers, leaves the stage, or lies on earlier arrows.
fn overlap_penalty(arrow: Curve, layout: &StageLayout, obstacles: &[Point], earlier: &[Option<Curve>]) -> f64 {
    let mut pixels = 0.0;
    for at in (1..SAMPLES).map(|sample| arrow.at(f64::from(sample) / f64::from(SAMPLES))) {
        let depth = |obstacle: &Point| (layout.radius + CLEARANCE - at.distance(*obstacle)).max(0.0);
        pixels += obstacles.iter().map(depth).sum::<f64>();
        pixels += at.distance(layout.below_bar().keep_inside(at, BADGE_DIAMETER, BADGE_DIAMETER));
    }
    for other in earlier.iter().flatten() {
        pixels += (BADGE_DIAMETER - arrow.at(0.5).distance(other.at(0.5))).max(0.0);
    }
    pixels
}

impl Stage<'_> {
    /// Whether the stage currently shows a step of a followed request. Other messages are then drawn fainter.
    pub(super) fn shows_step(&self) -> bool {
        self.followed.is_some_and(|followed| followed.step().is_some())
    }

    /// Returns the arrow of a message, if it is on the path.
    pub(super) fn arrow_of(&self, id: Sequence) -> Option<Curve> {
        let index = self.followed?.path.steps.iter().position(|step| step.id == id)?;
        self.arrows[index]
    }

    /// Draws a thin arrow for each side message of the steps so far.
    pub(super) fn draw_side_arrows(&self) -> Vec<Element> {
        let mut elements = Vec::new();
        for (from, to) in self.followed.map(side_messages).unwrap_or_default() {
            let Some(lane) = self.lane(from, to, SIDE_OFFSET) else {
                continue;
            };
            let head = group("", lane.to).child(arrowhead(lane.from, lane.to));
            elements.push(
                element("g")
                    .key(format!("{}-{}", from.0, to.0))
                    .child(line("way", lane))
                    .child(head),
            );
        }
        elements
    }

    /// Draws the arrows of all steps. The arrow of a lost message ends in a cross.
    pub(super) fn draw_path_arrows(&self) -> Vec<Element> {
        let Some(followed) = self.followed else {
            return Vec::new();
        };
        let mut elements = Vec::new();
        for (index, step) in followed.path.steps.iter().enumerate() {
            let Some(curve) = self.visible_part(index, step) else {
                continue;
            };
            let end = if step.loss.is_some() {
                path("cross", CROSS_PATH)
            } else {
                arrowhead(curve.control, curve.to)
            };
            let arrow = element("g")
                .key(index.to_string())
                .with("class", step_class(index, step, followed.position))
                .child(shapes::curve("way", curve))
                .child(group("", curve.to).child(end));
            elements.push(arrow);
        }
        elements
    }

    /// Returns the arrow of a step up to the place at which its message is lost.
    fn visible_part(&self, index: usize, step: &PathStep) -> Option<Curve> {
        let curve = self.arrows[index]?;
        Some(match step.loss {
            None | Some(LossReason::Down | LossReason::Overload) => curve,
            Some(LossReason::Cut) => curve.until(self.cut_position(step.from, step.to, curve)),
            Some(LossReason::Random | LossReason::Dropped) => curve.until(0.5),
        })
    }

    /// Draws the badges of all steps, and the labels of the current step. They avoid the areas in `taken` where they
    /// can, and add their own.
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
            let badge = group(format!("badge {}", step_class(index, step, followed.position)), at)
                .key(index.to_string())
                .child(circle("", BADGE_RADIUS))
                .child(text("", Point::ORIGIN, BADGE_FONT_SIZE, &(index + 1).to_string()));
            elements.push(badge);
            if index == followed.position {
                current_badge = Some(at);
            }
        }

        if let Some(step) = followed.step()
            && let Some(badge) = current_badge
        {
            if let Some(label) = self.draw_message_label(step, badge, taken) {
                elements.push(label);
            }
            if let Some(label) = self.draw_wait_label(step, taken) {
                elements.push(label);
            }
        }
        if let Some(label) = self.draw_answer_count(followed.path, taken) {
            elements.push(label);
        }
        elements
    }

    /// Finds a place for a step's badge on its arrow or, if the step has no arrow, next to its receiver.
    fn place_badge(&self, index: usize, step: &PathStep, taken: &mut Vec<Area>) -> Option<Point> {
        let places: Vec<Point> = match self.visible_part(index, step) {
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
        let token = StageToken::hollow(format!("heard {} of {}", answers.got, answers.total), GOOD_HUE);
        self.draw_note(step.to, &token, "answers", taken)
    }

    /// Draws a token beside a node.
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

    /// Chooses the first of the `places` where a rectangle overlaps `taken` the least, and adds the rectangle to
    /// `taken`. The path's labels are the point of the picture, so they are drawn even if no place is free.
    fn take_room(&self, places: &[Point], width: f64, height: f64, taken: &mut Vec<Area>) -> Option<Point> {
        let covered = |at: Point| -> f64 {
            let area = Area::around(at, width, height);
            taken.iter().map(|text| text.shared_with(area)).sum()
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

/// Returns the sender and receiver of each side message up to the current step, except where a step's own arrow already
/// connects them.
fn side_messages(followed: FollowedRequest<'_>) -> SortedSet<(NodeId, NodeId)> {
    let steps = || followed.path.steps.iter().take(followed.position + 1);
    let is_on_path = |ends: &(NodeId, NodeId)| steps().any(|step| (step.from, step.to) == *ends);
    steps()
        .flat_map(|step| &step.side_messages)
        .copied()
        .filter(|ends| !is_on_path(ends))
        .collect()
}

/// Returns the head of an arrow that points from one place to another.
fn arrowhead(from: Point, to: Point) -> Element {
    rotated(path("head", HEAD_PATH), from.direction_to(to).angle().to_degrees())
}

/// Returns the CSS classes for a step's arrow and badge.
fn step_class(index: usize, step: &PathStep, current_index: usize) -> String {
    let state = match index.cmp(&current_index) {
        Ordering::Less => "done",
        Ordering::Equal => "shown",
        Ordering::Greater => "ahead",
    };
    let kind = match (step.loss, step.urgency) {
        (Some(_), _) => " failed",
        (None, Urgency::Background) => " background",
        (None, Urgency::Critical | Urgency::Slack) => "",
    };
    format!("hop {state}{kind}")
}
