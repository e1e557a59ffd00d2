//! Turns a failing run into the list of steps that the debugger shows.
//!
//! The list merges two sources. [`RecordedStep`]s, in which the reader's lines have run, come with the values of those
//! lines. The run's [`Story`] fills the gaps with captions for the other events. A long run is cut down to the part
//! around the reader's mistake.
//!
//! A run either consists of a puzzle's *moves*, or is *timed*, which means that the simulator has scheduled its events.
//! The entry point for both is [`FailingRun::verdict`].

use std::ops::RangeInclusive;

use kvs_draw::figure::{CursorStop, format_duration};
use kvs_explain::story::StoryStep;
use kvs_interpreter::{Aspect, PANIC};
use kvs_process::store::{EncodedConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_search::explore::Counterexample;

use super::failure::FailingRun;
use super::steps::{RecordedStep, StepPosition, record_steps};
use super::traced_run::{TracedRun, TracedStep};
use super::{DebuggedRun, TestVerdict, Tester};

/// If the story of a run has more steps than this, the debugger skips ahead to shortly before the reader's mistake.
/// This doesn't apply to a run of puzzle moves.
const SHORT_STORY_MAX: usize = 60;
/// How many steps of the reader's code the debugger shows before and after the faulty step, unless `FULL_RUN_STEPS_MAX`
/// applies.
const NEIGHBORS_MAX: usize = 12;
/// Replaces `NEIGHBORS_MAX` for the runs that the debugger should show in full: runs of puzzle moves, and short runs of
/// a standalone file.
const FULL_RUN_STEPS_MAX: usize = 100;
/// How much simulated time the debugger shows around the reader's mistake, and around a request that gets no answer.
const CONTEXT: Span = Span::from_ms(500);

impl FailingRun {
    /// Locates the reader's mistake, and returns the verdict with the run for the debugger.
    pub(super) fn verdict(&self, tester: &Tester) -> TestVerdict {
        let other_rule = self.blame_other_rule(tester);
        let tester = other_rule.as_ref().unwrap_or(tester);
        let recorded = record_steps(&self.counterexample.recording, self.counterexample.at, tester);
        if self.is_difference() {
            return TestVerdict::Differs(Box::new(RunTracer::new(self, &recorded, tester).trace()));
        }

        // The interpreter has aborted the last step, but the reported violation isn't a panic. Either a server has
        // panicked and the search only noticed that requests went unanswered, or the code has an error that the type
        // check missed. In both cases, report the cause instead.
        if let Some(error) = recorded.last().and_then(|step| step.record.trap.as_ref())
            && self.counterexample.violation.name() != PANIC
        {
            return match self.panic_before_stall() {
                Some(run) => run.verdict(tester),
                None => TestVerdict::Error(error.clone()),
            };
        }
        TestVerdict::Fails(Box::new(RunTracer::new(self, &recorded, tester).trace()))
    }
}

/// A step for the debugger, with its position in the run.
struct PlacedStep {
    position: StepPosition,
    step: TracedStep,
}

/// Builds the [`TracedRun`] of a failure.
struct RunTracer<'a> {
    failure: &'a FailingRun,
    recorded: &'a [RecordedStep],
    tester: &'a Tester,
    names: Names,
    /// The index in `recorded` of the step that is to blame.
    mistake: Option<usize>,
    /// The aspect of that step that causes the failure, if it is known.
    cause: Option<Aspect>,
    /// The steps of the run's story, each at one instant.
    story: Vec<StoryStep>,
    /// The time of each step of the story, up to the violation.
    story_times: Vec<Time>,
}

impl<'a> RunTracer<'a> {
    fn new(failure: &'a FailingRun, recorded: &'a [RecordedStep], tester: &'a Tester) -> Self {
        let FailingRun { counterexample, play } = failure;
        let names = Names::new(&counterexample.recording.config);
        let mistake = failure.blame_step(recorded, &names, tester);
        let story = match play {
            Some(play) => play.story(0),
            None => counterexample.story(),
        };
        let story = story.instants();
        let story_times = story
            .iter()
            .map(|step| step.at.time)
            .take_while(|time| *time <= counterexample.at)
            .collect();
        Self {
            failure,
            recorded,
            tester,
            names,
            mistake: mistake.as_ref().map(|mistake| mistake.step),
            cause: mistake.and_then(|mistake| mistake.aspect),
            story,
            story_times,
        }
    }

