//! The methods of [`Tester`] that make a failing run of the reader's code small enough to step through.
//!
//! Two tools do the work. [`shrink`] removes requests and faults from a *timed* run, in which messages have latencies.
//! [`reduce`] turns such a run into a few *moves*, such as "deliver this message" or "fire that timer". Moves are
//! easier to follow, but can't show a failure that depends on durations. The reader is waiting for the result, so
//! shrinking has a budget, which is counted in [simulated steps](kvs_search::explore::ShrinkProgress::steps).

use kvs_interpreter::{ERROR, PANIC};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, RunCheck, replay_checked, shrink, with_readable_data};
use kvs_search::moves::{Play, needed_moves, reduce, with_scene_requests};
use kvs_sim::check::Property;
use kvs_sim::{Input, Recording};

use super::failure::{FailingRun, is_from_interpreter};
use super::retelling::setup_length;
use super::scene_run::scene_requests;
use super::variations::Variations;
use super::{TaskReply, TestVerdict, Tester};
use crate::lattice_store::LatticeType;
use crate::scene::Scene;

/// How many steps may be simulated in the first, quick attempt to shrink a run, before it is converted to puzzle moves.
const ROUGH_STEPS: u64 = 30_000;
/// How many steps may be simulated to shrink a run further, if it can't be shown as puzzle moves after the first
/// attempt.
const THOROUGH_STEPS: u64 = 400_000;
/// How many steps may be simulated to shrink a run in which the reader's code for a scene stops answering requests.
const STALL_STEPS: u64 = 100_000;
/// Like `STALL_STEPS`, but for a standalone file. The debugger can't point to the faulty step in such a file, so more
/// effort goes into making the run small.
const FILE_STALL_STEPS: u64 = 2_000_000;
/// The maximum number of rounds of shrinking for a standalone file. Each round takes up to a few seconds.
const FILE_ROUNDS_MAX: usize = 3;
/// A pause between two inputs is cut to this length, which is enough for the timeouts of the book's stores.
const PAUSE_MAX: Span = Span::from_secs(3);
/// The seed of the search for a failure that has the scene's key.
const STORY_SEED: u64 = 3;

/// The requests of a scene's clients. A shrunk run reuses their keys and values, which the reader already knows.
type SceneRequests = [(NodeId, KVSOperation)];

impl Tester {
    /// Shrinks a run that a search has found, and locates the reader's mistake in it.
    pub(crate) fn explain(&self, counterexample: Counterexample, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
        self.explain_run(FailingRun::timed(counterexample), reply)
    }

    /// Shrinks `run`, and returns the verdict for the result. Before shrinking, calls `reply` with a preliminary
    /// verdict for the full run.
    pub(super) fn explain_run(&self, run: FailingRun, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
        let preview = run.verdict(self);
        // Don't shrink a run in which the code has crashed. The values in its last step explain the crash, and if the
        // cause is an endless loop, every attempt would be slow.
        let has_crashed = [ERROR, PANIC].contains(&run.counterexample.violation.name())
            || LatticeType::from_config(&self.config).is_some_and(|lattice| lattice.has_reached_limit());
        if has_crashed {
            return preview;
        }
        reply(TaskReply::Preview(preview));
        match &self.scene {
            Some(scene) => self.minimize_in_story(run, scene).verdict(self),
            None => self.minimize(run).verdict(self),
        }
    }

    fn minimize_in_story(&self, mut run: FailingRun, scene: &Scene) -> FailingRun {
        // Moves have no partitions, so they would lose the part that the author has given each server.
        if run.play.is_none() && is_scene_with_partition(&run.counterexample.recording, scene) {
            return run;
        }
        if run.is_stall() {
            run.take_names(scene);
            return self.minimize(run);
        }
        run = self.minimize(run);
        run.retell(scene);

        // A key can't be renamed if it determines the servers, so look for another failure with the scene's key.
        if !run.is_difference()
            && run.has_only_other_keys(scene)
            && let Some(programs) = &self.programs
            && let Some(other) = Variations::with_one_key(self.scene.as_slice()).find_failing_walk(programs, STORY_SEED)
            && !is_from_interpreter(&other.counterexample)
        {
            run = self.minimize(other);
            run.retell(scene);
        }
        run
    }

    fn minimize(&self, run: FailingRun) -> FailingRun {
        let FailingRun { counterexample, play } = run;
        if let Some(play) = play
            && let setup = self.scene.as_ref().map_or(0, |scene| setup_length(&play, scene))
            && let Some((play, counterexample)) = needed_moves(&play, setup, &counterexample.violation)
        {
            return FailingRun::from_moves(play, counterexample);
        }

        let requests = match &self.scene {
            Some(scene) => scene_requests(scene, &counterexample.recording.config),
            None => Vec::new(),
        };
        let is_standalone_server = self.scene.is_none() && self.programs.is_some();
        if counterexample.violation.property == Property::Progress {
            let steps = if self.scene.is_some() {
                STALL_STEPS
            } else {
                FILE_STALL_STEPS
            };
            FailingRun::timed(shrink_within(&counterexample, steps, &requests))
        } else if is_standalone_server {
            self.minimize_in_rounds(counterexample)
        } else {
            self.minimize_to_moves(&counterexample, &requests)
        }
    }

