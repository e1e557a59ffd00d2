//! Reduces a failing run to the few moves that cause the failure.
//!
//! [`reduce`] first converts the run into moves that deliver every single message. It then removes moves for as long as
//! the failure remains, and lets the network deliver the messages whose timing doesn't matter. A [`Reducer`] replays
//! each candidate to check that it still fails in the same way.

use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Fault, Guarantee};
use kvs_sim::check::{Property, Violation};
use kvs_sim::{Fate, Input, ManualNetwork, Pattern};

use super::checked_play::CheckedPlay;
use super::convert::ConvertedRun;
use super::{Fit, Move, MoveInput, Play};
use crate::explore::{Counterexample, ENDLESS, RunCheck, replay_checked};

/// Minimizing stops once this many moves have been replayed in total, which takes a few seconds in a browser.
const REPLAYED_MOVES_MAX: usize = 60_000;
/// The minimizer starts by splitting a run's moves into this many chunks, and tries to remove a whole chunk at a time.
const INITIAL_CHUNKS: usize = 4;
/// In a run of up to this many moves, the minimizer tries to remove every pair of moves.
const ALL_PAIRS_MAX: usize = 20;
/// In a run with more than [`ALL_PAIRS_MAX`] moves, the minimizer only tries to remove two moves together if both lie
/// within a window of this many moves.
const PAIR_WINDOW: usize = 3;
/// The cluster is given at least this many clients. While time stands still, a client never gives up on an unanswered
/// request, so each request may need a client of its own.
const CLIENTS_MIN: u32 = 5;

/// Removes the moves that aren't needed to cause a violation like the given one, and returns the shorter run with its
/// counterexample. Returns `None` if `play` has no such violation. The first `setup` moves always stay.
pub fn needed_moves(play: &Play, setup: usize, violation: &Violation) -> Option<(Play, Counterexample)> {
    let mut reducer = Reducer {
        setup,
        ..Reducer::new(violation)
    };
    let failing = reducer.attempt(play, &play.cloned_moves())?;
    let minimal = reducer.minimize(failing);
    reducer.reproduce(minimal)
}

/// Finds a few moves that fail in the same way as a timed run, and returns them with their own counterexample.
///
/// Returns `None` if the run is too long, or if moves can't reproduce the failure, such as when it depends on time.
pub fn reduce(counterexample: &Counterexample) -> Option<(Play, Counterexample)> {
    if depends_on_time(counterexample) {
        return None;
    }
    let mut config = counterexample.recording.config.clone();
    config.clients = config.clients.max(CLIENTS_MIN);
    let factory = PlayFactory {
        config,
        seed: counterexample.recording.seed,
    };
    let mut reducer = Reducer::new(&counterexample.violation);

    // The default pattern matches every message, so at first nothing is delivered without a move.
    let start = factory.start(vec![Pattern::default()]);
    let converted = ConvertedRun::new(counterexample)?
        .variants()
        .find_map(|moves| reducer.attempt(&start, &moves))?;
    let all_manual = reducer.minimize(converted);

    let automated = automate_deliveries(&all_manual, &factory, &mut reducer).unwrap_or(all_manual);
    let best = automate_each_pattern(automated, &factory, &mut reducer);
    let minimal = reducer.minimize(best);
    // If a server fails at boot, no moves remain, and there would be nothing to show.
    reducer.reproduce(minimal).filter(|(play, _)| !play.moves.is_empty())
}

/// Whether the violated property or the store needs time to pass.
fn depends_on_time(counterexample: &Counterexample) -> bool {
    let property = counterexample.violation.property;
    let is_liveness = matches!(property, Property::Progress | Property::Invariant(ENDLESS))
        || property.guarantee() == Some(Guarantee::Convergence);
    // If clock drift voids one of the store's guarantees, the store relies on leases. Time stands still in a run of
    // moves, so its leases would never expire, causing failures that the original run doesn't have.
    let claims = counterexample.recording.config.claims();
    let has_leases = claims.iter().any(|claim| claim.ended_by.contains(&Fault::Drift));
    is_liveness || has_leases
}

/// Starts runs with the same configuration and seed, which differ only in which messages must be delivered by an
/// explicit move.
struct PlayFactory {
    config: ClusterConfig,
    seed: u64,
}

impl PlayFactory {
    /// Starts a run in which messages between different servers, and those that match a `manual` pattern, wait for a
    /// move to deliver them. All others arrive automatically.
    fn start(&self, manual: Vec<Pattern>) -> Play {
        Play::new(
            &self.config,
            self.seed,
            ManualNetwork {
                automatic: Vec::new(),
                manual,
            },
        )
    }
}

