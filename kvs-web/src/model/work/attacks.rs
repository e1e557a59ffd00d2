//! Tests the code of a listing: first with attacks that are known, then with the search.
//!
//! A scene that breaks a store is an attack on any code for that store. Some of them, such as Figure 8, take a random
//! search hundreds of runs to find.

use kvs_core::time::Time;
use kvs_core::zoo::Architecture;
use kvs_draw::scene::Script;
use kvs_sim::Recording;
use kvs_sim::edit::with_options;
use kvs_sim::explore::{Counterexample, first_violation, shrink};
use kvs_sim::moves::{Move, Play, needed_moves};
use kvs_sim::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::search::{is_error_in_code, retell};
use super::{FoundRun, Report, Search};
use crate::model::share;

/// A job: the attacks on a reader's code, and the search after them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attacks {
    /// The search. Its store has the reader's code.
    pub search: Search,
    /// The schedule of the reader's scene. None if the compiled store runs, which is only searched.
    pub scene: Option<String>,
    /// The moves with which the reader has won its puzzle, after those of the set-up. Empty if it is unsolved.
    pub moves: Vec<Move>,
    /// The schedules of other scenes. Those of other stores are skipped.
    pub others: Vec<String>,
}

/// Whose attack it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Attacker {
    /// The reader's.
    Reader,
    /// That of the reader's scene.
    Scene,
    /// That of the scene with this title.
    Other(String),
}

impl Attacks {
    /// Executes the job, up to the first failure. Calls `report` with the progress and the result.
    pub fn execute(&self, report: &mut impl FnMut(Report)) {
        let store = match share::decode(&self.search.run) {
            Ok((recording, _)) => recording.architecture,
            Err(error) => return report(Report::Refused(error.to_string())),
        };
        for (attacker, script) in self.scripts(&store) {
            let attack = Known { script: &script, moves: (attacker == Attacker::Reader).then_some(&self.moves) };
            let Some(mut target) = attack.target(&store) else { continue };
            target.protocol.set_source(store.protocol.source().unwrap_or_default());
            match attack.failure(&target) {
                Some(found) => return report(Report::Beaten(attacker, found)),
                None => report(Report::Repelled(attacker)),
            }
        }
        self.search.execute(report);
    }

    /// Returns the scenes of a store, each when its turn comes.
    fn scripts(&self, store: &Architecture) -> impl Iterator<Item = (Attacker, Script)> {
        let mut schedules = Vec::new();
        if let Some(Ok(own)) = self.scene.as_deref().map(Schedule::parse) {
            if !self.moves.is_empty() {
                schedules.push((Attacker::Reader, own.clone()));
            }
            schedules.push((Attacker::Scene, own.clone()));
            for other in self.others.iter().flat_map(|text| Schedule::parse(text)) {
                if other.architecture.name() == store.name() && other.front.title != own.front.title {
                    schedules.push((Attacker::Other(other.front.title.clone().unwrap_or_default()), other));
                }
            }
        }
        schedules.into_iter().filter_map(|(attacker, schedule)| Some((attacker, Script::new(&schedule).ok()?)))
    }
}

/// The run of a scene, which can be repeated with other code.
struct Known<'a> {
    script: &'a Script,
    /// The moves that replace the author's solution.
    moves: Option<&'a [Move]>,
}

impl Known<'_> {
    /// Returns the scene's store with the rules of the reader's. None unless those rules are what stops the attack: a
    /// scene may break nothing, or have options with which no code can be right.
    fn target(&self, readers: &Architecture) -> Option<Architecture> {
        let (own, mut target) = (self.script.store(), self.script.store().clone());
        for (store, value) in [(own, "on"), (readers, "off")] {
            for rule in store.rules_off() {
                target.set(rule.name, value).ok()?;
            }
        }
        (self.violation(own).is_some() && self.violation(&target).is_none()).then_some(target)
    }

    fn play(&self, store: &Architecture) -> Option<Play> {
        let puzzle = self.script.puzzle.as_ref()?;
        Some(puzzle.start(store).after(&puzzle.set_up).after(self.moves.unwrap_or(&puzzle.solution)))
    }

    /// Returns the harm that the run does to a client of this store, or else the invariant that it violates.
    fn violation(&self, store: &Architecture) -> Option<Counterexample> {
        let (recording, end) = match self.play(store) {
            Some(play) => (play.runner().recording().clone(), play.runner().now()),
            None => with_options(self.script.first_run().0, self.script.first_run().1, store),
        };
        let first = first_violation(&recording, end, true)?;
        if [kvs_interpreter::ERROR, kvs_interpreter::PANIC].contains(&first.violation.name()) {
            return Some(first);
        }
        Some(first_violation(&recording, end, false).unwrap_or(first))
    }

    fn failure(&self, store: &Architecture) -> Option<FoundRun> {
        let counterexample = self.violation(store)?;
        Some(match self.play(store).and_then(|play| needed_moves(&play, counterexample.violation.property)) {
            Some(attack) => {
                // The moves are the run. The links and disks of their recording are no options of a link.
                let run = share::encode(&Recording::new(store.clone(), counterexample.recording.seed), Time::ZERO);
                FoundRun { run, ..FoundRun::new(&attack.1, Some(&attack), 0) }
            }
            None => {
                retell(&shrink(&counterexample, &mut |_| !is_error_in_code(&counterexample)), &self.script.requests, 0)
            }
        })
    }
}
