//! The methods of [`Player`] that change its run, with undo and redo.
//!
//! There are two kinds of changes, each with its own [`UndoStacks`]. An input *branches* the run: it replaces the end
//! of the recording, and the old end is saved as a [`RecordingTail`]. A restart or a new configuration *replaces* the
//! run, which becomes a [`ReplacedRun`]. Undo first takes back the branches of the current run, and then returns to the
//! previous run.

use std::mem;

use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};

use super::timeline::{SeekTarget, common_inputs};
use super::{Changes, CommandError, Player};

/// The maximum number of replaced runs that undo can return to.
const REPLACED_RUNS_MAX: usize = 50;

/// The states that undo and redo would restore, as two stacks. The last item of each stack is restored first.
pub(super) struct UndoStacks<T> {
    undo: Vec<T>,
    redo: Vec<T>,
}

impl<T> Default for UndoStacks<T> {
    fn default() -> Self {
        Self {
            undo: Vec::new(),
            redo: Vec::new(),
        }
    }
}

/// An alternative ending for a recording. `inputs` replaces the recording's inputs from the index `start` on.
pub(super) struct RecordingTail {
    start: usize,
    inputs: Vec<(Moment, Input)>,
    /// How far the run had been played with this ending.
    horizon: Time,
    /// When the two endings begin to differ.
    edited_at: Time,
}

/// A run that the player has left, and can return to.
pub(super) struct ReplacedRun {
    recording: Recording,
    left_at: Time,
    horizon: Time,
    branches: UndoStacks<RecordingTail>,
}

impl Player {
    /// Whether there is something to undo.
    pub fn can_undo(&self) -> bool {
        !self.branches.undo.is_empty() || self.can_restore_replaced()
    }

    /// Whether there is something to redo.
    pub fn can_redo(&self) -> bool {
        !self.branches.redo.is_empty() || !self.replaced_runs.redo.is_empty()
    }

    /// Whether there is an earlier run to return to, such as the run from before a restart or a change of
    /// configuration.
    pub fn can_restore_replaced(&self) -> bool {
        !self.replaced_runs.undo.is_empty()
    }

    /// Lets undo take back the inputs that the run was opened with, one of these instants at a time. They must be in
    /// order.
    pub fn make_undoable(&mut self, instants: impl IntoIterator<Item = Time>) {
        for instant in instants {
            let tail = RecordingTail {
                start: self.recording().inputs().partition_point(|(at, _)| at.time < instant),
                inputs: Vec::new(),
                horizon: instant,
                edited_at: instant,
            };
            self.branches.undo.push(tail);
        }
    }

    pub(super) fn undo(&mut self) -> Changes {
        let Some(tail) = self.branches.undo.pop() else {
            return self.undo_replacement();
        };
        let undone = self.swap_tail(tail);
        self.branches.redo.push(undone);
        Changes::BRANCH
    }

    pub(super) fn redo(&mut self) -> Changes {
        let Some(tail) = self.branches.redo.pop() else {
            return self.redo_replacement();
        };
        let replaced = self.swap_tail(tail);
        self.branches.undo.push(replaced);
        Changes::BRANCH
    }

    /// Applies inputs as one action. If one of them is refused, none is applied.
    pub(super) fn apply_inputs(&mut self, mut inputs: Vec<Input>) -> Result<Changes, CommandError> {
        let now = self.now();
        if let [Input::Message { id, .. }] = inputs[..]
            && let Some(time) = self.time_in_flight(id)
        {
            // Keep whatever else the reader has set up since the message arrived.
            let since = self.past_inputs().iter().filter(|(at, _)| at.time > time);
            inputs.extend(since.map(|(_, input)| input.clone()));
            self.seek(SeekTarget::Time(time));
            self.finish_seek();
        }

        let mut trial = self.sim().clone();
        if let Err(refusal) = inputs.iter().try_for_each(|input| trial.apply(input, &mut ())) {
            if self.now() != now {
                self.seek(SeekTarget::Time(now));
            }
            return Err(refusal.into());
        }

        self.save_branch(self.tail_from(self.inputs_done()));
        self.violation_stop = None;
        let first = self.inputs_done();
        let first_step = self.progress() + 1;
        let mut changes = Changes::default();
        for input in inputs {
            changes = changes.and(self.apply_input(input)?);
        }
        self.follow_new_inputs(first, first_step);
        Ok(changes)
    }

    /// Applies an input now, in place of all inputs that were recorded after the current moment.
    fn apply_input(&mut self, input: Input) -> Result<Changes, CommandError> {
        let index = self.inputs_done();

        self.timeline.apply_input(input)?;

        // The later inputs have been discarded, so forget the violations that the reader dismissed in that part of the
        // run.
        self.dismissed.retain(|violation| violation.inputs <= index);
        let hit_violation = self.pause_at_violation();
        Ok(Changes {
            playback: hit_violation,
            violation: hit_violation,
            ..Changes::BRANCH
        })
    }

