//! The Hasse diagram of a mergeable value's states, with arrows that show the states that each replica has gone
//! through.
//!
//! The reader may write a merge function that breaks the lattice laws, so the order of the states can have gaps or
//! cycles. The states are drawn anyway, each above the states that it was made from, as far as that is possible. States
//! are identified by their index in [`LatticeFigure::states`]. All lengths are in pixels.

mod layout;

use self::layout::{LatticeLayout, route, straight_route};
use super::canvas::{Canvas, END, MIDDLE, START, spot, text_width};
use super::{Drawing, WIDTH_MIN};
use crate::colors::{BAD_HUE, Hue, hue};
use crate::figure::look::{
    AREA, BAD, BARE, BOLD, DASHED, FAINT, FIRM, GOOD, INVERSE, MUTED, OUTLINE, RIMMED, SMALL, SOLID, STROKE, THICK,
};
use crate::geometry::{Area, Point, point};

/// The state in which all replicas begin.
const INITIAL_STATE: usize = 0;

const STATE_CORNER_RADIUS: f64 = 12.0;
/// How far each of a state's two lines of text is from its middle.
const LINE_OFFSET: f64 = 7.0;
/// The height of the tag with a replica's name, which sits on top of the replica's state.
const TAG_HEIGHT: f64 = 17.0;
const TAG_PADDING: f64 = 10.0;
const TAG_GAP: f64 = 2.0;
/// How far a tag overlaps the state below it.
const TAG_OVERLAP: f64 = 2.0;
/// The distance between an arrow and its label.
const LABEL_GAP: f64 = 12.0;
const ANSWER_GAP_BESIDE: f64 = 6.0;
const ANSWER_OFFSET_BELOW: f64 = 11.0;

/// The contents of the diagram.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LatticeFigure {
    /// The states. Each replica begins in the first one.
    pub states: Vec<LatticeNode>,
    /// The partial order, as all pairs `(lower, higher)`.
    pub order: Vec<(usize, usize)>,
    /// A pair `(origin, result)` for each update or merge that turns one state into another. If `order` doesn't relate
    /// the two, the result is drawn above its origin where possible.
    pub origins: Vec<(usize, usize)>,
    /// The replicas. A replica's index determines the color of its updates.
    pub replicas: Vec<ReplicaTrail>,
}

/// A value that a replica can have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LatticeNode {
    /// The value in a few words.
    pub label: String,
    /// A second line with details. It may be empty.
    pub contents: String,
    /// The answer that a replica gives to a query in this state, if it gives one. States with an answer are green.
    pub answer: Option<String>,
}

/// A replica, and the states that it has gone through.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaTrail {
    /// The name of the replica.
    pub name: String,
    /// The replica's changes since the initial state, oldest first.
    pub path: Vec<TrailStep>,
    /// Whether the reader's last move changed this replica.
    pub has_moved: bool,
    /// The state that the replica received and merged in the last move, if any.
    pub merged: Option<usize>,
    /// Whether the replica's current state fails a check.
    pub is_wrong: bool,
}

/// One change of a replica's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrailStep {
    /// The new state.
    pub state: usize,
    /// True if the replica's own client made an update, and false if the replica merged another state.
    pub is_update: bool,
    /// A few words for the arrow, such as `Berlin: add milk`.
    pub label: String,
}

impl ReplicaTrail {
    fn current_state(&self) -> usize {
        self.path.last().map_or(INITIAL_STATE, |step| step.state)
    }

    fn previous_state(&self) -> usize {
        self.path.iter().nth_back(1).map_or(INITIAL_STATE, |step| step.state)
    }

    fn tag_width(&self) -> f64 {
        text_width(BOLD, &self.name) + TAG_PADDING
    }
}

impl LatticeFigure {
    /// Draws the diagram in an area of this size. The drawing is taller if its rows need more room.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        let width = width.max(WIDTH_MIN);
        let layout = LatticeLayout::new(self, width, height);

        let mut canvas = Canvas::new(layout.width);
        self.draw_order(&mut canvas, &layout.areas);
        let labels = self.draw_paths(&mut canvas, &layout.areas);
        for (state, area) in layout.areas.iter().enumerate() {
            self.draw_state(&mut canvas, state, *area);
        }
        self.draw_tags(&mut canvas, &layout.areas);
        self.draw_answers(&mut canvas, &layout.areas);
        for label in labels {
            label.draw(&mut canvas);
        }
        let (mut root, description) =
            canvas.finish_as("lattice", "The states, and the paths of the replicas", layout.height);

