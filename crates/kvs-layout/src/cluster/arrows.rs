//! Draws the way of a message. It ends at the receiver, or in a cross: at the first wall, or at the receiver's door.

use kurbo::{Point, Rect, Vec2};

use super::content::{Message, MessageState};
use super::walls::Crossing;
use crate::{Line, LineKind};

/// How far two opposite arrows run from the middle of their wire.
const LANE: f64 = 4.0;
/// The distances at which an arrow stops in front of a card, and at which a lost one has its cross.
const HEAD_DISTANCE: f64 = 2.0;
const CROSS_DISTANCE: f64 = 9.0;
/// The same for a message that hasn't arrived yet.
const FLYING_DISTANCE: f64 = 8.0;

/// The way of a message along its wire.
pub(super) struct Way {
    points: Vec<Point>,
    /// The place at which a cut ends the way.
    stop: Option<Crossing>,
}

impl Way {
    /// Takes the points of a wire, from the sender to the receiver.
    pub(super) fn new(points: Vec<Point>) -> Self {
        Self { points, stop: None }
    }

    /// Lets the way begin or end at the lower edge of a note that hangs over its door.
    pub(super) fn avoid(&mut self, note: Rect) {
        let last = self.points.len() - 1;
        for index in [0, last] {
            if note.inflate(CROSS_DISTANCE, 0.0).contains(self.points[index]) {
                self.points[index].y = note.y1;
            }
        }
    }

    /// Ends the way at the first of these places that it gets to.
    pub(super) fn stop_at(&mut self, crossings: &[Crossing]) {
        for end in 1..self.points.len() {
            let start = self.points[end - 1];
            let part = Rect::from_points(start, self.points[end]).inflate(0.5, 0.5);
            let hits = crossings.iter().filter(|crossing| part.contains(crossing.at));
            if let Some(hit) = hits.min_by(|one, other| start.distance(one.at).total_cmp(&start.distance(other.at))) {
                self.points.truncate(end);
                self.points.push(hit.at);
                self.stop = Some(*hit);
                return;
            }
        }
    }

    /// Moves the way aside, for another in the opposite direction: downward on the left, and rightward above.
    pub(super) fn keep_to_lane(&mut self) {
        let asides: Vec<Vec2> = self.points.windows(2).map(|ends| direction(ends[0], ends[1])).collect();
        for (index, way) in asides.into_iter().enumerate() {
            for point in &mut self.points[index..=index + 1] {
                *point -= LANE * Vec2::new(way.y, way.x);
            }
        }
    }

    /// Returns the arrow, and the place of its cross if the message is lost.
    pub(super) fn into_arrow(mut self, message: &Message) -> (Line, Option<Point>) {
        let is_lost = message.state == MessageState::Lost;
        if let [.., before, tip] = &mut self.points[..] {
            let distance = match self.stop {
                Some(Crossing { has_wall: false, .. }) => 0.0,
                None if message.state == MessageState::Flying => FLYING_DISTANCE,
                None if !is_lost => HEAD_DISTANCE,
                _ => CROSS_DISTANCE,
            };
            *tip -= distance.min(before.distance(*tip)) * direction(*before, *tip);
        }
        let cross = if is_lost { self.points.last().copied() } else { None };
        let arrow = Line {
            kind: match message.state {
                MessageState::Flying => LineKind::FlyingArrow,
                MessageState::Arrived | MessageState::Lost => LineKind::Arrow,
                MessageState::Outdated => LineKind::FadedArrow,
            },
            points: self.points,
            hue: message.hue,
            nodes: vec![message.from, message.to],
            has_head: !is_lost,
        };
        (arrow, cross)
    }
}

/// Returns the unit vector along a level or upright part of a wire.
fn direction(from: Point, to: Point) -> Vec2 {
    let step = to - from;
    if step.x.abs() > step.y.abs() {
        Vec2::new(step.x.signum(), 0.0)
    } else {
        Vec2::new(0.0, step.y.signum())
    }
}