    fn trace(&self) -> TracedRun {
        let Counterexample { recording, at, .. } = &self.failure.counterexample;
        let play = self.failure.play.as_ref();
        let mistake = self.mistake.map(|index| &self.recorded[index]);

        let window = self.window();
        let mut steps = self.code_steps(&window);
        let covered: Vec<StepPosition> = steps.iter().map(|placed| placed.position).collect();
        steps.extend(self.story_steps(&window, &covered));
        steps.sort_by_key(|placed| placed.position.progress);
        let (positions, steps): (Vec<_>, Vec<_>) =
            steps.into_iter().map(|placed| (placed.position, placed.step)).unzip();

        let run = DebuggedRun {
            config: EncodedConfig::from(&recording.config),
            seed: recording.seed,
            inputs: recording.inputs().to_vec(),
            until: *window.end().min(at),
            move_times: play.is_some().then(|| self.story_times.clone()),
            holds_clients: play.is_some_and(|play| play.network().holds_clients(&recording.config)),
            mistake: mistake.and_then(|step| positions.iter().position(|position| *position == step.position)),
            positions,
            has_failed: !self.failure.is_difference(),
        };
        TracedRun {
            headline: self.headline(),
            servers: self.larger_cluster_size(),
            steps,
            run,
            panic: mistake
                .and_then(|step| step.record.trap.clone())
                .or_else(|| self.failure.lattice_panic()),
            rule: self.tester.chapter.open,
        }
    }

    /// Whether the book has an answer to compare with. If not, any step before the failure may be its cause.
    fn has_reference(&self) -> bool {
        self.tester.scene.is_some()
    }

    /// Returns the part of the run to show.
    ///
    /// This is usually the whole run. If the store has stopped answering, the range ends soon after the first
    /// unanswered request, or after the reader's mistake if that comes later. The start of the run is only ever left
    /// out if the book's answer is available to locate the mistake.
    fn window(&self) -> RangeInclusive<Time> {
        let end = self.failure.counterexample.at;
        let stall_start = self.failure.stall_start();
        if !self.has_reference() {
            return Time::ZERO..=stall_start.map_or(end, |start| start + CONTEXT);
        }

        let Some(mistake) = self.mistake.map(|index| self.recorded[index].time()) else {
            return Time::ZERO..=end;
        };
        let is_long = self.failure.play.is_none() && self.story.len() > SHORT_STORY_MAX;
        match stall_start {
            Some(start) => shortly_before(start.min(mistake))..=start.max(mistake) + CONTEXT,
            None if is_long => shortly_before(mistake)..=end,
            None => Time::ZERO..=end,
        }
    }

    /// Selects which steps of the reader's code the debugger shows: mainly those near the faulty step, or near the end
    /// of `window` if no step is to blame.
    fn code_steps(&self, window: &RangeInclusive<Time>) -> Vec<PlacedStep> {
        let center = self
            .mistake
            .unwrap_or_else(|| self.recorded.partition_point(|step| step.time() <= *window.end()));
        let shows_full_run = self.failure.play.is_some() || (!self.has_reference() && center <= FULL_RUN_STEPS_MAX);
        let neighbors = if shows_full_run {
            FULL_RUN_STEPS_MAX
        } else {
            NEIGHBORS_MAX
        };
        // Without a reference answer, any step may be the cause, so also show the code's values for each step of the
        // story, unless there are too many.
        let traces_full_story = !self.has_reference() && self.story_times.len() <= FULL_RUN_STEPS_MAX;

        let mut steps = Vec::new();
        for (index, step) in self.recorded.iter().enumerate() {
            let is_near = index.abs_diff(center) <= neighbors;
            let is_in_story = traces_full_story && self.story_times.contains(&step.time());
            if (is_near || is_in_story) && window.contains(&step.time()) {
                let aspects = if self.mistake == Some(index) {
                    self.cause.as_slice()
                } else {
                    &Aspect::ALL
                };
                steps.push(PlacedStep {
                    position: step.position,
                    step: self.code_step(step, aspects),
                });
            }
        }
        steps
    }

