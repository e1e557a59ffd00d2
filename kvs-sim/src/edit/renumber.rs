//! Translates inputs for a cluster with other nodes.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::routing::view::Shard;

use crate::{Input, Links, Pattern};

/// Returns the ID of a node in the other cluster, if it exists there.
pub(crate) type Renumbering<'a> = &'a dyn Fn(NodeId) -> Option<NodeId>;

/// Returns an input with the IDs of another cluster. None if it needs a node that doesn't exist there.
pub fn renumbered(input: &Input, same: Renumbering<'_>) -> Option<Input> {
    let all = |nodes: &[NodeId]| -> Vec<NodeId> { nodes.iter().copied().filter_map(same).collect() };
    let mut input = input.clone();
    match &mut input {
        Input::Call { client, call } => {
            *client = same(*client)?;
            *call = Call { op: call.op.clone(), to: call.to.and_then(same) }.into();
        }
        Input::Watch { client, watch } => {
            *client = same(*client)?;
            Arc::make_mut(watch).server = same(watch.server)?;
        }
        Input::Cut(links) | Input::Heal(links) | Input::LinksBetween(links, _) => {
            match links {
                Links::Between(groups) => {
                    *groups = groups.iter().map(|group| all(group)).filter(|group| !group.is_empty()).collect();
                }
                Links::OneWay { from, to } => (*from, *to) = (all(from), all(to)),
            }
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
        | Input::DamageFile { node, .. } => *node = same(*node)?,
        Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => renumber_pattern(pattern, same)?,
        Input::View { view, to } => {
            let shards = view.shards.iter().map(|it| Shard { name: it.name.clone(), nodes: all(&it.nodes).into() });
            view.shards = shards.filter(|shard| !shard.nodes.is_empty()).collect();
            *to = all(to);
        }
        Input::Traffic(_)
        | Input::OpenTraffic(_)
        | Input::Fill(_)
        | Input::HealAll
        | Input::LinksEverywhere(_)
        | Input::Message { .. }
        | Input::PacketLoss(_)
        | Input::Lost(_) => {}
    }
    Some(input)
}

/// Gives a pattern the IDs of another cluster. None if one of its nodes doesn't exist there.
pub(super) fn renumber_pattern(pattern: &mut Pattern, same: Renumbering<'_>) -> Option<()> {
    for node in pattern.from.iter_mut().chain(&mut pattern.to) {
        *node = same(*node)?;
    }
    Some(())
}
