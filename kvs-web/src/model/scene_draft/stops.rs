//! Chooses where a scene stops between the author's actions, so that each caption tells of one thing.

use kvs_explain::rounds::{Flight, Round, RoundTrigger};
use kvs_player::Player;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::TICK;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};

use super::replay::{StepPlayer, start_of};

/// A run is told round by round, as in the zoo, if that takes no more steps than this.
const DETAILED_STEPS_MAX: usize = 14;
/// Otherwise, at most this many turning points within one action get a step of their own.
const TURNS_MAX: usize = 3;

/// A time within a step at which the scene can stop.
struct Stop {
    time: Time,
    kind: StopKind,
}

#[derive(Clone, Copy, PartialEq)]
enum StopKind {
    /// The end of a fault's own round, or of a move after which time passes.
    Action,
    /// The end of a round that the step's conclusion would pass over although it matters, such as an election.
    TurningPoint,
    /// The end of any other round.
    Detail,
}

/// The stops of a scene.
pub(super) struct Stops {
    /// Their times, in order.
    pub(super) times: Vec<Time>,
    /// Whether the run is told round by round, apart from the actions for which that was already decided.
    pub(super) is_short: bool,
}

/// Chooses the stops. Skips the first `prepared` inputs, which aren't the author's. `detail_of` says whether a step is
/// told round by round, if that is already decided.
pub(super) fn choose(
    storyboard: &Storyboard,
    prepared: usize,
    detail_of: impl Fn(&StoryboardStep) -> Option<bool>,
) -> Stops {
    let own_steps = storyboard.steps.iter().filter(|step| step.inputs.end > prepared);
    let mut replay = StepPlayer::new(storyboard);
    let candidates: Vec<Vec<Stop>> = own_steps
        .clone()
        .map(|step| candidates(step, replay.play(storyboard, step)))
        .collect();
    let is_short = candidates.iter().map(|stops| 1 + stops.len()).sum::<usize>() <= DETAILED_STEPS_MAX;

    let mut times = Vec::new();
    for (step, stops) in own_steps.zip(&candidates) {
        let of_kind = |kind: StopKind| stops.iter().filter(move |stop| stop.kind == kind).map(|stop| stop.time);
        if detail_of(step).unwrap_or(is_short) {
            times.extend(stops.iter().map(|stop| stop.time));
        } else {
            times.extend(of_kind(StopKind::Action));
            times.extend(of_kind(StopKind::TurningPoint).rev().take(TURNS_MAX));
        }
    }
    times.sort();
    times.dedup();
    Stops { times, is_short }
}

/// `player` is at the end of the step.
fn candidates(step: &StoryboardStep, player: &Player) -> Vec<Stop> {
    let Some(began) = start_of(step, player) else {
        return Vec::new();
    };
    let mut stops = match player.episode() {
        _ if player.is_by_hand() => vec![Stop {
            time: began + TICK,
            kind: StopKind::Action,
        }],
        Some(episode) => after_rounds(&episode.rounds, player.config()),
        None => Vec::new(),
    };
    stops.retain(|stop| (began..step.end).contains(&stop.time));
    stops
}

fn after_rounds(rounds: &[Round], config: &ClusterConfig) -> Vec<Stop> {
    let mut stops = Vec::new();
    let mut has_timed_out = false;
    // The conclusion of a fault tells of its last round.
    let is_fault = rounds.first().is_some_and(|first| first.flights.is_empty());
    for round in &rounds[..rounds.len() - usize::from(is_fault)] {
        let kind = match round.trigger {
            RoundTrigger::Action(_) if round.flights.is_empty() => StopKind::Action,
            RoundTrigger::Action(_) => StopKind::Detail,
            RoundTrigger::Timeout(..) if !has_timed_out => StopKind::TurningPoint,
            // The conclusion says what the client gets, and whom it has had to ask.
            _ if round.flights.iter().any(|flight| involves_client(flight, config)) => continue,
            _ if round.elected.is_some() || round.caption.is_decisive => StopKind::TurningPoint,
            _ => StopKind::Detail,
        };
        has_timed_out |= matches!(round.trigger, RoundTrigger::Timeout(..));
        stops.push(Stop {
            time: round.end(),
            kind,
        });
    }
    stops
}

/// Whether a client sends or gets a message.
fn involves_client(flight: &Flight, config: &ClusterConfig) -> bool {
    !config.is_server(flight.from) || !config.is_server(flight.to)
}
