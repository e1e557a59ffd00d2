//! The playback speed of a scene: slow around events that matter, fast during long waits.

use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{Loss, WorldEvent};
use kvs_process::time::{Span, Time};
use kvs_sim::Replay;
use kvs_sim::schedule::ScheduleOutcome;
use kvs_sim::world::Observer;

/// How many times slower than real time the events that matter are shown.
const SLOWDOWN: f64 = 20.0;
/// The run plays slowly for this long (simulated time) after each event that matters, and before a server's data
/// changes. That is the longest time that a message takes on a usual link.
const FLIGHT: Span = Span::from_ms(60);
/// Longer runs, in events, are paced only by their inputs and replies.
const EVENTS_MAX: u32 = 20_000;
/// A wait without events that matter takes at most this long (real time). That is no less than a flight takes.
const WAIT_MAX_MS: f64 = 1_200.0;
/// A passage takes at most this long (real time).
const PASSAGE_MAX_MS: f64 = 9_000.0;
/// The most real time that counts per frame, so that a tab that was hidden for an hour doesn't play that hour at once.
const FRAME_MAX_MS: f64 = 250.0;

/// The playback speeds of one run.
#[derive(Debug, PartialEq)]
pub struct Pace {
    /// Instants at which the speed changes, in order.
    turns: Vec<Time>,
}

impl Pace {
    /// Computes the speeds for a run: slow after each input, each reply to a client and each dropped message, and
    /// around each change of a server's data.
    pub(super) fn new(outcome: &ScheduleOutcome) -> Self {
        let inputs = outcome.recording.inputs().iter().map(|(moment, _)| moment.time);
        let answers = outcome.history.operations().iter().filter_map(|operation| Some(operation.ended.as_ref()?.at));
        let mut turns: Vec<Time> = inputs.chain(answers).flat_map(|at| [at, at + FLIGHT]).collect();
        turns.extend(events(outcome));
        turns.sort();
        turns.dedup();
        Self { turns }
    }

    /// The simulated time that passes after `now` in `elapsed_ms` of real time, in a passage.
    pub fn passes(&self, (from, to): (Time, Time), now: Time, elapsed_ms: f64) -> Span {
        let pieces = self.pieces(from, to);
        let whole_ms: f64 = pieces.iter().map(|(from, to)| lasts_ms(*from, *to)).sum();
        let hurry = (whole_ms / PASSAGE_MAX_MS).max(1.0);
        let (mut left_ms, mut reached) = (elapsed_ms.clamp(0.0, FRAME_MAX_MS) * hurry, now);
        for (from, to) in pieces.into_iter().filter(|(_, to)| *to > now) {
            let us_per_ms = us(from, to) / lasts_ms(from, to);
            let needed_ms = us(reached, to) / us_per_ms;
            if needed_ms > left_ms {
                #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "less than a passage")]
                let part = Span::from_us((left_ms * us_per_ms) as u64);
                reached += part;
                break;
            }
            (left_ms, reached) = (left_ms - needed_ms, to);
        }
        reached.since(now)
    }

    /// Splits a passage into pieces of constant speed.
    fn pieces(&self, from: Time, to: Time) -> Vec<(Time, Time)> {
        let within = self.turns.iter().copied().filter(|turn| (from..to).contains(turn));
        let mut ends: Vec<Time> = [from].into_iter().chain(within).chain([to]).collect();
        ends.dedup();
        ends.windows(2).map(|pair| (pair[0], pair[1])).collect()
    }
}

/// Remembers what the last step did.
#[derive(Default)]
struct LastStep {
    receiver: Option<NodeId>,
    has_dropped: bool,
}

impl Observer for LastStep {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { to, .. } => self.receiver = Some(to),
            WorldEvent::Lost { why: Loss::Dropped, .. } => self.has_dropped = true,
            _ => {}
        }
    }
}

/// Returns the turns around dropped messages and around changes of a server's data.
fn events(outcome: &ScheduleOutcome) -> Vec<Time> {
    let recording = &outcome.recording;
    let mut step = LastStep::default();
    let mut replay = Replay::new(recording, &mut step);
    let held = |replay: &Replay, node: NodeId| replay.sim().world().node(node).as_server().map(Server::lines);
    let mut all: Vec<_> = replay.sim().world().node_ids().map(|node| held(&replay, node)).collect();
    let mut turns = Vec::new();
    for _ in 0..EVENTS_MAX {
        if replay.next_moment(recording).is_none_or(|next| next.time > outcome.end) {
            return turns;
        }
        step = LastStep::default();
        replay.step(recording, &mut step);
        let now = replay.moment().time;
        if step.has_dropped {
            turns.extend([now, now + FLIGHT]);
        }
        if let Some(node) = step.receiver
            && let Some(before) = all.get_mut(node.index())
        {
            let after = held(&replay, node);
            if after != *before {
                turns.extend([Time::ZERO + now.since(Time::ZERO + FLIGHT), now + FLIGHT]);
                *before = after;
            }
        }
    }
    Vec::new()
}

/// How long a piece plays, in real milliseconds.
fn lasts_ms(from: Time, to: Time) -> f64 {
    (us(from, to) / 1_000.0 * SLOWDOWN).min(WAIT_MAX_MS)
}

fn us(from: Time, to: Time) -> f64 {
    to.since(from).as_us() as f64
}

#[cfg(test)]
mod tests {
    use kvs_sim::schedule::Schedule;

    use super::*;

    /// How many real milliseconds a run plays from one instant to another.
    fn watched_ms(pace: &Pace, from: Time, to: Time) -> u32 {
        let (mut now, mut waited) = (from, 0);
        while now < to {
            let passes = pace.passes((from, to), now, 10.0);
            assert!(passes > Span::ZERO, "it stands still at {now}");
            now += passes;
            waited += 10;
        }
        assert_eq!(now, to, "it stops exactly there");
        waited
    }

    #[test]
    fn plays_messages_slowly_and_waits_quickly() {
        let outcome = Schedule::parse("zoo local\nput x=1 expect ok\nrun 20s", &kvs_core::catalog::built_in())
            .expect("it is valid")
            .run(&mut ());
        let answered = outcome.history.operations()[0].ended.as_ref().expect("an answer").at;
        let pace = Pace::new(&outcome);
        let answer_ms = watched_ms(&pace, Time::ZERO, answered);
        assert!((800..2_600).contains(&answer_ms), "{answer_ms}");
        let wait_ms = watched_ms(&pace, answered, outcome.end);
        assert!((1_200..2_600).contains(&wait_ms), "{wait_ms}");
    }

    #[test]
    fn shows_how_gossip_heals_a_replica() {
        let text = "zoo replicated\ncut R1 | R2 R3\nput x=1 -> R1 expect ok\nrun 2s\nheal\nsettle";
        let outcome = Schedule::parse(text, &kvs_core::catalog::built_in()).expect("it is valid").run(&mut ());
        let healed = outcome.recording.inputs().last().expect("the partition heals").0.time;
        let pace = Pace::new(&outcome);
        let healing_ms = watched_ms(&pace, healed, outcome.end);
        assert!((4_000..9_500).contains(&healing_ms), "{healing_ms}");
    }

    #[test]
    fn a_long_passage_is_played_faster() {
        let outcome = Schedule::parse("zoo sharded\nfill 100\nsettle", &kvs_core::catalog::built_in())
            .expect("it is valid")
            .run(&mut ());
        let all_ms = watched_ms(&Pace::new(&outcome), Time::ZERO, outcome.end);
        assert!(all_ms <= 9_500, "{all_ms}");
    }
}