/// Tries to reproduce the failure while requests, replies and a server's messages to itself arrive automatically.
/// Explicit moves for these messages are only worth keeping if the failure depends on delaying them.
fn automate_deliveries(play: &Play, factory: &PlayFactory, reducer: &mut Reducer) -> Option<Play> {
    let config = &factory.config;
    let moves = play.cloned_moves();
    let mut direct = vec![
        with_direct_requests(&moves, config, Senders::Original),
        with_direct_requests(&moves, config, Senders::OnePerRequest),
    ];
    if config.clients_run_transactions() {
        direct.push(with_timers_first(&moves));
    }

    let loopback = loopback_patterns(play);
    for manual in [Vec::new(), loopback.clone()] {
        let start = factory.start(manual);
        if let Some(failing) = direct.iter().find_map(|moves| reducer.attempt(&start, moves)) {
            return Some(failing);
        }
    }

    // The failure doesn't occur with automatic delivery, so keep delivering client messages and loopback messages by
    // explicit moves. Use one pattern per client and direction, so that `automate_each_pattern` can still automate some
    // of them.
    let mut manual = Vec::new();
    for client in config.client_ids() {
        manual.push(Pattern {
            kind: None,
            from: Some(client),
            to: None,
        });
        manual.push(Pattern {
            kind: None,
            from: None,
            to: Some(client),
        });
    }
    manual.extend(loopback);
    reducer.attempt(&factory.start(manual), &moves)
}

/// Goes through the patterns of messages that are delivered by explicit moves, and switches each to automatic delivery
/// if the run then still fails.
fn automate_each_pattern(mut best: Play, factory: &PlayFactory, reducer: &mut Reducer) -> Play {
    for pattern in best.network().manual.clone() {
        let mut manual = best.network().manual.clone();
        manual.retain(|other| *other != pattern);
        if let Some(simpler) = reducer.attempt(&factory.start(manual), &best.cloned_moves()) {
            best = simpler;
        }
    }
    best
}

/// Returns a pattern for each kind of message that each server has sent to itself.
fn loopback_patterns(play: &Play) -> Vec<Pattern> {
    let mut patterns = Vec::new();
    for name in play.sent.names().filter(|name| name.from == name.to) {
        let pattern = Pattern {
            kind: Some(name.kind.as_str().into()),
            from: Some(name.from),
            to: Some(name.to),
        };
        if !patterns.contains(&pattern) {
            patterns.push(pattern);
        }
    }
    patterns
}

/// Which clients send the requests that [`with_direct_requests`] rewrites.
#[derive(Clone, Copy)]
enum Senders {
    Original,
    /// Each request gets a client of its own, as long as there are enough clients.
    OnePerRequest,
}

/// Rewrites moves for a network that delivers requests instantly.
///
/// A request may be delivered several times in `moves`. The client's call is moved to the position of the last
/// delivery, and addressed to that delivery's receiver. The earlier deliveries and the clients' timers are dropped.
fn with_direct_requests(moves: &[Move], config: &ClusterConfig, senders: Senders) -> Vec<Move> {
    struct PendingCall<'a> {
        client: NodeId,
        call: &'a Call,
        /// The ID of the latest move that has delivered the request.
        delivery: Option<u32>,
    }

    let mut direct: Vec<Move> = Vec::new();
    let mut calls = Vec::new();
    for current in moves {
        match &current.action {
            MoveInput::Input(Input::Call { client, call }) => {
                calls.push(PendingCall {
                    client: *client,
                    call,
                    delivery: None,
                });
            }
            MoveInput::Message(Fate::Deliver, name) if !config.is_server(name.from) => {
                let Some(index) = calls.iter().rposition(|pending| pending.client == name.from) else {
                    continue;
                };
                let pending = &mut calls[index];
                direct.retain(|earlier| Some(earlier.id) != pending.delivery);
                pending.delivery = Some(current.id);

                let client = match senders {
                    Senders::Original => name.from,
                    Senders::OnePerRequest => config.client_ids().nth(index).unwrap_or(name.from),
                };
                direct.push(Move {
                    id: current.id,
                    action: MoveInput::call(client, &pending.call.op, Some(name.to)),
                });
            }
            MoveInput::Input(Input::Fire { node, .. }) if !config.is_server(*node) => {}
            _ => direct.push(current.clone()),
        }
    }
    direct
}

/// Reorders `moves` so that all timers fire first, and elections start before the first call.
///
/// This is an alternative to `with_direct_requests` for clients that coordinate transactions. Such a client contacts
/// several servers per call, so a call can't be addressed to a single server.
fn with_timers_first(moves: &[Move]) -> Vec<Move> {
    let mut sorted = moves.to_vec();
    sorted.sort_by_key(|made| !matches!(made.action, MoveInput::Input(Input::Fire { .. })));
    sorted
}

