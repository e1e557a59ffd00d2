//! Adapts an attack (a list of moves that breaks a store) to a scene of the book.
//!
//! A search finds attacks with arbitrary requests, and stops at the first violation, which may be an internal invariant
//! that no client notices. This module swaps in the requests that the reader knows from the scene. If necessary, it
//! then extends the attack with random moves until a client sees the failure.

use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::Guarantee;
use kvs_sim::{Fate, Input};

use super::random::{Odds, pick};
use super::reduce::{Reducer, needed_moves};
use super::{BOOT_ORIGIN, Fit, Move, MoveInput, Play, SceneRequest};
use crate::explore::{Counterexample, first_violation};

/// The maximum number of ways to replace an attack's requests with the scene's requests that are tried.
const SUBSTITUTIONS_MAX: usize = 120;
/// The maximum number of variants of an attack to keep, out of those that use the scene's requests and still fail.
const VARIANTS_MAX: usize = 4;

/// How many random continuations of an attack ([`walk`]s) may be tried to find a failure that a client sees.
const WALKS_MAX: usize = 300;
/// Once this many random continuations of an attack have found a failure, the search stops and takes the shortest.
const FAILURES_MAX: usize = 3;
const ROUNDS_PER_WALK: usize = 7;
const DELIVERIES_PER_ROUND: usize = 12;
/// The seed is fixed, so that the same attack is always extended in the same way.
const WALK_SEED: u64 = 1;
/// The chance that a round of random moves starts by firing a timer rather than by sending a request.
const TIMER_ODDS: Odds = Odds::new(2, 5);
/// The chance that a round may also deliver messages that are left over from earlier rounds.
const OLD_MESSAGES_ODDS: Odds = Odds::new(1, 4);

/// Replaces the requests of an attack with those of a scene, using each write at most once. Returns the attack
/// unchanged if no such replacement fails in the same way.
///
/// If the attack only breaks an invariant inside the servers, tries to extend it until a read gets a wrong answer.
pub fn with_scene_requests(attack: (Play, Counterexample), requests: &[SceneRequest]) -> (Play, Counterexample) {
    if requests.is_empty() {
        return attack;
    }
    let (original, Counterexample { violation, .. }) = &attack;
    let mut reducer = Reducer::new(violation);
    let variants = failing_variants(original, requests, &mut reducer);
    let Some(shortest) = variants.first() else {
        return attack;
    };
    let Some((play, found)) = reducer.reproduce(shortest.clone()) else {
        return attack;
    };

    // A failure counts as visible to clients if it breaks a guarantee, or if it happens just as a request ends.
    let operations = play.runner().history().operations();
    let fails_as_request_ends = operations
        .iter()
        .filter_map(|operation| operation.ended.as_ref())
        .any(|ended| ended.at == found.at);
    let is_visible = violation.property.guarantee().is_some() || fails_as_request_ends;
    let has_reads = requests.iter().any(|(_, op)| !op.is_write());
    if is_visible || !has_reads {
        return (play, found);
    }
    extend_to_visible_failure(&variants, requests).unwrap_or((play, found))
}

/// Returns a few variants of the attack that use only the scene's requests and still fail, shortest first.
fn failing_variants(attack: &Play, requests: &[SceneRequest], reducer: &mut Reducer) -> Vec<Play> {
    let mut substitutions = Vec::new();
    substitute_requests(&attack.cloned_moves(), requests, &mut Vec::new(), &mut substitutions);

    let mut variants: Vec<Play> = substitutions
        .iter()
        .filter_map(|moves| reducer.attempt(attack, moves))
        .take(VARIANTS_MAX)
        .collect();
    variants.sort_by_key(|play| play.moves.len());
    variants
}

