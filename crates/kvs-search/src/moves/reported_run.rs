//! The one run that a search reports. Its story, its picture, its schedule and its saved file all come from here.

use alloc::vec::Vec;

use kvs_explain::story::Story;
use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::{Line, Schedule, Statement, Task, puzzle_statement};

use super::{Attack, Fit, Play, reduce};
use crate::explore::Counterexample;

/// A failing run, which is either timed or made of moves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportedRun {
    /// The run and its violation.
    pub counterexample: Counterexample,
    /// The moves of `counterexample`, if it is made of moves.
    attack: Option<Attack>,
    /// The timed run from which the moves were taken, if that is known.
    origin: Option<Counterexample>,
}

impl ReportedRun {
    /// Takes a timed run as it is.
    pub fn timed(counterexample: Counterexample) -> Self {
        Self {
            counterexample,
            attack: None,
            origin: None,
        }
    }

    /// Takes a run of moves as it is. `counterexample` must be the result of checking `play`.
    pub fn from_moves(play: &Play, counterexample: Counterexample) -> Self {
        Self {
            attack: Some(Attack::new(play)),
            ..Self::timed(counterexample)
        }
    }

    /// [Reduces](reduce()) a timed run to the moves that cause its failure. Returns `None` if that isn't possible.
    pub fn reduced(origin: &Counterexample) -> Option<Self> {
        let (play, counterexample) = reduce(origin)?;
        Some(Self {
            origin: Some(origin.clone()),
            ..Self::from_moves(&play, counterexample)
        })
    }

    /// Returns the moves, or `None` for a timed run.
    pub fn attack(&self) -> Option<&Attack> {
        self.attack.as_ref()
    }

    /// Makes the moves again. Returns `None` for a timed run.
    pub fn play(&self) -> Option<Play> {
        let recording = &self.counterexample.recording;
        Some(self.attack()?.play(&recording.config, recording.seed))
    }

    /// Describes the run step by step, whether it is timed or made of moves.
    pub fn story(&self) -> Story {
        match self.play() {
            Some(play) => play.story_with_failure(0, Some(self.counterexample.failure())),
            None => self.counterexample.story(),
        }
    }

    /// Returns the timed run from which the moves were taken. It can be long.
    pub(crate) fn origin(&self) -> Option<&Counterexample> {
        self.origin.as_ref()
    }

    /// Returns the store's options as the search chose them, without the changes that moves make to links and disks.
    pub fn config(&self) -> &ClusterConfig {
        &self.origin().unwrap_or(&self.counterexample).recording.config
    }

    /// Returns the run as a schedule that expects the violation. A run of moves becomes a puzzle with its solution.
    pub fn schedule(&self) -> Schedule {
        let Some(play) = self.play() else {
            return self.counterexample.schedule();
        };

        let expectations = self.counterexample.expectations();
        let mut statements = vec![Statement::Task(Task {
            text: "Make the store fail.".into(),
            goals: expectations.iter().take(1).cloned().collect(),
            done: None,
            conditional_done: Vec::new(),
            is_puzzle: true,
        })];
        statements.extend(solution(&play));
        statements.extend(expectations);

        let config = ClusterConfig {
            clients: play.runner().config().clients,
            ..self.config().clone()
        };
        let mut schedule = Schedule::new(config, self.counterexample.recording.seed);
        schedule.header.network = play.network().clone();
        schedule.lines = statements
            .into_iter()
            .map(|statement| Line { number: 0, statement })
            .collect();
        schedule
    }
}

/// Writes the moves of a run as the statements of a puzzle.
fn solution(play: &Play) -> Vec<Statement> {
    let mut statements = Vec::new();
    let mut replay = play.restarted();
    for made in play.moves() {
        if let Some((_, inputs)) = replay.resolve(&made.action, Fit::Strict) {
            let world = replay.runner().world();
            statements.extend(inputs.iter().filter_map(|input| puzzle_statement(input, world)));
        }
        replay.make(made, &mut ());
    }
    statements
}
