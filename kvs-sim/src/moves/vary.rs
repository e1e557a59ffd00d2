//! Varies a run at random, as a fuzzer mutates an input. A known attack leads to states that random runs seldom reach,
//! and its variations lead to their neighbors.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_process::store::{ClusterConfig, Guarantee};

use super::harm::{Request, pick, send};
use super::{MessageName, MoveInput, Play};
use crate::{Fate, Input};

const ROUNDS: usize = 16;

/// Returns a run with the first moves of an attack, and then random rounds with the requests of a story.
///
/// Most rounds break off when a majority has answered. That leaves much work half done.
pub fn variation(attack: &Play, story: &[Request], random: &mut Stream) -> Play {
    let kept = pick((0..=attack.moves.len()).collect(), random).unwrap_or_default();
    let mut play = attack.restarted().after(attack.moves().take(kept));
    let servers = play.runner().config().servers;
    for _ in 0..ROUNDS {
        let Some(action) = first_move(&play, NodeId(random.choose(servers)), story, random) else { continue };
        // Now and then, the messages of earlier rounds arrive.
        let round = (random.choose(8) > 0).then(|| play.next_id());
        play.act(action);
        let further = if servers == 1 || random.choose(3) == 0 { random.choose(2 * servers + 1) } else { 0 };
        for _ in 0..2 * (servers / 2) + further {
            let Some(name) = next_message(&play, round, random) else { break };
            if random.choose(12) == 0 {
                play.act(MoveInput::Message(Fate::Duplicate, name.clone()));
            }
            play.act(MoveInput::Message(Fate::Deliver, name));
        }
    }
    play
}

/// Draws a request to a server, or one of its timers.
fn first_move(play: &Play, node: NodeId, story: &[Request], random: &mut Stream) -> Option<MoveInput> {
    let (world, store) = (play.runner().world(), play.runner().config());
    let timers = world.timers(node);
    // Without a single copy, there is no leader to wait for.
    let serves = world.node(node).status().leads || !claims_linearizability(store);
    if (timers.is_empty() || (serves && random.choose(2) == 0))
        && let Some(client) = store.client_ids().find(|client| play.is_idle(*client))
    {
        let (_, op) = pick(story.iter().collect(), random)?;
        return Some(send(&(client, op.clone()), Some(node)));
    }
    let (timer, _) = pick(timers, random)?;
    Some(MoveInput::Input(Input::Fire { node, timer: timer.name().into() }))
}

fn claims_linearizability(store: &ClusterConfig) -> bool {
    store.claims().iter().any(|claim| claim.guarantee == Guarantee::Linearizability)
}

/// Draws one of the latest messages of the round that has begun with this move, or else any that waits.
fn next_message(play: &Play, round: Option<u32>, random: &mut Stream) -> Option<MessageName> {
    let mut names: Vec<&MessageName> = play.waiting().map(|(.., sent)| &sent.name).collect();
    if let Some(first) = round {
        let latest = names.iter().map(|name| name.origin).fold(first, u32::max);
        names.retain(|name| name.origin == latest);
    }
    pick(names, random).cloned()
}