/// Enumerates the ways to replace each request in `moves` with one of `requests`, depth first and writes first.
///
/// `prefix` holds the moves that have been chosen so far. Each complete list of moves is added to `results`.
fn substitute_requests(
    moves: &[Move],
    requests: &[SceneRequest],
    prefix: &mut Vec<Move>,
    results: &mut Vec<Vec<Move>>,
) {
    let Some(next) = moves.get(prefix.len()) else {
        results.push(prefix.clone());
        return;
    };

    let actions = match &next.action {
        MoveInput::Input(Input::Call { call, .. }) => {
            let mut available: Vec<_> = requests
                .iter()
                .filter(|(_, op)| is_available(op, prefix.iter()))
                .collect();
            available.sort_by_key(|(_, op)| !op.is_write());
            available
                .into_iter()
                .map(|(client, op)| MoveInput::call(*client, op, call.to))
                .collect()
        }
        other => vec![other.clone()],
    };
    for action in actions {
        if results.len() >= SUBSTITUTIONS_MAX {
            break;
        }
        prefix.push(Move { id: next.id, action });
        substitute_requests(moves, requests, prefix, results);
        prefix.pop();
    }
}

/// Whether `op` may be requested after `moves`. A read can be repeated, but each write is used only once.
fn is_available<'a>(op: &KVSOperation, mut moves: impl Iterator<Item = &'a Move>) -> bool {
    !op.is_write()
        || !moves.any(|made| matches!(&made.action, MoveInput::Input(Input::Call { call, .. }) if call.op == *op))
}

/// Continues the attacks at random until linearizability breaks, and minimizes the result.
fn extend_to_visible_failure(attacks: &[Play], requests: &[SceneRequest]) -> Option<(Play, Counterexample)> {
    let mut random = Stream::new(WALK_SEED, StreamPurpose::Workload);
    let shortest = attacks
        .iter()
        .cycle()
        .take(WALKS_MAX)
        .filter_map(|attack| walk(attack.clone(), requests, &mut random))
        .take(FAILURES_MAX)
        .min_by_key(|play| play.moves.len())?;
    let checks_invariants = false;
    let counterexample = first_violation(
        shortest.runner().recording(),
        shortest.runner().now(),
        checks_invariants,
    )?;
    needed_moves(&shortest, 0, &counterexample.violation)
}

/// Plays random rounds, and returns the run as soon as it is no longer linearizable.
///
/// Each round fires a timer or sends a request, and then delivers the resulting messages to all servers but one.
fn walk(mut play: Play, requests: &[SceneRequest], random: &mut Stream) -> Option<Play> {
    for _ in 0..ROUNDS_PER_WALK {
        let events_before = play.runner().history().events().len();
        let id = play.next_id();
        let (server, action) = first_move(&play, requests, random)?;
        play.make_with_fit(&Move { id, action }, Fit::Loose, &mut ());

        let peers = play.runner().config().server_ids().filter(|other| *other != server);
        let cut_off = pick(peers.collect(), random);
        // A message's origin is the ID of the move that sent it, so this round's messages have origins from `id` on.
        let oldest_origin = if OLD_MESSAGES_ODDS.draw(random) {
            BOOT_ORIGIN
        } else {
            id
        };
        for _ in 0..DELIVERIES_PER_ROUND {
            let newest = play
                .waiting()
                .map(|(.., info)| &info.name)
                .rfind(|name| name.origin >= oldest_origin && Some(name.to) != cut_off);
            let Some(name) = newest.cloned() else { break };
            play.act(MoveInput::Message(Fate::Deliver, name));
        }

        // Only check linearizability if this round has added a call or a return. Otherwise, the result can't have
        // changed.
        let has_new_events = play.runner().history().events().len() > events_before;
        if has_new_events && play.holds(Guarantee::Linearizability) == Some(false) {
            return Some(play);
        }
    }
    None
}

/// Randomly chooses the first move of a round, and returns it with the server that it targets. The move either fires a
/// timer at any server, or sends a request, preferably to a leader.
fn first_move(play: &Play, requests: &[SceneRequest], random: &mut Stream) -> Option<(NodeId, MoveInput)> {
    let world = play.runner().world();
    let config = play.runner().config();
    let any_server = NodeId(random.choose(config.servers));
    if TIMER_ODDS.draw(random)
        && let Some((timer, _)) = pick(world.timers(any_server), random)
    {
        return Some((any_server, MoveInput::fire(any_server, &timer)));
    }

    let leaders = config.server_ids().filter(|server| world.node(*server).status().leads);
    let server = pick(leaders.collect(), random).unwrap_or(any_server);
    let available = requests.iter().filter(|(_, op)| is_available(op, play.moves()));
    let (client, op) = pick(available.collect(), random)?;
    Some((server, MoveInput::call(*client, op, Some(server))))
}
