//! Shrinks a failing run, toward fewer inputs, fewer nodes, reliable links and rounder times.
//!
//! The shrinker works in rounds. Each round has a list of candidate changes, and keeps those with which the run still
//! fails. It starts by removing inputs from the recording. That soon gets stuck, because removing an input changes the
//! latencies of all later messages. So it goes on to remove steps from the run's [script](kvs_sim::edit), and tries
//! each shorter script with several seeds. A run with few inputs can still have many events, so a random search then
//! *tightens* it. The last rounds simplify what is left.

mod candidate;
mod tighten;

use alloc::vec::Vec;

use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::edit::{ScriptStep, play_script, transcribe_run};

use self::candidate::{RecordingEdit, ScriptEdit, ShrinkCandidate};
use self::tighten::Tightening;

/// The extra simulated time that a run gets to reproduce its failure after steps were removed from it.
const SLACK: Span = Span::from_secs(2);
/// How many seeds are tried to make a run fail again after its steps were edited.
const SEEDS: u64 = 4;
/// A script with fewer steps than this is cheap to play, so it is tried with more seeds.
const SHORT_SCRIPT_STEPS: usize = 16;
const SHORT_SCRIPT_SEEDS: u64 = 16;

/// Replays a run up to the given time. If the run fails in the same way as the original, returns the time of the
/// failure.
///
/// The shrinker doesn't keep every run that fails: it may reject a run for having more events.
pub type Fails<'a> = dyn FnMut(&Recording, Time) -> Option<Time> + 'a;

/// Shrinks a run that fails at the time `at`. Returns the smallest run found, and the time of its failure.
///
/// No new attempt starts once `replays_max` runs have been tried. If that budget is enough, the result is locally
/// minimal: no single input can be removed. The result may have a different seed.
pub fn shrink(recording: Recording, at: Time, replays_max: u64, fails: &mut Fails<'_>) -> (Recording, Time) {
    let mut shrinker = Shrinker::new(recording, at);
    while !shrinker.is_done() && shrinker.replays < replays_max {
        shrinker.attempt(fails);
    }
    (shrinker.best, shrinker.fails_at)
}

/// Shrinks a run one attempt at a time, so that the caller can do other work in between.
pub(crate) struct Shrinker {
    /// The smallest failing run so far.
    pub(crate) best: Recording,
    /// When `best` fails.
    pub(crate) fails_at: Time,
    /// The inputs of `best` as an editable script. Computed on demand, and cleared whenever `best` changes.
    script: Option<Vec<ScriptStep>>,
    /// The number of runs that have been tried.
    pub(crate) replays: u64,
    phase: ShrinkPhase,
    /// The remaining candidates of the current round, as a stack.
    candidates: Vec<ShrinkCandidate>,
    /// Whether any attempt of the current round has succeeded.
    has_round_succeeded: bool,
    /// The number of inputs at the start of the last round of script edits.
    inputs_at_last_edit: usize,
    /// The random search for fewer events. `None` if it has ended or is turned off.
    tightening: Option<Tightening>,
}

/// The phases of shrinking, in order. Each phase tries a different kind of change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShrinkPhase {
    /// Checks that the run fails. If it doesn't, there is nothing to preserve.
    Confirm,
    /// Removes inputs. This must come before `Simplify`, which moves requests so close together that they queue up.
    /// Queued requests are hard to remove, because each one determines when the next starts.
    Remove,
    /// Removes steps from the script, or starts the script earlier.
    EditScript,
    /// Searches at random for a run with fewer events.
    Tighten,
    /// Removes inputs, nodes and link faults, and moves inputs to earlier times.
    Simplify,
    /// Rounds the times of inputs up. This is a separate phase because `Simplify` moves inputs earlier, so together
    /// they would undo each other forever.
    RoundTimes,
    /// Removes the inputs that the earlier phases have made unnecessary.
    RemoveAgain,
    /// Repeats `EditScript` if the run has lost inputs since that phase last began. If an edit succeeds, shrinking goes
    /// back to `Simplify`.
    EditAgain,
    /// Removes inputs, and then stops. Only [`Shrinker::removing_only`] leads to this phase.
    RemoveOnly,
    Done,
}

impl Shrinker {
    /// Starts to shrink a run that fails at the time `at`.
    pub(crate) fn new(mut recording: Recording, at: Time) -> Self {
        recording.truncate(at.into());
        let tightening = Tightening::new(recording.seed);
        Self {
            best: recording,
            fails_at: at,
            script: None,
            replays: 0,
            phase: ShrinkPhase::Confirm,
            candidates: vec![ShrinkCandidate::Recording(RecordingEdit::Nothing)],
            has_round_succeeded: false,
            inputs_at_last_edit: 0,
            tightening: Some(tightening),
        }
    }

    /// Turns off the search for a run with fewer events, which takes most of the time.
    pub(crate) fn without_tightening(self) -> Self {
        Self {
            tightening: None,
            ..self
        }
    }

    /// From now on, only tries to remove inputs.
    pub(crate) fn removing_only(mut self) -> Self {
        self.begin_round(ShrinkPhase::RemoveOnly);
        self
    }

    pub(crate) fn is_done(&self) -> bool {
        self.phase == ShrinkPhase::Done
    }

    /// Tries one candidate, or begins the next round.
    pub(crate) fn attempt(&mut self, fails: &mut Fails<'_>) {
        if self.phase == ShrinkPhase::Tighten && self.tightening.is_some() {
            self.tighten(fails);
        } else if let Some(candidate) = self.candidates.pop() {
            self.try_candidate(&candidate, fails);
        } else {
            self.begin_round(self.next_phase());
        }
    }

