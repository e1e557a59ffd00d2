//! The playback speed of a scene: slow around events that matter, fast during long waits.
//!
//! A [`Pace`] cuts the run into segments at the events that matter. Each segment plays in slow motion, but its real
//! duration is capped, so a long wait is compressed into about a second. If a passage would still take too long, all of
//! its segments are sped up evenly.

use std::ops::Range;

use kvs_process::process::{NodeId, Server};
use kvs_process::store::invariant::{LossReason, WorldEvent};
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::ScheduleOutcome;
use kvs_sim::world::Observer;
use kvs_sim::{Replay, WorkMeter};

/// The slow-motion factor around notable events, such as an input or a reply to a client.
const SLOWDOWN: f64 = 20.0;
/// How much simulated time plays in slow motion after each notable event, and before a server's data changes. This is
/// the longest that a message takes on a typical link.
const FLIGHT_TIME: Span = Span::from_ms(60);
/// The most work that is done to find dropped messages and changes of data. A longer run slows down only for its
/// inputs and its replies to clients.
const WORK_MAX: u64 = 20_000;
/// The most real time spent on one segment, a stretch of the run that plays at constant speed. This is just enough to
/// play [`FLIGHT_TIME`] at the full [`SLOWDOWN`].
const SEGMENT_MAX_MS: f64 = 1_200.0;
/// A passage takes at most this long (real time).
const PASSAGE_MAX_MS: f64 = 9_000.0;
/// The most real time that counts per frame, so that a tab that was hidden for an hour doesn't play that hour at once.
const FRAME_MAX_MS: f64 = 250.0;

/// Converts real time to simulated time while a run plays. Playback slows down around notable events, such as a reply
/// to a client, so that the reader can follow them, and speeds through the quiet stretches in between.
#[derive(Debug, PartialEq)]
pub struct Pace {
    /// The times at which the playback speed can change, in order. They divide the run into segments.
    boundaries: Vec<Time>,
}

impl Pace {
    /// Computes the speeds for a run: slow after each input, each reply to a client and each dropped message, and
    /// around each change of a server's data.
    pub(super) fn new(outcome: &ScheduleOutcome) -> Self {
        let inputs = outcome.recording.inputs().iter().map(|(moment, _)| moment.time);
        let answers = outcome
            .history
            .operations()
            .iter()
            .filter_map(|operation| Some(operation.ended.as_ref()?.at));
        let mut boundaries: Vec<Time> = inputs.chain(answers).flat_map(|at| [at, at + FLIGHT_TIME]).collect();
        boundaries.extend(event_boundaries(outcome));
        boundaries.sort();
        boundaries.dedup();
        Self { boundaries }
    }

    /// Returns how much simulated time passes in `elapsed_ms` of real time, starting at `now`. The result never goes
    /// beyond the end of `passage`.
    pub fn simulated_time(&self, passage: Range<Time>, now: Time, elapsed_ms: f64) -> Span {
        let segments = self.segments(passage);
        let total_ms: f64 = segments.iter().map(playback_ms).sum();
        let speedup = (total_ms / PASSAGE_MAX_MS).max(1.0);

        // Spend the frame's real time on one segment after another.
        let mut left_ms = elapsed_ms.clamp(0.0, FRAME_MAX_MS) * speedup;
        let mut reached = now;
        for segment in segments.iter().filter(|segment| segment.end > now) {
            let us_per_ms = us_between(segment.start, segment.end) / playback_ms(segment);
            let needed_ms = us_between(reached, segment.end) / us_per_ms;
            if needed_ms > left_ms {
                #[expect(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "less than a passage"
                )]
                let part = Span::from_us((left_ms * us_per_ms) as u64);
                reached += part;
                break;
            }
            left_ms -= needed_ms;
            reached = segment.end;
        }
        reached.since(now)
    }

    /// Splits a passage into segments of constant speed.
    fn segments(&self, passage: Range<Time>) -> Vec<Range<Time>> {
        let mut times = vec![passage.start];
        times.extend(self.boundaries.iter().copied().filter(|time| passage.contains(time)));
        times.push(passage.end);
        times.dedup();
        times.windows(2).map(|pair| pair[0]..pair[1]).collect()
    }
}

