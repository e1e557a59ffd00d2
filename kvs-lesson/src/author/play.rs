//! The part of a [`Review`] that checks that a scene plays to its end, and that a reader can win its tasks.
//!
//! A task has goals, and is followed by the statements of the author's solution. Each task is played three times, by
//! separate [`SimulatedReader`]s. The first presses "Show me", and must see the goals met. The second does nothing, and
//! must not win. The third clicks through the solution at a human pace, and must win.

use std::rc::Rc;

use kvs_draw::figure::why_empty;
use kvs_player::Player;
use kvs_search::explore::verify;
use kvs_sim::Input;
use kvs_sim::schedule::{Line, Statement, Task};

use super::error::PlayError;
use super::lines::is_blank;
use super::reader::{MAX_WAIT_MS, SimulatedReader};
use super::solution::follow_solution;
use super::{Mistake, Review};
use crate::playthrough::{PassageState, SceneAction};
use crate::scene::Scene;
use crate::task::GoalChecker;

impl Review {
    /// Plays the whole scene to check that a reader can finish it and win its tasks. This runs all checks except the
    /// slow searches of [`Self::try_suggestions`].
    ///
    /// # Errors
    ///
    /// Returns the first mistake.
    pub fn play(&self) -> Result<(), Mistake> {
        if is_blank(&self.text) {
            return Err(Mistake::new(
                1,
                "this scene is empty: it has nothing but comments and blank lines",
            ));
        }
        self.check_hole()?;
        self.check_figure()?;
        self.check_shown_keys()?;
        for (index, part) in self.schedule.parts().enumerate() {
            if let Some(failure) = verify(part, &mut ()).failure {
                return Err(failure.into());
            }
            check_fills(&part.lines)?;
            check_verdicts(&part.lines)?;
            if part.puzzle().is_some() {
                self.play_puzzle()?;
            } else {
                self.play_part(index, &part.lines)?;
            }
        }
        Ok(())
    }

    fn check_shown_keys(&self) -> Result<(), Mistake> {
        let Some(used) = self.scene.keys() else { return Ok(()) };
        match self.scene.header.cards.keys.iter().find(|key| !used.contains(key)) {
            Some(key) => Err(self.mistake_at("show keys", format!("no request of this scene has the key `{key}`"))),
            None => Ok(()),
        }
    }

    /// Checks that the scene's figure shows something by the end of some passage.
    fn check_figure(&self) -> Result<(), Mistake> {
        if self.scene.puzzle.is_some() {
            return Ok(());
        }
        let Some(figure) = self.scene.header.figure else {
            return Ok(());
        };
        let mut placeholder = "";
        for passage in self.scene.parts.iter().flat_map(|part| &part.passages) {
            let mut player = Player::at(passage.recording.clone(), passage.to);
            player.finish_seek();
            let Some(sentence) = why_empty(figure, &player) else {
                return Ok(());
            };
            placeholder = sentence;
        }
        let figure = figure.name();
        Err(self.mistake_at("figure", PlayError::EmptyFigure { figure, placeholder }))
    }

    fn play_part(&self, part_index: usize, lines: &[Line]) -> Result<(), Mistake> {
        let first_line = lines.first().map_or(1, |line| line.number);
        let new_reader = || play_until_task(&self.scene, part_index).map_err(|error| Mistake::new(first_line, error));

        // Creating a reader plays this part of the scene up to its task. Do that once before the loop, so that the part
        // is checked even if it has no task.
        let mut idle_reader = new_reader()?;
        for (index, line) in lines.iter().enumerate() {
            let Statement::Task(task) = &line.statement else {
                continue;
            };
            let at_task = |error| Mistake::new(line.number, error);
            check_show_me(new_reader()?, task).map_err(at_task)?;
            expect_no_win(&mut idle_reader).map_err(at_task)?;

            let mut reader = new_reader()?;
            follow_solution(&mut reader, &lines[index + 1..])?;
            expect_win(&mut reader, task).map_err(at_task)?;
        }
        Ok(())
    }
}

/// Checks that no text directly follows a `fill`, whose keys haven't been written by then.
fn check_fills(lines: &[Line]) -> Result<(), Mistake> {
    for pair in lines.windows(2) {
        if let Statement::Act(Input::Fill(_)) = pair[0].statement
            && let Statement::Say(_) | Statement::Ask { .. } | Statement::Task(_) = pair[1].statement
        {
            return Err(Mistake::new(pair[0].number, PlayError::UnfinishedFill));
        }
    }
    Ok(())
}

/// Checks that no guarantee is expected to hold right after a request, when it would hold whatever the answer.
///
/// # Errors
///
/// Returns the first such expectation.
pub fn check_verdicts(lines: &[Line]) -> Result<(), Mistake> {
    let mut new_request = None;
    for Line { number, statement } in lines {
        match statement {
            Statement::Call { expect: None, .. } => new_request = Some(*number),
            Statement::ExpectVerdict { holds: true, .. } if let Some(request) = new_request => {
                return Err(Mistake::new(*number, PlayError::PrematureVerdict(request)));
            }
            Statement::Say(_) | Statement::Note { .. } => {}
            _ => new_request = None,
        }
    }
    Ok(())
}