    fn code_step(&self, step: &RecordedStep, aspects: &[Aspect]) -> TracedStep {
        let caption = match self.move_at(step.time()) {
            Some(index) => self.story[index].text.clone(),
            None => match self.story.iter().find(|told| told.progress == step.position.progress) {
                Some(told) => told.text.clone(),
                None => step.describe(&self.names),
            },
        };
        TracedStep {
            when: self.describe_time(step.time()),
            caption,
            server: Some(self.names.name(step.server).into()),
            values: step.record.line_values(&self.names),
            difference: step.record.difference(aspects, &self.names),
        }
    }

    /// Returns debugger steps that only have a caption: one for the start of the run, and one for each step of its
    /// story. Skips the positions in `covered`, which already have a step.
    fn story_steps(&self, window: &RangeInclusive<Time>, covered: &[StepPosition]) -> Vec<PlacedStep> {
        let mut steps = Vec::new();
        let is_missing = |time: Time, progress: u64| {
            // A move may run the code several times, all at its own instant.
            let covers = |position: &StepPosition| {
                position.stop.at == time && (self.failure.play.is_some() || position.progress == progress)
            };
            window.contains(&time) && !covered.iter().any(covers)
        };
        if is_missing(Time::ZERO, 0) {
            steps.push(self.caption_step(0, Time::ZERO, "The servers start."));
        }
        for step in &self.story {
            if is_missing(step.at.time, step.progress) {
                steps.push(self.caption_step(step.progress, step.at.time, &step.text));
            }
        }
        steps
    }

    fn caption_step(&self, progress: u64, at: Time, caption: &str) -> PlacedStep {
        let inputs = self
            .failure
            .counterexample
            .recording
            .inputs()
            .partition_point(|(moment, _)| moment.time <= at);
        let position = StepPosition {
            progress,
            stop: CursorStop {
                at,
                inputs,
                marked: None,
            },
        };
        let step = TracedStep {
            when: self.describe_time(at),
            caption: caption.into(),
            server: None,
            values: Vec::new(),
            difference: None,
        };
        PlacedStep { position, step }
    }

    /// Returns the index of the move that is made at `time`. Always `None` if the run doesn't consist of puzzle moves.
    fn move_at(&self, time: Time) -> Option<usize> {
        if self.failure.play.is_some() {
            self.story_times.binary_search(&time).ok()
        } else {
            None
        }
    }

    fn describe_time(&self, time: Time) -> String {
        if let Some(index) = self.move_at(time) {
            format!("in move {}", index + 1)
        } else if time == Time::ZERO {
            "at the start".into()
        } else if time < Time::ZERO + Span::from_ms(1) {
            // A lab's script takes all its steps within a millisecond, so they need a finer unit.
            format!("at {} µs", time.as_us())
        } else {
            format!("at {}", format_duration(time.as_us()))
        }
    }

    fn headline(&self) -> String {
        if self.failure.is_difference() {
            return String::new();
        }
        match self.larger_cluster_size() {
            Some(servers) => format!("With {servers} servers: {}", self.failure.headline()),
            None => self.failure.headline(),
        }
    }

    /// Returns the number of servers in the run, if it has more than the reader's scene.
    fn larger_cluster_size(&self) -> Option<u32> {
        let servers = self.failure.counterexample.recording.config.servers;
        let scene = self.tester.scene.as_ref()?;
        (servers > scene.config().servers).then_some(servers)
    }
}

/// Subtracts [`CONTEXT`] from `time`, stopping at the start of the run.
fn shortly_before(time: Time) -> Time {
    Time::ZERO + time.since(Time::ZERO + CONTEXT)
}
