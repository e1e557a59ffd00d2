//! Reduces a run that fails to the moves that it needs.

use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Fault, Guarantee};

use super::convert::Converted;
use super::{Fit, Move, MoveInput, Play};
use crate::check::{Property, Violation};
use crate::explore::{Counterexample, ENDLESS, RunCheck, first_found};
use crate::{Fate, Input, ManualNetwork, Pattern};

/// The most moves of all replays of one reduction. They take a few seconds in a browser.
const BUDGET: usize = 60_000;
/// Up to this many moves, each pair of them is left out, too.
const PAIRS_MAX: usize = 20;
/// Each request may need a client of its own, because none gives up while time stands still.
const CLIENTS: u32 = 5;

/// Returns those moves of a run that a violation like this one needs, and that violation. None if it has none.
pub fn needed_moves(play: &Play, violation: &Violation) -> Option<(Play, Counterexample)> {
    let mut reducer = Reducer::new(violation);
    let failing = reducer.attempt(&play.restarted(), &play.moves().cloned().collect::<Vec<_>>())?;
    let minimal = reducer.minimize(failing);
    reducer.with_violation(minimal)
}

/// Returns a few moves that violate the same property as a run, and the violation after the last of them.
///
/// None if the failure depends on durations. While time stands still, a lease never ends, which is a failure of
/// its own. So there is none for a store whose guarantees depend on the speed of clocks either.
pub fn reduce(counterexample: &Counterexample) -> Option<(Play, Counterexample)> {
    let config = &counterexample.recording.config;
    let property = counterexample.violation.property;
    let needs_time = matches!(property, Property::Progress | Property::Invariant(ENDLESS))
        || property.guarantee() == Some(Guarantee::Convergence);
    let has_leases = config.claims().iter().any(|claim| claim.ended_by.contains(&Fault::Drift));
    if needs_time || has_leases {
        return None;
    }
    let config = ClusterConfig { clients: config.clients.max(CLIENTS), ..config.clone() };
    let start = |network| Play::new(&config, counterexample.recording.seed, network);
    let mut reducer = Reducer::new(&counterexample.violation);
    let by_hand = start(ManualNetwork { automatic: Vec::new(), manual: [Pattern::default()].into() });
    let converted = Converted::new(counterexample)?.variants().find_map(|moves| reducer.attempt(&by_hand, &moves))?;
    let exact = reducer.minimize(converted);

    // Requests, replies and a server's messages to itself are moves only if the failure needs them to be late.
    let moves: Vec<Move> = exact.moves().cloned().collect();
    let mut direct = vec![with_direct_requests(&moves, &config, false), with_direct_requests(&moves, &config, true)];
    if config.clients_run_transactions() {
        direct.push(with_timers_first(&moves));
    }
    let of_clients = config.client_ids().flat_map(|client| [(Some(client), None), (None, Some(client))]);
    let of_clients = of_clients.map(|(from, to)| Pattern { kind: None, from, to });
    let own = own_messages(&exact);
    let simpler = [(Vec::new(), &direct[..]), (own.clone(), &direct), (of_clients.chain(own).collect(), &[moves])];
    let found = simpler.into_iter().find_map(|(manual, variants)| {
        let first = start(ManualNetwork { automatic: Vec::new(), manual });
        variants.iter().find_map(|moves| reducer.attempt(&first, moves))
    });
    let mut best = found.unwrap_or(exact);
    for pattern in best.network().manual.clone() {
        let mut network = best.network().clone();
        network.manual.retain(|other| *other != pattern);
        best = reducer.attempt(&start(network), &best.moves().cloned().collect::<Vec<_>>()).unwrap_or(best);
    }
    let minimal = reducer.minimize(best);
    // A server that fails as it starts leaves no move to tell.
    reducer.with_violation(minimal).filter(|(play, _)| !play.moves.is_empty())
}

/// Returns a pattern for each kind of message that each server has sent to itself.
fn own_messages(play: &Play) -> Vec<Pattern> {
    let mut patterns = Vec::new();
    for name in play.sent.0.values().map(|sent| &sent.name).filter(|name| name.from == name.to) {
        let pattern = Pattern { kind: Some(name.kind.as_str().into()), from: Some(name.from), to: Some(name.to) };
        patterns.extend((!patterns.contains(&pattern)).then_some(pattern));
    }
    patterns
}