/// Plays a scene from its beginning up to the task of the given part, or to the end of that part if it has no task.
fn play_until_task(scene: &Rc<Scene>, part_index: usize) -> Result<SimulatedReader, PlayError> {
    let mut reader = SimulatedReader::new(scene.clone())?;

    // Skip the games in which the reader puts operations in order, but make sure that none of them starts out solved.
    while let Some(game) = reader.playthrough().game() {
        if game.is_valid() {
            return Err(PlayError::GameAlreadySolved {
                task: game.task().text.clone(),
            });
        }
        reader.perform(SceneAction::Next)?;
    }

    loop {
        match reader.watch_passages()? {
            PassageState::Playing => return Err(PlayError::PassageTooLong),
            PassageState::Asking => answer_question(&mut reader)?,
            PassageState::Waiting => reader.perform(SceneAction::Next)?,
            PassageState::ReadersTurn | PassageState::End => {
                let current_part = usize::from(reader.playthrough().text_above().is_second_part);
                if current_part == part_index {
                    return Ok(reader);
                }
                reader.perform(SceneAction::Next)?;
            }
        }
    }
}

/// Picks the first answer to the current question, and checks that the scene goes on to explain the answers.
fn answer_question(reader: &mut SimulatedReader) -> Result<(), PlayError> {
    reader.perform(SceneAction::Answer(0))?;
    reader.watch_passages()?;

    let text_below = reader.playthrough().text_below();
    if !text_below.shows_explanations {
        let question = text_below
            .question
            .map(|question| question.text.clone())
            .unwrap_or_default();
        return Err(PlayError::QuestionWithoutOutcome { question });
    }
    Ok(())
}

/// Presses "Show me" to play the author's solution, and checks that all of the task's goals hold at once in at least
/// one frame. Then answers any follow-up question.
fn check_show_me(mut reader: SimulatedReader, task: &Task) -> Result<(), PlayError> {
    reader.perform(SceneAction::ShowMe)?;

    let mut checker = GoalChecker::default();
    let mut has_met_goals = false;
    reader.watch(MAX_WAIT_MS, &mut |reader| {
        has_met_goals |= checker.unmet_goal(&task.goals, &reader.player).is_none();
        reader.playthrough().state() != PassageState::Playing
    })?;
    if !has_met_goals {
        return Err(PlayError::GoalsNeverMet {
            unmet_goal: describe_unmet_goal(task, &reader.player),
        });
    }

    if reader.playthrough().text_below().question.is_some() {
        answer_question(&mut reader)?;
    }
    Ok(())
}

fn expect_no_win(reader: &mut SimulatedReader) -> Result<(), PlayError> {
    let has_won = reader.watch(MAX_WAIT_MS, &mut SimulatedReader::has_won)?;
    if has_won {
        return Err(PlayError::WonByWaiting {
            last_requests: describe_last_requests(&reader.player),
        });
    }
    Ok(())
}

fn expect_win(reader: &mut SimulatedReader, task: &Task) -> Result<(), PlayError> {
    // If only the pauses between the clicks have made an answer too old, a quicker reader still wins.
    let mut checker = GoalChecker::default();
    let has_won = reader.watch(MAX_WAIT_MS, &mut |reader| {
        reader.has_won() || checker.unmet_goal(&task.goals, &reader.player).is_none()
    })?;
    if !has_won {
        // The same solution already worked with "Show me", so it must have failed here because the simulated reader
        // clicks more slowly.
        return Err(PlayError::SolutionIsRace {
            unmet_goal: describe_unmet_goal(task, &reader.player),
        });
    }
    Ok(())
}

fn describe_unmet_goal(task: &Task, player: &Player) -> String {
    // A goal is stored as an `expect` statement, but the author has written it with the keyword `goal`.
    let goal = GoalChecker::default()
        .unmet_goal(&task.goals, player)
        .map(|goal| goal.text(player.names()).replacen("expect", "goal", 1))
        .unwrap_or_default();
    format!("`{goal}` doesn't hold: {}", describe_last_requests(player))
}

/// Describes the last request of each client, with its outcome.
fn describe_last_requests(player: &Player) -> String {
    let mut requests = Vec::new();
    for client in player.config().client_ids() {
        let Some(operation) = player.last_operation_of(client) else {
            continue;
        };
        let outcome = operation
            .ended
            .as_ref()
            .map_or("pending".into(), |ended| ended.outcome.to_string());
        requests.push(format!(
            "{}: {} → {outcome}",
            player.names().name(operation.client()),
            operation.op()
        ));
    }
    format!("at {}, the last requests are [{}]", player.now(), requests.join("; "))
}
