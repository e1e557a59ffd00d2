//! The part of a [`Review`] that checks that a reader can win a scene's puzzle.
//!
//! In a puzzle, the reader tries to break a store one move at a time. A [`SimulatedReader`] must win it twice: once by
//! following the hints, and once by making the moves of the author's solution. If the scene has a setting that fixes
//! the store, the same moves must no longer win after that setting is changed.

use kvs_sim::schedule::Control;

use super::error::PuzzleError;
use super::{Mistake, Review, SimulatedReader};
use crate::playthrough::{PassageState, SceneAction};
use crate::puzzle::{Attempt, Hint, Puzzle, Turn};

impl Review {
    pub(super) fn play_puzzle(&self) -> Result<(), Mistake> {
        let mut reader = SimulatedReader::new(self.scene.clone()).map_err(|error| self.mistake_at("puzzle", error))?;
        win_puzzle(&mut reader).map_err(|error| self.mistake_at("puzzle", error))?;
        check_fix(&mut reader).map_err(|error| self.mistake_at("setting", error))
    }
}

fn win_puzzle(reader: &mut SimulatedReader) -> Result<(), PuzzleError> {
    // Click through the captions that explain the setup.
    while reader.playthrough().state() == PassageState::Waiting {
        reader.perform(SceneAction::Turn(Turn::Next))?;
    }
    if attempt(reader)?.is_won() {
        return Err(PuzzleError::WonBySetup);
    }

    let puzzle = attempt(reader)?.puzzle().clone();
    follow_hints(reader, &puzzle)?;
    let has_won_with_hints = reader.has_won();

    // Check the author's solution before reporting that the hints failed. If both fail, the solution's error is more
    // specific.
    reader.perform(SceneAction::Turn(Turn::Reset))?;
    win_with_solution(reader, &puzzle)?;
    if !has_won_with_hints {
        return Err(PuzzleError::HintsLose);
    }
    Ok(())
}

/// Asks for one hint per move that the author's solution needs, and makes each suggested move.
fn follow_hints(reader: &mut SimulatedReader, puzzle: &Puzzle) -> Result<(), PuzzleError> {
    for _ in puzzle.without_ending(&puzzle.solution) {
        reader.perform(SceneAction::Turn(Turn::Hint))?;
        if let Some(Hint::Move { action, .. }) = attempt(reader)?.hint().cloned() {
            reader.perform(SceneAction::Turn(Turn::Move(action)))?;
        }
    }
    Ok(())
}

/// Plays the moves of the author's solution. Fails if a reader couldn't make one of them, or if the puzzle isn't won at
/// exactly the last move.
fn win_with_solution(reader: &mut SimulatedReader, puzzle: &Puzzle) -> Result<(), PuzzleError> {
    // A puzzle with a `finish` line makes the final moves automatically, so the reader leaves them out.
    for (number, wanted) in (1..).zip(puzzle.without_ending(&puzzle.solution)) {
        let attempt = attempt(reader)?;
        if attempt.is_won() {
            return Err(PuzzleError::MoveAfterWin(number));
        }
        let offered = attempt
            .closest_move(&wanted.action)
            .ok_or(PuzzleError::MoveNotOffered(number))?;
        reader.perform(SceneAction::Turn(Turn::Move(offered)))?;
    }

    let attempt = attempt(reader)?;
    if !attempt.is_won() {
        return Err(PuzzleError::SolutionLoses);
    }
    let moves_made = attempt.play().moves().len() - attempt.setup_len();
    if moves_made != puzzle.solution.len() {
        return Err(PuzzleError::WrongMoveCount { expected: moves_made });
    }
    Ok(())
}

/// If the scene's first control is a setting with two values, toggles it, and checks that the winning moves now lose.
fn check_fix(reader: &mut SimulatedReader) -> Result<(), PuzzleError> {
    if let Some(Control::Setting(setting)) = reader.scene().header.controls.first()
        && setting.values.len() == 2
        && let Some(position) = reader.playthrough().control_position(0, &reader.player)
    {
        reader.perform(SceneAction::SetControl {
            control: 0,
            position: 1 - position,
        })?;
        if !attempt(reader)?.is_repelled() {
            return Err(PuzzleError::IneffectiveFix);
        }
    }
    Ok(())
}

fn attempt(reader: &SimulatedReader) -> Result<&Attempt, PuzzleError> {
    reader.attempt().ok_or(PuzzleError::NoPuzzle)
}
