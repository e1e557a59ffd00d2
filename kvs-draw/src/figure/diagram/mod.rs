//! The space-time diagram: a line for each node, messages as arrows, and a card for each server at the present.
//!
//! A server's line carries its state: a band for its term or its first field, a crown, and a token where it stores a
//! request. A person's line has the requests as bars. The time of a run that is made of moves is [logical](moves), and
//! runs downwards in a narrow figure. That of any other run is [real](real_time).

mod arrows;
mod axis;
mod cards;
mod cursor;
mod events;
mod inbox;
mod layout;
mod lines;
mod moves;
mod people;
mod real_time;
mod values;

pub use axis::Axis;
pub use cursor::{StepCursor, Stop, draw_margins};
pub use events::is_plain;
use events::{Events, Flight};
pub use inbox::Controls;
use kvs_process::process::{Mark, NodeId};
use kvs_process::time::Time;
use kvs_sim::story::Culprit;
pub use moves::MoveOptions;

use super::Run;
use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, breadth};
use super::faults::{Fault, Stamp};
use super::labels::{Spot, spot};
use crate::geometry::{Area, Point, point};
use crate::player::ServerState;

/// Half the thickness of a bar or a band.
const BAR: f64 = 9.0;
/// The distance between a line and the middle of a label beside its bar or band.
const BESIDE: f64 = BAR + 8.0;
/// The radius of the circle around the culprit.
const CIRCLE: f64 = 22.0;
/// The number of spots around a point that are about equally near to it.
const RING: usize = 6;

/// The step at which a run goes wrong, or would have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Circle {
    /// Its instant.
    pub at: Time,
    /// The server that takes it.
    pub node: NodeId,
    /// The label beside the circle, if it has one.
    pub words: Option<String>,
    /// Its meaning, and so its color.
    pub tone: Tone,
}

/// The meaning of a [`Circle`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The run goes wrong here.
    Bad,
    /// A rule prevents the failure here.
    Good,
    /// The step is worth a look.
    Neutral,
}

struct Diagram<'a> {
    run: Run<'a>,
    axis: Axis,
    now: Stamp,
    /// The position of the present on the axis.
    now_at: f64,
    rows: Vec<NodeId>,
    /// The position of the first row.
    top: f64,
    /// The distance between rows.
    pitch: f64,
    faults: Vec<Fault<'a>>,
    /// Whether there are so many messages that details are faint, and each kind has only one label.
    is_crowded: bool,
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> Axis {
    let states = run.player.server_states();
    match run.view.moves {
        Some(moves) => moves::draw(run, canvas, &states, moves),
        None => real_time::draw(run, canvas, &states, &changes(&states)),
    }
}

/// Returns the states in which a server's data or role differs from before.
fn changes(states: &[ServerState]) -> Vec<&ServerState> {
    let mut changes: Vec<&ServerState> = Vec::new();
    for state in states {
        let last = changes.iter().rfind(|last| last.node == state.node);
        let has_same_data = |last: &ServerState| {
            last.held.len() == state.held.len() && last.held.iter().zip(&state.held).all(|(a, b)| a.value == b.value)
        };
        if last.is_none_or(|last| !has_same_data(last) || role(last) != role(state)) {
            changes.push(state);
        }
    }
    changes
}

/// Returns the last of these states that a server has by a moment.
fn state_at<'a>(states: &[&'a ServerState], node: NodeId, at: Stamp) -> Option<&'a ServerState> {
    states.iter().copied().rfind(|state| state.node == node && state.stamp() <= at)
}

fn role(state: &ServerState) -> (&'static str, bool) {
    state.status.as_ref().map_or(("", false), |status| (status.role.name(), status.leads))
}

/// Returns the room for the names to the left of the rows.
fn names_width(run: Run<'_>, rows: &[NodeId]) -> f64 {
    rows.iter().map(|node| breadth("strong", run.name(*node))).fold(16.0, f64::max) + 3.0 * MARGIN
}

/// Writes words at one of the nearest spots if it can. Further away, they would seem to be about something else.
fn label_nearby(canvas: &mut Canvas, plate: &str, look: &str, words: &str, spots: &[Spot]) {
    for ring in spots.chunks(RING) {
        if canvas.label_on(plate, look, words, ring) {
            return;
        }
    }
}