    /// Tries one random change, or begins the next round if the random search is over.
    fn tighten(&mut self, fails: &mut Fails<'_>) {
        let Some(tightening) = self.tightening.as_mut().filter(|tightening| !tightening.is_over()) else {
            self.tightening = None;
            self.begin_round(self.next_phase());
            return;
        };
        self.replays += 1;
        if let Some((recording, at)) = tightening.attempt(&self.best, self.fails_at, fails) {
            self.set_best(recording, at);
        }
    }

    fn begin_round(&mut self, phase: ShrinkPhase) {
        self.phase = phase;
        self.has_round_succeeded = false;
        self.candidates = match self.phase {
            ShrinkPhase::Confirm | ShrinkPhase::Tighten | ShrinkPhase::Done => Vec::new(),
            ShrinkPhase::Remove | ShrinkPhase::RemoveAgain | ShrinkPhase::RemoveOnly => candidate::removals(&self.best),
            ShrinkPhase::EditScript | ShrinkPhase::EditAgain => {
                self.inputs_at_last_edit = self.best.inputs().len();
                candidate::script_edits(&self.best)
            }
            ShrinkPhase::Simplify => candidate::simplifications(&self.best),
            ShrinkPhase::RoundTimes => candidate::roundings(&self.best),
        };
        // Candidates are popped from the end, so the first one has to go there.
        self.candidates.reverse();
    }

    fn next_phase(&self) -> ShrinkPhase {
        match self.phase {
            ShrinkPhase::Confirm | ShrinkPhase::EditAgain if !self.has_round_succeeded => ShrinkPhase::Done,
            // These phases repeat as long as they succeed, because one change can make another possible.
            ShrinkPhase::Remove | ShrinkPhase::Simplify | ShrinkPhase::RemoveAgain | ShrinkPhase::RemoveOnly
                if self.has_round_succeeded =>
            {
                self.phase
            }
            ShrinkPhase::Confirm => ShrinkPhase::Remove,
            ShrinkPhase::Remove => ShrinkPhase::EditScript,
            ShrinkPhase::EditScript => ShrinkPhase::Tighten,
            ShrinkPhase::Tighten | ShrinkPhase::EditAgain => ShrinkPhase::Simplify,
            ShrinkPhase::Simplify => ShrinkPhase::RoundTimes,
            ShrinkPhase::RoundTimes => ShrinkPhase::RemoveAgain,
            ShrinkPhase::RemoveAgain if self.best.inputs().len() < self.inputs_at_last_edit => ShrinkPhase::EditAgain,
            ShrinkPhase::RemoveAgain | ShrinkPhase::RemoveOnly | ShrinkPhase::Done => ShrinkPhase::Done,
        }
    }

    fn try_candidate(&mut self, candidate: &ShrinkCandidate, fails: &mut Fails<'_>) {
        match candidate {
            ShrinkCandidate::Recording(edit) => {
                if let Some(recording) = edit.apply(&self.best) {
                    self.try_run(recording, self.deadline(), fails);
                }
            }
            ShrinkCandidate::Script(edit) => self.try_script_edit(edit, fails),
        }
        if let Some(next) = candidate.next_removal(self.best.inputs().len()) {
            self.candidates.push(next);
        }
    }

    /// Returns the time by which an edited recording must fail.
    ///
    /// Removing an input changes later latencies, which can delay the failure. The last rounds of removals accept that,
    /// because no later phase would remove the input.
    fn deadline(&self) -> Time {
        match self.phase {
            ShrinkPhase::RemoveAgain | ShrinkPhase::RemoveOnly => self.fails_at + SLACK,
            _ => self.fails_at,
        }
    }

    /// Plays the edited script with one seed after another, until a run fails.
    fn try_script_edit(&mut self, edit: &ScriptEdit, fails: &mut Fails<'_>) {
        let script = self
            .script
            .get_or_insert_with(|| transcribe_run(&self.best, self.fails_at));
        let Some(steps) = edit.apply(script, &self.best) else {
            return;
        };

        let seeds = if matches!(edit, ScriptEdit::InOrder) {
            1
        } else if steps.len() < SHORT_SCRIPT_STEPS {
            SHORT_SCRIPT_SEEDS
        } else {
            SEEDS
        };
        let until = match edit {
            ScriptEdit::Without(_) | ScriptEdit::WithoutKey(_) => self.fails_at + SLACK,
            ScriptEdit::StartAt(_) | ScriptEdit::InOrder => self.fails_at,
        };
        for offset in 0..seeds {
            let recording = play_script(&steps, &self.best.config, self.best.seed.wrapping_add(offset));
            let is_kept = self.try_run(recording, until, fails);
            if is_kept {
                return;
            }
        }
    }

    /// Replays a run up to `until`, and keeps it as the best run if it fails. Returns whether it was kept.
    fn try_run(&mut self, mut recording: Recording, until: Time, fails: &mut Fails<'_>) -> bool {
        self.replays += 1;
        let Some(at) = fails(&recording, until) else {
            return false;
        };
        recording.truncate(at.into());
        self.set_best(recording, at);
        self.has_round_succeeded = true;
        true
    }

    fn set_best(&mut self, recording: Recording, at: Time) {
        self.best = recording;
        self.fails_at = at;
        self.script = None;
    }
}

/// The progress of shrinking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ShrinkProgress {
    /// The number of runs that were tried.
    pub tried: u64,
    /// The number of steps in all tried runs, weighted by the store's [cost per
    /// step](kvs_process::store::Testability::step_cost).
    pub steps: u64,
    /// The number of inputs of the smallest run so far.
    pub inputs: usize,
}
