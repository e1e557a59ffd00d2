//! Checks that a scene plays to its end, and that a reader can win its tasks and its puzzle.

use kvs_sim::explore::verify;
use kvs_sim::schedule::{Control, Line, Statement, Task};

use super::reader::{Checked, PATIENCE_MS, SimulatedReader};
use super::{Mistake, Review};
use crate::playthrough::{GoalChecker, PassageState, SceneStep};
use crate::puzzle::{Hint, Turn};

/// The real time between two clicks.
const PAUSE_MS: u32 = 2_000;

impl Review {
    /// Makes all checks but those that [search for failures](Self::try_suggestions).
    ///
    /// # Errors
    ///
    /// Returns the first mistake.
    pub fn play(&self) -> Result<(), Mistake> {
        self.check_hole()?;
        for (index, part) in self.schedule.halves().enumerate() {
            if let Some(failure) = verify(part, &mut ()).failure {
                return Err(failure.into());
            }
            if part.puzzle().is_some() { self.play_puzzle()? } else { self.play_part(index, &part.lines)? }
        }
        Ok(())
    }

    fn play_part(&self, index: usize, lines: &[Line]) -> Result<(), Mistake> {
        let first = lines.first().map_or(1, |line| line.number);
        let read = || SimulatedReader::read(&self.scene, index).map_err(|why| Mistake::new(first, why));
        let mut idle = read()?;
        for (before, line) in lines.iter().enumerate() {
            let Statement::Task(task) = &line.statement else { continue };
            let at_task = |why| Mistake::new(line.number, why);
            check_show_me(read()?, task).map_err(at_task)?;
            if idle.watch(PATIENCE_MS, &mut SimulatedReader::has_won).map_err(at_task)? {
                return Err(at_task(format!("doing nothing wins this task: {}", idle.outcomes())));
            }
            let mut reader = read()?;
            click_slowly(&mut reader, &lines[before + 1..])?;
            if !reader.watch(PATIENCE_MS, &mut SimulatedReader::has_won).map_err(at_task)? {
                let goal = reader.missed_goal(task);
                return Err(at_task(format!("the solution is a race: with two seconds between the clicks, {goal}")));
            }
        }
        Ok(())
    }

    fn play_puzzle(&self) -> Result<(), Mistake> {
        let mut reader = SimulatedReader::new(self.scene.clone())
            .and_then(win_puzzle)
            .map_err(|why| self.mistake_at("puzzle", why))?;
        check_fix(&mut reader).map_err(|why| self.mistake_at("setting", why))
    }
}

/// Checks that Show me reaches the goals, and that the question after it has its reasons.
fn check_show_me(mut reader: SimulatedReader, task: &Task) -> Checked {
    reader.step(SceneStep::ShowMe)?;
    let (mut referee, mut has_reached) = (GoalChecker::default(), false);
    reader.watch(PATIENCE_MS, &mut |reader| {
        has_reached |= referee.unmet_goal(&task.goals, &reader.player).is_none();
        reader.reading().phase() != PassageState::Playing
    })?;
    if !has_reached {
        return Err(format!("the solution never meets all goals at once. {}", reader.missed_goal(task)));
    }
    if reader.reading().foot().question.is_some() { reader.answer() } else { Ok(()) }
}

/// Follows a solution by clicks that are two seconds apart.
fn click_slowly(reader: &mut SimulatedReader, solution: &[Line]) -> Result<(), Mistake> {
    let mut index = 0;
    while let Some(line) = solution.get(index) {
        let at_line = |why| Mistake::new(line.number, why);
        if matches!(line.statement, Statement::Ask { .. }) || reader.wait_for(&line.statement).map_err(at_line)? {
            index += 1;
        } else {
            reader.wait(PAUSE_MS).map_err(at_line)?;
            index += reader.click(&solution[index..]).map_err(at_line)?;
        }
    }
    Ok(())
}

/// Wins a puzzle twice: by its hints, and by the author's moves, as far as they are offered.
fn win_puzzle(mut reader: SimulatedReader) -> Checked<SimulatedReader> {
    while reader.reading().phase() == PassageState::Waiting {
        reader.step(SceneStep::Turn(Turn::Next))?;
    }
    if reader.attempt()?.is_won() {
        return Err("the setup already wins this puzzle".into());
    }
    let puzzle = reader.attempt()?.puzzle().clone();
    let solution = puzzle.without_ending(&puzzle.solution);
    for _ in solution {
        reader.step(SceneStep::Turn(Turn::Hint))?;
        if let Some(Hint::Move { action, .. }) = reader.attempt()?.hint().cloned() {
            reader.step(SceneStep::Turn(Turn::Move(action)))?;
        }
    }
    let do_hints_win = reader.has_won();
    reader.step(SceneStep::Turn(Turn::Reset))?;
    for (number, wanted) in (1..).zip(solution) {
        if reader.attempt()?.is_won() {
            return Err(format!("move {number} of the solution comes after the win"));
        }
        let Some(offered) = reader.attempt()?.offered_like(&wanted.action) else {
            return Err(format!("a reader can't make move {number} of the solution: add a `button` or an `allow`"));
        };
        reader.step(SceneStep::Turn(Turn::Move(offered)))?;
    }
    if !reader.attempt()?.is_won() {
        return Err("the solution doesn't meet all goals".into());
    }
    let moves = reader.attempt()?.play().moves().len() - reader.attempt()?.set_up();
    if moves != puzzle.solution.len() {
        return Err(format!("the solution must have {moves} moves, including those that `finish` makes"));
    }
    if do_hints_win { Ok(reader) } else { Err("the hints don't win this puzzle".into()) }
}

/// Checks that the first setting of a puzzle that is won stops the attack, if it has two values.
fn check_fix(reader: &mut SimulatedReader) -> Checked {
    if let Some(Control::Setting(setting)) = reader.scene().header.controls.first()
        && setting.values.len() == 2
        && let Some(position) = reader.reading().position(0, &reader.player)
    {
        reader.step(SceneStep::Move { control: 0, position: 1 - position })?;
        if !reader.attempt()?.is_repelled() {
            return Err("the solution also wins after this setting is changed".into());
        }
    }
    Ok(())
}