/// Records whether a step of the simulator has delivered or dropped a message.
#[derive(Default)]
struct DeliveryObserver {
    receiver: Option<NodeId>,
    has_dropped: bool,
}

impl Observer for DeliveryObserver {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { to, .. } => self.receiver = Some(to),
            WorldEvent::Lost {
                why: LossReason::Dropped,
                ..
            } => self.has_dropped = true,
            _ => {}
        }
    }
}

/// Replays the run, and returns the segment boundaries around dropped messages and changes of a server's data. Returns
/// an empty list if the run is too long.
fn event_boundaries(outcome: &ScheduleOutcome) -> Vec<Time> {
    let recording = &outcome.recording;
    let mut step = DeliveryObserver::default();
    let mut replay = Replay::new(recording, &mut step);
    let server_data = |replay: &Replay, node: NodeId| replay.sim().world().node(node).as_server().map(Server::lines);
    let mut data_by_node: Vec<_> = replay
        .sim()
        .world()
        .node_ids()
        .map(|node| server_data(&replay, node))
        .collect();

    let mut boundaries = Vec::new();
    let mut work = WorkMeter::default();
    while work.spent() < WORK_MAX {
        if replay.next_moment(recording).is_none_or(|next| next.time > outcome.end) {
            return boundaries;
        }
        step = DeliveryObserver::default();
        replay.step(recording, &mut step);
        work.add_step(None, replay.sim().world());

        let now = replay.moment().time;
        if step.has_dropped {
            boundaries.extend([now, now + FLIGHT_TIME]);
        }
        if let Some(node) = step.receiver
            && let Some(before) = data_by_node.get_mut(node.index())
        {
            let after = server_data(&replay, node);
            if after != *before {
                // Slow down early enough to show the message arriving. `since` saturates at zero.
                let flight_start = Time::ZERO + now.since(Time::ZERO + FLIGHT_TIME);
                boundaries.extend([flight_start, now + FLIGHT_TIME]);
                *before = after;
            }
        }
    }
    Vec::new()
}

/// How long a segment plays, in real milliseconds.
fn playback_ms(segment: &Range<Time>) -> f64 {
    let simulated_ms = us_between(segment.start, segment.end) / 1_000.0;
    (simulated_ms * SLOWDOWN).min(SEGMENT_MAX_MS)
}

fn us_between(from: Time, to: Time) -> f64 {
    to.since(from).as_us() as f64
}

#[cfg(test)]
mod tests {
    use kvs_sim::schedule::Schedule;

    use super::*;

    /// How many real milliseconds a run plays from one instant to another.
    fn watched_ms(pace: &Pace, from: Time, to: Time) -> u32 {
        let mut now = from;
        let mut waited = 0;
        while now < to {
            let passes = pace.simulated_time(from..to, now, 10.0);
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
        let outcome = Schedule::parse(text, &kvs_core::catalog::built_in())
            .expect("it is valid")
            .run(&mut ());
        let healed = outcome.recording.inputs().last().expect("the partition heals").0.time;
        let pace = Pace::new(&outcome);
        let healing_ms = watched_ms(&pace, healed, outcome.end);
        assert!((4_000..9_500).contains(&healing_ms), "{healing_ms}");
    }

    #[test]
    fn a_long_passage_is_played_faster() {
        let outcome = Schedule::parse(
            "zoo sharded routing=sticky\nfill 100\nsettle",
            &kvs_core::catalog::built_in(),
        )
        .expect("it is valid")
        .run(&mut ());
        let all_ms = watched_ms(&Pace::new(&outcome), Time::ZERO, outcome.end);
        assert!(all_ms <= 9_500, "{all_ms}");
    }
}