/// Returns the moves with each request called where it last arrives, and without the other steps of clients.
fn with_direct_requests(moves: &[Move], config: &ClusterConfig, has_own_clients: bool) -> Vec<Move> {
    let (mut direct, mut calls) = (Vec::<Move>::new(), Vec::<(NodeId, &Call, Option<u32>)>::new());
    for each in moves {
        match &each.action {
            MoveInput::Input(Input::Call { client, call }) => calls.push((*client, call, None)),
            MoveInput::Message(Fate::Deliver, name) if !config.is_server(name.from) => {
                let Some(number) = calls.iter().rposition(|(client, ..)| *client == name.from) else { continue };
                let (_, call, arrival) = &mut calls[number];
                direct.retain(|earlier| Some(earlier.id) != *arrival);
                *arrival = Some(each.id);
                let client =
                    if has_own_clients { config.client_ids().nth(number).unwrap_or(name.from) } else { name.from };
                let call = Call { op: call.op.clone(), to: Some(name.to) }.into();
                direct.push(Move { id: each.id, action: MoveInput::Input(Input::Call { client, call }) });
            }
            MoveInput::Input(Input::Fire { node, .. }) if !config.is_server(*node) => {}
            _ => direct.push(each.clone()),
        }
    }
    direct
}

/// A client that runs a transaction itself asks several servers in one call. So the calls stay, and follow the timers
/// that elect the leaders.
fn with_timers_first(moves: &[Move]) -> Vec<Move> {
    let mut sorted = moves.to_vec();
    sorted.sort_by_key(|each| !matches!(each.action, MoveInput::Input(Input::Fire { .. })));
    sorted
}

/// Tries moves, within a budget.
pub(super) struct Reducer {
    violation: Violation,
    /// The number of moves that were replayed.
    spent: usize,
}

impl Reducer {
    /// Looks for violations that are [like](Violation::is_like) this one.
    pub(super) fn new(violation: &Violation) -> Self {
        Self { violation: violation.clone(), spent: 0 }
    }

    /// Returns the moves with their first violation, if it is of the right kind.
    pub(super) fn with_violation(&self, play: Play) -> Option<(Play, Counterexample)> {
        let runner = play.runner();
        let mut check = RunCheck::for_property(self.violation.property, runner.config());
        let found = first_found(&mut check, runner.recording(), runner.now())?;
        found.violation.is_like(&self.violation).then_some((play, found))
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.spent > BUDGET
    }

    /// Makes those of the moves that are possible. Returns the run up to its violation, if that is of the right kind.
    pub(super) fn attempt(&mut self, first: &Play, moves: &[Move]) -> Option<Play> {
        self.spent += moves.len();
        let (play, found) = self.with_violation(first.clone().after_with(moves, Fit::Loose))?;
        let needed = play.moves.iter().take_while(|(_, at)| *at <= found.at).map(|(made, _)| made);
        Some(play.restarted().after(needed))
    }

    /// Leaves out runs of moves, single moves and pairs, until none can go. A move takes those along that need it.
    pub(super) fn minimize(&mut self, mut best: Play) -> Play {
        let first = best.restarted();
        let mut size = best.moves.len().div_ceil(4).max(1);
        while !self.is_exhausted() {
            let before = best.moves.len();
            let mut start = 0;
            while start + size <= best.moves.len() && !self.is_exhausted() {
                match self.without(&first, &best, |index| (start..start + size).contains(&index)) {
                    Some(shorter) => best = shorter,
                    None => start += size.div_ceil(2),
                }
            }
            if size > 1 {
                size /= 2;
            } else if best.moves.len() == before {
                let Some(shorter) = self.without_a_pair(&first, &best) else { break };
                best = shorter;
            }
        }
        best
    }

    fn without_a_pair(&mut self, first: &Play, best: &Play) -> Option<Play> {
        let count = best.moves.len();
        let reach = if count <= PAIRS_MAX { count } else { 3 };
        let mut pairs = (0..count).flat_map(|one| (one + 1..count.min(one + reach)).map(move |other| [one, other]));
        pairs.find_map(|pair| self.without(first, best, |index| pair.contains(&index)))
    }

    fn without(&mut self, first: &Play, best: &Play, is_left_out: impl Fn(usize) -> bool) -> Option<Play> {
        let kept = best.moves().enumerate().filter(|(index, _)| !is_left_out(*index));
        self.attempt(first, &kept.map(|(_, kept)| kept.clone()).collect::<Vec<_>>())
    }
}