impl Diagram<'_> {
    /// Returns the position of a node's row, across the axis.
    fn y(&self, node: NodeId) -> Option<f64> {
        Some(self.top + self.rows.iter().position(|row| *row == node)? as f64 * self.pitch)
    }

    /// Returns the point at these positions along the axis and across it.
    fn at(&self, along: f64, across: f64) -> Point {
        if self.axis.runs_down { point(across, along) } else { point(along, across) }
    }

    /// Returns the point of a node's line at a moment.
    fn point_of(&self, node: NodeId, stamp: Stamp) -> Option<Point> {
        Some(self.at(self.axis.x(stamp), self.y(node)?))
    }

    /// Returns the color of the person who sends or gets a message, if any.
    fn hue_of_person(&self, flight: &Flight<'_>) -> Option<&'static str> {
        [flight.from, flight.to].into_iter().map(|node| self.run.hue_of(node)).find(|hue| !hue.is_empty())
    }

    /// Returns the area of a bar or band on the line at `across`, between two positions on the axis.
    fn strip(&self, across: f64, from: f64, until: f64) -> Area {
        let (corner, opposite) = (self.at(from, across - BAR), self.at(until, across + BAR));
        Area { left: corner.x, top: corner.y, right: opposite.x, bottom: opposite.y }
    }

    /// Whether a moment lies between the beginning of the axis and the present.
    fn shows(&self, stamp: Stamp) -> bool {
        stamp <= self.now && self.axis.x(stamp) > self.axis.x(self.axis.start())
    }

    /// Draws the line of each node with its name, and tells screen readers of the requests.
    fn rules(&self, canvas: &mut Canvas, (start, end): (f64, f64), events: &Events<'_>) {
        for node in &self.rows {
            let (across, look) = (self.y(*node).unwrap_or_default(), format!("strong {}", self.run.hue_of(*node)));
            canvas.line("stroke rule", &[self.at(start, across), self.at(end, across)]);
            if self.axis.runs_down {
                canvas.text(&look, point(across, (LINE + MARGIN) / 2.0), MIDDLE, self.run.name(*node));
                canvas.avoid(&[self.at(start, across), self.at(end, across)]);
            } else {
                canvas.text(&look, point(MARGIN, across), START, self.run.name(*node));
            }
        }
        for bar in events.bars.iter().filter(|bar| bar.called <= self.now) {
            let (operation, (_, outcome)) = (bar.operation, self.outcome(bar));
            canvas.say(&format!("{}: {} → {outcome}", self.run.name(operation.client()), operation.op()));
        }
    }

    /// Returns the spots for words of this width about a point of a line, at least `gap` from it. The best come first.
    /// None reaches beyond the present, where the inboxes and the cards stand.
    fn spots_around(&self, Point { x, y }: Point, gap: f64, width: f64) -> Vec<Spot> {
        let mut spots = Vec::new();
        for off in [gap + LINE / 2.0, gap + 1.5 * LINE, gap + 2.5 * LINE] {
            for anchor in [MIDDLE, END, START] {
                let last = self.now_at - MARGIN - width * (1.0 - anchor);
                let x = if self.axis.runs_down { x } else { x.min(last) };
                spots.extend([spot(x, y - off, anchor), spot(x, y + off, anchor)]);
            }
        }
        // Beside a line that runs downwards, words are as near to the next one. So these are only the second choice.
        if self.axis.runs_down {
            let sides =
                [1.0, 2.0, 3.0].map(|bars| [spot(x + gap + bars * BAR, y, START), spot(x - gap - bars * BAR, y, END)]);
            spots.splice(RING..RING, sides.concat());
        }
        let bottom = if self.axis.runs_down { self.now_at - LINE / 2.0 } else { self.axis.height - LINE };
        spots.retain(|spot| spot.at.y < bottom);
        spots
    }

    /// Writes words about a point of a line.
    fn remark(&self, canvas: &mut Canvas, look: &str, words: &str, at: Point) {
        label_nearby(canvas, "plate", look, words, &self.spots_around(at, BAR + MARGIN, breadth(look, words)));
    }

    /// Circles the culprit, and returns the middle of the circle. None unless its step has been taken by now.
    fn circle(&self, canvas: &mut Canvas, events: &Events<'_>) -> Option<Point> {
        let Circle { at, node, words, tone } = self.run.view.circle?;
        let is_of_rule = |mark: Mark| Some(mark.0) == words.as_deref();
        // A move can take several steps. That of the rule has a mark.
        let marks = events.marks.iter().filter(|(stamp, marked, _)| (stamp.0, marked) == (*at, node));
        let stamp = marks.min_by_key(|(.., mark)| !is_of_rule(*mark)).map_or((*at, usize::MAX), |(stamp, ..)| *stamp);
        let stamp = self.run.view.cursor.and_then(|cursor| cursor.circled).map_or(stamp, |stop| stop.stamp());
        if *at > self.now.0 || stamp <= self.axis.start() {
            return None;
        }
        let middle = self.point_of(*node, stamp)?;
        // The run doesn't tell which of a few chances of a rule mattered, so the others are circled, too.
        let others =
            events.marks.iter().filter(|(at, _, mark)| at.0 != stamp.0 && self.shows(*at) && is_of_rule(*mark));
        let others: Vec<Point> = others.filter_map(|(at, node, _)| self.point_of(*node, *at)).collect();
        canvas.in_foreground(|canvas| {
            if others.len() < Culprit::SUSPECTS_MAX {
                others.iter().for_each(|middle| canvas.dot("stroke dashed bad", *middle, CIRCLE));
            }
            let look = match tone {
                Tone::Bad => "stroke thick bad",
                Tone::Good => "stroke thick good",
                Tone::Neutral => "stroke thick now",
            };
            canvas.dot(look, middle, CIRCLE);
        });
        if !self.axis.runs_down {
            // Later labels stay off the circle. The sign in its middle has room.
            for side in [-1.0, 1.0] {
                canvas.reserve_area(Area::around(middle + point(0.0, side * (CIRCLE - MARGIN)), CIRCLE, MARGIN));
            }
        }
        Some(middle)
    }

    /// Says beside its circle what the culprit does.
    fn blame(&self, canvas: &mut Canvas, middle: Point) {
        let Some(Circle { node, words: Some(words), .. }) = self.run.view.circle else { return };
        canvas.say(&format!("{} {words}", self.run.name(*node)));
        // On a phone, the words would cover arrows.
        if self.run.view.is_file || !self.axis.runs_down {
            let look = if canvas.is_narrow() { "bold inverse" } else { "strong inverse" };
            let mut spots = self.spots_around(middle, CIRCLE + MARGIN, breadth(look, words) + MARGIN);
            spots.retain(|spot| spot.at.y != middle.y);
            label_nearby(canvas, "solid bad", look, words, &spots);
        }
    }
}
