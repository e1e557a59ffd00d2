//! The state of a run at one moment, and the copies of it (keyframes) from which the player seeks.

use kvs_process::message::Message;
use kvs_process::process::SourceLine;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::check::LiveCheck;
use kvs_sim::world::{Moment, Observer};
use kvs_sim::{Input, Recording, Refusal, Replay};

use super::past::RequestCounts;
use super::story::Story;

/// The least number of events and inputs between two keyframes. Replaying that many takes well under 5 ms.
const EVERY: u64 = 512;
const KEPT_MAX: usize = 160;
/// The fewest keyframes kept when memory is short.
const KEPT_MIN: usize = 10;
/// How many keys are checked for a lost write after an input. After an event it is one key.
const KEYS_AFTER_INPUT: usize = 64;
/// In long runs, the least number of steps between two keyframes grows by [`EVERY`] per this many steps, because each
/// keyframe costs a copy of the state that changes after it.
const LONG: u64 = 5_000_000;

/// The replay at one moment, with its counters. Cheap to clone: copies share unchanged state.
#[derive(Clone)]
pub(super) struct Present {
    pub(super) replay: Replay,
    pub(super) seen: Totals,
}

/// Counters and checks over the run up to one moment.
#[derive(Clone)]
pub(super) struct Totals {
    pub(super) check: LiveCheck,
    pub(super) entries: usize,
    /// The number of client operations called.
    pub(super) operations: usize,
    pub(super) requests: RequestCounts,
    /// When the user last changed the world.
    last_input: Time,
}

struct KeyframeObserver<'a> {
    seen: &'a mut Totals,
    story: Option<&'a mut Story>,
}

impl Observer for KeyframeObserver<'_> {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        self.seen.entries += 1;
        if let WorldEvent::Told { message: Message::Called(_), .. } = event {
            self.seen.operations += 1;
        }
        self.seen.requests.saw(now, event);
        self.seen.check.saw(now, event);
        if let Some(story) = &mut self.story {
            story.saw(now, event);
        }
    }

    fn saw_line(&mut self, line: SourceLine) {
        if let Some(story) = &mut self.story {
            story.saw_line(line);
        }
    }
}

impl Present {
    /// Starts a run and records it in a new story.
    pub(super) fn new(recording: &Recording, story: &mut Story) -> Self {
        let mut seen = Totals {
            check: LiveCheck::new(&recording.config),
            entries: 0,
            operations: 0,
            requests: RequestCounts::default(),
            last_input: Time::ZERO,
        };
        let replay = Replay::new(recording, &mut KeyframeObserver { seen: &mut seen, story: Some(story) });
        story.note_step();
        Self { replay, seen }
    }

    pub(super) fn progress(&self) -> u64 {
        self.replay.progress()
    }

    pub(super) fn moment(&self) -> Moment {
        self.replay.moment()
    }

    /// Executes the next event or input, and records it in the story. Returns false if there is none.
    pub(super) fn step(&mut self, recording: &Recording, mut story: Option<&mut Story>) -> bool {
        let input = self.replay.next_input(recording);
        let keys = if input.is_some() { KEYS_AFTER_INPUT } else { 1 };
        if let Some((at, input)) = input {
            self.seen.entries += 1;
            self.seen.last_input = at.time;
            if let Some(story) = &mut story {
                story.record_input(at.time, input.clone());
            }
        }
        let watch = &mut KeyframeObserver { seen: &mut self.seen, story: story.as_deref_mut() };
        let has_happened = self.replay.step(recording, watch);
        if has_happened {
            self.note_step(keys, recording, story);
        }
        has_happened
    }

    /// Applies an input now and records it. Discards the inputs recorded after this moment. The caller must have tried
    /// the input on a copy: on an error, it is in the story already.
    pub(super) fn act(&mut self, recording: &mut Recording, input: Input, story: &mut Story) -> Result<(), Refusal> {
        self.seen.entries += 1;
        self.seen.last_input = self.moment().time;
        story.record_input(self.moment().time, input.clone());
        self.replay.act(recording, input, &mut KeyframeObserver { seen: &mut self.seen, story: Some(story) })?;
        self.note_step(KEYS_AFTER_INPUT, recording, Some(story));
        Ok(())
    }

    fn note_step(&mut self, keys: usize, recording: &Recording, story: Option<&mut Story>) {
        let (world, last_input) = (self.replay.sim().world(), self.seen.last_input);
        let inputs = recording.inputs().get(..self.replay.inputs_done()).unwrap_or_default();
        self.seen.check.look_for_missing_values(world, inputs);
        self.seen.check.look_for_lost_writes(keys, &recording.config, world, last_input);
        if let Some(story) = story {
            story.note_step();
        }
    }
}

/// Copies of the state at past moments: close together near the present, further apart elsewhere.
pub(super) struct Keyframes {
    kept: Vec<Present>,
    most: usize,
}

impl Keyframes {
    pub(super) fn new(first: Present) -> Self {
        Self { kept: vec![first], most: KEPT_MAX }
    }

    pub(super) fn before(&self, step: u64) -> &Present {
        self.last_of(|keyframe| keyframe.progress() <= step)
    }

    /// Returns the last keyframe for which `is_before` is true. It must be true for a prefix of the keyframes.
    pub(super) fn last_of(&self, is_before: impl Fn(&Present) -> bool) -> &Present {
        &self.kept[self.kept.partition_point(is_before).saturating_sub(1)]
    }

    /// Keeps the present as a keyframe if it is far enough from the others.
    pub(super) fn note(&mut self, present: &Present) {
        let step = present.progress();
        let index = self.kept.partition_point(|keyframe| keyframe.progress() <= step);
        let before = self.kept[index.saturating_sub(1)].progress();
        // A keyframe copies all pending events. That must not cost more than replaying the steps between two keyframes.
        let apart = EVERY.max(step / LONG * EVERY).max(present.replay.sim().world().waiting() as u64);
        let is_near = |other: &Present| other.progress().saturating_sub(step) < apart;
        if step < before + apart || self.kept.get(index).is_some_and(is_near) {
            return;
        }
        self.kept.insert(index, present.clone());
        if self.kept.len() > self.most {
            self.drop_one(step);
        }
    }

    /// Drops the keyframe whose loss slows down seeking least.
    fn drop_one(&mut self, present: u64) {
        let last = self.kept.last().map_or(0, Present::progress);
        // The gap it would leave, relative to its distance from the present. The bound keeps every gap short enough to
        // replay.
        let loss = |at: &usize| {
            let step = self.kept[*at].progress();
            let gap = self.kept[at + 1].progress() - self.kept[at - 1].progress();
            (gap << 20) / (present.abs_diff(step) + 4 * EVERY).min(last / 48 + EVERY)
        };
        if let Some(index) = (1..self.kept.len().saturating_sub(1)).min_by_key(loss) {
            self.kept.remove(index);
        }
    }

    /// Halves the maximum number of keyframes, and drops those beyond it. Returns false if it was already at its
    /// minimum.
    pub(super) fn halve(&mut self, present: u64) -> bool {
        let is_enough = self.most > KEPT_MIN;
        self.most = (self.most / 2).max(KEPT_MIN);
        while self.kept.len() > self.most {
            self.drop_one(present);
        }
        is_enough
    }

    pub(super) fn forget_after(&mut self, step: u64) {
        self.kept.retain(|keyframe| keyframe.progress() <= step);
    }
}
