//! A circle around one step, usually the step where the run goes wrong.
//!
//! If the run fails because a safety rule is switched off, servers leave a mark (a short note) in the trace wherever
//! the rule would have acted. The circle's label is then the text of that mark, so this module finds those steps by
//! comparing each mark's text with the label.

use kvs_explain::story::Culprit;
use kvs_player::Stamp;
use kvs_process::process::NodeId;
use kvs_process::time::Time;

use super::events::MarkEvent;
use super::grid::Grid;
use super::nearby::NearbyLabel;
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, MARGIN, MIDDLE};
use crate::figure::look::{BAD, BOLD, DASHED, GOOD, INVERSE, Look, NOW, RIMMED, SOLID, STROKE, THICK, TINT};
use crate::geometry::{Area, Point, point};

pub(super) const CIRCLE_RADIUS: f64 = 22.0;
const BADGE_RADIUS: f64 = 8.0;
/// From the middle of a circle to the badge on its rim.
const BADGE_OFFSET: Point = point(16.0, -16.0);

/// A circle around the step where a run goes wrong, or would have gone wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Circle {
    /// The time of the step.
    pub at: Time,
    /// The server that takes the step.
    pub node: NodeId,
    /// The label beside the circle, which says what the server does wrong.
    pub label: Option<String>,
    /// Why the step is circled.
    pub tone: CircleTone,
}

impl Circle {
    /// Whether this circle is around a step that `node` takes at `time`.
    pub(super) fn is_around(&self, time: Time, node: NodeId) -> bool {
        self.at == time && self.node == node
    }

    /// Whether this circle blames a failure on a step that `node` takes at `time`.
    pub(super) fn blames(&self, time: Time, node: NodeId) -> bool {
        self.is_around(time, node) && self.tone == CircleTone::Bad
    }

    fn is_labeled_with(&self, event: &MarkEvent) -> bool {
        self.label.as_deref() == Some(event.mark.0)
    }
}

/// The meaning of a [`Circle`], which decides its color.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CircleTone {
    /// The run goes wrong here.
    Bad,
    /// A rule prevents the failure here.
    Good,
    /// The step is worth a look.
    Neutral,
}

impl CircleTone {
    fn color(self) -> Look {
        match self {
            Self::Bad => BAD,
            Self::Good => GOOD,
            Self::Neutral => NOW,
        }
    }

    /// Returns the sign on the circle's rim, which tells its meaning without its color.
    fn badge(self) -> Option<&'static str> {
        match self {
            Self::Bad => Some("!"),
            Self::Good => Some("✓"),
            Self::Neutral => None,
        }
    }
}

/// A circle whose step is shown.
pub(super) struct PlacedCircle<'a> {
    circle: &'a Circle,
    center: Point,
    /// If the circle blames a safety rule that is switched off, the other steps in which that rule would have acted.
    /// Any of them may have caused the failure. Empty if there are too many to be of any help.
    other_suspects: Vec<Point>,
}

impl<'a> PlacedCircle<'a> {
    /// Returns None if there is no circle, or if its step isn't shown.
    pub(super) fn new(run: RunView<'a>, grid: &Grid, marks: &[MarkEvent]) -> Option<Self> {
        let circle = run.options.circle?;
        let stamp = circled_stamp(run, circle, marks);
        if circle.at > grid.now.time || stamp <= grid.axis.start() {
            return None;
        }
        let mut other_suspects: Vec<Point> = marks
            .iter()
            .filter(|event| event.at.time != stamp.time && grid.shows(event.at) && circle.is_labeled_with(event))
            .filter_map(|event| grid.point_on_line(event.node, event.at))
            .collect();
        if other_suspects.len() >= Culprit::SUSPECTS_MAX {
            other_suspects.clear();
        }
        Some(Self {
            circle,
            center: grid.point_on_line(circle.node, stamp)?,
            other_suspects,
        })
    }

    /// Draws the circle, and dashed ones for the other suspects.
    pub(super) fn draw(&self, canvas: &mut Canvas) {
        canvas.in_foreground(|canvas| {
            for &suspect in &self.other_suspects {
                canvas.dot(STROKE + DASHED + BAD, suspect, CIRCLE_RADIUS);
            }
            canvas.dot(TINT + THICK + self.circle.tone.color(), self.center, CIRCLE_RADIUS);
        });
    }

    /// Adds the badge, and keeps later labels out of the circles. The signs of their steps must have been drawn before.
    pub(super) fn finish(&self, canvas: &mut Canvas) {
        let tone = self.circle.tone;
        if let Some(badge) = tone.badge() {
            let middle = self.center + BADGE_OFFSET;
            canvas.in_foreground(|canvas| canvas.dot(SOLID + RIMMED + tone.color(), middle, BADGE_RADIUS));
            canvas.text(BOLD + INVERSE, middle, MIDDLE, badge);
        }
        for &center in self.other_suspects.iter().chain([&self.center]) {
            canvas.reserve_area(Area::around(center, 2.0 * CIRCLE_RADIUS, 2.0 * CIRCLE_RADIUS).shrunk(MARGIN / 2.0));
        }
    }

    /// Writes the circle's label above or below it.
    pub(super) fn label(&self, run: RunView<'_>, grid: &Grid, canvas: &mut Canvas) {
        let Some(text) = &self.circle.label else { return };
        canvas.describe(&format!("{} {text}", run.name(self.circle.node)));
        // On a narrow screen, the label would cover arrows. The caption above the picture says the same.
        if !canvas.is_narrow() || run.options.mode.is_file() {
            NearbyLabel::alarm(text.clone(), self.center, CIRCLE_RADIUS).draw(grid, canvas);
        }
    }
}

/// Returns the exact moment of the circled step.
fn circled_stamp(run: RunView<'_>, circle: &Circle, marks: &[MarkEvent]) -> Stamp {
    // The debugger says exactly which step to circle, whereas `circle` only has its time.
    if let Some(stop) = run.options.mode.cursor().and_then(|cursor| cursor.circled) {
        return stop.stamp();
    }

    // A server can take several steps at the same time. Prefer the step that left a mark with the same text as the
    // circle's label.
    marks
        .iter()
        .filter(|event| circle.is_around(event.at.time, event.node))
        .min_by_key(|event| !circle.is_labeled_with(event))
        .map_or(Stamp::end_of(circle.at), |event| event.at)
}