    /// Switches to a recording with different inputs, and seeks to `time` in it. The two recordings may differ even
    /// before the current moment.
    pub(super) fn change_recording(&mut self, recording: Recording, time: Time) -> Changes {
        let first_changed = common_inputs(self.recording(), &recording);
        let old_tail = self.tail_from(first_changed);
        self.timeline.replace_recording(recording);
        self.follower.invalidate_from(first_changed);
        self.position = None;
        self.seek(SeekTarget::Time(time));
        self.save_branch(old_tail);
        Changes::BRANCH
    }

    fn tail_from(&self, start: usize) -> RecordingTail {
        RecordingTail {
            start,
            inputs: self.recording().inputs()[start..].to_vec(),
            horizon: self.horizon(),
            edited_at: self.now(),
        }
    }

    fn save_branch(&mut self, old_tail: RecordingTail) {
        self.branches.undo.push(old_tail);
        self.branches.redo.clear();
        self.replaced_runs.redo.clear();
    }

    /// Replaces the end of the recording, and returns the old end. The current time stays, unless it is before the
    /// edit, which couldn't be seen from there, or the new end is a move by hand.
    fn swap_tail(&mut self, tail: RecordingTail) -> RecordingTail {
        let old_horizon = self.horizon();
        let mut recording = self.recording().clone();
        let old_inputs = recording.swap_tail(tail.start, tail.inputs);
        self.timeline.replace_recording(recording);
        self.timeline.extend_horizon(tail.horizon);
        self.follower.invalidate_from(tail.start);
        self.position = None;
        self.continue_seek();
        if !self.is_seeking() && self.now() < tail.edited_at {
            self.seek(SeekTarget::Time(tail.edited_at));
        }
        self.stop_at_move(self.horizon());
        RecordingTail {
            start: tail.start,
            inputs: old_inputs,
            horizon: old_horizon,
            edited_at: tail.edited_at,
        }
    }

    /// Repeats the run with a new configuration. If that describes a different store, starts an empty run instead.
    pub(super) fn reconfigure(&mut self, config: ClusterConfig) -> Result<Changes, CommandError> {
        config.validate()?;
        if config.name() != self.config().name() {
            return Ok(self.replace_run(Recording::new(config, self.recording().seed)));
        }

        // If only the names of nodes have changed, the inputs can stay exactly as they are.
        let mut renamed = self.recording().clone();
        renamed.config.names.clone_from(&config.names);
        if renamed.config == config {
            return Ok(self.open(renamed, self.instant()));
        }

        let (recording, time) = kvs_sim::edit::with_options(self.recording(), self.instant(), &config);
        Ok(self.open(recording, time))
    }

    pub(super) fn restart(&mut self, seed: u64) -> Changes {
        self.replace_run(Recording::new(self.config().clone(), seed))
    }

    /// Replaces the run, and seeks to `time`. This can be undone.
    pub(super) fn open(&mut self, recording: Recording, time: Time) -> Changes {
        let changes = self.replace_run(recording);
        self.seek(SeekTarget::Time(time));
        changes
    }

    /// Like [`open`](Self::open), but clears the undo and redo history.
    pub(super) fn load(&mut self, recording: Recording, time: Time) -> Changes {
        self.replaced_runs = UndoStacks::default();
        self.reset(recording);
        self.seek(SeekTarget::Time(time));
        Changes::RUN
    }

    fn replace_run(&mut self, recording: Recording) -> Changes {
        let current = self.leave_run();
        self.replaced_runs.undo.push(current);
        self.replaced_runs.redo.clear();
        if self.replaced_runs.undo.len() > REPLACED_RUNS_MAX {
            self.replaced_runs.undo.remove(0);
        }
        self.reset(recording);
        Changes::RUN
    }

    pub(super) fn undo_replacement(&mut self) -> Changes {
        let Some(previous) = self.replaced_runs.undo.pop() else {
            return Changes::default();
        };
        let current = self.leave_run();
        self.replaced_runs.redo.push(current);
        self.return_to(previous)
    }

    fn redo_replacement(&mut self) -> Changes {
        let Some(next) = self.replaced_runs.redo.pop() else {
            return Changes::default();
        };
        let current = self.leave_run();
        self.replaced_runs.undo.push(current);
        self.return_to(next)
    }

    /// Returns everything that is needed to come back to the current run later. The run's undo history is moved out of
    /// the player.
    fn leave_run(&mut self) -> ReplacedRun {
        let branches = mem::take(&mut self.branches);
        ReplacedRun {
            recording: self.recording().clone(),
            left_at: self.now(),
            horizon: self.horizon(),
            branches,
        }
    }

    fn return_to(&mut self, run: ReplacedRun) -> Changes {
        self.reset(run.recording);
        self.timeline.extend_horizon(run.horizon);
        self.seek(SeekTarget::Time(run.left_at));
        self.branches = run.branches;
        Changes::RUN
    }

    /// Starts over with another recording. Keeps only the settings, and the other runs that undo and redo can return
    /// to.
    fn reset(&mut self, recording: Recording) {
        let replaced_runs = mem::take(&mut self.replaced_runs);
        *self = Self {
            settings: self.settings,
            replaced_runs,
            ..Self::new(recording)
        };
    }
}
