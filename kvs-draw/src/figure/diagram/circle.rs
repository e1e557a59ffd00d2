//! Extends [`Diagram`] with a circle around one step, usually the step where the run goes wrong.
//!
//! If the run fails because a safety rule is switched off, servers leave a mark (a short note) in the trace wherever
//! the rule would have acted. The circle's label is then the text of that mark, so this module finds those steps by
//! comparing each mark's text with the label.

use kvs_player::Stamp;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::story::Culprit;

use super::Diagram;
use super::events::MarkEvent;
use super::nearby::NearbyLabel;
use crate::figure::canvas::{Canvas, MARGIN, text_width};
use crate::figure::look::{BAD, BOLD, DASHED, GOOD, INVERSE, Look, NOW, SOLID, STROKE, STRONG, THICK};
use crate::geometry::{Area, Point, point};

pub(super) const CIRCLE_RADIUS: f64 = 22.0;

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
    fn look(self) -> Look {
        match self {
            Self::Bad => STROKE + THICK + BAD,
            Self::Good => STROKE + THICK + GOOD,
            Self::Neutral => STROKE + THICK + NOW,
        }
    }
}

impl Diagram<'_> {
    /// Draws the circle and returns its center. Returns None if there is no circle, or if its step isn't shown.
    pub(super) fn draw_circle(&self, canvas: &mut Canvas, marks: &[MarkEvent]) -> Option<Point> {
        let circle = self.run.options.circle?;
        let stamp = self.circled_stamp(circle, marks);
        if circle.at > self.now.time || stamp <= self.axis.start() {
            return None;
        }
        let center = self.point_on_line(circle.node, stamp)?;

        // If the circle blames a safety rule that is switched off, find the other steps in which that rule would have
        // acted. Any of them may have caused the failure, so they get dashed circles, unless there are too many.
        let other_suspects: Vec<Point> = marks
            .iter()
            .filter(|event| event.at.time != stamp.time && self.shows(event.at) && circle.is_labeled_with(event))
            .filter_map(|event| self.point_on_line(event.node, event.at))
            .collect();
        canvas.in_foreground(|canvas| {
            if other_suspects.len() < Culprit::SUSPECTS_MAX {
                for &suspect in &other_suspects {
                    canvas.dot(STROKE + DASHED + BAD, suspect, CIRCLE_RADIUS);
                }
            }
            canvas.dot(circle.tone.look(), center, CIRCLE_RADIUS);
        });

        if !self.axis.runs_down {
            // Keep later labels off the top and bottom of the circle, but leave its center free for the step's icon.
            for side in [-1.0, 1.0] {
                let rim = center + point(0.0, side * (CIRCLE_RADIUS - MARGIN));
                canvas.reserve_area(Area::around(rim, CIRCLE_RADIUS, MARGIN));
            }
        }
        Some(center)
    }

    /// Returns the exact moment of the circled step.
    fn circled_stamp(&self, circle: &Circle, marks: &[MarkEvent]) -> Stamp {
        // The debugger says exactly which step to circle, whereas `circle` only has its time.
        if let Some(stop) = self.run.options.mode.cursor().and_then(|cursor| cursor.circled) {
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

    /// Writes the circle's label above or below it.
    pub(super) fn label_circle(&self, canvas: &mut Canvas, center: Point) {
        let Some(Circle {
            node,
            label: Some(text),
            ..
        }) = self.run.options.circle
        else {
            return;
        };
        canvas.describe(&format!("{} {text}", self.run.name(*node)));

        // On a narrow screen, the label would cover arrows.
        if self.axis.runs_down && !self.run.options.mode.is_file() {
            return;
        }
        let look = if canvas.is_narrow() {
            BOLD + INVERSE
        } else {
            STRONG + INVERSE
        };
        let label = NearbyLabel {
            text,
            look,
            background: SOLID + BAD,
            width: text_width(look, text) + MARGIN,
            target: center,
            gap: CIRCLE_RADIUS + MARGIN,
            may_go_sideways: false,
        };
        self.draw_nearby_label(canvas, &label);
    }
}
