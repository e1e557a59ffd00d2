//! Draws the arrows of the request that the reader follows step by step.
//!
//! The current step is bold, and its arrow grows as its message travels. Earlier steps are thin, and get their numbers
//! at the end. Later steps aren't drawn, so that a lecturer can ask what will happen.

use kvs_player::{FollowedRequest, Player};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::LossReason;
use kvs_sim::TraceEvent;

use super::StageOptions;
use super::frame::Frame;
use super::labels::{Labels, Reach};
use super::messages::{Flight, Wording, loss_position};
use super::shapes::{arrow, crossed_arrow};
use super::style::{Class, Styled};
use super::token::Token;
use super::view::ClusterView;
use crate::markup::Element;

/// How many of the trace entries since the call are searched for the request's other messages.
const ENTRIES_MAX: usize = 1_000;

/// A message that has arrived or was lost.
#[derive(Clone, Copy, PartialEq)]
struct Hop {
    from: NodeId,
    to: NodeId,
    loss: Option<LossReason>,
}

/// Returns a short label for each step of the followed request, such as `put x=1`.
pub fn step_labels(player: &Player, options: &StageOptions) -> Vec<String> {
    let Some(followed) = player.followed() else {
        return Vec::new();
    };
    let view = &ClusterView::new(player, options);
    let labels = followed
        .path
        .steps
        .iter()
        .map(|step| Wording { view }.tokens(&step.message, step.to).remove(0));
    labels.map(|token| token.words).collect()
}

pub(super) fn draw(frame: &Frame<'_>, flights: &[Flight<'_>], labels: &mut Labels) -> Vec<Element> {
    if frame.interaction.anomaly.is_some() {
        return Vec::new();
    }
    let Some(followed) = frame.view.player.followed() else {
        return Vec::new();
    };
    let hue = frame.view.hue_of(followed.path.client);
    let mut arrows = Vec::new();
    for hop in side_hops(frame.view.player, followed) {
        arrows.extend(draw_hop(frame, hop).map(|arrow| arrow.class(Class::Beside).hue(hue)));
    }

    for (index, step) in followed.path.steps.iter().enumerate().take(followed.step_index + 1) {
        let Some(lane) = frame.layout.lane(step.from, step.to) else {
            continue;
        };
        let arrow = match flights.iter().find(|flight| flight.routed.id == step.id) {
            Some(flight) if !flight.has_ended() => Some(arrow(lane.until(flight.progress))),
            _ if frame.view.player.now() < step.end => None,
            _ => draw_hop(
                frame,
                Hop {
                    from: step.from,
                    to: step.to,
                    loss: step.loss,
                },
            ),
        };
        arrows.extend(arrow.map(|arrow| {
            arrow
                .class(Class::Hop)
                .class_if(index == followed.step_index, Class::Shown)
                .hue(hue)
        }));

        if followed.step().is_none() {
            let end = step
                .loss
                .map_or(1.0, |reason| loss_position(frame, step.from, step.to, lane, reason));
            labels.add(
                &Token::solid((index + 1).to_string(), hue),
                lane.at(0.4 * end),
                Reach::Near,
            );
        }
    }
    arrows
}

fn draw_hop(frame: &Frame<'_>, Hop { from, to, loss }: Hop) -> Option<Element> {
    let lane = frame.layout.lane(from, to)?;
    Some(match loss {
        Some(reason) => crossed_arrow(lane.until(loss_position(frame, from, to, lane, reason))),
        None => arrow(lane),
    })
}

/// Returns the request's messages beside its path: those that have arrived during this step, and all that were lost.
fn side_hops(player: &Player, followed: FollowedRequest<'_>) -> Vec<Hop> {
    let path = followed.path;
    let first = player.trace().partition_point(|entry| entry.time < path.called);
    let mut hops = Vec::new();
    for entry in player.trace()[first..].iter().take(ENTRIES_MAX) {
        let is_in_step = followed.step().is_some_and(|step| entry.time > step.start);
        let (id, hop) = match entry.event {
            TraceEvent::Lost { id, from, to, why, .. } => (
                id,
                Hop {
                    from,
                    to,
                    loss: Some(why),
                },
            ),
            TraceEvent::Delivered { id, from, to, .. } if is_in_step => (id, Hop { from, to, loss: None }),
            _ => continue,
        };
        if path.has_caused(id) && path.steps.iter().all(|step| step.id != id) && !hops.contains(&hop) {
            hops.push(hop);
        }
    }
    hops
}