    /// Shrinks a failing run of a standalone file in several rounds. The extra effort is needed because there is no
    /// reference answer that could show the reader which steps matter.
    fn minimize_in_rounds(&self, mut counterexample: Counterexample) -> FailingRun {
        for _ in 0..FILE_ROUNDS_MAX {
            let smaller = shrink(&counterexample, &mut |_| true);
            if self.default_search().allows_moves()
                && let Some((play, reduced)) = reduce(&with_readable_data(&smaller, &[]))
            {
                return FailingRun::from_moves(play, reduced);
            }
            if smaller == counterexample {
                break;
            }
            counterexample = smaller;
        }
        FailingRun::timed(with_readable_data(&counterexample, &[]))
    }

    /// Reduces a run to moves if possible, and otherwise shrinks it thoroughly.
    fn minimize_to_moves(&self, original: &Counterexample, requests: &SceneRequests) -> FailingRun {
        // Removing moves is much faster than shrinking a timed run, so try to switch to moves after a quick pass.
        let rough = shrink_within(original, ROUGH_STEPS, requests);
        let reduced = match reduce(&rough) {
            Some(reduced) => reduced,
            None => {
                let thorough = shrink_within(&rough, THOROUGH_STEPS, requests);
                let Some(reduced) = reduce(&thorough) else {
                    return FailingRun::timed(thorough);
                };
                reduced
            }
        };

        // Try again to rename the keys and values to those of the scene. Requests that prevented this earlier may have
        // been removed by `reduce`.
        let reduced = rename_data(reduced, requests);
        // `with_scene_requests` extends a run until a client sees the failure. But if the code has only acted
        // differently from the book's answer, without violating anything, the run must end at that step.
        let (play, counterexample) = if is_from_interpreter(original) {
            reduced
        } else {
            with_scene_requests(reduced, requests)
        };
        let run = FailingRun::from_moves(play, counterexample);

        // A move can fire a timer early, which may break even correct code if the store relies on timing. So if the
        // book's answer fails on these moves, too, fall back to the run with normal timing.
        let reference = self.programs.as_ref().and_then(|programs| programs.reference.as_ref());
        if !self.default_search().allows_moves() && reference.is_some_and(|reference| run.fails_with(reference)) {
            return FailingRun::timed(shrink_within(&rough, THOROUGH_STEPS, requests));
        }
        run
    }
}

/// Shrinks a run until `steps` steps have been simulated, and gives it the keys and values of `requests`.
fn shrink_within(counterexample: &Counterexample, steps: u64, requests: &SceneRequests) -> Counterexample {
    let shrunk = shrink(counterexample, &mut |progress| progress.steps < steps);
    with_readable_data(&without_pauses(&shrunk).unwrap_or(shrunk), requests)
}

/// Shortens the long pauses of a run, whose heartbeats make it too long to be reduced to moves. Returns `None` if the
/// run then no longer fails.
fn without_pauses(counterexample: &Counterexample) -> Option<Counterexample> {
    let Counterexample {
        recording,
        violation,
        at,
        ..
    } = counterexample;
    if violation.property == Property::Progress {
        return None;
    }
    let mut shorter = Recording::new(recording.config.clone(), recording.seed);
    let mut old_time = Time::ZERO;
    let mut new_time = Time::ZERO;
    for (moment, input) in recording.inputs() {
        new_time += moment.time.since(old_time).min(PAUSE_MAX);
        old_time = moment.time;
        shorter.record(new_time.into(), input.clone());
    }
    if new_time == old_time {
        return None;
    }
    let mut check = RunCheck::for_property(violation.property, &recording.config);
    replay_checked(&mut check, &shorter, *at).filter(|found| found.violation.is_same_failure(violation))
}

/// Whether `recording` is the author's run of `scene`, and cuts a link.
fn is_scene_with_partition(recording: &Recording, scene: &Scene) -> bool {
    let inputs = recording.inputs();
    let mut pairs = inputs.iter().zip(scene.first_run().0.inputs());
    pairs.all(|((_, own), (_, authors))| own == authors)
        && inputs.iter().any(|(_, input)| matches!(input, Input::Cut(_)))
}

/// Rewrites a failing run of moves to use the keys and values of `requests`. Returns the run unchanged if it would then
/// no longer fail.
fn rename_data(reduced: (Play, Counterexample), requests: &SceneRequests) -> (Play, Counterexample) {
    let (_, counterexample) = &reduced;
    let renamed = with_readable_data(counterexample, requests);
    if renamed.recording == counterexample.recording {
        return reduced;
    }
    reduce(&renamed).unwrap_or(reduced)
}