        // Zoom in by making the `svg` element larger than its view box.
        let height = layout.height * layout.zoom;
        root.attributes
            .retain(|(name, _)| !matches!(&**name, "width" | "height"));
        Drawing {
            root: root.at("width", width).at("height", height),
            height,
            description,
            axis: None,
        }
    }

    /// Connects each state to those directly above it.
    fn draw_order(&self, canvas: &mut Canvas, areas: &[Area]) {
        let is_less = |low: usize, high: usize| self.order.contains(&(low, high));
        for &(low, high) in &self.order {
            let is_implied = (0..areas.len()).any(|between| is_less(low, between) && is_less(between, high));
            // A line that has to go around other states would look like one of the arrows.
            if !is_implied && let Some(line) = straight_route(areas, low, high) {
                canvas.line(STROKE + FAINT + MUTED, &line);
            }
        }
    }

    /// Draws an arrow for each change of a replica, and a dashed line from each state that was just merged. Returns
    /// the labels of the arrows.
    fn draw_paths(&self, canvas: &mut Canvas, areas: &[Area]) -> Vec<ArrowLabel<'_>> {
        // A replica's last step is drawn in red only if no other replica fails a check. If several fail together, for
        // example by disagreeing, no single step is to blame.
        let has_culprit = self.replicas.iter().filter(|replica| replica.is_wrong).count() == 1;

        let mut routed = Vec::new();
        let mut labels = Vec::new();
        for (number, replica) in (0..).zip(&self.replicas) {
            let mut from = INITIAL_STATE;
            for (index, step) in replica.path.iter().enumerate() {
                let is_last_move = replica.has_moved && index + 1 == replica.path.len();
                let tone = if is_last_move && replica.is_wrong && has_culprit {
                    BAD_HUE
                } else if step.is_update {
                    hue(number)
                } else {
                    Hue::None
                };
                let line = self.next_route(areas, &mut routed, from, step.state);
                if let [.., base, tip] = line[..] {
                    canvas.line(STROKE + THICK + tone, &line);
                    canvas.arrow(THICK + tone, base, tip, 0.0);
                    canvas.avoid(&line);
                    let words = &step.label;
                    labels.push(ArrowLabel { words, tone, line });
                }
                from = step.state;
            }
        }

        for replica in &self.replicas {
            if let Some(merged) = replica.merged
                && merged != replica.previous_state()
            {
                let line = self.next_route(areas, &mut routed, merged, replica.current_state());
                canvas.line(STROKE + FIRM + DASHED, &line);
                canvas.avoid(&line);
            }
        }
        labels
    }

    /// Returns a route from one state to another that avoids the earlier lines between them. `routed` lists the two
    /// ends of each line so far, and the new line is added to it.
    fn next_route(&self, areas: &[Area], routed: &mut Vec<(usize, usize)>, from: usize, to: usize) -> Vec<Point> {
        let earlier_lines = routed
            .iter()
            .filter(|&&ends| ends == (from, to) || ends == (to, from))
            .count();
        routed.push((from, to));

        // Replicas' name tags sit on top of their state, and would hide the head of an arrow from above. So end such an
        // arrow above the tags.
        let mut areas = areas.to_vec();
        if areas[from].top < areas[to].top && self.is_occupied(to) && to != INITIAL_STATE {
            areas[to].top -= TAG_HEIGHT;
        }
        route(&areas, from, to, earlier_lines)
    }

    fn is_occupied(&self, state: usize) -> bool {
        self.replicas.iter().any(|replica| replica.current_state() == state)
    }

    fn draw_state(&self, canvas: &mut Canvas, state: usize, area: Area) {
        let LatticeNode {
            label,
            contents,
            answer,
        } = &self.states[state];
        canvas.rounded(
            if answer.is_some() {
                OUTLINE + GOOD
            } else {
                OUTLINE + MUTED
            },
            area,
            STATE_CORNER_RADIUS,
        );
        canvas.tooltip(format!("{label} {contents}"));
        if answer.is_some() {
            canvas.rounded(AREA + GOOD, area, STATE_CORNER_RADIUS);
        }
        if self
            .replicas
            .iter()
            .any(|replica| replica.is_wrong && replica.current_state() == state)
        {
            canvas.rounded(STROKE + THICK + BAD, area, STATE_CORNER_RADIUS);
        }

        let offset = if contents.is_empty() {
            Point::ORIGIN
        } else {
            point(0.0, LINE_OFFSET)
        };
        let look = if self.is_occupied(state) { BARE + BOLD } else { BARE };
        canvas.text_in(look, area.middle() - offset, area.width(), label);
        canvas.text_in(BARE + SMALL + MUTED, area.middle() + offset, area.width(), contents);
        canvas.reserve_area(area);
    }

    /// Puts each replica's name on its state. The tag of a replica that has just moved slides over from its old state.
    fn draw_tags(&self, canvas: &mut Canvas, areas: &[Area]) {
        for (index, replica) in self.replicas.iter().enumerate() {
            // The tags of all replicas in the same state stand side by side, centered above it.
            let state = replica.current_state();
            let total_width = tags_width(&self.replicas, state);
            let first_left = (areas[state].middle().x - total_width / 2.0)
                .min(canvas.width - total_width)
                .max(0.0);
            let left = first_left + tags_width(&self.replicas[..index], state);
            // Above the initial state, a tag would seem to send the arrows that begin there.
            let top = if state == INITIAL_STATE {
                areas[state].bottom - TAG_OVERLAP
            } else {
                areas[state].top - TAG_HEIGHT + TAG_OVERLAP
            };
            let tag = Area::from_corner(point(left, top), replica.tag_width() - TAG_GAP, TAG_HEIGHT);

            let old_state = if replica.has_moved {
                replica.previous_state()
            } else {
                state
            };
            let look = if replica.is_wrong {
                SOLID + RIMMED + BAD
            } else {
                SOLID + RIMMED
            };
            canvas.slide_in(areas[old_state].middle() - areas[state].middle(), |canvas| {
                canvas.rounded(look, tag, TAG_HEIGHT / 2.0);
                canvas.text(BOLD + INVERSE, tag.middle(), MIDDLE, &replica.name);
            });
            canvas.describe(&format!("{} has {}", replica.name, self.states[state].label));
        }
    }

    /// Writes the answer to the query next to each state that a replica is in. If a replica fails a check, its previous
    /// state gets its answer too.
    fn draw_answers(&self, canvas: &mut Canvas, areas: &[Area]) {
        for (state, area) in areas.iter().enumerate() {
            let Some(answer) = &self.states[state].answer else {
                continue;
            };
            let precedes_failure = self
                .replicas
                .iter()
                .any(|replica| replica.is_wrong && replica.previous_state() == state);
            if self.is_occupied(state) || precedes_failure {
                let spots = [
                    spot(area.left - ANSWER_GAP_BESIDE, area.middle().y, END),
                    spot(area.right + ANSWER_GAP_BESIDE, area.middle().y, START),
                    spot(area.left, area.bottom + ANSWER_OFFSET_BELOW, START),
                ];
                canvas.label(BOLD + GOOD, &format!("“{answer}”"), &spots);
            }
        }
    }
}

/// The words for an arrow, before they have a place.
struct ArrowLabel<'a> {
    words: &'a str,
    tone: Hue,
    line: Vec<Point>,
}

impl ArrowLabel<'_> {
    /// Writes the words beside the arrow, unless every place there is taken or crossed by another arrow.
    fn draw(&self, canvas: &mut Canvas) {
        let beside = |tenths: usize| {
            let at = self.line[self.line.len() * tenths / 10];
            [spot(at.x + LABEL_GAP, at.y, START), spot(at.x - LABEL_GAP, at.y, END)]
        };
        let spots = [5, 3, 7].map(beside).concat();
        canvas.clear_label(SMALL + self.tone, self.words, &spots, 0);
    }
}

/// Returns the total width of the name tags of the replicas that are in `state`.
fn tags_width(replicas: &[ReplicaTrail], state: usize) -> f64 {
    replicas
        .iter()
        .filter(|replica| replica.current_state() == state)
        .map(ReplicaTrail::tag_width)
        .sum()
}
