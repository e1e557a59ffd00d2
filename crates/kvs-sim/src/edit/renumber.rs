//! Translates the node IDs in an input, so that the input can be applied to a different cluster.
//!
//! A node that doesn't exist in the other cluster is removed from any list of nodes, such as one side of a partition.
//! An input that makes no sense without the node, such as its crash, can't be translated.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;

use super::step::ScriptStep;
use crate::{Input, Links, Pattern};

/// Maps a node to its ID in the other cluster, or to `None` if it doesn't exist there.
pub(crate) type Renumbering<'a> = &'a dyn Fn(NodeId) -> Option<NodeId>;

/// Returns a copy of `input` with its node IDs mapped by `new_id`, or `None` if a node that it needs has no new ID.
pub fn renumbered(input: &Input, new_id: Renumbering<'_>) -> Option<Input> {
    let mut input = input.clone();
    match &mut input {
        Input::Call { client, call } => {
            *client = new_id(*client)?;
            // If the chosen server is gone, the client's router picks another one.
            *call = Call {
                op: call.op.clone(),
                to: call.to.and_then(new_id),
            }
            .into();
        }
        Input::Connect { client, server } => {
            *client = new_id(*client)?;
            *server = server.and_then(new_id);
        }
        Input::Watch { client, watch } => {
            *client = new_id(*client)?;
            Arc::make_mut(watch).server = new_id(watch.server)?;
        }
        Input::Cut(links) | Input::Heal(links) | Input::LinksBetween(links, _) => {
            *links = renumber_links(links, new_id);
            if links.directions().is_empty() {
                return None;
            }
        }
        Input::Crash(node)
        | Input::Restart(node)
        | Input::Wipe(node)
        | Input::Pause(node)
        | Input::Resume(node)
        | Input::Clock { node, .. }
        | Input::ClockSpeed { node, .. }
        | Input::Slow { node, .. }
        | Input::Fire { node, .. }
        | Input::FlipBit { node, .. }
        | Input::DamageFile { node, .. } => *node = new_id(*node)?,
        Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => renumber_pattern(pattern, new_id)?,
        Input::View { view, to } => {
            view.shards = view
                .shards
                .iter()
                .map(|shard| Shard {
                    name: shard.name.clone(),
                    nodes: renumber_nodes(&shard.nodes, new_id).into(),
                })
                .filter(|shard| !shard.nodes.is_empty())
                .collect();
            *to = renumber_nodes(to, new_id);
        }
        Input::Traffic(_)
        | Input::OpenTraffic(_)
        | Input::Fill(_)
        | Input::HealAll
        | Input::ByHand(_)
        | Input::LinksEverywhere(_)
        | Input::Message { .. }
        | Input::PacketLoss(_)
        | Input::Lost(_) => {}
    }
    Some(input)
}

/// Translates the sender and the receiver of a pattern in place. Returns `None` if either has no new ID.
pub(super) fn renumber_pattern(pattern: &mut Pattern, new_id: Renumbering<'_>) -> Option<()> {
    for node in pattern.from.iter_mut().chain(&mut pattern.to) {
        *node = new_id(*node)?;
    }
    Some(())
}

/// Maps the node IDs in a step with `new_id`, both in its input and in the description of the message that it acts on.
/// Returns `None` if the step needs a node that has no new ID.
pub(super) fn renumber_step(mut step: ScriptStep, new_id: Renumbering<'_>) -> Option<ScriptStep> {
    step.input = renumbered(&step.input, new_id)?;
    if let Some(message) = &mut step.message {
        renumber_pattern(&mut message.pattern, new_id)?;
    }
    Some(step)
}

fn renumber_links(links: &Links, new_id: Renumbering<'_>) -> Links {
    match links {
        Links::Between(groups) => Links::Between(
            groups
                .iter()
                .map(|group| renumber_nodes(group, new_id))
                .filter(|group| !group.is_empty())
                .collect(),
        ),
        Links::OneWay { from, to } => Links::OneWay {
            from: renumber_nodes(from, new_id),
            to: renumber_nodes(to, new_id),
        },
    }
}

fn renumber_nodes(nodes: &[NodeId], new_id: Renumbering<'_>) -> Vec<NodeId> {
    nodes.iter().copied().filter_map(new_id).collect()
}