/// Replays lists of moves to see whether they still cause a target violation.
pub(super) struct Reducer {
    target: Violation,
    /// The number of moves at the start that are never removed.
    setup: usize,
    /// The number of moves replayed so far, which counts against [`REPLAYED_MOVES_MAX`].
    replayed_moves: usize,
}

impl Reducer {
    /// Creates a reducer that accepts any violation [like](Violation::is_same_failure) `target`.
    pub(super) fn new(target: &Violation) -> Self {
        Self {
            target: target.clone(),
            setup: 0,
            replayed_moves: 0,
        }
    }

    /// Replays and checks a run. If its first violation is the same failure as the target, returns both.
    pub(super) fn reproduce(&self, play: Play) -> Option<(Play, Counterexample)> {
        let runner = play.runner();
        let mut check = RunCheck::for_property(self.target.property, runner.config());
        let found = replay_checked(&mut check, runner.recording(), runner.now())?;
        found.violation.is_same_failure(&self.target).then_some((play, found))
    }

    /// Makes `moves` from the beginning of the run `like`, skipping impossible ones. If the target violation occurs,
    /// returns the run up to it.
    pub(super) fn attempt(&mut self, like: &Play, moves: &[Move]) -> Option<Play> {
        self.continue_with(CheckedPlay::restart(like, self.target.property), moves)
    }

    /// Like [`attempt`](Self::attempt), after the moves that `start` already has.
    fn continue_with(&mut self, mut start: CheckedPlay, moves: &[Move]) -> Option<Play> {
        self.replayed_moves += start.play.moves.len() + moves.len();
        start.make(moves, Fit::Loose);
        let (play, violation) = start.into_failure()?;
        violation.is_same_failure(&self.target).then_some(play)
    }

    /// Returns the run of `play` after the moves that are never removed.
    fn after_setup(&self, play: &Play, moves: &[Move]) -> CheckedPlay {
        let mut start = CheckedPlay::restart(play, self.target.property);
        start.make(&moves[..self.setup.min(moves.len())], Fit::Strict);
        start
    }

    /// Removes ever smaller chunks of moves, then single moves, then pairs, until nothing more can be removed.
    ///
    /// Removing a move also removes the later moves that are impossible without it.
    fn minimize(&mut self, mut best: Play) -> Play {
        let mut chunk_len = best.moves.len().div_ceil(INITIAL_CHUNKS).max(1);
        while !self.is_exhausted() {
            let len_before = best.moves.len();
            best = self.remove_chunks(best, chunk_len);

            if chunk_len > 1 {
                chunk_len = (chunk_len / 2).min(best.moves.len().div_ceil(INITIAL_CHUNKS)).max(1);
            } else if best.moves.len() == len_before {
                let Some(shorter) = self.remove_any_pair(&best) else {
                    break;
                };
                best = shorter;
            }
        }
        best
    }

    fn is_exhausted(&self) -> bool {
        self.replayed_moves > REPLAYED_MOVES_MAX
    }

    /// Goes through a run once, and removes each chunk of this length that the failure doesn't need.
    fn remove_chunks(&mut self, mut best: Play, chunk_len: usize) -> Play {
        let mut moves = best.cloned_moves();
        // The run up to the chunk. All candidates continue from it, so its moves are made and checked only once.
        let mut prefix = self.after_setup(&best, &moves);
        let mut offset = self.setup;
        while offset + chunk_len <= moves.len() && !self.is_exhausted() {
            if let Some(shorter) = self.continue_with(prefix.fork(), &moves[offset + chunk_len..]) {
                best = shorter;
                moves = best.cloned_moves();
            } else {
                // Advance by half a chunk, so that the chunks overlap.
                let next = offset + chunk_len.div_ceil(2);
                prefix.make(&moves[offset..next], Fit::Strict);
                offset = next;
            }
        }
        best
    }

    /// Removes two moves from a run in which no single move can be removed.
    fn remove_any_pair(&mut self, best: &Play) -> Option<Play> {
        let moves = best.cloned_moves();
        let count = moves.len();
        let window = if count <= ALL_PAIRS_MAX { count } else { PAIR_WINDOW };

        let mut before_first = self.after_setup(best, &moves);
        for first in self.setup..count {
            let mut before_second = before_first.fork();
            for second in first + 1..count.min(first + window) {
                // A move that is impossible without the first is skipped anyway, so removing it changes nothing.
                let is_possible = before_second.play.resolve(&moves[second].action, Fit::Loose).is_some();
                if is_possible && let Some(shorter) = self.continue_with(before_second.fork(), &moves[second + 1..]) {
                    return Some(shorter);
                }
                before_second.make(&moves[second..=second], Fit::Loose);
            }
            before_first.make(&moves[first..=first], Fit::Strict);
        }
        None
    }
}
