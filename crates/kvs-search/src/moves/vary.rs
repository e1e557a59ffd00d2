//! Varies an attack (a list of moves that breaks a store) at random, as a fuzzer mutates an input. A known attack leads
//! to states that random runs seldom reach, and its variations explore similar states.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_sim::Fate;

use super::random::{Odds, pick};
use super::{MessageName, MoveInput, Play, SceneRequest};

/// The number of random rounds in a variation of an attack. Each round fires a timer or sends a request, and then
/// delivers a few messages.
const ROUNDS: usize = 16;
/// The chance that a round starts with a request rather than a timer, if the server could take either.
const REQUEST_ODDS: Odds = Odds::new(1, 2);
/// The chance that a round may also deliver messages that are left over from earlier rounds.
const OLD_MESSAGES_ODDS: Odds = Odds::new(1, 8);
/// The chance that a round delivers a random number of extra messages, beyond those that a server needs to hear from a
/// majority.
const LONG_ROUND_ODDS: Odds = Odds::new(1, 3);
/// The chance that a message is duplicated before it is delivered.
const DUPLICATE_ODDS: Odds = Odds::new(1, 12);

/// Returns a run that starts with a random prefix of the attack's moves, and continues with random rounds.
///
/// A round fires a timer or sends one of the `requests`, and then delivers a few messages. Most rounds stop as soon as
/// a majority could have answered, which leaves a lot of work half done.
pub fn variation(attack: &Play, requests: &[SceneRequest], random: &mut Stream) -> Play {
    let prefix_len = pick((0..=attack.moves.len()).collect(), random).unwrap_or_default();
    let mut play = attack.restarted().after(attack.moves().take(prefix_len));
    for _ in 0..ROUNDS {
        play_round(&mut play, requests, random);
    }
    play
}

fn play_round(play: &mut Play, requests: &[SceneRequest], random: &mut Stream) {
    let servers = play.runner().config().servers;
    let server = NodeId(random.choose(servers));
    let Some(action) = first_move(play, server, requests, random) else {
        return;
    };
    let deliverable = if OLD_MESSAGES_ODDS.draw(random) {
        Deliverable::All
    } else {
        Deliverable::Newest {
            round_start: play.next_id(),
        }
    };
    play.act(action);

    // A server needs `servers / 2` peers for a majority, and each of them takes one message and one answer.
    let mut deliveries = 2 * (servers / 2);
    if servers == 1 || LONG_ROUND_ODDS.draw(random) {
        deliveries += random.choose(2 * servers + 1);
    }
    for _ in 0..deliveries {
        let Some(name) = next_message(play, deliverable, random) else {
            break;
        };
        if DUPLICATE_ODDS.draw(random) {
            play.act(MoveInput::Message(Fate::Duplicate, name.clone()));
        }
        play.act(MoveInput::Message(Fate::Deliver, name));
    }
}

/// Draws the move that starts a round: a request to `server`, or one of the server's timers.
fn first_move(play: &Play, server: NodeId, requests: &[SceneRequest], random: &mut Stream) -> Option<MoveInput> {
    let world = play.runner().world();
    let timers = world.timers(server);
    // We assume that in a store without linearizability, any server takes requests and not only a leader.
    let takes_requests = world.node(server).status().leads || !claims_linearizability(play.runner().config());
    let sends_request = timers.is_empty() || (takes_requests && REQUEST_ODDS.draw(random));
    if sends_request && let Some(client) = play.idle_client() {
        let (_, op) = pick(requests.iter().collect(), random)?;
        return Some(MoveInput::call(client, op, Some(server)));
    }

    let (timer, _) = pick(timers, random)?;
    Some(MoveInput::fire(server, &timer))
}

fn claims_linearizability(config: &ClusterConfig) -> bool {
    config
        .claims()
        .iter()
        .any(|claim| claim.guarantee == Guarantee::Linearizability)
}

/// Which of the waiting messages a round may deliver.
#[derive(Clone, Copy)]
enum Deliverable {
    /// Any message, even one that is left over from an earlier round.
    All,
    /// Only the newest waiting messages, which were all sent by the same move. That move must belong to the current
    /// round, which began with the move ID `round_start`.
    Newest { round_start: u32 },
}

/// Draws the next message to deliver.
fn next_message(play: &Play, deliverable: Deliverable, random: &mut Stream) -> Option<MessageName> {
    let mut names: Vec<&MessageName> = play.waiting().map(|(.., info)| &info.name).collect();
    if let Deliverable::Newest { round_start } = deliverable {
        let latest = names.iter().map(|name| name.origin).fold(round_start, u32::max);
        names.retain(|name| name.origin == latest);
    }
    pick(names, random).cloned()
}
