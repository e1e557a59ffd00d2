//! Draws the way of a message. It ends at the receiver, or in a cross: at the first wall, or at the receiver's door.

use kurbo::{Point, Rect, Vec2};

use super::content::{Message, MessageState};
use super::walls::Crossing;
use crate::geometry::{length, parts, span_in, touches, walk};
use crate::{Hue, Line, LineKind};

/// How far two opposite arrows run from the middle of their wire.
pub(super) const LANE: f64 = 4.0;
/// The distances at which an arrow stops in front of a card, and at which a lost one has its cross.
const HEAD_DISTANCE: f64 = 2.0;
const CROSS_DISTANCE: f64 = 9.0;
/// The same for a message that hasn't arrived yet.
const FLYING_DISTANCE: f64 = 8.0;
/// Half the length of the bar of a one-way cut.
const BAR_REACH: f64 = 8.0;
/// The distance between the places at which that bar is tried.
const BAR_STEP: f64 = 3.0;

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

    /// Lets the way begin or end at the edge of a note that hangs over its door.
    pub(super) fn avoid(&mut self, note: Rect) {
        self.leave(note.inflate(CROSS_DISTANCE, 0.0));
    }

    /// Cuts off an end that lies in an area.
    fn leave(&mut self, area: Rect) {
        let last = self.points.len() - 1;
        for (end, next) in [(0, 1), (last, last - 1)] {
            let part = kurbo::Line::new(self.points[end], self.points[next]);
            if let Some(span) = span_in(part, area).filter(|span| span.end < 1.0) {
                self.points[end] = part.p0.lerp(part.p1, span.end);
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

    /// Moves the way aside, for another in the opposite direction. It keeps to one side all along, so the two never
    /// cross. At the end where their pills rest, downward is on the left, and rightward is above.
    /// The way still begins and ends at the edges of its two `cards`.
    pub(super) fn keep_to_lane(&mut self, cards: [Rect; 2], rests_at_start: bool) {
        let directions: Vec<Vec2> = parts(&self.points).map(|part| direction(part.p0, part.p1)).collect();
        let at_rest = if rests_at_start {
            directions.first()
        } else {
            directions.last()
        };
        let is_level = at_rest.is_some_and(|way| way.y.abs() < 0.01);
        let aside = if is_level { -LANE } else { LANE };
        for (index, way) in directions.into_iter().enumerate() {
            for point in &mut self.points[index..=index + 1] {
                *point += aside * way.turn_90();
            }
        }
        self.leave(cards[0]);
        self.leave(cards[1]);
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

/// Returns the mark of a cut from one node to another: the head of an arrow that runs into a bar. It is as near to the
/// way's end as the `cards` allow.
pub(super) fn bar_at_door(way: &Way, nodes: [usize; 2], cards: &[Rect]) -> Option<[Line; 2]> {
    let mut backward = way.points.clone();
    backward.reverse();
    let mark_at = |distance: f64| {
        let (at, outward) = walk(&backward, distance);
        let across = BAR_REACH * outward.turn_90();
        [[at - across, at + across], [at + 11.0 * outward, at + 3.0 * outward]]
    };
    let is_free = |mark: &[[Point; 2]; 2]| cards.iter().all(|card| mark.iter().all(|part| !touches(part, *card)));
    let distances = (1..).map(|step| f64::from(step) * BAR_STEP);
    let mut marks = distances
        .take_while(|distance| *distance < length(&backward))
        .map(mark_at);
    let [bar, head] = marks.find(is_free)?;

    let line = |points: [Point; 2], has_head| Line {
        kind: LineKind::Bar,
        points: points.into(),
        hue: Hue::Bad,
        nodes: nodes.into(),
        has_head,
    };
    Some([line(bar, false), line(head, true)])
}

/// Returns the unit vector from one point to another, or 0 if they are the same.
fn direction(from: Point, to: Point) -> Vec2 {
    (to - from) / from.distance(to).max(f64::EPSILON)
}
