//! The methods of [`Stage`] that draw the arrows of the request that the reader follows step by step.
//!
//! Each step of the [request's path](kvs_sim::path::RequestPath) is one message, drawn as a curved arrow. *Side
//! messages*, such as the copies of a message that go to other replicas, get thin, straight arrows.
//!
//! [`path_layout`](super::path_layout) shapes the curves, and [`path_labels`](super::path_labels) numbers them. All
//! lengths are in pixels.

use std::cmp::Ordering;

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_sim::path::{PathStep, Urgency};

use super::Stage;
use super::shapes::{self, group, line, path, rotated};
use crate::geometry::{Curve, Point};
use crate::markup::{Element, element};
use crate::player::FollowedRequest;

/// The distance between a link and the thin arrow of a *side message*, such as a copy that goes to another replica.
const SIDE_OFFSET: f64 = 4.0;
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M1 0L-10-5.5V5.5Z";
const CROSS_PATH: &str = "M-6-6L6 6M6-6L-6 6";

impl Stage<'_> {
    /// Whether the stage currently shows a step of a followed request. Other messages are then drawn fainter.
    pub(super) fn shows_step(&self) -> bool {
        self.followed.is_some_and(|followed| followed.step().is_some())
    }

    /// Returns the arrow for a message, if that message is one of the steps of the request that the reader follows.
    pub(super) fn arrow_of(&self, id: Sequence) -> Option<Curve> {
        let index = self.followed?.path.steps.iter().position(|step| step.id == id)?;
        self.arrows[index]
    }

    /// Draws a thin arrow for each *side message* of the followed request so far. A side message is one that isn't a
    /// step itself, such as a copy that goes to another replica.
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
            let Some(curve) = self.visible_arrow(index, step) else {
                continue;
            };
            let end = if step.loss.is_some() {
                path("cross", CROSS_PATH)
            } else {
                arrowhead(curve.control, curve.to)
            };
            let arrow = element("g")
                .key(index.to_string())
                .with("class", step_class(index, step, followed.step_index))
                .child(shapes::curve("way", curve))
                .child(group("", curve.to).child(end));
            elements.push(arrow);
        }
        elements
    }

    /// Returns the arrow for a step. If the step's message is lost on the way, the arrow ends at the place of the loss.
    pub(super) fn visible_arrow(&self, index: usize, step: &PathStep) -> Option<Curve> {
        let curve = self.arrows[index]?;
        Some(match step.loss {
            None | Some(LossReason::Down | LossReason::Overload) => curve,
            Some(LossReason::Cut) => curve.until(self.cut_position(step.from, step.to, curve)),
            Some(LossReason::Random | LossReason::Dropped) => curve.until(0.5),
        })
    }
}

/// Returns the sender and receiver of each side message, such as a copy to another replica, up to the current step.
/// Leaves out the pairs that a step's own arrow already connects.
fn side_messages(followed: FollowedRequest<'_>) -> SortedSet<(NodeId, NodeId)> {
    let steps = || followed.path.steps.iter().take(followed.step_index + 1);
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
pub(super) fn step_class(index: usize, step: &PathStep, current_index: usize) -> String {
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
